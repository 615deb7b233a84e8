// Moves a range of keys from one group to another: decides the next step and
// the group that must do it, and processes the answers.
//
//   copy     reads the range and imports it, while its owner still serves it;
//            repeats for the records written meanwhile, until few are left
//   freeze   makes the old owner stop serving the range
//   copy     imports the records written since the last pass; each pass reads
//            all records, so the last pass also computes the range's summary
//   grant    makes the new owner compare the summary and take the range
//   publish  writes the new owner into the directory
//   drop     deletes the records at the old owner
//
// A move from a group to itself has only the steps grant and publish. It gives
// the range one new epoch, so that neighbouring shards can be merged.
//
// Every step may be repeated, because the groups know which steps were done. So
// if no answer comes, for example after a leader crashed, the caller sends the
// step again. Another mover, with a greater term, can begin the move again at
// any time. This class does no I/O.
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
    kFailed,  // a group refused a step: a newer mover may be running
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
  // The step to do now. It stays the same until its answer is given.
  const Step& step() const { return step_; }
  // Records sent so far, counting those that were sent again.
  std::uint64_t records_sent() const { return records_sent_; }

  // `at` is the log position whose state was read. REQUIRES: kRead.
  void OnRead(const txn::MultiReadResult& result, LogIndex at);
  // `took`: the time until the answer came. REQUIRES: kChange.
  void OnChanged(const ChangeResult& result, Nanos took = 0);
  void OnPublished();  // REQUIRES: kPublish

 private:
  void BeginPass();
  void ReadOn(const std::string& from);
  void AfterPart();
  void AfterPass();
  void Freeze();
  void Ask(GroupId group, Change::Kind kind);

  const Move move_;
  Step step_;
  bool frozen_ = false;
  std::uint64_t part_ = 0;  // the next one to import
  PartSize part_size_;
  std::uint64_t records_sent_ = 0;

  // State of the current pass.
  std::uint32_t passes_ = 0;
  LogIndex after_;  // only records written after this are sent
  LogIndex began_;  // log index of the pass's first read
  std::size_t bytes_ = 0;
  Contents contents_;
  bool more_ = false;
  std::string next_;
};

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_MOVER_H_
