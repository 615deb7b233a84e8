// Clients that speak RESP to a gateway, in a cluster that fails.
#include <algorithm>
#include <set>

#include "gtest/gtest.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

Scenario ThroughResp() {
  Scenario scenario = Small();
  scenario.run.length = 2 * kSecond;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  scenario.workload.through = ClientPath::kResp;
  scenario.workload.keys.count = 4;
  scenario.workload.mix = {.get = 40, .put = 40, .del = 20, .cas = 0};
  return scenario;
}

TEST(RespTest, PipelinedCommandsShareLogEntries) {
  const RunResult result = MustRun(ThroughResp());
  ExpectHealthy(result);
  std::size_t writes = 0;
  std::set<std::uint64_t> places;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.client > 4 || !op.WriteAcknowledged()) continue;
    ++writes;
    places.insert(op.log_position.index);
  }
  EXPECT_GT(writes, 100u);
  EXPECT_LT(places.size(), writes);
}

TEST(RespTest, OpenLoopWorkloadKeepsItsRequestRate) {
  Scenario scenario = ThroughResp();
  scenario.workload.pace = {.kind = PaceSpec::Kind::kOpen, .per_second = 500};
  const RunResult result = MustRun(scenario);
  EXPECT_GT(result.history.ops().size(), 750u);
  EXPECT_LT(result.history.ops().size(), 1250u);
}

TEST(RespTest, DeleteOfAMissingKeyIsRecordedAsARead) {
  const RunResult result = MustRun(ThroughResp());
  const std::vector<reports::Operation>& ops = result.history.ops();
  // A read has the level that the client asked for. A delete that counts as a
  // read has none.
  EXPECT_TRUE(std::any_of(ops.begin(), ops.end(), [](const auto& op) {
    return op.kind == reports::OpKind::kGet && !op.found &&
           op.read_requested == reports::ReadLevel::kNone;
  }));
}

TEST(RespTest, EveryCommandReturnsDespiteLeaderCrashes) {
  Scenario scenario = ThroughResp();
  const Target leader = Target::Of(Role::kLeader);
  scenario.faults.timeline = {
      At("a", FaultKind::kCrash, 500 * kMillisecond, {leader},
         300 * kMillisecond),
      At("b", FaultKind::kPowerLoss, 1200 * kMillisecond, {leader},
         300 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  for (const reports::Operation& op : result.history.ops()) {
    EXPECT_NE(op.return_ns, reports::kNeverNs) << op.op_id;
  }
}

// Without a log, the gateway sends single operations.
TEST(RespTest, LeaderlessClusterStaysCorrectThroughACrash) {
  Scenario scenario = ThroughResp();
  Kv(scenario).replication.model = ReplicationModel::kQuorum;
  Kv(scenario).replication.quorum.versions = VersionScheme::kAbd;
  scenario.faults.timeline = {At("a", FaultKind::kCrash, 500 * kMillisecond,
                                 {Target::Node(NodeId(2))},
                                 300 * kMillisecond)};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  const std::vector<reports::Operation>& ops = result.history.ops();
  for (const reports::OpKind kind :
       {reports::OpKind::kGet, reports::OpKind::kPut,
        reports::OpKind::kDelete}) {
    EXPECT_GT(std::count_if(ops.begin(), ops.end(),
                            [kind](const reports::Operation& op) {
                              return op.kind == kind &&
                                     op.outcome == reports::Outcome::kOk;
                            }),
              20);
  }
}

TEST(RespTest, SameSeedGivesTheSameDigest) {
  const Scenario scenario = ThroughResp();
  EXPECT_EQ(MustRun(scenario).digest, MustRun(scenario).digest);
}

}  // namespace
}  // namespace wringer::sim
