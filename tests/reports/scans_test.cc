// Scans that show one point in time, and scans that do not.
#include "reports/check/scans.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "reports/check/sessions.h"
#include "reports/history/jsonl.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

// Keys a and b, each written twice: entries 1 to 4 of the log.
struct Written {
  Written() {
    a1 = Put("a", 1, 2, 1);
    b1 = Put("b", 3, 4, 2);
    b2 = Put("b", 10, 11, 3);
    a2 = Put("a", 12, 13, 4);
  }

  OpIndex Put(Slice key, std::uint64_t call, std::uint64_t ret,
              std::uint64_t index) {
    const OpIndex op = s.Put(key, call, ret);
    s[op].log_position = {.index = index, .index_in_entry = 0, .term = 1};
    return op;
  }

  // A scan of all keys from event 5 to 20, which saw these versions and says
  // that it read entry `at`.
  void Scan(const std::vector<OpIndex>& saw, std::uint64_t at,
            ReadLevel level = ReadLevel::kStrong, std::uint64_t call = 5) {
    reports::Scan scan{.op_id = 900, .client = 7, .read_requested = level};
    scan.read_delivered = level;
    scan.request = {.begin = "a", .limit = 2};
    scan.parts = {{.node = s.history.InternName("n1"),
                   .at = at,
                   .keys = {{.begin = "a", .end = ""}}}};
    for (const OpIndex op : saw) {
      scan.rows.push_back({s[op].key, s[op].op_id, s[op].written_digest});
    }
    s.history.CompleteScan(
        s.history.CallScan(scan, {call, 0}), Outcome::kOk,
        {std::max<std::uint64_t>(20, call + 1), 20 * HistoryBuilder::kMs});
  }
  reports::Scan& last() { return s.history.scan(s.history.scans().size() - 1); }

  // Only b2 is blue; the last scan asks for red.
  void AskForRed() {
    for (const OpIndex op : {a1, b1, a2}) s.history.SetColor(op, "red");
    s.history.SetColor(b2, "blue");
    last().color = s.history.InternName("red");
  }

  // The kinds of the broken session guarantees.
  std::string Sessions() {
    std::string kinds;
    for (const CheckResult& result : CheckSessions(HistoryIndex(s.history))) {
      if (!result.findings.empty())
        kinds += FindingKindName(result.findings[0].kind);
    }
    return kinds;
  }

  CheckResult Judge() {
    s.history.Seal();
    // The result must be the same after writing and reading the history.
    const auto again = ReadJsonl(WriteJsonl(s.history));
    EXPECT_TRUE(again.ok()) << again.status();
    const CheckResult result = CheckScans(HistoryIndex(s.history));
    EXPECT_EQ(CheckScans(HistoryIndex(*again)).findings.size(),
              result.findings.size());
    return result;
  }

  HistoryBuilder s;
  OpIndex a1, b1, b2, a2;
};

std::string KindOf(const CheckResult& result) {
  if (result.findings.empty()) return "";
  EXPECT_EQ(result.status, CheckStatus::kViolated);
  EXPECT_EQ(result.findings[0].explanation.back().find("Violated property"),
            0u);
  return FindingKindName(result.findings[0].kind);
}

CheckResult Checked(Written* w, Check check, CheckOptions options) {
  w->s.history.Seal();
  options.checks = {check};
  return CheckHistory(w->s.history, options)[0];
}

TEST(Scans, LaterDeleteDoesNotExplainAMissingRow) {
  Written w;
  w.Scan({w.a2}, 4, ReadLevel::kStrong, 16);
  const OpIndex later = w.s.Delete("b", 30, 31);
  w.s[later].log_position = {.index = 5, .index_in_entry = 0, .term = 1};
  EXPECT_NE(KindOf(w.Judge()), "");
}

