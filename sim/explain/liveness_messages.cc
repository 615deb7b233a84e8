#include "sim/explain/liveness_messages.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/report/check_labels.h"
#include "reports/report/format_numbers.h"
#include "sim/explain/leak_messages.h"
#include "sim/harness/liveness/outage_facts.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/load_curve.h"
#include "sim/scenario/names.h"
#include "sim/verdict/liveness_rules.h"
#include "sim/verdict/losses.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

using reports::CountText;
using reports::Interval;
using reports::LineSign;
using reports::ShortDuration;
using reports::VerdictLine;

constexpr std::size_t kKeysShown = 8;
// By RequestKind.
constexpr const char* kRequestPlurals[] = {
    "writes", "deletes", "compare-and-sets", "reads", "scans", "transactions"};
constexpr char kShortEndingText[] =
    "not checked: the run has a short ending (run.ending)";

std::string NameOf(const JudgedRun& run, const Stream& stream, bool exact) {
  if (HasPlainRequests(run.result)) return exact ? "request" : "requests";
  constexpr const char* kExact[] = {"write", "delete", "compare-and-set",
                                    "read",  "scan",   "transaction"};
  return absl::StrCat(
      (exact ? kExact : kRequestPlurals)[std::size_t(stream.request)],
      stream.group == 0 ? "" : absl::StrCat(" in group ", stream.group));
}

// " without n2, n5, which failed permanently"; empty if every node was healed.
std::string FailedNodesSuffix(const RunResult& result) {
  if (result.lost_nodes.empty()) return "";
  return absl::StrCat(" without ", NodeNames(result.lost_nodes),
                      ", which failed permanently");
}

std::string WaivedText(const Scenario& scenario, const DetailedWaiver& waived) {
  return waived.text() + SystemOf(scenario).DescriptionOf(scenario).weakness;
}

std::string ListText(const std::vector<std::string>& keys) {
  const std::size_t shown = std::min(keys.size(), kKeysShown);
  return absl::StrCat(
      absl::StrJoin(keys.begin(), keys.begin() + std::ptrdiff_t(shown), ", "),
      keys.size() > shown ? absl::StrCat(" and ", keys.size() - shown, " more")
                          : "");
}

// ---- outages ----

// ", though the last fault ended at 12.0 s", or what else disturbed last.
std::string DisturbanceText(const JudgedRun& run, const Suspicion& outage) {
  const Interval& time = outage.time;
  Nanos fault = -1;
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    if (entry.fired_at >= time.to_ns) continue;
    // The end of a fault is a reason only if the outage outlasts it for long.
    const bool until_end = entry.ended_at > time.from_ns &&
                           entry.ended_at + outage.recovery_time > time.to_ns;
    if (entry.ended_at < 0 || entry.ended_at >= time.to_ns || until_end) {
      return ", though enough nodes were available";
    }
    fault = std::max(fault, entry.ended_at);
  }
  Nanos burst = -1;
  for (const LoadChange& change : run.scenario.workload.changes) {
    const Nanos end = EndOfBursts(change);
    if (end < time.to_ns) burst = std::max(burst, end);
  }
  if (fault < 0 && burst < 0) return ", with no fault active";
  return absl::StrCat(", though the ",
                      burst > fault ? "load burst" : "last fault", " ended at ",
                      ShortDuration(std::max(fault, burst)));
}

// ". If that is acceptable, set run.settle = \"5s\""; empty without a setting.
std::string RecoveryTimeHint(const LivenessFacts& facts, Nanos needed) {
  if (facts.recovery_setting.empty()) return "";
  return absl::StrCat(". If that is acceptable, set ", facts.recovery_setting,
                      " = \"", needed / kSecond + 1, "s\"");
}

std::string PerSecondText(const reports::Tally& calls, const Interval& time) {
  const auto tenths = calls.ok * 10 * kSecond / std::uint64_t(time.length());
  return tenths >= 100 ? CountText(tenths / 10)
                       : absl::StrCat(tenths / 10, ".", tenths % 10);
}

std::string TimeText(const Interval& time) {
  return absl::StrCat(" from ", ShortDuration(time.from_ns), " to ",
                      ShortDuration(time.to_ns));
}

