#include "sim/verdict/judge.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/check/check_history.h"
#include "reports/report/figures.h"
#include "reports/transactions/transactions.h"
#include "sim/design/common.h"
#include "sim/design/design.h"
#include "sim/scenario/names.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/expiry.h"
#include "sim/verdict/losses.h"
#include "sim/verdict/service_level.h"
#include "sim/verdict/serving.h"
#include "sim/verdict/signature.h"

namespace wringer::sim {
namespace {

using reports::Check;
using reports::CheckResult;
using reports::CheckStatus;
using reports::LineSign;
using reports::Violation;

// " without n2, n5, failed for good"; empty if every node was healed.
std::string WithoutText(const RunResult& result) {
  if (result.lost.empty()) return "";
  return absl::StrCat(" without ", NodeNames(result.lost), ", failed for good");
}

// Whether scans and transactions must be correct. A weaker `consistency`
// applies only to single keys, so it does not cancel the design's promises for
// scans and transactions. Only "none" cancels them. Here and below, `may` holds
// the Hazard bits: what the design is allowed to violate.
bool PromisesOrder(const ExpectSpec& expect, std::uint8_t may) {
  return expect.consistency == Consistency::kLinearizable ||
         (expect.consistency != Consistency::kNone && (may & kLin) == 0);
}

// Returns the isolation level that transactions must satisfy. Returns nullopt
// if neither the scenario nor the design promises one.
std::optional<reports::TxnLevel> TxnLevelOf(const Scenario& scenario,
                                            std::uint8_t may) {
  const ExpectSpec& expect = scenario.expect;
  const bool linear = expect.consistency == Consistency::kLinearizable ||
                      (!expect.consistency && (may & kLin) == 0);
  if (!PromisesOrder(expect, may) && !expect.isolation) return std::nullopt;
  switch (expect.isolation.value_or(scenario.workload.levels.isolation)) {
    case txn::Isolation::kSerializable:
      return linear ? reports::TxnLevel::kStrict
                    : reports::TxnLevel::kSerializable;
    case txn::Isolation::kSnapshot:
      return reports::TxnLevel::kSnapshot;
    case txn::Isolation::kReadCommitted:
      break;
  }
  return reports::TxnLevel::kReadCommitted;
}

// When a fault first stopped a clock or changed its rate; nullopt: never.
std::optional<Nanos> ClocksWrongFrom(const RunResult& result) {
  std::optional<Nanos> first;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const bool wrong = entry.fault.kind == FaultKind::kClockDrift ||
                       entry.fault.kind == FaultKind::kClockFreeze;
    if (!wrong || !entry.fired) continue;
    first = std::min(first.value_or(entry.fired_at), entry.fired_at);
  }
  return first;
}

// The maximum staleness of reads; nullopt if none is promised. A bounded read
// is measured by the clock of the answering node, so the bound allows for
// drift. The bound holds only until a fault stops a clock or changes its rate,
// unless the scenario sets expect.staleness.
std::optional<Nanos> StalenessBound(const Scenario& scenario,
                                    std::uint8_t may) {
  constexpr std::int64_t kRates = 1'000;  // ppm
  const ExpectSpec& expect = scenario.expect;
  const ReadLevelSpec& read = scenario.workload.levels.read;
  if (expect.staleness || expect.consistency) return expect.staleness;
  const bool promised = read.kind == ReadLevelSpec::Kind::kBounded &&
                        (may & (kLin | kDur)) == 0 &&
                        scenario.clocks.drift.low >= -kRates &&
                        scenario.clocks.drift.high <= kRates;
  if (!promised) return std::nullopt;
  return read.staleness + 2 * kRates * read.staleness / 1'000'000;
}

// The guarantees about the order of one client's operations that must hold.
// Reads of the level `session` promise two of them, as long as no committed log
// entry can be lost or undone.
SessionGuarantees SessionsOf(const Scenario& scenario, std::uint8_t may) {
  SessionGuarantees sessions = scenario.expect.sessions;
  const WorkloadSpec& workload = scenario.workload;
  const WriteLevelSpec& write = workload.levels.write;
  const bool weak_writes =
      AsksForMemory(write) || write.kind == WriteLevelSpec::Kind::kLocal;
  if (workload.levels.read.kind == ReadLevelSpec::Kind::kSession &&
      DesignOf(scenario).facts().has_log && !weak_writes &&
      (may & (kLin | kDur)) == 0 &&
      scenario.expect.consistency != Consistency::kNone) {
    sessions.read_your_writes = sessions.monotonic_reads = true;
  }
  return sessions;
}

// Sets `promised` separately for the check of each session guarantee.
void PromiseSessions(const SessionGuarantees& asked,
                     std::vector<CheckResult>* checks) {
  const std::pair<const char*, bool> guarantees[] = {
      {"read-your-writes", asked.read_your_writes},
      {"monotonic-reads", asked.monotonic_reads},
      {"monotonic-writes", asked.monotonic_writes},
      {"writes-follow-reads", asked.writes_follow_reads}};
  for (CheckResult& check : *checks) {
    for (const auto& [id, is_asked] : guarantees) {
      if (check.id == id) check.promised = is_asked;
    }
  }
}

// What the run must satisfy: what its scenario states, or else what its design
// promises under the faults that had an effect.
reports::CheckOptions Promises(const Scenario& scenario,
                               const RunResult& result, std::uint8_t may) {
  const ExpectSpec& expect = scenario.expect;
  reports::CheckOptions options;
  options.only_claimed = true;
  const bool seen_early =
      DesignOf(scenario).ShowsUnacknowledgedWrites(scenario);
  options.may_stay_apart = (may & kConv) != 0;
  options.weak_quorums = DesignOf(scenario).HasWeakQuorums(scenario);
  options.effects_may_be_undone = (may & kDur) != 0 || seen_early;
  options.checks = {Check::kLinearizable, Check::kLostAcks,   Check::kPhantoms,
                    Check::kConvergence,  Check::kAtMostOnce, Check::kSessions};
  options.promised = {Check::kPhantoms};
  const auto promise = [&](Check check) { options.promised.push_back(check); };
  const bool eventual = expect.consistency == Consistency::kEventual ||
                        expect.consistency == Consistency::kNone;
  const bool states_linear = expect.consistency == Consistency::kLinearizable;
  if (states_linear) options.only_claimed = false;
  if (states_linear || (!expect.consistency && (may & kLin) == 0)) {
    promise(Check::kLinearizable);
  }
  if (PromisesOrder(expect, may)) promise(Check::kScans);
  if (!result.history.scans().empty()) options.checks.push_back(Check::kScans);
  if (expect.consistency == Consistency::kRegular) {
    options.checks.push_back(Check::kRegular);
    promise(Check::kRegular);
  }
  const bool lost_matter = expect.lost_acks.has_value()
                               ? *expect.lost_acks == 0
                               : (may & kDur) == 0 && !eventual;
  if (lost_matter) promise(Check::kLostAcks);
  // A write that was seen and then undone may be applied a second time.
  const bool undone = seen_early && (may & kLin) != 0;
  if ((may & kDur) == 0 && !undone && !eventual) promise(Check::kAtMostOnce);
  const bool must_agree = expect.consistency == Consistency::kEventual ||
                          expect.converges.has_value();
  const bool agree =
      (may & kConv) == 0 && expect.consistency != Consistency::kNone;
  // Replicas that are still changing fail with liveness/stuck instead.
  if ((must_agree || agree) && result.history.final_state().at_rest) {
    promise(Check::kConvergence);
  }
  const std::optional<Nanos> bound = StalenessBound(scenario, may);
  if (bound && (expect.staleness || !ClocksWrongFrom(result))) {
    options.checks.push_back(Check::kStaleness);
    options.staleness.ns = *bound;
    promise(Check::kStaleness);
  }
  return options;
}

// Returns the violation id for a violated check that has no findings.
std::string IdOf(const CheckResult& check) {
  if (check.id == "lost-acks") return "safety/lost-ack";
  return absl::StrCat("safety/", check.id);
}

bool Shows(const CheckResult& check, const std::string& id) {
  if (check.status != CheckStatus::kViolated) return false;
  if (check.findings.empty()) return IdOf(check) == id;
  return absl::c_any_of(check.findings, [&id](const reports::Finding& finding) {
    return absl::StrCat("safety/", finding.kind) == id;
  });
}

class Judgement {
 public:
  Judgement(const Scenario& scenario, const RunResult& result)
      : scenario_(scenario), result_(result) {}

