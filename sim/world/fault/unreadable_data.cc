// unreadable-data: the node restarts, and every read of its stored data fails
// as if the data were corrupt. When the fault ends, the node restarts again and
// finds its files as it has left them. A bad release or a wrong setting has
// this effect, usually on all nodes at once.
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "sim/world/fault/injector.h"
#include "sim/world/fault/node_disk.h"

namespace wringer::sim {
namespace {

class UnreadableDataInjector : public Injector {
 public:
  explicit UnreadableDataInjector(const InjectorContext& context)
      : context_(context) {}

  void Begin() override {
    FaultTarget& cluster = *context_.cluster;
    for (const NodeId node : context_.fault->nodes) {
      NodeDisk* const disk = cluster.Disk(node);
      if (disk == nullptr || !cluster.Up(node)) {
        RecordMaskReason(
            node, disk == nullptr ? " has no disk" : " was already down");
        continue;
      }
      cluster.Kill(node, CrashType::kProcess, {});
      IoFault rule;
      rule.path = disk->data_path;
      rule.count = 0;
      rule.reports_corruption = true;
      rule.on_fired = [disk, first = true]() mutable {
        if (std::exchange(first, false)) disk->on_losses({.locations = 1});
      };
      rules_.emplace_back(node, disk->disk().AddFault(std::move(rule)));
      cluster.Restart(node);
    }
  }

  void End() override {
    FaultTarget& cluster = *context_.cluster;
    for (const auto& [node, rule] : rules_) {
      const bool up = cluster.Up(node);
      if (up) cluster.Kill(node, CrashType::kProcess, {});
      cluster.Disk(node)->disk().RemoveFault(rule);
      if (up) cluster.Restart(node);
    }
  }

  // The restarts are an effect even if no read fails.
  FaultEffect effect() const override {
    FaultEffect effect;
    effect.mask_reason = mask_reason_;
    effect.count = rules_.size();
    if (rules_.empty()) return effect;
    std::uint64_t failed = 0;
    for (const auto& [node, rule] : rules_) {
      failed += context_.cluster->Disk(node)->disk().fault_count(rule).fired;
    }
    effect.text =
        absl::StrCat("restarted, and ", Pluralize(failed, "read"), " failed");
    return effect;
  }

 private:
  InjectorContext context_;
  std::vector<std::pair<NodeId, IoFaultId>> rules_;
};

}  // namespace

std::unique_ptr<Injector> NewUnreadableDataInjector(
    const InjectorContext& context) {
  return std::make_unique<UnreadableDataInjector>(context);
}

}  // namespace wringer::sim