// The scan misses b2, which was acknowledged 5 ms before, and a2.
TEST(Scans, StalenessOfAWeakScanIsThatOfItsStalestKey) {
  Written w;
  w.Scan({w.a1, w.b1}, 2, ReadLevel::kLocal, 16);
  w.s.history.scan(0).call_ns = 16 * HistoryBuilder::kMs;
  CheckOptions options;
  options.staleness.ns = 5 * HistoryBuilder::kMs;
  EXPECT_TRUE(Checked(&w, Check::kStaleness, options).holds());
  options.staleness.ns = 4 * HistoryBuilder::kMs;
  EXPECT_EQ(KindOf(Checked(&w, Check::kStaleness, options)), "stale-scan");
  EXPECT_EQ(KindOf(Checked(&w, Check::kRegular, options)), "stale-scan");
  EXPECT_EQ(KindOf(Checked(&w, Check::kScans, options)), "stale-scan");
  options.skip_weak_reads = true;
  EXPECT_TRUE(Checked(&w, Check::kScans, options).holds());
}

TEST(Scans, MissingKeyIsStaleUnlessADeleteExplainsIt) {
  for (const bool deleted : {true, false}) {
    Written w;
    if (deleted) w.s.Delete("b", 14, 0);
    w.Scan({w.a2}, 4, ReadLevel::kLocal, 16);
    w.s.history.scan(0).call_ns = 16 * HistoryBuilder::kMs;
    EXPECT_EQ(Checked(&w, Check::kRegular, {}).holds(), deleted);
  }
}

TEST(Scans, SnapshotAtAnyLogIndexIsAccepted) {
  for (const int state : {2, 3, 4}) {
    Written w;
    w.Scan({state < 4 ? w.a1 : w.a2, state < 3 ? w.b1 : w.b2},
           std::uint64_t(state));
    EXPECT_EQ(KindOf(w.Judge()), "") << state;
  }
}

TEST(Scans, RowsFromDifferentPointsInTimeAreATornScan) {
  Written w;
  w.Scan({w.a2, w.b1}, 4);
  const CheckResult result = w.Judge();
  ASSERT_EQ(KindOf(result), "torn-scan");
  EXPECT_EQ(result.findings[0].explanation[1],
            "The result has v4 of a, which entry 4 wrote, but it has v2 of b, "
            "which was "
            "replaced after entry 2.");
}

TEST(Scans, LaterDeleteBesideAnOldRowIsATornScan) {
  Written w;
  const OpIndex gone = w.s.Delete("b", 14, 15);
  w.s[gone].log_position = {.index = 5, .index_in_entry = 0, .term = 1};
  w.s[w.b1].log_position.index = 1;
  w.s[w.a1].log_position.index = 2;
  w.Scan({w.a1}, 3);  // b is missing, though a is old
  EXPECT_EQ(KindOf(w.Judge()), "torn-scan");
}

TEST(Scans, OldSnapshotIsStaleUnlessTheReadLevelAllowsIt) {
  Written strong;
  strong.Scan({strong.a1, strong.b1}, 2, ReadLevel::kStrong, 16);
  EXPECT_EQ(KindOf(strong.Judge()), "stale-scan");
  Written local;
  local.Scan({local.a1, local.b1}, 2, ReadLevel::kLocal, 16);
  EXPECT_EQ(KindOf(local.Judge()), "");
}

TEST(Scans, IndeterminateWriteMayAppearInAnySnapshot) {
  Written w;
  const OpIndex open = w.s.Put("b", 6, 0);
  w.Scan({w.a2, open}, 4);
  EXPECT_EQ(KindOf(w.Judge()), "");
}

TEST(Scans, RowThatWasNeverWrittenIsAPhantom) {
  Written w;
  w.Scan({w.a1, w.b1}, 2);
  w.s.history.scan(0).rows[0].tag = 77;
  EXPECT_EQ(KindOf(w.Judge()), "phantom");
}

// Log indexes of two groups cannot be compared: key b was moved here from
// another group.
TEST(Scans, MovedKeyMayShowItsValueFromBeforeTheShardMove) {
  Written w;
  const std::uint64_t moved = std::uint64_t{5} << 40;
  w.s[w.b2].log_position.index = moved | 2;
  w.Scan({w.a1, w.b1}, 1);
  w.s.history.scan(0).parts[0].keys = {{"a", "b", 0}, {"b", "", 5}};
  EXPECT_EQ(KindOf(w.Judge()), "");
  Written torn;
  torn.s[torn.b2].log_position.index = moved | 2;
  torn.Scan({torn.a2, torn.b1}, 1);
  torn.s.history.scan(0).parts[0].keys = {{"a", "b", 0}, {"b", "", 5}};
  EXPECT_EQ(KindOf(torn.Judge()), "torn-scan");
}

