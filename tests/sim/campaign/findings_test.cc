// Tests how failure buckets are named, counted and compared.
#include <fstream>

#include "sim/campaign/findings_file.h"
#include "sim/campaign/fingerprint.h"
#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

TEST(Fingerprint, FollowsTheCauseAndNotTheCheck) {
  EXPECT_EQ(FingerprintOf({"safety/lost-ack", "check linearizable", "", ""}),
            FingerprintOf({"safety/lost-ack", "check lost-acks", "", ""}));
  EXPECT_NE(FingerprintOf({"liveness/halt", "", "", "", "panic: a"}),
            FingerprintOf({"liveness/halt", "", "", "", "panic: b"}));
  EXPECT_NE(FingerprintOf({"liveness/stuck", "", "", "", "", "raft"}),
            FingerprintOf({"liveness/stuck", "", "", "", "", "quorum"}));
}

TEST(Tally, KeepsTheMostSevereExamplesInAnyOrder) {
  for (const auto& seeds : {std::vector<std::uint64_t>{1, 2, 3, 4, 5},
                            std::vector<std::uint64_t>{5, 3, 1, 4, 2}}) {
    Tally tally;
    for (const std::uint64_t seed : seeds) {
      RunRecord record = SampleRecord(seed);
      record.severity = seed == 4 ? 200 : 0;
      record.events = 10 * seed;
      tally.Add(record);
    }
    const FailureKind& kind = tally.kinds.begin()->second;
    EXPECT_EQ(kind.count, 5u);
    EXPECT_EQ(kind.seed, 4u);
    ASSERT_EQ(kind.examples.size(), 3u);
    EXPECT_EQ(kind.examples[1].seed, 1u);
    EXPECT_EQ(kind.examples[2].seed, 2u);
  }
}

