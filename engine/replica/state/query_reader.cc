#include "engine/replica/state/query_reader.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/index_state.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::replica {
namespace {

// How long a view is kept if the query has no time limit.
constexpr Nanos kViewLifetime = 10 * kSecond;

// Whether the client may ask for another page (query::Execution::Advance). A
// scan that reads in order ends when it has enough rows, even if there are more
// keys.
bool MayContinue(const query::Page& page, const query::PageResult& result) {
  const bool enough = page.select.verb == query::Verb::kScan &&
                      query::ReadsInOrder(page.placement) &&
                      result.rows.size() >= page.select.limit;
  return result.has_more && !enough;
}

bool OwnsAll(const shard::Ownership& owned, const query::Page& page,
             ShardEpoch routed) {
  return std::all_of(
      page.keys.begin(), page.keys.end(),
      [&](const shard::KeyRange& keys) { return owned.Owns(keys, routed); });
}

bool ConflictsWithLock(const txn::LockTable& locks, const query::Page& page) {
  if (locks.empty() || WR_MUTANT(kTxnReadsThroughLocks)) return false;
  return std::any_of(page.keys.begin(), page.keys.end(),
                     [&](const shard::KeyRange& keys) {
                       return !locks.MayReadAll(keys.begin, keys.end);
                     });
}

// Seeks to the first key of `range`, or to the last one if `backward`.
void SeekToRangeStart(const shard::KeyRange& range, bool backward,
                      storage::Iterator* keys) {
  std::string bound;
  if (!backward) {
    MakeDataKey(range.begin, &bound);
    keys->Seek(bound);
  } else if (range.end.empty()) {
    keys->SeekToLast();  // user data sorts last in the engine
  } else {
    MakeDataKey(range.end, &bound);
    keys->SeekBefore(bound);
  }
}

std::size_t CountTerms(const query::Condition& condition) {
  std::size_t terms = 1 + condition.literals.size();
  for (const query::Condition& part : condition.parts)
    terms += CountTerms(part);
  return terms;
}

}  // namespace

absl::Status StateReplacedError() {
  return absl::UnavailableError("a snapshot has replaced the data");
}

absl::Status LockedError() {
  WR_MARK(kTxnLockMet);
  return absl::AbortedError("a transaction has locked the key");
}

QueryReader::QueryReader(const ReplicaOptions& options, env::Env* env,
                         storage::StorageEngine* engine, const Applier* applier,
                         Host* host)
    : options_(options),
      env_(env),
      engine_(engine),
      applier_(applier),
      host_(host) {}

void QueryReader::Stop() {
  stopped_ = true;
  waiting_.clear();
  views_.clear();
  DropExpiredViews();
}

void QueryReader::Submit(QueryJob job) {
  waiting_.push_back(std::move(job));
  if (running_fibers_ == options_.limits.query_fibers) return;
  ++running_fibers_;
  env_->fibers->Spawn("query", [this] { Run(); });
}

void QueryReader::Run() {
  while (!stopped_ && !waiting_.empty()) {
    const QueryJob job = std::move(waiting_.front());
    waiting_.pop_front();
    if (!waiting_.empty() && host_->DropIfExpired(job.ticket)) continue;
    env_->cpu->Charge(options_.cpu.per_read);
    host_->OnRead(job.ticket, ExecutePage(job));
  }
  --running_fibers_;
}

// The group must own the keys only when the view is made. If the range moves to
// another group later, the view still holds the records that were valid when it
// was made.
absl::StatusOr<ReadResult> QueryReader::ExecutePage(const QueryJob& job) {
  query::Page page;
  WR_RETURN_IF_ERROR(query::DecodePage(job.page, &page));
  const bool first = page.read_position.index == LogIndex{};
  if (first && !OwnsAll(applier_->owned_ranges(), page, job.epoch)) {
    return absl::OutOfRangeError("the group does not own the keys");
  }
  const Nanos began = env_->clock->Monotonic();
  ReadResult response;
  response.found = true;
  const std::uint64_t installs = applier_->snapshot_installs();
  std::int64_t time = 0;
  const View view = OpenView(page, &response.position, &time);
  if (first && job.refuses_locked_keys &&
      ConflictsWithLock(applier_->locks(), page)) {
    return LockedError();
  }
  query::PageResult result{.status = query::PageResult::Status::kViewExpired};
  if (view != nullptr) {
    WR_RETURN_IF_ERROR(
        Read(page, response.position.index, time, *view, &result));
  }
  if (applier_->StateReplacedSince(installs)) return StateReplacedError();
  if (MayContinue(page, result) && !stopped_) {
    RetainView(response.position, view, time,
               began + (page.time_limit > 0 ? page.time_limit : kViewLifetime),
               first);
  } else if (!first) {
    ReleaseView(page.read_position);
  }
  query::EncodePageResult(result, &response.value);
  return response;
}

QueryReader::View QueryReader::OpenView(const query::Page& page,
                                        LogPosition* at,
                                        std::int64_t* time) const {
  const bool first = page.read_position.index == LogIndex{};
  const auto kept = views_.find(page.read_position);
  *at = page.read_position;
  if (!first && kept != views_.end() && !WR_MUTANT(kQueryPageReadsNow)) {
    *time = kept->second.newest_at_ms;
    return kept->second.view;
  }
  *time = env_->clock->Wall() / kMillisecond;
  View newest = engine_->NewReadView();
  const LogPosition now = applier_->PositionAt(newest->sequence());
  if (first) *at = now;
  if (*at == now || WR_MUTANT(kQueryPageReadsNow)) return newest;
  return nullptr;
}

