// The clients of the cluster inside this process, called lanes: every operation
// of every connection goes through one of them.
//
// There are several lanes to keep session records small: each command rewrites
// its session's whole record, including all unacknowledged answers.
//
// With one group, the operations of a connection may use different lanes
// (batching/batching_cluster.h). So the lanes then share what they have seen
// (client::SessionTokens): a read of level `session` sees all that any lane has
// written or read.
#ifndef WR_ENGINE_SERVER_GATEWAY_LANES_H_
#define WR_ENGINE_SERVER_GATEWAY_LANES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/client/multi_group_client.h"
#include "engine/env/env.h"
#include "engine/server/gateway/cluster.h"

namespace wringer::gateway {

class Lanes final : public Cluster, private client::CompletionSink {
 public:
  // Creates one lane for each env in `envs`. Each env must have its own
  // address on the message bus. `first_op` starts a range of operation ids that
  // no other process and no earlier start of this process uses. `first_txn`
  // starts such a range for transactions.
  Lanes(client::ShardedOptions options, std::vector<env::Env*> envs,
        OpId first_op, OpId first_txn);

  void Start();
  // Uses lane number `lane_hint` modulo the number of lanes.
  void Submit(std::uint64_t lane_hint, client::Operation operation,
              OperationSink* sink) override;
  OpId ReserveOpIds(std::size_t count) override;
  const shard::Table& Table(std::uint64_t lane_hint) override {
    return clients_[lane_hint % clients_.size()]->Table();
  }
  std::vector<GroupId> Groups() override { return clients_.front()->Groups(); }
  void SubmitTo(std::uint64_t lane_hint, GroupId group,
                client::Operation operation, OperationSink* sink) override;
  // Replaces the nodes of the cluster.
  void SetNodes(const std::vector<NodeId>& nodes);
  std::size_t outstanding_operations() const { return sinks_by_op_.size(); }

 private:
  void OnCompleted(client::Completion& completion) override;
  // Gives the operation its number, and returns the lane that sends it.
  client::MultiGroupClient& AssignLane(std::uint64_t lane_hint,
                                       OperationSink* sink,
                                       client::Operation* operation);

  client::SessionTokens tokens_;
  std::vector<std::unique_ptr<client::MultiGroupClient>> clients_;
  OpId next_op_;
  absl::flat_hash_map<OpId, OperationSink*> sinks_by_op_;  // look-up only
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_LANES_H_
