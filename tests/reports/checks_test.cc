// Every checker against histories it must accept and histories it must not.
#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "reports/check/facts/index.h"
#include "reports/check/linearizable.h"
#include "tests/reports/failover.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kMs = HistoryBuilder::kMs;

CheckResult Judge(Check check, const History& history,
                  CheckOptions options = {}) {
  options.checks = {check};
  options.guaranteed = {check};
  return CheckHistory(history, options)[0];
}

// Expects a violation with operations, a kind, and the broken rule as the last
// sentence.
void ExpectFound(const CheckResult& result, const std::string& kind) {
  ASSERT_EQ(result.status, CheckStatus::kViolated) << result.name;
  ASSERT_FALSE(result.findings.empty());
  const Finding& finding = result.findings[0];
  EXPECT_EQ(FindingKindName(finding.kind), kind);
  ASSERT_FALSE(finding.explanation.empty());
  EXPECT_EQ(finding.explanation.back().find("Violated property"), 0u);
}

void HoldAtTheEnd(HistoryBuilder* s, const char* node, Tag tag) {
  FinalState& final_state = s->history.final_state();
  final_state.recorded = true;
  FinalReplica replica;
  replica.node = s->history.InternName(node);
  replica.authoritative = final_state.replicas.empty();
  if (tag != kInitialTag) {
    const auto digest = (*s)[static_cast<OpIndex>(tag - 1)].written_digest;
    replica.entries.push_back(
        {.key = 0, .tag = tag, .digest = digest, .found = true});
  }
  final_state.replicas.push_back(replica);
}

// n2 has acknowledged a newer write, and n1 answers with the older one.
struct TwoLeaders {
  HistoryBuilder s;
  NameId n1 = s.history.InternName("n1");
  NameId n2 = s.history.InternName("n2");
  OpIndex a = s.Put("k", 1, 2);
  OpIndex b = s.Put("k", 13, 14);
  OpIndex r = s.Get("k", s.TagOf(a), 15, 16);

  TwoLeaders() {
    s[b].node = n2;
    s[r].node = n1;
  }
};

// --- linearizable ---

TEST(Linearizable, AReadMaySeeEitherSideOfAConcurrentWrite) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 9);
  s.Get("k", s.TagOf(a), 4, 5);
  s.Get("k", s.TagOf(b), 6, 7);
  EXPECT_TRUE(Judge(Check::kLinearizable, s.history).holds());
}

TEST(Linearizable, ReadOfAnOlderValueAfterANewerOneIsAViolation) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 9);
  s.Get("k", s.TagOf(b), 4, 5);
  s.Get("k", s.TagOf(a), 6, 7);
  ExpectFound(Judge(Check::kLinearizable, s.history), "lost-ack");
}

TEST(Linearizable, ReportsTheLastOfSeveralLostWrites) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  const OpIndex last = s.Put("k", 5, 6);
  s.Get("k", kInitialTag, 7, 8);
  const CheckResult result = Judge(Check::kLinearizable, s.history);
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.findings[0].missed_write, last);
}

TEST(Linearizable, MissedWriteThatReappearsIsAStaleReadNotALoss) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  const OpIndex stale = s.Get("k", s.TagOf(a), 5, 6);
  s.Get("k", s.TagOf(b), 7, 8);
  const CheckResult result = Judge(Check::kLinearizable, s.history);
  ExpectFound(result, "stale-read");
  EXPECT_EQ(result.findings[0].ops, (std::vector<OpIndex>{a, b, stale}));
  EXPECT_EQ(result.findings[0].proof_op, stale);
  EXPECT_EQ(result.findings[0].missed_write, b);
  EXPECT_EQ(result.findings[0].at_ns, 6 * kMs);
}

TEST(Linearizable, TheFirstOfManyStaleReadsIsShown) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  const OpIndex first = s.Get("k", s.TagOf(a), 5, 6);
  for (std::uint64_t t = 10; t < 100; t += 2) s.Get("k", s.TagOf(a), t, t + 1);
  s.Get("k", s.TagOf(b), 200, 201);
  const CheckResult result = Judge(Check::kLinearizable, s.history);
  ASSERT_EQ(result.findings.size(), 1u);
  EXPECT_EQ(result.findings[0].proof_op, first);
}

TEST(Linearizable, AWriteOfUnknownOutcomeMayTakeEffectLate) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 0);
  s.Get("k", kInitialTag, 5, 6);
  s.Get("k", s.TagOf(w), 7, 8);
  EXPECT_TRUE(Judge(Check::kLinearizable, s.history).holds());
  s.Get("k", kInitialTag, 9, 10);
  ExpectFound(Judge(Check::kLinearizable, s.history), "dirty-read");
}

