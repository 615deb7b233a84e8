#include "sim/explain/report/report_messages.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/transactions/levels.h"
#include "sim/explain/leak_messages.h"
#include "sim/explain/report/program.h"
#include "sim/explain/verdict_messages.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

std::string DesignName(const Scenario& scenario) {
  return SystemOf(scenario).DescriptionOf(scenario).title;
}

using reports::CheckResult;
using reports::ReportEvidence;

struct AnomalyHeadline {
  reports::FindingKind kind;
  const char* head;  // follows the name of the design
};

// The kinds of failures that the checks of a history find (reports/check).
constexpr AnomalyHeadline kAnomalyHeadlines[] = {
    {reports::FindingKind::kStaleRead, "returned a stale value"},
    {reports::FindingKind::kDirtyRead, "returned a value that was later lost"},
    {reports::FindingKind::kSplitBrain,
     "had two leaders that served clients at once"},
    {reports::FindingKind::kLostUpdate,
     "accepted two updates of one version and lost one"},
    {reports::FindingKind::kConflict,
     "did not keep or merge concurrent writes correctly"},
    {reports::FindingKind::kPhantom,
     "returned a value that was never written, or whose write had failed"},
    {reports::FindingKind::kDuplicateApply, "applied one request twice"},
    {reports::FindingKind::kDivergence,
     "ended with replicas that hold different data"},
    {reports::FindingKind::kLateConvergence, "did not converge in time"},
    {reports::FindingKind::kNonLinearizable,
     "returned results that are not linearizable"},
    {reports::FindingKind::kWrongRefusal,
     "rejected an update that it should have accepted"},
    {reports::FindingKind::kReadYourWrites,
     "did not show a client its own write"},
    {reports::FindingKind::kNonMonotonicRead,
     "showed a client a newer value, then an older one"},
    {reports::FindingKind::kReorderedWrites,
     "made writes visible out of order"},
    {reports::FindingKind::kTornScan,
     "returned a scan with data from several points in time"},
    {reports::FindingKind::kStaleScan, "returned a scan with stale data"},
    {reports::FindingKind::kMalformedScan,
     "returned a scan with the wrong order, range or limit"},
    {reports::FindingKind::kWrongCount, "returned a wrong key count"},
    {reports::FindingKind::kEarlyExpiry,
     "deleted a value that had not expired"},
    {reports::FindingKind::kLateExpiry,
     "returned a value after its time to live"},
    {reports::FindingKind::kRevivedValue,
     "returned a value that had already expired"},
    {reports::FindingKind::kChangedSum,
     "changed the total balance of the accounts"},
    {reports::FindingKind::kStaleHolder,
     "accepted a write from a stale lock holder"},
    {reports::FindingKind::kNoExpiry,
     "kept a value long after its time to live"},
    {reports::FindingKind::kNoPurge,
     "never freed the space of deleted or expired keys"},
};

const CheckResult* FindCheck(const Verdict& verdict, Slice id) {
  for (const CheckResult& check : verdict.checks) {
    if (Slice(check.id) == id) return &check;
  }
  return nullptr;
}

// "Raft lost 89 of 656 acknowledged writes"; empty if none was lost.
std::string LostWrites(const JudgedRun& run) {
  const CheckResult* lost = LostWritesCheck(run.verdict);
  if (lost == nullptr || lost->violations == 0) return "";
  return absl::StrCat(DesignName(run.scenario), " lost ",
                      CountText(lost->violations), " of ",
                      Plural(lost->coverage, "acknowledged write"));
}

// A weak isolation level allows its anomalies with any design.
std::string IsolationName(const Scenario& scenario) {
  const txn::Isolation level = scenario.workload.levels.isolation;
  return level == txn::Isolation::kSnapshot        ? "Snapshot isolation"
         : level == txn::Isolation::kReadCommitted ? "Read committed"
                                                   : DesignName(scenario);
}

