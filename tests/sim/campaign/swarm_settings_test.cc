// Which settings the swarm varies, and whether it runs the defaults of
// wringerd. A draw that is overwritten later fails no other test: for six days
// every run had the default WAL. So each setting must be drawn, or be listed
// here.
#include <map>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/replica/contract/options.h"
#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/schema.h"
#include "sim/systems/kv/swarm/swarm.h"

namespace wringer::sim {
namespace {

using SettingsByKey = std::map<std::string, std::string>;
using Reasons = std::map<std::string, Slice>;

// The settings of the design and its world, as "table.key", with their values.
// Inline tables are split up, too.
SettingsByKey SettingsOf(const Scenario& scenario) {
  const std::set<Slice> kTables = {"cluster",  "storage", "wal",  "replication",
                                   "overload", "network", "disk", "clocks",
                                   "cpu",      "workload"};
  SettingsByKey settings;
  const std::string text = DumpScenario(scenario);
  Slice table;
  for (const Slice line : absl::StrSplit(text, '\n')) {
    if (absl::StartsWith(line, "[")) table = line.substr(1, line.size() - 2);
    const std::pair<Slice, Slice> sides =
        absl::StrSplit(line, absl::MaxSplits(" = ", 1));
    const auto [key, value] = sides;
    if (value.empty() || key[0] == ' ' ||
        !kTables.contains(table.substr(0, table.find('.'))))
      continue;
    if (!absl::StartsWith(value, "{ ")) {
      settings[absl::StrCat(table, ".", key)] = std::string(value);
      continue;
    }
    for (const Slice one :
         absl::StrSplit(value.substr(2, value.size() - 4), ", ")) {
      const std::pair<Slice, Slice> field = absl::StrSplit(one, " = ");
      settings[absl::StrCat(table, ".", key, ".", field.first)] =
          std::string(field.second);
    }
  }
  return settings;
}

const std::map<std::string, std::set<std::string>>& DrawnValues() {
  static const auto kValues = [] {
    std::map<std::string, std::set<std::string>> values;
    for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
      for (const auto& [key, value] : SettingsOf(DrawSwarm(seed)))
        values[key].insert(value);
    }
    return values;
  }();
  return kValues;
}

void ExpectListed(const std::set<std::string>& keys, const Reasons& reasons) {
  for (const std::string& key : keys) {
    EXPECT_TRUE(reasons.contains(key))
        << "draw " << key << ", or list a reason";
  }
  for (const auto& [key, reason] : reasons) {
    EXPECT_TRUE(keys.contains(key)) << key << " is drawn now: " << reason;
  }
}

TEST(SwarmSettings, EverySettingIsRandomizedOrExplicitlyExempt) {
  std::set<std::string> constant;
  for (const auto& [key, values] : DrawnValues()) {
    if (values.size() == 1) constant.insert(key);
  }
  constexpr Slice kSlowCpu = "the fault slow-cpu scales all CPU costs";
  constexpr Slice kScript = "only the shrinker writes scripts";
  constexpr Slice kDay = "a run lasts seconds; bursts change its load";
  ExpectListed(
      constant,
      {{"cluster.restart_halted", "the liveness phase restarts halted nodes"},
       {"cluster.zones", "zones only name nodes for placement and faults"},
       {"cpu.apply", kSlowCpu},
       {"cpu.per_kib", kSlowCpu},
       {"cpu.message", kSlowCpu},
       {"disk.capacity", "the fault disk-full fills a disk of any size"},
       {"network.links", "link faults change single links"},
       {"overload.protection",
        "without it, a correct cluster may stay overloaded for good"},
       {"replication.primary_backup.primary", "all nodes are alike"},
       {"replication.quorum.request_timeout",
        "faults delay messages beyond it"},
       {"storage.sqlite.synchronous",
        "SQLite documents that lower settings may lose commits"},
       {"workload.backoff", "it shapes the load, and the timeout is drawn"},
       {"workload.day.length", kDay},
       {"workload.day.low", kDay},
       {"workload.fencing", "without tokens, a lock guarantees nothing"},
       {"workload.final_reads", "the checks need them"},
       {"workload.script", kScript},
       {"workload.script_of", kScript}});
}

// Only wringerd has the options that have no setting:
// ReplicaOptions::known_committed and once_durable, members_are_current, and
// gateway::Cluster::TryReadLocally. It also starts each group in the first
// format; cluster.upgrade tests that format.
TEST(SwarmSettings, EveryServerDefaultIsCoveredByFuzzing) {
  Scenario server;
  UseServerDefaults(&server);
  const std::set<Slice> kOfServer = {"storage", "wal", "replication",
                                     "overload", "cluster"};
  std::set<std::string> unused;
  for (const auto& [key, value] : SettingsOf(server)) {
    if (!kOfServer.contains(Slice(key).substr(0, key.find('.')))) continue;
    if (!DrawnValues().at(key).contains(value)) unused.insert(key);
  }
  ExpectListed(unused, {});
}

}  // namespace
}  // namespace wringer::sim
