// wringer deploy rescue: a new cluster with the data that is left of one that
// has lost most of its disks.
//
//   1. Each node that has data writes it to a file (`wringerd export`). It can
//      not run again afterwards. The file with the latest log is used.
//   2. The folder of the deployment gets another name. Nothing is deleted.
//   3. `up` creates a new cluster, and the file is imported.
//
// Writes that were answered can be missing if only the lost disks had them. So
// the command refuses while a majority is left.
#include <algorithm>
#include <numeric>
#include <optional>
#include <tuple>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/deploy/import.h"
#include "engine/deploy/order.h"
#include "engine/deploy/tasks.h"

namespace wringer::deploy {
namespace {

struct Saved {
  std::string name;    // of the node
  std::string host{};  // its machine
  std::string file;
  std::uint64_t keys = 0;
  std::uint64_t term = 0;
  std::uint64_t entry = 0;
};

// Reads "keys = 17", lines that `wringerd export` prints.
void ReadSaved(Slice text, Saved* saved) {
  for (const Slice line : absl::StrSplit(text, '\n')) {
    const std::pair<Slice, Slice> parts = absl::StrSplit(line, " = ");
    std::uint64_t* const number = parts.first == "keys"    ? &saved->keys
                                  : parts.first == "term"  ? &saved->term
                                  : parts.first == "entry" ? &saved->entry
                                                           : nullptr;
    if (number != nullptr && !absl::SimpleAtoi(parts.second, number)) {
      *number = 0;
    }
  }
}

// The data of the node that has executed most. Nothing, after a complaint, if a
// node cannot be stopped or none can be read.
std::optional<Saved> Save(const Order& order,
                          const std::vector<NodeState>& states) {
  const Deployment& deployment = order.deployment;
  std::optional<Saved> best;
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (!states[i].served) continue;
    const DeployedNode& node = deployment.nodes[i];
    const absl::Status stopped = Stop(deployment, node);
    if (!stopped.ok()) {
      order.Complain(stopped.message());
      return {};
    }
    Saved saved{.name = node.name, .file = node.folder + "/saved.resp"};
    const absl::StatusOr<std::string> exported = deployment.Do(node, "export");
    if (!exported.ok()) continue;
    ReadSaved(*exported, &saved);
    order.say(absl::StrCat("  ", node.name, " has ", Counted(saved.keys, "key"),
                           ", from the log up to entry ", saved.entry, "\n"));
    const bool better = !best || std::tie(saved.term, saved.entry) >
                                     std::tie(best->term, best->entry);
    if (better) {
      saved.host = node.host;
      best = std::move(saved);
    }
  }
  if (!best) order.Complain("no node has data that can be read");
  return best;
}

}  // namespace

Outcome Rescue(const Order& order) {
  const std::vector<DeployedNode>& nodes = order.deployment.nodes;
  if (order.settings.model() != "raft") {
    return order.Refuse("only clusters of the model \"raft\" can be rescued",
                        "restore the lost folders from a backup");
  }
  const std::vector<NodeState> states = order.deployment.LookAtAll();
  for (const NodeState& state : states) {
    if (state.unreachable.empty()) continue;
    return order.Refuse(state.unreachable,
                        "name another machine in deployment.hosts if this one "
                        "is lost");
  }
  const auto served = [](const NodeState& state) { return state.served; };
  // A node that still waits for the data of the others does not help them.
  const auto left = std::size_t(
      std::count_if(states.begin(), states.end(), [](const NodeState& state) {
        return state.served && !state.recovers();
      }));
  if (std::none_of(states.begin(), states.end(), served)) {
    return order.Refuse("no node has data", "restore a folder from a backup");
  }
  if (nodes.size() - left <= Spare(order, nodes.size())) {
    return order.Refuse(absl::StrCat(left, " of ", nodes.size(),
                                     " nodes have their data: that is enough"),
                        absl::StrCat("use ", order.CommandFor("up")));
  }
  const std::optional<Saved> saved = Save(order, states);
  if (!saved) return Outcome::kUnhealthy;
  const std::string& folder = order.spec.folder;
  const std::string fetched = folder + ".saved.resp";
  if (!saved->host.empty()) {
    const absl::Status done = Fetch(saved->host, saved->file, fetched);
    if (!done.ok()) return order.Fail(done);
  }
  const absl::StatusOr<std::string> moved =
      MoveAway(order.deployment, folder, "lost");
  if (!moved.ok()) {
    return order.Fail(absl::UnavailableError(absl::StrCat(
        moved.status().message(), "; the data is in ", saved->file)));
  }
  order.say(absl::StrCat("  the old cluster is now in ", *moved, "\n"));
  if (!order.spec.split_at.empty()) {
    order.say(absl::StrCat(
        "  warning: all groups are taken from ", saved->name,
        ". Another node may have had later writes of a group, and the last "
        "transactions over several groups may be incomplete\n"));
  }
  const std::string file =
      saved->host.empty()
          ? absl::StrCat(*moved, "/", saved->name, "/saved.resp")
          : fetched;
  return BeginWith(order, {{.file = file, .keys = saved->keys}});
}

}  // namespace wringer::deploy