  Verdict Decide() {
    verdict_.stopped = result_.end == RunEnd::kStopped;
    verdict_.may = HazardsFelt(scenario_, result_);
    verdict_.checks = reports::CheckHistory(
        result_.history, Promises(scenario_, result_, verdict_.may));
    PromiseSessions(SessionsOf(scenario_, verdict_.may), &verdict_.checks);
    const auto level = TxnLevelOf(scenario_, verdict_.may);
    reports::AddTransactionChecks(result_.history, level, &verdict_.checks);
    if (scenario_.workload.ttl > 0) {
      verdict_.checks.push_back(
          CheckExpiry(scenario_, result_, level == reports::TxnLevel::kStrict));
      verdict_.checks.back().promised = true;
    }
    if (result_.lost_by_logs) {
      AddLostByLogs(result_.history, *result_.lost_by_logs, &verdict_.checks);
    }
    AddLostTransactions(scenario_, result_, &verdict_.checks);
    if (result_.conflicts) {
      CorrectByConflicts(*result_.conflicts, &verdict_.checks);
    }
    JudgeUnexplained();
    if (result_.lost_by_logs) ExplainByLogs(result_, &verdict_.checks);
    if (!verdict_.stopped) {
      JudgeRefusing(scenario_.expect, result_, &verdict_.checks);
      MarkUntested(scenario_.expect, result_, &verdict_.checks);
    }
    DropQuietChecks();
    JudgeEngine();
    JudgeChecks();
    const bool cut_short = JudgeCutShort();
    if (cut_short) {
      JudgeLostCount();
    } else {
      JudgeLoad();
      JudgeFaults();
      JudgeSettling();
      JudgeDetectors();
      const Streams streams(result_);
      JudgeServing(scenario_, result_, streams, &verdict_);
      JudgeExpectations(streams);
      JudgeEvidence();
    }
    JudgePlanted(cut_short);
    TellConfigLoss();
    TellStalls();
    TellKeptLog();
    TellConflicts();
    TellRegression();
    JudgeExpected();
    Sign(result_, &verdict_);
    return std::move(verdict_);
  }

