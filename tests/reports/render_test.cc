// The text of the reports for the example of failover.h, byte for byte.
#include <string>

#include "gtest/gtest.h"
#include "reports/check/check_foreign.h"
#include "reports/check/check_history.h"
#include "reports/history/import.h"
#include "reports/history/utf8.h"
#include "reports/render/check_lines.h"
#include "reports/render/result_json.h"
#include "reports/render/run_text.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "reports/report/check_labels.h"
#include "tests/reports/failover.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

std::vector<CheckResult> Results(const History& history) {
  return CheckHistory(history);
}

TEST(CheckLabels, PassAndFailLabelsDiffer) {
  for (const CheckResult& check : Results(AsyncFailover())) {
    const CheckLabels labels = CheckLabelsOf(check);
    EXPECT_NE(labels.violated_text, labels.held_text) << check.id;
    EXPECT_NE(labels.violated_text, labels.property) << check.id;
    EXPECT_FALSE(labels.violated_text.starts_with("no "))
        << labels.violated_text;
    EXPECT_FALSE(labels.property.starts_with("no ")) << labels.property;
  }
}

TEST(CheckLabels, UnknownCheckGetsAGenericFailureLabel) {
  CheckResult check;
  check.name = "snapshot isolation";
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "snapshot isolation violated");
  check.name = "strict serializable";
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "not strict serializable");
  check.name = "latency";
  check.is_performance_limit = true;
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "latency too high");
}

TEST(CheckLabels, FailureLabelComesFromTheFirstFinding) {
  CheckResult check;
  check.name = "queue";
  check.findings.emplace_back().kind = FindingKind::kDuplicateApply;
  check.findings.emplace_back().kind = FindingKind::kLostAck;
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "element dequeued twice");

  check.name = "converges";
  check.id = "convergence";
  check.findings[0].kind = FindingKind::kLateConvergence;
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "did not converge in time");
  check.findings[0].kind = FindingKind::kDivergence;
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "replicas differ");

  check.id = "lost-acks";
  check.findings[0].kind = FindingKind::kStaleRead;
  EXPECT_EQ(CheckLabelsOf(check).violated_text, "acknowledged writes missed");
}

TEST(Render, CheckResultLinesMatchGoldenText) {
  std::vector<CheckResult> results = Results(AsyncFailover());
  results[1].guaranteed = false;
  results[4].status = CheckStatus::kInconclusive;
  results[4].notes = {"the budget of steps was used up"};
  EXPECT_EQ(
      CheckLines(results, {.ascii = true}),
      R"(  x not linearizable             key "k17" at 7.412 s                                         SAFETY
  . acknowledged writes lost     1 of 2 acknowledged writes                           not guaranteed
  + no phantom value             3 values checked
  + converges                    2.1 s after the load ended   (limit 5 s)
  ! at-most-once execution       undecided: the budget of steps was used up             INCONCLUSIVE
)");
  EXPECT_EQ(CheckLines({results[2], results[0]}, {}),
            R"(  ✓ no phantom value             3 values checked
  ✗ not linearizable             key "k17" at 7.412 s                                         SAFETY
)");
}

TEST(Render, VerdictIsPrintedAfterAWrappedSummary) {
  const std::string line = CheckLine(
      LineSign::kViolated, "name",
      "a summary that is too long for one line of the terminal, so it wraps",
      "SAFETY", {});
  EXPECT_LT(line.find('\n'), line.find("wraps"));
  EXPECT_TRUE(line.ends_with(" SAFETY\n")) << line;
}

TEST(Render, LateConvergenceExplanationIncludesThePrecedingFault) {
  History history = AsyncFailover();
  history.final_state().limit_ns = 1000 * 1'000'000;
  for (const CheckResult& check : Results(history)) {
    if (check.id != "convergence") continue;
    ASSERT_EQ(check.findings.size(), 1u);
    const std::string story = StoryText(history, check.findings[0], {});
    EXPECT_NE(story.find("power-loss on n2"), std::string::npos) << story;
    EXPECT_NE(story.find("goes down"), std::string::npos) << story;
    EXPECT_NE(check.summary.find("(limit 1 s)"), std::string::npos);
    return;
  }
  FAIL() << "convergence was not checked";
}