TEST(Tally, DoesNotCountAnExpectedViolationAsPassed) {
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

TEST(Tally, CountsAllowedViolationsApartFromPassesAndUntestedRules) {
  RunRecord record;
  record.checks = {{"safety/sums", 1},
                   {"safety/lost-acks", 0},
                   {"safety/phantoms", 1},
                   {"safety/scans", 0}};
  // A rule that the design never guarantees is not among the checks.
  record.allowed = {"safety/sums", "safety/lost-acks", "safety/linearizable"};
  Tally tally;
  tally.Add(record);
  using Names = std::vector<std::string>;
  EXPECT_EQ(tally.OnlyAllowed(),
            (Names{"safety/linearizable", "safety/lost-acks", "safety/sums"}));
  EXPECT_EQ(tally.NeverChecked(), Names{"safety/scans"});
  EXPECT_EQ(tally.properties.at("safety/sums").passed, 0u);
  EXPECT_EQ(tally.properties.at("safety/phantoms").passed, 1u);

  record.allowed.clear();
  tally.Add(record);
  EXPECT_EQ(tally.OnlyAllowed(),
            (Names{"safety/linearizable", "safety/lost-acks"}));
  EXPECT_EQ(tally.properties.at("safety/sums").allowed, 1u);
}

TEST(Tally, ExpectedAndAllowedViolationsSurviveAResume) {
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

TEST(Tally, OrdersCoverageBySeed) {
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

TEST(Fingerprint, OfACrashIgnoresLinesAndFigures) {
  const std::string rule = CrashRule(
      "engine/wal/writer.cc:88: check failed: std::size_t(a) <= b: 7 > 5 at 3");
  EXPECT_EQ(rule, "engine/wal/writer.cc std::size_t(a) <= b");
  EXPECT_EQ(rule, CrashRule("engine/wal/writer.cc:91: check failed: "
                            "std::size_t(a) <= b: 9 > 8 at 2"));
  EXPECT_EQ(CrashRule("==17==ERROR: address 0x60"),
            CrashRule("==99==ERROR: address 3x11"));
}

TEST(Fingerprint, TellsRuleRoleAndPhaseApart) {
  const FailureSignature base{"safety/promise", "oracle promise", "leader",
                              "serving"};
  EXPECT_EQ(FingerprintOf(base), FingerprintOf(base));
  for (std::string FailureSignature::* part :
       {&FailureSignature::violation, &FailureSignature::rule,
        &FailureSignature::role, &FailureSignature::phase}) {
    FailureSignature other = base;
    other.*part += "x";
    EXPECT_NE(FingerprintOf(other), FingerprintOf(base));
  }
}

TEST(Tally, TheCheapestRunStandsForItsKind) {
  Tally tally;
  RunRecord record = SampleRecord(1);
  EXPECT_TRUE(tally.Add(record));
  record.seed = 2;
  record.events = 10;
  EXPECT_FALSE(tally.Add(record));
  record.seed = 3;
  record.events = 5000;
  EXPECT_FALSE(tally.Add(record));
  ASSERT_EQ(tally.kinds.size(), 1u);
  const FailureKind& kind = tally.kinds.at("lost-ack-7f3a9c");
  EXPECT_EQ(kind.count, 3u);
  EXPECT_EQ(kind.seed, 2u);
}

TEST(Tally, AKindOfFaultThatOftenFiredAndNeverBitIsToothless) {
  Tally tally;
  RunRecord record = SampleRecord(1);
  record.faults = {{"crash", {10, 10, 1, 0}},
                   {"link", {10, 10, 0, 0}},
                   {"pause", {10, 10, 0, 10}}};
  tally.Add(record);
  EXPECT_TRUE(tally.WithoutEffect(11).empty());
  tally.Add(record);
  EXPECT_EQ(tally.WithoutEffect(20), std::vector<std::string>{"link"});
}

FailureKind Kind(const std::string& fingerprint) {
  FailureKind kind;
  kind.violation = "safety/lost-ack";
  kind.fingerprint = fingerprint;
  kind.count = 1;
  return kind;
}

TEST(Findings, AreNewOngoingOrGone) {
  const std::vector<ComparedKind> kinds = CompareKinds(
      {{Kind("2").Name(), Kind("2")}, {Kind("3").Name(), Kind("3")}},
      {{Kind("1").Name(), Kind("1")}, {Kind("2").Name(), Kind("2")}});
  ASSERT_EQ(kinds.size(), 3u);
  EXPECT_EQ(kinds[0].status, KindStatus::kNew);
  EXPECT_EQ(kinds[0].kind.fingerprint, "3");
  EXPECT_EQ(kinds[1].status, KindStatus::kOngoing);
  EXPECT_EQ(kinds[2].status, KindStatus::kGone);
  EXPECT_EQ(kinds[2].kind.fingerprint, "1");
}

// A failure bucket that was seen in these scenarios. The count of each is the
// length of its name, so that the counts differ.
FailureKind KindIn(const std::vector<std::string>& scenarios) {
  FailureKind kind = Kind("1");
  kind.count = 0;
  for (const std::string& scenario : scenarios) {
    FailureKind place = Kind("1");
    place.scenario = scenario;
    place.count = scenario.size();
    kind.count += place.count;
    kind.places.push_back(place);
  }
  kind.scenario = scenarios[0];
  return kind;
}

TEST(Findings, AKindMayBeNewInOneScenarioAndOngoingInAnother) {
  const std::string name = Kind("1").Name();
  const auto compared = CompareKinds({{name, KindIn({"a", "bb", "ccc"})}},
                                     {{name, KindIn({"a", "ccc"})}});
  ASSERT_EQ(compared.size(), 2u);
  EXPECT_EQ(compared[0].status, KindStatus::kNew);
  EXPECT_EQ(compared[0].kind.scenario, "bb");
  EXPECT_EQ(compared[0].kind.count, 2u);
  EXPECT_EQ(compared[1].status, KindStatus::kOngoing);
  EXPECT_EQ(compared[1].kind.scenario, "a");
  EXPECT_EQ(compared[1].kind.count, 4u);
  EXPECT_NE(compared[0].Id(), compared[1].Id());
  // The next baseline has both parts.
  const Scratch scratch;
  std::ofstream(scratch.path("findings.json")) << FindingsJson(compared, 9);
  const auto before = ReadFindings(scratch.path());
  ASSERT_TRUE(before.ok()) << before.status();
  const auto again =
      CompareKinds({{name, KindIn({"a", "bb", "ccc"})}}, *before);
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].status, KindStatus::kOngoing);
}

KindStatus StatusWithRates(std::uint64_t old_count, std::uint64_t old_runs,
                           std::uint64_t count, std::uint64_t runs) {
  const auto kind = [](std::uint64_t failed, std::uint64_t of) {
    FailureKind one = KindIn({"a"});
    one.places[0].count = failed;
    one.places[0].scenario_runs = of;
    return one;
  };
  const Scratch scratch;
  std::ofstream(scratch.path("findings.json")) << FindingsJson(
      {{KindStatus::kNew, kind(old_count, old_runs)}}, old_runs);
  return CompareKinds({{Kind("1").Name(), kind(count, runs)}},
                      ReadFindings(scratch.path()).value())[0]
      .status;
}

TEST(Findings, AKnownBucketIsNewIfItIsMuchMoreFrequent) {
  EXPECT_EQ(StatusWithRates(2, 100, 15, 100), KindStatus::kNew);  // p = 0.0008
  EXPECT_EQ(StatusWithRates(2, 100, 14, 100), KindStatus::kOngoing);  // 0.0015
  EXPECT_EQ(StatusWithRates(1, 1000, 10, 10), KindStatus::kNew);
  EXPECT_EQ(StatusWithRates(1000, 900'000, 400'000, 900'000), KindStatus::kNew);
}

TEST(Findings, SmallSamplesAndSmallChangesLeaveABucketOngoing) {
  EXPECT_EQ(StatusWithRates(1, 10'000, 1, 10), KindStatus::kOngoing);
  EXPECT_EQ(StatusWithRates(1, 4, 500, 1000), KindStatus::kOngoing);
  EXPECT_EQ(StatusWithRates(1000, 10'000, 1900, 10'000), KindStatus::kOngoing);
  EXPECT_EQ(StatusWithRates(0, 0, 50, 100), KindStatus::kOngoing);  // unknown
}

TEST(Findings, AKindThatIsGoneIsNotInTheNextBaseline) {
  const Scratch scratch;
  std::ofstream(scratch.path("findings.json")) << FindingsJson(
      {{KindStatus::kNew, Kind("2")}, {KindStatus::kGone, Kind("1")}}, 9);
  const auto before = ReadFindings(scratch.path());
  ASSERT_TRUE(before.ok()) << before.status();
  EXPECT_EQ(before->size(), 1u);
  EXPECT_EQ(before->count("lost-ack-2"), 1u);
}

TEST(Findings, AFileOfAnotherKindIsRefused) {
  const Scratch scratch;
  std::ofstream(scratch.path("findings.json")) << "{\"format\":\"other\"}";
  EXPECT_EQ(ReadFindings(scratch.path("findings.json")).status().code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(ReadFindings(scratch.path("none.json")).status().code(),
            absl::StatusCode::kNotFound);
}

}  // namespace
}  // namespace wringer::sim
