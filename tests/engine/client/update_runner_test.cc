// Transactions of clients on groups that are only maps and a
// txn::Participant each. The test decides when a group executes what it was
// asked, and what becomes of the answer.
#include "engine/client/update_runner.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/client/batches.h"
#include "engine/txn/participant.h"
#include "tests/engine/test_node.h"

namespace wringer::client {
namespace {

using txn::Isolation;
using txn::Version;
using wire::Outcome;

constexpr GroupId kLow{2};   // a to l
constexpr GroupId kHigh{3};  // m to z

txn::Op Put(const std::string& key, const std::string& value) {
  return {.kind = txn::Op::Kind::kPut, .key = key, .value = value};
}

struct Group {
  txn::StepResult Do(const txn::Step& step) {
    txn::Participant::Changes changes;
    const auto read = [this](Slice key) -> absl::StatusOr<Version> {
      return data[std::string(key)];
    };
    txn::StepResult result = *participant.Execute(step, read, &changes);
    for (const txn::BufferedWrite& written : changes.writes) {
      data[written.key] = written.version;
    }
    participant.Commit(std::move(changes));
    return result;
  }
  txn::Participant participant;
  std::map<std::string, Version> data;
};

class Groups final : public GroupAccess {
 public:
  struct Asked {
    GroupId group;
    Operation operation;
  };

  const shard::Table& Table() override { return table; }
  void SubmitTo(GroupId group, Operation operation) override {
    operation.addressed_to_group = true;
    asked.push_back({group, std::move(operation)});
  }
  Asked Take() {
    WR_CHECK(!asked.empty());
    Asked next = std::move(asked.front());
    asked.pop_front();
    return next;
  }
  // Executes what the group was asked.
  Completion Execute(const Asked& next) {
    Group& group = at[next.group];
    Completion done = Unknown(next);
    done.op_outcome = OpOutcome::kOk;
    done.node = NodeId{1};
    std::string* answer = &done.reply.value;
    if (next.operation.kind == wire::OpKind::kTxn) {
      txn::Step step;
      EXPECT_TRUE(txn::DecodeStep(next.operation.value, &step).ok());
      txn::EncodeStepResult(group.Do(step), answer);
    } else if (next.operation.kind == wire::OpKind::kRead) {
      txn::MultiRead read;
      EXPECT_TRUE(txn::DecodeMultiRead(next.operation.value, &read).ok());
      txn::MultiReadResult result;
      for (const std::string& key : read.keys) {
        const Version& version = group.data[key];
        result.items.push_back({.found = version.value.has_value(),
                                .tag = version.tag,
                                .value = version.value.value_or("")});
      }
      txn::EncodeMultiReadResult(result, answer);
    } else {
      txn::Batch batch;
      EXPECT_TRUE(txn::DecodeBatch(next.operation.value, &batch).ok());
      const auto result = txn::Execute(
          batch,
          [&](Slice key) -> absl::StatusOr<Version> {
            return group.data[std::string(key)];
          },
          [&](Slice key, const Version& version) {
            group.data[std::string(key)] = version;
          });
      txn::EncodeBatchResult(*result, answer);
    }
    return done;
  }
  static Completion Unknown(const Asked& next) {
    Completion done;
    done.op = next.operation.op;
    done.reason = Outcome::kUnavailable;
    done.operation = next.operation;
    return done;
  }
  static Completion Refused(const Asked& next, Outcome reason) {
    Completion done = Unknown(next);
    done.op_outcome = OpOutcome::kFailed;
    done.reason = reason;
    return done;
  }
  std::string Value(const std::string& key) {
    return at[table.Find(key).group].data[key].value.value_or("none");
  }

  shard::Table table{{"m"}};
  std::map<GroupId, Group> at;
  std::deque<Asked> asked;
};

class UpdatesTest : public ::testing::Test {
 protected:
  UpdatesTest() : node_(nullptr) { Restart(Isolation::kSerializable); }

