#include "engine/server/gateway/batching/batching_cluster.h"

#include <string>
#include <utility>

#include "engine/base/check.h"
#include "engine/client/batches.h"

namespace wringer::gateway {

using client::Completion;
using client::Operation;
using client::OpOutcome;
using wire::OpKind;

namespace {

constexpr std::size_t kMaxParts = 256;
constexpr std::size_t kMaxCombinedBytes = 256 << 10;
// Longer values are sent alone: joining them saves little.
constexpr std::size_t kMaxValueBytes = 16 << 10;
// The longest time that puts wait for an earlier batch. A sync rarely takes
// longer.
constexpr Nanos kMaxWait = 5 * kMillisecond;

// Skips the two varint counts at the start of a batch (engine/txn/batch.h).
// REQUIRES: the batch is valid and has no conditions (txn::Expect).
Slice OpsOf(Slice batch) {
  for (int counts = 0; counts < 2; batch.remove_prefix(1)) {
    counts += static_cast<signed char>(batch[0]) >= 0;  // a varint ends
  }
  return batch;
}

}  // namespace

// Operations of one kind and level that are sent as one. Deletes itself once
// all of them have their results.
class BatchingCluster::CombinedOp final : public OperationSink {
 public:
  explicit CombinedOp(BatchingCluster* owner)
      : owner_(owner), cluster_(owner->cluster_) {}

  bool CanAdd(const Operation& operation) const {
    const Operation& first = parts_.front().operation;
    return parts_.size() < kMaxParts && bytes_ < kMaxCombinedBytes &&
           operation.write_level == first.write_level &&
           operation.read_level == first.read_level;
  }
  // `puts` is the number of puts in `operation`.
  void Add(Operation operation, std::size_t puts, OperationSink* sink) {
    bytes_ += operation.key.size() + operation.value.size();
    puts_ += puts;
    parts_.push_back({std::move(operation), puts, sink});
  }

  bool reads() const { return parts_[0].operation.kind == OpKind::kGet; }

  static void Send(std::unique_ptr<CombinedOp> combined,
                   std::uint64_t lane_hint) {
    Operation all = combined->parts_.size() == 1
                        ? std::move(combined->parts_[0].operation)
                    : combined->reads() ? combined->Gets()
                                        : combined->Puts();
    Cluster* const cluster = combined->cluster_;
    cluster->Submit(lane_hint, std::move(all), combined.release());
  }

 private:
  struct Part {
    Operation operation;
    std::size_t puts = 0;
    OperationSink* sink = nullptr;
  };

  Operation Puts() const {
    Operation all;
    all.kind = OpKind::kBatch;
    all.write_level = parts_[0].operation.write_level;
    all.value.reserve(bytes_ + 32 * parts_.size());
    txn::BeginBatch({}, puts_, &all.value);
    for (const Part& part : parts_) {
      const Operation& put = part.operation;
      if (put.kind == OpKind::kBatch) {
        const Slice ops = OpsOf(put.value);
        all.value.append(ops.data(), ops.size());
      } else {
        txn::AppendBlindPut(cluster_->ReserveOpIds(1), put.key, put.value,
                            &all.value);
      }
    }
    return all;
  }

  Operation Gets() const {
    txn::MultiRead read;
    read.keys.reserve(parts_.size());
    for (const Part& part : parts_) read.keys.push_back(part.operation.key);
    return client::ReadOperation({}, read, parts_[0].operation.read_level);
  }

