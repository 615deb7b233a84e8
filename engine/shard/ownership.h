// The keys that a group owns, and since which epoch. Derived only from the
// group's own log.
//
// A range moves in four steps: the new group copies it (import), the old group
// stops serving it (freeze), the new group becomes its owner (grant), and the
// old group deletes it (drop). Each move has a number, its epoch. A mover
// (mover.h) that starts a move again uses a higher term.
//
// A group divides all keys, also those that it does not own, into intervals.
// Each interval has one state, and changes (change.h) in the group's log move
// it to the next state:
//
//   state                   change                      new state
//   none, last epoch f      import(e > f, part 0)       importing(e)
//                           grant(e > f), no records    owned since e
//   importing(e), term t    import(e, t, next part)     importing(e)
//                           import(e, > t, part 0)      importing(e), restarted
//                           grant(e), contents equal    owned since e
//                           drop(e): move is cancelled  frozen(e)
//   owned since s           freeze(e > s)               frozen(e)
//                           grant(e > s)                owned since e
//   frozen(e)               drop(e), until empty        none(e)
//
// e, f and s are epochs; t is the term of the mover.
//
// A range with keys that transactions have locked cannot be frozen. The first
// freeze that fails for this reason closes the range: it is still owned, but no
// new transaction may lock its keys. So the next freeze succeeds soon.
//
// A change that was done before, or belongs to an older move, has no effect and
// returns kAlreadyDone, so a mover may repeat any step. Every other change that
// is not in the table fails (kRefused or kSummaryMismatch). A change of a part
// of an interval splits the interval.
//
// A request carries the greatest epoch in its client's routing table
// (`routed`). The group serves the request only if it has owned the key since
// that epoch or an earlier one. So if the key has left the group and come back,
// a delayed request from before these moves is refused.
#ifndef WR_ENGINE_SHARD_OWNERSHIP_H_
#define WR_ENGINE_SHARD_OWNERSHIP_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/shard/change.h"
#include "engine/shard/table.h"

namespace wringer::shard {

enum class IntervalState : std::uint8_t {
  kNone = 0,
  kImporting = 1,
  kOwned = 2,
  kFrozen = 3,
  kClosing = 4,  // owned, but closed to new transactions
};

struct Interval {
  std::string end;  // excluded; empty: all keys that follow
  IntervalState interval_state = IntervalState::kNone;
  ShardEpoch epoch;  // of the grant if it is owned; else of the last move
  // kImporting.
  Term term{};
  std::uint64_t next_part = 0;
  RangeSummary summary{};  // summary of the imported records
  GroupId to{};            // kFrozen: the group that gets the range
  bool operator==(const Interval&) const = default;
};

class Ownership {
  // By first key.
 public:
  using Intervals = StringMap<Interval>;

  // The group owns `initial_shards` since epoch 0; by default all keys.
  Ownership() : Ownership(std::vector<KeyRange>{KeyRange{}}) {}
  explicit Ownership(const std::vector<KeyRange>& initial_shards);
  // Builds it from stored intervals. REQUIRES: they cover all keys exactly
  // once.
  explicit Ownership(Intervals intervals) : intervals_(std::move(intervals)) {}

  const Intervals& intervals() const { return intervals_; }

  bool Owns(Slice key, ShardEpoch routed) const;
  // True if the group owns all of the keys.
  bool Owns(const KeyRange& keys, ShardEpoch routed) const;
  // True if this group is importing the key, or has frozen it.
  bool IsMoving(Slice key) const {
    const IntervalState interval_state = At(key)->second.interval_state;
    return interval_state == IntervalState::kImporting ||
           interval_state == IntervalState::kFrozen;
  }
  // False if the key is about to leave the group. REQUIRES: Owns(key).
  bool AcceptsTransactions(Slice key) const {
    return At(key)->second.interval_state != IntervalState::kClosing;
  }

  // Executes `change` on the intervals; nothing changes unless it returns
  // kDone. The caller changes the records. After an import, it adds them and
  // calls SetSummary. After a drop, it removes some, and calls `OnEmptied`
  // when none are left.
  ChangeResult::Status Apply(const Change& change);
  // Closes a range to new transactions, because it cannot be frozen yet. False
  // if it was closed already. REQUIRES: Apply(a freeze of it) would be kDone.
  bool Close(const KeyRange& keys);
  // Sets the summary of the interval that begins with `first`.
  // REQUIRES: Apply(an import) was kDone.
  void SetSummary(const std::string& first, const RangeSummary& contents) {
    intervals_.at(first).summary = contents;
  }
  // Call after the last record was removed. REQUIRES: Apply(a drop) was kDone.
  void OnEmptied(const std::string& first);

  bool operator==(const Ownership&) const = default;

 private:
  Intervals::const_iterator At(Slice key) const;
  // Makes `at` the first key of an interval. False if that would split an
  // import: only the summary of the whole import is known.
  bool SplitAt(const std::string& at);
  // Splits or joins intervals so that one interval has exactly `keys`, and
  // returns it. Null if that would split an import, or join intervals that
  // are not all kNone or all kOwned.
  Interval* IsolateRange(const KeyRange& keys);
  static ChangeResult::Status Import(const Change& change, Interval* interval);
  static ChangeResult::Status Grant(const Change& change, Interval* interval);
  static ChangeResult::Status Freeze(const Change& change, Interval* interval);
  static ChangeResult::Status Drop(const Change& change, Interval* interval);

  Intervals intervals_;
};

void EncodeInterval(const Interval& interval, std::string* out);
// False if the bytes are corrupt.
bool DecodeInterval(Slice bytes, Interval* interval);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_OWNERSHIP_H_
