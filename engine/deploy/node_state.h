// The state of a real node: its folder, its process, and its metrics.
#ifndef WR_ENGINE_DEPLOY_NODE_STATE_H_
#define WR_ENGINE_DEPLOY_NODE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/daemon/node_file.h"

namespace wringer::deploy {

struct NodeState {
  // Why its machine cannot be asked; empty: it was. Then nothing else is known.
  std::string unreachable{};
  // The folder.
  bool formatted = false;
  std::string name;          // of the node to which it belongs
  bool served = false;       // it may hold data
  daemon::NodeFile options;  // node.toml
  // The process; 0: none runs.
  int pid = 0;
  // The process accepts connections and answers nothing for seconds.
  bool hangs = false;
  // What /metrics says, without "wringer_"; empty if it does not answer.
  absl::btree_map<std::string, std::uint64_t> metrics;

  std::uint64_t Metric(const std::string& metric) const {
    const auto it = metrics.find(metric);
    return it == metrics.end() ? 0 : it->second;
  }
  std::uint64_t leader() const { return Metric("leader{group=\"2\"}"); }
  // Log entries that were executed, in all groups.
  std::uint64_t applied() const { return Sum("applied_index{"); }
  std::uint64_t In(Slice group, Slice metric) const {
    return Metric(absl::StrCat(metric, "{group=\"", group, "\"}"));
  }
  std::uint64_t AppliedIn(Slice group) const {
    return In(group, "applied_index");
  }
  // It leads the first data group, or the group with this number.
  bool leads() const { return Leads("2"); }
  bool Leads(Slice group) const {
    return Metric(absl::StrCat("role{group=\"", group,
                               "\",role=\"leader\"}")) == 1;
  }
  // The numbers of all groups; one if it does not answer.
  std::vector<std::string> Groups() const;
  // What `node` is for the others, as this node knows it: "voter", "learner",
  // "demoted" or "next_voter". Empty if it is no member.
  std::string RoleOf(Slice node, Slice group = "2") const;
  // It answers, and clients can use it. Older versions say only who leads.
  bool serves() const {
    const auto serving = metrics.find("serving{group=\"2\"}");
    return serving == metrics.end() ? leader() != 0 : serving->second == 1;
  }
  // It copies lost data from the others, and does not vote yet.
  bool recovers() const { return Metric("recovering{group=\"2\"}") == 1; }
  // It has started with a copy of its folder.
  bool restored() const { return Metric("restored_copy{group=\"2\"}") == 1; }
  // The node is connected to all nodes but `except`. Leaderless nodes need each
  // other for every operation.
  bool ReachesAllBut(Slice except) const;

 private:
  // Of all metrics that begin so.
  std::uint64_t Sum(Slice begin) const;
};

// `binary` is wringerd, which reads the folder. `metrics` is the address of
// /metrics if node.toml, with which the node was started, has none.
NodeState LookAt(const std::string& binary, const std::string& folder,
                 const std::string& metrics);

// Calls `done` for each group with the place of its leader in `states`. True if
// each group has a leader and `done` returned true for all. `done` may give
// orders, so it is also called after it has returned false for another group.
bool AskLeaders(const std::vector<NodeState>& states,
                absl::FunctionRef<bool(Slice group, std::size_t leader)> done);

// Gives the node an order through its admin.sock, such as "GROUP LEADER".
// Returns the reply, such as "+OK"; empty if there is none within a second.
std::string GiveOrder(const std::string& folder, Slice order);

// Sends the commands in `file` through the node's admin.sock, many at once.
// Calls `on_reply` with the first line of each reply. kUnavailable if the
// connection breaks.
absl::Status SendCommands(const std::string& folder, const std::string& file,
                          const std::function<void(Slice reply)>& on_reply);

// node.toml of the folder; nothing if it is missing or damaged.
std::optional<daemon::NodeFile> ReadOptions(const std::string& folder);

// The process that uses the folder; 0 if there is none.
int PidOf(const std::string& folder);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_NODE_STATE_H_
