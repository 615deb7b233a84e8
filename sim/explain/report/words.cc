#include "sim/explain/report/words.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/transactions/levels.h"
#include "sim/explain/explainer.h"
#include "sim/explain/incident.h"
#include "sim/explain/report/program.h"
#include "sim/explain/slow_periods.h"
#include "sim/explain/verdict_words.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

std::string DesignName(const Scenario& scenario) {
  return SystemOf(scenario).WordsFor(scenario).title;
}

using reports::CheckResult;
using reports::ReportEvidence;

// The rule of an oracle's finding.
const RuleInfo& RuleOf(const std::string& rule) {
  return Info(FindRule(RuleKind::kOracle, rule).value());
}

struct KindWords {
  const char* kind;
  const char* head;  // follows the name of the design
};

// The kinds of failures that the checks of a history find (reports/check).
constexpr KindWords kKinds[] = {
    {"stale-read", "returned a stale value"},
    {"dirty-read", "returned a value that was later lost"},
    {"split-brain", "had two leaders that served clients at once"},
    {"lost-update", "accepted two updates of one version and lost one"},
    {"conflict", "did not keep or merge concurrent writes correctly"},
    {"phantom",
     "returned a value that was never written, or whose write had failed"},
    {"duplicate-apply", "applied one request twice"},
    {"divergence", "ended with replicas that hold different data"},
    {"late-convergence", "did not converge in time"},
    {"non-linearizable", "returned results that are not linearizable"},
    {"wrong-refusal", "rejected an update that it should have accepted"},
    {"read-your-writes", "did not show a client its own write"},
    {"non-monotonic-read", "showed a client a newer value, then an older one"},
    {"reordered-writes", "made writes visible out of order"},
    {"torn-scan", "returned a scan with data from several points in time"},
    {"stale-scan", "returned a scan with stale data"},
    {"malformed-scan", "returned a scan with the wrong order, range or limit"},
    {"wrong-count", "returned a wrong key count"},
    {"early-expiry", "deleted a value that had not expired"},
    {"late-expiry", "returned a value after its time to live"},
    {"revived-value", "returned a value that had already expired"},
    {"changed-sum", "changed the total balance of the accounts"},
    {"stale-holder", "accepted a write from a stale lock holder"},
    {"no-expiry", "kept a value long after its time to live"},
    {"no-purge", "never freed the space of deleted or expired keys"},
};

const CheckResult* FindCheck(const Verdict& verdict, Slice id) {
  for (const CheckResult& check : verdict.checks) {
    if (Slice(check.id) == id) return &check;
  }
  return nullptr;
}

// "Raft lost 89 of 656 acknowledged writes"; empty if none was lost.
std::string LostWrites(const PrintedRun& run) {
  const CheckResult* lost = FindCheck(run.verdict, "lost-acks");
  if (lost == nullptr || lost->violations == 0) return "";
  return absl::StrCat(DesignName(run.scenario), " lost ",
                      CountText(lost->violations), " of ",
                      CountText(lost->coverage), " acknowledged writes");
}

// A weak isolation level allows its anomalies with any design.
std::string IsolationName(const Scenario& scenario) {
  const txn::Isolation level = scenario.workload.levels.isolation;
  return level == txn::Isolation::kSnapshot        ? "Snapshot isolation"
         : level == txn::Isolation::kReadCommitted ? "Read committed"
                                                   : DesignName(scenario);
}

std::string KindHead(const PrintedRun& run, Slice kind) {
  if (kind == "lost-ack") return LostWrites(run);
  for (const KindWords& words : kKinds) {
    if (kind == Slice(words.kind)) {
      return absl::StrCat(DesignName(run.scenario), " ", words.head);
    }
  }
  for (std::size_t i = 0; i < reports::kAnomalyCount; ++i) {
    const auto anomaly = static_cast<reports::Anomaly>(i);
    if (kind != reports::AnomalyName(anomaly)) continue;
    return absl::StrCat(IsolationName(run.scenario), " allowed ",
                        reports::AnomalyText(anomaly));
  }
  return "";
}

