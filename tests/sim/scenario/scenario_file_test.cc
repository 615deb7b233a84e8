// How well-formed files are read.
#include "sim/scenario/file/scenario_file.h"

#include <algorithm>
#include <string>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/engine/posix/temporary_folder.h"
#include "tests/sim/scenario/testing.h"

namespace wringer::sim {
namespace {

// Parses `body`; fails the test if there is any diagnostic.
Scenario Parsed(const std::string& body) {
  const ParseResult result = Parse(body);
  EXPECT_TRUE(result.diagnostics.empty()) << Render(result.diagnostics);
  return result.scenario.value_or(Scenario{});
}

TEST(ScenarioFile, MinimalFileYieldsTheDefaults) {
  Scenario defaults;
  defaults.name = "test";
  EXPECT_EQ(Parsed(""), defaults);
}

TEST(ScenarioFile, ExplicitKeysOverrideProfileInAnyOrder) {
  const Scenario s = Parsed("[network]\nloss = \"2%\"\nprofile = \"wan\"\n");
  LinkQuality wan = QualityOf(NetworkProfile::kWan);
  EXPECT_EQ(s.network.quality.latency, wan.latency);
  EXPECT_EQ(s.network.quality.bandwidth, wan.bandwidth);
  EXPECT_EQ(s.network.quality.loss, 20'000u);
}

TEST(ScenarioFile, AcceptsOptionsOfUnselectedReplicationModels) {
  const Scenario s = Parsed(
      "[replication]\nmodel = \"raft\"\n"
      "quorum = { n = 5, w = 3, r = 3, repair = \"blocking\" }\n"
      "primary_backup = { ack = \"semi-sync\", k = 900 }\n");
  EXPECT_EQ(Kv(s).replication.model, ReplicationModel::kRaft);
  EXPECT_EQ(Kv(s).replication.quorum.repair, RepairRule::kBlocking);
  EXPECT_EQ(Kv(s).replication.primary_backup.k, 900u);
}

TEST(ScenarioFile, InlineTablesAndHeadersAreEquivalent) {
  EXPECT_EQ(Parsed("[replication]\nprimary_backup = { ack = \"sync\" }\n"),
            Parsed("[replication.primary_backup]\nack = \"sync\"\n"));
  EXPECT_EQ(Parsed("run.length = \"3s\"\n"),
            Parsed("[run]\nlength = \"3s\"\n"));
}

TEST(ScenarioFile, SeedsAreIntegersOrStrings) {
  EXPECT_EQ(Parsed("").seed, std::nullopt);
  EXPECT_EQ(Parsed("seed = 7\n").seed, 7u);
  EXPECT_EQ(Parsed("seed = 9223372036854775807\n").seed, ~0ull >> 1);
  EXPECT_EQ(Parsed("seed = \"0xffffffffffffffff\"\n").seed, ~0ull);
  EXPECT_EQ(Parsed("seed = \"42\"\n").seed, 42u);
}

TEST(ScenarioFile, ParsesCoverageProbeAndMutantNames) {
  const Scenario s = Parsed(
      "mutants = [\"wal_ack_before_sync\"]\n"
      "[expect]\nmarks = [\"wal.torn_tail\"]\n");
  EXPECT_EQ(s.mutants, std::vector<Mutant>{Mutant::kWalAckBeforeSync});
  EXPECT_EQ(s.expect.marks, std::vector<Mark>{Mark::kWalTornTail});
}

TEST(ScenarioFile, ParsesWorkloadSettings) {
  const Scenario s = Parsed(
      "[workload]\nkeys = { count = 9, pick = \"zipf 1.25\" }\n"
      "pace = \"open 500/s\"\nvalues = \"16B..4KiB\"\n"
      "mix = { delete = 3 }\n"
      "levels = { read = \"bounded(100ms)\", write = \"k(2)\" }\n");
  EXPECT_EQ(s.workload.keys.pick,
            (KeyDistribution{KeyDistribution::Kind::kZipf, 1'250'000}));
  EXPECT_EQ(s.workload.pace.kind, PaceSpec::Kind::kOpen);
  EXPECT_EQ(s.workload.pace.per_second, 500u);
  EXPECT_EQ(s.workload.values, (SizeRange{16, 4096}));
  EXPECT_EQ(s.workload.mix.del, 3u);
  EXPECT_EQ(s.workload.levels.read.staleness, 100 * kMillisecond);
  EXPECT_EQ(s.workload.levels.write.copies, 2u);
  EXPECT_EQ(Parsed("[workload]\npace = \"closed\"\n").workload.pace.think_time,
            (NanosRange{0, 0}));
}

TEST(ScenarioFile, ZonesAreSortedByName) {
  const Scenario s =
      Parsed("[cluster]\nzones = { west = [\"n3\"], east = [\"n1\"] }\n");
  ASSERT_EQ(s.cluster.zones.size(), 2u);
  EXPECT_EQ(s.cluster.zones[0].name, "east");
  EXPECT_EQ(s.cluster.zones[1].nodes, std::vector<NodeId>{NodeId{3}});
}

TEST(ScenarioFile, WarningsDoNotFailParsing) {
  const ParseResult result =
      Parse("[replication]\nmodel = \"raft\"\n[wal]\nsync = \"none\"\n");
  EXPECT_TRUE(result.ok());
  ASSERT_EQ(result.diagnostics.size(), 1u);
  EXPECT_EQ(result.diagnostics[0].severity, Severity::kWarning);
}

TEST(ScenarioFile, UnreadableFileProducesADiagnostic) {
  const ParseResult result = LoadScenario(SourcePath("scenarios/absent.toml"));
  EXPECT_FALSE(result.ok());
  ASSERT_EQ(result.diagnostics.size(), 1u);
  EXPECT_FALSE(result.diagnostics[0].help.empty());
  const ParseResult folder = LoadScenario(SourcePath("scenarios"));
  ASSERT_EQ(folder.diagnostics.size(), 1u);
  EXPECT_TRUE(folder.diagnostics[0].message.ends_with(
      "is a directory, not a scenario"));
  EXPECT_NE(folder.diagnostics[0].help.find("sweep"), std::string::npos);
}

TEST(ListScenarios, SortsByPathAndReportsParseErrors) {
  const auto good = ListScenarios(SourcePath("scenarios/smoke"));
  ASSERT_TRUE(good.ok());
  ASSERT_FALSE(good->empty());
  for (std::size_t i = 1; i < good->size(); ++i) {
    EXPECT_LT((*good)[i - 1].path, (*good)[i].path);
  }
  const TemporaryFolder directory;
  const std::string broken = directory.path() + "/broken.toml";
  WriteText(broken, "format = 1\nnmae = \"x\"\n");
  const auto bad = ListScenarios(broken);
  ASSERT_TRUE(bad.ok());
  ASSERT_EQ(bad->size(), 1u);
  EXPECT_FALSE((*bad)[0].ok);
  EXPECT_FALSE((*bad)[0].diagnostics.empty());
  EXPECT_FALSE(ListScenarios(SourcePath("scenarios/absent")).ok());
}

// A warning is wanted if the file exists to show what the warning is about, or
// a bug that was found under it.
bool IsWantedBy(const ScenarioEntry& entry, const Diagnostic& d) {
  const bool shows =
      entry.violation ||
      std::count(entry.tags.begin(), entry.tags.end(), "regression");
  return shows && d.help.ends_with("unless this is intended");
}

TEST(ListScenarios, AllRepositoryScenariosParseWithoutWarnings) {
  const auto all = ListScenarios(SourcePath("scenarios"));
  ASSERT_TRUE(all.ok());
  for (const ScenarioEntry& entry : *all) {
    if (RunsPrograms(entry.path)) continue;
    EXPECT_TRUE(entry.ok);
    for (const Diagnostic& diagnostic : entry.diagnostics) {
      EXPECT_TRUE(IsWantedBy(entry, diagnostic)) << Render({diagnostic});
    }
    EXPECT_EQ(ReadText(entry.path)[0], '#')
        << entry.path << " begins with a comment that says what it shows";
  }
}

TEST(FaultTargetNames, RoundTripThroughParseAndPrint) {
  for (const char* name : {"n1", "n999", "m3", "c1", "c250", "zone:east",
                           "leader", "old-leader", "others"}) {
    const auto target = ParseTarget(name);
    ASSERT_TRUE(target.has_value()) << name;
    EXPECT_EQ(TargetName(*target), name);
  }
  for (const char* name :
       {"", "n", "n0", "n01", "n-1", "x1", "n1000", "zone:", "nodes"}) {
    EXPECT_FALSE(ParseTarget(name).has_value()) << name;
  }
}

}  // namespace
}  // namespace wringer::sim
