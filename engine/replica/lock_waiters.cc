#include "engine/replica/lock_waiters.h"

#include "absl/algorithm/container.h"
#include "engine/txn/batch.h"
#include "engine/txn/step.h"

namespace wringer::replica {
namespace {

// From this attempt on, an operation that meets a lock reserves its keys, which
// aborts new transactions on them. Most operations succeed earlier.
constexpr std::uint32_t kReserveFromAttempt = 3;
// How long a reservation lasts: longer than a client's longest pause between
// attempts, plus a round trip. A client that has given up blocks transactions
// only for this time.
constexpr Nanos kReservationDuration = 500 * kMillisecond;

std::vector<std::string> KeysIn(const txn::Batch& batch) {
  std::vector<std::string> keys;
  for (const txn::Expect& expect : batch.expects) {
    if (expect.kind != txn::Expect::Kind::kNoWriter) keys.push_back(expect.key);
  }
  for (const txn::Op& op : batch.ops) keys.push_back(op.key);
  return keys;
}

}  // namespace

std::vector<std::string> LockWaiters::KeysToReserve(
    const wire::ClientRequest& request) {
  if (request.attempt < kReserveFromAttempt) return {};
  switch (request.command.kind) {
    case wire::OpKind::kGet:
    case wire::OpKind::kPut:
    case wire::OpKind::kDelete:
    case wire::OpKind::kCas:
      return {request.command.key};
    case wire::OpKind::kBatch: {
      txn::Batch batch;
      if (!txn::DecodeBatch(request.command.value, &batch).ok()) return {};
      return KeysIn(batch);
    }
    default:
      return {};
  }
}

void LockWaiters::OnResponse(const OpenRequest& open, wire::Outcome outcome) {
  if (open.keys_to_reserve.empty()) return;
  const Nanos now = clock_->Monotonic();
  for (const std::string& key : open.keys_to_reserve) {
    if (outcome == wire::Outcome::kLocked) {
      Reservation& reservation = reservations_[{key, open.client, open.op}];
      if (reservation.until <= now) reservation.since = now;
      reservation.until = now + kReservationDuration;
    } else {
      reservations_.erase({key, open.client, open.op});
    }
  }
}

void LockWaiters::DropExpired() {
  const Nanos now = clock_->Monotonic();
  std::erase_if(reservations_,
                [now](const auto& one) { return one.second.until <= now; });
}

bool LockWaiters::IsReserved(const std::string& key) const {
  for (auto it = reservations_.lower_bound({key, ClientId{}, OpId{}});
       it != reservations_.end() && std::get<std::string>(it->first) == key;
       ++it) {
    if (it->second.until > clock_->Monotonic()) return true;
  }
  return false;
}

std::optional<Nanos> LockWaiters::OldestReservationTime() const {
  const Nanos now = clock_->Monotonic();
  std::optional<Nanos> oldest;
  for (const auto& [waiter, reservation] : reservations_) {
    if (reservation.until > now && (!oldest || reservation.since < *oldest)) {
      oldest = reservation.since;
    }
  }
  return oldest;
}

bool LockWaiters::VoteNoIfReserved(wire::Command* command) {
  if (reservations_.empty() && queue_.empty()) return false;
  const Nanos now = clock_->Monotonic();
  if (command->kind == wire::OpKind::kBatch) queue_.OnCommit(command->op, now);
  txn::Step step;
  const auto taken = [this](const std::string& key) {
    return IsReserved(key) || queue_.IsHeldOrAwaited(key);
  };
  if (command->kind != wire::OpKind::kTxn ||
      !txn::DecodeStep(command->value, &step).ok() ||
      step.kind != txn::Step::Kind::kPrepare ||
      queue_.OnCommit(command->op, now) ||
      absl::c_none_of(KeysIn(step.part), taken)) {
    return false;
  }
  command->value.clear();
  txn::EncodeStep({.kind = txn::Step::Kind::kVote, .txns = step.txns},
                  &command->value);
  return true;
}

}  // namespace wringer::replica
