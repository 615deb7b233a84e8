#include "sim/systems/kv/design/common.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

bool ClockDriftIsWithin(const Scenario& s, std::int64_t bound, FaultKind kind) {
  const auto within = [bound](std::int64_t low, std::int64_t high) {
    return low >= -bound && high <= bound;
  };
  if (!within(s.clocks.drift.low, s.clocks.drift.high)) return false;
  if (kind != FaultKind::kClockDrift) return kind != FaultKind::kClockFreeze;
  for (const FaultSpec& fault : s.faults.timeline) {
    if (fault.kind == FaultKind::kClockDrift &&
        !within(fault.rate, fault.rate)) {
      return false;
    }
  }
  if (!s.faults.random) return true;
  const RandomFaultsSpec& random = *s.faults.random;
  return random.clock_drift.weight == 0 ||
         within(random.clock_drift.rate.low, random.clock_drift.rate.high);
}

}  // namespace

InputError UnsupportedReadsError(const Scenario& s, Slice reason, Slice help) {
  return {absl::StrCat("model \"", NameOf(Kv(s).replication.model),
                       "\" does not support this read level: ", reason),
          std::string(help)};
}

InputError CheckLogModelReadLevel(const Scenario& s) {
  if (s.workload.levels.read.kind != ReadLevelSpec::Kind::kQuorum) return {};
  return UnsupportedReadsError(s, "\"quorum\" requires a leaderless model",
                               "use \"strong\"");
}

InputError NeedsEveryNodeError(const Scenario& s) {
  return {absl::StrCat("model \"", NameOf(Kv(s).replication.model),
                       "\" requires all of its nodes"),
          "use core = \"all\""};
}

InputError WhyWritesNeedAll(const Scenario& s) {
  // Transactions do not use the write level of the workload.
  const MixSpec& mix = s.workload.mix;
  const bool others = mix.put > 0 || mix.del > 0 || mix.cas > 0;
  if (mix.has_transactions() && !others && s.workload.script.empty()) return {};
  const WriteLevelSpec& level = s.workload.levels.write;
  const bool counts_all = level.kind == WriteLevelSpec::Kind::kCount &&
                          level.copies >= DesignOf(s).ReplicationFactor(s);
  if (!WritesWaitForAll(s) && !counts_all) return {};
  const std::string name =
      counts_all ? absl::StrCat("k(", level.copies, ")") : "all";
  return {absl::StrCat("writes at level \"", name, "\" wait for every replica"),
          "use workload.levels.write = \"default\" instead"};
}

void WarnAboutDetector(const Scenario& s, DiagnosticsByPath* diagnostics) {
  constexpr Slice kPath = "replication.detector.kind";
  if (Kv(s).replication.detector.kind == DetectorKind::kNone) return;
  if (!diagnostics->IsWritten(kPath)) return;
  diagnostics->Warning(
      kPath,
      absl::StrCat(
          "model \"", NameOf(Kv(s).replication.model),
          "\" does not use the failure detector: it has its own timeouts"),
      "detectors are for primary_backup and quorum");
}

std::vector<NodeId> RegionOf(const ClusterSpec& cluster, NodeId node) {
  for (const Zone& zone : cluster.zones) {
    std::vector<NodeId> nodes = zone.nodes;
    std::ranges::sort(nodes);
    if (std::ranges::binary_search(nodes, node)) return nodes;
  }
  return {node};
}

bool LeasesHold(const Scenario& s, Ppm bound, FaultKind kind) {
  return UsesLeaseReads(s) && ClockDriftIsWithin(s, bound, kind);
}

Design::Expectations SelectExpectations(const StrictExpectations& rows,
                                        const Scenario& s, bool synced) {
  const Expectation* row = rows.strong_reads;
  if (UsesLeaseReads(s)) row = rows.lease_reads;
  if (s.workload.levels.read.kind == ReadLevelSpec::Kind::kLeader) {
    row = rows.leader_reads;
  }
  if (synced) return {row};
  if (row == rows.strong_reads) return {rows.unsynced_wal};
  return {rows.unsynced_wal, row};
}

std::vector<NodeId> RemainingNodes(std::vector<NodeId> nodes,
                                   const ClusterState& state) {
  std::erase_if(nodes, [&](NodeId node) { return state.IsLost(node); });
  return nodes;
}

std::optional<DetailedWaiver> CorruptNodesWaiver(const ClusterState& state) {
  std::vector<NodeId> refused;
  for (const NodeId node : state.Replicas()) {
    if (state.HaltedOnCorruption(node)) refused.push_back(node);
  }
  if (refused.empty()) return std::nullopt;
  return Waive(Waiver::kDamagedDisk, NodeNames(refused),
               refused.size() == 1 ? " refuses" : " refuse",
               " to use the data left on disk after a fault");
}

}  // namespace wringer::sim