std::string HeadlineOfAnomaly(const JudgedRun& run, reports::FindingKind kind) {
  if (kind == reports::FindingKind::kLostAck) return LostWrites(run);
  for (const AnomalyHeadline& words : kAnomalyHeadlines) {
    if (kind == words.kind) {
      return absl::StrCat(DesignName(run.scenario), " ", words.head);
    }
  }
  for (std::size_t i = 0; i < reports::kAnomalyCount; ++i) {
    const auto anomaly = static_cast<reports::Anomaly>(i);
    if (kind != reports::FindingKindOf(anomaly)) continue;
    return absl::StrCat(IsolationName(run.scenario), " allowed ",
                        reports::AnomalyText(anomaly));
  }
  return "";
}

std::string HeadlineOfHalt(const Halt& halt) {
  return absl::StrCat(
      halt.exit || halt.is_sanitizer_report ? "On " : "", NodeName(halt.node),
      halt.exit || halt.is_sanitizer_report ? ", " : " halted: ", halt.Reason(),
      halt.crashed && !halt.stack.empty()
          ? absl::StrCat(" (in ", halt.stack[0], ")")
          : "");
}

// True if the headline in rules.def speaks of the last fault.
bool IsAboutRecovery(Rule rule) {
  return rule == Rule::kSettles || rule == Rule::kServes ||
         rule == Rule::kNodesRecover || rule == Rule::kMetastable;
}

std::string HeadlineOfViolation(const JudgedRun& run,
                                const Violation& violation) {
  std::string head;
  if (violation.anomaly() != nullptr) {
    head = HeadlineOfAnomaly(run, violation.anomaly()->kind);
  } else if (violation.rule == Rule::kLostAcks) {
    head = LostWrites(run);
  } else if (violation.rule == Rule::kConflict) {
    head = HeadlineOfAnomaly(run, reports::FindingKind::kConflict);
  }
  if (!head.empty() && UnderlyingLossCheck(run.verdict, violation) != nullptr) {
    return absl::StrCat(LostWrites(run), ". ", head);
  }
  if (!head.empty()) return head;
  if (const Halt* const halt = violation.Get<Halt>())
    return HeadlineOfHalt(*halt);
  if (const Invariant* const invariant = violation.Get<Invariant>()) {
    const std::string& title = invariant->failure->title;
    if (!title.empty()) return Capitalize(title);
    return absl::StrCat(DesignName(run.scenario), " violated its invariant \"",
                        invariant->name, "\"");
  }
  const UnservedRequest* const request = violation.Get<UnservedRequest>();
  if (violation.rule == Rule::kServes && request != nullptr &&
      !request->key.empty()) {
    return absl::StrCat(DesignName(run.scenario), " did not serve the key \"",
                        request->key, "\" at the end of the run");
  }
  if (const Leak* const leak = violation.Get<Leak>()) return LeakText(*leak);
  const Slice broken = Info(violation.rule).violation_headline;
  const bool had_fault =
      std::ranges::any_of(run.result.ledger.entries(), &LedgerEntry::fired);
  if (!had_fault && violation.rule == Rule::kServes)
    return DesignName(run.scenario) +
           " stopped serving requests without any fault";
  if (!broken.empty() && run.result.liveness.start_failure.empty() &&
      (had_fault || !IsAboutRecovery(violation.rule)))
    return std::string(absl::StripSuffix(broken, "."));
  return Capitalize(SummaryOf(run, violation));
}

