#include "engine/txn/participant.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "engine/txn/coordinator.h"

namespace wringer::txn {
namespace {

using Vote = StepResult::Vote;

Op Put(const std::string& key, const std::string& value) {
  return {.kind = Op::Kind::kPut, .op = OpId{1}, .key = key, .value = value};
}

struct Group {
  StepResult Do(const Step& step) {
    Participant::Changes changes;
    const absl::StatusOr<StepResult> result = participant.Execute(
        step,
        [this](Slice key) -> absl::StatusOr<Version> {
          return data[std::string(key)];
        },
        &changes);
    for (const BufferedWrite& written : changes.writes) {
      data[written.key] = written.version;
    }
    participant.Commit(std::move(changes));
    return *result;
  }
  StepResult Prepare(std::uint64_t txn, Batch part) {
    return Do({.txns = {OpId{txn}},
               .groups = {GroupId{2}, GroupId{3}},
               .part = std::move(part)});
  }
  Vote Decide(std::uint64_t txn, bool commit) {
    return Do({.kind = Step::Kind::kDecide,
               .txns = {OpId{txn}},
               .commit = commit})
        .vote;
  }
  Participant participant;
  std::map<std::string, Version> data;
};

TEST(Participant, AppliesWritesOnlyAfterTheCommitDecision) {
  Group group;
  EXPECT_EQ(group.Prepare(5, {.expects = {}, .ops = {Put("a", "1")}}).vote,
            Vote::kYes);
  EXPECT_FALSE(group.data["a"].value.has_value());
  EXPECT_FALSE(group.participant.locks().MayRead("a"));
  group.Decide(5, /*commit=*/true);
  EXPECT_EQ(group.data["a"].value, "1");
  EXPECT_TRUE(group.participant.locks().empty());
}

TEST(Participant, ReadLocksAreSharedAndWriteLocksAreExclusive) {
  Group group;
  const Batch reads{.expects = {{.kind = Expect::Kind::kAbsent, .key = "a"}},
                    .ops = {}};
  EXPECT_EQ(group.Prepare(5, reads).vote, Vote::kYes);
  EXPECT_EQ(group.Prepare(6, reads).vote, Vote::kYes);
  const Batch writes{.expects = {}, .ops = {Put("a", "1")}};
  EXPECT_EQ(group.Prepare(7, writes).vote, Vote::kLocked);
  group.Decide(5, /*commit=*/false);
  EXPECT_EQ(group.Prepare(8, writes).vote, Vote::kLocked);
  group.Decide(6, /*commit=*/true);
  EXPECT_EQ(group.Prepare(9, writes).vote, Vote::kYes);
  EXPECT_EQ(group.Prepare(10, reads).vote, Vote::kLocked);
}

TEST(Participant, FailedPreconditionVotesNoAndKeepsNoState) {
  Group group;
  const StepResult result = group.Prepare(
      5, {.expects = {{.kind = Expect::Kind::kPresent, .key = "a"}},
          .ops = {Put("b", "1")}});
  EXPECT_EQ(result.vote, Vote::kNo);
  EXPECT_EQ(result.result.failed_expect_index, 0u);
  EXPECT_TRUE(group.participant.empty());
}

TEST(Participant, RepeatedOrLateDecisionHasNoEffect) {
  Group group;
  group.Prepare(5, {.expects = {}, .ops = {Put("a", "1")}});
  EXPECT_EQ(group.Decide(5, /*commit=*/true), Vote::kYes);
  EXPECT_EQ(group.Decide(5, /*commit=*/true), Vote::kNo);
  group.Do({.kind = Step::Kind::kForget, .txns = {OpId{5}}});
  // A leader that has learned too little may still order this.
  EXPECT_EQ(group.Decide(5, /*commit=*/false), Vote::kNo);
  EXPECT_EQ(group.data["a"].value, "1");
}

TEST(Participant, RejectsAPrepareThatArrivesAfterVotingNo) {
  Group group;
  const Step vote{.kind = Step::Kind::kVote, .txns = {OpId{5}}};
  EXPECT_EQ(group.Do(vote).vote, Vote::kNo);
  EXPECT_EQ(group.Prepare(5, {.expects = {}, .ops = {Put("a", "1")}}).vote,
            Vote::kNo);
  EXPECT_TRUE(group.participant.locks().empty());
}

TEST(Participant, ForgetsOnlyDecidedTransactions) {
  Group group;
  group.Prepare(5, {.expects = {}, .ops = {Put("a", "1")}});
  const Step forget{.kind = Step::Kind::kForget, .txns = {OpId{5}, OpId{6}}};
  group.Do(forget);
  EXPECT_FALSE(group.participant.empty());
  group.Decide(5, /*commit=*/true);
  group.Do(forget);
  EXPECT_TRUE(group.participant.empty());
}

TEST(Participant, RecordsAndMessagesRoundTrip) {
  const TxnRecord record{.state = TxnRecord::State::kPrepared,
                         .groups = {GroupId{2}, GroupId{9}},
                         .writes = {{"a", {.tag = OpId{7}, .value = "x"}},
                                    {"b", {.tag = OpId{7}}}},
                         .reads = {"c"}};
  std::string bytes;
  EncodeTxnRecord(record, &bytes);
  TxnRecord again;
  ASSERT_TRUE(DecodeTxnRecord(bytes, &again));
  EXPECT_EQ(again, record);
  EXPECT_FALSE(DecodeTxnRecord(Slice(bytes).substr(1), &again));

  const Step step{.txns = {OpId{5}},
                  .groups = {GroupId{2}, GroupId{3}},
                  .part = {.expects = {}, .ops = {Put("a", "1")}}};
  bytes.clear();
  EncodeStep(step, &bytes);
  Step decoded;
  ASSERT_TRUE(DecodeStep(bytes, &decoded).ok());
  EXPECT_EQ(decoded, step);
  bytes.push_back('x');
  EXPECT_FALSE(DecodeStep(bytes, &decoded).ok());
}

TEST(Coordinator, OutcomeIsUnknownIfAParticipantDoesNotRespond) {
  Coordinator::Parts parts;
  parts[GroupId{2}].ops = {Put("a", "1")};
  parts[GroupId{3}].ops = {Put("b", "1")};
  Coordinator transaction(OpId{5}, parts);
  EXPECT_EQ(transaction.TakeRequests().size(), 2u);
  transaction.OnResponse(GroupId{2}, Coordinator::OpOutcome::kAnswered, {});
  transaction.OnResponse(GroupId{3}, Coordinator::OpOutcome::kUnknown, {});
  EXPECT_EQ(transaction.outcome(), Coordinator::Outcome::kUnknown);
  EXPECT_TRUE(transaction.TakeRequests().empty());
}

// Such a group keeps the locks of its part until it learns the decision.
TEST(Coordinator, SendsTheDecisionToAParticipantWhoseVoteWasLost) {
  for (const bool lost_first : {true, false}) {
    auto ending = Coordinator::ForRecovery(OpId{5}, {GroupId{2}, GroupId{3}},
                                           /*committed=*/false);
    EXPECT_EQ(ending.TakeRequests().size(), 2u);
    const auto lose = [&] {
      ending.OnResponse(GroupId{3}, Coordinator::OpOutcome::kUnknown, {});
    };
    if (lost_first) lose();
    ending.OnResponse(GroupId{2}, Coordinator::OpOutcome::kAnswered,
                      {.vote = Vote::kNo});
    if (!lost_first) lose();
    EXPECT_FALSE(ending.done());
    const auto questions = ending.TakeRequests();
    ASSERT_EQ(questions.size(), 1u);
    EXPECT_EQ(questions[0].group, GroupId{3});
    EXPECT_EQ(questions[0].step.kind, Step::Kind::kDecide);
    ending.OnResponse(GroupId{3}, Coordinator::OpOutcome::kAnswered, {});
    EXPECT_TRUE(ending.done());
  }
}

TEST(Coordinator, AbortsIfAParticipantRejectsThePrepare) {
  Coordinator::Parts parts;
  parts[GroupId{2}].ops = {Put("a", "1")};
  parts[GroupId{3}].ops = {Put("b", "1")};
  Coordinator transaction(OpId{5}, parts);
  transaction.TakeRequests();
  transaction.OnResponse(GroupId{2}, Coordinator::OpOutcome::kAnswered, {});
  transaction.OnResponse(GroupId{3}, Coordinator::OpOutcome::kRefused, {});
  EXPECT_EQ(transaction.outcome(), Coordinator::Outcome::kAborted);
  const auto questions = transaction.TakeRequests();
  ASSERT_EQ(questions.size(), 1u);  // only the group that has locks
  EXPECT_EQ(questions[0].group, GroupId{2});
  EXPECT_FALSE(questions[0].step.commit);
}

}  // namespace
}  // namespace wringer::txn
