#include "sim/triage/signature.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/types.h"
#include "reports/report/from_history.h"
#include "sim/harness/system/system.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::NodeEvent;
using reports::NodeEventKind;

Slice RoleName(NodeEventKind kind) {
  switch (kind) {
    case NodeEventKind::kLeader:
      return "leader";
    case NodeEventKind::kFollower:
      return "follower";
    case NodeEventKind::kCandidate:
      return "candidate";
    case NodeEventKind::kLearner:
      return "learner";
    case NodeEventKind::kPeer:
      return "peer";
    default:
      return "";
  }
}

// Sets the verdict's role and phase to those that `node` had at time `at`.
void Place(const RunResult& result, NodeId node, Nanos at, Verdict* verdict) {
  const std::string name = NodeName(node);
  bool recovering = false;
  for (const NodeEvent& event : result.history.node_events()) {
    if (event.ns > at) break;
    if (result.history.name(event.node) != Slice(name)) continue;
    const Slice role = RoleName(event.kind);
    if (!role.empty()) verdict->role = std::string(role);
    if (event.kind == NodeEventKind::kDown) verdict->role.clear();
    if (event.kind == NodeEventKind::kUp) recovering = true;
    if (!role.empty()) recovering = false;
  }
  verdict->phase = recovering ? "recovering" : "serving";
}

bool FromCheck(const Verdict& verdict, const reports::CheckResult& check) {
  for (const reports::Finding& finding : check.findings) {
    if (absl::StrCat("safety/", finding.kind) == verdict.id()) return true;
  }
  return ViolationIdOf(check) == verdict.id();
}

// ---- messages ----

// The top frames among the lines "  at FUNCTION", without those that only
// report an error. All callers of such a function would share a bucket.
std::string TopFrames(Slice text) {
  constexpr std::size_t kFrames = 3;
  constexpr Slice kAbortFrames[] = {"raise",     "abort", "pthread_kill",
                                    "assert",    "panic", "fatal",
                                    "terminate", "throw", "??"};
  std::vector<Slice> frames;
  for (Slice line : absl::StrSplit(text, '\n')) {
    if (!absl::ConsumePrefix(&line, "  at ")) continue;
    const auto names = [line](Slice part) {
      return absl::StrContains(absl::AsciiStrToLower(line), part);
    };
    if (absl::c_any_of(kAbortFrames, names)) continue;
    if (frames.size() < kFrames) frames.push_back(line);
  }
  return absl::StrJoin(frames, " < ");
}

// "db.c:120" if `text` has a file name with a line number; otherwise empty.
Slice SourceLocation(Slice text) {
  for (const Slice word : absl::StrSplit(text, absl::ByAnyChar(" /("))) {
    const std::size_t colon = word.find(':');
    const std::size_t end = word.find_first_not_of("0123456789", colon + 1);
    if (colon != Slice::npos && word.find('.') < colon &&
        absl::ascii_isalpha(static_cast<unsigned char>(word[colon - 1])) &&
        std::min(end, word.size()) > colon + 1) {
      return word.substr(0, end);
    }
  }
  return {};
}

std::string CrashTemplate(Slice message) {
  // A long message arrives truncated, at a point that depends on its numbers.
  constexpr std::size_t kMaxPatternBytes = 200;
  std::string pattern = LogTemplate(message).substr(0, kMaxPatternBytes);
  // Line numbers change with unrelated edits. So they count only if the message
  // is the same for every place: it has no text, or it is Rust's.
  const Slice location = SourceLocation(message);
  if (!location.empty() && absl::ConsumeSuffix(&message, location)) {
    pattern = absl::StrCat(LogTemplate(message), " ", location);
  } else if (!location.empty() && absl::StrContains(message, " panicked at ")) {
    absl::StrAppend(&pattern, " at ", location);
  }
  // In "KeyError: 'alice' (in get)", the whole text is data.
  const std::size_t open = pattern.find("Error: '");
  const std::size_t close = pattern.find("' (in ");
  if (open != std::string::npos && close != std::string::npos &&
      pattern.find('\'', open + 8) == close) {
    pattern.replace(open + 7, close - open - 6, "#");
  }
  return pattern;
}