// Names the incident, without a final period. REQUIRES: the verdict has a
// violation that fails the run, or the one that the scenario expects.
std::string ViolationHead(const PrintedRun& run) {
  const auto incident = IncidentOf(run.judged());
  const Violation& violation =
      incident ? *incident->violation : run.verdict.violations[0];
  std::string head = KindHead(run, absl::StripPrefix(violation.id, "safety/"));
  if (!head.empty() && LossBehind(run.verdict, violation) != nullptr) {
    return absl::StrCat(LostWrites(run), ". ", head);
  }
  if (!head.empty()) return head;
  if (violation.result.rule == Rule::kNoHalt &&
      !TraitsOf(run.scenario).transparent) {
    const Halt& halt = run.result.halts[violation.result.evidence];
    const std::vector<Slice> lines = absl::StrSplit(halt.why, "\n  at ");
    return absl::StrCat("On ", NodeName(halt.node), ", ", lines[0],
                        halt.faulted && lines.size() > 1
                            ? absl::StrCat(" (in ", lines[1], ")")
                            : "");
  }
  if (incident && incident->invariant != nullptr) {
    const std::string& title = incident->invariant->failure->title;
    if (!title.empty()) return Capital(title);
    return absl::StrCat(DesignName(run.scenario), " violated its invariant \"",
                        incident->invariant->name, "\"");
  }
  const Slice broken = Info(violation.result.rule).broken;
  const bool had_fault =
      std::ranges::any_of(run.result.ledger.entries(), &LedgerEntry::fired);
  if (!had_fault && violation.result.rule == Rule::kServes)
    return DesignName(run.scenario) +
           " stopped serving requests without any fault";
  if (!broken.empty() &&
      (had_fault || !absl::StrContains(broken, "last fault")))
    return std::string(absl::StripSuffix(broken, "."));
  return Capital(SummaryOf(run.judged(), violation));
}

// What went wrong in a run that passes: lost writes, or a cluster that did not
// recover. Empty if there is none.
std::string AllowedDamage(const PrintedRun& run) {
  const std::string lost = LostWrites(run);
  if (!run.result.stuck_waived) return lost;
  return absl::StrCat(lost.empty() ? DesignName(run.scenario) : lost + " and",
                      " did not recover");
}

std::string PassHead(const PrintedRun& run) {
  const Verdict& v = run.verdict;
  if (v.expected_seen) {
    return absl::StrCat(ViolationHead(run), ", as the scenario expects.");
  }
  if (const std::string damage = AllowedDamage(run); !damage.empty()) {
    return absl::StrCat(damage, ", which is allowed in this run.");
  }
  if (v.stopped) {
    return absl::StrCat(
        "The run was stopped early. Up to that point it did not show ",
        v.expected.empty() ? "a failure" : v.expected, ".");
  }
  std::size_t effective = 0;
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    effective += entry.verdict() == FaultVerdict::kEffective;
  }
  const std::string through =
      effective == 0
          ? " in a run without faults."
          : absl::StrCat(" through ", Counted(effective, "fault"), ".");
  const CheckResult* lost = FindCheck(v, "lost-acks");
  const CheckResult* order = FindCheck(v, "linearizable");
  if (lost != nullptr && lost->holds() && lost->verified < lost->coverage) {
    return absl::StrCat(
        DesignName(run.scenario), " kept the ", CountText(lost->verified),
        " of ", CountText(lost->coverage),
        " acknowledged writes that could be verified,", through);
  }
  if (lost != nullptr && lost->holds() && lost->coverage > 0) {
    return absl::StrCat(DesignName(run.scenario), " kept all ",
                        CountText(lost->coverage), " acknowledged writes",
                        through);
  }
  if (order != nullptr && order->holds()) {
    return absl::StrCat(DesignName(run.scenario),
                        order->left_out == 0
                            ? " returned only correct results"
                            : " handled all writes and strong reads correctly",
                        through);
  }
  return absl::StrCat(DesignName(run.scenario), " kept its guarantees",
                      through);
}

