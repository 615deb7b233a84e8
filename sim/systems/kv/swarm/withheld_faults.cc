#include "sim/systems/kv/swarm/withheld_faults.h"

#include <cstdint>
#include <optional>

#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/design/expectation.h"

namespace wringer::sim::swarm {
namespace {

// Operator commands are not listed, because each belongs to one design.
constexpr FaultKind kDefaultKindsOfDatabase[] = {
    FaultKind::kCrash,      FaultKind::kPowerLoss,   FaultKind::kOsCrash,
    FaultKind::kPause,      FaultKind::kStall,       FaultKind::kSlowCpu,
    FaultKind::kPartition,  FaultKind::kLink,        FaultKind::kClockStep,
    FaultKind::kClockDrift, FaultKind::kClockFreeze, FaultKind::kSlowDisk,
    FaultKind::kIoError,    FaultKind::kIoHang,      FaultKind::kDiskFull,
    FaultKind::kWipe,       FaultKind::kOldDisk,     FaultKind::kBitRot,
    FaultKind::kBadSector};

constexpr std::uint64_t kSampledDesigns = 24;

bool LacksNetworkFor(const Scenario& s, FaultKind kind) {
  return s.cluster.nodes == 1 &&
         InfoOf(kind).fault_class == FaultClass::kPartition;
}

// Why ReconcileFaults removes such a fault from every run with these settings.
std::optional<LeftOutReason> WhyWithheld(const Scenario& s, FaultKind kind) {
  if (LacksNetworkFor(s, kind)) return LeftOutReason::kOneServer;
  const bool loses_disk =
      kind == FaultKind::kWipe || kind == FaultKind::kOldDisk;
  if ((loses_disk && s.cluster.nodes == 1) ||
      (DestroysData(kind) && MustSpareDisks(s, /*others=*/false))) {
    return LeftOutReason::kOnlyCopy;
  }
  if (DestroysData(kind) && !loses_disk && !SyncsBeforeAck(Kv(s).wal))
    return LeftOutReason::kLooksLikeTornWrite;
  if (kind == FaultKind::kIoError &&
      s.disk.after_fsync_error == AfterFsyncError::kSticky) {
    return LeftOutReason::kStickyIoErrors;
  }
  if (IsWithheldAsUntolerated(s, kind)) return LeftOutReason::kNotTolerated;
  return std::nullopt;
}

}  // namespace

bool IsWithheldAsUntolerated(const Scenario& scenario, FaultKind kind) {
  const std::uint8_t allowed = AllowedViolations(scenario, {kind});
  return (allowed & kConv) != 0 && (allowed & WrittenGuarantees(scenario)) == 0;
}

bool MustSpareDisks(const Scenario& scenario, bool others) {
  return DesignOf(scenario).MayHaveSingleCopy(scenario, others) ||
         (scenario.cluster.nodes == 1 &&
          WrittenGuarantees(scenario) != kNothing);
}

bool WrittenGuaranteeRestsOnLeases(const Scenario& scenario) {
  return UsesLeaseReads(scenario) &&
         (WrittenGuarantees(scenario) & (kLin | kSessions)) != 0;
}

DefaultFaults KindsOfSwarm(const FixedKeys& fixed,
                           const SwarmOptions& options) {
  DefaultFaults faults;
  for (std::uint64_t seed = 1; seed <= kSampledDesigns; ++seed) {
    const Scenario s = DrawSwarm(fixed, seed, options).scenario;
    for (const FaultKind kind : kDefaultKindsOfDatabase) {
      const auto reason = options.beyond_tolerance && !LacksNetworkFor(s, kind)
                              ? std::nullopt
                              : WhyWithheld(s, kind);
      const auto entry = faults.kinds.try_emplace(kind, reason).first;
      if (!reason) entry->second.reset();
    }
  }
  return faults;
}

}  // namespace wringer::sim::swarm