// "none of 3,402 writes succeeded from 13.2 s to 20 s".
std::string FailedCallsText(const JudgedRun& run, const Stream& stream,
                            const reports::Tally& calls, const Interval& time) {
  if (calls.all == 1 && calls.ok == 0) {
    return absl::StrCat("the only ", NameOf(run, stream, true), TimeText(time),
                        " did not succeed");
  }
  return absl::StrCat(
      calls.ok == 0 ? "none" : absl::StrCat("only ", CountText(calls.ok)),
      " of ", CountText(calls.all), " ", NameOf(run, stream, false),
      " succeeded", TimeText(time));
}

// REQUIRES: the outage is stuck or slow.
std::string FairWorldText(const JudgedRun& run, const FairRerun& fair) {
  constexpr Slice kRerun =
      "; in a rerun with fast machines, a light load and enough nodes, ";
  if (fair.result == FairRerun::kStuck) {
    return absl::StrCat(
        kRerun, FailedCallsText(run, fair.stream, fair.calls, fair.time));
  }
  return absl::StrCat(kRerun, fair.result == FairRerun::kServed
                                  ? "the service recovers"
                                  : "too few calls were made to check it");
}

// "only 62.1 % of 580 write calls succeeded from 7 s to 18 s, versus 100 %
// without faults".
std::string DegradationText(const JudgedRun& run, const TestedOutage& tested,
                            std::optional<Waiver> waiver) {
  const Suspicion& outage = tested.suspicion();
  const std::string when = TimeText(outage.time);
  if (!tested.control) {
    return absl::StrCat(
        "only ", reports::ShareText(outage.calls.OkPerMillion()), " of ",
        CountText(outage.calls.all), " ", NameOf(run, outage.stream, true),
        " calls succeeded", when);
  }
  const std::string time = when + ", versus ";
  const std::string text =
      outage.kind == Suspicion::Kind::kSlow
          ? absl::StrCat("only ", PerSecondText(outage.calls, outage.time),
                         " operations per second succeeded", time,
                         PerSecondText(tested.control->calls, outage.time))
          : absl::StrCat(
                "only ", reports::ShareText(outage.calls.OkPerMillion()),
                " of ", CountText(outage.calls.all), " ",
                NameOf(run, outage.stream, true), " calls succeeded", time,
                reports::ShareText(tested.control->calls.OkPerMillion()));
  if (waiver) {
    return absl::StrCat(
        text, " in a run without faults; not checked: ", Info(*waiver).reason);
  }
  return absl::StrCat(text, " in a run without faults",
                      DisturbanceText(run, outage));
}

std::string SlowRecoveryText(const JudgedRun& run, const Suspicion& outage) {
  return absl::StrCat(
      NameOf(run, outage.stream, false), " still failed from ",
      ShortDuration(outage.time.from_ns), " to ",
      ShortDuration(outage.time.to_ns),
      ", after the last fault had ended; the allowed recovery time is ",
      ShortDuration(outage.recovery_time),
      RecoveryTimeHint(run.result.liveness, outage.time.length()));
}

// "none of 3,402 writes succeeded from 13.2 s to 20 s, though the last fault
// ended at 12.0 s".
std::string OutageText(const JudgedRun& run, const TestedOutage& tested) {
  const Suspicion& outage = tested.suspicion();
  const JudgedOutage judged = JudgeOutage(tested, run.scenario, run.result);
  std::string text =
      outage.is_total()
          ? FailedCallsText(run, outage.stream, outage.calls, outage.time)
          : DegradationText(run, tested, judged.waiver);
  if (tested.stuck() || judged.outcome == OutageOutcome::kSlow)
    return text + FairWorldText(run, *tested.fair);
  if (!outage.is_total()) return text;
  if (judged.waiver) {
    return absl::StrCat(text, "; not required: ", Info(*judged.waiver).reason);
  }
  if (!tested.remains) {
    absl::StrAppend(&text, DisturbanceText(run, outage));
  } else {
    std::vector<std::string> omitted = tested.remains->withdrawn_faults;
    if (tested.remains->without_later_bursts)
      omitted.emplace_back("the later load bursts");
    absl::StrAppend(
        &text, "; the outage also occurs in a rerun without ",
        ListText(omitted),
        outage.lasted_to_end
            ? ""
            : RecoveryTimeHint(run.result.liveness, outage.time.length()));
  }
  const std::optional<bool>& control =
      run.result.liveness.control_run.carries_load;
  if (control == false) {
    return text +
           "; it does not carry this load in a rerun without faults either";
  }
  if (control == true && outage.lasted_to_end) {
    text +=
        "; the system serves a single client, and handles this load without "
        "faults";
  }
  return text;
}

