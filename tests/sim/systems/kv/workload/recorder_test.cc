// What the history records about an operation.
#include "sim/systems/kv/workload/recorder.h"

#include "engine/base/hash.h"
#include "engine/client/batches.h"
#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

class RecordingListener : public WorkloadListener {
 public:
  void OnWriteAcked(NodeId by) override { acked.push_back(by); }
  std::vector<NodeId> acked;
};

struct Bench {
  Bench() : world({.seed = 1}), recorder(&world, &history, &listener) {}

  void Call(std::uint64_t id, wire::OpKind kind, std::string value = "",
            std::uint64_t expected = 0) {
    PlannedOp op;
    op.id = OpId(id);
    op.kind = kind;
    op.key = "k0";
    op.value = std::move(value);
    op.expected_tag = OpId(expected);
    client::Operation operation;
    operation.read_level = {wire::ReadLevelKind::kStrong, 0};
    operation.write_level = {wire::WriteLevelKind::kCopies, 2};
    operation.kind = kind;
    operations[id] = operation;
    recorder.RecordCall(3, op, operation);
  }
  client::Completion Reply(std::uint64_t id) {
    client::Completion c;
    c.op = OpId(id);
    c.operation = operations[id];
    c.op_outcome = client::OpOutcome::kOk;
    c.node = NodeId(2);
    c.attempts = 2;
    c.reply.found = true;
    c.reply.tag = OpId(id);
    c.reply.position = {Term(4), LogIndex(17)};
    c.reply.write_level = {wire::WriteLevelKind::kLocal, 0};
    c.reply.read_level = {wire::ReadLevelKind::kStrong, 0};
    return c;
  }

  std::map<std::uint64_t, client::Operation> operations;
  World world;
  reports::History history;
  RecordingListener listener;
  Recorder recorder;
};

TEST(HistoryRecorder, RecordsValueAndLogPositionOfARead) {
  Bench b;
  b.Call(5, wire::OpKind::kGet);
  client::Completion c = b.Reply(5);
  c.reply.tag = OpId(3);
  c.reply.value = "v3:";
  b.recorder.RecordReturn(c);
  const reports::Operation& op = b.history.op(0);
  EXPECT_EQ(op.outcome, reports::Outcome::kOk);
  EXPECT_EQ(op.observed_tag, 3u);
  EXPECT_EQ(op.observed_digest, Hash64("v3:"));
  EXPECT_EQ(op.read_delivered, reports::ReadLevel::kStrong);
  EXPECT_EQ(op.log_position.index, 17u);
  EXPECT_EQ(op.log_position.index_in_entry,
            reports::ReportedLogPosition::kEndOfEntry);
  EXPECT_EQ(op.attempts, 2);
  EXPECT_EQ(b.history.name(op.node), "n2");
  EXPECT_TRUE(b.listener.acked.empty());
}

TEST(HistoryRecorder, RecordsRequestedAndDeliveredWriteLevel) {
  Bench b;
  b.Call(5, wire::OpKind::kPut, "v5:");
  b.recorder.RecordReturn(b.Reply(5));
  const reports::Operation& op = b.history.op(0);
  EXPECT_EQ(op.write_requested, reports::WriteLevel::kCopies);
  EXPECT_EQ(op.copies_requested, 2);
  EXPECT_EQ(op.write_delivered, reports::WriteLevel::kLocal);
  EXPECT_EQ(op.written_digest, Hash64("v5:"));
  EXPECT_EQ(op.log_position.index_in_entry, 0u);
  EXPECT_TRUE(op.WriteAcknowledged());
  EXPECT_EQ(b.listener.acked, std::vector<NodeId>{NodeId(2)});
}

TEST(HistoryRecorder, SuccessfulCasObservesTheExpectedVersion) {
  Bench b;
  b.Call(5, wire::OpKind::kCas, "v5:", 3);
  client::Completion c = b.Reply(5);
  c.reply.cas_applied = true;
  b.recorder.RecordReturn(c);
  const reports::Operation& op = b.history.op(0);
  EXPECT_TRUE(op.cas_succeeded);
  EXPECT_EQ(op.observed_tag, 3u);
  EXPECT_TRUE(op.WriteAcknowledged());
}

TEST(HistoryRecorder, FailedCasObservesTheCurrentVersion) {
  Bench b;
  b.Call(5, wire::OpKind::kCas, "v5:", 3);
  client::Completion c = b.Reply(5);
  c.reply.tag = OpId(4);
  c.reply.value = "v4:";
  b.recorder.RecordReturn(c);
  const reports::Operation& op = b.history.op(0);
  EXPECT_TRUE(op.ObservesVersion());
  EXPECT_EQ(op.observed_tag, 4u);
  EXPECT_EQ(op.log_position.index_in_entry,
            reports::ReportedLogPosition::kEndOfEntry);
  EXPECT_TRUE(b.listener.acked.empty());
}