std::string NodesText(const std::vector<NodeId>& nodes) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(NodeName(node));
  if (names.size() > 4) return absl::StrCat(names.size(), " nodes");
  return absl::StrJoin(names, ", ");
}

FaultWords PartitionWords(const LedgerEntry& entry) {
  const std::string& target = entry.target;
  const std::size_t bar = target.find(" | the rest");
  if (bar != std::string::npos) {
    const std::size_t cut =
        1 + static_cast<std::size_t>(std::count(
                target.begin(), target.begin() + std::ptrdiff_t(bar), ' '));
    const std::string nodes =
        cut > 4 ? absl::StrCat(cut, " nodes") : target.substr(0, bar);
    return {absl::StrCat(nodes, " cut off"),
            absl::StrCat(nodes, cut > 1 ? " were" : " was", " cut off")};
  }
  if (absl::StrContains(target, "->")) {
    return {absl::StrCat("messages dropped, ", target),
            "messages were dropped"};
  }
  return {absl::StrCat("network partition: ", target),
          "the network was partitioned"};
}

ReportEvidence FaultEvidence(const reports::RunReport& report) {
  ReportEvidence one;
  std::size_t effective = 0;
  std::int64_t from = report.end_ns;
  std::int64_t to = 0;
  for (const reports::ReportFault& fault : report.faults) {
    if (!fault.effective()) continue;
    if (++effective <= 3) {
      absl::StrAppend(&one.detail, one.detail.empty() ? "" : " ",
                      Capital(fault.title), ": ", fault.outcome, ".");
    }
    from = std::min(from, fault.from_ns);
    to = std::max(to, fault.to_ns);
  }
  if (effective == 0) {
    one.text = "No fault had an effect.";
    one.detail = "This run shows only how the design works without faults.";
    return one;
  }
  if (effective > 3)
    absl::StrAppend(&one.detail, " And ", effective - 3, " more.");
  one.text = report.faults.size() == 1
                 ? "The fault had an effect."
                 : absl::StrCat(effective, " of ", report.faults.size(),
                                " faults had an effect.");
  one.from_ns = std::max<std::int64_t>(0, from - (to - from) / 10);
  one.to_ns = std::min(report.end_ns, to + (to - from) / 10 + 1);
  return one;
}

ReportEvidence ClientEvidence(const PrintedRun& run) {
  reports::Interval longest;
  const char* kind = "";
  const Streams streams(run.result);
  for (const reports::ServedStream& stream : streams.all()) {
    const reports::Interval& wait = stream.service.longest_wait();
    if (wait.length() <= longest.length()) continue;
    longest = wait;
    kind = stream.reads ? "read" : "write";
  }
  ReportEvidence one;
  one.text = "Clients saw no outage.";
  one.detail = absl::StrCat(
      "The longest period without a successful ", kind, " was ",
      DurationText(longest.length()), ". ",
      Plural(run.result.metrics.operations.failed, "operation"), " failed, ",
      CountText(run.result.metrics.operations.unknown), " got no response.");
  one.from_ns = std::max<std::int64_t>(0, longest.from_ns - longest.length());
  one.to_ns = longest.to_ns + longest.length();
  return one;
}

