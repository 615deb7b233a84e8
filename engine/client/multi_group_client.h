// A client that hides the division into groups from callers such as the
// gateway. One operation may use keys of several groups. It is executed as:
//
//   a batch          one entry of a log, or a transaction (txn_client.h)
//   a read of keys   one request, or one to each group. At level `strong` all
//                    values are from one moment (update_runner.h)
//   a read of range  a query, if there are several groups (query_runner.h)
//
// The completion looks as if one group had executed the operation, but it has
// no log position if several groups took part.
#ifndef WR_ENGINE_CLIENT_MULTI_GROUP_CLIENT_H_
#define WR_ENGINE_CLIENT_MULTI_GROUP_CLIENT_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/client/operation.h"
#include "engine/client/query_runner.h"
#include "engine/client/sharded_client.h"
#include "engine/client/update_runner.h"
#include "engine/env/env.h"
#include "engine/txn/multi_read.h"

namespace wringer::client {

class MultiGroupClient final : private GroupAccess, private CompletionSink {
 public:
  // `first_txn`: see TxnOptions. `env` and `sink` must outlive the client.
  MultiGroupClient(const ShardedOptions& options, OpId first_txn, env::Env* env,
                   CompletionSink* sink);

  void Start() { client_.Start(); }
  // REQUIRES: no other running operation has the same id. `key` is not needed
  // for batches and multi-key reads.
  void Submit(Operation operation);
  void SetNodes(const std::vector<NodeId>& nodes) { client_.SetNodes(nodes); }
  // `observer` sees the response to each request that a batch or a read of keys
  // has sent to one of its several groups.
  void ObserveParts(std::function<void(const Completion&)> observer) {
    part_observer_ = std::move(observer);
  }
  // Number of transactions whose outcome has not yet reached all their groups.
  std::size_t open_transactions() const {
    return updates_.transactions().open_transactions();
  }

  // For callers that divide their work themselves, such as queries: see
  // ShardedClient::SubmitTo.
  void SendTo(GroupId group, Operation operation);
  const shard::Table& Table() override { return client_.Table(); }
  std::vector<GroupId> Groups() override { return client_.Groups(); }

 private:
  void SubmitTo(GroupId group, Operation operation) override {
    client_.SubmitTo(group, std::move(operation));
  }
  void OnCompleted(Completion& completion) override;
  // True if the keys belong to several groups.
  bool SpansGroups(const std::vector<std::string>& keys) const;
  void SubmitBatch(Operation operation);
  void SubmitRead(Operation operation);
  // `more`: the operation has further keys, which do not fit into the response.
  void ReadKeys(Operation operation, std::vector<std::string> keys, bool more);
  void ReadRange(Operation operation, const txn::MultiRead& read);
  void Finish(Operation operation, Nanos called, Completion completion);

  const ShardedOptions options_;
  env::Env* const env_;
  CompletionSink* const sink_;
  ShardedClient client_;
  UpdateRunner updates_;
  std::map<OpId, std::unique_ptr<QueryRunner>> scans_;
  std::function<void(const Completion&)> part_observer_;  // may be empty
  std::set<OpId> direct_ops_;  // operations sent by SendTo
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_MULTI_GROUP_CLIENT_H_