// ---- nodes and single requests ----

// "fails 48 of 100 writes, versus 0 of 100 in a run without faults".
std::string NodeDegradationText(const Degradation& worse) {
  const NodeSample& sample = worse.sample;
  const std::string requests = absl::StrCat(
      kRequestPlurals[std::size_t(sample.request)],
      sample.key.value_or("").empty() ? "" : " of \"" + *sample.key + "\"");
  const auto failures = [](const reports::Tally& calls) {
    return absl::StrCat(calls.all - calls.ok, " of ", calls.all);
  };
  constexpr Slice kControl = " in a run without faults";
  if (worse.kind == Degradation::Kind::kMoreFailures) {
    return absl::StrCat("fails ", failures(sample.calls), " ", requests,
                        ", versus ", failures(worse.control.calls), kControl);
  }
  if (worse.kind == Degradation::Kind::kFewerServingNodes) {
    return absl::StrCat("fails ", requests,
                        "; nodes that serve them: ", worse.serving_nodes,
                        ", versus ", worse.serving_nodes_in_control, kControl);
  }
  return absl::StrCat("takes ", sample.latency / kMillisecond, " ms for ",
                      requests, ", versus ",
                      (worse.control.latency + kMillisecond - 1) / kMillisecond,
                      " ms", kControl);
}

std::string UnreadyText(const JudgedRun& run, const RuleResult& result) {
  const LivenessFacts& facts = run.result.liveness;
  const UnreadyNode& first = *result.Get<UnreadyNode>();
  std::vector<NodeId> others;
  for (const RuleResult& other : run.verdict.rules) {
    const UnreadyNode* const one = other.Get<UnreadyNode>();
    if (one != nullptr && other.rule == result.rule &&
        one->node != first.node && !absl::c_linear_search(others, one->node)) {
      others.push_back(one->node);
    }
  }
  const std::string also =
      others.empty() ? "" : absl::StrCat(" (also ", NodeNames(others), ")");
  if (first.hang) {
    return absl::StrCat(
        NodeName(first.node), also, " served nothing from ",
        reports::TimestampText(first.hang->since), " until ",
        first.hang->restarting_fault,
        " killed it; in a rerun without that fault, it never serves again");
  }
  if (first.became_ready_late) {
    return absl::StrCat(
        NodeName(first.node), also, " was ready only ",
        ShortDuration(first.waited),
        " after the faults were healed; the allowed recovery time is ",
        ShortDuration(facts.recovery_time),
        RecoveryTimeHint(facts, first.waited));
  }
  return absl::StrCat(
      first.node == kNoNode ? "the system" : NodeName(first.node), also, " ",
      first.degradation ? NodeDegradationText(*first.degradation) : first.why,
      ", ", ShortDuration(first.waited), " after the faults were healed",
      result.waiver ? "; allowed by expect.nodes_recover" : "");
}

bool IsSameRequest(const UnservedRequest& a, const UnservedRequest& b) {
  return a.stream == b.stream && a.node == b.node && a.key == b.key;
}

std::string UnservedRequestText(const JudgedRun& run,
                                const UnservedRequest& one) {
  std::string text = absl::StrCat(
      "no ", NameOf(run, one.stream, true),
      one.key.empty() ? "" : absl::StrCat(" of \"", one.key, "\""),
      " succeeded", one.node == kNoNode ? "" : " on " + NodeName(one.node),
      " within ", ShortDuration(one.waited),
      one.under_faults ? " under the permanent faults"
                       : FailedNodesSuffix(run.result),
      one.error.empty() ? "" : absl::StrCat(" (", one.error, ")"));
  if (one.waived) {
    return absl::StrCat(
        text, "; not required: ", WaivedText(run.scenario, *one.waived));
  }
  // Only the first line about a stream describes its outage.
  for (const UnservedRequest& earlier : run.result.liveness.unserved_requests) {
    if (IsSameRequest(earlier, one)) break;
    if (earlier.stream == one.stream && !earlier.waived) return text;
  }
  const auto& outages = run.result.liveness.outages;
  const auto lasts = [](const TestedOutage& other) {
    const Suspicion& seen = other.suspicion();
    return seen.is_total() && seen.lasted_to_end && !seen.waiver;
  };
  auto outage = absl::c_find_if(outages, [&](const TestedOutage& other) {
    return lasts(other) && other.suspicion().stream == one.stream;
  });
  if (outage == outages.end()) outage = absl::c_find_if(outages, lasts);
  if (outage != outages.end()) return text + "; " + OutageText(run, *outage);
  return text;
}

