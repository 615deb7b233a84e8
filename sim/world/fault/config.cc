// Injects operator commands. config: grants an epoch, or promotes a node.
// membership: adds and removes nodes. split-shard, move-shard, merge-shard:
// send a command to the directory of shards.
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
      told_ = "no target node";
    } else if (fault.kind == FaultKind::kMembership) {
      Note(context_.cluster->ChangeMembership(fault.membership, nodes,
                                              GroupId(fault.group)));
    } else {
      for (const NodeId node : nodes) {
        Note(context_.cluster->ChangeConfig(fault.config, node, fault.in_sync));
      }
    }
  }

  void End() override {}
  FaultEffect effect() const override {
    if (happened_ && !happened_()) {
      return {
          .count = 0, .text = "", .masked = told_ + ", but nothing changed"};
    }
    // Refused commands appear in the text, but only executed commands count as
    // an effect.
    if (done_ > 0) return {.count = done_, .text = told_, .masked = ""};
    return {.count = 0, .text = "", .masked = told_};
  }

 private:
  void Note(const CommandResult& result) {
    if (result.done) ++done_;
    happened_ = result.happened;
    absl::StrAppend(&told_, told_.empty() ? "" : ", ", result.text);
  }

  InjectorContext context_;
  std::uint64_t done_ = 0;
  std::string told_;  // results of all commands, executed or refused
  std::function<bool()> happened_;  // see CommandResult
};

}  // namespace

std::unique_ptr<Injector> NewConfigInjector(const InjectorContext& context) {
  return std::make_unique<ConfigInjector>(context);
}

}  // namespace wringer::sim
