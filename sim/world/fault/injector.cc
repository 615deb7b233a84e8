#include "sim/world/fault/injector.h"

#include "engine/base/check.h"

namespace wringer::sim {
namespace {

class InertInjector : public Injector {
 public:
  void Begin() override {}
  void End() override {}
  FaultEffect effect() const override { return {}; }
};

}  // namespace

std::unique_ptr<Injector> NewInertInjector() {
  return std::make_unique<InertInjector>();
}

std::unique_ptr<Injector> NewInjector(const InjectorContext& context) {
  switch (context.fault->pinned.kind) {
    case FaultKind::kCrash:
    case FaultKind::kPowerLoss:
    case FaultKind::kOsCrash:
    case FaultKind::kPause:
    case FaultKind::kWipe:
    case FaultKind::kStall:
    case FaultKind::kShutdown:
    case FaultKind::kResetConnections:
    case FaultKind::kKillProcess:
    case FaultKind::kRecreate:
      return NewProcessInjector(context);
    case FaultKind::kSlowCpu:
      return NewCpuInjector(context);
    case FaultKind::kPartition:
    case FaultKind::kLink:
      return NewNetworkInjector(context);
    case FaultKind::kClockStep:
    case FaultKind::kClockDrift:
    case FaultKind::kClockFreeze:
      return NewClockInjector(context);
    case FaultKind::kDiskFull:
    case FaultKind::kIoError:
    case FaultKind::kIoHang:
    case FaultKind::kSlowDisk:
    case FaultKind::kBitRot:
    case FaultKind::kBadSector:
    case FaultKind::kIgnoredSync:
    case FaultKind::kLostWrite:
    case FaultKind::kMisdirectedRead:
      return NewDiskInjector(context);
    case FaultKind::kOldDisk:
    case FaultKind::kForeignDisk:
      return NewOldDiskInjector(context);
    case FaultKind::kUnreadableData:
      return NewUnreadableDataInjector(context);
    case FaultKind::kConfig:
    case FaultKind::kMembership:
    case FaultKind::kSplitShard:
    case FaultKind::kMoveShard:
    case FaultKind::kMergeShard:
      return NewConfigInjector(context);
    case FaultKind::kHeal:
      break;
  }
  WR_CHECK_MSG(false, "no injector for this kind");
  return NewInertInjector();
}

}  // namespace wringer::sim
