// One group's state in transactions over several groups. The state depends only
// on the group's log. Each step (step.h) changes the state of one transaction:
//
//   old state                step              new state         answer
//   unknown                  prepare, locked   unknown           kLocked
//                            prepare, refused  unknown           no
//                            prepare           prepared          yes
//                            vote              aborted           no
//                            decide(abort)     aborted           no
//   prepared                 vote              prepared          yes
//                            decide            committed/aborted yes
//   committed                vote, prepare     committed         yes
//                            decide            committed         no
//   aborted                  vote, prepare     aborted           no
//                            decide            aborted           no
//
// The "part" is this group's share of the transaction. "locked": the part
// conflicts with a lock, or the prepared writes would exceed kMaxWrittenBytes.
// "refused": a condition of the part does not hold, or the part is too large.
// The step "vote" asks how the group has voted. The step "forget" turns
// committed and aborted into unknown. All other steps change nothing.
//
// The response to "decide" only says whether that step has ended a prepared
// part.
//
// The table has one exception. A transaction that locks the whole group against
// writers (pin.h) becomes prepared even if it conflicts with other locks, which
// keeps new writers out. Its "prepare" gets kLocked until those locks are gone.
//
// Three rules make a transaction atomic:
//
//  1. It is committed if, and as soon as, all its groups have voted yes. A vote
//     is an entry of the group's log, so it is never lost and never changes.
//  2. A group that is asked for a vote before its part arrives votes no, and
//     records that vote. So every coordinator that asks gets the same response.
//  3. No group forgets a committed transaction before all its groups have
//     executed the decision. A group that has forgotten it would vote no, and
//     the transaction would seem to be aborted (cockroach#37866).
//
// The records are stored beside the data; the locks are in memory only, and are
// computed from the records when a replica starts.
#ifndef WR_ENGINE_TXN_PARTICIPANT_H_
#define WR_ENGINE_TXN_PARTICIPANT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/txn/lock_table.h"
#include "engine/txn/step.h"

namespace wringer::txn {

struct BufferedWrite {
  std::string key;
  Version version;
  bool operator==(const BufferedWrite&) const = default;
};

// The state that a group stores for one transaction.
struct TxnRecord {
  enum class State : std::uint8_t {
    kPrepared = 0,
    kCommitted = 1,
    kAborted = 2
  };
  State state = State::kPrepared;
  std::vector<GroupId> groups{};  // all participants; empty if aborted
  // kPrepared only.
  std::vector<BufferedWrite> writes{};
  std::vector<std::string> reads{};  // keys that are read and not written
  bool reads_all_keys = false;       // a pin: no key may be written
  bool operator==(const TxnRecord&) const = default;
};

// The format, in which each list begins with its length as a varint:
//   u8      `state`, plus 4 if `reads_all_keys`
//   groups  for each: number varint
//   writes  for each: key bytes, tag varint, presence (engine/base/presence.h),
//           value bytes
//   reads   for each: key bytes
// If any written value expires, an expiry time varint follows for each write.
void EncodeTxnRecord(const TxnRecord& record, std::string* out);
bool DecodeTxnRecord(Slice bytes, TxnRecord* record);

class Participant {
 public:
  using Records = std::map<OpId, TxnRecord>;
  struct Changes {
    std::vector<BufferedWrite> writes{};  // to the data; each key once
    // By transaction; nullopt removes the record.
    std::map<OpId, std::optional<TxnRecord>> records{};
  };

  const Records& records() const { return records_; }
  const LockTable& locks() const { return locks_; }
  bool empty() const { return records_.empty(); }

  // Executes the next step of the log. Calls `read` for the newest version of a
  // key, and fails only if `read` fails. Collects the effects in `*changes`,
  // and changes nothing itself.
  absl::StatusOr<StepResult> Execute(
      const Step& step, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
      Changes* changes) const;
  // Call once the effects of the last step are in the storage engine.
  void Commit(Changes changes);

  // Clear and Load rebuild the state when a replica starts.
  void Clear() { *this = Participant(); }
  void Load(OpId txn, TxnRecord record) { Set(txn, std::move(record)); }

 private:
  absl::StatusOr<StepResult> Prepare(
      const Step& step, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
      Changes* changes) const;
  // Returns true if the decision ended a prepared part.
  bool Decide(const Step& step, Changes* changes) const;
  void Set(OpId txn, TxnRecord record);
  void Unlock(const TxnRecord& record);

  Records records_;
  LockTable locks_;
  std::size_t prepared_bytes_ = 0;  // of the values in `records_`
};

// True if the operation never changes its key.
inline bool OnlyReads(const Op& op) {
  return op.kind == Op::Kind::kGet || op.kind == Op::Kind::kLength ||
         op.kind == Op::Kind::kGetExpiry;
}

// True if the batch does not conflict with `locks`.
bool MayExecute(const Batch& batch, const LockTable& locks);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_PARTICIPANT_H_
