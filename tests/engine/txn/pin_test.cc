#include "engine/txn/pin.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/txn/participant.h"

namespace wringer::txn {
namespace {

using State = Pin::State;
using Vote = StepResult::Vote;

// Two groups, without data.
struct Groups {
  StepResult Do(GroupId group, const Step& step) {
    Participant::Changes changes;
    const auto result = participants[group].Execute(
        step, [](Slice) -> absl::StatusOr<Version> { return Version(); },
        &changes);
    participants[group].Commit(std::move(changes));
    return *result;
  }
  // Delivers all steps of the pin.
  void Serve(Pin* pin) {
    for (const auto& [group, step] : pin->TakeSteps()) {
      const StepResult result = Do(group, step);
      pin->OnResponse(group, &result);
    }
  }
  Pin ProbedPin() {
    Pin pin(OpId{1}, {GroupId{2}, GroupId{3}});
    Serve(&pin);
    return pin;
  }
  Vote Write(GroupId group, std::uint64_t txn) {
    return Do(group, {.txns = {OpId{txn}},
                      .groups = {GroupId{2}, GroupId{3}},
                      .part = {.expects = {},
                               .ops = {{.kind = Op::Kind::kPut,
                                        .op = OpId{txn},
                                        .key = "k"}}}})
        .vote;
  }
  std::map<GroupId, Participant> participants;
};

TEST(SnapshotReadLock, BlocksWritersUntilReleased) {
  Groups groups;
  Pin pin = groups.ProbedPin();
  groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kHeld);
  EXPECT_EQ(groups.Write(GroupId{2}, 5), Vote::kLocked);
  EXPECT_FALSE(groups.participants[GroupId{3}].locks().MayWrite("any"));
  EXPECT_FALSE(groups.participants[GroupId{3}].locks().MayWriteAll("a", "b"));
  EXPECT_TRUE(groups.participants[GroupId{3}].locks().MayRead("any"));
  pin.Release();
  groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kReleased);
  EXPECT_EQ(groups.Write(GroupId{2}, 6), Vote::kYes);
  groups.Serve(&pin);
  EXPECT_EQ(groups.participants[GroupId{3}].records().size(), 0u);
}

TEST(SnapshotReadLock, BlocksNoWriterIfAGroupIsDown) {
  Groups groups;
  Pin pin(OpId{1}, {GroupId{2}, GroupId{3}});
  const StepResult result = groups.Do(GroupId{2}, pin.TakeSteps()[0].second);
  pin.OnResponse(GroupId{2}, &result);
  groups.Serve(&pin);
  EXPECT_TRUE(groups.participants[GroupId{2}].locks().empty());
  pin.OnResponse(GroupId{3}, nullptr);
  EXPECT_EQ(pin.state(), State::kRefused);
  EXPECT_TRUE(pin.TakeSteps().empty());
}

TEST(SnapshotReadLock, ProbesBeforeLockingEvenForASingleGroup) {
  Pin pin(OpId{1}, {GroupId{2}});
  const auto steps = pin.TakeSteps();
  ASSERT_EQ(steps.size(), 1u);
  std::string bytes;
  EncodeStep(steps[0].second, &bytes);
  EXPECT_TRUE(IsPinProbe(bytes));
}

TEST(SnapshotReadLock, GivesUpIfAPreparedTransactionNeverEnds) {
  Groups groups;
  EXPECT_EQ(groups.Write(GroupId{3}, 5), Vote::kYes);
  Pin pin = groups.ProbedPin();
  for (int i = 0; i < 20; ++i) groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kRefused);
  EXPECT_TRUE(groups.participants[GroupId{2}].locks().empty());
  EXPECT_TRUE(groups.participants[GroupId{3}].locks().MayWrite("other"));
}

TEST(SnapshotReadLock, BlocksNewWritersWhileWaitingForEarlierOnes) {
  Groups groups;
  EXPECT_EQ(groups.Write(GroupId{3}, 5), Vote::kYes);
  Pin pin = groups.ProbedPin();
  groups.Serve(&pin);
  groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kLocking);
  groups.Do(GroupId{3},
            {.kind = Step::Kind::kDecide, .txns = {OpId{5}}, .commit = true});
  EXPECT_EQ(groups.Write(GroupId{3}, 6), Vote::kLocked);
  groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kHeld);
}

TEST(Participant, TotalSizeOfPreparedWritesIsLimited) {
  Groups groups;
  const auto prepare = [&groups](std::uint64_t txn) {
    Step step{.txns = {OpId{txn}}, .groups = {GroupId{2}}};
    for (std::uint64_t i = 0; i < 40; ++i) {
      step.part.ops.push_back({.kind = Op::Kind::kPutPart,
                               .key = std::to_string(100 * txn + i),
                               .value = "x",
                               .number = kMaxValueBytes - 1});
    }
    return groups.Do(GroupId{2}, step).vote;
  };
  EXPECT_EQ(prepare(1), Vote::kYes);
  EXPECT_EQ(prepare(2), Vote::kLocked);
  groups.Do(GroupId{2}, {.kind = Step::Kind::kDecide, .txns = {OpId{1}}});
  EXPECT_EQ(prepare(3), Vote::kYes);
}

TEST(SnapshotReadLock, IsInvalidIfAnotherPartyReleasedIt) {
  Groups groups;
  Pin pin = groups.ProbedPin();
  groups.Serve(&pin);
  groups.Do(GroupId{3},
            {.kind = Step::Kind::kDecide, .txns = {OpId{1}}, .commit = true});
  pin.Release();
  groups.Serve(&pin);
  EXPECT_EQ(pin.state(), State::kBroken);
}

TEST(SnapshotReadLock, LeaksNoLockIfCancelledEarly) {
  Groups groups;
  Pin pin = groups.ProbedPin();
  const auto late = pin.TakeSteps();
  pin.Release();
  groups.Serve(&pin);
  for (const auto& [group, step] : late) groups.Do(group, step);
  EXPECT_TRUE(groups.participants[GroupId{2}].locks().empty());
}

TEST(SnapshotReadLock, SurvivesARestartOfTheGroup) {
  TxnRecord record{.groups = {GroupId{2}}, .reads_all_keys = true};
  std::string bytes;
  EncodeTxnRecord(record, &bytes);
  TxnRecord read;
  ASSERT_TRUE(DecodeTxnRecord(bytes, &read));
  EXPECT_EQ(read, record);
  Participant participant;
  participant.Load(OpId{1}, std::move(read));
  EXPECT_FALSE(participant.locks().MayWrite("k"));
}

}  // namespace
}  // namespace wringer::txn