std::string HaltMessage(const Halt& halt) {
  const Slice first_line = Slice(halt.why).substr(0, halt.why.find('\n'));
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(first_line, absl::MaxSplits(" after printing: ", 1));
  const auto& [death, last_words] = parts;
  // What follows a semicolon is advice, which depends on the design.
  const std::string how = LogTemplate(death.substr(0, death.find(';')));
  const std::string frames = TopFrames(halt.why);
  if (!frames.empty()) {
    // One function may have several assertions.
    const bool says_why =
        !halt.faulted && LevelOf(last_words) == LogLevel::kError;
    return absl::StrCat(how, " in ", frames, says_why ? ": " : "",
                        says_why ? CrashTemplate(last_words) : "");
  }
  if (last_words.empty()) {
    return absl::StrContains(death, "exited") ? std::string(death) : how;
  }
  // A signal comes unannounced, so the last line may be about anything.
  if (LevelOf(last_words) == LogLevel::kError) return CrashTemplate(last_words);
  if (halt.faulted) return how;
  // Many programs end with the same farewell. Exit code 1 adds nothing.
  const bool special = absl::StrContains(death, "exited with code") &&
                       !absl::EndsWith(death, " code 1");
  return absl::StrCat(special ? absl::StrCat(death, ": ") : "",
                      CrashTemplate(last_words));
}

// ---- circumstances ----

// The time since the boot at which the node last started, or went down.
Nanos LastEvent(const RunResult& result, NodeId node, NodeEventKind kind) {
  Nanos at = 0;
  for (const NodeEvent& event : result.history.node_events()) {
    if (event.kind == kind && event.ns > 0 &&
        result.history.name(event.node) == Slice(NodeName(node))) {
      at = result.load_began + event.ns;
    }
  }
  return at;
}

// The last words of a server that is down in the end. Corruption may waive
// its exit, but not the outage.
std::string FinalExit(const RunResult& result) {
  for (const Halt& halt : std::views::reverse(result.halts)) {
    if (LastEvent(result, halt.node, NodeEventKind::kDown) >
        LastEvent(result, halt.node, NodeEventKind::kUp))
      return HaltMessage(halt);
  }
  return "";
}

// The first and worst complaint that no node made before the faults, and that
// a node has made since its last start. Complaints about connections and
// timeouts count only with `any_topic`.
std::string NewLogError(const RunResult& result, bool any_topic = false) {
  Nanos first_fault = kNever;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fired) first_fault = std::min(first_fault, entry.fired_at);
  }
  const Nanos since =
      result.load_began + (first_fault == kNever ? 0 : first_fault);
  std::set<Slice> usual;
  std::string worst;
  LogLevel worst_level = LogLevel::kInfo;
  for (const LogEntry& entry : result.log.entries()) {
    if (entry.first_at < since) usual.insert(entry.pattern);
    const LogLevel level = LevelOf(entry.text);
    if (level <= worst_level || usual.contains(entry.pattern) ||
        IsClient(entry.node) ||
        (!any_topic && IsAboutConnectivity(entry.text)) ||
        entry.last_at < LastEvent(result, entry.node, NodeEventKind::kUp)) {
      continue;
    }
    worst = entry.pattern;
    worst_level = level;
  }
  return worst;
}

