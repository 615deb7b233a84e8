// The requests of each workload
// (see "workloads" in the documents of jepsen-io/maelstrom).
//
// A request is made from a ScriptedOp, so that the shrinker can remove it:
//
//   kind    is                                     `key`, `value`
//   put     echo, generate, broadcast, add,        counters: `value` gives the
//           send, write; a txn of one write        delta
//   get     read, poll; a txn of one read
//   cas     cas, commit_offsets
//   scan    list_committed_offsets
//   multi   txn                                    `value` gives its steps
//
// What a request writes is derived from its `id`, and so is unique. A cas whose
// `id` is a multiple of 3 expects a value that has been replaced.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_WORKLOADS_H_
#define WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_WORKLOADS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "reports/history/history.h"
#include "sim/harness/workloads/generator.h"
#include "sim/systems/maelstrom/protocol/exercise.h"
#include "sim/systems/maelstrom/protocol/message.h"

namespace wringer::sim::maelstrom {

// The key of the requests that test a node after the load.
inline constexpr std::uint64_t kPingKey = 999'999'999;

// The kinds of operation that the workload has. The first one writes.
std::vector<ScriptKind> KindsOf(Workload workload);
MixEntry MixOf(Workload workload);

reports::DataType DataTypeOf(Workload workload);
reports::ExchangeKind ExchangeKindOf(Workload workload, ScriptKind kind);

// The members of a body, without msg_id: "\"type\":\"init\", ...".
std::string InitMembers(const Scenario& scenario, NodeId node);
std::string TopologyMembers(const Scenario& scenario);

// Makes requests, and remembers what later requests need from the replies.
class RequestBuilder {
 public:
  // `scenario` must outlive this object.
  explicit RequestBuilder(const Scenario* scenario) : scenario_(*scenario) {}

  // Chooses the key and value of an operation. The caller sets the rest.
  ScriptedOp DrawOperation(ScriptKind kind, bool after_load,
                           OperationGenerator* generator, RandomStream* random);
  // The members of the body, without msg_id.
  std::string BodyMembers(const ScriptedOp& op) const;
  // Takes a well-formed reply that is no error. Returns true if it is a poll
  // that has moved on, so that another one may return more.
  bool OnReply(const ScriptedOp& op, const Json& request, const Json& reply);
  // True if a send to this log was acknowledged with an offset that the client
  // has not polled yet.
  bool LagsBehind(std::uint32_t client, std::uint64_t key) const;
  // All consumers begin again at offset 0.
  void RewindConsumers() { poll_offsets_.clear(); }

 private:
  std::string KafkaMembers(const ScriptedOp& op) const;
  std::string RegisterMembers(const ScriptedOp& op) const;
  std::string TxnMembers(const ScriptedOp& op) const;

  const Scenario& scenario_;
  std::uint64_t writes_ = 0;  // an estimate for transactions
  // lin-kv: the latest known value of each key, and the one before it.
  std::map<std::uint64_t, std::pair<std::string, std::string>> last_values_;
  // kafka: of sends, by key.
  std::map<std::uint64_t, std::int64_t> last_offsets_;
  // kafka: the next offset to poll, by client and key.
  std::map<std::pair<std::uint32_t, std::string>, std::int64_t> poll_offsets_;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_WORKLOADS_H_