TEST(Linearizable, DeleteIsDistinctFromTheInitialAbsence) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  const OpIndex d = s.Delete("k", 3, 4);
  s.Get("k", s.TagOf(d), 5, 6);
  EXPECT_TRUE(Judge(Check::kLinearizable, s.history).holds());
  // The key was absent before the first write, too, but that is an older
  // version.
  s.Get("k", kInitialTag, 7, 8);
  EXPECT_FALSE(Judge(Check::kLinearizable, s.history).holds());
}

TEST(Linearizable, AChainOfCompareAndSetsMustBeContiguous) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Cas("k", s.TagOf(a), 3, 10);
  s.Cas("k", s.TagOf(b), 4, 11);
  EXPECT_TRUE(Judge(Check::kLinearizable, s.history).holds());
  // A write that must fall between the first put and the cas of it.
  HistoryBuilder t;
  const OpIndex c = t.Put("k", 1, 2);
  t.Put("k", 3, 4);
  t.Cas("k", t.TagOf(c), 5, 6);
  EXPECT_FALSE(Judge(Check::kLinearizable, t.history).holds());
}

TEST(Linearizable, TwoCompareAndSetsOfOneVersionAreALostUpdate) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  s.Cas("k", s.TagOf(a), 3, 6);
  s.Cas("k", s.TagOf(a), 4, 7);
  ExpectFound(Judge(Check::kLinearizable, s.history), "lost-update");
}

TEST(Linearizable, FailedCompareAndSetIsCheckedAsARead) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  s.Refused("k", s.TagOf(a), s.TagOf(b), 5, 6);
  EXPECT_TRUE(Judge(Check::kLinearizable, s.history).holds());
  s.Refused("k", s.TagOf(b), s.TagOf(b), 7, 8);
  ExpectFound(Judge(Check::kLinearizable, s.history), "wrong-refusal");
}

TEST(Linearizable, FirstReadOfAnUnwrittenValueIsAPhantom) {
  HistoryBuilder s;
  s.Get("k", 77, 1, 2);
  ExpectFound(Judge(Check::kLinearizable, s.history), "phantom");
}

TEST(Linearizable, CountsEveryViolatingKeyButCapsTheFindings) {
  HistoryBuilder s;
  for (int i = 0; i < 40; ++i) {
    const std::string key = "k" + std::to_string(i);
    const OpIndex a = s.Put(key, 1, 2);
    s.Put(key, 3, 4);
    if (i % 2 == 0) s.Get(key, s.TagOf(a), 5, 6);
  }
  const CheckResult result = Judge(Check::kLinearizable, s.history);
  EXPECT_EQ(result.violations, 20u);
  EXPECT_EQ(result.findings.size(), CheckResult::kMaxFindings);
}

TEST(Linearizable, ValidLogOrderIsAcceptedWithoutASearch) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 9);
  const OpIndex b = s.Put("k", 2, 8);
  const OpIndex r = s.Get("k", s.TagOf(a), 10, 11);
  s[a].log_position = {.index = 2, .index_in_entry = 0, .term = 1};
  s[b].log_position = {.index = 1, .index_in_entry = 0, .term = 1};
  s[r].log_position = {.index = 2,
                       .index_in_entry = ReportedLogPosition::kEndOfEntry,
                       .term = 1};
  EXPECT_EQ(Judge(Check::kLinearizable, s.history).method, "log order");
  // If the claimed order is wrong, but another one is legal, the check holds
  // and adds a note.
  std::swap(s[a].log_position, s[b].log_position);
  const CheckResult result = Judge(Check::kLinearizable, s.history);
  EXPECT_TRUE(result.holds());
  EXPECT_EQ(result.method, "zones");
  EXPECT_EQ(result.notes.size(), 1u);
}

TEST(Linearizable, LogOrderThatContradictsRealTimeIsNotAccepted) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  const OpIndex r = s.Get("k", s.TagOf(a), 5, 6);
  s[a].log_position = {.index = 2, .index_in_entry = 0, .term = 1};
  s[b].log_position = {.index = 1, .index_in_entry = 0, .term = 1};
  s[r].log_position = {.index = 2,
                       .index_in_entry = ReportedLogPosition::kEndOfEntry,
                       .term = 1};
  EXPECT_FALSE(Judge(Check::kLinearizable, s.history).holds());
}

