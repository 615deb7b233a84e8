// Tests the situations that the swarm creates with several faults, and options
// with times that pass within a run: each is drawn, and each really happens.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/harness/run.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/site_targeting.h"
#include "sim/systems/kv/swarm/swarm.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kPlans = 1'000;
constexpr int kMaxRuns = 60;

using Drawn = std::function<bool(const Scenario&)>;
using Seen = std::function<bool(const RunResult&)>;

Drawn Has(std::string fault) {
  return [fault = "swarm-moment-" + fault](const Scenario& s) {
    const auto& timeline = s.faults.timeline;
    return std::any_of(timeline.begin(), timeline.end(),
                       [&](const FaultSpec& f) { return f.id == fault; });
  };
}

Seen Reached(Mark mark) {
  return [mark](const RunResult& result) {
    return std::any_of(result.marks.begin(), result.marks.end(),
                       [mark](const auto& m) { return m.first == mark; });
  };
}

const LedgerEntry* Effective(const RunResult& result, const std::string& id) {
  const LedgerEntry* entry = result.ledger.Find("swarm-moment-" + id);
  const bool effective =
      entry != nullptr && entry->verdict() == FaultVerdict::kEffective;
  return effective ? entry : nullptr;
}

bool ClientsStoodStill(const RunResult& result, const std::string& id) {
  const LedgerEntry* entry = Effective(result, id);
  return entry != nullptr &&
         std::all_of(entry->nodes.begin(), entry->nodes.end(),
                     [](NodeId node) { return IsClient(node); });
}

bool BridgeRestarted(const RunResult& result) {
  const LedgerEntry* cut = Effective(result, "bridge");
  const LedgerEntry* restart = Effective(result, "bridge-restart");
  return cut != nullptr && restart != nullptr && restart->ended_at >= 0 &&
         restart->ended_at < cut->ended_at;
}

bool NextFellWhenLastReturned(const RunResult& result) {
  const LedgerEntry* first = Effective(result, "rolling-1");
  const LedgerEntry* next = Effective(result, "rolling-2");
  return first != nullptr && next != nullptr && first->nodes != next->nodes &&
         next->fired_at >= first->ended_at;
}

// Runs seeds that draw the situation until it happens in one of the runs.
void ExpectSeen(const Drawn& drawn, const Seen& seen, std::size_t least,
                const SwarmOptions& options = {}) {
  std::size_t count = 0;
  int runs = 0;
  bool found = false;
  for (std::uint64_t seed = 1; seed <= kPlans; ++seed) {
    const Scenario scenario = DrawSwarm(seed, options);
    if (!drawn(scenario)) continue;
    ++count;
    if (found || runs == kMaxRuns) continue;
    ++runs;
    RunOptions run;
    run.seed = seed;
    run.enables_oracles = false;
    const auto result = Run(scenario, run);
    ASSERT_TRUE(result.ok()) << seed << ": " << result.status();
    found = seen(*result);
  }
  EXPECT_GE(count, least) << "drawn too rarely";
  EXPECT_TRUE(found) << "drawn, and not seen in " << runs << " runs";
}

TEST(FuzzerReaches, LateRaftResponsesAfterLeaderReelection) {
  SwarmOptions options;
  options.model = ReplicationModel::kRaft;
  ExpectSeen(Has("late-back"), Reached(Mark::kRaftLateAnswer), 100, options);
}

TEST(FuzzerReaches, ClientPausesOfSeveralSeconds) {
  ExpectSeen(
      Has("client-1"),
      [](const auto& r) { return ClientsStoodStill(r, "client-1"); }, 100);
}

TEST(FuzzerReaches, PeriodsWithoutWrites) {
  ExpectSeen(
      Has("quiet"), [](const auto& r) { return ClientsStoodStill(r, "quiet"); },
      50);
}

TEST(FuzzerReaches, ReadOnlyFileSystem) {
  ExpectSeen(
      Has("read-only"),
      [](const auto& r) { return Effective(r, "read-only") != nullptr; }, 5);
}

TEST(FuzzerReaches, IoErrorsInEveryKindOfDiskOperation) {
  std::set<std::string> missing = {"open",   "read",   "write", "fsync",
                                   "unlink", "rename", "stat",  "getdents"};
  for (std::uint64_t seed = 1; seed <= 3 * kPlans && !missing.empty(); ++seed) {
    Scenario scenario = DrawSwarm(seed, {});
    if (!Has("cold")(scenario)) continue;
    RetargetToReachedSites(seed, 0, &scenario);
    RunOptions run;
    run.seed = seed;
    run.until = scenario.run.length;
    run.enables_oracles = false;
    const auto result = sim::Run(scenario, run);
    ASSERT_TRUE(result.ok()) << seed << ": " << result.status();
    const LedgerEntry* const error = Effective(*result, "cold");
    if (error != nullptr) missing.erase(error->fault.trigger.text);
  }
  EXPECT_EQ(missing, std::set<std::string>());
}

