#include "sim/systems/kv/explain/kv_explainer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/report/format_numbers.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

using reports::LineSign;
using Lines = std::vector<reports::VerdictLine>;

void AddConfigLossRemark(const JudgedRun& run, Lines* lines) {
  const auto lost = [](const LedgerEntry& entry) {
    return entry.effect.silent_losses > 0 &&
           absl::c_any_of(entry.nodes, IsConfigNode);
  };
  if (absl::c_none_of(run.result.ledger.entries(), lost)) return;
  lines->push_back(
      {LineSign::kWarning, "config service",
       absl::StrCat(
           "it lost data, so it may appoint a primary that lacks "
           "acknowledged writes",
           Kv(run.result).term_reused
               ? "; an epoch was reused, so the internal checks stopped"
               : ""),
       ""});
}

// Reports how long writes waited for the storage engine, if that was more
// than 1% of the load's duration.
void AddStallRemark(const JudgedRun& run, Lines* lines) {
  const std::map<NodeId, Nanos>& stalled = Kv(run.result).write_stall_time;
  const auto most = std::ranges::max_element(
      stalled, {}, [](const auto& one) { return one.second; });
  if (most == stalled.end() || most->second * 100 <= run.result.load_ended)
    return;
  lines->push_back(
      {LineSign::kNeutral, "stalls",
       absl::StrCat("writes on ", NodeName(most->first), " waited ",
                    reports::ShortDuration(most->second),
                    " for flushes and merges"),
       ""});
}

// Reports the disk space that replication.keep_log used, and whether
// snapshots were still needed.
std::string KeptLogText(const Scenario& scenario, const RunResult& result) {
  if (Kv(scenario).replication.keep_log == 0) return "";
  std::uint64_t longest = 0;
  NodeId node;
  std::uint64_t received = 0;
  for (const NodeCurve& curve : result.curves.nodes) {
    for (const std::uint64_t bytes : curve.log_bytes) {
      if (bytes <= longest) continue;
      longest = bytes;
      node = curve.node;
    }
    for (const NodeWork& work : curve.work)
      received += work.snapshot_bytes_received;
  }
  if (node == kNoNode) return "";
  return absl::StrCat(
      "up to ", reports::SizeText(longest), " on ", NodeName(node),
      received == 0 ? "; no replica needed a snapshot"
                    : absl::StrCat("; ", reports::SizeText(received),
                                   " of snapshots still had to be sent"));
}

// A node received snapshots for much of the load, and the faults do not explain
// their number.
std::string SnapshotsText(const RunResult& result) {
  std::uint64_t count = 0;
  for (const auto& [mark, times] : result.marks) {
    if (mark == Mark::kRaftSnapshotInstalled ||
        mark == Mark::kPrimaryBackupSnapshot) {
      count += times;
    }
  }
  if (count < 5 + result.ledger.entries().size()) return "";
  for (const NodeCurve& curve : result.curves.nodes) {
    const Nanos busy = result.curves.bucket_width *
                       absl::c_count_if(curve.work, [](const NodeWork& work) {
                         return work.snapshot_bytes_received > 0;
                       });
    if (4 * busy < result.load_ended) continue;
    return absl::StrCat("replicas needed ", Pluralize(count, "snapshot"),
                        ", and ", NodeName(curve.node), " spent ",
                        reports::ShortDuration(busy),
                        " receiving them; see replication.keep_log");
  }
  return "";
}

}  // namespace

std::string KvExplainer::Describe(const JudgedRun& run,
                                  const RuleResult& result) const {
  WR_CHECK(result.rule == Rule::kConflict);
  const WriteConflicts& conflicts = *Kv(run.result).conflicts;
  // A violation lists only what went wrong.
  const bool held = result.status != RuleStatus::kViolated;
  std::vector<std::string> parts;
  if (held || conflicts.lost > 0) {
    parts.push_back(absl::StrCat(
        conflicts.lost, " of ", conflicts.acknowledged,
        " acknowledged writes were overwritten by concurrent writes"));
  }
  if (conflicts.changes > 0 && (held || conflicts.changes_missing > 0)) {
    parts.push_back(absl::StrCat(conflicts.changes_missing, " of ",
                                 conflicts.changes,
                                 " counter and set updates are missing"));
  }
  if (conflicts.changes_duplicated > 0) {
    parts.push_back(Pluralize(conflicts.changes_duplicated, "increment") +
                    " took effect twice");
  }
  if (conflicts.dropped > 0) {
    parts.push_back(absl::StrCat("stores dropped ",
                                 Pluralize(conflicts.dropped, "value"),
                                 " in favor of concurrent versions"));
  }
  if (conflicts.resurrected > 0) {
    parts.push_back(Pluralize(conflicts.resurrected, "value") +
                    " reappeared after being overwritten");
  }
  return absl::StrJoin(parts, "; ");
}

void KvExplainer::AddRemarks(const JudgedRun& run, Lines* lines) const {
  const auto tell = [lines](const char* name, std::string text) {
    if (text.empty()) return;
    lines->push_back({LineSign::kNeutral, name, std::move(text), ""});
  };
  tell("snapshots", SnapshotsText(run.result));
  AddConfigLossRemark(run, lines);
  AddStallRemark(run, lines);
  tell("kept log", KeptLogText(run.scenario, run.result));
}

}  // namespace wringer::sim