  void Restart(Isolation isolation) {
    first_txn_ = OpId{first_txn_.value() + 1000000};
    updates_ = std::make_unique<UpdateRunner>(
        UpdateOptions{.txn = {.write_level = {},
                              .vote_level = {},
                              .txn_id_base = first_txn_},
                      .isolation = isolation,
                      .read_level = {}},
        node_.env(), &groups_);
  }
  // Executes all that the groups are asked, for a while.
  void Work(Nanos d = kSecond) {
    for (Nanos t = 0; t < d; t += kMillisecond) {
      while (!groups_.asked.empty()) {
        updates_->HandleCompletion(groups_.Execute(groups_.Take()));
      }
      node_.Wait(kMillisecond);
    }
  }
  // The clock of a world without events stands still.
  void Idle(Nanos d) {
    node_.Run([this, d] { node_.env()->fibers->Sleep(d); }, d);
  }
  void Execute(txn::Batch batch) {
    const OpId op{++last_op_};
    for (txn::Op& one : batch.ops) one.op = op;
    updates_->transactions().Execute(
        op, std::move(batch),
        [this](TxnResult result) { done_.push_back(std::move(result)); });
  }
  // Reads the keys, and writes `key` with the sum of their lengths and one.
  void Count(const std::vector<std::string>& keys, const std::string& key) {
    updates_->Run(
        OpId{++last_op_}, keys,
        [key](const std::vector<Version>& read) {
          std::string all = "x";
          for (const Version& one : read) all += one.value.value_or("");
          return std::vector<txn::Op>{Put(key, all)};
        },
        [this](UpdateResult result) { updated_.push_back(std::move(result)); });
  }
  void ExpectNothingLeft() {
    EXPECT_EQ(updates_->transactions().open_transactions(), 0u);
    for (const auto& [id, group] : groups_.at) {
      EXPECT_TRUE(group.participant.locks().empty());
      EXPECT_TRUE(group.participant.empty());
    }
  }

  fakes::TestNode node_;
  Groups groups_;
  OpId first_txn_{1000000};
  std::unique_ptr<UpdateRunner> updates_;
  std::vector<TxnResult> done_;
  std::vector<UpdateResult> updated_;
  std::uint64_t last_op_ = 0;
};

TEST_F(UpdatesTest, SingleGroupTransactionUsesOneLogEntry) {
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("b", "2")}});
  ASSERT_EQ(groups_.asked.size(), 1u);
  EXPECT_EQ(groups_.asked[0].operation.kind, wire::OpKind::kBatch);
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(groups_.Value("b"), "2");
}

TEST_F(UpdatesTest, RetriedTransactionLocksItsKeysAndKeepsItsPriority) {
  Count({"a"}, "a");
  std::vector<txn::LockRequest> locks;
  for (std::uint64_t attempt = 1; attempt <= 3; ++attempt) {
    const Groups::Asked read = groups_.Take();
    const auto lock = txn::FindLockRequest(read.operation.value);
    ASSERT_EQ(lock.has_value(), attempt > 1);
    if (lock) locks.push_back(*lock);
    updates_->HandleCompletion(groups_.Execute(read));
    if (attempt < 3) groups_.at[kLow].data["a"].tag = OpId{90 + attempt};
    updates_->HandleCompletion(groups_.Execute(groups_.Take()));
    Idle(kMillisecond);
  }
  EXPECT_EQ(locks[0].age, locks[1].age);
  EXPECT_LT(locks[0].txn, locks[1].txn);
  ASSERT_EQ(updated_.size(), 1u);
  EXPECT_EQ(updated_[0].op_outcome, OpOutcome::kOk);
  EXPECT_TRUE(groups_.asked.empty()) << "the commit has released the lock";
}

TEST_F(UpdatesTest, OnlyPreparesThatHoldLocksGetHighPriority) {
  Count({"a", "z"}, "a");
  groups_.at[kLow].data["a"].tag = OpId{90};
  for (int i = 0; i < 2; ++i)
    updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  groups_.at[kLow].data["a"].tag = OpId{91};
  std::vector<bool> urgent;
  while (!groups_.asked.empty()) {
    const Groups::Asked next = groups_.Take();
    if (next.operation.kind == wire::OpKind::kTxn &&
        next.operation.value.starts_with(char(txn::Step::Kind::kPrepare))) {
      urgent.push_back(next.operation.urgent);
    }
    updates_->HandleCompletion(groups_.Execute(next));
    Idle(kMillisecond);
  }
  EXPECT_EQ(urgent, (std::vector<bool>{false, false, true, true}));
}