TEST(Render, FailureExplanationMatchesGoldenText) {
  const History history = AsyncFailover();
  const auto results = Results(history);
  EXPECT_EQ(StoryText(history, *FirstFinding(results), {}),
            R"(What happened to k17
     7.051 s  client 2   put k17 = v871               acknowledged by n2 (leader, term 4)
     7.108 s  client 3   put k17 = v902               acknowledged by n2 (leader, term 4)
     7.233 s  n2         goes down
     7.233 s  fault      power-loss on n2             effective: 3 unsynced WAL records gone
     7.396 s  n4         becomes leader, term 5       its log ends 1 entry before v902
     7.412 s  client 6   get k17 -> v871              served by n4 (leader, term 5)
Explanation
  1. client 2 called put k17 = v871 at 7.040 s; it was acknowledged by n2 (leader, term 4) at
     7.051 s.
  2. Then client 3 called put k17 = v902 at 7.095 s; it was acknowledged by n2 (leader, term 4) at
     7.108 s.
  3. Later, client 6 called get k17 -> v871 at 7.404 s; it was served by n4 (leader, term 5) at
     7.412 s.
  4. That operation should have seen v902 or a newer version, because v871 had been overwritten.
  5. No client ever saw v902 again: an acknowledged write was lost.
  6. Violated property: linearizability (every operation takes effect atomically between its call
     and its response).
)");
}

TEST(Render, TimelineMatchesGoldenText) {
  const History history = AsyncFailover();
  const auto results = Results(history);
  const Finding& finding = *FirstFinding(results);
  EXPECT_EQ(
      TimelineText(history, finding, {}),
      R"(              7.030 s              7.126 s              7.221 s              7.316 s
              ╵                    ╵                    ╵                    ╵
  client 2      ├─┤
                put k17 = v871
  client 3                  ├──┤
                            put k17 = v902
  client 6                                                                                      ├┤
                                                                                     get k17 -> v871
  n2          █4██████████████████████████████████████████××××××××××××××××××××××××××××××××××××××××××
  n4          ────────────────────────────────────────────────────────────────────────────────█5████
  lose                                      power-loss n2 ▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒
              █ leader, term  ─ follower  × down  ~ paused  ▒ fault  ▸ unknown
)");
  EXPECT_EQ(
      TimelineText(history, finding, {.ascii = true, .width = 80}),
      R"(              7.030 s         7.125 s         7.220 s         7.314 s
              '               '               '               '
  client 2     |-|
               put k17 = v871
  client 3              |--|
                        put k17 = v902
  client 6                                                                   ||
                                                                 get k17 -> v871
  n2          L4LLLLLLLLLLLLLLLLLLLLLLLLLLLLLLLLxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  n4          -------------------------------------------------------------L5LLL
  lose                            power-loss n2 %%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%%
              L leader, term  - follower  x down  ~ paused  % fault  > unknown
)");
}

TEST(Render, JsonResultsMatchGoldenText) {
  const History history = AsyncFailover();
  std::string text;
  JsonWriter json(&text);
  WriteResults(history, {Results(history)[1]}, &json);
  EXPECT_EQ(
      text,
      R"([{"name":"lost-acks","title":"no acknowledged write lost","passed":false,"status":"violated","guaranteed":true,"violations":1,"coverage":2,"left_out":0,"method":"final state + later operations","steps":3,"summary":"1 of 2 acknowledged writes","notes":[],"findings":[{"kind":"lost-ack","key":"k17","at_ns":7412000000,"count":1,"counted_all":true,"ops":[{"op":871,"client":2,"text":"put k17 = v871","outcome":"ok","node":"n2","call_ns":7040000000,"return_ns":7051000000,"term":4,"index":40},{"op":902,"client":3,"text":"put k17 = v902","outcome":"ok","node":"n2","call_ns":7095000000,"return_ns":7108000000,"term":4,"index":41},{"op":911,"client":6,"text":"get k17 -> v871","outcome":"ok","node":"n4","call_ns":7404000000,"return_ns":7412000000,"term":5,"index":40}],"faults":["lose"],"explanation":["client 3's put k17 = v902 was acknowledged by n2 (leader, term 4) at 7.108 s.","Later, client 6's get k17 -> v871, called at 7.404 s and served by n4 (leader, term 5), saw an older version; v902 was never seen again.","Violated property: an acknowledged write persists until it is overwritten."]}]}])");
}

TEST(Render, ImportedHistoryExplanationMatchesGoldenText) {
  const auto history = ImportJepsenLog(
      "INFO  jepsen.util - 0\t:invoke\t:write\t1\n"
      "INFO  jepsen.util - 0\t:ok\t:write\t1\n"
      "INFO  jepsen.util - 1\t:invoke\t:read\tnil\n"
      "INFO  jepsen.util - 1\t:ok\t:read\t2\n",
      {});
  ASSERT_TRUE(history.ok());
  const CheckResult result = CheckForeign(*history);
  ASSERT_EQ(result.findings.size(), 1u);
  EXPECT_EQ(ForeignStoryText(*history, result.findings[0], {}),
            R"(What happened
  process 1: read -> 2 (line 3, response at line 4)
Explanation
  1. process 1: read -> 2 (line 3, response at line 4) requires 2, which was never written; the
     register started as nil.
  2. Violated property: linearizability (every operation takes effect atomically between its call
     and its response).
)");
}