// A group gave the keys to another one and got them back with epoch 5. One of
// its replicas is still at an entry from before.
TEST(Scans, LaggingReplicaMayReturnStateFromBeforeShardMoves) {
  const auto scan = [](std::uint64_t at, ReadLevel level) {
    Written w;
    w.s[w.b2].log_position.index = std::uint64_t{3} << 40 | 7;
    w.s[w.a2].log_position.index = std::uint64_t{3} << 40 | 9;
    w.Scan({w.a1, w.b2}, at, level, 16);
    w.s.history.scan(0).parts[0].keys = {{"a", "", 5}};
    return KindOf(w.Judge());
  };
  EXPECT_EQ(scan(8, ReadLevel::kLocal), "");
  EXPECT_EQ(scan(6, ReadLevel::kLocal), "torn-scan");  // b2 came later
  EXPECT_NE(scan(8, ReadLevel::kStrong), "");
}

TEST(Scans, FilteredScanMustReturnExactlyTheMatchingRows) {
  const auto scan = [](bool with_a, bool with_b) {
    Written w;
    std::vector<OpIndex> saw;
    if (with_a) saw.push_back(w.a2);
    if (with_b) saw.push_back(w.b2);
    w.Scan(saw, 4);
    w.AskForRed();
    return KindOf(w.Judge());
  };
  EXPECT_EQ(scan(true, false), "");
  EXPECT_EQ(scan(false, false), "stale-scan");
  EXPECT_EQ(scan(true, true), "malformed-scan");
}

TEST(Scans, PendingWriteExplainsAMissingRowOnlyIfItFailsTheFilter) {
  const auto scan = [](Slice color, std::uint64_t call) {
    Written w;
    w.s.history.SetColor(w.s.Put("a", call, 0), color);
    w.Scan({}, 4);
    w.AskForRed();
    return w.Judge().holds();
  };
  EXPECT_TRUE(scan("blue", 14));
  EXPECT_FALSE(scan("red", 14));
  EXPECT_FALSE(scan("blue", 21));  // after the answer
}

TEST(Scans, RowExcludedByTheFilterIsNotCountedAsStale) {
  Written w;
  w.Scan({w.a2}, 4, ReadLevel::kLocal, 16);
  w.AskForRed();
  EXPECT_TRUE(Checked(&w, Check::kRegular, {}).holds());
}

TEST(Scans, ResultMustRespectOrderRangeAndLimit) {
  const std::pair<const char*, void (*)(Scan&)> flaws[] = {
      {"out of order", [](Scan& s) { std::swap(s.rows[0], s.rows[1]); }},
      {"out of order", [](Scan& s) { s.request->descending = true; }},
      {"twice", [](Scan& s) { s.rows[1] = s.rows[0]; }},
      {"its limit", [](Scan& s) { s.request->limit = 1; }},
      {"its limit", [](Scan& s) { s.other_rows = 1; }},
      {"outside", [](Scan& s) { s.request->begin = "b"; }},
      {"outside", [](Scan& s) { s.request->end = "b"; }},
      {"but no row",
       [](Scan& s) {
         s.rows.clear();
         s.has_cursor = true;
       }},
      {"in 0 shards", [](Scan& s) { s.parts[0].keys[0].end = "b"; }},
      {"in 2 shards", [](Scan& s) { s.parts.push_back(s.parts[0]); }}};
  for (const auto& [words, spoil] : flaws) {
    Written w;
    w.Scan({w.a2, w.b2}, 4);
    spoil(w.last());
    const CheckResult result = w.Judge();
    ASSERT_EQ(KindOf(result), "malformed-scan") << words;
    EXPECT_NE(result.findings[0].explanation[0].find(words), std::string::npos);
  }
  Written down;
  down.Scan({down.b2, down.a2}, 4);
  down.last().request->descending = true;
  EXPECT_EQ(KindOf(down.Judge()), "");
}

