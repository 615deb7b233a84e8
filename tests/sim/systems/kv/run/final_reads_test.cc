// Tests that the last look at a cluster shows one moment.
#include "sim/systems/kv/run/final_reads.h"

#include <memory>

#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

// The replicas are read before the history is written. What changes in between
// must not change which nodes had to hold a key.
TEST(FinalReadsTest, KeyOwnershipIsCapturedWhenReplicasAreRead) {
  Scenario scenario = Small();
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  Kv(scenario.cluster).groups = 2;
  Kv(scenario.cluster).copies = 3;
  reports::History history;
  World world({.seed = 1});
  TraceHub trace(&world);
  const auto cluster = Cluster::Create(scenario, {}, &world, &trace, &history);
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  Recoverability core(&scenario, cluster->get());
  (*cluster)->BootAll();
  const auto run_until = [&world](const auto& done) {
    for (int i = 0; i < 5000 && !done(); ++i) {
      world.RunUntil(world.now() + kMillisecond);
    }
    return done();
  };
  ASSERT_TRUE(run_until([&] { return (*cluster)->Ready(); }));

  FinalReads look(cluster->get(), &core, &history);
  look.StartDumps();
  ASSERT_TRUE(run_until([&] { return look.dumps_done(); }));
  core.SetPermanentlyFailed({NodeId(3)});
  look.RecordFinalState(0, 0, std::nullopt, kNoNode);

  const reports::FinalState& state = history.final_state();
  ASSERT_FALSE(state.owners.empty());
  for (const reports::KeyOwners& key : state.owners) {
    EXPECT_EQ(key.nodes.size(), 3u);
  }
}

}  // namespace
}  // namespace wringer::sim