 private:
  // Checks all answers that no fault excuses against the promises that the
  // design makes without faults. `always`, here and below, holds the Hazard
  // bits that the design may violate even without faults.
  void JudgeUnexplained() {
    const ExpectSpec& expect = scenario_.expect;
    if (expect.violation) return;
    const std::uint8_t always = MayViolate(scenario_, {});
    verdict_.excused_from = ExcusedFrom(scenario_, result_);
    const bool by_design = (always & (kLin | kDur)) != 0;
    verdict_.not_judged =
        !verdict_.excused_from ? "the design promises nothing about the others"
        : by_design ? "faults excuse the others, or the design promises "
                      "nothing about them"
                    : "faults excuse the others";
    Coverage coverage = CoverageOf(result_.history, !by_design);
    if (verdict_.excused_from && coverage.judged > 0) {
      const Nanos from = *verdict_.excused_from;
      JudgeRest(ForksExplain(result_) ? WithoutExcused(from, result_, &coverage)
                                      : Before(from, result_, &coverage),
                always);
    }
    if (result_.term_reused) ExcusePhantoms();
    if (verdict_.excused_from) JudgeBefore(*verdict_.excused_from, always);
    JudgeEarlyStaleness(always);
    // In a leaderless group, OverlapOracle has compared each answer with the
    // values that the owners held, even if faults excuse it. So use its counts.
    const auto& copies = result_.copies;
    if (copies && coverage.judged < coverage.answers) {
      coverage = {.answers = copies->answers, .judged = copies->judged};
    }
    // Report no coverage if the scenario states its own expectations, because
    // `coverage` counts only the answers judged by the promises of the design.
    if (!expect.consistency && !expect.lost_acks) verdict_.coverage = coverage;
  }

  // If a term began twice, replicas may have different entries at one position.
  // One replica may then execute a write that the leader has refused. So excuse
  // phantoms: values that are seen although no accepted write produced them.
  void ExcusePhantoms() {
    for (CheckResult& check : verdict_.checks) {
      const bool violated = check.status == CheckStatus::kViolated;
      if (violated && check.id == "phantoms") check.promised = false;
    }
  }

  void JudgeRest(const reports::History& rest, std::uint8_t always) {
    reports::CheckOptions options = Promises(scenario_, result_, always);
    options.checks = {Check::kLinearizable, Check::kLostAcks,
                      Check::kAtMostOnce};
    std::vector<CheckResult> checks = reports::CheckHistory(rest, options);
    if (ForksExplain(result_) && !result_.term_reused)
      AddLostByLogs(rest, UnexplainedLosses(result_), &checks);
    KeepViolated(std::move(checks));
  }