// The file or function at which the last fault until `until` held a thread.
// Sockets and logs are left out, because a strike there is a strike at an
// arbitrary time. So is a strike on another server than `failed`, which sees
// only a lost connection. An I/O error hits the calls of some time, not only
// the one that triggered it, so after one no file is to blame.
std::string StruckFile(const Ledger& ledger, NodeId failed = kNoNode,
                       Nanos until = kNever) {
  const bool any_node = failed == kNoNode || IsClient(failed);
  const LedgerEntry* last = nullptr;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (!entry.fired || entry.fired_at > until || entry.interrupted.empty() ||
        entry.interrupted.ends_with(" socket") ||
        StallsAtLogLine(entry.fault) ||
        !(any_node || absl::c_linear_search(entry.nodes, failed))) {
      continue;
    }
    if (last == nullptr || entry.fired_at > last->fired_at) last = &entry;
  }
  if (last == nullptr || last->fault.kind == FaultKind::kIoError) return "";
  const Slice site = last->interrupted;
  if (last->fault.trigger.kind == FaultTrigger::Kind::kFunction) {
    return absl::StrCat("fault at function ", site);
  }
  return LogTemplate(
      absl::StrCat("fault at file", site.substr(site.find(' '))));
}

// True if a disk fault may explain the fate: it was in force during the write,
// or it damaged the file that still had the value.
bool MetDiskFault(const Ledger& ledger, const LostValue& value) {
  return absl::c_any_of(ledger.entries(), [&](const LedgerEntry& entry) {
    const Nanos until = entry.instantaneous && !value.dropped()
                            ? value.missed
                            : value.acknowledged;
    return entry.verdict() == FaultVerdict::kEffective &&
           InfoOf(entry.fault.kind).breaks == FaultClass::kDamage &&
           entry.fired_at <= until &&
           (entry.ended_at < 0 || entry.ended_at >= value.called);
  });
}

bool LostOnlyDeletes(const reports::History& history, const Verdict& verdict) {
  for (const reports::CheckResult& check : verdict.checks) {
    for (const reports::Finding& one : check.findings) {
      if (one.kind == "lost-ack" &&
          (one.victim_op == reports::kNoOp ||
           history.op(one.victim_op).kind != reports::OpKind::kDelete))
        return false;
    }
  }
  return true;
}

// A silent loss leaves no message. So use what became of the value, or else the
// most destructive kind of fault between the write and the read that missed it.
std::string LossCircumstance(const RunResult& result, const Verdict& verdict,
                             const reports::Finding& finding) {
  if (!verdict.lost_values.empty())
    return CauseOf(result, verdict.lost_values.front());
  if (LostOnlyDeletes(result.history, verdict)) return "only deletes were lost";
  const Nanos from = finding.victim_op == reports::kNoOp
                         ? 0
                         : result.history.op(finding.victim_op).call_ns;
  bool dropped = false;
  bool restarted = false;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const Nanos end = entry.ended_at < 0 ? kNever : entry.ended_at;
    if (entry.verdict() != FaultVerdict::kEffective ||
        entry.fired_at > finding.at_ns) {
      continue;
    }
    const FaultKindInfo& kind = InfoOf(entry.fault.kind);
    if (kind.breaks == FaultClass::kDamage && end >= from)
      return "after a disk fault";
    if (entry.fired_at < from) continue;
    dropped |= entry.effect.lost_on_disk > 0;
    restarted |= kind.causes > NodeState::kPaused;
  }
  return dropped     ? "a crash dropped unsynced data"
         : restarted ? "after a restart"
                     : "without a restart";
}

// The first error of an unanswered request that is more than a timeout.
std::string SpecificError(const LivenessFacts& facts) {
  for (const Unanswered& one : facts.unanswered) {
    if (one.waived || one.error.empty() || IsAboutConnectivity(one.error)) {
      continue;
    }
    return LogTemplate("error: " + one.error);
  }
  return "";
}

