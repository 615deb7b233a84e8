#include "sim/systems/kv/oracle/log/decision_oracle.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/txn/step.h"
#include "engine/wire/messages.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
namespace {

// A pin (engine/txn/pin.h) writes nothing. If a group misses the release of a
// pin, a leader later ends the pin as an aborted transaction. So groups may
// decide differently about a pin, and that is no violation.
bool IsPin(const txn::Step& step) {
  const auto& expects = step.part.expects;
  return absl::c_any_of(expects, [](const txn::Expect& expect) {
    return expect.kind == txn::Expect::Kind::kNoWriter;
  });
}

}  // namespace

void DecisionOracle::OnApplied(const replica::EntryApplied& applied) {
  if (applied.kind != replication::EntryKind::kCommand) return;
  wire::CommandView command;
  if (!wire::DecodeCommand(applied.payload, &command).ok()) return;
  if (command.kind == wire::OpKind::kTxn) {
    CheckTransaction(applied, command);
  } else {
    CheckAtMostOnce(applied, command);
  }
}

void DecisionOracle::CheckTransaction(const replica::EntryApplied& applied,
                                      const wire::CommandView& command) {
  txn::Step step;
  txn::StepResult result;
  if (!txn::DecodeStep(command.value, &step).ok()) return;
  if (IsPin(step)) pins_.insert(step.txn().value());
  const bool decides =
      step.kind == txn::Step::Kind::kDecide &&
      !pins_.contains(step.txn().value()) && applied.result != nullptr &&
      txn::DecodeStepResult(applied.result->value, &result).ok();
  // Only a group's first decision has an effect; its result is kYes.
  // Skip the check after a loss of data (`applied_is_final_` is false). A group
  // may then have forgotten its vote, and abort what the other groups commit.
  if (!applied_is_final_ || !decides ||
      result.vote != txn::StepResult::Vote::kYes)
    return;
  const auto [known, is_new] =
      decisions_.try_emplace(step.txn().value(), step.commit);
  if (!is_new) findings_->MarkChecked(Rule::kDecision);
  if (is_new || known->second == step.commit) return;
  findings_->AddAbout(
      {.transaction = step.txn().value()}, applied.node, "decision",
      absl::StrCat(step.commit ? "committed" : "aborted",
                   " its part of transaction ", step.txn().value(), " at ",
                   PositionText(applied.position), ", but another group ",
                   step.commit ? "aborted" : "committed", " it"),
      applied.position.index);
}

void DecisionOracle::CheckAtMostOnce(const replica::EntryApplied& applied,
                                     const wire::CommandView& command) {
  using wire::OpKind;
  const session::Result* const result = applied.result;
  // A retry is not executed again. Its result has the position of the first
  // attempt, so the two positions differ.
  const bool executed = applied_is_final_ && result != nullptr &&
                        result->outcome == wire::Outcome::kOk &&
                        result->position == applied.position;
  const bool writes =
      command.kind == OpKind::kPut ||
      (command.kind == OpKind::kCas && executed && result->cas_applied) ||
      (command.kind == OpKind::kDelete && executed && result->found);
  if (!executed || !writes) return;
  const Effect now{applied.position, applied.state_digest};
  const auto [first, is_new] = effects_.try_emplace(command.op.value(), now);
  if (is_new || first->second == now) return;
  const Slice other = first->second.position == now.position
                          ? "a replica with different data"
                          : "another group";
  findings_->AddAbout(
      {command.key}, applied.node, "once",
      absl::StrCat("applied a write of \"", command.key, "\" at ",
                   PositionText(applied.position), ", although ", other,
                   " had already applied it at ",
                   PositionText(first->second.position)),
      applied.position.index);
}

}  // namespace wringer::sim