TEST(HistoryRecorder, DistinguishesUnknownOutcomeFromDefiniteFailure) {
  Bench b;
  b.Call(5, wire::OpKind::kPut, "v5:");
  b.Call(6, wire::OpKind::kPut, "v6:");
  client::Completion unknown = b.Reply(5);
  unknown.op_outcome = client::OpOutcome::kUnknown;
  unknown.reason = wire::Outcome::kUnknown;
  b.recorder.RecordReturn(unknown);
  client::Completion failed = b.Reply(6);
  failed.op_outcome = client::OpOutcome::kFailed;
  failed.reason = wire::Outcome::kNotLeader;
  b.recorder.RecordReturn(failed);
  EXPECT_EQ(b.history.op(0).outcome, reports::Outcome::kUnknown);
  EXPECT_EQ(b.history.op(0).return_seq, reports::kNeverSeq);
  EXPECT_EQ(b.history.op(1).outcome, reports::Outcome::kFail);
  EXPECT_EQ(b.history.name(b.history.op(1).error), "not leader");
  EXPECT_EQ(b.recorder.open_call_count(), 0u);
}

TEST(HistoryRecorder, InvocationsAndResponsesAreTotallyOrdered) {
  Bench b;
  b.Call(1, wire::OpKind::kPut, "v1:");
  b.Call(2, wire::OpKind::kPut, "v2:");
  b.recorder.RecordReturn(b.Reply(2));
  b.recorder.RecordReturn(b.Reply(1));
  EXPECT_LT(b.history.op(0).call_seq, b.history.op(1).call_seq);
  EXPECT_LT(b.history.op(1).call_seq, b.history.op(1).return_seq);
  EXPECT_LT(b.history.op(1).return_seq, b.history.op(0).return_seq);
}

// In entry 17, the last purged tombstone of every key is that of operation 3.
struct PurgingBench : Bench {
  PurgingBench() {
    recorder.set_purged_version([](GroupId, LogPosition at, Slice) {
      return OpId(at.index == LogIndex(17) ? 3 : 0);
    });
  }
  const reports::Operation& Absent(std::uint64_t id, OpId tag,
                                   OpId expected = {}) {
    client::Completion c = Reply(id);
    c.group = kFirstDataGroup;
    c.operation.expected_tag = expected;
    c.reply.found = false;
    c.reply.tag = tag;
    recorder.RecordReturn(c);
    return history.ops().back();
  }
};

const OpId kAbsent = wire::AbsentTag(LogIndex(9));

TEST(HistoryRecorder, AbsentKeyHasTheVersionOfItsPurgedTombstone) {
  PurgingBench b;
  b.Call(5, wire::OpKind::kGet);
  const reports::Operation& read = b.Absent(5, kAbsent);
  EXPECT_EQ(read.observed_tag, 3u);
  EXPECT_TRUE(read.tag_known);
  b.Call(6, wire::OpKind::kCas, "v", kAbsent.value());
  EXPECT_EQ(b.history.ops().back().expected_tag, 3u);
}

TEST(HistoryRecorder, UnpurgedTombstoneKeepsItsVersion) {
  PurgingBench b;
  b.Call(5, wire::OpKind::kGet);
  EXPECT_EQ(b.Absent(5, OpId(4)).observed_tag, 4u);
  EXPECT_FALSE(IsAbsentTag(wire::ExpiredTag(OpId(std::uint64_t{1} << 61))));
}

TEST(HistoryRecorder, CasFailedByTombstonePurgeIsRecordedAsARead) {
  PurgingBench b;
  b.Call(5, wire::OpKind::kCas, "v", 3);
  const reports::Operation& refused = b.Absent(5, kAbsent, OpId(3));
  EXPECT_EQ(refused.kind, reports::OpKind::kGet);
  EXPECT_TRUE(refused.WasRefused());
  // Without a change of the tag, the refusal is wrong, and stays one.
  b.Call(6, wire::OpKind::kCas, "v", kAbsent.value());
  EXPECT_EQ(b.Absent(6, kAbsent, kAbsent).kind, reports::OpKind::kCas);
}

TEST(KeyPositions, UsesLogPositionOfAnOperationsLatestRequest) {
  KeyPositions places;
  const auto read = [&](std::uint64_t cookie, client::OpOutcome op_outcome) {
    client::Completion c;
    c.operation = client::ReadOperation(OpId(5), {.keys = {"a"}}, {});
    c.operation.cookie = cookie;
    c.op_outcome = op_outcome;
    c.group = kFirstDataGroup;
    c.reply.position = {Term(1), LogIndex(cookie)};
    places.RecordCompletion(c, shard::Placement::kRange);
    return places.Find(OpId(5), KeyPositions::Access::kRead, "a");
  };
  EXPECT_EQ(read(2, client::OpOutcome::kOk).position.index, LogIndex(2));
  EXPECT_EQ(read(1, client::OpOutcome::kOk).position.index, LogIndex(2));
  EXPECT_EQ(read(3, client::OpOutcome::kFailed).group, GroupId{});
  EXPECT_EQ(places.Find(OpId(5), KeyPositions::Access::kWrite, "a").group,
            GroupId{});
}

}  // namespace
}  // namespace wringer::sim
