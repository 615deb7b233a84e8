// Wraps a Cluster with two optimizations. Both reduce the number of operations,
// because a new operation (session, messages, log entry) costs far more than
// one more key in an existing operation.
//
//   * A value that the local replica can return immediately needs no operation.
//   * Single-key gets, and unconditional puts, that arrive in one turn of the
//     event loop are batched into one operation, across connections. They are
//     concurrent, so any order is correct. Puts are also collected while an
//     earlier batch of puts is being written, because its disk sync would delay
//     them anyway.
#ifndef WR_ENGINE_SERVER_GATEWAY_BATCHING_BATCHING_CLUSTER_H_
#define WR_ENGINE_SERVER_GATEWAY_BATCHING_BATCHING_CLUSTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/env/fibers.h"
#include "engine/server/gateway/cluster.h"
#include "engine/txn/batch.h"

namespace wringer::gateway {

class BatchingCluster final : public Cluster, private env::TimerTarget {
 public:
  // See Cluster::TryReadLocally.
  using LocalReadFn = absl::AnyInvocable<bool(Slice key, LocalValue* found)>;

  // `cluster` and `fibers` must outlive this object. `combine` turns batching
  // on. Set it only if the cluster executes batches and has only one group.
  BatchingCluster(Cluster* cluster, env::Fibers* fibers, bool combine,
                  LocalReadFn read);
  ~BatchingCluster() override;

  void Submit(std::uint64_t lane_hint, client::Operation operation,
              OperationSink* sink) override;
  bool TryReadLocally(Slice key, LocalValue* found) override {
    return local_read_(key, found);
  }
  OpId ReserveOpIds(std::size_t count) override {
    return cluster_->ReserveOpIds(count);
  }
  const shard::Table& Table(std::uint64_t lane_hint) override {
    return cluster_->Table(lane_hint);
  }
  std::vector<GroupId> Groups() override { return cluster_->Groups(); }
  void SubmitTo(std::uint64_t lane_hint, GroupId group,
                client::Operation operation, OperationSink* sink) override {
    cluster_->SubmitTo(lane_hint, group, std::move(operation), sink);
  }
  // Whether operations wait for their batch to be sent.
  bool has_unsent_batch() const {
    return pending_puts_ != nullptr || pending_gets_ != nullptr;
  }

 private:
  class CombinedOp;

  // Returns the batch that `operation` can join, or null if it must be sent
  // alone. Sets `*puts` to the number of puts in `operation`.
  std::unique_ptr<CombinedOp>* CombinedOpFor(const client::Operation& operation,
                                             std::size_t* puts);
  // Arms the timer that sends the batches: without a delay if `soon`, else
  // after kMaxWait.
  void ArmFlushTimer(bool soon);
  void OnTimer(std::uint64_t cookie) override;
  void Send(std::unique_ptr<CombinedOp> combined);
  void OnPutBatchDone();

  Cluster* const cluster_;
  env::Fibers* const fibers_;
  const bool batching_enabled_;
  LocalReadFn local_read_;
  env::TimerId timer_;
  bool armed_immediately_ = false;  // the timer was armed without a delay
  std::uint64_t lane_hint_ = 0;     // grows with each batch, to use all lanes
  std::size_t put_batches_in_flight_ = 0;  // batches of puts in flight
  // The batches that were not sent yet; null if there is none.
  std::unique_ptr<CombinedOp> pending_puts_;
  std::unique_ptr<CombinedOp> pending_gets_;
  std::vector<txn::BlindPut> scratch_puts_;  // scratch space for CombinedOpFor
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_BATCHING_BATCHING_CLUSTER_H_
