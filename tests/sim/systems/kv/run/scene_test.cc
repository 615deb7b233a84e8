// A scene shows what happened: every message, and the log of each node.
#include <algorithm>
#include <map>
#include <set>

#include "sim/systems/kv/record/cluster_scene.h"
#include "sim/systems/kv/record/message_reader.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

using reports::Scene;
using reports::SceneEvent;
using reports::SceneMessage;

struct Recorded {
  RunResult result;
  Scene scene;
};

Recorded SceneJson(const Scenario& scenario, SceneRecorder::Options options = {
                                                 .max_messages = 1'000'000}) {
  ClusterScene recorder(scenario, options);
  RunOptions run;
  run.run_observers.push_back(&recorder);
  Recorded recorded{MustRun(scenario, std::move(run)), {}};
  recorded.scene = recorder.TakeScene(recorded.result.load_began);
  return recorded;
}

Scenario With(ReplicationModel model) {
  Scenario scenario = Small();
  Kv(scenario).replication.model = model;
  return scenario;
}

std::size_t Count(const Scene& scene, SceneMessage::Kind kind) {
  return static_cast<std::size_t>(std::count_if(
      scene.messages.begin(), scene.messages.end(),
      [kind](const SceneMessage& message) { return message.kind == kind; }));
}

// What each log holds at the end, as the events say it.
std::map<std::int32_t, std::vector<std::uint64_t>> LogsOf(const Scene& scene) {
  std::map<std::int32_t, std::vector<std::uint64_t>> logs;
  for (const SceneEvent& event : scene.events) {
    std::vector<std::uint64_t>& log = logs[event.node];
    if (event.kind == SceneEvent::kAppend) {
      log.resize(event.a - 1);
      log.push_back(event.b);
    } else if (event.kind == SceneEvent::kLogEnd) {
      log.resize(event.a);
    }
  }
  return logs;
}

class RunAnimationTest : public testing::TestWithParam<ReplicationModel> {};

TEST_P(RunAnimationTest, RecordingAnAnimationDoesNotChangeTheDigest) {
  const Scenario scenario = With(GetParam());
  EXPECT_EQ(SceneJson(scenario).result.digest, MustRun(scenario).digest);
}

TEST_P(RunAnimationTest, MessagesAreOrderedAndArriveAfterBeingSent) {
  const Recorded recorded = SceneJson(With(GetParam()));
  ASSERT_FALSE(recorded.scene.messages.empty());
  std::int64_t before = recorded.scene.messages.front().sent_ns;
  for (const SceneMessage& message : recorded.scene.messages) {
    EXPECT_LE(before, message.sent_ns);
    EXPECT_LE(message.sent_ns, message.end_ns);
    before = message.sent_ns;
  }
}

TEST_P(RunAnimationTest, ResponsesCarryTheirOperationId) {
  const Recorded recorded = SceneJson(With(GetParam()));
  std::set<std::uint64_t> called;
  for (const reports::Operation& op : recorded.result.history.ops()) {
    called.insert(op.op_id);
  }
  std::set<std::uint64_t> answered;
  for (const SceneMessage& message : recorded.scene.messages) {
    if (message.kind == SceneMessage::kResponse)
      answered.insert(message.subject_id);
  }
  for (const reports::Operation& op : recorded.result.history.ops()) {
    if (op.outcome != reports::Outcome::kOk) continue;
    EXPECT_TRUE(answered.contains(op.op_id)) << op.op_id;
  }
  EXPECT_GT(called.size(), 10u);
}

INSTANTIATE_TEST_SUITE_P(Models, RunAnimationTest,
                         testing::Values(ReplicationModel::kPrimaryBackup,
                                         ReplicationModel::kRaft,
                                         ReplicationModel::kQuorum),
                         [](const auto& instance) {
                           return std::string(NameOf(instance.param));
                         });

class LogAnimationTest : public testing::TestWithParam<ReplicationModel> {};

TEST_P(LogAnimationTest, EveryAcknowledgedWriteAppearsInEachNodesLog) {
  const Recorded recorded = SceneJson(With(GetParam()));
  const auto logs = LogsOf(recorded.scene);
  ASSERT_EQ(logs.size(), 3u);
  for (const reports::Operation& op : recorded.result.history.ops()) {
    if (!op.WriteAcknowledged()) continue;
    for (const auto& [node, log] : logs) {
      EXPECT_EQ(std::count(log.begin(), log.end(), op.op_id), 1)
          << op.op_id << " at "
          << recorded.scene.participants[std::size_t(node)];
    }
  }
  EXPECT_GT(Count(recorded.scene, SceneMessage::kEntries), 0u);
  EXPECT_GT(Count(recorded.scene, SceneMessage::kAppendAck), 0u);
}