  // Checks transactions, scans, sessions and phantoms before `until`.
  void JudgeBefore(Nanos until, std::uint8_t always) {
    const reports::History& all = result_.history;
    const SessionGuarantees sessions = SessionsOf(scenario_, always);
    const bool excused = sessions != SessionsOf(scenario_, verdict_.may);
    const bool plain = all.transactions().empty() && all.scans().empty();
    if (!excused && plain && !result_.term_reused) return;
    reports::History before = all;
    before.CutAt(until);
    reports::CheckOptions options = Promises(scenario_, result_, always);
    options.checks = {Check::kScans, Check::kPhantoms};
    if (excused) options.checks.push_back(Check::kSessions);
    std::vector<CheckResult> checks = reports::CheckHistory(before, options);
    PromiseSessions(sessions, &checks);
    reports::AddTransactionChecks(before, TxnLevelOf(scenario_, always),
                                  &checks);
    KeepViolated(std::move(checks));
  }

  // If a fault has ended the promise of bounded reads, checks the reads before
  // that fault.
  void JudgeEarlyStaleness(std::uint8_t always) {
    const std::optional<Nanos> bound = StalenessBound(scenario_, always);
    const bool judged = absl::c_any_of(
        verdict_.checks,
        [](const CheckResult& check) { return check.id == "staleness"; });
    if (!bound || judged) return;
    reports::History before = result_.history;
    before.CutAt(
        std::min(verdict_.excused_from.value_or(reports::kNeverNs),
                 ClocksWrongFrom(result_).value_or(reports::kNeverNs)));
    reports::CheckOptions options;
    options.checks = options.promised = {Check::kStaleness};
    options.staleness.ns = *bound;
    CheckResult check = std::move(reports::CheckHistory(before, options)[0]);
    if (check.status != CheckStatus::kViolated) return;
    verdict_.checks.push_back(std::move(check));
  }

  // `checks` have judged the part of the history that no fault excuses. If one
  // of them shows a broken promise, it replaces the excused result of the same
  // check for the whole history.
  void KeepViolated(std::vector<CheckResult> checks) {
    for (CheckResult& check : checks) {
      if (!check.promised || check.status != CheckStatus::kViolated) continue;
      for (CheckResult& whole : verdict_.checks) {
        const bool excused = whole.id == check.id && !whole.promised;
        if (excused) whole = std::move(check);
      }
    }
  }

  // True if the run ended early. Then only violations up to that time are
  // judged, and the run is inconclusive unless it was told to stop.
  bool JudgeCutShort() {
    if (result_.end == RunEnd::kEventLimit) {
      Inconclusive("limits", "the run passed its limit of events");
    } else if (result_.end == RunEnd::kWallLimit) {
      Inconclusive(
          "limits",
          absl::StrCat("stopped after ",
                       reports::ShortDuration(scenario_.run.limits.wall),
                       " of real time (run.limits.wall)"));
    }
    return result_.end != RunEnd::kCompleted && result_.end != RunEnd::kStuck;
  }

  void Inconclusive(std::string name, std::string why) {
    verdict_.inconclusive = true;
    verdict_.lines.push_back(
        {LineSign::kWarning, std::move(name), std::move(why), "INCONCLUSIVE"});
  }

  void Add(std::string id, std::string summary) {
    const bool excused = Named(id);
    verdict_.violations.push_back({std::move(id), std::move(summary), excused});
  }

  // True if the scenario says that this violation may appear.
  bool Named(const std::string& id) const {
    const ExpectSpec& expect = scenario_.expect;
    return expect.violation == id || absl::c_linear_search(expect.also, id);
  }

  // An expected violation excuses only the violations that the file names.
  void JudgeExpected() {
    if (!scenario_.expect.violation) return;
    verdict_.expected = *scenario_.expect.violation;
    verdict_.expected_seen = Seen(verdict_.expected);
    absl::c_stable_partition(verdict_.violations,
                             [](const Violation& v) { return !v.excused; });
  }

  // Checks are listed only if they are promised, violated or inconclusive.
  void DropQuietChecks() {
    std::erase_if(verdict_.checks, [](const CheckResult& check) {
      const bool quiet = check.status == CheckStatus::kHolds ||
                         check.status == CheckStatus::kNotApplicable;
      return !check.promised && quiet;
    });
  }