absl::Status QueryReader::Read(const query::Page& page, LogIndex at,
                               std::int64_t time, const storage::ReadView& view,
                               query::PageResult* result) {
  query::PageScan scan(page);
  if (WR_PLANTED(kQuerySeesExpired)) time = 0;
  if (WR_PLANTED(kQueryHidesUnexpired)) time *= 1000;
  ScanProgress progress{.scan = &scan,
                        .read_context = applier_->ReadContextAt(time),
                        .deadline = std::numeric_limits<Nanos>::max()};
  // A key takes longer in a complex query, so yield after fewer keys.
  constexpr std::size_t kUsualTerms = 16;
  const std::size_t terms =
      page.select.fields.size() + CountTerms(page.select.where);
  progress.keys_per_yield =
      options_.limits.query_slice_keys / (1 + terms / kUsualTerms);
  if (page.time_limit > 0)
    progress.deadline = env_->clock->Monotonic() + page.time_limit;
  std::string index;
  WR_ASSIGN_OR_RETURN(const auto keys, FindByIndex(applier_->indexes(), page,
                                                   at, engine_, &view, &index));
  if (page.max_examined > 0) {
    const bool backward = query::ReadsBackward(page.select, page.placement);
    WR_RETURN_IF_ERROR(keys ? LookUp(*keys, backward, view, &progress)
                            : ScanRanges(page, view, &progress));
  }
  ChargeCpu(&progress);
  if (progress.corrupt) {
    return absl::DataLossError("a stored value cannot be read");
  }
  if (progress.timed_out) {
    *result = {.status = query::PageResult::Status::kTimedOut};
    return absl::OkStatus();
  }
  if (keys) WR_MARK(kQueryByIndex);
  *result = scan.Finish();
  result->index_name = std::move(index);
  return absl::OkStatus();
}

[[gnu::always_inline]] inline bool QueryReader::ScanKey(
    Slice key, Slice stored, ScanProgress* progress) {
  StoredValue& held = progress->last_value;
  if (!progress->read_context.Decode(stored, &held)) {
    progress->corrupt = true;
    return false;
  }
  query::PageScan& scan = *progress->scan;
  const bool taken = held.tombstone ? scan.AddDeletedKey(key)
                                    : scan.AddItem({.key = key,
                                                    .tag = held.tag,
                                                    .is_record = held.is_record,
                                                    .value = held.value});
  if (!taken) return false;
  if (++progress->uncharged_keys < progress->keys_per_yield) return true;
  ChargeCpu(progress);
  env_->fibers->Sleep(0);
  progress->timed_out =
      stopped_ || env_->clock->Monotonic() >= progress->deadline;
  return !progress->timed_out;
}

absl::Status QueryReader::ScanRanges(const query::Page& page,
                                     const storage::ReadView& view,
                                     ScanProgress* progress) {
  const auto it = engine_->NewIterator(&view);
  const bool backward = query::ReadsBackward(page.select, page.placement);
  for (std::size_t i = 0; i < page.keys.size(); ++i) {
    const shard::KeyRange& range =
        page.keys[backward ? page.keys.size() - 1 - i : i];
    const Slice begin = range.begin;
    const Slice end = range.end;
    const bool has_end = !end.empty();
    for (SeekToRangeStart(range, backward, it.get()); it->Valid();
         backward ? it->Prev() : it->Next()) {
      Slice key = it->key();
      if (!IsDataKey(key)) break;
      key.remove_prefix(1);
      // The iterator started inside the range, so check only the far bound.
      if (backward ? key < begin : has_end && key >= end) break;
      if (!ScanKey(key, it->value(), progress)) return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(it->status());
  }
  return absl::OkStatus();
}

absl::Status QueryReader::LookUp(const std::vector<std::string>& keys,
                                 bool backward, const storage::ReadView& view,
                                 ScanProgress* progress) {
  std::string data_key;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::string& key = keys[backward ? keys.size() - 1 - i : i];
    MakeDataKey(key, &data_key);
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                        engine_->Get(data_key, &view));
    if (!stored) return absl::DataLossError("an index names a missing record");
    if (!ScanKey(key, *stored, progress)) return absl::OkStatus();
  }
  return absl::OkStatus();
}

// ---- kept views ----

void QueryReader::RetainView(LogPosition at, View view, std::int64_t time,
                             Nanos until, bool first) {
  RetainedView& kept = views_[at];
  if (first || kept.active_queries == 0) ++kept.active_queries;
  kept.view = std::move(view);
  kept.newest_at_ms = std::max(kept.newest_at_ms, time);
  kept.expires_at = std::max(kept.expires_at, until);
  if (views_.size() > options_.limits.query_views) {
    views_.erase(views_.begin());  // drop the oldest view
  }
  DropExpiredViews();
}

// A repeated request makes the count wrong. Then the view stays until its
// deadline, or a query gets kViewExpired and begins again.
void QueryReader::ReleaseView(LogPosition at) {
  const auto kept = views_.find(at);
  if (kept != views_.end() && --kept->second.active_queries == 0)
    views_.erase(kept);
}

void QueryReader::DropExpiredViews() {
  const Nanos now = env_->clock->Monotonic();
  Nanos next = std::numeric_limits<Nanos>::max();
  std::erase_if(
      views_, [now](const auto& one) { return one.second.expires_at <= now; });
  for (const auto& [at, kept] : views_) next = std::min(next, kept.expires_at);
  if (timer_.value() != 0) env_->fibers->CancelTimer(timer_);
  timer_ = views_.empty() ? env::TimerId{}
                          : env_->fibers->ArmTimer(next - now, this, 0);
}

void QueryReader::OnTimer(std::uint64_t) {
  timer_ = env::TimerId{};
  DropExpiredViews();
}

}  // namespace wringer::replica