// "raft, only reads fail, no leader".
std::string DesignOutage(const Scenario& scenario, const RunResult& result,
                         Rule rule) {
  std::vector<std::string> parts = {
      SystemOf(scenario).WordsFor(scenario).model};
  if (rule == Rule::kSettles) {
    const Slice stuck = result.stuck_on;
    const Slice first = stuck.substr(0, stuck.find_first_of(":;,"));
    // Without the count, and without the plural that depends on it.
    const bool counted = !first.empty() && first[0] >= '0' && first[0] <= '9';
    parts.push_back(counted ? "requests are pending" : LogTemplate(first));
    return absl::StrJoin(parts, ", ");
  }
  const LivenessFacts& facts = result.liveness;
  bool reads = false;
  bool writes = false;
  const auto note = [&](const Stream& stream) {
    const Request kind = stream.request;
    (kind == Request::kGet || kind == Request::kScan ? reads : writes) = true;
  };
  for (const Unanswered& one : facts.unanswered) {
    if (!one.waived) note(one.stream);
  }
  std::optional<Nanos> middle;
  for (const Outage& outage : facts.outages) {
    if (outage.waiver) continue;
    note(outage.stream);
    if (!middle) middle = outage.time.from_ns + outage.time.length() / 2;
  }
  // Clients that wait for a write make no reads, so the reverse means little.
  if (reads && !writes) parts.push_back("only reads fail");
  const Nanos end = result.ended - result.load_began;
  const auto leaders = reports::LeadersOf(result.history, end);
  const Nanos at = middle.value_or(end);
  const auto leads = [at](const reports::ReportLeader& leader) {
    return leader.from_ns <= at && at <= leader.to_ns;
  };
  if (!leaders.empty() && absl::c_none_of(leaders, leads)) {
    parts.push_back("no leader");
  }
  parts.push_back(SpecificError(facts));
  std::erase(parts, "");
  return absl::StrJoin(parts, ", ");
}

std::string CircumstanceOf(const Scenario& scenario, const RunResult& result,
                           const Verdict& verdict) {
  const Violation& first = verdict.violations[0];
  const Rule rule = first.result.rule;
  const bool outage = rule >= Rule::kAnswers && rule <= Rule::kAvailable;
  if (TraitsOf(scenario).transparent) {
    return outage ? DesignOutage(scenario, result, rule) : "";
  }
  if (first.finding) {
    const reports::CheckResult& check = verdict.checks[first.result.evidence];
    // Logs, queues, sets and registers are different code in most systems.
    if (check.id == "workload") return check.name;
    if (first.id == "safety/lost-ack") {
      return LossCircumstance(result, verdict, check.findings[*first.finding]);
    }
  }
  if (const Invariant* const broken = BrokenInvariant(result, verdict)) {
    const std::optional<Invariant::Failure>& failure = broken->failure;
    return failure ? StruckFile(result.ledger, failure->node, failure->at)
                   : StruckFile(result.ledger);
  }
  if (!outage) return "";
  if (const std::string words = FinalExit(result); !words.empty()) {
    return "exit: " + words;
  }
  if (const std::string line = NewLogError(result); !line.empty()) {
    return "log: " + line;
  }
  const std::vector<BlockedProcess>& blocked = result.liveness.blocked;
  const std::string hang =
      blocked.empty() ? "" : "blocked in " + blocked.front().stack;
  const std::string error = SpecificError(result.liveness);
  if (!error.empty()) return hang.empty() ? error : error + ", " + hang;
  // Many consecutive calls of a first start leave the same incomplete state.
  if (!result.liveness.start_failure.empty()) return "during the first start";
  if (!hang.empty()) return hang;
  // A single server has no peers about which it would complain.
  const std::string line = scenario.cluster.nodes == 1
                               ? NewLogError(result, /*any_topic=*/true)
                               : "";
  return line.empty() ? StruckFile(result.ledger) : "log: " + line;
}

std::uint64_t Digits(std::uint64_t number) {
  return number == 0 ? 0 : 1 + Digits(number / 10);
}

}  // namespace