  void JudgeEngine() {
    for (const std::string& defect : result_.defects) {
      Add("engine/defect", defect);
    }
    // The checks judge a read by the level that its answer names. So they do
    // not notice if a strong read was answered at a weak level.
    const auto lowered = [](const auto& read) {
      using reports::ReadLevel;
      return read.read_asked >= ReadLevel::kLeader &&
             read.read_given != ReadLevel::kNone &&
             read.read_given < ReadLevel::kLeader;
    };
    if (absl::c_any_of(result_.history.ops(), lowered) ||
        absl::c_any_of(result_.history.scans(), lowered)) {
      Add("engine/defect", "a read was answered below the level it asked for");
    }
    for (const Finding& finding : result_.findings) {
      std::string id = absl::StrCat("safety/", finding.rule);
      if (Seen(id)) continue;  // report each rule only once
      const std::string node = NodeName(finding.node);
      const std::string at = reports::ShortDuration(finding.at);
      Add(std::move(id),
          absl::StrCat(finding.text, " (", node, " at ", at, ")"));
      verdict_.lines.push_back(
          {LineSign::kViolated, absl::StrCat("oracle: ", finding.rule),
           absl::StrCat(node, ": ", finding.text, " at ", at), "SAFETY"});
    }
  }

  void JudgeChecks() {
    std::vector<Violation> found;
    for (const CheckResult& check : verdict_.checks) {
      if (!check.promised && !scenario_.expect.violation) continue;
      if (check.status == CheckStatus::kInconclusive && check.promised) {
        verdict_.inconclusive = true;
      }
      if (check.status != CheckStatus::kViolated) continue;
      for (const reports::Finding& finding : check.findings) {
        Note({absl::StrCat("safety/", finding.kind),
              finding.key_text.empty()
                  ? absl::StrCat(check.name, ": ", check.summary)
                  : absl::StrCat(check.name, ": key \"", finding.key_text,
                                 "\" at ",
                                 reports::ShortDuration(finding.at_ns))},
             check, &found);
      }
      if (check.findings.empty()) {
        Note({IdOf(check), check.summary}, check, &found);
      }
    }
    // List a lost write first, because it explains the stale reads that follow.
    const auto lost = absl::c_find_if(
        found, [](const Violation& v) { return v.id == "safety/lost-ack"; });
    if (lost != found.end()) std::rotate(found.begin(), lost, lost + 1);
    for (Violation& violation : found) {
      verdict_.violations.push_back(std::move(violation));
    }
  }

  // Two checks may find the same violation. It is excused only if it is excused
  // for both checks. If a scenario expects stale reads and also limits their
  // staleness, exceeding that limit is not excused.
  void Note(Violation violation, const CheckResult& check,
            std::vector<Violation>* found) const {
    violation.excused =
        !check.promised || (Named(violation.id) && check.id != "staleness");
    const auto known = absl::c_find_if(
        *found, [&](const Violation& v) { return v.id == violation.id; });
    if (known == found->end()) {
      found->push_back(std::move(violation));
    } else if (known->excused && !violation.excused) {
      *known = std::move(violation);
    }
  }

  // A run without requests, or without answers, proves nothing. Scenarios that
  // expect a violation need no check of the load: they fail if the violation
  // does not appear.
  void JudgeLoad() {
    TellShortPreload();
    // `ops` includes the final reads: a cluster that answers them is not dead.
    const WorkloadCounts& ops = result_.metrics.operations;
    if (ops.called > 0 && ops.ok == 0 && result_.stuck_because.empty()) {
      return Add("liveness/no-answer", "no operation was ever answered");
    }
    if (!scenario_.expect.violation && CountLoad(result_).asked() == 0) {
      Inconclusive("workload", "no client asked for anything during the load");
    }
  }

  void TellShortPreload() {
    if (!scenario_.workload.preload) return;
    const auto written = static_cast<std::uint64_t>(absl::c_count_if(
        result_.history.ops(), [](const reports::Operation& op) {
          return op.call_ns < 0 && op.outcome == reports::Outcome::kOk;
        }));
    const std::uint64_t keys = scenario_.workload.keys.count;
    if (written >= keys) return;
    verdict_.lines.push_back(
        {LineSign::kWarning, "preload",
         absl::StrCat("only ", reports::CountText(written), " of ",
                      reports::CountText(keys),
                      " keys were written before the start"),
         ""});
  }

