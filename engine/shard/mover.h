// A Mover moves a range of keys from one group (the old owner) to another (the
// new owner). It does no I/O: it only says which step comes next. The caller
// sends the step to a group and gives the response to the Mover.
//
//   copy     Copies the records to the new owner, while the old owner still
//            serves clients. One "pass" reads the whole range. Clients keep
//            writing, so each further pass sends the records that changed.
//            This ends when a pass sends little, or after kMaxPasses passes.
//   freeze   The old owner stops serving the range, so it no longer changes.
//   copy     A last pass sends the remaining changes. It also computes a
//            summary of the range: the number of records and their hash.
//   grant    The new owner compares its copy with the summary. If they match,
//            it takes over the range. They differ if a key was deleted and its
//            tombstone purged between two passes. Then the new owner deletes
//            its copy, and one more pass sends all records.
//   publish  The directory, where clients look up owners, gets the new owner.
//   drop     The old owner deletes its records.
//
// A group can also move a range to itself, with only the steps grant and
// publish. This gives all shards in the range the same new epoch (version
// number), so that they can be merged into one shard.
//
// It is safe to repeat a step, because each group remembers which steps it has
// done. So if no response comes, for example after a leader crashed, the caller
// sends the step again. A new Mover with a greater Move::term can also begin
// the same move again at any time.
#ifndef WR_ENGINE_SHARD_MOVER_H_
#define WR_ENGINE_SHARD_MOVER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/change.h"
#include "engine/shard/part_size.h"
#include "engine/shard/table.h"
#include "engine/txn/multi_read.h"

namespace wringer::shard {

struct Move {
  KeyRange keys;
  GroupId from;
  GroupId to;
  ShardEpoch epoch;
  Term term{1};  // greater for each mover that continues the same move
  // The directory has the new owner already: only the records are left to drop.
  bool published = false;
};

struct Step {
  enum class Kind : std::uint8_t {
    kRead,     // do `read` on the newest state of `group`
    kChange,   // append `change` to the log of `group`
    kPublish,  // enter the new owner in the directory
    kDone,
    kFailed,  // a step was refused, or the second copy differs, too
  };
  Kind kind = Kind::kRead;
  GroupId group{};
  txn::MultiRead read{};
  Change change{};
};

class Mover {
 public:
  explicit Mover(const Move& move);

  const Move& move() const { return move_; }
  // The step to do now. It stays the same until its response is given.
  const Step& step() const { return step_; }
  // True if clients wait for the step, and it carries little data.
  bool StepIsUrgent() const;
  // Records sent so far, counting those that were sent again.
  std::uint64_t records_sent() const { return records_sent_; }

  // `at` is the log position whose state was read. REQUIRES: kRead.
  void OnRead(const txn::MultiReadResult& result, LogIndex at);
  // `took`: the time until the response came. REQUIRES: kChange.
  void OnChanged(const ChangeResult& result, Nanos took = 0);
  void OnPublished();  // REQUIRES: kPublish

 private:
  void BeginPass();
  void ContinueReading(const std::string& from);
  void AfterPart();
  void AfterPass();
  void Freeze();
  void PrepareChange(GroupId group, Change::Kind kind);

  const Move move_;
  Step step_;
  std::uint64_t purge_mark_ = 0;  // of the old owner, at the freeze
  bool frozen_ = false;
  bool copy_restarted_ = false;  // the new owner has deleted its copy once
  // The records are sent to the new owner in parts, numbered from 0. This is
  // the number of the next part.
  std::uint64_t next_part_ = 0;
  PartSizeController part_size_;
  std::uint64_t records_sent_ = 0;

  // State of the current pass.
  std::uint32_t passes_ = 0;
  LogIndex copy_after_index_;  // only records written after this are sent
  LogIndex pass_start_index_;  // log index of the pass's first read
  std::size_t pass_bytes_ = 0;
  bool pass_is_small_ = false;  // the pass will probably send little
  RangeSummary pass_summary_;
  bool more_ = false;
  std::string next_key_;
};

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_MOVER_H_
