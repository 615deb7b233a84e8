// Ends transactions whose client has stopped.
//
// A transaction over several groups locks its keys until the client's decision
// arrives. After a timeout, the node that leads a group with such locks asks
// all groups how they voted, and tells them the result
// (engine/txn/coordinator.h). Several nodes may do so at once, because all get
// the same result. This class also removes the records of old transactions.
//
// It needs no durable state: the records are in the logs of the groups.
#ifndef WR_ENGINE_NODE_TXN_RESOLVER_H_
#define WR_ENGINE_NODE_TXN_RESOLVER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "engine/client/sharded_client.h"
#include "engine/client/txn_client.h"
#include "engine/env/env.h"
#include "engine/node/options.h"
#include "engine/node/replica_set.h"
#include "engine/node/send_only_bus.h"

namespace wringer::node {

class TxnResolver final : private client::CompletionSink,
                          private client::GroupAccess,
                          private env::TimerTarget {
 public:
  // Pointers must outlive the resolver.
  TxnResolver(const TxnResolverOptions& options, env::Env* env,
              const ReplicaSet* replicas);

  // Call when a frame has arrived: there may be new transactions.
  void MaybeSchedule() {
    if (timer_.value() == 0 && HasRecords()) ArmPollTimer();
  }
  // From now on, looks for the members of all groups among `nodes`.
  void SetNodes(const std::vector<NodeId>& nodes) {
    nodes_ = nodes;
    if (client_ != nullptr) client_->SetNodes(nodes);
  }
  // Takes the replies of the groups.
  void OnMessage(NodeId from, Slice bytes) {
    if (client_ != nullptr) client_->OnMessage(from, bytes);
  }

 private:
  using Key = std::pair<GroupId, OpId>;
  struct ObservedTxn {
    Nanos since = 0;
    txn::TxnRecord::State state = txn::TxnRecord::State::kPrepared;
    bool resolving = false;  // this node is resolving it
    bool seen_in_last_poll = true;
  };

  bool HasRecords() const;
  void ArmPollTimer();
  void OnTimer(std::uint64_t cookie) override;
  void Poll(const replica::Replica& replica, Nanos now);
  void Resolve(Key key, const txn::TxnRecord& record, Nanos now);
  client::TxnClient& EnsureTxnClient();

  void OnCompleted(client::Completion& completion) override {
    txn_client_->HandleCompletion(completion);
  }
  const shard::Table& Table() override { return client_->Table(); }
  void SubmitTo(GroupId group, client::Operation operation) override {
    client_->SubmitTo(group, std::move(operation));
  }

  const TxnResolverOptions options_;
  SendOnlyBus bus_;
  env::Env env_;
  const ReplicaSet* const replicas_;
  std::vector<NodeId> nodes_;  // empty: use the nodes in `options_`
  env::TimerId timer_;
  // The transactions of the groups that this node leads, and the prepared
  // transactions of all its groups.
  std::map<Key, ObservedTxn> observed_;
  // How many transactions this node is resolving, for each set of participating
  // groups. The limit applies to each set, so a group that does not answer
  // delays only its own transactions.
  std::map<std::vector<GroupId>, std::size_t> resolving_count_;
  // Created on first use.
  std::unique_ptr<client::ShardedClient> client_;
  std::unique_ptr<client::TxnClient> txn_client_;
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_TXN_RESOLVER_H_