TEST_F(UpdatesTest, SnapshotQueryTimesOutWhileWaitingForLocks) {
  query::Query all;
  all.snapshot = true;
  QueryRunner runner(all, {.level = {}}, node_.env(), &groups_);
  absl::Status status;
  Idle(kMillisecond);
  runner.Start(OpId{1},
               [&status](const absl::StatusOr<query::QueryResult>& answer,
                         wire::ReadLevel) { status = answer.status(); });
  const Groups::Asked probe = groups_.Take();
  EXPECT_TRUE(probe.operation.may_wait_for_locks);
  EXPECT_EQ(probe.operation.submitted_at, node_.env()->clock->Monotonic());
  Completion refused = Groups::Refused(probe, Outcome::kLocked);
  runner.OnCompleted(refused);
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
  EXPECT_TRUE(runner.hit_locks());
}

TEST_F(UpdatesTest, AnUpdateThatGivesUpUnlocksItsKeys) {
  Count({"a"}, "a");
  updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  groups_.at[kLow].data["a"].tag = OpId{99};
  updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  Idle(kMillisecond);
  updates_->HandleCompletion(Groups::Refused(groups_.Take(), Outcome::kLocked));
  ASSERT_EQ(updated_.size(), 1u);
  EXPECT_EQ(updated_[0].reason, Outcome::kLocked);
  const auto lock = txn::FindLockRequest(groups_.Take().operation.value);
  ASSERT_TRUE(lock.has_value());
  EXPECT_EQ(lock->kind, txn::LockRequest::Kind::kUnlock);
}

TEST_F(UpdatesTest, UpdatesToAnUnresponsiveGroupDoNotBlockOtherUpdates) {
  for (int i = 0; i < 4; ++i) Count({"z"}, "z");
  groups_.asked.clear();
  Idle(kSecond);
  Count({"b"}, "b");
  Work();
  EXPECT_EQ(groups_.Value("b"), "x");
}

TEST_F(UpdatesTest, ResultsComeInTheOrderOfTheBatch) {
  groups_.at[kLow].data["a"].value = "low";
  groups_.at[kHigh].data["z"].value = "high";
  Execute({.expects = {},
           .ops = {{.key = "z"}, {.key = "a"}, Put("y", "1"), {.key = "y"}}});
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].group_count, 2u);
  const auto& results = done_[0].batch.results;
  ASSERT_EQ(results.size(), 4u);
  EXPECT_EQ(results[0].value, "high");
  EXPECT_EQ(results[1].value, "low");
  EXPECT_EQ(results[3].value, "1");
  ExpectNothingLeft();
}

TEST_F(UpdatesTest, FailedPreconditionAbortsTheTransactionInAllGroups) {
  Execute({.expects = {{.kind = txn::Expect::Kind::kAbsent, .key = "z"},
                       {.kind = txn::Expect::Kind::kPresent, .key = "a"}},
           .ops = {Put("b", "1"), Put("y", "1")}});
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(done_[0].batch.failed_expect_index, 1u);
  EXPECT_EQ(groups_.Value("b"), "none");
  EXPECT_EQ(groups_.Value("y"), "none");
  ExpectNothingLeft();
}

TEST_F(UpdatesTest, TransactionIsRetriedAfterALockConflict) {
  const txn::Step other{.txns = {OpId{7}},
                        .groups = {kLow, kHigh},
                        .part = {.expects = {}, .ops = {Put("a", "other")}}};
  groups_.at[kLow].Do(other);
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("z", "1")}});
  Work(100 * kMillisecond);
  EXPECT_TRUE(done_.empty());
  EXPECT_EQ(groups_.Value("z"), "none");
  groups_.at[kLow].Do(
      {.kind = txn::Step::Kind::kDecide, .txns = {OpId{7}}, .commit = true});
  EXPECT_EQ(groups_.Value("a"), "other");
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_GT(done_[0].attempts, 1u);
  EXPECT_EQ(groups_.Value("a"), "1");
}

// The leader does this if one of the keys is reserved for a waiting write.
TEST_F(UpdatesTest, VoteBeforePrepareCausesARetryAndLeaksNoState) {
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("z", "1")}});
  groups_.at[kLow].Do({.kind = txn::Step::Kind::kVote,
                       .txns = {groups_.asked.front().operation.op}});
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(done_[0].attempts, 2u);
  ExpectNothingLeft();
}