// All commands of a MULTI are called and answered together, so real time allows
// any order of them.
TEST(Linearizable, AReadInATransactionSeesTheWritesBeforeIt) {
  for (const bool missed : {false, true}) {
    HistoryBuilder s;
    s.client = 1;
    const OpIndex a = s.Put("k", 1, 2);
    const OpIndex b = s.Put("k", 3, 4);
    const OpIndex r = s.Get("k", s.TagOf(missed ? a : b), 3, 4);
    s[a].log_position = {.index = 1, .index_in_entry = 0, .term = 1};
    s[b].log_position = {.index = 2, .index_in_entry = 1, .term = 1};
    s[r].log_position = {.index = 2, .index_in_entry = 2, .term = 1};
    const CheckResult result = Judge(Check::kLinearizable, s.history);
    EXPECT_EQ(result.holds(), !missed);
    // The read may come first in the transaction.
    s[r].log_position.index_in_entry = 1;
    s[b].log_position.index_in_entry = 2;
    EXPECT_EQ(Judge(Check::kLinearizable, s.history).violations, 0u);
  }
}

TEST(Linearizable, WeakReadsCanBeExcluded) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  const OpIndex r = s.Get("k", s.TagOf(a), 5, 6);
  s[r].read_delivered = ReadLevel::kLocal;
  ExpectFound(Judge(Check::kLinearizable, s.history), "stale-read");
  CheckOptions options;
  options.skip_weak_reads = true;
  EXPECT_EQ(Judge(Check::kLinearizable, s.history, options).status,
            CheckStatus::kNotApplicable);
}

TEST(Linearizable, ReadWithoutAVersionIsCheckedByItsValue) {
  HistoryBuilder s;
  for (std::uint64_t i = 0; i < 30; ++i) s.Put("k", 1 + i, 100 + i);
  const OpIndex r = s.Get("k", 0, 200, 201);
  s[r].tag_known = false;  // sees nothing, though 30 writes were acknowledged
  CheckOptions options;
  options.search.steps = 1;
  EXPECT_EQ(Judge(Check::kLinearizable, s.history, options).status,
            CheckStatus::kViolated);
}

TEST(Linearizable, StaleReadUnderTwoLeadersIsReportedAsSplitBrain) {
  TwoLeaders leaders;
  auto& [s, n1, n2, a, b, r] = leaders;
  s.history.AddNodeEvent(
      {.ns = 0, .node = n1, .kind = NodeEventKind::kLeader, .term = 1});
  s.history.AddNodeEvent(
      {.ns = 5 * kMs, .node = n2, .kind = NodeEventKind::kLeader, .term = 2});
  s.history.Seal();
  ExpectFound(Judge(Check::kLinearizable, s.history), "split-brain");
}

TEST(Linearizable, StaleReadAtALeaderThatHasSteppedDownIsNoSplitBrain) {
  TwoLeaders leaders;
  auto& [s, n1, n2, a, b, r] = leaders;
  s[b].log_position = {.index = 9, .index_in_entry = 0, .term = 2};
  s.history.AddNodeEvent(
      {.ns = 0, .node = n1, .kind = NodeEventKind::kLeader, .term = 1});
  s.history.AddNodeEvent(
      {.ns = 5 * kMs, .node = n2, .kind = NodeEventKind::kLeader, .term = 2});
  s.history.AddNodeEvent({.ns = s[r].call_ns - 1,
                          .node = n1,
                          .kind = NodeEventKind::kFollower,
                          .term = 2});
  s.history.Seal();
  ExpectFound(Judge(Check::kLinearizable, s.history), "stale-read");
}

// An old leader still answers reads while the new leader is down for a moment.
// A write that the new leader acknowledged is not lost: the read was stale.
TEST(LostAcks, StaleReadFromADeposedLeaderIsNotALostWrite) {
  TwoLeaders leaders;
  auto& [s, n1, n2, a, b, r] = leaders;
  s[a].log_position = {.index = 4, .index_in_entry = 0, .term = 1};
  s[b].log_position = {.index = 9, .index_in_entry = 0, .term = 3};
  s[r].log_position = {.index = 4,
                       .index_in_entry = ReportedLogPosition::kEndOfEntry,
                       .term = 1};
  s.history.Seal();
  EXPECT_TRUE(Judge(Check::kLostAcks, s.history).holds());
  ExpectFound(Judge(Check::kLinearizable, s.history), "split-brain");
  // A leader of the same term must know the write.
  s[r].log_position.term = 3;
  s[r].log_position.index = 9;
  EXPECT_FALSE(Judge(Check::kLostAcks, s.history).holds());
}