std::string NodeLossText(const JudgedRun& run, const RuleResult& result) {
  const NodeLossFacts& loss = run.result.liveness.node_loss;
  const UnservedRequest& one = *result.Get<UnservedRequest>();
  std::vector<NodeId> earlier = loss.nodes_to_tolerate;
  earlier.resize(loss.tolerated_count);
  return absl::StrCat(
      "after the final reads, Wringer paused ",
      NodeName(loss.nodes_to_tolerate[loss.tolerated_count]), ", and no ",
      NameOf(run, one.stream, true),
      one.key.empty() ? "" : absl::StrCat(" of \"", one.key, "\""),
      " succeeded within ", ShortDuration(one.waited),
      one.error.empty() ? "" : absl::StrCat(" (", one.error, ")"),
      earlier.empty() ? ""
                      : absl::StrCat("; before that, it had paused ",
                                     NodeNames(earlier), " for a while"),
      result.waiver
          ? absl::StrCat("; not required: ", Info(*result.waiver).reason)
          : ". Another node may not have rejoined; expect.tolerates_loss_of "
            "lists the nodes to pause");
}

// Says which groups no longer answer, and why.
std::string DeadGroupsText(const JudgedRun& run) {
  const RunResult& result = run.result;
  std::map<std::uint32_t, const UnservedRequest*> dead;
  for (const UnservedRequest& one : result.liveness.unserved_requests) {
    if (ShowsPermanentOutage(one)) dead.emplace(one.stream.group, &one);
  }
  const auto what = [](const UnservedRequest& one) {
    return one.stream.request == RequestKind::kGet ? "read" : "write";
  };
  const auto is_dead = [&dead](std::uint32_t group) {
    return dead.contains(0) || dead.contains(group);
  };
  if (result.shard_map_history.empty() ||
      absl::c_all_of(result.shard_map_history.back().map->Shards(),
                     [&](const auto& shard) { return is_dead(shard.group); })) {
    const UnservedRequest& first = *dead.begin()->second;
    return absl::StrCat(what(first), "s no longer succeed: ",
                        WaivedText(run.scenario, *first.waived));
  }
  const ShardMap& map = *result.shard_map_history.back().map;
  std::string text;
  for (const auto& [group, one] : dead) {
    std::vector<std::string> ranges;
    for (const ShardMap::Shard& shard : map.Shards()) {
      if (shard.group == group) ranges.push_back(shard.range_description);
    }
    absl::StrAppend(&text, text.empty() ? "" : "; ", "group ", group,
                    " no longer serves ", what(*one), "s (",
                    absl::StrJoin(ranges, ", "),
                    "): ", WaivedText(run.scenario, *one->waived));
  }
  std::size_t keys = 0;
  for (reports::KeyId i = 0; i < result.history.key_count(); ++i) {
    keys += is_dead(map.GroupOf(result.history.key_name(i)));
  }
  absl::StrAppend(&text, ". This affects ", keys, " of ",
                  result.history.key_count(),
                  " keys; the other groups are still available");
  std::vector<std::string> locked = result.liveness.locked_keys;
  std::erase_if(locked, [&](const std::string& key) {
    return is_dead(map.GroupOf(key));
  });
  if (locked.empty()) return text;
  return absl::StrCat(
      text, ", but undecided transactions keep ",
      Pluralize(locked.size(), "key"),
      " in those groups locked permanently: ", ListText(locked));
}

// ---- settling and background work ----

std::string ConvergenceText(const RunResult& result) {
  if (result.converged_after) {
    return absl::StrCat(ShortDuration(*result.converged_after),
                        " after the load ended", FailedNodesSuffix(result));
  }
  return absl::StrCat("not within ", ShortDuration(result.stuck_wait_time),
                      FailedNodesSuffix(result), ": ", result.stuck_on);
}

