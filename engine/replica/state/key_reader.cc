#include "engine/replica/state/key_reader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/load_reader.h"
#include "engine/replica/state/multi_reader.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::replica {

KeyReader::KeyReader(const ReplicaOptions& options, env::Env* env,
                     storage::StorageEngine* engine, const Applier* applier,
                     const replication::Replicator* replicator, Host* host,
                     const shard::LoadMeter* meter)
    : options_(options),
      env_(env),
      engine_(engine),
      applier_(applier),
      replicator_(replicator),
      host_(host),
      meter_(meter),
      ready_(env->fibers),
      queries_(options, env, engine, applier, host) {}

void KeyReader::Start() {
  for (std::size_t i = 0; i < options_.limits.read_fibers; ++i) {
    env_->fibers->Spawn("reader", [this] { Run(); });
  }
}

void KeyReader::Submit(ReadJob job) {
  if (job.min_applied_index <= applier_->applied().index) {
    return Begin(std::move(job));
  }
  job.waiting_since = env_->clock->Monotonic();
  auto place = waiting_for_apply_.end();
  while (place != waiting_for_apply_.begin() &&
         std::prev(place)->min_applied_index > job.min_applied_index) {
    --place;
  }
  waiting_for_apply_.insert(place, std::move(job));
}

std::optional<replication::Ticket> KeyReader::DropExcessWaiter(
    std::size_t most) {
  if (waiting_for_apply_.size() <= most) return std::nullopt;
  const replication::Ticket ticket = waiting_for_apply_.back().ticket;
  waiting_for_apply_.pop_back();
  return ticket;
}

// A failover may have lost the entry, and an idle log never reaches its index.
std::vector<replication::Ticket> KeyReader::DropOverdue(LogIndex last) {
  // As in replication::ShouldAbandonOldest.
  constexpr Nanos kMaxWait = 3 * kSecond;
  const Nanos now = env_->clock->Monotonic();
  std::vector<replication::Ticket> dropped;
  std::erase_if(waiting_for_apply_, [&](const ReadJob& job) {
    if (job.min_applied_index <= last || now - job.waiting_since <= kMaxWait)
      return false;
    dropped.push_back(job.ticket);
    return true;
  });
  return dropped;
}

void KeyReader::Begin(ReadJob job) {
  if (job.kind == wire::OpKind::kMeasure) {
    measure_jobs_.push_back(std::move(job));
    if (measure_jobs_.size() > 1) return;
    env_->fibers->Spawn("measure", [this] { RunLoadMeasurements(); });
    return;
  }
  if (job.kind != wire::OpKind::kQuery) return ready_.Push(std::move(job));
  queries_.Submit({.ticket = job.ticket,
                   .page = std::move(job.encoded_request),
                   .epoch = job.epoch,
                   .refuses_locked_keys = job.refuses_locked_keys});
}

void KeyReader::OnApplied(LogIndex applied) {
  while (!waiting_for_apply_.empty() &&
         waiting_for_apply_.front().min_applied_index <= applied) {
    Begin(std::move(waiting_for_apply_.front()));
    waiting_for_apply_.pop_front();
  }
}

void KeyReader::Run() {
  while (!stopped_) {
    ReadJob job = ready_.Pop();
    // A late response may still be of use, unless it delays other reads.
    if (!ready_.empty() && host_->DropIfExpired(job.ticket)) continue;
    env_->cpu->Charge(options_.cpu.per_read);
    ReadContext read_context =
        applier_->ReadContextAt(job.time ? *job.time : Now());
    const LogIndex proposed = replicator_->status().last_log.index;
    const bool may_be_renewed =
        job.linearizable && !job.time && applier_->applied().index < proposed;
    const Nanos began = env_->clock->Monotonic();
    absl::StatusOr<ReadResult> response = ExecuteRead(job, &read_context);
    busy_time_ += env_->clock->Monotonic() - began;
    if (response.ok() && may_be_renewed && read_context.saw_expired()) {
      job.min_applied_index = proposed;
      job.time = read_context.now();
      Submit(std::move(job));
    } else {
      host_->OnRead(job.ticket, std::move(response));
    }
  }
}

// Measures the size and load of key ranges. This scans all data, so it has its
// own fiber and does not block the fibers for reads. A request that is repeated
// during the scan gets the result of that scan.
void KeyReader::RunLoadMeasurements() {
  while (!stopped_ && !measure_jobs_.empty()) {
    const std::string ranges = measure_jobs_.front().encoded_request;
    env_->cpu->Charge(options_.cpu.per_read);
    const absl::StatusOr<ReadResult> response = MeasureLoad(ranges);
    std::vector<replication::Ticket> answered;
    for (const ReadJob& job : measure_jobs_) {
      if (job.encoded_request == ranges) answered.push_back(job.ticket);
    }
    for (const replication::Ticket ticket : answered) {
      host_->OnRead(ticket, response);
    }
    std::erase_if(measure_jobs_, [&](const ReadJob& job) {
      return absl::c_linear_search(answered, job.ticket);
    });
  }
}