TEST(Linearizable, FindingListsTheFaultsThatOverlapTheViolation) {
  const CheckResult result = Judge(Check::kLinearizable, AsyncFailover());
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.findings[0].faults, std::vector<std::uint32_t>{0});
}

// --- lost acknowledged writes ---

TEST(LostAcks, DetectsAWriteLostInAFailover) {
  const CheckResult result = Judge(Check::kLostAcks, AsyncFailover());
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.violations, 1u);
  EXPECT_EQ(result.coverage, 2u);
}

TEST(LostAcks, DetectsALostWriteFromTheFinalStateAlone) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n1", s.TagOf(a));
  const CheckResult result = Judge(Check::kLostAcks, s.history);
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.findings[0].missed_write, b);
}

TEST(LostAcks, ConcurrentWritesMayEndInEitherOrder) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 4);
  s.Put("k", 2, 5);
  HoldAtTheEnd(&s, "n1", s.TagOf(a));
  EXPECT_TRUE(Judge(Check::kLostAcks, s.history).holds());
}

TEST(LostAcks, KeyAbsentAtTheEndIsALossUnlessItWasDeleted) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  HoldAtTheEnd(&s, "n1", kInitialTag);
  ExpectFound(Judge(Check::kLostAcks, s.history), "lost-ack");
  HistoryBuilder t;
  t.Put("k", 1, 2);
  t.Delete("k", 3, 4);
  HoldAtTheEnd(&t, "n1", kInitialTag);
  EXPECT_TRUE(Judge(Check::kLostAcks, t.history).holds());
}

TEST(LostAcks, StaleReadFromAFollowerIsNotALostWrite) {
  HistoryBuilder s;
  const NameId n2 = s.history.InternName("n2");
  s.history.AddNodeEvent(
      {.ns = 0, .node = n2, .kind = NodeEventKind::kFollower, .term = 1});
  const OpIndex a = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  const OpIndex r = s.Get("k", s.TagOf(a), 5, 6);
  s[r].node = n2;
  EXPECT_TRUE(Judge(Check::kLostAcks, s.history).holds());
  s[r].node = 0;
  EXPECT_FALSE(Judge(Check::kLostAcks, s.history).holds());
}

TEST(LostAcks, CompareAndSetOnAnOlderVersionRevealsALostWrite) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex lost = s.Put("k", 3, 4);
  const OpIndex c = s.Cas("k", s.TagOf(a), 5, 6);
  HoldAtTheEnd(&s, "n1", s.TagOf(c));
  const CheckResult result = Judge(Check::kLostAcks, s.history);
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.findings[0].missed_write, lost);
}

TEST(LostAcks, OlderOfTwoWritesAtTheSameLogIndexIsLost) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  s[a].log_position = {.index = 7, .index_in_entry = 0, .term = 1};
  s[b].log_position = {.index = 7, .index_in_entry = 0, .term = 2};
  HoldAtTheEnd(&s, "n1", s.TagOf(b));
  const CheckResult result = Judge(Check::kLostAcks, s.history);
  ExpectFound(result, "lost-ack");
  EXPECT_EQ(result.findings[0].missed_write, a);
}

TEST(LostAcks, FinalStateIsIgnoredUntilReplicasAreQuiescent) {
  HistoryBuilder s;
  const OpIndex first = s.Put("k", 1, 2);
  s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n1", s.TagOf(first));
  ExpectFound(Judge(Check::kLostAcks, s.history), "lost-ack");
  s.history.final_state().at_rest = false;
  EXPECT_EQ(Judge(Check::kLostAcks, s.history).status,
            CheckStatus::kNotApplicable);
  CheckOptions options;
  options.may_diverge = true;
  ExpectFound(Judge(Check::kLostAcks, s.history, options), "lost-ack");
}

TEST(LostAcks, OverwrittenWriteIsNotALostWrite) {
  HistoryBuilder s;
  for (std::uint64_t t = 1; t < 40; t += 2) s.Put("k", t, t + 1);
  HoldAtTheEnd(&s, "n1", 20);
  EXPECT_TRUE(Judge(Check::kLostAcks, s.history).holds());
}

// --- phantoms ---

TEST(Phantoms, ReadOfAFailedWriteIsAPhantom) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 2);
  s.Get("k", s.TagOf(w), 3, 4);
  EXPECT_TRUE(Judge(Check::kPhantoms, s.history).holds());
  s[w].outcome = Outcome::kFail;
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
}

