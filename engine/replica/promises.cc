#include "engine/replica/promises.h"

#include <utility>

#include "engine/base/check.h"

namespace wringer::replica {
namespace {

using replication::Promise;

// Inserts `output` so that `queue` stays sorted, with equal keys in arrival
// order. Searches from the end, because keys mostly arrive in ascending order.
template <typename Key>
void InsertOrdered(FlatQueue<std::pair<Key, Promises::Output>>& queue, Key key,
                   Promises::Output&& output) {
  auto place = queue.end();
  while (place != queue.begin() && std::prev(place)->first > key) --place;
  if (place == queue.end()) {
    queue.emplace_back(key, std::move(output));
  } else {
    queue.insert(place, std::pair(key, std::move(output)));
  }
}

// Moves the outputs that wait for `reached` or less to `*ready`.
template <typename Key>
void TakeUpTo(FlatQueue<std::pair<Key, Promises::Output>>& queue, Key reached,
              Promises::Outputs* ready) {
  while (!queue.empty() && queue.front().first <= reached) {
    ready->push_back(std::move(queue.front().second));
    queue.pop_front();
  }
}

}  // namespace

const Promise& Promises::PromiseOf(const Output& output) {
  return std::visit([](const auto& o) -> const Promise& { return o.promise; },
                    output);
}

bool Promises::LogHolds(LogPosition position, LogPosition reached,
                        bool* broken) const {
  // A checkpoint or snapshot covers the entry, so it is durable. Its term is
  // not known any more.
  if (position.index <= log_->base().index) return true;
  if (log_->TermAt(position.index) != position.term) {
    *broken = true;
    return false;
  }
  return reached.index >= position.index;
}

Promises::WaitReason Promises::WaitReasonOf(const Promise& promise) const {
  constexpr LogIndex kNothing;
  const log_store::DurablePoint durable = log_->durable();
  bool broken = false;
  if (promise.written.index != kNothing &&
      !LogHolds(promise.written, log_->written(), &broken)) {
    return broken ? WaitReason::kBroken : WaitReason::kWritten;
  }
  if (promise.log.index != kNothing &&
      !LogHolds(promise.log, durable.log, &broken)) {
    return broken ? WaitReason::kBroken : WaitReason::kLog;
  }
  if (promise.meta > durable.meta) return WaitReason::kMeta;
  const bool merging =
      promise.merge.value() != 0 && running_merges_.contains(promise.merge);
  return merging ? WaitReason::kMerge : WaitReason::kNone;
}

Promises::Disposition Promises::Classify(const Promise& promise) const {
  if (promise.empty()) return Disposition::kSend;
  switch (WaitReasonOf(promise)) {
    case WaitReason::kNone:
      return Disposition::kSend;
    case WaitReason::kBroken:
      return Disposition::kBroken;
    default:
      return Disposition::kHeld;
  }
}

void Promises::Hold(Output&& output) {
  const Promise& promise = PromiseOf(output);
  switch (WaitReasonOf(promise)) {
    case WaitReason::kWritten:
      return InsertOrdered(awaiting_log_write_, promise.written.index,
                           std::move(output));
    case WaitReason::kLog:
      return InsertOrdered(awaiting_log_sync_, promise.log.index,
                           std::move(output));
    case WaitReason::kMeta:
      return InsertOrdered(awaiting_meta_sync_, promise.meta,
                           std::move(output));
    case WaitReason::kMerge:
      awaiting_merge_[promise.merge].push_back(std::move(output));
      return;
    case WaitReason::kNone:
    case WaitReason::kBroken:
      WR_CHECK_MSG(false, "nothing to wait for");
  }
}

Promises::Disposition Promises::ClassifyAndHold(Output& output) {
  const Disposition fate = Classify(PromiseOf(output));
  if (fate == Disposition::kHeld) Hold(std::move(output));
  return fate;
}

void Promises::Release(Outputs* leaving, Outputs* broken) {
  const log_store::DurablePoint mark = log_->durable();
  const LogIndex written = log_->written().index;
  const std::size_t first = leaving->size();
  TakeUpTo(awaiting_log_write_, written, leaving);
  TakeUpTo(awaiting_log_sync_, mark.log.index, leaving);
  TakeUpTo(awaiting_meta_sync_, mark.meta, leaving);
  for (Output& output : outputs_with_merge_done_)
    leaving->push_back(std::move(output));
  outputs_with_merge_done_.clear();
  // Some of these outputs still wait for another part of their promise.
  auto kept = leaving->begin() + std::ptrdiff_t(first);
  for (auto output = kept; output != leaving->end(); ++output) {
    const Disposition fate = ClassifyAndHold(*output);
    if (fate == Disposition::kBroken) broken->push_back(std::move(*output));
    if (fate != Disposition::kSend) continue;
    if (kept != output) *kept = std::move(*output);
    ++kept;
  }
  leaving->erase(kept, leaving->end());
}

void Promises::OnTruncated(LogIndex after, Outputs* broken) {
  const auto take_if_lost = [&](Output& output) {
    const Promise& promise = PromiseOf(output);
    const bool lost =
        std::max(promise.log.index, promise.written.index) > after;
    if (lost) broken->push_back(std::move(output));
    return lost;
  };
  while (!awaiting_log_write_.empty() &&
         awaiting_log_write_.back().first > after) {
    broken->push_back(std::move(awaiting_log_write_.back().second));
    awaiting_log_write_.pop_back();
  }
  while (!awaiting_log_sync_.empty() &&
         awaiting_log_sync_.back().first > after) {
    broken->push_back(std::move(awaiting_log_sync_.back().second));
    awaiting_log_sync_.pop_back();
  }
  // Outputs in the other queues may also name a truncated entry.
  for (auto& [meta, output] : std::exchange(awaiting_meta_sync_, {})) {
    if (!take_if_lost(output))
      awaiting_meta_sync_.emplace_back(meta, std::move(output));
  }
  for (auto& [merge, outputs] : awaiting_merge_)
    std::erase_if(outputs, take_if_lost);
}

void Promises::TakeMergeWaiters(replication::StoreOpId op, Outputs* out) {
  const auto waiting = awaiting_merge_.find(op);
  if (waiting == awaiting_merge_.end()) return;
  for (Output& output : waiting->second) out->push_back(std::move(output));
  awaiting_merge_.erase(waiting);
}

void Promises::OnMerged(replication::StoreOpId op) {
  running_merges_.erase(op);
  TakeMergeWaiters(op, &outputs_with_merge_done_);
}

void Promises::OnMergeFailed(replication::StoreOpId op, Outputs* broken) {
  running_merges_.erase(op);
  TakeMergeWaiters(op, broken);
}

void Promises::DropAll() {
  awaiting_log_write_.clear();
  awaiting_log_sync_.clear();
  awaiting_meta_sync_.clear();
  awaiting_merge_.clear();
}

}  // namespace wringer::replica