std::string UnfinishedWorkText(const JudgedRun& run, const RuleResult& result) {
  const LivenessFacts& facts = run.result.liveness;
  const BackgroundWork& work = *result.Get<BackgroundWork>();
  const std::string node = absl::StrCat(
      NodeName(work.node),
      work.group == 0 ? "" : absl::StrCat(" in group ", work.group));
  std::string text =
      work.rule == Rule::kLocksEnd
          ? "a transaction still locks " + (facts.locked_keys.empty()
                                                ? "all keys of " + node
                                                : ListText(facts.locked_keys))
      : work.rule == Rule::kMoveEnds    ? "a shard is still being moved"
      : work.rule == Rule::kUpgradeEnds ? node + " still has the old format"
      : work.rule == Rule::kIndexEnds   ? node + " has an incomplete index"
                                        : node + " has not recovered its data";
  if (result.waiver) {
    return absl::StrCat(text, "; not required: ", Info(*result.waiver).reason);
  }
  return text + ", and no progress is being made";
}

std::string RuleHeldText(const JudgedRun& run, Rule rule) {
  const LivenessFacts& facts = run.result.liveness;
  if (rule == Rule::kSettles) return ConvergenceText(run.result);
  if (rule == Rule::kAvailable) {
    return absl::StrCat("no outage of ", ShortDuration(facts.recovery_time),
                        " while service was required");
  }
  if (rule == Rule::kNodesRecover) {
    return absl::StrCat(Pluralize(facts.nodes_checked, "node"),
                        " ready at the end");
  }
  if (rule == Rule::kMetastable) {
    return "all operation types are back at their normal success rate";
  }
  if (rule == Rule::kNodeLoss)
    return "serves without any one of " +
           NodeNames(facts.node_loss.nodes_to_tolerate);
  if (rule != Rule::kServes) return "";
  const bool faults =
      absl::c_any_of(run.result.ledger.entries(),
                     [](const LedgerEntry& entry) { return entry.fired; });
  return absl::StrCat(
      "all operation types succeed",
      faults ? " after the faults" : " until the end of the run");
}

std::string UntestedText(const JudgedRun& run, Rule rule) {
  const LivenessFacts& facts = run.result.liveness;
  if (run.scenario.run.ending == Ending::kShort &&
      (rule == Rule::kMetastable || rule == Rule::kNodeLoss)) {
    return kShortEndingText;
  }
  if (rule == Rule::kNodeLoss)
    return "not checked: not all nodes were in service";
  if (rule == Rule::kMetastable) {
    return run.result.lost_nodes.empty()
               ? "success rate not measured: too few calls after the last fault"
               : "success rate not measured: some nodes failed permanently";
  }
  return absl::StrCat(
      facts.clients_stopped_at < facts.recovery_time
          ? "not checked: the load is shorter than the"
          : "not checked: service was never required for a full",
      " recovery time of ", ShortDuration(facts.recovery_time));
}

// The other lines of the error quote the nodes' output, which the report has.
std::string StartFailureText(Slice error) {
  return absl::StrCat(
      "the system fails to start after a fault during its first start: ",
      error.substr(0, error.find('\n')));
}