TEST(Phantoms, RolledBackWriteMayBeSeenIfTheDesignAllowsRollback) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 2);
  s.Get("k", s.TagOf(w), 3, 4);
  CheckOptions options;
  options.effects_may_be_undone = true;
  s[w].kind = OpKind::kCas;
  s[w].cas_succeeded = false;
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
  EXPECT_TRUE(Judge(Check::kPhantoms, s.history, options).holds());
  HoldAtTheEnd(&s, "n1", s.TagOf(w));
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
  EXPECT_TRUE(Judge(Check::kPhantoms, s.history, options).holds());
  // A deletion that found no value is recorded as a get.
  s[w].kind = OpKind::kGet;
  ExpectFound(Judge(Check::kPhantoms, s.history, options), "phantom");
  s[w].write_requested = WriteLevel::kLocal;
  EXPECT_TRUE(Judge(Check::kPhantoms, s.history, options).holds());
  // A definite failure was never executed.
  s[w].outcome = Outcome::kFail;
  ExpectFound(Judge(Check::kPhantoms, s.history, options), "phantom");
  s[w].outcome = Outcome::kOk;
  // A value that no client tried to write is still a phantom.
  s.Get("k", s.TagOf(w) + 1000, 5, 6);
  ExpectFound(Judge(Check::kPhantoms, s.history, options), "phantom");
}

TEST(Phantoms, CorrectVersionWithWrongContentsIsAPhantom) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 2);
  const OpIndex r = s.Get("k", s.TagOf(w), 3, 4);
  s[r].observed_digest ^= 1;
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
  ExpectFound(Judge(Check::kLinearizable, s.history), "phantom");
}

TEST(Phantoms, ValueWrittenToAnotherKeyIsAPhantom) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 2);
  s.Get("other", s.TagOf(w), 3, 4);
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
}

TEST(Phantoms, FinalReplicaStateIsAlsoChecked) {
  HistoryBuilder s;
  const OpIndex w = s.Put("k", 1, 2);
  HoldAtTheEnd(&s, "n1", s.TagOf(w));
  EXPECT_TRUE(Judge(Check::kPhantoms, s.history).holds());
  s.history.final_state().replicas[0].entries[0].tag = 99;
  ExpectFound(Judge(Check::kPhantoms, s.history), "phantom");
}

// --- convergence ---

TEST(Convergence, ReplicasMustAgree) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n1", s.TagOf(b));
  HoldAtTheEnd(&s, "n2", s.TagOf(b));
  EXPECT_TRUE(Judge(Check::kConvergence, s.history).holds());
  HoldAtTheEnd(&s, "n3", s.TagOf(a));
  ExpectFound(Judge(Check::kConvergence, s.history), "divergence");
  // A replica that is down cannot be compared.
  s.history.final_state().replicas[2].reachable = false;
  EXPECT_TRUE(Judge(Check::kConvergence, s.history).holds());
}

// "k" belongs to n1 and n2.
void OwnedByTwo(HistoryBuilder* s) {
  s->history.final_state().owners.push_back(
      {.key = 0,
       .nodes = {s->history.InternName("n1"), s->history.InternName("n2")}});
  for (FinalReplica& replica : s->history.final_state().replicas) {
    replica.authoritative = false;
  }
}

TEST(Convergence, ComparesOnlyTheReplicasThatOwnAKey) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n1", s.TagOf(b));
  HoldAtTheEnd(&s, "n2", s.TagOf(b));
  HoldAtTheEnd(&s, "n3", s.TagOf(a));
  OwnedByTwo(&s);
  EXPECT_TRUE(Judge(Check::kConvergence, s.history).holds());
  s.history.final_state().replicas[1].entries[0].tag = s.TagOf(a);
  ExpectFound(Judge(Check::kConvergence, s.history), "divergence");
}

TEST(LostAcks, NewestTombstoneAmongReplicasIsTheFinalState) {
  HistoryBuilder s;
  HoldAtTheEnd(&s, "n1", s.TagOf(s.Delete("k", 1, 2)));
  s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n2", s.TagOf(s.Delete("k", 5, 6)));
  for (auto& r : s.history.final_state().replicas) r.entries[0].found = false;
  OwnedByTwo(&s);
  EXPECT_TRUE(Judge(Check::kLostAcks, s.history).holds());
}

