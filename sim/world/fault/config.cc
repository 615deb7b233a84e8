// Injects operator commands. config: grants an epoch, or promotes a node.
// membership: adds and removes nodes. split-shard, move-shard, merge-shard:
// send a command to the directory of shards.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/world/fault/injector.h"

namespace wringer::sim {
namespace {

class ConfigInjector : public Injector {
 public:
  explicit ConfigInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    const FaultSpec& fault = context_.fault->pinned;
    const std::vector<NodeId>& nodes = context_.fault->nodes;
    if (IsShardFault(fault.kind)) {
      Note(context_.cluster->ChangeShards(fault));
    } else if (nodes.empty()) {
      result_texts_ = "no target node";
    } else if (fault.kind == FaultKind::kMembership) {
      Note(context_.cluster->ChangeMembership(fault.membership_action, nodes,
                                              GroupId(fault.group)));
    } else {
      for (const NodeId node : nodes) {
        Note(context_.cluster->ChangeConfig(fault.config_action, node,
                                            fault.in_sync));
      }
    }
    CheckGoal();
  }

  void End() override {}
  bool refused() const override { return done_ == 0 && !reached_; }

  bool partly_refused() const override { return retry_ != nullptr; }
  bool happened() const override { return reached_; }

  void Retry() override {
    CommandResult result = retry_();
    if (result.done) absl::StrAppend(&result_texts_, "; then ", result.text);
    retry_ = std::move(result.retry);
  }

  bool CheckGoal() override {
    if (!reached_) {
      reached_ = goals_.empty() ? done_ > 0
                                : absl::c_all_of(goals_, [](const auto& holds) {
                                    return holds();
                                  });
    }
    return reached_ || done_ == 0;
  }

  FaultEffect effect() const override {
    FaultEffect effect;
    if (changed_ && !changed_()) {
      effect.mask_reason = result_texts_ + ", but nothing changed";
    } else if (done_ == 0) {
      effect.mask_reason = result_texts_;
    } else {
      // Refused commands appear in the text, but are no effect.
      effect.count = done_;
      effect.text = result_texts_;
      if (!reached_ && !context_.fault->pinned.optional) {
        effect.mask_reason = result_texts_ + ", but that never completed";
      }
    }
    return effect;
  }

 private:
  void Note(const CommandResult& result) {
    if (result.done) ++done_;
    changed_ = result.happened;
    retry_ = result.retry;
    if (result.goal_holds) goals_.push_back(result.goal_holds);
    absl::StrAppend(&result_texts_, result_texts_.empty() ? "" : ", ",
                    result.text);
  }

  InjectorContext context_;
  std::uint64_t done_ = 0;
  std::string result_texts_;  // results of all commands, executed or refused
  std::function<bool()> changed_;  // CommandResult::happened
  std::function<CommandResult()> retry_;
  std::vector<std::function<bool()>> goals_;
  bool reached_ = false;  // all of them have held
};

}  // namespace

std::unique_ptr<Injector> NewConfigInjector(const InjectorContext& context) {
  return std::make_unique<ConfigInjector>(context);
}

}  // namespace wringer::sim