reports::CheckLabels LivenessLabels(Rule rule) {
  switch (rule) {
    case Rule::kSurvives:
      return {"fault tolerance", "survives the faults",
              "permanently unavailable"};
    case Rule::kSettles:
      return {"quiescence", "becomes idle", "did not become idle"};
    case Rule::kSettlesInTime:
      return {"quiescence", "becomes idle", "did not become idle in time"};
    case Rule::kAnswers:
      return {"progress", "serves requests", "no responses"};
    case Rule::kServes:
      return {"progress", "serves requests", "requests not served"};
    case Rule::kMetastable:
      return {"recovery after faults", "recovers after faults",
              "did not recover"};
    case Rule::kNodesRecover:
      return {"readiness", "nodes are ready", "node not ready"};
    case Rule::kReadyInTime:
      return {"startup time", "ready in time", "slow startup"};
    case Rule::kRecoversInTime:
      return {"recovery time", "recovers in time", "slow recovery"};
    case Rule::kAvailable:
      return {"required availability", "serves whenever it must",
              "unavailable"};
    case Rule::kDetector:
      return {"failure detection", "failure detectors agree",
              "healthy node suspected"};
    case Rule::kNoHalt:
      return {"node stability", "no unexpected halt", "unexpected halt"};
    case Rule::kHeals:
      return {"healing", "heals completely", "stayed degraded"};
    case Rule::kNoLeak:
      return {"resources", "resources released", "leak"};
    case Rule::kNodeLoss:
      return {"loss of a node", "tolerates node loss",
              "did not tolerate node loss"};
    case Rule::kLocksEnd:
      return {"lock release", "locks released", "locks not released"};
    case Rule::kMoveEnds:
      return {"shard moves", "shard moves finished",
              "shard move did not finish"};
    case Rule::kUpgradeEnds:
      return {"upgrade", "upgrade finished", "upgrade did not finish"};
    case Rule::kIndexEnds:
      return {"index build", "index build finished",
              "index build did not finish"};
    default:
      WR_CHECK(rule == Rule::kRebuildEnds);
      return {"replica rebuild", "rebuild finished", "rebuild did not finish"};
  }
}

bool HasEvidence(const RuleResult& result) {
  return result.Get<std::monostate>() == nullptr;
}

bool IsBackgroundWorkRule(Rule rule) {
  return rule >= Rule::kLocksEnd && rule <= Rule::kRebuildEnds;
}

// The load and the final reads may both find a request unanswered.
bool IsDuplicateResult(const Verdict& verdict, const RuleResult& result) {
  for (const RuleResult& earlier : verdict.rules) {
    if (&earlier == &result) break;
    const UnservedRequest* const one = earlier.Get<UnservedRequest>();
    if (earlier.rule == result.rule && one != nullptr && !one->waived &&
        IsSameRequest(*one, *result.Get<UnservedRequest>()))
      return true;
  }
  return false;
}

// True if the line of another result tells the same.
bool IsReportedElsewhere(const JudgedRun& run, const RuleResult& result) {
  const Verdict& verdict = run.verdict;
  const auto any = [&verdict](Rule rule, RuleStatus status) {
    return absl::c_any_of(verdict.rules, [=](const RuleResult& other) {
      return other.rule == rule && other.status == status;
    });
  };
  switch (result.rule) {
    case Rule::kSettles:
      return any(Rule::kSettlesInTime, RuleStatus::kViolated) ||
             result.status == RuleStatus::kUntested;
    case Rule::kServes:
      if (result.status == RuleStatus::kHeld) {
        return verdict.recovery > Recovery::kNotRequired;
      }
      if (!run.result.liveness.start_failure.empty()) return false;
      return result.status == RuleStatus::kUntested ||
             ShowsPermanentOutage(*result.Get<UnservedRequest>()) ||
             IsDuplicateResult(verdict, result);
    case Rule::kMetastable:
      if (any(Rule::kServes, RuleStatus::kViolated)) return true;
      break;
    case Rule::kAvailable:
      if (result.status == RuleStatus::kHeld && !HasEvidence(result)) {
        return verdict.recovery != Recovery::kRecovered;
      }
      if (result.status == RuleStatus::kViolated && !result.waiver &&
          result.Get<TestedOutage>()->suspicion().lasted_to_end &&
          verdict.HasViolation(Info(Rule::kServes).id)) {
        return true;
      }
      if (result.status == RuleStatus::kUntested &&
          any(Rule::kAvailable, RuleStatus::kViolated)) {
        return true;
      }
      break;
    // The report lists all halts.
    case Rule::kNoHalt:
      if (result.waiver) return true;
      break;
    default:
      // The line about the dead group explains why its work does not end.
      if (IsBackgroundWorkRule(result.rule) && result.waiver &&
          !result.Get<BackgroundWork>()->waiver) {
        return true;
      }
  }
  // Of equal results for several streams or nodes, the first gets a line.
  return &result != &*absl::c_find_if(verdict.rules, [&](const auto& one) {
    return one.rule == result.rule && one.status == result.status &&
           one.waiver == result.waiver;
  });
}

