#include "sim/systems/kv/design/risk.h"

#include <iterator>
#include <limits>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/promises.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"

namespace wringer::sim {
namespace {

constexpr std::uint32_t BitOf(FaultClass fault_class) {
  return 1u << std::uint32_t(fault_class);
}

constexpr std::uint32_t kFailover =
    BitOf(FaultClass::kCrash) | BitOf(FaultClass::kPowerLoss) |
    BitOf(FaultClass::kPartition) | BitOf(FaultClass::kClocks) |
    BitOf(FaultClass::kDamage);

// "after a crash or a power loss"; "even without a fault".
std::string WhenText(std::uint32_t classes) {
  if ((classes & BitOf(FaultClass::kNone)) != 0) return "even without a fault";
  if ((classes & kFailover) == kFailover) return "after any kind of fault";
  std::vector<std::string> faults;
  for (std::size_t i = 0; i < kFaultClassCount; ++i) {
    if ((classes & BitOf(FaultClass(i))) != 0)
      faults.push_back(TextOf(FaultClass(i)));
  }
  const std::string last = faults.back();
  faults.pop_back();
  return faults.empty() ? absl::StrCat("after ", last)
                        : absl::StrCat("after ", absl::StrJoin(faults, ", "),
                                       " or ", last);
}

// True if this write level acknowledges a write before other nodes have it.
bool AcknowledgesAlone(const WriteLevelSpec& level) {
  return AsksForMemory(level) || level.kind == WriteLevelSpec::Kind::kLocal;
}

// True if this read level does not guarantee the newest value.
bool MayBeOld(const ReadLevelSpec& level) {
  using Kind = ReadLevelSpec::Kind;
  return level.kind == Kind::kLocal || level.kind == Kind::kSession ||
         level.kind == Kind::kBounded;
}

void AddIsolation(const WorkloadSpec& workload, Risk* risk) {
  const MixSpec& mix = workload.mix;
  const txn::Isolation isolation = workload.levels.isolation;
  // Two transactions may read a key before either writes it. Then one of the
  // writes is lost.
  if (isolation == txn::Isolation::kReadCommitted &&
      mix.transfer + mix.multi + mix.pair + mix.lock > 0) {
    risk->loses |= BitOf(FaultClass::kNone);
  }
  // These transactions read keys that they do not write. So two of them may
  // both commit, although each missed the write of the other (write skew).
  if (isolation == txn::Isolation::kSnapshot && mix.multi + mix.pair > 0) {
    risk->loses |= Risk::kWriteSkew;
  }
  if (mix.lock > 0 && !workload.fencing) risk->loses |= Risk::kNoFencing;
}

bool HasClockVersions(const Scenario& s) {
  const Design& design = DesignOf(s);
  return !design.facts().has_log && design.GuaranteesOfCopies(s).clock_versions;
}

bool DropsTombstones(const Scenario& s) {
  return HasClockVersions(s) && Kv(s).replication.quorum.gc_grace > 0 &&
         s.workload.mix.del > 0;
}

// True if a long partition can lose writes: tombstones expire, and so do hints
// that are the only copy of a write.
bool ForgetsInAPartition(const Scenario& s) {
  return DropsTombstones(s) ||
         (HasClockVersions(s) &&
          s.workload.levels.write.kind == WriteLevelSpec::Kind::kAny);
}

// A setting that makes a loss more likely or larger.
struct Weakness {
  // Greater is worse; 0: the design does not have this weakness.
  std::int64_t size = 0;
  std::string text{};
};
constexpr std::int64_t kWorst = std::numeric_limits<std::int64_t>::max();

Weakness WeakIf(bool has, const char* text) { return {has ? 1 : 0, text}; }

// A weakness that grows when `time` gets shorter.
Weakness WeakAfter(bool has, const char* text, Nanos time) {
  return {has ? kWorst - 1 - time : 0, absl::StrCat(text, DurationText(time))};
}

Weakness LateSync(const Scenario& s) {
  if (SyncsBeforeAck(Kv(s).wal)) {
    return WeakIf(AsksForMemory(s.workload.levels.write),
                  "acknowledges writes before it syncs them");
  }
  if (Kv(s).wal.sync == SyncPolicy::kNone ||
      !SyncsAtIntervals(Kv(s).storage, DesignOf(s).facts().has_log)) {
    return {kWorst,
            "does not sync its WAL, so a power loss may lose many writes"};
  }
  return {2 + Kv(s).wal.delay, absl::StrCat("syncs its WAL only every ",
                                            DurationText(Kv(s).wal.delay))};
}

// Returns the same kinds of weaknesses, in the same order, for every design.
std::vector<Weakness> WeaknessesOf(const Scenario& s, const Risk& risk) {
  const Design& design = DesignOf(s);
  const WriteLevelSpec& write = s.workload.levels.write;
  const PrimaryBackupOptions& pb = Kv(s).replication.primary_backup;
  const QuorumOptions& quorum = Kv(s).replication.quorum;
  const bool leaderless = !design.facts().has_log;
  const bool lowers = design.LowersCopies(s);
  const bool alone = AcknowledgesAlone(write) ||
                     (!lowers && design.CopiesWhenAcknowledged(s) <= 1);
  const bool cached =
      Kv(s).replication.model == ReplicationModel::kPrimaryBackup &&
      pb.acked_by == AckedBy::kRemoteWrite;
  const bool fears_partitions =
      (risk.loses & BitOf(FaultClass::kPartition)) != 0;
  return {
      LateSync(s),
      WeakIf(write.kind == WriteLevelSpec::Kind::kMem,
             "acknowledges writes that are only in process memory"),
      WeakIf(!KeepsDurableWrites(Kv(s).storage, !leaderless),
             "has a storage engine that may lose writes on power loss"),
      alone ? Weakness{kWorst, "acknowledges writes that only one node has"}
            : WeakAfter(lowers, "stops waiting for a backup after ",
                        pb.degrade_after),
      // If `alone` is true, the previous entry has the text; do not repeat it.
      WeakIf(alone || cached,
             alone ? "" : "counts copies that the backups have not synced"),
      WeakIf(fears_partitions && !design.GuaranteesForOracles(s).one_leader,
             "may have two primaries at once"),
      WeakIf(
          HasClockVersions(s) && !design.GuaranteesOfCopies(s).keeps_concurrent,
          "resolves conflicting writes by timestamp"),
      WeakAfter(leaderless &&
                    (quorum.sloppy || write.kind == WriteLevelSpec::Kind::kAny),
                "counts hints as copies but drops them after ",
                quorum.hint_ttl),
      WeakAfter(DropsTombstones(s), "drops tombstones after ", quorum.gc_grace),
      // A voter that has lost its disk may not vote, and one of two voters is
      // no majority.
      WeakIf(design.facts().votes && design.CopiesOfAKey(s) == 2 &&
                 design.WitnessOf(s) == kNoNode,
             "may stay down permanently if one node loses its disk"),
      WeakIf(risk.one_stops, ""),  // RiskText has the text
  };
}

}  // namespace

Risk RiskOf(const Scenario& scenario) {
  const Design& design = DesignOf(scenario);
  Risk risk;
  for (const Expectation* row : design.ExpectationsOf(scenario)) {
    for (std::size_t i = 0; i < kFaultClassCount; ++i) {
      if ((row->allowed[i] & kDur) != 0) risk.loses |= BitOf(FaultClass(i));
      if ((row->allowed[i] & kLin) != 0) risk.stale |= BitOf(FaultClass(i));
    }
  }
  const bool copies = design.CopiesOfAKey(scenario) > 1;
  if (copies && AcknowledgesAlone(scenario.workload.levels.write)) {
    risk.loses |= kFailover;
  }
  // More copies do not help here, because all nodes may lose power at once.
  if (!KeepsDurableWrites(Kv(scenario).storage, design.facts().has_log)) {
    risk.loses |= BitOf(FaultClass::kPowerLoss);
  }
  if (!NoticesLostWrites(Kv(scenario).storage)) risk.loses |= Risk::kLostWrite;
  AddIsolation(scenario.workload, &risk);
  if (design.CopiesWhenAcknowledged(scenario) <= 1) {
    // The disk that is lost may be the only one that has the write, and an
    // operator may promote a replica that lacks it.
    risk.loses |= BitOf(FaultClass::kDamage);
    if (copies && design.facts().has_leader) {
      risk.loses |= BitOf(FaultClass::kConfig);
    }
  }
  if (ForgetsInAPartition(scenario)) {
    risk.loses |= BitOf(FaultClass::kPartition);
  }
  if (copies && MayBeOld(scenario.workload.levels.read)) {
    risk.stale |= BitOf(FaultClass::kNone);
  }
  if (design.ReadsMayMissWrites(scenario)) {
    risk.loses |= Risk::kNoOverlap;
    risk.stale |= Risk::kNoOverlap | BitOf(FaultClass::kNone);
  }
  const bool no_failover =
      design.facts().has_leader && design.PatienceOf(scenario).wait == 0;
  risk.one_stops =
      scenario.cluster.nodes > 1 &&
      (no_failover ||
       !design.SinglePointOfFailure(scenario, /*reads=*/false).ok());
  risk.one_stops_reads =
      scenario.cluster.nodes > 1 &&
      !design.SinglePointOfFailure(scenario, /*reads=*/true).ok();
  return risk;
}

std::vector<Risk> RisksOf(const std::vector<Scenario>& designs) {
  std::vector<Risk> risks;
  std::vector<std::vector<Weakness>> weak;
  for (const Scenario& design : designs) {
    risks.push_back(RiskOf(design));
    weak.push_back(WeaknessesOf(design, risks.back()));
  }
  for (std::size_t i = 0; i < risks.size(); ++i) {
    for (std::size_t kind = 0; kind < weak[i].size(); ++kind) {
      const Weakness& own = weak[i][kind];
      const auto better = absl::c_count_if(
          weak, [&](const auto& other) { return other[kind].size < own.size; });
      risks[i].ranks.push_back(static_cast<std::uint32_t>(better));
      if (better > 0 && !own.text.empty())
        risks[i].weaknesses.push_back(own.text);
    }
  }
  return risks;
}

std::string RiskText(const Risk& risk) {
  std::vector<std::string> parts;
  constexpr std::uint32_t kClasses = (1u << kFaultClassCount) - 1;
  const std::uint32_t loses = risk.loses & kClasses;
  const std::uint32_t stale = risk.stale & kClasses;
  if (loses != 0) {
    parts.push_back(
        absl::StrCat("may lose acknowledged writes ", WhenText(loses)));
  }
  parts.insert(parts.end(), risk.weaknesses.begin(), risk.weaknesses.end());
  if ((risk.loses & Risk::kNoFencing) != 0) {
    parts.push_back("may let a previous lock holder overwrite newer data");
  }
  if ((risk.loses & Risk::kLostWrite) != 0) {
    parts.push_back(
        "may revert to older data if a disk silently drops a write");
  }
  if ((risk.loses & Risk::kWriteSkew) != 0) {
    parts.push_back(
        "may commit two transactions that each missed the other's write (write "
        "skew)");
  }
  if ((risk.stale & Risk::kNoOverlap) != 0) {
    parts.push_back(
        "may return stale values at any time, because R + W <= N: a read may "
        "reach only nodes that do not have the last write");
  } else if ((stale & ~loses) != 0) {
    parts.push_back(absl::StrCat("may return stale values ", WhenText(stale)));
  }
  if (risk.one_stops) {
    parts.push_back("may stop accepting writes while one node is down");
  } else if (risk.one_stops_reads) {
    parts.push_back("may stop serving reads while one node is down");
  }
  return absl::StrJoin(parts, ", and ");
}

}  // namespace wringer::sim