std::string MessageOf(const RunResult& result, const RuleResult& violated) {
  const RuleKind kind = Info(violated.rule).kind;
  if (violated.rule == Rule::kNoHalt) {
    return HaltMessage(result.halts[violated.evidence]);
  }
  if (kind == RuleKind::kInvariant) {
    return result.invariants[violated.evidence].name;
  }
  if (violated.rule != Rule::kDamage && violated.rule != Rule::kSnapshot) {
    return "";
  }
  // These findings end with the error of the node: "...: WHERE: WHAT".
  const Slice text = result.findings[violated.evidence].text;
  const std::size_t error = text.find(": ");
  return error == Slice::npos ? "" : LogTemplate(text.substr(error + 2));
}

std::string MessageOf(const Scenario& scenario, const RunResult& result,
                      const reports::Finding& finding) {
  if (finding.kind != "phantom" || finding.proof_op == reports::kNoOp ||
      TraitsOf(scenario).transparent) {
    return "";
  }
  if (finding.victim_op != reports::kNoOp) {
    const reports::Operation& write = result.history.op(finding.victim_op);
    if (write.key != finding.key) return "the value of another key";
    if (write.outcome == reports::Outcome::kFail || write.WasRefused())
      return "the value of a failed write";
  }
  return "a corrupt value";
}

std::string CauseOf(const RunResult& result, const LostValue& value) {
  return value.Cause() +
         (MetDiskFault(result.ledger, value) ? ", after a disk fault" : "");
}

std::uint64_t SeverityOf(const RunResult& result, const Verdict& verdict) {
  constexpr std::uint64_t kTier = 100;
  std::uint64_t severity = 0;
  for (const Violation& violation : verdict.violations) {
    if (violation.waived) continue;
    const RuleResult& broken = violation.result;
    if (violation.finding) {
      const std::uint64_t count = verdict.checks[broken.evidence].violations;
      severity = std::max(severity, 2 * kTier + Digits(count));
    } else if (broken.rule >= Rule::kAnswers &&
               broken.rule <= Rule::kNodesRecover) {
      severity = std::max(severity, kTier);
    }
  }
  for (const Outage& outage : result.liveness.outages) {
    if (outage.waiver) continue;
    severity = std::max(severity,
                        Digits(std::uint64_t(outage.time.length() / kSecond)));
  }
  return severity;
}

const Invariant* BrokenInvariant(const RunResult& result,
                                 const Verdict& verdict) {
  if (verdict.violations.empty()) return nullptr;
  const RuleResult& first = verdict.violations[0].result;
  if (Info(first.rule).kind != RuleKind::kInvariant) return nullptr;
  return &result.invariants[first.evidence];
}

void Sign(const Scenario& scenario, const RunResult& result, Verdict* verdict) {
  if (verdict->violations.empty()) return;
  const Violation& first = verdict->violations[0];
  verdict->message =
      first.finding
          ? MessageOf(
                scenario, result,
                verdict->checks[first.result.evidence].findings[*first.finding])
          : MessageOf(result, first.result);
  verdict->circumstance = CircumstanceOf(scenario, result, *verdict);
  const std::string id = verdict->id();
  if (const Invariant* const invariant = BrokenInvariant(result, *verdict)) {
    // The text of an exception may differ from run to run.
    verdict->rule = absl::StrCat("invariant ", invariant->name);
    return;
  }
  if (!result.findings.empty() &&
      id == absl::StrCat("safety/", result.findings[0].rule)) {
    const Finding& finding = result.findings[0];
    verdict->rule = absl::StrCat("oracle ", finding.rule);
    Place(result, finding.node, finding.at, verdict);
    return;
  }
  // Several checks may find the violation. Prefer one that fails the run.
  for (const bool guaranteed : {true, false}) {
    for (const reports::CheckResult& check : verdict->checks) {
      if (check.status != reports::CheckStatus::kViolated) continue;
      if (check.guaranteed != guaranteed || !FromCheck(*verdict, check))
        continue;
      verdict->rule = absl::StrCat("check ", check.id);
      return;
    }
  }
  verdict->rule = id;
}

}  // namespace wringer::sim
