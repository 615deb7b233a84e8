#include "engine/txn/coordinator.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::txn {

Coordinator::Coordinator(OpId txn, Parts parts)
    : txn_(txn), way_(Way::kPrepare) {
  for (auto& [group, part] : parts) groups_[group].part = std::move(part);
}

Coordinator Coordinator::Ending(OpId txn, const std::vector<GroupId>& groups,
                                bool committed) {
  Coordinator ending(txn, committed ? Way::kTell : Way::kVote);
  for (const GroupId group : groups) {
    ending.groups_[group].stage = committed ? Stage::kYes : Stage::kUnasked;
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
    return stage == Stage::kTold || stage == Stage::kNo ||
           stage == Stage::kUnasked;
  });
}

Coordinator::Question Coordinator::Ask(GroupId id, Group* group) const {
  Question question{.group = id, .step = {.txns = {txn_}}};
  group->stage = Stage::kAsked;
  if (way_ == Way::kVote) {
    question.step.kind = Step::Kind::kVote;
    return question;
  }
  for (const auto& [other, unused] : groups_) {
    question.step.groups.push_back(other);
  }
  question.step.part = group->part;
  return question;
}

std::vector<Coordinator::Question> Coordinator::TakeQuestions() {
  std::vector<Question> questions;
  for (auto& [id, group] : groups_) {
    if (outcome_ == Outcome::kOpen) {
      if (group.stage == Stage::kUnasked) questions.push_back(Ask(id, &group));
      continue;
    }
    const bool must_know =
        group.stage == Stage::kYes || group.stage == Stage::kSilent;
    if (outcome_ == Outcome::kUnknown || !must_know) continue;
    group.stage = Stage::kTelling;
    questions.push_back({.group = id,
                         .step = {.kind = Step::Kind::kDecide,
                                  .txns = {txn_},
                                  .commit = outcome_ == Outcome::kCommitted}});
  }
  return questions;
}

void Coordinator::OnAnswer(GroupId id, Fate fate, StepResult result) {
  Group& group = groups_.at(id);
  if (group.stage == Stage::kTelling) {
    // A decision that may not have arrived is sent again.
    group.stage = fate == Fate::kAnswered ? Stage::kTold : Stage::kYes;
    return;
  }
  WR_CHECK(group.stage == Stage::kAsked);
  OnVote(id, &group, fate, std::move(result));
  if (outcome_ == Outcome::kOpen) Decide();
}

void Coordinator::OnVote(GroupId id, Group* group, Fate fate,
                         StepResult result) {
  if (fate == Fate::kAnswered && result.vote == StepResult::Vote::kYes) {
    group->stage = Stage::kYes;
    results_[id] = std::move(result.result);
    return;
  }
  if (way_ == Way::kVote && fate != Fate::kAnswered) {
    if (WR_PLANTED(kTxnSilenceIsNo)) {
      result.vote = StepResult::Vote::kNo;
      return OnVote(id, group, Fate::kAnswered, std::move(result));
    }
    // The group did not answer and may hold locks. Ask again, or send the
    // decision if there is one.
    group->stage =
        outcome_ == Outcome::kOpen ? Stage::kUnasked : Stage::kSilent;
    return;
  }
  if (fate == Fate::kUnknown) {
    group->stage = Stage::kSilent;
    group->was_silent = true;
    return;
  }
  // A group may vote no although no condition of its batch (its "part") failed.
  // It may have recorded the abort before the part arrived, in order to refuse
  // the part. The part has arrived now, so the group needs no decision and may
  // forget that record.
  const bool recorded = way_ == Way::kPrepare && fate == Fate::kAnswered &&
                        result.vote == StepResult::Vote::kNo &&
                        !result.result.failed.has_value();
  group->stage = recorded ? Stage::kTold : Stage::kNo;
  if (outcome_ != Outcome::kOpen) return;
  outcome_ = Outcome::kAborted;
  for (auto& [unused, other] : groups_) {
    const bool may_hold = way_ == Way::kVote && other.stage == Stage::kUnasked;
    if (may_hold) other.stage = Stage::kSilent;
  }
  reason_ = fate == Fate::kRefused                     ? Reason::kRefused
            : result.vote == StepResult::Vote::kLocked ? Reason::kLocked
                                                       : Reason::kNo;
  if (result.result.failed.has_value()) results_[id] = std::move(result.result);
}

void Coordinator::Decide() {
  const std::size_t yes = Count(Stage::kYes);
  const bool enough =
      yes == groups_.size() || (yes > 0 && WR_MUTANT(kTxnAnswersBeforeAll));
  if (enough) {
    outcome_ = Outcome::kCommitted;
    return;
  }
  if (Count(Stage::kSilent) == 0 || Count(Stage::kAsked) > 0) return;
  outcome_ = Outcome::kUnknown;
}

std::vector<GroupId> Coordinator::TakeForgetful() {
  std::vector<GroupId> forgetful;
  if (!done() && !WR_MUTANT(kTxnForgetsEarly)) return forgetful;
  for (auto& [id, group] : groups_) {
    if (group.stage != Stage::kTold || group.forgets) continue;
    // Keep the record of an aborted transaction if its part may still arrive,
    // because the group must then refuse the part.
    const bool may_arrive = way_ == Way::kVote || group.was_silent;
    if (outcome_ == Outcome::kAborted && may_arrive) continue;
    group.forgets = true;
    forgetful.push_back(id);
  }
  return forgetful;
}

}  // namespace wringer::txn