TEST(FuzzerReaches, DelaysOfIndividualMessages) {
  ExpectSeen(
      Has("stragglers"),
      [](const RunResult& result) {
        const LedgerEntry* entry = Effective(result, "stragglers");
        return entry != nullptr && entry->fault.link.stragglers < 500'000u &&
               entry->effect.text.find("delayed") != std::string::npos;
      },
      60);
}

TEST(FuzzerReaches, PartitionThatGrowsLinkByLink) {
  ExpectSeen(
      Has("creep-config"),
      [](const RunResult& result) {
        const LedgerEntry* first = Effective(result, "creep");
        const LedgerEntry* next = Effective(result, "creep-config");
        return first != nullptr && next != nullptr &&
               next->fired_at < first->ended_at;
      },
      15);
}

TEST(FuzzerReaches, DoubleRestartWhileMessagesAreDelayed) {
  ExpectSeen(
      Has("echo-2"),
      [](const RunResult& result) {
        const LedgerEntry* late = Effective(result, "echo");
        const LedgerEntry* restart = Effective(result, "echo-2");
        return late != nullptr && restart != nullptr &&
               restart->ended_at < late->ended_at;
      },
      20);
}

TEST(FuzzerReaches, LoadSheddingDuringABurst) {
  const Drawn drawn = [](const Scenario& s) {
    return !s.workload.changes.empty();
  };
  ExpectSeen(drawn, Reached(Mark::kRequestShed), 30);
}

TEST(FuzzerReaches, TombstonePurgeUnderLoad) {
  const Drawn drawn = [](const Scenario& s) {
    return Kv(s.cluster).keep_tombstones > 0 && s.workload.mix.cas > 0 &&
           s.workload.mix.del > 0;
  };
  // Only a purge turns a compare-and-set into a read.
  const Seen seen = [](const RunResult& result) {
    return std::ranges::any_of(
        result.history.ops(), [](const reports::Operation& op) {
          return op.kind == reports::OpKind::kGet && op.written_digest != 0;
        });
  };
  ExpectSeen(drawn, seen, 50);
}

TEST(FuzzerReaches, RestartOfTheNodeBridgingAPartition) {
  ExpectSeen(Has("bridge-restart"), BridgeRestarted, 50);
}

TEST(FuzzerReaches, BackToBackRollingNodeFailures) {
  ExpectSeen(Has("rolling-2"), NextFellWhenLastReturned, 50);
}

TEST(FuzzerReaches, RollingUpgrade) {
  ExpectSeen([](const Scenario& s) { return Kv(s.cluster).upgrade; },
             Reached(Mark::kFormatRaised), 50);
}

TEST(FuzzerReaches, ReturnOfOldLeaderWhileNewLeaderFails) {
  ExpectSeen(
      Has("return-fails"),
      [](const RunResult& result) {
        const LedgerEntry* cut = Effective(result, "return");
        const LedgerEntry* fails = Effective(result, "return-fails");
        return cut != nullptr && fails != nullptr && cut->nodes != fails->nodes;
      },
      50);
}

TEST(FuzzerReaches, LateRequestsForFinishedTransactions) {
  ExpectSeen(Has("parts"), Reached(Mark::kTxnRefusedLate), 3);
}

TEST(FuzzerReaches, EffectiveFaultsOnLeadersAndShardMoves) {
  for (const std::string fault :
       {"outrun-fails", "amnesia-dark", "deaf", "deaf-move-1", "copies",
        "orders", "frozen", "tables-restart"}) {
    SCOPED_TRACE(fault);
    ExpectSeen(
        Has(fault),
        [&fault](const auto& r) { return Effective(r, fault) != nullptr; }, 20);
  }
}

TEST(FuzzerReaches, InterruptedCheckpointOfALargeState) {
  ExpectSeen(Has("slow-dies-1"), Reached(Mark::kCheckpointInterrupted), 20);
}

TEST(FuzzerReaches, InterruptedSnapshot) {
  SwarmOptions options;
  options.model = ReplicationModel::kRaft;
  ExpectSeen([](const Scenario&) { return true; },
             Reached(Mark::kSnapshotInterrupted), 1, options);
}

TEST(FuzzerReaches, BitRotDetectedByScrubbing) {
  ExpectSeen(Has("old-rot-1"), Reached(Mark::kScrubFoundDamage), 10);
}

TEST(FuzzerReaches, SessionEviction) {
  ExpectSeen(
      [](const Scenario& s) {
        return Kv(s.cluster).sessions < s.workload.clients &&
               Kv(s).replication.model != ReplicationModel::kQuorum;
      },
      Reached(Mark::kSessionEvicted), 10);
}

TEST(FuzzerReaches, HintAndTombstoneExpiry) {
  SwarmOptions options;
  options.model = ReplicationModel::kQuorum;
  const Drawn expires = [](const Scenario& s) {
    return Kv(s).replication.quorum.gc_grace < s.run.length;
  };
  ExpectSeen(expires, Reached(Mark::kQuorumHintExpired), 100, options);
  ExpectSeen(expires, Reached(Mark::kQuorumTombstoneCollected), 100, options);
}

}  // namespace
}  // namespace wringer::sim