std::string HaltSummary(const Halt& halt) {
  const std::string when =
      halt.at < 0 ? " before the load" : " at " + ShortDuration(halt.at);
  if (halt.crashed) {
    return absl::StrCat("a process crashed on ", NodeName(halt.node), when,
                        ": ", halt.Reason());
  }
  return absl::StrCat(NodeName(halt.node), " halted", when,
                      halt.remains_without_faults
                          ? " (also in a rerun without its disk faults): "
                          : ": ",
                      halt.Reason());
}

}  // namespace

std::string WhyRecoveryNotRequired(const JudgedRun& run) {
  const std::optional<DetailedWaiver>& waived = run.result.stuck_waiver;
  return waived ? WaivedText(run.scenario, *waived) : "";
}

std::string LivenessSummary(const JudgedRun& run, const RuleResult& result) {
  const RunResult& facts = run.result;
  switch (result.rule) {
    case Rule::kAnswers:
      return "no operation ever received a response";
    case Rule::kSurvives: {
      const std::string damage = DataLossFaultsText(facts);
      return absl::StrCat(DeadGroupsText(run), damage.empty() ? "" : "; ",
                          damage);
    }
    case Rule::kSettles:
      if (result.waiver) return "not required: " + WhyRecoveryNotRequired(run);
      if (result.status == RuleStatus::kUndecided) {
        return absl::StrCat("still busy after ",
                            ShortDuration(facts.stuck_wait_time), ": ",
                            facts.stuck_on);
      }
      return absl::StrCat(
          facts.stuck_on, ", ", ShortDuration(facts.stuck_wait_time),
          facts.lost_nodes.empty() ? " after all faults were healed"
                                   : " after the core nodes were healed");
    case Rule::kSettlesInTime:
      return absl::StrCat(ConvergenceText(facts), "   (limit ",
                          ShortDuration(*run.scenario.expect.converges), ")");
    case Rule::kNodesRecover:
    case Rule::kReadyInTime:
      return UnreadyText(run, result);
    case Rule::kServes:
      if (!facts.liveness.start_failure.empty()) {
        return StartFailureText(facts.liveness.start_failure);
      }
      if (result.status != RuleStatus::kViolated) {
        if (facts.stuck_on.empty())
          return "no client made a call after the faults";
        return "the cluster was still busy with the load: " + facts.stuck_on;
      }
      return UnservedRequestText(run, *result.Get<UnservedRequest>());
    case Rule::kRecoversInTime:
      if (result.status == RuleStatus::kViolated) {
        return SlowRecoveryText(run, result.Get<TestedOutage>()->suspicion());
      }
      [[fallthrough]];
    case Rule::kMetastable:
    case Rule::kAvailable:
      return OutageText(run, *result.Get<TestedOutage>());
    case Rule::kDetector:
      return absl::StrCat(facts.false_suspicion, ", but it is healthy");
    case Rule::kNoHalt:
      return HaltSummary(*result.Get<Halt>());
    case Rule::kHeals:
      return LastingModeText(*result.Get<LastingMode>());
    case Rule::kNoLeak:
      return LeakText(*result.Get<Leak>());
    case Rule::kNodeLoss:
      return NodeLossText(run, result);
    default:
      return UnfinishedWorkText(run, result);
  }
}