  void OnOperationDone(Completion& done) override {
    const std::unique_ptr<CombinedOp> deleted_at_the_end(this);
    if (!reads()) owner_->OnPutBatchDone();
    if (parts_.size() == 1) return parts_[0].sink->OnOperationDone(done);
    txn::MultiReadResult read;
    if (reads() && done.op_outcome == OpOutcome::kOk) {
      absl::StatusOr<txn::MultiReadResult> result = client::ReadResultOf(done);
      WR_CHECK(result.ok());
      read = *std::move(result);
    }
    Completion one;
    one.op_outcome = done.op_outcome;
    one.reason = done.reason;
    one.node = done.node;
    one.attempts = done.attempts;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      Part& part = parts_[i];
      one.reply.value.clear();
      if (part.operation.kind == OpKind::kBatch) {
        txn::BatchResult result;
        result.results.resize(part.puts);
        txn::EncodeBatchResult(result, &one.reply.value);
      } else if (reads() && done.op_outcome == OpOutcome::kOk) {
        if (i >= read.items.size()) {  // did not fit into the response
          cluster_->Submit(i, std::move(part.operation), part.sink);
          continue;
        }
        txn::ReadItem& item = read.items[i];
        one.reply.found = item.found;
        one.reply.is_record = item.is_record;
        one.reply.value = std::move(item.value);
      }
      part.sink->OnOperationDone(one);
    }
  }

  BatchingCluster* const owner_;
  Cluster* const cluster_;
  std::vector<Part> parts_;
  std::size_t bytes_ = 0;
  std::size_t puts_ = 0;
};

BatchingCluster::BatchingCluster(Cluster* cluster, env::Fibers* fibers,
                                 bool combine, LocalReadFn read)
    : cluster_(cluster),
      fibers_(fibers),
      batching_enabled_(combine),
      local_read_(std::move(read)) {}

BatchingCluster::~BatchingCluster() {
  if (timer_.value() != 0) fibers_->CancelTimer(timer_);
}

std::unique_ptr<BatchingCluster::CombinedOp>* BatchingCluster::CombinedOpFor(
    const Operation& operation, std::size_t* puts) {
  if (!batching_enabled_ || operation.value.size() > kMaxValueBytes)
    return nullptr;
  switch (operation.kind) {
    case OpKind::kGet:
      return &pending_gets_;
    case OpKind::kPut:
      *puts = 1;
      return &pending_puts_;
    case OpKind::kBatch: {
      // Join only batches of unconditional puts: the result of other batches
      // depends on what they read.
      const bool blind = txn::DecodeBlindPuts(operation.value, &scratch_puts_);
      *puts = scratch_puts_.size();
      return blind ? &pending_puts_ : nullptr;
    }
    default:
      return nullptr;
  }
}

void BatchingCluster::Submit(std::uint64_t lane_hint, Operation operation,
                             OperationSink* sink) {
  std::size_t puts = 0;
  std::unique_ptr<CombinedOp>* const combined = CombinedOpFor(operation, &puts);
  if (combined == nullptr) {
    return cluster_->Submit(lane_hint, std::move(operation), sink);
  }
  if (*combined != nullptr && !(*combined)->CanAdd(operation)) {
    Send(std::move(*combined));
  }
  if (*combined == nullptr) *combined = std::make_unique<CombinedOp>(this);
  (*combined)->Add(std::move(operation), puts, sink);
  ArmFlushTimer(/*soon=*/combined == &pending_gets_ ||
                put_batches_in_flight_ == 0);
}

void BatchingCluster::ArmFlushTimer(bool soon) {
  if (timer_.value() != 0) {
    if (armed_immediately_ || !soon) return;
    fibers_->CancelTimer(timer_);
  }
  armed_immediately_ = soon;
  timer_ = fibers_->ArmTimer(soon ? 0 : kMaxWait, this, 0);
}

void BatchingCluster::OnTimer(std::uint64_t) {
  timer_ = env::TimerId{};
  if (pending_puts_ != nullptr) Send(std::move(pending_puts_));
  if (pending_gets_ != nullptr) Send(std::move(pending_gets_));
}

void BatchingCluster::Send(std::unique_ptr<CombinedOp> combined) {
  if (!combined->reads()) ++put_batches_in_flight_;
  CombinedOp::Send(std::move(combined), ++lane_hint_);
}

void BatchingCluster::OnPutBatchDone() {
  --put_batches_in_flight_;
  if (pending_puts_ != nullptr) ArmFlushTimer(/*soon=*/true);
}

}  // namespace wringer::gateway