// The background work that took at least half of `time`: "n1 ran a compaction".
std::string WorkIn(const reports::RunReport& report,
                   const reports::Interval& time) {
  using Work = reports::ReportWork;
  static constexpr const char* kDid[] = {
      "flushed memtables", "ran a compaction", "wrote a checkpoint",
      "stalled writes during a compaction", "installed a snapshot"};
  std::map<std::pair<Work::Kind, std::int32_t>, Nanos> taken;
  for (const Work& work : report.works) {
    const Nanos both =
        std::min(work.to_ns, time.to_ns) - std::max(work.from_ns, time.from_ns);
    if (both > 0) taken[{work.kind, work.node}] += both;
  }
  // Check stalls first: a stall explains a delay better than the compaction
  // that caused the stall.
  for (const Work::Kind kind : {Work::kStall, Work::kInstall, Work::kCheckpoint,
                                Work::kMerge, Work::kFlush}) {
    for (const auto& [work, took] : taken) {
      if (work.first != kind || took < time.length() / 2) continue;
      return absl::StrCat(report.nodes[std::size_t(work.second)], " ",
                          kDid[kind]);
    }
  }
  return "";
}

ReportEvidence CheckEvidence(const PrintedRun& run) {
  ReportEvidence one;
  std::size_t held = 0;
  bool guaranteed = false;
  for (const CheckResult& check : run.verdict.checks) {
    guaranteed |= check.guaranteed;
    if (!check.guaranteed || !check.holds()) continue;
    ++held;
    absl::StrAppend(&one.detail, one.detail.empty() ? "" : "; ", check.name);
  }
  const reports::History& history = run.result.history;
  const std::string all = CountText(history.call_count());
  one.text = absl::StrCat("All ", all, " operations were checked.");
  const CheckResult* order = FindCheck(run.verdict, "linearizable");
  if (order != nullptr && order->left_out > 0) {
    one.text = absl::StrCat(
        "All ", all, " operations were checked, except for the order of ",
        Plural(order->left_out, "weak read"), ", which is not guaranteed.");
  }
  one.detail = absl::StrCat(Capital(one.detail), ".");
  if (held == 0) {
    one.detail = guaranteed ? "They could not have violated any guarantee."
                            : "This design gives no guarantee.";
  }
  return one;
}

}  // namespace

std::string Capital(std::string text) {
  const bool name =
      (text.size() > 1 && text[1] >= '0' && text[1] <= '9') ||
      ParseNodeName(text.substr(0, text.find_first_of(" ,"))) != kNoNode;
  if (!name && !text.empty() && text[0] >= 'a' && text[0] <= 'z')
    text[0] -= 'a' - 'A';
  return text;
}

std::string Headline(const PrintedRun& run) {
  const Verdict& v = run.verdict;
  if (v.failing() != nullptr) {
    const std::string head = ViolationHead(run);
    return head.ends_with('.') ? head : head + ".";
  }
  if (v.undecided()) {
    const reports::VerdictLine line = UndecidedLine(run.judged());
    return absl::StrCat("No verdict on \"", line.name, "\": ", line.text, ".");
  }
  if (v.passed()) return PassHead(run);
  return absl::StrCat("The run did not show ", v.expected,
                      ", which the scenario expects.");
}

std::string GuaranteeOf(const std::string& rule) {
  return std::string(RuleOf(rule).guarantee);
}

std::string FiredText(const LedgerEntry& entry) {
  return entry.fired_in_boot ? reports::MomentText(*entry.fired_in_boot) +
                                   " after the first start"
                             : "at " + reports::MomentText(entry.fired_at);
}

FaultWords WordsFor(const LedgerEntry& entry) {
  if (entry.fault.kind == FaultKind::kPartition) return PartitionWords(entry);
  // Its kind does not say whether nodes join, leave, or take over as leader.
  if (entry.fault.kind == FaultKind::kMembership && entry.effect.count > 0) {
    return {entry.effect.text, ""};
  }
  const FaultPhrases& phrases = InfoOf(entry.fault.kind).words;
  const auto fill = [&](const char* one, const char* all) {
    return FaultPhrase(one, all, entry.nodes.size(), NodesText(entry.nodes),
                       entry.target);
  };
  return {fill(phrases.now, phrases.now_many),
          fill(phrases.past, phrases.past_many)};
}

