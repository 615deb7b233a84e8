// With defaults = "wringerd", the simulator runs the replica that the server
// runs.
#include <string>
#include <tuple>

#include "engine/server/daemon/replica_options.h"
#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

ParseResult WithServerDefaults(const std::string& more) {
  return ParseScenario("name = \"x\"\ndefaults = \"wringerd\"\n" + more,
                       "x.toml");
}

// These differ on purpose: identities, directories and random keys; the first
// log format (see cluster.upgrade); limits.value_bytes, unless the clients use
// RESP; and lsm.open_tables, which depends on the limit of open files.
TEST(ServerDefaults, MatchTheReplicaOptionsOfTheRealServer) {
  const ParseResult read = WithServerDefaults("workload.protocol = \"resp\"");
  ASSERT_TRUE(read.ok());
  const replica::ReplicaOptions ours =
      NodeOptionsOf(*read.scenario, NodeId(1), /*bootstrap=*/true, /*seed=*/1);
  auto real = daemon::ReplicaOptionsOf(daemon::NodeFile(),
                                       {.cluster = 1, .node = NodeId(1)});
  ASSERT_TRUE(real.ok()) << real.status();
  real->engine.lsm.open_tables = ours.engine.lsm.open_tables;
  const auto fields = [](const replica::ReplicaOptions& o) {
    return std::tie(
        o.replication.model, o.replication.raft, o.log.wal, o.engine.engine,
        o.engine.journal, o.engine.wal, o.engine.checkpoint_bytes, o.engine.lsm,
        o.engine.btree, o.engine.sqlite, o.sessions.max_sessions,
        o.keeps_digest, o.checkpoint_bytes, o.checkpoint_entries, o.keep_log,
        o.scrub_bytes_per_second, o.overload_protection, o.keep_tombstones,
        o.limits.value_bytes, o.limits.backlog_entries,
        o.limits.apply_slice_entries, o.limits.read_fibers);
  };
  EXPECT_EQ(fields(ours), fields(*real));
}

TEST(ServerDefaults, AreOverriddenByExplicitSettings) {
  const ParseResult read = WithServerDefaults(
      "wal.delay = \"1ms\"\nstorage.engine = \"btree\"\n"
      "replication.model = \"primary_backup\"");
  ASSERT_TRUE(read.ok());
  EXPECT_FALSE(Kv(*read.scenario).wal.gather);
  EXPECT_GT(Kv(*read.scenario).wal.prefill, 0u);
  EXPECT_EQ(Kv(*read.scenario).storage.engine, "btree");
  EXPECT_TRUE(ParseScenario(DumpScenario(*read.scenario), "dump").scenario ==
              read.scenario);
}

}  // namespace
}  // namespace wringer::sim
