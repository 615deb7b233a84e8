#include "sim/systems/kv/design/risk.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"

namespace wringer::sim {
namespace {

constexpr std::uint32_t BitOf(FaultClass fault_class) {
  return 1u << std::uint32_t(fault_class);
}

constexpr std::uint32_t kFailoverFaultClasses =
    BitOf(FaultClass::kCrash) | BitOf(FaultClass::kPowerLoss) |
    BitOf(FaultClass::kPartition) | BitOf(FaultClass::kClocks) |
    BitOf(FaultClass::kDiskDamage);

// "after a crash or a power loss"; "even without a fault".
std::string FaultClassesText(std::uint32_t classes) {
  if ((classes & BitOf(FaultClass::kNone)) != 0) return "even without a fault";
  if ((classes & kFailoverFaultClasses) == kFailoverFaultClasses)
    return "after any kind of fault";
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
bool AcksBeforeReplication(const WriteLevelSpec& level) {
  return AllowsUnsyncedCopies(level) ||
         level.kind == WriteLevelSpec::Kind::kLocal;
}

// True if this read level does not guarantee the newest value.
bool MayBeStale(const ReadLevelSpec& level) {
  using Kind = ReadLevelSpec::Kind;
  return level.kind == Kind::kLocal || level.kind == Kind::kSession ||
         level.kind == Kind::kBounded;
}

void AddIsolationRisks(const WorkloadSpec& workload, Risk* risk) {
  const MixSpec& mix = workload.mix;
  const txn::Isolation isolation = workload.levels.isolation;
  // Two transactions may read a key before either writes it. Then one of the
  // writes is lost.
  if (isolation == txn::Isolation::kReadCommitted &&
      mix.transfer + mix.multi + mix.pair + mix.lock > 0) {
    risk->data_loss_causes |= BitOf(FaultClass::kNone);
  }
  // These transactions read keys that they do not write. So two of them may
  // both commit, although each missed the write of the other (write skew).
  if (isolation == txn::Isolation::kSnapshot && mix.multi + mix.pair > 0) {
    risk->data_loss_causes |= Risk::kWriteSkew;
  }
  if (mix.lock > 0 && !workload.fencing)
    risk->data_loss_causes |= Risk::kNoFencing;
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
bool MayLoseWritesInPartition(const Scenario& s) {
  return DropsTombstones(s) ||
         (HasClockVersions(s) &&
          s.workload.levels.write.kind == WriteLevelSpec::Kind::kAny);
}

}  // namespace

Risk RiskOf(const Scenario& scenario) {
  const Design& design = DesignOf(scenario);
  Risk risk;
  for (const Expectation* row : design.ExpectationsOf(scenario)) {
    for (std::size_t i = 0; i < kFaultClassCount; ++i) {
      if ((row->allowed_violations[i] & kDur) != 0)
        risk.data_loss_causes |= BitOf(FaultClass(i));
      if ((row->allowed_violations[i] & kLin) != 0)
        risk.stale_read_causes |= BitOf(FaultClass(i));
    }
  }
  const bool copies = design.ReplicationFactor(scenario) > 1;
  if (copies && AcksBeforeReplication(scenario.workload.levels.write)) {
    risk.data_loss_causes |= kFailoverFaultClasses;
  }
  // More copies do not help here, because all nodes may lose power at once.
  if (!KeepsDurableWrites(Kv(scenario).storage, design.facts().has_log)) {
    risk.data_loss_causes |= BitOf(FaultClass::kPowerLoss);
  }
  if (!DetectsLostWrites(Kv(scenario).storage))
    risk.data_loss_causes |= Risk::kLostWrite;
  AddIsolationRisks(scenario.workload, &risk);
  if (design.CopiesWhenAcknowledged(scenario) <= 1) {
    // The disk that is lost may be the only one that has the write, and an
    // operator may promote a replica that lacks it.
    risk.data_loss_causes |= BitOf(FaultClass::kDiskDamage);
    if (copies && design.facts().has_leader) {
      risk.data_loss_causes |= BitOf(FaultClass::kConfig);
    }
  }
  if (MayLoseWritesInPartition(scenario)) {
    risk.data_loss_causes |= BitOf(FaultClass::kPartition);
  }
  if (copies && MayBeStale(scenario.workload.levels.read)) {
    risk.stale_read_causes |= BitOf(FaultClass::kNone);
  }
  if (design.ReadsMayMissWrites(scenario)) {
    risk.data_loss_causes |= Risk::kNoQuorumOverlap;
    risk.stale_read_causes |= Risk::kNoQuorumOverlap | BitOf(FaultClass::kNone);
  }
  const bool no_failover = design.facts().has_leader &&
                           design.LeaderTimeoutOf(scenario).duration == 0;
  risk.has_spof_for_writes =
      scenario.cluster.nodes > 1 &&
      (no_failover ||
       !design.SinglePointOfFailure(scenario, /*reads=*/false).ok());
  risk.has_spof_for_reads =
      scenario.cluster.nodes > 1 &&
      !design.SinglePointOfFailure(scenario, /*reads=*/true).ok();
  return risk;
}

std::vector<Rule> GuaranteedRules(const Scenario& scenario) {
  constexpr std::uint32_t kOrdinary =
      (kFailoverFaultClasses & ~BitOf(FaultClass::kDiskDamage)) |
      BitOf(FaultClass::kNone) | Risk::kNoQuorumOverlap;
  const Risk risk = RiskOf(scenario);
  const WorkloadSpec& workload = scenario.workload;
  const txn::Isolation isolation = workload.levels.isolation;
  const bool durable = (risk.data_loss_causes & kOrdinary) == 0;
  const bool linear = durable && (risk.stale_read_causes & kOrdinary) == 0;
  const std::uint8_t allowed =
      AllowedViolations(scenario, {FaultKind::kCrash, FaultKind::kPowerLoss,
                                   FaultKind::kPartition, FaultKind::kPause});
  const bool sessions =
      linear ||
      (durable && (allowed & kLin) == 0 && DesignOf(scenario).facts().has_log &&
       workload.levels.read.kind == ReadLevelSpec::Kind::kSession);
  const std::pair<Rule, bool> rules[] = {
      {Rule::kPhantoms, true},
      {Rule::kConvergence, (allowed & kConv) == 0},
      {Rule::kLostAcks, durable},
      {Rule::kAtMostOnce, durable && DesignOf(scenario).facts().has_log},
      {Rule::kLinearizable, linear},
      {Rule::kReadYourWrites, sessions},
      {Rule::kMonotonicReads, sessions},
      {Rule::kMonotonicWrites, linear},
      {Rule::kWritesFollowReads, linear},
      {Rule::kScans, linear},
      {Rule::kTransactions,
       linear && isolation == txn::Isolation::kSerializable},
      {Rule::kSums, linear && isolation != txn::Isolation::kReadCommitted},
      {Rule::kFencing, linear && workload.fencing}};
  std::vector<Rule> guaranteed;
  for (const auto& [rule, holds] : rules) {
    if (holds) guaranteed.push_back(rule);
  }
  return guaranteed;
}

std::vector<Risk> RisksOf(const std::vector<Scenario>& designs) {
  std::vector<Risk> risks;
  Risk shared{.data_loss_causes = ~0u,
              .stale_read_causes = ~0u,
              .has_spof_for_writes = true,
              .has_spof_for_reads = true};
  for (const Scenario& design : designs) {
    const Risk& risk = risks.emplace_back(RiskOf(design));
    shared.data_loss_causes &= risk.data_loss_causes;
    shared.stale_read_causes &= risk.stale_read_causes;
    shared.has_spof_for_writes &= risk.has_spof_for_writes;
    shared.has_spof_for_reads &= risk.has_spof_for_reads;
  }
  for (Risk& risk : risks) {
    risk.data_loss_causes &= ~shared.data_loss_causes;
    risk.stale_read_causes &= ~shared.stale_read_causes;
    risk.has_spof_for_writes &= !shared.has_spof_for_writes;
    risk.has_spof_for_reads &= !shared.has_spof_for_reads;
  }
  return risks;
}

std::string RiskText(const Risk& risk) {
  std::vector<std::string> parts;
  constexpr std::uint32_t kClasses = (1u << kFaultClassCount) - 1;
  const std::uint32_t loses = risk.data_loss_causes & kClasses;
  const std::uint32_t stale = risk.stale_read_causes & kClasses;
  if (loses != 0) {
    parts.push_back(
        absl::StrCat("may lose acknowledged writes ", FaultClassesText(loses)));
  }
  if ((risk.data_loss_causes & Risk::kNoFencing) != 0) {
    parts.push_back("may let a previous lock holder overwrite newer data");
  }
  if ((risk.data_loss_causes & Risk::kLostWrite) != 0) {
    parts.push_back(
        "may revert to older data if a disk silently drops a write");
  }
  if ((risk.data_loss_causes & Risk::kWriteSkew) != 0) {
    parts.push_back(
        "may commit two transactions that each missed the other's write (write "
        "skew)");
  }
  if ((risk.stale_read_causes & Risk::kNoQuorumOverlap) != 0) {
    parts.push_back("may return stale values, because R + W <= N");
  } else if ((stale & ~loses) != 0) {
    parts.push_back(
        absl::StrCat("may return stale values ", FaultClassesText(stale)));
  }
  if (risk.has_spof_for_writes) {
    parts.push_back("may stop accepting writes while one node is down");
  } else if (risk.has_spof_for_reads) {
    parts.push_back("may stop serving reads while one node is down");
  }
  return absl::StrJoin(parts, ", and ");
}

}  // namespace wringer::sim
