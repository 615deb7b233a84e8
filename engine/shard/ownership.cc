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
  return interval.holding == Holding::kOwned ||
         interval.holding == Holding::kClosing;
}

}  // namespace

Ownership::Ownership(const std::vector<KeyRange>& initial_shards) {
  intervals_[std::string()] = Interval{};
  for (const KeyRange& range : initial_shards) {
    Isolate(range)->holding = Holding::kOwned;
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
  const bool frozen = interval.holding == Holding::kFrozen;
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

bool Ownership::Cut(const std::string& at) {
  const auto it = At(at);
  if (it->first == at) return true;
  if (it->second.holding == Holding::kImporting) return false;
  Interval upper = it->second;
  intervals_.at(it->first).end = at;
  intervals_.emplace(at, std::move(upper));
  return true;
}

Interval* Ownership::Isolate(const KeyRange& keys) {
  if (!Cut(keys.begin)) return nullptr;
  if (!keys.end.empty() && !Cut(keys.end)) return nullptr;
  const auto first = intervals_.find(keys.begin);
  Interval& joined = first->second;
  while (joined.end != keys.end) {
    const auto next = std::next(first);
    const Interval& other = next->second;
    const bool joins =
        other.holding == joined.holding &&
        (joined.holding == Holding::kNone || joined.holding == Holding::kOwned);
    if (!joins) return nullptr;
    joined.end = other.end;
    joined.epoch = std::max(joined.epoch, other.epoch);
    intervals_.erase(next);
    return Isolate(keys);  // erase may have moved the items of the map
  }
  return &joined;
}

Status Ownership::Apply(const Change& change) {
  Ownership next = *this;
  Interval* const interval = next.Isolate(change.keys);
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
  if (interval->holding == Holding::kNone && change.epoch > interval->epoch) {
    if (change.part != 0) return Status::kRefused;
    *interval = {.end = interval->end,
                 .holding = Holding::kImporting,
                 .epoch = change.epoch,
                 .term = change.term,
                 .next_part = 1};
    return Status::kDone;
  }
  if (interval->holding != Holding::kImporting ||
      change.epoch != interval->epoch) {
    return change.epoch <= interval->epoch ? Status::kAlreadyDone
                                           : Status::kRefused;
  }
  if (change.term < interval->term) return Status::kRefused;
  if (change.term > interval->term) {
    // A new Mover (mover.h) has restarted the move at part 0. The records
    // imported so far can stay, because the Mover sends every key again.
    if (change.part != 0) return Status::kRefused;
    WR_MARK(kShardMoveContinued);
    interval->term = change.term;
    interval->next_part = 0;
  }
  if (change.part < interval->next_part) return Status::kAlreadyDone;
  if (change.part > interval->next_part) return Status::kRefused;
  ++interval->next_part;
  return Status::kDone;
}

Status Ownership::Grant(const Change& change, Interval* interval) {
  const bool importing = interval->holding == Holding::kImporting &&
                         change.epoch == interval->epoch;
  if (!importing) {
    if (change.epoch <= interval->epoch) return Status::kAlreadyDone;
    const bool empty = interval->holding == Holding::kNone;
    if (!empty && !IsOwned(*interval)) return Status::kRefused;
    if (empty && change.contents.count != 0) return Status::kDiffers;
  } else if (interval->contents != change.contents &&
             !WR_MUTANT(kShardForgetsDeletes)) {
    return Status::kDiffers;
  }
  *interval = {
      .end = interval->end, .holding = Holding::kOwned, .epoch = change.epoch};
  return Status::kDone;
}

Status Ownership::Freeze(const Change& change, Interval* interval) {
  if (change.epoch <= interval->epoch) return Status::kAlreadyDone;
  if (!IsOwned(*interval)) return Status::kRefused;
  *interval = {.end = interval->end,
               .holding = Holding::kFrozen,
               .epoch = change.epoch,
               .to = change.to};
  return Status::kDone;
}

bool Ownership::Close(const KeyRange& keys) {
  Interval* const interval = Isolate(keys);
  WR_CHECK(interval != nullptr && IsOwned(*interval));
  if (interval->holding == Holding::kClosing) return false;
  interval->holding = Holding::kClosing;
  return true;
}

Status Ownership::Drop(const Change& change, Interval* interval) {
  const bool drops = interval->holding == Holding::kFrozen ||
                     interval->holding == Holding::kImporting;
  if (drops && change.epoch == interval->epoch) {
    interval->holding = Holding::kFrozen;  // no import may follow
    return Status::kDone;
  }
  return change.epoch <= interval->epoch ? Status::kAlreadyDone
                                         : Status::kRefused;
}

void Ownership::Emptied(const std::string& first) {
  Interval& interval = intervals_.at(first);
  interval = {
      .end = interval.end, .holding = Holding::kNone, .epoch = interval.epoch};
}

void EncodeInterval(const Interval& interval, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(interval.holding));
  writer.Bytes(interval.end);
  writer.Id(interval.epoch);
  writer.Id(interval.term);
  writer.Varint(interval.next_part);
  writer.Varint(interval.contents.count);
  writer.U64(interval.contents.digest);
  writer.Id(interval.to);
}

bool DecodeInterval(Slice bytes, Interval* interval) {
  Reader in(bytes);
  interval->holding = in.Enum(Holding::kClosing);
  interval->end = in.String();
  interval->epoch = in.As<ShardEpoch>();
  interval->term = in.As<Term>();
  interval->next_part = in.Varint();
  interval->contents.count = in.Varint();
  interval->contents.digest = in.U64();
  interval->to = in.As<GroupId>();
  return in.done();
}

}  // namespace wringer::shard
