// The state of a real node: its directory, its process, and its metrics.
#ifndef WR_ENGINE_SERVER_DEPLOY_NODE_STATE_H_
#define WR_ENGINE_SERVER_DEPLOY_NODE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/server/daemon/node_file.h"

namespace wringer::deploy {

struct NodeState {
  // Why its machine is unreachable, or empty. If set, the other fields are
  // unknown.
  std::string unreachable_reason{};
  bool formatted = false;   // true if the directory has a node.id or a log
  std::string name;         // the node that the directory belongs to, if known
  std::string cluster{};    // the id of its cluster, if known
  bool has_served = false;  // true if the directory may hold data
  bool lacks_certificate = false;  // true if ca.pem, written last, is missing
  bool importing = false;  // true if it refuses clients because of an import
  // True if it replaces a lost directory and has copied nothing.
  bool is_empty_replacement = false;
  daemon::NodeFile options;  // node.toml
  // The groups, such as "g2 g3", in which the node had executed writes that the
  // cluster has lost. The node keeps these writes in log.damaged.
  std::string diverged_groups{};
  // When the node last recorded in its directory how far its log is committed,
  // in Unix seconds; 0 if unknown.
  std::int64_t commit_hint_time = 0;
  // The id of the node's process; 0 if it does not run.
  int pid = 0;
  // True if the process accepts connections but does not respond for several
  // seconds.
  bool hangs = false;
  // The values of /metrics, by name without the prefix "wringer_". Empty if the
  // node does not respond.
  StringMap<std::uint64_t> metrics;

  std::uint64_t Metric(const std::string& metric) const {
    const auto it = metrics.find(metric);
    return it == metrics.end() ? 0 : it->second;
  }
  std::uint64_t leader() const { return Metric("leader{group=\"2\"}"); }
  // Log entries that were executed, in all groups.
  std::uint64_t total_applied() const {
    return SumMetricsWithPrefix("applied_index{");
  }
  std::uint64_t GroupMetric(Slice group, Slice metric) const {
    return Metric(absl::StrCat(metric, "{group=\"", group, "\"}"));
  }
  std::uint64_t AppliedIndexIn(Slice group) const {
    return GroupMetric(group, "applied_index");
  }
  // True if the node leads the first data group (leads) or `group` (Leads).
  bool leads_first_group() const { return Leads("2"); }
  bool Leads(Slice group) const {
    return Metric(absl::StrCat("role{group=\"", group,
                               "\",role=\"leader\"}")) == 1;
  }
  // The ids of all groups; only "2" if the node does not respond.
  std::vector<std::string> Groups() const;
  // The role of `node` in `group`, as this node sees it: "voter", "learner",
  // "demoted" (lost its disk, does not vote yet) or "next_voter" (votes after
  // the current membership change). Empty if `node` is not a member.
  std::string RoleOf(Slice node, Slice group = "2") const;
  // True if clients can use the node.
  bool is_serving() const {
    const auto serving = metrics.find("serving{group=\"2\"}");
    return serving != metrics.end() && serving->second == 1;
  }
  // True while the node copies lost data from the others and does not vote.
  bool is_recovering() const { return Metric("recovering{group=\"2\"}") == 1; }
  // How many more nodes may fail in `group`, as its leader sees it. Returns
  // nullopt if the node does not say that.
  std::optional<std::uint64_t> ToleranceIn(Slice group) const;
  // The members on which `group` cannot count, as its leader sees it, and why:
  // {"n2": "disk_hangs"}. The reasons are those of daemon::Problem.
  StringMap<std::string> ProblemsIn(Slice group) const;
  // True if the node started from a copy of its directory.
  bool is_restored_copy() const {
    return Metric("restored_copy{group=\"2\"}") == 1;
  }
  // True if the node is connected to all nodes except `except`. Also true if
  // `metrics` is empty.
  bool ReachesAllExcept(Slice except) const;

 private:
  // Sum of all metrics whose name starts with `begin`.
  std::uint64_t SumMetricsWithPrefix(Slice begin) const;
};

// `binary` is the path of wringerd, which is used to read the directory.
// `metrics` is the address of /metrics to use if the node's node.toml cannot be
// read.
NodeState InspectNode(const std::string& binary, const std::string& folder,
                      const std::string& metrics);

// Calls `done` for each group with the index of its leader in `states`. True if
// every group has a leader and every call returned true. `done` may send
// commands, so it is called for all groups even after it has returned false.
bool ForEachLeader(
    const std::vector<NodeState>& states,
    absl::FunctionRef<bool(Slice group, std::size_t leader)> done);

// Sends the node a command, such as "GROUP LEADER", through its admin.sock.
// Returns the reply, such as "+OK"; empty on timeout or if the node does not
// run.
std::string SendAdminCommand(const std::string& folder, Slice request);

// Sends the commands in `in` through the node's admin.sock, pipelined. Calls
// `on_reply` with each reply, which must be a single line. Returns kUnavailable
// if `in` cannot be read, the connection fails, or the node is silent for
// 10 s.
absl::Status SendCommands(const std::string& folder, std::istream& in,
                          const std::function<void(Slice reply)>& on_reply);

// Parses the directory's node.toml. Returns nullopt if it is missing or
// corrupt.
std::optional<daemon::NodeFile> ReadOptions(const std::string& folder);

// The process that uses the directory; 0 if there is none. Waits up to 3 s for
// a process that is exiting, so that after a 0 its lock and its ports are free.
int PidOf(const std::string& folder);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_NODE_STATE_H_