TEST_F(UpdatesTest, TransactionFailsWithoutEffectIfALockIsNeverReleased) {
  groups_.at[kLow].Do({.txns = {OpId{7}},
                       .groups = {kLow, kHigh},
                       .part = {.expects = {}, .ops = {Put("a", "other")}}});
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("z", "1")}});
  Work(5 * kSecond);
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kFailed);
  EXPECT_EQ(done_[0].reason, Outcome::kLocked);
  EXPECT_EQ(groups_.Value("z"), "none");
  EXPECT_TRUE(groups_.at[kHigh].participant.locks().empty());
}

// Groups that have too much to do must not get more for it.
TEST_F(UpdatesTest, UnansweredRequestsAreRetriedWithBackoff) {
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("z", "1")}});
  for (int vote = 0; vote < 2; ++vote) {
    updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  }
  const auto asked_in = [this](Nanos d) {
    int asked = 0;
    for (Nanos t = 0; t < d; t += kMillisecond) {
      for (; !groups_.asked.empty(); ++asked) {
        updates_->HandleCompletion(Groups::Unknown(groups_.Take()));
      }
      node_.Wait(kMillisecond);
    }
    return asked;
  };
  EXPECT_GT(asked_in(kSecond), 4);
  asked_in(10 * kSecond);
  const int late = asked_in(20 * kSecond);
  EXPECT_GT(late, 0);
  EXPECT_LT(late, 40);
  // As soon as the groups answer, the transaction ends everywhere.
  Work(6 * kSecond);
  ExpectNothingLeft();
}

// The client cannot know the vote, and says so; but all groups end alike.
TEST_F(UpdatesTest, LostPrepareResponseMakesTheOutcomeUnknown) {
  for (const bool executed : {false, true}) {
    done_.clear();
    Execute({.expects = {}, .ops = {Put("a", "new"), Put("z", "new")}});
    updates_->HandleCompletion(groups_.Execute(groups_.Take()));
    const Groups::Asked lost = groups_.Take();
    if (executed) groups_.Execute(lost);
    updates_->HandleCompletion(Groups::Unknown(lost));
    ASSERT_EQ(done_.size(), 1u);
    EXPECT_EQ(done_[0].op_outcome, OpOutcome::kUnknown);
    groups_.asked.clear();  // and the client dies

    Restart(Isolation::kSerializable);
    bool ended = false;
    updates_->transactions().ResolveOrphan(lost.operation.op, {kLow, kHigh},
                                           /*committed=*/false,
                                           [&] { ended = true; });
    Work();
    EXPECT_TRUE(ended);
    EXPECT_EQ(groups_.Value("a"), executed ? "new" : "none");
    EXPECT_EQ(groups_.Value("z"), executed ? "new" : "none");
    // The part that comes too late changes nothing.
    if (!executed) groups_.Execute(lost);
    EXPECT_EQ(groups_.Value("z"), executed ? "new" : "none");
    EXPECT_TRUE(groups_.at[kHigh].participant.locks().empty());
  }
}

TEST_F(UpdatesTest, TheClientReleasesTheLocksAfterLosingItsSession) {
  for (const bool executed : {false, true}) {
    Execute({.expects = {}, .ops = {Put("a", "new"), Put("z", "new")}});
    updates_->HandleCompletion(groups_.Execute(groups_.Take()));
    const Groups::Asked lost = groups_.Take();
    if (executed) groups_.Execute(lost);
    Completion unknown = Groups::Unknown(lost);
    unknown.reason = Outcome::kSessionUnknown;
    updates_->HandleCompletion(unknown);
    Work();
    EXPECT_EQ(done_.back().op_outcome, OpOutcome::kUnknown);
    EXPECT_EQ(updates_->transactions().open_transactions(), 0u);
    EXPECT_TRUE(groups_.at[kLow].participant.locks().empty());
    EXPECT_EQ(groups_.Value("a"), executed ? "new" : "none");
    EXPECT_EQ(groups_.Value("z"), executed ? "new" : "none");
  }
}

// A group of an older format refuses the part. That proves nothing about an
// earlier attempt without a response.
TEST_F(UpdatesTest, LocksAreReleasedIfAParticipantRejectsTheFormat) {
  Execute({.expects = {}, .ops = {Put("a", "new"), Put("z", "new")}});
  updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  Completion unknown = Groups::Unknown(groups_.Take());
  unknown.reason = Outcome::kUnsupported;
  updates_->HandleCompletion(unknown);
  Work();
  EXPECT_TRUE(groups_.at[kLow].participant.locks().empty());
  EXPECT_EQ(groups_.Value("a"), "none");
}

