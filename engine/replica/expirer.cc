#include "engine/replica/expirer.h"

#include <algorithm>
#include <utility>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::replica {
namespace {

// Minimum time between proposals, so that values that expire close together
// share a log entry.
constexpr Nanos kMinProposalInterval = 5 * kMillisecond;
// The pause while expired values wait for the move of their shard.
constexpr Nanos kPauseDuringShardMove = 100 * kMillisecond;
// Limits for the keys that are proposed together, because writes of clients
// wait behind them. While expired values pile up, the number grows by the
// expiry times that clients have written since the last proposal.
constexpr std::size_t kMaxKeysPerRound = 2000;
constexpr std::size_t kMaxBytesPerRound = 2 << 20;
// Limit for one log entry. A replica sends no heartbeats while it executes one.
constexpr std::size_t kMaxKeysInEntry = 500;
// The wall clock may jump, so check it at least this often.
constexpr Nanos kPollInterval = 1 * kSecond;
// The pause after the model has refused a proposal.
constexpr Nanos kProposeRetryDelay = 1 * kSecond;

}  // namespace

void Expirer::Arm(Nanos pause) {
  if (scanning_ || stopped_ || !IsLeader()) return;
  const std::int64_t end = applier_->earliest_expiry();
  if (end == 0) return;
  const std::int64_t left =
      std::clamp<std::int64_t>(end - Now(), 0, kPollInterval / kMillisecond);
  if (timer_.value() != 0) env_->fibers->CancelTimer(timer_);
  timer_expiry_ms_ = end;
  timer_ = env_->fibers->ArmTimer(std::max(pause, left * kMillisecond), this,
                                  /*cookie=*/0);
}

void Expirer::OnTimer(std::uint64_t) {
  timer_ = {};
  timer_expiry_ms_ = 0;
  const std::int64_t end = applier_->earliest_expiry();
  if (!IsLeader()) expiries_when_behind_.reset();
  if (stopped_ || !IsLeader() || end == 0) return;
  const bool under_way = replicator_->status().term == awaited_entry_.term &&
                         applier_->applied().index < awaited_entry_.index;
  if (end > Now() || under_way) return Arm(kMinProposalInterval);
  scanning_ = true;
  env_->fibers->Spawn("expirer", [this] {
    const absl::StatusOr<Nanos> pause = ProposeExpired();
    scanning_ = false;
    if (!pause.ok()) return host_->OnStorageEngineFailed(pause.status());
    Arm(*pause);
  });
}

absl::StatusOr<Nanos> Expirer::ProposeExpired() {
  // Seek to the earliest expiry time, to skip the records of deleted values.
  std::string from;
  std::int64_t first = applier_->earliest_expiry();
  if (WR_PLANTED(kExpirySkipsOverdue)) {
    first = std::max(first, Now() - kPollInterval / kMillisecond);
  }
  MakeExpiryKey(first, Slice(), &from);
  applier_->ResetEarliestExpiry();
  const std::int64_t now = Now();
  std::vector<std::vector<ExpiredValue>> due;  // one list for each log entry
  const std::uint64_t written = applier_->expiries_written();
  std::uint64_t keys_left =
      kMaxKeysPerRound + written - expiries_when_behind_.value_or(written);
  expiries_when_behind_.reset();
  std::size_t bytes = 0;
  Nanos pause = kMinProposalInterval;
  const auto it = engine_->NewIterator();
  for (it->Seek(from); it->Valid() && IsExpiryKey(it->key()); it->Next()) {
    const std::int64_t end = TimeOfExpiryKey(it->key());
    if (due.empty()) applier_->RecordExpiry(end);
    if (end > now) break;
    // These values cannot be deleted now, so a proposal only fills the log.
    if (applier_->owned_ranges().IsMoving(UserKeyOfExpiryKey(it->key()))) {
      pause = kPauseDuringShardMove;
      continue;
    }
    bytes += it->key().size();
    // A key that a transaction will write is not deleted now. If it counted,
    // enough such keys would stop the expiry of all others.
    const bool counts =
        applier_->locks().MayRead(UserKeyOfExpiryKey(it->key()));
    if (bytes > kMaxBytesPerRound || (counts && keys_left-- == 0)) {
      expiries_when_behind_ = written;
      break;
    }
    if (due.empty() || due.back().size() == kMaxKeysInEntry) due.emplace_back();
    due.back().push_back({end, std::string(UserKeyOfExpiryKey(it->key()))});
  }
  WR_RETURN_IF_ERROR(it->status());
  if (due.empty() || stopped_ || !IsLeader()) return pause;
  const LogPosition last = replicator_->status().last_log;
  for (const std::vector<ExpiredValue>& values : due) propose_(values);
  if (replicator_->status().last_log == last) return kProposeRetryDelay;
  awaited_entry_ = {replicator_->status().term,
                    replicator_->status().last_log.index};
  return pause;
}

}  // namespace wringer::replica
