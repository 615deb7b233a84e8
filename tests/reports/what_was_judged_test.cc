// Checks say which operations they judged, and hold only if something could
// have failed them.
#include <string>

#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

CheckResult ResultOf(Check check, const HistoryBuilder& s) {
  CheckOptions options;
  options.checks = {check};
  options.skip_weak_reads = true;
  return CheckHistory(s.history, options)[0];
}

// n1 leads, and is the only replica. `write` < 0: it holds nothing.
void EndWith(HistoryBuilder* s, int write) {
  FinalState& end = s->history.final_state();
  end.recorded = true;
  end.healed_ns = 100 * HistoryBuilder::kMs;
  end.converged_ns = 120 * HistoryBuilder::kMs;
  FinalReplica replica{.node = s->history.InternName("n1"),
                       .authoritative = true};
  if (write >= 0) {
    const Operation& op = (*s)[static_cast<OpIndex>(write)];
    replica.entries.push_back({.key = op.key,
                               .tag = op.op_id,
                               .digest = op.written_digest,
                               .found = true});
  }
  end.replicas = {replica};
}

TEST(CheckCoverage, SummaryCountsWeakReadsThatWereNotChecked) {
  HistoryBuilder s;
  const Tag old = s.TagOf(s.Put("k", 1, 2));
  const Tag last = s.TagOf(s.Put("k", 3, 4));
  s.Get("k", last, 5, 6);
  const OpIndex stale = s.Get("k", old, 7, 8);
  s[stale].read_delivered = ReadLevel::kLocal;
  CheckResult result = ResultOf(Check::kLinearizable, s);
  EXPECT_TRUE(result.holds());
  EXPECT_EQ(result.left_out, 1u);
  EXPECT_EQ(result.summary,
            "writes and strong reads of 1 key; 1 local read was not checked");
  s[s.Get("k", old, 9, 10)].read_delivered = ReadLevel::kSession;
  result = ResultOf(Check::kLinearizable, s);
  EXPECT_EQ(result.summary,
            "writes and strong reads of 1 key; 2 weak reads were not checked");
}

TEST(CheckCoverage, LinearizabilityIsUntestedWithOnlyWeakReads) {
  HistoryBuilder s;
  const Tag a = s.TagOf(s.Put("k", 1, 2));
  s[s.Get("k", a, 3, 4)].read_delivered = ReadLevel::kLocal;
  s[s.Get("k", a, 5, 6)].read_delivered = ReadLevel::kLocal;
  CheckResult result = ResultOf(Check::kLinearizable, s);
  EXPECT_EQ(result.status, CheckStatus::kNotApplicable);
  EXPECT_EQ(result.summary,
            "nothing was read, except by 2 local reads, which are not checked");
  s.Get("other", kInitialTag, 7, 8);
  result = ResultOf(Check::kLinearizable, s);
  EXPECT_EQ(result.summary,
            "no key was both written and read, except by 2 local reads, which "
            "are not checked");
}

TEST(CheckCoverage, DeletesOfAbsentKeysAloneExerciseNoCheck) {
  HistoryBuilder s;
  const Tag deletion = s.TagOf(s.Delete("k", 1, 2));
  s.Get("k", deletion, 3, 4);
  EndWith(&s, -1);
  for (const CheckResult& result : CheckHistory(s.history)) {
    EXPECT_EQ(result.status, CheckStatus::kNotApplicable) << result.name;
  }
  s.Put("k", 5, 6);
  EXPECT_TRUE(ResultOf(Check::kPhantoms, s).holds());
}

TEST(CheckCoverage, FindingReportsTheLastLostWrite) {
  HistoryBuilder s;
  for (std::uint64_t t = 1; t < 9; t += 2) s.Put("k", t, t + 1);
  s.history.AddFault({.id = "w",
                      .kind = "wipe",
                      .target = "n1",
                      .start_ns = 50 * HistoryBuilder::kMs,
                      .stop_ns = 60 * HistoryBuilder::kMs,
                      .effective = true});
  EndWith(&s, -1);
  const CheckResult result = ResultOf(Check::kLostAcks, s);
  EXPECT_EQ(result.violations, 4u);
  EXPECT_EQ(result.observed_losses, 0u);
  ASSERT_EQ(result.findings.size(), 1u);
  const Finding& finding = result.findings[0];
  EXPECT_EQ(finding.missed_write, OpIndex{3});
  // The damage shows in the end, so the fault after the write is its cause.
  EXPECT_EQ(finding.at_ns, 120 * HistoryBuilder::kMs);
  EXPECT_EQ(finding.faults, std::vector<std::uint32_t>{0});
  EXPECT_EQ(finding.explanation[1], "At the end, n1 holds no value for k.");
}

TEST(CheckCoverage, LostWriteCountsAsNoticedOnlyIfAClientReadTheKey) {
  HistoryBuilder s;
  s.Put("a", 1, 2);
  s.Put("b", 3, 4);
  s.Get("a", kInitialTag, 5, 6);
  EndWith(&s, -1);
  const CheckResult result = ResultOf(Check::kLostAcks, s);
  EXPECT_EQ(result.violations, 2u);
  EXPECT_EQ(result.observed_losses, 1u);
  // What a client saw comes first.
  EXPECT_EQ(result.findings[0].key_text, "a");
  EXPECT_NE(result.findings[0].explanation[1].find("found no value"),
            std::string::npos);
}

}  // namespace
}  // namespace wringer::reports