TEST_F(UpdatesTest, TransactionIsReroutedAfterAShardMove) {
  Execute({.expects = {}, .ops = {Put("a", "1"), Put("z", "1")}});
  groups_.table.Assign("z", GroupId{4}, ShardEpoch{1});
  updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  updates_->HandleCompletion(
      Groups::Refused(groups_.Take(), Outcome::kWrongShard));
  EXPECT_TRUE(done_.empty());
  Work();
  ASSERT_EQ(done_.size(), 1u);
  EXPECT_EQ(done_[0].op_outcome, OpOutcome::kOk);
  EXPECT_EQ(groups_.at[GroupId{4}].data["z"].value, "1");
  EXPECT_FALSE(groups_.at[kHigh].data.contains("z"));
  ExpectNothingLeft();
}

struct Anomaly {
  Isolation isolation;
  bool loses_updates;
  bool skews_writes;
};

class IsolationTest : public UpdatesTest,
                      public ::testing::WithParamInterface<Anomaly> {
 protected:
  IsolationTest() { Restart(GetParam().isolation); }
};

TEST_P(IsolationTest, LostUpdateOccursOnlyIfTheLevelAllowsIt) {
  Count({"a"}, "a");
  Count({"a"}, "a");
  Work();
  ASSERT_EQ(updated_.size(), 2u);
  EXPECT_EQ(groups_.Value("a"), GetParam().loses_updates ? "x" : "xx");
  const bool anew = updated_[0].attempts + updated_[1].attempts > 2;
  EXPECT_EQ(anew, !GetParam().loses_updates);
}

TEST_P(IsolationTest, WriteSkewOccursOnlyIfTheLevelAllowsIt) {
  Count({"a", "z"}, "a");
  Count({"a", "z"}, "z");
  Work();
  ASSERT_EQ(updated_.size(), 2u);
  const bool neither_saw_the_other =
      groups_.Value("a") == "x" && groups_.Value("z") == "x";
  EXPECT_EQ(neither_saw_the_other, GetParam().skews_writes);
  ExpectNothingLeft();
}

// Another writes both keys while they are read.
TEST_P(IsolationTest, ReadSkewOccursOnlyUnderReadCommitted) {
  updates_->Run(
      OpId{++last_op_}, {"a", "z"},
      [](const std::vector<Version>&) { return std::vector<txn::Op>(); },
      [this](UpdateResult result) { updated_.push_back(std::move(result)); });
  updates_->HandleCompletion(groups_.Execute(groups_.Take()));
  groups_.at[kLow].data["a"] = {.tag = OpId{99}, .value = "new"};
  groups_.at[kHigh].data["z"] = {.tag = OpId{99}, .value = "new"};
  Work();
  ASSERT_EQ(updated_.size(), 1u);
  EXPECT_EQ(updated_[0].op_outcome, OpOutcome::kOk);
  ASSERT_EQ(updated_[0].read_versions.size(), 2u);
  const bool one_moment =
      updated_[0].read_versions[0].tag == updated_[0].read_versions[1].tag;
  EXPECT_EQ(one_moment, GetParam().isolation != Isolation::kReadCommitted);
}

TEST_P(IsolationTest, UpdateReportsTheVersionsItOverwrote) {
  groups_.at[kHigh].data["z"] = {.tag = OpId{42}, .value = "old"};
  Count({"a", "z"}, "z");
  Work();
  ASSERT_EQ(updated_.size(), 1u);
  EXPECT_EQ(updated_[0].replaced_tags, std::vector<OpId>{OpId{42}});
  EXPECT_EQ(groups_.Value("z"), "xold");
}

INSTANTIATE_TEST_SUITE_P(
    Levels, IsolationTest,
    ::testing::Values(Anomaly{Isolation::kSerializable, false, false},
                      Anomaly{Isolation::kSnapshot, false, true},
                      Anomaly{Isolation::kReadCommitted, true, true}),
    [](const auto& one) {
      return "level" + std::to_string(int(one.param.isolation));
    });

}  // namespace
}  // namespace wringer::client
