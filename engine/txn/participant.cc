#include "engine/txn/participant.h"

#include <algorithm>
#include <utility>

#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/presence.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"

namespace wringer::txn {
namespace {

using State = TxnRecord::State;
using Vote = StepResult::Vote;

constexpr std::uint8_t kReadsAllKeysFlag = 4;

std::size_t BytesOf(const TxnRecord& record) {
  std::size_t bytes = 0;
  for (const BufferedWrite& written : record.writes) {
    if (written.version.value) bytes += written.version.value->size();
  }
  return bytes;
}

bool IsPin(const Batch& part) {
  return part.ops.empty() && part.expects.size() == 1 &&
         part.expects.front().kind == Expect::Kind::kNoWriter;
}

}  // namespace

bool MayExecute(const Batch& batch, const LockTable& locks) {
  if (locks.empty()) return true;
  return std::all_of(batch.expects.begin(), batch.expects.end(),
                     [&locks](const Expect& expect) {
                       return expect.kind == Expect::Kind::kNoWriter
                                  ? locks.MayReadAll(Slice(), Slice())
                                  : locks.MayRead(expect.key);
                     }) &&
         std::all_of(batch.ops.begin(), batch.ops.end(),
                     [&locks](const Op& op) {
                       return OnlyReads(op) ? locks.MayRead(op.key)
                                            : locks.MayWrite(op.key);
                     });
}

absl::StatusOr<StepResult> Participant::Execute(
    const Step& step, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
    Changes* changes) const {
  if (step.kind == Step::Kind::kForget) {
    for (const OpId txn : step.txns) {
      const auto known = records_.find(txn);
      const bool ended =
          known != records_.end() && known->second.state != State::kPrepared;
      if (ended) changes->records[txn] = std::nullopt;
    }
    return StepResult();
  }
  if (step.kind == Step::Kind::kDecide) {
    const bool first = Decide(step, changes);
    return StepResult{.vote = first ? Vote::kYes : Vote::kNo};
  }
  const auto known = records_.find(step.txn());
  if (known != records_.end()) {
    const bool aborted = known->second.state == State::kAborted;
    if (aborted && step.kind == Step::Kind::kPrepare) WR_MARK(kTxnRefusedLate);
    if (step.kind == Step::Kind::kPrepare && known->second.reads_all_keys &&
        !MayExecute(step.part, locks_)) {
      return StepResult{.vote = Vote::kLocked};  // the pin waits for locks
    }
    return StepResult{.vote = aborted ? Vote::kNo : Vote::kYes};
  }
  if (step.kind == Step::Kind::kPrepare) return Prepare(step, read, changes);
  if (!WR_MUTANT(kTxnVoteKeepsNothing)) {
    changes->records[step.txn()] = TxnRecord{.state = State::kAborted};
  }
  return StepResult{.vote = Vote::kNo};
}

absl::StatusOr<StepResult> Participant::Prepare(
    const Step& step, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
    Changes* changes) const {
  TxnRecord record{.state = State::kPrepared, .groups = step.groups};
  if (!MayExecute(step.part, locks_)) {
    record.reads_all_keys = IsPin(step.part) && step.part.format >= 3;
    if (record.reads_all_keys) changes->records[step.txn()] = std::move(record);
    return StepResult{.vote = Vote::kLocked};
  }
  StringSet reads;
  WR_ASSIGN_OR_RETURN(
      BatchResult result,
      txn::Execute(step.part, read,
                   [&record](Slice key, const Version& version) {
                     record.writes.push_back({std::string(key), version});
                   }));
  if (result.failed_expect_index.has_value() || result.too_large) {
    return StepResult{.vote = Vote::kNo, .result = std::move(result)};
  }
  // Prepared writes stay in memory, so their total size is limited. kLocked
  // makes the client retry later, when there may be room again.
  if (step.part.format >= 3 &&
      prepared_bytes_ + BytesOf(record) > kMaxWrittenBytes) {
    return StepResult{.vote = Vote::kLocked};
  }
  for (const Expect& expect : step.part.expects) {
    if (expect.kind == Expect::Kind::kNoWriter) {
      record.reads_all_keys = true;
    } else {
      reads.insert(expect.key);
    }
  }
  for (const Op& op : step.part.ops) reads.insert(op.key);
  for (const BufferedWrite& written : record.writes) reads.erase(written.key);
  record.reads.assign(reads.begin(), reads.end());
  changes->records[step.txn()] = std::move(record);
  return StepResult{.vote = Vote::kYes, .result = std::move(result)};
}

bool Participant::Decide(const Step& step, Changes* changes) const {
  const auto known = records_.find(step.txn());
  if (known == records_.end()) {
    // The group has forgotten the transaction, has refused its kPrepare step,
    // or has not received that step yet. If the decision is to abort, record
    // it, so that a late kPrepare is refused.
    if (!step.commit) {
      changes->records[step.txn()] = TxnRecord{.state = State::kAborted};
    }
    return false;
  }
  const TxnRecord& record = known->second;
  if (record.state != State::kPrepared) return false;
  if (!step.commit) {
    changes->records[step.txn()] = TxnRecord{.state = State::kAborted};
    return true;
  }
  changes->writes = record.writes;
  changes->records[step.txn()] =
      TxnRecord{.state = State::kCommitted, .groups = record.groups};
  return true;
}

void Participant::Commit(Changes changes) {
  for (auto& [txn, record] : changes.records) {
    const auto known = records_.find(txn);
    if (known != records_.end()) {
      Unlock(known->second);
      records_.erase(known);
    }
    if (record.has_value()) Set(txn, *std::move(record));
  }
}

void Participant::Set(OpId txn, TxnRecord record) {
  prepared_bytes_ += BytesOf(record);
  if (record.reads_all_keys) locks_.LockAllToRead();
  for (const BufferedWrite& written : record.writes)
    locks_.LockToWrite(written.key);
  for (const std::string& key : record.reads) {
    if (!WR_PLANTED(kTxnReadsNotLocked)) locks_.LockToRead(key);
  }
  records_.insert_or_assign(txn, std::move(record));
}

void Participant::Unlock(const TxnRecord& record) {
  prepared_bytes_ -= BytesOf(record);
  if (record.reads_all_keys) locks_.UnlockAllToRead();
  for (const BufferedWrite& written : record.writes) locks_.Unlock(written.key);
  for (const std::string& key : record.reads) {
    if (!WR_PLANTED(kTxnReadsNotLocked)) locks_.Unlock(key);
  }
}

void EncodeTxnRecord(const TxnRecord& record, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(std::uint8_t(record.state) |
                         (record.reads_all_keys ? kReadsAllKeysFlag : 0)));
  writer.Varint(record.groups.size());
  for (const GroupId group : record.groups) writer.Id(group);
  writer.Varint(record.writes.size());
  for (const BufferedWrite& written : record.writes) {
    const Version& version = written.version;
    writer.Bytes(written.key);
    writer.Id(version.tag);
    WritePresence(version.value.has_value(), version.is_record, writer);
    writer.Bytes(version.value ? Slice(*version.value) : Slice());
  }
  writer.Varint(record.reads.size());
  for (const std::string& key : record.reads) writer.Bytes(key);
  const bool ends = std::any_of(
      record.writes.begin(), record.writes.end(),
      [](const BufferedWrite& one) { return one.version.expires_at_ms != 0; });
  if (!ends) return;
  for (const BufferedWrite& written : record.writes) {
    writer.Varint(std::uint64_t(written.version.expires_at_ms));
  }
}

bool DecodeTxnRecord(Slice bytes, TxnRecord* record) {
  Reader in(bytes);
  *record = {};
  const std::uint8_t head = in.U8();
  const std::uint8_t state = head & (kReadsAllKeysFlag - 1);
  record->reads_all_keys = head != state;
  const bool valid =
      state <= std::uint8_t(State::kAborted) && head < 2 * kReadsAllKeysFlag;
  if (!valid) in.Fail();
  if (in.ok()) record->state = State{state};
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    record->groups.push_back(in.ReadId<GroupId>());
  }
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    BufferedWrite& written = record->writes.emplace_back();
    written.key = in.String();
    written.version.tag = in.ReadId<OpId>();
    bool found = false;
    ReadPresence(in, &found, &written.version.is_record);
    const Slice value = in.Bytes();
    if (found) written.version.value = std::string(value);
  }
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    record->reads.push_back(in.String());
  }
  if (in.ok() && in.remaining() > 0) {
    for (BufferedWrite& written : record->writes) {
      written.version.expires_at_ms = std::int64_t(in.Varint());
    }
  }
  return in.done();
}

}  // namespace wringer::txn
