#include "sim/systems/kv/oracle/log/lock_oracle.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/txn/participant.h"
#include "engine/wire/messages.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {

void LockOracle::OnApplied(const replica::EntryApplied& applied) {
  if (!applied_is_final_ || applied.position.index <= max_executed_) return;
  // A node may crash after it has stored the effect of an entry, but before it
  // has reported the entry. The locks are unknown from then on.
  if (max_executed_ != LogIndex() &&
      applied.position.index != max_executed_.next()) {
    return TurnOff(Waiver::kUnseen);
  }
  max_executed_ = applied.position.index;
  wire::CommandView command;
  if (applied.kind != replication::EntryKind::kCommand ||
      !wire::DecodeCommand(applied.payload, &command).ok()) {
    return;
  }
  const session::Result* const result = applied.result;
  if (result == nullptr || result->outcome != wire::Outcome::kOk) return;
  // The result of a retry has the position of the first attempt.
  if (command.kind == wire::OpKind::kPut &&
      result->position == applied.position) {
    CheckWrite(applied, command.key);
  }
  txn::Step step;
  txn::StepResult answer;
  if (command.kind != wire::OpKind::kTxn ||
      !txn::DecodeStep(command.value, &step).ok() ||
      !txn::DecodeStepResult(result->value, &answer).ok()) {
    return;
  }
  if (step.kind == txn::Step::Kind::kDecide) locked_keys_.erase(step.txn());
  if (step.kind == txn::Step::Kind::kPrepare &&
      answer.vote == txn::StepResult::Vote::kYes &&
      voted_txns_.insert(step.txn()).second) {
    OnPrepared(applied, step);
  }
}

void LockOracle::OnPrepared(const replica::EntryApplied& applied,
                            const txn::Step& step) {
  std::vector<std::string> keys;
  for (const txn::Op& op : step.part.ops) {
    if (!txn::OnlyReads(op)) CheckWrite(applied, op.key);
    keys.push_back(op.key);
  }
  for (const txn::Expect& expect : step.part.expects) {
    if (expect.kind != txn::Expect::Kind::kNoWriter) keys.push_back(expect.key);
  }
  locked_keys_[step.txn()] = std::move(keys);
}

void LockOracle::CheckWrite(const replica::EntryApplied& applied, Slice key) {
  ++check_count_;
  findings_->MarkChecked(Rule::kLocks);
  for (const auto& [txn, keys] : locked_keys_) {
    if (!absl::c_linear_search(keys, key)) continue;
    findings_->AddAbout(
        {key, txn.value()}, applied.node, "locks",
        absl::StrCat("accepted a write of \"", key, "\" at ",
                     PositionText(applied.position), ", although transaction ",
                     txn.value(),
                     " has locked this key and is still undecided"),
        applied.position.index);
  }
}

}  // namespace wringer::sim