TEST(Render, JsonListsNemesisFaultsThatOverlapTheViolation) {
  const auto history = ImportJepsenEdn(
      "{:process :nemesis :type :info :f :start-kill :value [:n1]} "
      "{:process :nemesis :type :info :f :stop-kill}\n"
      "{:process :nemesis :type :info :f :kill} "
      "{:process :nemesis :type :info :f :start} "
      "{:process :nemesis :type :info :f :start}\n"
      "{:process 0 :type :invoke :f :read}\n"
      "{:process :nemesis :type :info :f :start-partition :value \"n2\"}\n"
      "{:process :nemesis :type :info :f :bump-clock}\n"
      "{:process 0 :type :ok :f :read :value 2}\n"
      "{:process :nemesis :type :info :f :stop-partition}\n",
      {});
  ASSERT_TRUE(history.ok()) << history.status();
  std::string text;
  JsonWriter json(&text);
  WriteForeignResults(*history, {CheckForeign(*history)}, &json);
  EXPECT_NE(text.find(R"x("faults":["start-partition \"n2\" (lines 4 to 7)",)x"
                      R"x("bump-clock (line 5)"])x"),
            std::string::npos)
      << text;
}

TEST(Render, ColorOutputDiffersOnlyByEscapeCodes) {
  const History history = AsyncFailover();
  const auto results = Results(history);
  std::string painted =
      CheckLines(results, {.color = true}) +
      StoryText(history, results[0].findings[0], {.color = true});
  const std::string plain =
      CheckLines(results, {}) + StoryText(history, results[0].findings[0], {});
  EXPECT_NE(painted, plain);
  for (std::size_t at = painted.find('\033'); at != std::string::npos;
       at = painted.find('\033')) {
    painted.erase(at, painted.find('m', at) - at + 1);
  }
  EXPECT_EQ(painted, plain);
}

// No line is wider than asked and nothing but ASCII is used where it may not
// be, whatever the finding.
void ExpectFits(const std::string& text, const Style& style) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    ASSERT_NE(end, std::string::npos);
    const Slice line = Slice(text).substr(at, end - at);
    ASSERT_LE(Utf8Columns(line), static_cast<std::size_t>(style.width)) << line;
    for (const char c : line) {
      ASSERT_TRUE(!style.ascii || static_cast<unsigned char>(c) < 0x80);
    }
    at = end + 1;
  }
}

TEST(Render, EveryFindingFitsTheTerminalWidth) {
  HistoryBuilder degenerate;
  degenerate.Get(std::string(300, 'x'), 77, 0, 0);
  degenerate[0].outcome = Outcome::kOk;  // called, answered at one moment
  degenerate[0].return_seq = 0;
  degenerate[0].return_ns = 0;
  HistoryBuilder open;
  const OpIndex lost = open.Put("k", 1, 0);
  open.Get("k", open.TagOf(lost), 2, 3);
  open.Get("k", kInitialTag, 4, 5);
  HistoryBuilder crowd;
  for (std::uint32_t i = 0; i < 40; ++i) {
    crowd[crowd.Put("k", 1 + i, 100 + i)].tag_known = true;
  }
  const OpIndex odd = crowd.Get("k", 0, 200, 201);
  crowd[odd].tag_known = false;
  crowd[odd].found = true;
  for (const History& history :
       {AsyncFailover(), degenerate.history, open.history, crowd.history}) {
    for (const Style& style :
         {Style{.width = 60}, Style{.ascii = true, .width = 100}}) {
      const auto results = Results(history);
      ExpectFits(CheckLines(results, style), style);
      for (const CheckResult& result : results) {
        for (const Finding& finding : result.findings) {
          ExpectFits(StoryText(history, finding, style), style);
          ExpectFits(TimelineText(history, finding, style), style);
        }
      }
    }
  }
}

TEST(ShrunkText, MentionsOperationsOnlyIfTheRunHadSome) {
  EXPECT_EQ(
      ShrunkText({.seed = "1", .operations = 0, .faults = 2, .complete = true}),
      "shrunk from 2 faults, same symptom");
  EXPECT_EQ(
      ShrunkText({.seed = "1", .operations = 1, .faults = 2, .complete = true}),
      "shrunk from 1 operation and 2 faults, same symptom");
}

}  // namespace
}  // namespace wringer::reports