TEST(LostAcks, FinalStateCountsOnlyIfAllReplicasOfTheKeyAgree) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  HoldAtTheEnd(&s, "n1", s.TagOf(a));
  HoldAtTheEnd(&s, "n2", s.TagOf(a));
  HoldAtTheEnd(&s, "n3", s.TagOf(b));
  OwnedByTwo(&s);
  ExpectFound(Judge(Check::kLostAcks, s.history), "lost-ack");
  // If owners differ, the final state of the key does not count.
  s.history.final_state().replicas[1].entries[0].tag = s.TagOf(b);
  EXPECT_EQ(Judge(Check::kLostAcks, s.history).status,
            CheckStatus::kNotApplicable);
  // It does not count either if one owner is down.
  s.history.final_state().replicas[1].entries[0].tag = s.TagOf(a);
  s.history.final_state().replicas[1].reachable = false;
  EXPECT_EQ(Judge(Check::kLostAcks, s.history).status,
            CheckStatus::kNotApplicable);
}

TEST(Convergence, TombstoneEqualsAnAbsentKey) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  const OpIndex d = s.Delete("k", 3, 4);
  HoldAtTheEnd(&s, "n1", kInitialTag);
  HoldAtTheEnd(&s, "n2", kInitialTag);
  s.history.final_state().replicas[1].entries.push_back(
      {.key = 0, .tag = s.TagOf(d), .digest = 0, .found = false});
  EXPECT_TRUE(Judge(Check::kConvergence, s.history).holds());
}

TEST(Convergence, ConvergingAfterTheDeadlineIsAViolation) {
  History history = AsyncFailover();
  EXPECT_TRUE(Judge(Check::kConvergence, history).holds());
  history.final_state().limit_ns = 1000 * kMs;
  ExpectFound(Judge(Check::kConvergence, history), "late-convergence");
}

TEST(Convergence, IsNotApplicableWithoutFinalReplicaStates) {
  HistoryBuilder s;
  s.Put("k", 1, 2);
  EXPECT_EQ(Judge(Check::kConvergence, s.history).status,
            CheckStatus::kNotApplicable);
}

// --- at most once ---

TEST(AtMostOnce, VersionReappearingLaterInTheLogIsADuplicateApply) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  const OpIndex r = s.Get("k", s.TagOf(b), 5, 6);
  const OpIndex again = s.Get("k", s.TagOf(a), 7, 8);
  s[a].attempts = 2;
  s[a].log_position = {.index = 1, .index_in_entry = 0, .term = 1};
  s[b].log_position = {.index = 2, .index_in_entry = 0, .term = 1};
  s[r].log_position = {.index = 2,
                       .index_in_entry = ReportedLogPosition::kEndOfEntry,
                       .term = 1};
  s[again].log_position = {.index = 3,
                           .index_in_entry = ReportedLogPosition::kEndOfEntry,
                           .term = 1};
  ExpectFound(Judge(Check::kAtMostOnce, s.history), "duplicate-apply");
  // A later epoch proves it too, but not for a local read.
  s[again].log_position.index =
      (std::uint64_t{4} << ReportedLogPosition::kEntryBits) + 1;
  ExpectFound(Judge(Check::kAtMostOnce, s.history), "duplicate-apply");
  s[again].read_delivered = ReadLevel::kLocal;
  EXPECT_TRUE(Judge(Check::kAtMostOnce, s.history).holds());
  // With a smaller log index it is only a stale read.
  s[again].log_position.index = 1;
  EXPECT_TRUE(Judge(Check::kAtMostOnce, s.history).holds());
  // And a request sent once cannot have been applied twice.
  s[again].log_position.index = 3;
  s[a].attempts = 1;
  EXPECT_EQ(Judge(Check::kAtMostOnce, s.history).status,
            CheckStatus::kNotApplicable);
}

TEST(AtMostOnce, IndeterminateWriteDoesNotHideADuplicateApply) {
  HistoryBuilder s;
  s.Get("k", s.TagOf(s.Put("k", 1, 0)), 2, 3);
  const OpIndex a = s.Put("k", 4, 5);
  s[a].attempts = 2;
  s.Get("k", s.TagOf(s.Put("k", 6, 7)), 8, 9);
  HoldAtTheEnd(&s, "n1", s.TagOf(a));
  ExpectFound(Judge(Check::kAtMostOnce, s.history), "duplicate-apply");
}

TEST(AtMostOnce, DetectsADuplicateApplyFromTheFinalState) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  s.Get("k", s.TagOf(b), 5, 6);
  s[a].attempts = 3;
  HoldAtTheEnd(&s, "n1", s.TagOf(a));
  ExpectFound(Judge(Check::kAtMostOnce, s.history), "duplicate-apply");
  // Unless the replicas have yet to catch up.
  s.history.final_state().at_rest = false;
  EXPECT_TRUE(Judge(Check::kAtMostOnce, s.history).holds());
}

// --- regular and bounded staleness ---

