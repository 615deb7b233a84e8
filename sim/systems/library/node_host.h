// The receiver of a Node's log lines, states and assertions. This is a
// simulated run (simulated.cc) or a real process (serve.cc).
#ifndef WR_SIM_SYSTEMS_LIBRARY_NODE_HOST_H_
#define WR_SIM_SYSTEMS_LIBRARY_NODE_HOST_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/harness/workloads/call_recorder.h"
#include "sim/scenario/rules/rules.h"
#include "sim/systems/library/node.h"

namespace wringer {

// The syscalls that stand for Node::Open, and for DiskFile's Append, Truncate
// and Sync.
inline constexpr Slice kDiskCalls[] = {"open", "write", "ftruncate", "fsync"};

class NodeHost {
 public:
  virtual ~NodeHost() = default;

  virtual const std::vector<NodeId>& servers() const = 0;
  virtual void OnLog(NodeId node, Slice text) = 0;
  virtual void OnState(NodeId node, Slice state) = 0;
  virtual void OnCheck(sim::Rule rule, Slice name, bool condition, NodeId node,
                       Slice detail) = 0;
  // A fiber of `node` is about to make one of kDiskCalls. May yield, for as
  // long as a fault holds the fiber there.
  virtual void BeforeDiskCall(NodeId /*node*/, Slice /*call*/, Slice /*file*/) {
  }
  virtual std::optional<Nanos> TrueTime() { return std::nullopt; }
  // Null if operations are not recorded.
  virtual sim::CallRecorder* recorder() = 0;

  SharedObjects shared;
  // By key, whether transactions use it. Otherwise operations do.
  std::map<std::string, bool> is_transaction_key;
  // The fibers that are inside Node::OnHost.
  std::multiset<std::pair<NodeId, env::FiberId>> fibers_on_host;
};

}  // namespace wringer

#endif  // WR_SIM_SYSTEMS_LIBRARY_NODE_HOST_H_