  void JudgeFaults() {
    const auto& entries = result_.ledger.entries();
    if (scenario_.faults.random &&
        entries.size() == scenario_.faults.timeline.size()) {
      verdict_.lines.push_back({LineSign::kWarning, "faults",
                                "[faults.random] drew no fault for this seed",
                                ""});
    }
    std::size_t planned = 0;
    bool fired = false;
    bool effective = false;
    for (const LedgerEntry& entry : entries) {
      if (entry.fault.kind == FaultKind::kHeal) continue;  // it tests nothing
      ++planned;
      fired |= entry.fired;
      effective |= entry.verdict() == FaultVerdict::kEffective;
    }
    // Normally, at least one fault must be effective. It is enough that one
    // fired if faults are random (they may find no target), or if the scenario
    // expects a violation.
    const bool may_miss = scenario_.faults.random || scenario_.expect.violation;
    if (entries.empty() || effective || (fired && may_miss)) return;
    verdict_.untested = true;
    verdict_.lines.push_back(
        {LineSign::kWarning, "faults",
         planned == 0 ? "the timeline has only heal faults"
                      : absl::StrCat("none of ", planned, " planned faults ",
                                     fired ? "had an effect" : "fired"),
         "INCONCLUSIVE"});
  }

  // A planted bug whose line never ran changed nothing, so a run that passes
  // says nothing about it.
  void JudgePlanted(bool cut_short) {
    const bool matters = !cut_short && !scenario_.expect.violation;
    for (const auto& [mutant, reached] : result_.mutants) {
      if (reached > 0) continue;
      verdict_.untested |= matters;
      verdict_.lines.push_back(
          {LineSign::kWarning, "planted",
           absl::StrCat(Info(mutant).name,
                        " was never reached: this run does not test it"),
           matters ? "INCONCLUSIVE" : ""});
    }
  }

  void JudgeSettling() {
    if (result_.converged_after) {
      std::string text =
          absl::StrCat(reports::ShortDuration(*result_.converged_after),
                       " after the load ended", WithoutText(result_));
      if (JudgeConvergence(*result_.converged_after, &text)) return;
      AddSettling(LineSign::kHolds, std::move(text));
    } else if (result_.end == RunEnd::kStuck) {
      JudgeStuck();
    }
  }

  // Reports a violation and returns true if convergence took longer than the
  // scenario allows, unless the convergence check has already reported that.
  bool JudgeConvergence(Nanos took, std::string* text) {
    const auto limit = scenario_.expect.converges;
    if (!limit || took <= *limit) return false;
    const bool reported =
        absl::c_any_of(verdict_.violations, [this](const Violation& v) {
          return v.id == "safety/late-convergence" &&
                 (!v.excused || Named(v.id));
        });
    if (reported) return false;
    absl::StrAppend(text, "   (limit ", reports::ShortDuration(*limit), ")");
    Add("liveness/slow-convergence", *text);
    AddSettling(LineSign::kViolated, *text);
    return true;
  }

  void JudgeStuck() {
    std::string text =
        absl::StrCat("not within ", reports::ShortDuration(result_.waited),
                     WithoutText(result_), ": ", result_.stuck_on);
    if (!result_.dead.empty() && scenario_.expect.survives) {
      const std::string damage = DamageText(result_);
      Add("liveness/dead",
          absl::StrCat(DeadText(result_), damage.empty() ? "" : "; ", damage));
      return AddSettling(
          LineSign::kViolated,
          absl::StrCat(
              GroupsServe(result_) ? "a part of the cluster" : "the cluster",
              " is dead for good: see below"));
    }
    if (!result_.stuck_because.empty()) {
      constexpr Nanos kNever = std::numeric_limits<Nanos>::max();
      if (scenario_.expect.survives && JudgeConvergence(kNever, &text)) return;
      return AddSettling(LineSign::kNeutral, "no, and need not: see below");
    }
    if (result_.still_busy) {
      if (JudgeConvergence(result_.waited, &text)) return;
      return Inconclusive(
          "settles", absl::StrCat("still busy after ",
                                  reports::ShortDuration(result_.waited), ": ",
                                  result_.stuck_on));
    }
    Add("liveness/stuck",
        absl::StrCat(result_.stuck_on, ", ",
                     reports::ShortDuration(result_.waited),
                     result_.lost.empty() ? " after everything healed"
                                          : " after the healthy core healed"));
    AddSettling(LineSign::kViolated, std::move(text));
  }

  void AddSettling(LineSign sign, std::string text) {
    verdict_.lines.push_back(
        {sign, "settles", std::move(text),
         sign == LineSign::kViolated ? "LIVENESS" : std::string()});
  }