std::vector<ReportEvidence> SlowPartsOf(const PrintedRun& run,
                                        const reports::RunReport& report) {
  struct Group {
    SlowPeriod worst;
    std::vector<std::string> starts;
  };
  std::vector<std::pair<std::string, Group>> groups;
  std::size_t left_out = 0;
  for (const SlowPeriod& spell :
       SlowPeriods(run.scenario, run.result, Streams(run.result), &left_out)) {
    const std::string work = spell.known ? "" : WorkIn(report, spell.time);
    const std::string why = work.empty() ? spell.why : work;
    auto group = absl::c_find_if(
        groups, [&why](const auto& known) { return known.first == why; });
    if (group == groups.end()) {
      group = groups.insert(groups.end(), {why, Group{spell, {}}});
    }
    group->second.starts.push_back(DurationText(spell.time.from_ns));
    if (spell.time.length() > group->second.worst.time.length()) {
      group->second.worst = spell;
    }
  }
  absl::c_stable_sort(groups, [](const auto& a, const auto& b) {
    return a.second.worst.time.length() > b.second.worst.time.length();
  });
  std::vector<ReportEvidence> out;
  for (auto& [why, group] : groups) {
    const reports::Interval& time = group.worst.time;
    const Nanos around = time.length() / 2;
    ReportEvidence& one = out.emplace_back();
    one.text = absl::StrCat("At ", DurationText(time.from_ns), " ",
                            group.worst.what, ".");
    one.detail = Capital(absl::StrCat(why, "."));
    std::erase(group.starts, DurationText(time.from_ns));
    if (!group.starts.empty()) {
      absl::StrAppend(&one.detail, " Also at ",
                      absl::StrJoin(group.starts, ", "), ".");
    }
    one.from_ns = std::max<Nanos>(0, time.from_ns - around);
    one.to_ns = time.to_ns + around;
  }
  if (left_out > 0) {
    absl::StrAppend(&out.back().detail,
                    " Shorter delays that are not listed: ", left_out, ".");
  }
  return out;
}

std::vector<ReportEvidence> EvidenceFor(const PrintedRun& run,
                                        const reports::RunReport& report,
                                        std::vector<ReportEvidence> slow,
                                        bool repeated) {
  std::vector<ReportEvidence> out = std::move(slow);
  if (out.empty() && report.called > 0) out.push_back(ClientEvidence(run));
  if (!report.faults.empty()) out.insert(out.begin(), FaultEvidence(report));
  out.push_back(CheckEvidence(run));
  if (!report.marks.empty()) {
    ReportEvidence rare;
    rare.text = "The run reached coverage probes in rarely used code.";
    for (std::size_t i = 0; i < report.marks.size() && i < 4; ++i) {
      absl::StrAppend(&rare.detail, i == 0 ? "" : ", ", report.marks[i].first);
    }
    if (report.marks.size() > 4) {
      absl::StrAppend(&rare.detail, " and ", report.marks.size() - 4, " more");
    }
    absl::StrAppend(&rare.detail, ".");
    out.push_back(rare);
  }
  if (repeated) {
    out.push_back({.text = "The run is deterministic.",
                   .detail = absl::StrCat("A second run had the same ",
                                          CountText(run.result.events),
                                          " events and the same digest.")});
  }
  if (!SystemOf(run.scenario).HasKey("mutants")) return out;
  out.push_back({.text = "You can test the checks themselves.",
                 .detail = "This command enables known bugs one at a time and "
                           "counts the runs needed to find each:",
                 .command = absl::StrCat(ProgramName(), " score")});
  return out;
}

std::string LimitsOf(const PrintedRun& run) {
  std::string out =
      "Each seed tests only one order of events. Another seed may expose a "
      "failure.";
  if (!run.path.empty()) {
    absl::StrAppend(&out, " To run many seeds: ", ProgramName(), " sweep ",
                    ShellQuoted(run.path));
  }
  return out;
}

}  // namespace wringer::sim