std::optional<VerdictLine> LivenessLine(const JudgedRun& run,
                                        const RuleResult& result) {
  if (IsReportedElsewhere(run, result)) return std::nullopt;
  const reports::CheckLabels labels = LivenessLabels(result.rule);
  VerdictLine line{LineSign::kNeutral, labels.property, "", ""};
  if (result.status == RuleStatus::kViolated)
    line.outcome = labels.violated_text;
  if (result.rule == Rule::kServes && result.status == RuleStatus::kViolated &&
      run.result.liveness.start_failure.empty()) {
    const NodeId node = result.Get<UnservedRequest>()->node;
    if (node != kNoNode) line.outcome = "not served by " + NodeName(node);
  }
  if (result.status == RuleStatus::kHeld) {
    line.sign = LineSign::kHolds;
    line.outcome = labels.held_text;
    line.text = RuleHeldText(run, result.rule);
    if (const TestedOutage* const slow = result.Get<TestedOutage>()) {
      line = {LineSign::kNeutral, labels.property, OutageText(run, *slow), ""};
      line.outcome = "slow, but not stuck";
      line.kind = VerdictLine::kDetail;
    }
    if (line.text.empty() && !IsBackgroundWorkRule(result.rule))
      return std::nullopt;
    return line;
  }
  if (result.status == RuleStatus::kUntested) {
    if (IsBackgroundWorkRule(result.rule)) return std::nullopt;
    line.kind = VerdictLine::kNotChecked;
    if (!HasEvidence(result)) {
      line.text = UntestedText(run, result.rule);
      return line;
    }
  }
  const bool stuck = result.rule == Rule::kSettles && !result.waiver &&
                     result.status == RuleStatus::kViolated;
  line.text =
      stuck ? ConvergenceText(run.result) : LivenessSummary(run, result);
  if (result.status == RuleStatus::kUndecided) {
    line.sign = LineSign::kWarning;
    line.verdict_label = "INCONCLUSIVE";
  } else if (result.status == RuleStatus::kViolated && !result.waiver) {
    line.sign = LineSign::kViolated;
    line.verdict_label = "LIVENESS";
  } else if (result.status == RuleStatus::kViolated) {
    // A system that stays down is never left to a list of labels.
    if (result.rule != Rule::kSurvives && result.rule != Rule::kSettles)
      line.kind = VerdictLine::kAllowed;
    const TestedOutage* const outage = result.Get<TestedOutage>();
    if (outage != nullptr && outage->suspicion().is_total())
      line.outcome = "permitted outage";
  }
  if (result.rule == Rule::kSettlesInTime) line.kind = VerdictLine::kLimit;
  return line;
}

std::string WhyNotRecovered(const JudgedRun& run) {
  for (const RuleResult& result : run.verdict.rules) {
    const bool of_phase =
        result.rule == Rule::kSurvives || result.rule == Rule::kServes ||
        result.rule == Rule::kNodesRecover || result.rule == Rule::kMetastable;
    const TestedOutage* const outage = result.Get<TestedOutage>();
    if ((of_phase || (outage != nullptr && outage->stuck() &&
                      outage->suspicion().lasted_to_end)) &&
        result.status != RuleStatus::kHeld && HasEvidence(result)) {
      return LivenessSummary(run, result);
    }
  }
  return "";
}

void AddOmittedChecks(const JudgedRun& run, std::vector<VerdictLine>* lines) {
  if (run.scenario.run.ending != Ending::kShort ||
      run.scenario.workload.clients == 0)
    return;
  const auto add = [lines](const char* name) {
    lines->push_back({LineSign::kNeutral, name, kShortEndingText, "",
                      VerdictLine::kNotChecked});
  };
  add("errors and latency of each node");
  const auto waived = [](const TestedOutage& one) {
    return one.suspicion().waiver.has_value();
  };
  if (absl::c_any_of(run.result.liveness.outages, waived))
    add("causes of permitted outages");
}

void AddFinalReadsLine(const JudgedRun& run, std::vector<VerdictLine>* lines) {
  const FinalReadFacts& reads = run.result.liveness.final_reads;
  if (reads.status == FinalReadFacts::Status::kUnsupported &&
      run.result.end_reason == RunEnd::kCompleted &&
      run.result.metrics.operations.called > 0 &&
      std::ranges::count(run.result.history.exchanges(), reports::Phase::kFinal,
                         &reports::Exchange::phase) == 0 &&
      !run.result.history.final_state().recorded) {
    lines->push_back({LineSign::kNeutral, "final reads",
                      "not checked: these clients choose their own operations",
                      "", VerdictLine::kNotChecked});
  }
  if (reads.read_from.empty() && reads.refusing_nodes.empty()) return;
  std::vector<std::string> parts;
  if (!reads.read_from.empty()) {
    parts.push_back("every key read from " + NodeNames(reads.read_from));
  }
  if (!reads.redirecting_nodes.empty()) {
    parts.push_back(NodeNames(reads.redirecting_nodes) +
                    " only redirected the client");
  }
  if (!reads.refusing_nodes.empty()) {
    parts.push_back("could not read from " + NodeNames(reads.refusing_nodes));
    if (!reads.refusal_errors.empty()) {
      absl::StrAppend(&parts.back(), " (",
                      absl::StrJoin(reads.refusal_errors, "; "), ")");
    }
  }
  lines->push_back(
      {reads.refusing_nodes.empty() ? LineSign::kHolds : LineSign::kNeutral,
       "final reads", absl::StrJoin(parts, "; "), ""});
}

}  // namespace wringer::sim