  void JudgeDetectors() {
    if (result_.false_suspicion.empty()) return;
    const std::string text =
        absl::StrCat(result_.false_suspicion, ", but it is healthy");
    Add("liveness/detector", text);
    verdict_.lines.push_back(
        {LineSign::kViolated, "detectors agree", text, "LIVENESS"});
  }

  void JudgeExpectations(const Streams& streams) {
    JudgeMarks();
    JudgeLostCount();
    JudgeServiceLevel(scenario_, result_, streams, &verdict_);
    for (Violation& violation : verdict_.violations) {
      const bool stated = absl::StartsWith(violation.id, "expectation/") ||
                          absl::StartsWith(violation.id, "liveness/");
      if (stated) violation.excused = Named(violation.id);
    }
  }

  void TellConfigLoss() {
    const auto lost = [](const LedgerEntry& entry) {
      return entry.effect.silent_losses > 0 &&
             absl::c_any_of(entry.nodes, IsConfigNode);
    };
    if (absl::c_none_of(result_.ledger.entries(), lost)) return;
    verdict_.lines.push_back(
        {LineSign::kWarning, "config service",
         absl::StrCat("it lost data, so it may appoint a primary that lacks "
                      "acknowledged writes",
                      result_.term_reused
                          ? "; an epoch began twice, and oracles ended there"
                          : ""),
         ""});
  }

  // Reports how long writes waited for the storage engine, if that was more
  // than 1% of the load's duration. This explains slow writes that no fault
  // explains.
  void TellStalls() {
    const NodeMetrics* most = nullptr;
    for (const NodeMetrics& node : result_.metrics.nodes) {
      if (most == nullptr || node.stalled > most->stalled) most = &node;
    }
    if (most == nullptr || most->stalled * 100 <= result_.load_ended) return;
    verdict_.lines.push_back(
        {LineSign::kNeutral, "stalls",
         absl::StrCat("writes on ", NodeName(most->node), " waited ",
                      reports::ShortDuration(most->stalled),
                      " for flushes and merges"),
         ""});
  }

  // Reports the disk space that replication.keep_log used, and whether
  // snapshots were still needed.
  void TellKeptLog() {
    if (scenario_.replication.keep_log == 0) return;
    std::uint64_t longest = 0;
    NodeId node;
    std::uint64_t received = 0;
    for (const NodeCurve& curve : result_.curves.nodes) {
      for (const std::uint64_t bytes : curve.log) {
        if (bytes <= longest) continue;
        longest = bytes;
        node = curve.node;
      }
      for (const NodeWork& work : curve.work) received += work.received;
    }
    if (node == kNoNode) return;
    verdict_.lines.push_back(
        {LineSign::kNeutral, "kept log",
         absl::StrCat(
             "up to ", reports::SizeText(longest), " on ", NodeName(node),
             received == 0
                 ? "; no replica needed a snapshot"
                 : absl::StrCat("; snapshots of ", reports::SizeText(received),
                                " were sent nevertheless")),
         ""});
  }

  // Reports write conflicts. Lost writes are excused if a disk failed, because
  // writes that a region had not replicated yet are lost with its disk. Values
  // that a store dropped (`conflicts.dropped`) are not excused by that.
  void TellConflicts() {
    if (!result_.conflicts) return;
    const WriteConflicts& conflicts = *result_.conflicts;
    std::string text = absl::StrCat(
        conflicts.lost, " of ", conflicts.answered,
        " acknowledged writes gave way to writes that did not know them");
    if (conflicts.changes > 0) {
      absl::StrAppend(&text, "; ", conflicts.changes_missing, " of ",
                      conflicts.changes,
                      " changes of counters and sets are missing");
    }
    if (conflicts.changes_doubled > 0) {
      absl::StrAppend(&text, "; ",
                      Counted(conflicts.changes_doubled, "addition"),
                      " took effect twice");
    }
    if (conflicts.dropped > 0) {
      absl::StrAppend(&text, "; stores dropped ",
                      Counted(conflicts.dropped, "value"),
                      " for others that did not know them");
    }
    if (conflicts.revived > 0) {
      absl::StrAppend(&text, "; ", Counted(conflicts.revived, "value"),
                      " came back after a write had replaced them");
    }
    const auto& faults = result_.ledger.entries();
    const CopyPromises promises =
        DesignOf(scenario_).PromisesOfCopies(scenario_);
    const bool disks_failed =
        absl::c_any_of(faults, [&](const LedgerEntry& entry) {
          const std::optional<FaultKind> kind = Felt(entry);
          if (!kind) return false;
          return DamagesDisk(*kind) ||
                 (InfoOf(*kind).breaks == FaultClass::kPowerLoss &&
                  !promises.synced);
        });
    const bool merges =
        scenario_.replication.quorum.versions == VersionScheme::kMerge;
    const bool broken = conflicts.lost + conflicts.revived > 0 ||
                        (merges && conflicts.changes_wrong() > 0);
    const bool violated =
        (conflicts.dropped > 0 || (broken && !disks_failed)) &&
        promises.keeps_concurrent;
    if (violated) Add("safety/conflict", text);
    verdict_.lines.push_back(
        {violated ? LineSign::kViolated : LineSign::kNeutral, "conflicts", text,
         violated ? "SAFETY" : ""});
  }

