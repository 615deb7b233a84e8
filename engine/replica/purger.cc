#include "engine/replica/purger.h"

#include <algorithm>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::replica {
namespace {

// A sweep pauses after this many keys, so that clients need not wait for it.
constexpr std::size_t kSliceKeys = 1000;
constexpr Nanos kSlicePause = 1 * kMillisecond;
// The pause between two sweeps, for each key that stays. Reading a key takes
// less than a microsecond, so sweeps use a few percent of the time at most.
constexpr Nanos kPausePerKey = 20 * kMicrosecond;
// Limits for one log entry. A replica sends no heartbeats while it executes
// one.
constexpr std::size_t kMaxKeysInPurge = 500;
constexpr std::size_t kMaxBytesInPurge = 256 << 10;
// Limit for entries that are not executed yet. Writes of clients wait behind
// them.
constexpr std::uint64_t kMaxPendingEntries = 8;

bool IsFull(const Purge& purge, std::size_t bytes) {
  return purge.keys.size() == kMaxKeysInPurge || bytes >= kMaxBytesInPurge;
}

}  // namespace

bool Purger::IsLeaderIn(Term term) const {
  const replication::Status& status = replicator_->status();
  return !stopped_ && status.role == replication::Role::kLeader &&
         status.term == term;
}

// The directory and the config group have few keys, and commands of their own.
bool Purger::HasWork() const {
  return applier_->last_tombstone() > swept_upto_ && applier_->format() >= 6 &&
         options_.group != kClusterGroup && !options_.config_group &&
         IsLeaderIn(replicator_->status().term);
}

void Purger::Start() {
  running_ = true;
  env_->fibers->Spawn("purger", [this] {
    while (HasWork()) {
      const absl::Status status = Run();
      if (!status.ok()) return host_->OnStorageEngineFailed(status);
    }
    running_ = false;
  });
}

absl::Status Purger::Run() {
  const LogIndex upto = applier_->applied().index;
  env_->fibers->Sleep(std::max(options_.keep_tombstones, pause_));
  Sweep sweep{.term = replicator_->status().term,
              .purge = {.upto = upto},
              .next_key = std::string(1, kDataPrefix)};
  while (!sweep.next_key.empty() && IsLeaderIn(sweep.term)) {
    WR_RETURN_IF_ERROR(ReadSlice(&sweep));
    if (sweep.next_key.empty() || IsFull(sweep.purge, sweep.bytes)) {
      Propose(&sweep);
    } else {
      env_->fibers->Sleep(kSlicePause);
    }
  }
  pause_ = kPausePerKey * Nanos(sweep.keys_kept);
  if (sweep.complete && IsLeaderIn(sweep.term)) swept_upto_ = upto;
  return absl::OkStatus();
}

// Each slice has an iterator of its own, because an engine cannot free old data
// while an iterator is open.
absl::Status Purger::ReadSlice(Sweep* sweep) {
  const auto it = engine_->NewIterator();
  it->Seek(sweep->next_key);
  sweep->next_key.clear();
  std::size_t read = 0;
  for (; it->Valid() && IsDataKey(it->key()); it->Next(), ++read) {
    if (read == kSliceKeys || IsFull(sweep->purge, sweep->bytes)) {
      sweep->next_key = std::string(it->key());
      break;
    }
    StoredValue held;
    if (!DecodeStored(it->value(), &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    const Slice key = it->key().substr(1);
    if (!held.tombstone) {
      ++sweep->keys_kept;
    } else if (applier_->owned_ranges().IsMoving(key)) {
      sweep->complete = false;
    } else if (held.position.index <= sweep->purge.upto) {
      const bool expired = held.tag == wire::ExpiredTag(held.tag);
      if (expired && WR_PLANTED(kPurgeSkipsExpired)) continue;
      sweep->purge.keys.emplace_back(key);
      sweep->bytes += key.size();
    }
  }
  env_->cpu->Charge(options_.cpu.per_scanned * Nanos(read));
  return it->status();
}

void Purger::Propose(Sweep* sweep) {
  if (!sweep->purge.keys.empty() && IsLeaderIn(sweep->term)) {
    const LogPosition before = replicator_->status().last_log;
    propose_(sweep->purge);
    // The model refuses proposals while it transfers its leadership.
    if (replicator_->status().last_log == before) sweep->complete = false;
    ++sweep->entries_proposed;
  }
  sweep->purge.keys.clear();
  sweep->bytes = 0;
  if (sweep->entries_proposed % kMaxPendingEntries != 0 &&
      !sweep->next_key.empty())
    return;
  const LogIndex awaited = replicator_->status().last_log.index;
  while (IsLeaderIn(sweep->term) && applier_->applied().index < awaited) {
    env_->fibers->Sleep(5 * kSlicePause);
  }
}

}  // namespace wringer::replica