std::string HeadlineOfPassedRun(const JudgedRun& run) {
  const Verdict& v = run.verdict;
  if (run.result.stuck_waiver) {
    return DesignName(run.scenario) +
           " did not recover, which is allowed in this run";
  }
  if (v.stopped_early) {
    return absl::StrCat(
        "The run was stopped early. Up to that point it did not show ",
        v.expected.empty() ? "a failure" : v.expected);
  }
  std::size_t effective = 0;
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    effective += entry.verdict() == FaultVerdict::kEffective;
  }
  const std::string through =
      effective == 0 ? " in a run without faults"
                     : absl::StrCat(" through ", Pluralize(effective, "fault"));
  const CheckResult* lost = LostWritesCheck(v);
  const CheckResult* order = FindCheck(v, "linearizable");
  if (lost != nullptr && lost->holds() &&
      lost->verified_writes < lost->coverage) {
    return absl::StrCat(
        DesignName(run.scenario), " kept the ",
        CountText(lost->verified_writes), " of ", CountText(lost->coverage),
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

// "n1, n2", or "n1, n2 and 6 clients".
std::string NodesText(const std::vector<NodeId>& nodes) {
  std::vector<NodeId> servers = nodes;
  const std::size_t clients = std::erase_if(servers, IsClient);
  if (clients <= 2) return NodeNames(nodes);
  return absl::StrCat(NodeNames(servers), servers.empty() ? "" : " and ",
                      Pluralize(clients, "client"));
}

// Fills in a phrase of FaultPhrases. `many` is the form for several nodes. If
// it is null, "the disk of $0 was slow" becomes "the disk was slow on n1, n2".
std::string FaultPhrase(const char* one, const char* many,
                        const LedgerEntry& entry) {
  constexpr Slice kOwner = " of $0";
  const bool several = entry.nodes.size() > 1;
  std::string format = several && many != nullptr ? many : one;
  const std::size_t owner = format.find(ToStd(kOwner));
  if (several && many == nullptr && owner != std::string::npos) {
    format.erase(owner, kOwner.size());
    format += " on $0";
  }
  return absl::Substitute(format, NodesText(entry.nodes), entry.target);
}

FaultDescription DescribePartitionFault(const LedgerEntry& entry) {
  const PartitionParams& partition = entry.fault.partition;
  if (partition.shape == PartitionShape::kIsolate && partition.except.empty() &&
      entry.happened() && !partition.isolate.empty()) {
    std::vector<NodeId> cut;
    for (const Target& target : partition.isolate) cut.push_back(target.node);
    const bool one = cut.size() == 1;
    return {absl::StrCat(NodesText(cut), one ? " is" : " are", " cut off"),
            absl::StrCat(NodesText(cut), one ? " was" : " were", " cut off")};
  }
  if (partition.shape == PartitionShape::kOneWay) {
    return {absl::StrCat("messages dropped, ", entry.target),
            "messages were dropped"};
  }
  return {absl::StrCat("network partition: ", entry.target),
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
                      Capitalize(fault.title), ": ", fault.outcome, ".");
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

// The background work that took at least half of `time`: "n1 ran a compaction".
std::string BackgroundWorkText(const reports::RunReport& report,
                               const reports::Interval& time) {
  using Work = reports::ReportBackgroundJob;
  static constexpr const char* kDid[] = {
      "flushed memtables", "ran a compaction", "wrote a checkpoint",
      "stalled writes during a compaction", "installed a snapshot"};
  std::map<std::pair<Work::Kind, std::int32_t>, Nanos> taken;
  for (const Work& work : report.background_jobs) {
    const Nanos both =
        std::min(work.to_ns, time.to_ns) - std::max(work.from_ns, time.from_ns);
    if (both > 0) taken[{work.kind, work.node}] += both;
  }
  // Check stalls first, because every stall lies within a compaction.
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

ReportEvidence EvidenceOfChecks(const JudgedRun& run) {
  ReportEvidence one;
  std::size_t held = 0;
  bool guaranteed = false;
  for (const CheckResult& check : run.verdict.checks) {
    guaranteed |= check.guaranteed;
    if (!check.guaranteed || !check.holds()) continue;
    ++held;
    absl::StrAppend(&one.detail, one.detail.empty() ? "" : "; ", check.name);
  }
  one.text = "All operations were checked.";
  const CheckResult* order = FindCheck(run.verdict, "linearizable");
  if (order != nullptr && order->left_out > 0) {
    one.text = absl::StrCat(
        "All operations were checked, except for the order of ",
        Plural(order->left_out, "weak read"), ", which is not guaranteed.");
  }
  one.detail = absl::StrCat(Capitalize(one.detail), ".");
  if (held == 0) {
    one.detail = guaranteed ? "They could not have violated any guarantee."
                            : "This design gives no guarantee.";
  }
  return one;
}

}  // namespace

std::string Capitalize(std::string text) {
  const bool name =
      (text.size() > 1 && text[1] >= '0' && text[1] <= '9') ||
      ParseNodeName(text.substr(0, text.find_first_of(" ,"))) != kNoNode;
  if (!name && !text.empty() && text[0] >= 'a' && text[0] <= 'z')
    text[0] -= 'a' - 'A';
  return text;
}

std::string HeadlineOf(const JudgedRun& run) {
  const Verdict& v = run.verdict;
  if (v.undecided()) {
    const reports::VerdictLine line = UndecidedLine(run);
    return absl::StrCat("No verdict on \"", line.name, "\": ", line.text);
  }
  if (const Violation* const principal = v.principal_violation()) {
    const bool stays_down = principal->rule == Rule::kLostAcks && v.passed() &&
                            run.result.stuck_waiver;
    return HeadlineOfViolation(run, *principal) +
           (stays_down ? ", and did not recover" : "");
  }
  if (v.passed()) return HeadlineOfPassedRun(run);
  return v.expected + " was expected and did not appear";
}

std::string FaultTimeText(const LedgerEntry& entry) {
  return entry.fired_in_boot ? reports::TimestampText(*entry.fired_in_boot) +
                                   " after the first start"
                             : "at " + reports::TimestampText(entry.fired_at);
}

FaultDescription FaultDescriptionOf(const LedgerEntry& entry) {
  if (entry.fault.kind == FaultKind::kPartition)
    return DescribePartitionFault(entry);
  // Its kind does not say whether nodes join, leave, or take over as leader.
  if (entry.fault.kind == FaultKind::kMembership && entry.effect.count > 0) {
    return {entry.effect.text, ""};
  }
  const FaultPhrases& phrases = InfoOf(entry.fault.kind).phrases;
  return {FaultPhrase(phrases.present, phrases.present_plural, entry),
          FaultPhrase(phrases.past, phrases.past_plural, entry)};
}

std::optional<ReportEvidence> LongestWaitOf(const reports::RunReport& report) {
  std::optional<reports::ReportOutage> longest = report.longest_write_outage;
  if (const auto& reads = report.longest_read_outage;
      reads && (!longest || reads->length_ns() > longest->length_ns()))
    longest = reads;
  if (!longest) return std::nullopt;
  const std::string work =
      BackgroundWorkText(report, {longest->from_ns, longest->to_ns});
  const Nanos around = longest->length_ns() / 2;
  return ReportEvidence{
      .text = absl::StrCat(longest->is_unusually_long
                               ? "The longest outage was "
                               : "The longest wait was only ",
                           reports::OutageText(*longest), "."),
      .detail = work.empty() ? "" : absl::StrCat("In that time, ", work, "."),
      .from_ns = std::max<Nanos>(0, longest->from_ns - around),
      .to_ns = longest->to_ns + around};
}

std::vector<ReportEvidence> EvidenceFor(const JudgedRun& run,
                                        const reports::RunReport& report,
                                        bool repeated) {
  std::vector<ReportEvidence> out;
  if (auto wait = LongestWaitOf(report)) out.push_back(*std::move(wait));
  if (!report.faults.empty()) out.insert(out.begin(), FaultEvidence(report));
  out.push_back(EvidenceOfChecks(run));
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

std::string SingleSeedCaveat(const std::string& path) {
  std::string out =
      "Each seed tests only one order of events. Another seed may expose a "
      "failure.";
  if (!path.empty()) {
    absl::StrAppend(&out, " To run many seeds: ", ProgramName(), " sweep ",
                    ShellQuoted(path));
  }
  return out;
}

}  // namespace wringer::sim