TEST(Staleness, AgeIsMeasuredInTimeAndVersions) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  s.Put("k", 10, 20);
  s.Put("k", 21, 30);
  s.Get("k", s.TagOf(a), 50, 51);
  const auto ages = MeasureAges(HistoryIndex(s.history));
  ASSERT_EQ(ages.size(), 1u);
  EXPECT_EQ(ages[0].ns, 30 * kMs);
  EXPECT_EQ(ages[0].versions_behind, 2u);
}

TEST(Staleness, ReadOlderThanTheBoundIsAViolation) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  s.Put("k", 10, 20);
  s.Get("k", s.TagOf(a), 50, 51);
  CheckOptions options;
  EXPECT_TRUE(Judge(Check::kStaleness, s.history, options).holds());
  options.staleness.ns = 30 * kMs;
  EXPECT_TRUE(Judge(Check::kStaleness, s.history, options).holds());
  options.staleness.ns = 29 * kMs;
  EXPECT_FALSE(Judge(Check::kStaleness, s.history, options).holds());
  options.staleness = {.ns = 0};
  EXPECT_FALSE(Judge(Check::kStaleness, s.history, options).holds());
}

TEST(RegularRegister, AllowsReadInversionOnlyDuringAConcurrentWrite) {
  HistoryBuilder s;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 20);
  s.Get("k", s.TagOf(b), 4, 5);
  s.Get("k", s.TagOf(a), 6, 7);  // not atomic, but regular
  EXPECT_TRUE(Judge(Check::kRegular, s.history).holds());
  EXPECT_FALSE(Judge(Check::kLinearizable, s.history).holds());
  s.Get("k", s.TagOf(a), 21, 22);
  EXPECT_FALSE(Judge(Check::kRegular, s.history).holds());
}

// --- sessions ---

std::vector<CheckStatus> Sessions(const HistoryBuilder& s) {
  CheckOptions options;
  options.checks = {Check::kSessions};
  std::vector<CheckStatus> statuses;
  for (const CheckResult& result : CheckHistory(s.history, options)) {
    statuses.push_back(result.status);
  }
  return statuses;
}

constexpr CheckStatus kYes = CheckStatus::kHolds;
constexpr CheckStatus kNo = CheckStatus::kViolated;
constexpr CheckStatus kUntested = CheckStatus::kNotApplicable;

TEST(Sessions, FreshReadsSatisfyAllFourSessionGuarantees) {
  HistoryBuilder s;
  s.client = 1;
  const OpIndex x = s.Put("x", 1, 2);
  s.Get("x", s.TagOf(x), 3, 4);
  const OpIndex y = s.Put("y", 5, 6);
  s.client = 2;
  s.Get("y", s.TagOf(y), 7, 8);
  s.Get("x", s.TagOf(x), 9, 10);
  s.Get("x", s.TagOf(x), 11, 12);
  EXPECT_EQ(Sessions(s), (std::vector<CheckStatus>{kYes, kYes, kYes, kYes}));
}

TEST(Sessions, DetectsAReadYourWritesViolation) {
  HistoryBuilder s;
  s.client = 1;
  s.Put("k", 1, 2);
  s.Get("k", kInitialTag, 3, 4);
  EXPECT_EQ(Sessions(s),
            (std::vector<CheckStatus>{kNo, kUntested, kUntested, kUntested}));
}

TEST(Sessions, DetectsAMonotonicReadsViolation) {
  HistoryBuilder s;
  s.client = 1;
  const OpIndex a = s.Put("k", 1, 2);
  const OpIndex b = s.Put("k", 3, 4);
  s.client = 2;
  s.Get("k", s.TagOf(b), 5, 6);
  s.Get("k", s.TagOf(a), 7, 8);
  EXPECT_EQ(Sessions(s),
            (std::vector<CheckStatus>{kUntested, kNo, kYes, kUntested}));
}

TEST(Sessions, IndeterminateWriteDoesNotHideANonMonotonicRead) {
  HistoryBuilder s;
  const OpIndex open = s.Put("k", 1, 0);
  const OpIndex a = s.Put("k", 2, 3);
  const OpIndex b = s.Put("k", 4, 5);
  s.client = 9;
  s.Get("k", s.TagOf(b), 6, 7);
  s.Get("k", s.TagOf(open), 8, 9);
  s.Get("k", s.TagOf(a), 10, 11);
  EXPECT_EQ(Sessions(s)[1], kNo);
}

TEST(Sessions, DetectsAMonotonicWritesViolation) {
  HistoryBuilder s;
  s.client = 1;
  s.Put("x", 1, 2);
  const OpIndex y = s.Put("y", 3, 4);
  s.client = 2;
  s.Get("y", s.TagOf(y), 5, 6);
  s.Get("x", kInitialTag, 7, 8);
  EXPECT_EQ(Sessions(s),
            (std::vector<CheckStatus>{kUntested, kUntested, kNo, kUntested}));
}

