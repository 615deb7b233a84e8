#include "engine/shard/ownership.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"

namespace wringer::shard {

using Status = ChangeResult::Status;

namespace {

bool IsOwned(const Interval& interval) {
  return interval.interval_state == IntervalState::kOwned ||
         interval.interval_state == IntervalState::kClosing;
}

}  // namespace

Ownership::Ownership(const std::vector<KeyRange>& initial_shards) {
  intervals_[std::string()] = Interval{};
  for (const KeyRange& range : initial_shards) {
    IsolateRange(range)->interval_state = IntervalState::kOwned;
  }
}

Ownership::Intervals::const_iterator Ownership::At(Slice key) const {
  const auto after = intervals_.upper_bound(key);
  WR_CHECK(after != intervals_.begin());
  return std::prev(after);
}

bool Ownership::Owns(Slice key, ShardEpoch routed) const {
  const Interval& interval =
      intervals_.size() == 1 ? intervals_.begin()->second : At(key)->second;
  // A frozen interval must not change: its records are being moved to another
  // group.
  const bool frozen = interval.interval_state == IntervalState::kFrozen;
  if (frozen && WR_MUTANT(kShardFrozenStillWrites)) return true;
  return IsOwned(interval) && interval.epoch <= routed;
}

bool Ownership::Owns(const KeyRange& keys, ShardEpoch routed) const {
  for (auto it = At(keys.begin); it != intervals_.end(); ++it) {
    const bool beyond = !keys.end.empty() && it->first >= keys.end;
    if (beyond) return true;
    const Interval& interval = it->second;
    if (!IsOwned(interval) || interval.epoch > routed) {
      return false;
    }
  }
  return true;
}

bool Ownership::SplitAt(const std::string& at) {
  const auto it = At(at);
  if (it->first == at) return true;
  if (it->second.interval_state == IntervalState::kImporting) return false;
  Interval upper = it->second;
  intervals_.at(it->first).end = at;
  intervals_.emplace(at, std::move(upper));
  return true;
}

Interval* Ownership::IsolateRange(const KeyRange& keys) {
  if (!SplitAt(keys.begin)) return nullptr;
  if (!keys.end.empty() && !SplitAt(keys.end)) return nullptr;
  const auto first = intervals_.find(keys.begin);
  Interval& joined = first->second;
  while (joined.end != keys.end) {
    const auto next = std::next(first);
    const Interval& other = next->second;
    const bool joins = other.interval_state == joined.interval_state &&
                       (joined.interval_state == IntervalState::kNone ||
                        joined.interval_state == IntervalState::kOwned);
    if (!joins) return nullptr;
    joined.end = other.end;
    joined.epoch = std::max(joined.epoch, other.epoch);
    intervals_.erase(next);
    return IsolateRange(keys);  // erase may have moved the items of the map
  }
  return &joined;
}

Status Ownership::Apply(const Change& change) {
  Ownership next = *this;
  Interval* const interval = next.IsolateRange(change.keys);
  if (interval == nullptr) return Status::kRefused;
  Status status = Status::kRefused;
  switch (change.kind) {
    case Change::Kind::kImport:
      status = Import(change, interval);
      break;
    case Change::Kind::kGrant:
      status = Grant(change, interval);
      break;
    case Change::Kind::kFreeze:
      status = Freeze(change, interval);
      break;
    case Change::Kind::kDrop:
      status = Drop(change, interval);
      break;
  }
  if (status == Status::kDone) *this = std::move(next);
  return status;
}

Status Ownership::Import(const Change& change, Interval* interval) {
  if (interval->interval_state == IntervalState::kNone &&
      change.epoch > interval->epoch) {
    if (change.part_number != 0) return Status::kRefused;
    *interval = {.end = interval->end,
                 .interval_state = IntervalState::kImporting,
                 .epoch = change.epoch,
                 .term = change.term,
                 .next_part = 1};
    return Status::kDone;
  }
  if (interval->interval_state != IntervalState::kImporting ||
      change.epoch != interval->epoch) {
    return change.epoch <= interval->epoch ? Status::kAlreadyDone
                                           : Status::kRefused;
  }
  if (change.term < interval->term) return Status::kRefused;
  if (change.term > interval->term) {
    // A new Mover (mover.h) has restarted the move at part 0. The records
    // imported so far can stay, because the Mover sends every key again.
    if (change.part_number != 0) return Status::kRefused;
    WR_MARK(kShardMoveContinued);
    interval->term = change.term;
    interval->next_part = 0;
  }
  if (change.part_number < interval->next_part) return Status::kAlreadyDone;
  if (change.part_number > interval->next_part) return Status::kRefused;
  ++interval->next_part;
  return Status::kDone;
}

Status Ownership::Grant(const Change& change, Interval* interval) {
  const bool importing =
      interval->interval_state == IntervalState::kImporting &&
      change.epoch == interval->epoch;
  if (!importing) {
    if (change.epoch <= interval->epoch) return Status::kAlreadyDone;
    const bool empty = interval->interval_state == IntervalState::kNone;
    if (!empty && !IsOwned(*interval)) return Status::kRefused;
    if (empty && change.summary.count != 0) return Status::kSummaryMismatch;
  } else if (interval->summary != change.summary &&
             !WR_MUTANT(kShardForgetsDeletes)) {
    return Status::kSummaryMismatch;
  }
  *interval = {.end = interval->end,
               .interval_state = IntervalState::kOwned,
               .epoch = change.epoch};
  return Status::kDone;
}

Status Ownership::Freeze(const Change& change, Interval* interval) {
  if (change.epoch <= interval->epoch) return Status::kAlreadyDone;
  if (!IsOwned(*interval)) return Status::kRefused;
  *interval = {.end = interval->end,
               .interval_state = IntervalState::kFrozen,
               .epoch = change.epoch,
               .to = change.to};
  return Status::kDone;
}

bool Ownership::Close(const KeyRange& keys) {
  Interval* const interval = IsolateRange(keys);
  WR_CHECK(interval != nullptr && IsOwned(*interval));
  if (interval->interval_state == IntervalState::kClosing) return false;
  interval->interval_state = IntervalState::kClosing;
  return true;
}

Status Ownership::Drop(const Change& change, Interval* interval) {
  const bool drops = interval->interval_state == IntervalState::kFrozen ||
                     interval->interval_state == IntervalState::kImporting;
  if (drops && change.epoch == interval->epoch) {
    interval->interval_state = IntervalState::kFrozen;  // no import may follow
    return Status::kDone;
  }
  return change.epoch <= interval->epoch ? Status::kAlreadyDone
                                         : Status::kRefused;
}

void Ownership::OnEmptied(const std::string& first) {
  Interval& interval = intervals_.at(first);
  interval = {.end = interval.end,
              .interval_state = IntervalState::kNone,
              .epoch = interval.epoch};
}

void EncodeInterval(const Interval& interval, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(interval.interval_state));
  writer.Bytes(interval.end);
  writer.Id(interval.epoch);
  writer.Id(interval.term);
  writer.Varint(interval.next_part);
  writer.Varint(interval.summary.count);
  writer.U64(interval.summary.digest);
  writer.Id(interval.to);
}

bool DecodeInterval(Slice bytes, Interval* interval) {
  Reader in(bytes);
  interval->interval_state = in.Enum(IntervalState::kClosing);
  interval->end = in.String();
  interval->epoch = in.ReadId<ShardEpoch>();
  interval->term = in.ReadId<Term>();
  interval->next_part = in.Varint();
  interval->summary.count = in.Varint();
  interval->summary.digest = in.U64();
  interval->to = in.ReadId<GroupId>();
  return in.done();
}

}  // namespace wringer::shard