TEST_P(LogAnimationTest, PowerLossAppearsAsNodeDownAndUpEvents) {
  Scenario scenario = With(GetParam());
  scenario.faults.timeline = {At("off", FaultKind::kPowerLoss,
                                 300 * kMillisecond, {Target::Node(NodeId(2))},
                                 200 * kMillisecond)};
  const Scene scene = SceneJson(scenario).scene;
  const auto down = std::find_if(
      scene.events.begin(), scene.events.end(),
      [](const SceneEvent& event) { return event.kind == SceneEvent::kDown; });
  ASSERT_NE(down, scene.events.end());
  EXPECT_EQ(down->a, 1u);
  EXPECT_EQ(scene.participants[std::size_t(down->node)], "n2");
  EXPECT_EQ(down->at_ns, 300 * kMillisecond);
  EXPECT_TRUE(std::any_of(down, scene.events.end(), [&](const auto& event) {
    return event.kind == SceneEvent::kUp && event.node == down->node;
  }));
}

INSTANTIATE_TEST_SUITE_P(Models, LogAnimationTest,
                         testing::Values(ReplicationModel::kPrimaryBackup,
                                         ReplicationModel::kRaft),
                         [](const auto& instance) {
                           return std::string(NameOf(instance.param));
                         });

TEST(SceneRecorder, LateStartIncludesExistingLogEntries) {
  const Scenario scenario = With(ReplicationModel::kRaft);
  const Recorded whole = SceneJson(scenario);
  const Nanos from = whole.result.load_began + whole.result.load_ended / 2;
  const Recorded late = SceneJson(scenario, {.from = from});
  EXPECT_LT(late.scene.messages.size(), whole.scene.messages.size());
  EXPECT_GE(late.scene.events.front().at_ns, whole.result.load_ended / 2);
  const auto logs = LogsOf(whole.scene);
  for (const auto& [node, log] : LogsOf(late.scene)) {
    const std::string& name = late.scene.participants[std::size_t(node)];
    const auto& all = whole.scene.participants;
    const auto place = std::find(all.begin(), all.end(), name) - all.begin();
    const std::vector<std::uint64_t>& same =
        logs.at(static_cast<std::int32_t>(place));
    ASSERT_EQ(log.size(), same.size()) << name;
    const auto last = std::ptrdiff_t(std::min<std::size_t>(40, log.size()));
    EXPECT_TRUE(std::equal(log.end() - last, log.end(), same.end() - last))
        << name;
  }
}

TEST(SceneRecorder, MarksRecordingAsTruncatedAtMessageLimit) {
  const Scene scene =
      SceneJson(With(ReplicationModel::kRaft), {.max_messages = 10}).scene;
  EXPECT_EQ(scene.messages.size(), 10u);
  EXPECT_TRUE(scene.messages_truncated);
}

TEST(SceneRecorder, RecordsDurableSizeOfEachFile) {
  Scenario scenario = With(ReplicationModel::kRaft);
  EXPECT_TRUE(SceneJson(scenario).scene.files.empty());
  const Recorded recorded = SceneJson(scenario, {.records_files = true});
  EXPECT_EQ(recorded.result.digest, MustRun(scenario).digest);
  std::map<std::pair<std::int32_t, std::string>, reports::SceneFile> last;
  bool waited = false;
  for (const reports::SceneFile& file : recorded.scene.files) {
    EXPECT_LE(file.durable_bytes, std::max<std::int64_t>(0, file.bytes));
    waited |= file.durable_bytes < file.bytes;
    last[{file.node, file.path}] = file;
  }
  EXPECT_TRUE(waited);
  EXPECT_GE(last.size(), 3u);  // each node has a log
}

TEST(SceneRecorder, RecordsShardMovesBetweenGroups) {
  Scenario scenario = With(ReplicationModel::kRaft);
  scenario.cluster.nodes = 6;
  Kv(scenario.cluster).groups = 2;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  FaultSpec move = At("move", FaultKind::kMoveShard, 300 * kMillisecond, {});
  move.key = "k0";
  move.group = 3;
  scenario.faults.timeline = {move};
  const Scene scene = SceneJson(scenario).scene;
  ASSERT_EQ(scene.groups.size(), 2u);
  EXPECT_EQ(scene.groups[1].nodes,
            (std::vector<std::string>{"n4", "n5", "n6"}));
  // Nobody serves the keys between the last two states.
  using State = std::pair<std::uint32_t, int>;
  std::vector<State> states;
  for (const reports::SceneShards& shards : scene.shards) {
    for (const auto& range : shards.ranges) {
      const State state{shards.group, range.state};
      const bool first = range.begin.empty() || range.begin == "k0";
      if (first && (states.empty() || states.back() != state)) {
        states.push_back(state);
      }
    }
  }
  using reports::SceneShards;
  EXPECT_EQ(states, (std::vector<State>{{2, SceneShards::kOwned},
                                        {3, SceneShards::kIncoming},
                                        {2, SceneShards::kOutgoing},
                                        {3, SceneShards::kOwned}}));
  EXPECT_GT(Count(scene, SceneMessage::kMove), 0u);
  // The logs of both groups are in the scene.
  EXPECT_EQ(LogsOf(scene).size(), 6u);
}

TEST(MessageReader, ClassifiesCorruptMessagesAsOther) {
  MessageReader reader("raft");
  for (const Slice bytes : {Slice(), Slice("no frame"), Slice("\0\0\0\0", 4)}) {
    SceneMessage message;
    reader.Read(bytes, kFirstDataGroup, &message);
    EXPECT_EQ(message.kind, SceneMessage::kOther);
  }
}

}  // namespace
}  // namespace wringer::sim