TEST(Sessions, DetectsAWritesFollowReadsViolation) {
  HistoryBuilder s;
  s.client = 1;
  const OpIndex x = s.Put("x", 1, 2);
  s.client = 2;
  s.Get("x", s.TagOf(x), 3, 4);
  const OpIndex y = s.Put("y", 5, 6);
  s.client = 3;
  s.Get("y", s.TagOf(y), 7, 8);
  s.Get("x", kInitialTag, 9, 10);
  EXPECT_EQ(Sessions(s),
            (std::vector<CheckStatus>{kUntested, kUntested, kUntested, kNo}));
}

// --- nothing to check ---

// Each check runs on a history that could not have failed it.
void ExpectUntested(const History& history) {
  CheckOptions options;
  options.checks = {Check::kLinearizable, Check::kLostAcks,   Check::kPhantoms,
                    Check::kConvergence,  Check::kAtMostOnce, Check::kRegular,
                    Check::kStaleness,    Check::kSessions,   Check::kScans};
  options.guaranteed = options.checks;
  const auto results = CheckHistory(history, options);
  EXPECT_EQ(results.size(), 12u);
  for (const CheckResult& result : results) {
    EXPECT_EQ(result.status, kUntested) << result.name;
    EXPECT_FALSE(result.summary.empty()) << result.name;
  }
  EXPECT_EQ(OverallStatus(results), CheckStatus::kInconclusive);
}

TEST(UntestedChecks, EmptyHistoryPassesNoCheck) { ExpectUntested(History()); }

TEST(UntestedChecks, ReadOnlyHistoryPassesNoCheck) {
  HistoryBuilder s;
  s.client = 1;
  s.Get("k", kInitialTag, 1, 2);
  s.Get("k", kInitialTag, 3, 4);
  HoldAtTheEnd(&s, "n1", kInitialTag);
  HoldAtTheEnd(&s, "n2", kInitialTag);
  ExpectUntested(s.history);
}

TEST(UntestedChecks, WriteOnlyHistoryPassesNoCheck) {
  HistoryBuilder s;
  s.client = 1;
  s[s.Put("k", 1, 2)].attempts = 2;
  s.Put("k", 3, 4);
  ExpectUntested(s.history);
}

TEST(UntestedChecks, ReadsOfUnwrittenKeysPassNoCheck) {
  HistoryBuilder s;
  s[s.Put("x", 1, 2)].attempts = 2;
  s.Get("y", kInitialTag, 3, 4);
  ExpectUntested(s.history);
}

TEST(UntestedChecks, ConvergenceIsUntestedWithOneReplica) {
  HistoryBuilder s;
  HoldAtTheEnd(&s, "n1", s.TagOf(s.Put("k", 1, 2)));
  EXPECT_EQ(Judge(Check::kConvergence, s.history).status, kUntested);
}

// --- the index ---

TEST(HistoryIndex, FindsSmallAndLargeIdsAndDetectsDuplicates) {
  for (const Tag id : {Tag{2}, Tag{1} << 60}) {
    HistoryBuilder s;
    s[s.Put("k", 1, 2)].op_id = 1;
    s[s.Put("k", 3, 4)].op_id = id;
    const HistoryIndex index(s.history);
    EXPECT_EQ(index.FindOpById(id), 1u);
    EXPECT_EQ(index.FindOpById(id + 1), kNoOp);
    EXPECT_FALSE(index.has_duplicate_ids());
    HistoryBuilder twice = s;
    twice[twice.Put("k", 5, 6)].op_id = id;
    EXPECT_EQ(HistoryIndex(twice.history).FindOpById(id), 1u);
    EXPECT_TRUE(HistoryIndex(twice.history).has_duplicate_ids());
  }
}

// --- the overall verdict ---

TEST(CheckHistory, OnlyGuaranteedChecksAffectTheOverallStatus) {
  const History history = AsyncFailover();
  CheckOptions options;
  EXPECT_EQ(OverallStatus(CheckHistory(history, options)),
            CheckStatus::kViolated);
  options.guaranteed = {Check::kConvergence, Check::kPhantoms};
  const auto results = CheckHistory(history, options);
  EXPECT_EQ(OverallStatus(results), CheckStatus::kHolds);
  EXPECT_EQ(FirstFinding(results), nullptr);
}

}  // namespace
}  // namespace wringer::reports
