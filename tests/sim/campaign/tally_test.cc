// Tests how runs and failure buckets are counted.
#include "sim/campaign/run_and_judge.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/signature.h"
#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

TEST(RunTally, KeepsMostSevereFailuresRegardlessOfArrivalOrder) {
  for (const auto& seeds : {std::vector<std::uint64_t>{1, 2, 3, 4, 5},
                            std::vector<std::uint64_t>{5, 3, 1, 4, 2}}) {
    Tally tally;
    for (const std::uint64_t seed : seeds) {
      RunRecord record = SampleRecord(seed);
      record.severity = seed == 4 ? 200 : 0;
      record.events = 10 * seed;
      tally.Add(record);
    }
    const FailureBucket& bucket = tally.buckets.begin()->second;
    EXPECT_EQ(bucket.count, 5u);
    EXPECT_EQ(bucket.examples[0].seed, 4u);
    ASSERT_EQ(bucket.examples.size(), 3u);
    EXPECT_EQ(bucket.examples[1].seed, 1u);
    EXPECT_EQ(bucket.examples[2].seed, 2u);
  }
}

TEST(RunTally, DoesNotCountAnExpectedViolationAsPassed) {
  RunRecord record;
  record.scenario = "a.toml";
  Tally tally;
  tally.Add(record);
  record.expected = "safety/lost-ack";
  tally.Add(record);
  EXPECT_EQ(tally.passed(), 1u);
  EXPECT_EQ(tally.expected, 1u);
  EXPECT_EQ(tally.scenarios.at("a.toml").expected, 1u);
  EXPECT_EQ(tally.failed, 0u);
}

TEST(RunTally, CountsAllowedViolationsSeparatelyFromPasses) {
  RunRecord record;
  record.checks = {{"safety/sums", 1},
                   {"safety/lost-acks", 0},
                   {"safety/phantoms", 1},
                   {"safety/scans", 0}};
  // A rule that the design never guarantees is not among the checks.
  record.allowed = {"safety/sums", "safety/lost-acks", "safety/linearizable"};
  Tally tally;
  tally.Add(record);
  for (const std::string& name : record.allowed)
    EXPECT_TRUE(tally.properties.at(name).only_allowed()) << name;
  EXPECT_EQ(tally.NeverChecked(), std::vector<std::string>{"safety/scans"});
  EXPECT_EQ(tally.properties.at("safety/sums").passed, 0u);
  EXPECT_EQ(tally.properties.at("safety/phantoms").passed, 1u);

  record.allowed.clear();
  tally.Add(record);
  EXPECT_TRUE(tally.properties.at("safety/lost-acks").only_allowed());
  EXPECT_FALSE(tally.properties.at("safety/sums").only_allowed());
  EXPECT_EQ(tally.properties.at("safety/sums").allowed, 1u);
}

TEST(RunTally, ExpectedAndAllowedViolationsSurviveAResume) {
  RunRecord record = SampleRecord(1);
  record.verdict = RunVerdict::kPassed;
  record.expected = "safety/lost-ack";
  record.allowed = {"safety/lost-acks"};
  const absl::StatusOr<RunRecord> read = DecodeRecord(EncodeRecord(record));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_NE(EncodeRecord(record).find("\"verdict\":\"expected-violation\""),
            std::string::npos);
  EXPECT_EQ(read->verdict, RunVerdict::kPassed);
  EXPECT_EQ(read->expected, record.expected);
  EXPECT_EQ(read->allowed, record.allowed);

  record.verdict = RunVerdict::kFailed;
  EXPECT_EQ(DecodeRecord(EncodeRecord(record))->verdict, RunVerdict::kFailed);
}