  // Warns if the violation named in [regression] appears, but only where the
  // design allows it. Such a case does not fail the run, so the user must be
  // told.
  void TellRegression() {
    if (!scenario_.regression) return;
    const std::string& id = scenario_.regression->violation;
    const bool shown = absl::c_any_of(
        verdict_.checks, [&id](const CheckResult& c) { return Shows(c, id); });
    if (!shown || Seen(id)) return;
    verdict_.lines.push_back(
        {LineSign::kWarning, "regression",
         absl::StrCat(id,
                      " appears, but only where it is allowed; to forbid "
                      "it everywhere, say so in [expect]"),
         ""});
  }

  // A run proves nothing if no check had anything to check. Successful settling
  // counts as a check only if the scenario sets expect.converges.
  void JudgeEvidence() {
    const ExpectSpec& expect = scenario_.expect;
    if (!verdict_.violations.empty() || expect.violation) return;
    if (expect.converges || !expect.marks.empty() || Tested()) return;
    // A shrunk regression scenario has almost no load. It still tests for its
    // original violation if that violation can be detected without client
    // operations.
    if (const auto& old = scenario_.regression) {
      const Slice id = old->violation;
      if (IsFoundByOracle(id) || id == "liveness/detector") return;
    }
    verdict_.untested = true;
    verdict_.lines.push_back({LineSign::kWarning, "checks",
                              "none of them had anything to check",
                              "INCONCLUSIVE"});
  }

  bool Tested() const {
    return verdict_.inconclusive ||
           absl::c_any_of(verdict_.checks,
                          [](const CheckResult& check) {
                            return check.status == CheckStatus::kHolds ||
                                   check.status == CheckStatus::kViolated;
                          }) ||
           absl::c_any_of(verdict_.lines, [](const reports::VerdictLine& line) {
             return line.sign == LineSign::kHolds && line.name != "settles";
           });
  }

  void JudgeMarks() {
    for (Mark mark : scenario_.expect.marks) {
      const bool reached = absl::c_any_of(result_.marks, [&](const auto& m) {
        return m.first == mark && m.second > 0;
      });
      if (reached) continue;
      const std::string name(Info(mark).name);
      verdict_.lines.push_back({LineSign::kViolated, "mark",
                                absl::StrCat(name, " was not reached"),
                                "EXPECTATION"});
      Add("expectation/marks", absl::StrCat("mark ", name, " not reached"));
    }
  }

  void JudgeLostCount() {
    const auto most = scenario_.expect.lost_acks;
    if (!most || *most == 0) return;
    for (CheckResult& check : verdict_.checks) {
      if (check.id != "lost-acks" || check.violations <= *most) continue;
      // Exceeding the tolerated number fails the run, even if losses are
      // expected.
      check.promised = true;
      verdict_.violations.push_back(
          {"safety/lost-ack",
           absl::StrCat(check.violations, " acknowledged writes lost, ", *most,
                        " tolerated")});
    }
  }

  bool Seen(const std::string& id) const {
    return absl::c_any_of(verdict_.violations,
                          [&](const Violation& v) { return v.id == id; });
  }

  const Scenario& scenario_;
  const RunResult& result_;
  Verdict verdict_;
};

}  // namespace

const reports::Violation* Verdict::failing() const {
  for (const reports::Violation& violation : violations) {
    if (!violation.excused) return &violation;
  }
  return nullptr;
}

bool Verdict::passed() const {
  if (failing() != nullptr || undecided()) return false;
  // In a run that stopped early, the expected violation might have come later.
  return expected.empty() || expected_seen || stopped;
}

Verdict Judge(const Scenario& scenario, const RunResult& result) {
  return Judgement(scenario, result).Decide();
}

}  // namespace wringer::sim