TEST(Scans, PartialResultMustHaveACursor) {
  for (const bool cursor : {true, false}) {
    Written w;
    w.Scan({w.a2}, 4);
    w.last().has_cursor = cursor;
    if (cursor) w.last().request->end = w.last().parts[0].keys[0].end = "b";
    EXPECT_EQ(w.Judge().holds(), cursor);
  }
}

TEST(Scans, CountMustMatchTheStateAtItsLogIndex) {
  const auto count = [](std::uint64_t red, std::uint64_t at, bool open_write) {
    Written w;
    if (open_write) w.s.Delete("a", 14, 0);
    w.Scan({}, at);
    w.AskForRed();
    w.last().count = red;
    return KindOf(w.Judge());
  };
  EXPECT_EQ(count(2, 2, false), "");
  EXPECT_EQ(count(1, 3, false), "");
  EXPECT_EQ(count(2, 3, false), "wrong-count");
  EXPECT_EQ(count(0, 3, false), "wrong-count");
  EXPECT_EQ(count(0, 3, true), "");
  EXPECT_EQ(count(1, 1, false), "stale-scan");
}

TEST(Scans, DetectsAReadYourWritesViolation) {
  const auto scan = [](std::uint32_t writer, bool with_b, bool red) {
    Written w;
    w.s[w.b2].client = writer;
    std::vector<OpIndex> saw = {w.a1};
    if (with_b) saw.push_back(w.b1);
    w.Scan(saw, 2, ReadLevel::kSession, 16);
    if (red) w.AskForRed();
    return w.Sessions();
  };
  EXPECT_EQ(scan(8, true, false), "");
  EXPECT_EQ(scan(7, true, false), "read-your-writes");
  EXPECT_EQ(scan(7, false, false), "read-your-writes");
  EXPECT_EQ(scan(7, false, true), "");  // b2 is blue
}

TEST(Scans, CountMustSatisfyReadYourWritesAndMonotonicReads) {
  const auto count = [](bool wrote, bool read, std::uint64_t at) {
    Written w;
    w.s[w.b2].client = wrote ? 7 : 8;
    w.s.client = 7;
    if (read) w.s.Get("b", w.s.TagOf(w.b2), 14, 15);
    w.Scan({}, at, ReadLevel::kSession, 16);
    w.last().count = 2;
    return w.Sessions();
  };
  EXPECT_EQ(count(false, false, 2), "");
  EXPECT_EQ(count(true, false, 2), "read-your-writes");
  EXPECT_EQ(count(false, true, 2), "non-monotonic-read");
  EXPECT_EQ(count(true, true, 3), "");
}

TEST(Scans, MonotonicReadsAreCheckedAcrossScansAndGets) {
  for (const bool first_scans : {true, false}) {
    for (const bool second_scans : {true, false}) {
      for (const bool back : {true, false}) {
        Written w;
        w.s.client = 7;
        const auto read = [&w](bool scans, OpIndex b, std::uint64_t call) {
          if (scans) return w.Scan({w.a1, b}, 3, ReadLevel::kSession, call);
          w.s.Get("b", w.s.TagOf(b), call, call + 1);
        };
        read(first_scans, back ? w.b2 : w.b1, 21);
        read(second_scans, back ? w.b1 : w.b2, 23);
        EXPECT_EQ(w.Sessions(), back ? "non-monotonic-read" : "");
      }
    }
  }
}

TEST(Scans, DetectsANonMonotonicGetAfterScanningAPendingWrite) {
  Written w;
  const OpIndex open = w.s.Put("b", 14, 0);
  w.s.client = 7;
  w.s.Get("b", w.s.TagOf(w.b2), 15, 16);
  w.s.Get("b", w.s.TagOf(w.b2), 17, 18);
  w.Scan({w.a2, open}, 5, ReadLevel::kSession, 21);
  w.s.Get("b", w.s.TagOf(w.b2), 23, 24);
  EXPECT_EQ(w.Sessions(), "non-monotonic-read");
}

}  // namespace
}  // namespace wringer::reports