TEST(RunTally, CoverageCurveIsOrderedBySeed) {
  Tally tally;
  for (const std::uint64_t seed : {30u, 10u, 20u}) {
    RunRecord record;
    record.seed = seed;
    record.sites = {{"fsync wal", 1}, {"rename meta", seed >= 20}};
    tally.Add(record);
  }
  const std::vector<CoverageCurve> curves = tally.CoverageOverTime();
  ASSERT_EQ(curves.size(), 1u);
  EXPECT_EQ(curves[0].runs, (std::vector<std::uint64_t>{1, 2}));
}

TEST(RunTally, AggregatesFaultSiteCoverageAndMergesTempFileNames) {
  Tally tally;
  for (const char* name : {"tmp-abc", "tmp-xyz"}) {
    RunRecord record;
    record.sites = {{"fsync wal", 1}};
    record.reached = {{"", "fsync", "wal", 9}, {"", "rename", name, 1}};
    tally.Add(record);
  }
  EXPECT_EQ(tally.SiteCoverage(), (std::map<std::string, std::uint64_t>{
                                      {"fsync wal", 2}, {"rename tmp-*", 0}}));
}

TEST(RunTally, ShortestRunRepresentsItsFailureBucket) {
  Tally tally;
  RunRecord record = SampleRecord(1);
  EXPECT_TRUE(tally.Add(record));
  record.seed = 2;
  record.events = 10;
  EXPECT_FALSE(tally.Add(record));
  record.seed = 3;
  record.events = 5000;
  EXPECT_FALSE(tally.Add(record));
  ASSERT_EQ(tally.buckets.size(), 1u);
  const FailureBucket& bucket = tally.buckets.at(FailureName(record.signature));
  EXPECT_EQ(bucket.count, 3u);
  EXPECT_EQ(bucket.examples[0].seed, 2u);
}

TEST(RunTally, ReportsFaultKindsThatFireOftenWithoutEffect) {
  Tally tally;
  RunRecord record = SampleRecord(1);
  record.faults = {{"crash", {10, 10, 1, 0}},
                   {"link", {10, 10, 0, 0}},
                   {"pause", {10, 10, 0, 10}}};
  tally.Add(record);
  EXPECT_TRUE(tally.FaultKindsWithoutEffect(11).empty());
  tally.Add(record);
  EXPECT_EQ(tally.FaultKindsWithoutEffect(20),
            std::vector<std::string>{"link"});
}

RunRecord RecordOf(const std::string& lines) {
  const ParseResult parsed =
      ParseScenario("name = 'a'\nrun.length = '300ms'\n" + lines, "a.toml");
  EXPECT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
  return RunAndJudge({parsed.scenario.value_or(Scenario()), /*seed=*/1, "",
                      /*marks_over_all=*/true});
}

TEST(RunAndJudge, MissedCoverageProbeDoesNotChangeFailureSignature) {
  const RunRecord record = RecordOf(
      "expect = { throughput.min = 1000000, marks = ['wal.torn_tail'] }");
  EXPECT_EQ(record.signature, Signature{"expectation/throughput"});
  EXPECT_TRUE(record.also.empty());
}

TEST(RunAndJudge, RanksDataLossAboveOutageAboveOtherFailures) {
  const auto lost_by = [](const std::string& at) {
    return RecordOf(
        "cluster.nodes = 1\nreplication.model = 'single'\nwal.sync = "
        "'none'\nexpect.lost_acks = 0\n"
        "faults.timeline = [{ do = 'power-loss', node = 'n1', keep = '0%', for "
        "= '9ms', at = '" +
        at + "' }]");
  };
  const RunRecord dead = RecordOf(
      "replication.model = 'raft'\nexpect.survives = true\n"
      "faults.timeline = [{ at = '200ms', do = 'wipe', node = ['n1', 'n2'], "
      "for = '9ms' }]");
  EXPECT_GT(lost_by("290ms").severity, lost_by("10ms").severity);
  EXPECT_GT(lost_by("10ms").severity, dead.severity);
  EXPECT_GT(dead.severity,
            RecordOf("expect.throughput.min = 1000000").severity);
}

}  // namespace
}  // namespace wringer::sim
