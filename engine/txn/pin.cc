#include "engine/txn/pin.h"

namespace wringer::txn {

// How often a pin asks again while a group answers kLocked. A retry takes one
// replication round trip, and a running transaction needs two to end. The limit
// is low because the group refuses writes while the pin waits, and a
// transaction whose client has died takes much longer to end.
constexpr std::size_t kRetriesPerGroup = 8;

Pin::Pin(OpId txn, std::vector<GroupId> groups)
    : txn_(txn),
      groups_(std::move(groups)),
      retries_left_(kRetriesPerGroup * groups_.size()) {
  Send(PinProbe());
}

Step Pin::MakePrepareStep() const {
  return {.kind = Step::Kind::kPrepare,
          .txns = {txn_},
          .groups = groups_,
          .part = {.expects = {{.kind = Expect::Kind::kNoWriter, .key = {}}},
                   .ops = {}}};
}

Step Pin::MakeForgetStep() const {
  return {.kind = Step::Kind::kForget, .txns = {txn_}};
}

void Pin::Send(const Step& step) {
  for (const GroupId group : groups_) steps_to_send_.emplace_back(group, step);
  pending_responses_ = groups_.size();
  all_voted_yes_ = true;
}

std::vector<std::pair<GroupId, Step>> Pin::TakeSteps() {
  return std::exchange(steps_to_send_, {});
}

void Pin::Release() {
  if (state_ == State::kProbing) {  // no group has locks
    state_ = State::kRefused;
    pending_responses_ = 0;
  }
  if (state_ != State::kLocking && state_ != State::kHeld) return;
  Send({.kind = Step::Kind::kDecide,
        .txns = {txn_},
        .commit = state_ == State::kHeld});
  state_ = State::kReleasing;
}

void Pin::OnResponse(GroupId group, const StepResult* result) {
  if (pending_responses_ == 0) return;
  const bool yes = result != nullptr && result->vote == StepResult::Vote::kYes;
  const bool locked =
      result != nullptr && result->vote == StepResult::Vote::kLocked;
  if (locked && state_ == State::kLocking && all_voted_yes_ &&
      retries_left_ > 0) {
    --retries_left_;
    steps_to_send_.emplace_back(group, MakePrepareStep());
    return;
  }
  all_voted_yes_ &= yes;
  if (result != nullptr && !yes && !locked) std::erase(groups_, group);
  if (--pending_responses_ > 0) return;
  if (state_ == State::kProbing) {
    if (!all_voted_yes_) return Release();
    state_ = State::kLocking;
    return Send(MakePrepareStep());
  }
  if (state_ == State::kReleasing) {
    state_ = all_voted_yes_ ? State::kReleased : State::kBroken;
    Send(MakeForgetStep());
  } else if (all_voted_yes_) {
    state_ = State::kHeld;
    return;
  } else {
    state_ = State::kRefused;
    Send({.kind = Step::Kind::kDecide, .txns = {txn_}, .commit = false});
  }
  pending_responses_ = 0;  // the responses to these last steps are ignored
}

}  // namespace wringer::txn
