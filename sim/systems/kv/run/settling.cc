#include "sim/systems/kv/run/settling.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/background_work.h"

namespace wringer::sim {
namespace {

// A queue of this many messages is a backlog; healthy nodes have a few.
constexpr std::uint64_t kBacklogQueueLength = 100;
// Elections alone add fewer log entries than this in one period of settling.
constexpr std::uint64_t kBusyEntryThreshold = 100;

Nanos ClientDeadlineOf(const WorkloadSpec& workload) {
  const auto attempts = static_cast<Nanos>(workload.retries) + 1;
  return attempts * (workload.timeout + workload.backoff.high);
}

// The last log entry of each replica; empty if all are equal.
std::string LogEndsText(const Recoverability& core) {
  std::string text;
  bool differ = false;
  std::optional<LogPosition> first;
  for (const SimNode* node : core.CoreNodes()) {
    const LogPosition last = node->Inspect().log_last;
    differ |= first.has_value() && *first != last;
    if (!first) first = last;
    absl::StrAppend(&text, text.empty() ? "" : ", ", NodeName(node->id()),
                    " at ", last.index.value(), " of term ", last.term.value());
  }
  return differ ? "their logs end " + text : "";
}

// Describes how the replicas differ: one does not serve, or they executed
// different numbers of log entries, or their logs end differently. Empty if
// they do not differ.
std::string DifferenceText(const Recoverability& core) {
  const SimNode* most = nullptr;
  const SimNode* least = nullptr;
  const auto applied = [](const SimNode* node) {
    return node->Inspect().applied.index.value();
  };
  for (const SimNode* node : core.CoreNodes()) {
    if (!node->serving()) {
      return absl::StrCat("replicas differ: ", NodeName(node->id()),
                          " is not serving");
    }
    if (most == nullptr || applied(node) > applied(most)) most = node;
    if (least == nullptr || applied(node) < applied(least)) least = node;
  }
  if (most == nullptr) return "";
  if (applied(most) == applied(least)) {
    const std::string ends = LogEndsText(core);
    return ends.empty() ? "" : "replicas differ: " + ends;
  }
  const bool received = least->Inspect().snapshot_progress > 0;
  return absl::StrCat(
      "replicas differ", received ? " despite a snapshot transfer: " : ": ",
      NodeName(most->id()), " applied ", applied(most), " log entries, ",
      NodeName(least->id()), " only ", applied(least));
}

// "n1 applied 690 of its 880 log entries"; empty if the log of every replica
// is executed.
std::string UnexecutedText(const Recoverability& core) {
  for (const SimNode* node : core.CoreNodes()) {
    const replica::ReplicaView view = node->Inspect();
    if (view.applied.index >= view.log_last.index) continue;
    return absl::StrCat(NodeName(node->id()), " applied ",
                        view.applied.index.value(), " of its ",
                        view.log_last.index.value(), " log entries");
  }
  return "";
}

// "the disks of n1, n2 are full: raise disk.capacity"; empty if none is.
std::string FullDisksText(const Recoverability& core) {
  std::vector<NodeId> nodes;
  for (const SimNode* node : core.CoreNodes()) {
    const SimDisk& disk = node->disk();
    const bool full = disk.stats().no_space_errors > 0 &&
                      disk.free_bytes() < disk.options().capacity_bytes / 100;
    if (full) nodes.push_back(node->id());
  }
  if (nodes.empty()) return "";
  const bool one = nodes.size() == 1;
  return absl::StrCat(one ? "the disk of " : "the disks of ", NodeNames(nodes),
                      one ? " is" : " are", " full: raise disk.capacity");
}

}  // namespace

Nanos RepairTimeOf(const Scenario& scenario) {
  return std::max(ClientDeadlineOf(scenario.workload),
                  DesignOf(scenario).RepairTime(scenario));
}

Nanos RecoveryTimeOf(const Scenario& scenario, std::size_t silent,
                     bool stalls) {
  constexpr Nanos kMin = 2 * kSecond;  // to reconnect and open sessions
  const WorkloadSpec& workload = scenario.workload;
  return std::max(kMin, DesignOf(scenario).FailoverTime(scenario, stalls)) +
         static_cast<Nanos>(silent + 1) *
             (workload.timeout + workload.backoff.high);
}

Nanos ExpiryTimeOf(const Scenario& scenario, Nanos elapsed) {
  // The leader may need one second to notice that a value has expired, and
  // another one to retry the deletion.
  const Nanos wait =
      scenario.workload.ttl + 2 * kSecond + RepairTimeOf(scenario);
  return wait + WallClockSpread(scenario, elapsed + wait);
}

Backlog BacklogOf(const Recoverability& core, const Cluster& cluster) {
  const WorkloadCounts& counts = cluster.recorder().counts();
  Backlog backlog{
      .executed_entries = core.AppliedProgress(),
      .logged_entries = core.LogProgress(),
      .snapshot_bytes = core.SnapshotProgress(),
      .repaired_versions = cluster.store_mirror() == nullptr
                               ? 0
                               : cluster.store_mirror()->version_advances(),
      .completed_ops = counts.ok + counts.failed + counts.unknown,
      .pending_ops = cluster.recorder().open_call_count(),
      .at = cluster.now()};
  backlog.client_finishing = backlog.pending_ops == 0 && !cluster.ClientsIdle();
  for (const SimNode* node : core.CoreNodes()) {
    backlog.pending_cpu_time += node->runtime().busy_until() - backlog.at;
    backlog.disk_time += node->disk().device().queue_time().Until(backlog.at);
  }
  for (const NodeId node : cluster.Replicas()) {
    backlog.queued_messages += cluster.network().CountWaitingMessages(node);
  }
  return backlog;
}

bool DisksWereBusy(const Backlog& before, const Backlog& now) {
  return now.at > before.at &&
         now.disk_time - before.disk_time >= now.at - before.at;
}

bool MadeProgress(const Backlog& before, const Backlog& now) {
  // Uses !=, because `executed_entries` shrinks when a node deletes a replica.
  return now.executed_entries != before.executed_entries ||
         now.repaired_versions > before.repaired_versions ||
         now.client_finishing || DisksWereBusy(before, now) ||
         IsBusy(before, now);
}

bool ShouldKeepWaiting(int periods, const Backlog& before, const Backlog& now) {
  const int most = DisksWereBusy(before, now) ? kMaxSettlePeriodsIfDisksBusy
                                              : kMaxSettlePeriods;
  return periods < most && MadeProgress(before, now);
}

bool IsBusy(const Backlog& before, const Backlog& now) {
  const bool stored = now.executed_entries > before.executed_entries ||
                      now.repaired_versions > before.repaired_versions;
  return (stored && DisksWereBusy(before, now)) ||
         now.executed_entries > before.executed_entries + kBusyEntryThreshold ||
         now.logged_entries > before.logged_entries + kBusyEntryThreshold ||
         now.snapshot_bytes > before.snapshot_bytes ||
         now.completed_ops > before.completed_ops ||
         now.pending_cpu_time + kSecond < before.pending_cpu_time ||
         (before.queued_messages > kBacklogQueueLength &&
          now.queued_messages < before.queued_messages);
}

std::string DescribeUnsettledState(const Recoverability& core,
                                   const Cluster& cluster) {
  const Backlog backlog = BacklogOf(core, cluster);
  std::string text;
  const auto add = [&text](const std::string& part) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", part);
  };
  if (HasLocks(cluster, core)) add("a transaction holds locks");
  if (!cluster.ShardsAreIdle()) {
    add("a shard move has not finished");
    return text;
  }
  const std::string full = FullDisksText(core);
  if (!full.empty()) add(full);
  if (!core.HasLeader()) add("there is no leader");
  if (!core.CoreAgrees()) {
    const bool has_log = cluster.store_mirror() == nullptr;
    const std::string where = has_log ? DifferenceText(core) : "";
    const std::string behind = has_log ? UnexecutedText(core) : "";
    add(!where.empty() ? where : !behind.empty() ? behind : "replicas differ");
  }
  if (backlog.pending_ops > 0) {
    add(absl::StrCat(Pluralize(backlog.pending_ops, "operation"),
                     " without a response"));
  }
  if (backlog.client_finishing) {
    add("a client has not finished a transaction or an index build");
  }
  if (backlog.queued_messages > kBacklogQueueLength) {
    add(absl::StrCat(backlog.queued_messages,
                     " messages are queued at busy nodes"));
  }
  return text;
}

}  // namespace wringer::sim
