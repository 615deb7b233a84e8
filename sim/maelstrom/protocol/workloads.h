// What the clients of each workload ask, and which replies they accept
// (see "workloads" in the documents of jepsen-io/maelstrom).
//
// A request is made from a ScriptedOp, so that the shrinker can remove it:
//
//   kind    is                                     `key`, `value`
//   put     echo, generate, broadcast, add,        counters: `value` gives the
//           send, write                            delta
//   get     read, poll; a txn of one read
//   cas     cas, commit_offsets
//   scan    list_committed_offsets
//   multi   txn                                    `value` gives its steps
//
// What a request writes is derived from its `id`, and so is unique.
#ifndef WR_SIM_MAELSTROM_PROTOCOL_WORKLOADS_H_
#define WR_SIM_MAELSTROM_PROTOCOL_WORKLOADS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/maelstrom/protocol/exercise.h"
#include "sim/maelstrom/protocol/message.h"

namespace wringer::sim::maelstrom {

// The kinds of operation that the workload has. The first one writes.
std::vector<ScriptKind> KindsOf(Workload workload);

// The operations of the load, by time: workload.script, or drawn from the seed.
std::vector<ScriptedOp> PlanLoad(const Scenario& scenario, std::uint64_t seed);

struct FinalRequest {
  ScriptKind kind = ScriptKind::kGet;
  std::uint64_t key = 0;
  NodeId node{};  // kNoNode: any node may answer
};
// What must be answered after the faults: reads of all that `load` has used,
// and then a request of each other kind.
std::vector<FinalRequest> PlanFinalRequests(
    const Scenario& scenario, const std::vector<ScriptedOp>& load);

// The name under which programs know a node. With first_node = 0 the last node
// is "n0", so that all others have the names of our reports.
std::string WireName(const Scenario& scenario, NodeId node);
// The members of a body, without msg_id: "\"type\":\"init\", ...".
std::string InitMembers(const Scenario& scenario, NodeId node);
std::string TopologyMembers(const Scenario& scenario);

// Says what is wrong with the form of a reply; "" if nothing is.
std::string ProblemOfReply(Workload workload, const Json& request,
                           const Json& reply);

// Makes requests, and remembers what later requests need from the replies.
class RequestMaker {
 public:
  // `scenario` must outlive this object.
  explicit RequestMaker(const Scenario* scenario) : scenario_(*scenario) {}

  // The members of the body, without msg_id.
  std::string Members(const ScriptedOp& op) const;
  // Takes a well-formed reply that is no error. Returns true if it is a poll
  // that has moved on, so that another one may return more.
  bool Learn(const ScriptedOp& op, const Json& request, const Json& reply);
  // All consumers begin again at offset 0.
  void Rewind() { positions_.clear(); }

 private:
  std::string KafkaMembers(const ScriptedOp& op) const;
  std::string RegisterMembers(const ScriptedOp& op) const;
  std::string TxnMembers(const ScriptedOp& op) const;

  const Scenario& scenario_;
  std::map<std::uint64_t, std::string> last_values_;  // lin-kv: by key
  // kafka: the next offset to poll, by client and key.
  std::map<std::pair<std::uint32_t, std::string>, std::int64_t> positions_;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_PROTOCOL_WORKLOADS_H_