namespace {

bool OwnsAll(const shard::Ownership& owned, const txn::MultiRead& read,
             ShardEpoch routed) {
  if (read.changed_after.has_value()) return true;
  if (read.keys.empty()) return owned.Owns({read.begin, read.end}, routed);
  return std::all_of(
      read.keys.begin(), read.keys.end(),
      [&](const std::string& key) { return owned.Owns(key, routed); });
}

bool MayReadAll(const txn::LockTable& locks, const txn::MultiRead& read) {
  if (locks.empty() || read.changed_after.has_value()) return true;
  if (read.keys.empty()) return locks.MayReadAll(read.begin, read.end);
  return std::all_of(
      read.keys.begin(), read.keys.end(),
      [&](const std::string& key) { return locks.MayRead(key); });
}

absl::Status NotOwnedError() {
  return absl::OutOfRangeError("the group does not own the key");
}

}  // namespace

// The group may lose or gain a range while a read waits for the disk. So check
// ownership before and after the read. This also detects a range that left and
// came back: the group then owns it since a later version of the shard table
// than the request used (`job.epoch`).
absl::StatusOr<ReadResult> KeyReader::ExecuteRead(const ReadJob& job,
                                                  ReadContext* read_context) {
  txn::MultiRead many;
  if (job.kind == wire::OpKind::kRead) {
    WR_RETURN_IF_ERROR(txn::DecodeMultiRead(job.encoded_request, &many));
  }
  const auto owns = [&] {
    const shard::Ownership& owned = applier_->owned_ranges();
    return job.kind == wire::OpKind::kRead ? OwnsAll(owned, many, job.epoch)
                                           : owned.Owns(job.key, job.epoch);
  };
  if (!owns()) return NotOwnedError();
  const bool refuses_locked =
      job.refuses_locked_keys && !WR_MUTANT(kTxnReadsThroughLocks);
  const bool one = job.kind != wire::OpKind::kRead;
  if (one && refuses_locked && !applier_->locks().MayRead(job.key))
    return LockedError();
  const std::uint64_t installs = applier_->snapshot_installs();
  absl::StatusOr<ReadResult> response =
      one ? Read(job.key, read_context)
          : ReadAll(many, refuses_locked, read_context);
  if (response.ok() && applier_->StateReplacedSince(installs))
    return StateReplacedError();
  if (!owns()) return NotOwnedError();
  return response;
}

// The position in the response must be exactly that of the state that was read.
// If an entry was applied during the read, read again, from a read view.
absl::StatusOr<ReadResult> KeyReader::Read(const std::string& key,
                                           ReadContext* read_context) {
  std::string data_key;
  MakeDataKey(key, &data_key);
  SequenceNumber sequence = engine_->last_sequence();
  LogPosition position = applier_->PositionAt(sequence);
  absl::StatusOr<std::optional<std::string>> bytes = engine_->Get(data_key);
  if (engine_->last_sequence() != sequence) {
    const auto view = engine_->NewReadView();
    position = applier_->PositionAt(view->sequence());
    bytes = engine_->Get(data_key, view.get());
  }
  WR_RETURN_IF_ERROR(bytes.status());
  ReadResult response;
  response.position = position;
  StoredValue stored;
  if (WR_PLANTED(kGetSeesExpired)) *read_context = applier_->ReadContextAt(0);
  if (!read_context->Decode(*bytes, &stored)) {
    return absl::DataLossError("a stored value cannot be read");
  }
  response.found = !stored.tombstone;
  response.tag = stored.tag;
  response.value.assign(stored.value.data(), stored.value.size());
  response.is_record = stored.is_record;
  return response;
}

bool KeyReader::ReadNow(Slice key, StoredValue* found) {
  std::optional<Slice> stored;
  MakeDataKey(key, &data_key_);
  if (!engine_->TryFindInMemory(data_key_, &buffer_, &stored)) return false;
  // Most values never expire, and then the clock need not be read.
  return applier_->ReadContextAt(0).Decode(stored, found) &&
         (found->expires == 0 || found->expires > Now());
}

absl::StatusOr<ReadResult> KeyReader::MeasureLoad(const std::string& wanted) {
  std::vector<shard::KeyRange> ranges;
  WR_RETURN_IF_ERROR(shard::DecodeRanges(wanted, &ranges));
  WR_ASSIGN_OR_RETURN(const std::vector<shard::Load> loads,
                      MeasureLoads(ranges, *meter_, options_, env_, engine_));
  ReadResult response;
  response.position = applier_->applied();
  response.found = true;
  shard::EncodeLoads(loads, &response.value);
  return response;
}

absl::StatusOr<ReadResult> KeyReader::ReadAll(const txn::MultiRead& wanted,
                                              bool refuses_locked,
                                              ReadContext* read_context) {
  const auto view = engine_->NewReadView();
  if (refuses_locked && !MayReadAll(applier_->locks(), wanted))
    return LockedError();
  ReadResult response;
  response.position = applier_->PositionAt(view->sequence());
  WR_ASSIGN_OR_RETURN(
      const txn::MultiReadResult result,
      ReadMany(*env_->clock, engine_, *view, wanted, read_context));
  env_->cpu->Charge(options_.cpu.per_read * Nanos(result.items.size()));
  response.found = true;
  txn::EncodeMultiReadResult(result, &response.value);
  return response;
}

}  // namespace wringer::replica
