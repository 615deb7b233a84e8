#include "engine/txn/coordinator.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::txn {

Coordinator::Coordinator(OpId txn, Parts parts)
    : txn_(txn), mode_(Mode::kPrepare) {
  for (auto& [group, part] : parts) groups_[group].part = std::move(part);
}

Coordinator Coordinator::ForRecovery(OpId txn,
                                     const std::vector<GroupId>& groups,
                                     bool committed) {
  Coordinator ending(txn, committed ? Mode::kAnnounce : Mode::kVote);
  for (const GroupId group : groups) {
    ending.groups_[group].stage =
        committed ? Stage::kVotedYes : Stage::kNotSent;
  }
  if (committed) ending.outcome_ = Outcome::kCommitted;
  return ending;
}

std::vector<GroupId> Coordinator::groups() const {
  std::vector<GroupId> ids;
  for (const auto& [id, group] : groups_) ids.push_back(id);
  return ids;
}

std::size_t Coordinator::Count(Stage stage) const {
  return static_cast<std::size_t>(std::count_if(
      groups_.begin(), groups_.end(),
      [stage](const auto& one) { return one.second.stage == stage; }));
}

bool Coordinator::done() const {
  if (outcome_ == Outcome::kOpen) return false;
  if (outcome_ == Outcome::kUnknown) return true;
  return std::all_of(groups_.begin(), groups_.end(), [](const auto& one) {
    const Stage stage = one.second.stage;
    return stage == Stage::kDecisionAcked || stage == Stage::kNo ||
           stage == Stage::kNotSent;
  });
}

Coordinator::StepRequest Coordinator::MakeRequest(GroupId id,
                                                  Group* group) const {
  StepRequest request{.group = id, .step = {.txns = {txn_}}};
  group->stage = Stage::kSent;
  if (mode_ == Mode::kVote) {
    request.step.kind = Step::Kind::kVote;
    return request;
  }
  for (const auto& [other, unused] : groups_) {
    request.step.groups.push_back(other);
  }
  request.step.part = group->part;
  return request;
}

std::vector<Coordinator::StepRequest> Coordinator::TakeRequests() {
  std::vector<StepRequest> questions;
  for (auto& [id, group] : groups_) {
    if (outcome_ == Outcome::kOpen) {
      if (group.stage == Stage::kNotSent)
        questions.push_back(MakeRequest(id, &group));
      continue;
    }
    const bool must_know =
        group.stage == Stage::kVotedYes || group.stage == Stage::kNoResponse;
    if (outcome_ == Outcome::kUnknown || !must_know) continue;
    group.stage = Stage::kSendingDecision;
    questions.push_back({.group = id,
                         .step = {.kind = Step::Kind::kDecide,
                                  .txns = {txn_},
                                  .commit = outcome_ == Outcome::kCommitted}});
  }
  return questions;
}

void Coordinator::OnResponse(GroupId id, OpOutcome op_outcome,
                             StepResult result) {
  Group& group = groups_.at(id);
  if (group.stage == Stage::kSendingDecision) {
    // A decision that may not have arrived is sent again.
    group.stage = op_outcome == OpOutcome::kAnswered ? Stage::kDecisionAcked
                                                     : Stage::kVotedYes;
    return;
  }
  WR_CHECK(group.stage == Stage::kSent);
  OnVote(id, &group, op_outcome, std::move(result));
  if (outcome_ == Outcome::kOpen) Decide();
}

void Coordinator::OnVote(GroupId id, Group* group, OpOutcome op_outcome,
                         StepResult result) {
  if (op_outcome == OpOutcome::kAnswered &&
      result.vote == StepResult::Vote::kYes) {
    group->stage = Stage::kVotedYes;
    results_[id] = std::move(result.result);
    return;
  }
  if (mode_ == Mode::kVote && op_outcome != OpOutcome::kAnswered) {
    if (WR_PLANTED(kTxnSilenceIsNo)) {
      result.vote = StepResult::Vote::kNo;
      return OnVote(id, group, OpOutcome::kAnswered, std::move(result));
    }
    // The group did not answer and may hold locks. Ask again, or send the
    // decision if there is one.
    group->stage =
        outcome_ == Outcome::kOpen ? Stage::kNotSent : Stage::kNoResponse;
    return;
  }
  if (op_outcome == OpOutcome::kUnknown) {
    group->stage = Stage::kNoResponse;
    group->missed_response = true;
    return;
  }
  // A group may vote no although no condition of its batch (its "part") failed.
  // It may have recorded the abort before the part arrived, in order to refuse
  // the part. The part has arrived now, so the group needs no decision and may
  // forget that record.
  const bool recorded = mode_ == Mode::kPrepare &&
                        op_outcome == OpOutcome::kAnswered &&
                        result.vote == StepResult::Vote::kNo &&
                        !result.result.failed_expect_index.has_value();
  group->stage = recorded ? Stage::kDecisionAcked : Stage::kNo;
  if (outcome_ != Outcome::kOpen) return;
  outcome_ = Outcome::kAborted;
  for (auto& [unused, other] : groups_) {
    const bool may_hold =
        mode_ == Mode::kVote && other.stage == Stage::kNotSent;
    if (may_hold) other.stage = Stage::kNoResponse;
  }
  abort_reason_ = op_outcome == OpOutcome::kRefused ? AbortReason::kRefused
                  : result.vote == StepResult::Vote::kLocked
                      ? AbortReason::kLocked
                      : AbortReason::kVotedNo;
  if (result.result.failed_expect_index.has_value())
    results_[id] = std::move(result.result);
}

void Coordinator::Decide() {
  const std::size_t yes = Count(Stage::kVotedYes);
  const bool enough =
      yes == groups_.size() || (yes > 0 && WR_MUTANT(kTxnAnswersBeforeAll));
  if (enough) {
    outcome_ = Outcome::kCommitted;
    return;
  }
  if (Count(Stage::kNoResponse) == 0 || Count(Stage::kSent) > 0) return;
  outcome_ = Outcome::kUnknown;
}

std::vector<GroupId> Coordinator::TakeGroupsToForget() {
  std::vector<GroupId> forgetful;
  if (!done() && !WR_MUTANT(kTxnForgetsEarly)) return forgetful;
  for (auto& [id, group] : groups_) {
    if (group.stage != Stage::kDecisionAcked || group.may_forget) continue;
    // Keep the record of an aborted transaction if its part may still arrive,
    // because the group must then refuse the part.
    const bool may_arrive = mode_ == Mode::kVote || group.missed_response;
    if (outcome_ == Outcome::kAborted && may_arrive) continue;
    group.may_forget = true;
    forgetful.push_back(id);
  }
  return forgetful;
}

}  // namespace wringer::txn
