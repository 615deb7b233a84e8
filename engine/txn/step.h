// One step of a transaction over several groups: an entry in the log of one of
// them (OpKind::kTxn).
//
//   prepare  executes this group's part of the transaction, buffers its writes
//            and locks its keys; the response is this group's vote
//   decide   applies or drops the buffered writes, and unlocks the keys
//   vote     asks how the group has voted. If its part has not arrived, the
//            group votes no, and will refuse the part
//   forget   removes the group's records of transactions that have ended in
//            all groups. With the number 0, it is the probe of a pin (pin.h)
//   index    a command for the indexes of the group (engine/query/index.h);
//            it belongs to no transaction
//
// participant.h executes steps, coordinator.h decides which one comes next.
#ifndef WR_ENGINE_TXN_STEP_H_
#define WR_ENGINE_TXN_STEP_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/format.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/txn/batch.h"

namespace wringer::txn {

struct Step {
  enum class Kind : std::uint8_t {
    kPrepare = 0,
    kDecide = 1,
    kVote = 2,
    kForget = 3,
    kIndex = 4,
  };
  Kind kind = Kind::kPrepare;
  // Exactly one transaction number; for kForget, one or more; for kIndex, none.
  // Each attempt to execute a transaction has its own number.
  std::vector<OpId> txns{};
  std::vector<GroupId> groups{};  // kPrepare: all participants, ascending
  Batch part{};                   // kPrepare
  bool commit = false;            // kDecide
  std::string index_command{};    // kIndex: the encoded command

  OpId txn() const { return txns.front(); }
  bool operator==(const Step&) const = default;
};

struct StepResult {
  enum class Vote : std::uint8_t {
    // The group has prepared its part. Also the response to kForget, and to a
    // kDecide that finds the part still prepared.
    kYes = 0,
    // An expectation failed, or the group has aborted the transaction. Also the
    // response to a kDecide that finds no prepared part.
    kNo = 1,
    // No, but a new attempt may succeed: for example, a key is locked, or too
    // many writes are prepared.
    kLocked = 2,
  };
  Vote vote = Vote::kYes;
  // kPrepare: the results of the part, or the expectation that failed.
  BatchResult result{};
  bool operator==(const StepResult&) const = default;
};

// step:    kind u8 · count, txns: varint, then
//          prepare: count, groups: varint · batch bytes
//          decide:  commit bool
//          index:   command bytes
// result:  vote u8 · batch result bytes
//
// Decoding returns kInvalidArgument for malformed input.
void EncodeStep(const Step& step, std::string* out);
inline bool IsIndexStep(Slice bytes) {
  return !bytes.empty() && bytes[0] == char(Step::Kind::kIndex);
}
// No transaction has the number 0, so executing this step changes nothing.
inline Step PinProbe() {
  return {.kind = Step::Kind::kForget, .txns = {OpId{}}};
}
bool IsPinProbe(Slice bytes);
absl::Status DecodeStep(Slice bytes, Step* step, Format format = kNewestFormat);
void EncodeStepResult(const StepResult& result, std::string* out);
absl::Status DecodeStepResult(Slice bytes, StepResult* result);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_STEP_H_
