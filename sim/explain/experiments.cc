#include "sim/explain/experiments.h"

#include <algorithm>
#include <cstring>
#include <type_traits>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "reports/report/from_history.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/verdict/judge.h"
#include "sim/triage/signature.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

static_assert(std::is_trivially_copyable_v<TrialFigures>);

// The figures, and then a line for each fault ("f") and log template ("l").
std::string EncodeTrial(const Trial& trial) {
  const TrialFigures figures = trial;
  std::string bytes(reinterpret_cast<const char*>(&figures), sizeof(figures));
  for (const std::string& id : trial.fired)
    absl::StrAppend(&bytes, "f", id, "\n");
  for (const std::string& line : trial.log)
    absl::StrAppend(&bytes, "l", line, "\n");
  return bytes;
}

Trial DecodeTrial(Slice bytes) {
  TrialFigures figures;
  std::memcpy(&figures, bytes.data(), sizeof(figures));
  Trial trial{figures};
  for (const Slice line :
       absl::StrSplit(bytes.substr(sizeof(figures)), '\n', absl::SkipEmpty())) {
    (line[0] == 'f' ? trial.fired : trial.log).emplace(line.substr(1));
  }
  return trial;
}

}  // namespace

WriteCost WriteCostOf(const RunResult& result) {
  WriteCost price;
  std::vector<Nanos> writes;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.WriteAcknowledged()) writes.push_back(op.return_ns - op.call_ns);
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (txn.outcome != reports::Outcome::kOk || txn.ReadsOnly()) continue;
    writes.push_back(txn.return_ns - txn.call_ns);
  }
  price.writes = writes.size();
  if (!writes.empty()) {
    const auto middle =
        writes.begin() + static_cast<std::ptrdiff_t>(writes.size() / 2);
    std::nth_element(writes.begin(), middle, writes.end());
    price.write = *middle;
  }
  const Streams streams(result);
  for (const reports::ServedStream& stream : streams.all()) {
    if (stream.reads) continue;
    price.outage =
        std::max(price.outage, stream.service.longest_wait().length());
  }
  const Nanos end = result.load_ended - result.load_began;
  for (const auto& leader : reports::LeadersOf(result.history, end)) {
    price.has_leader = true;
    price.lost_leader |= leader.to_ns > 0 && leader.to_ns < end;
  }
  return price;
}

Nanos LeastOutage(const RunResult& result, const Incident& incident) {
  constexpr Nanos kLongOutage = kSecond;
  if (!incident.waited_from || incident.id == Info(Rule::kExpectLag).id)
    return 0;
  const Nanos outage = WriteCostOf(result).outage;
  return outage >= kLongOutage ? outage / 2 : 0;
}

// Unlike the shrinker, this ignores the node's role and earlier violations. A
// report must not call a fault needed if the same rule breaks without it.
bool Experiments::Shows(const RunResult& result, const Verdict& verdict) const {
  if (incident_.invariant != nullptr) {
    return absl::c_any_of(result.invariants, [this](const Invariant& one) {
      return one.failure && one.name == incident_.invariant->name;
    });
  }
  if (incident_.violation != nullptr) {
    const RuleResult& broken = incident_.violation->result;
    if (broken.rule != Rule::kNoHalt) return verdict.Shows(incident_.id);
    // Another panic is another bug.
    return absl::c_any_of(verdict.violations, [&](const Violation& one) {
      return one.id == incident_.id &&
             MessageOf(result, one.result) == MessageOf(run_.result, broken);
    });
  }
  for (const reports::CheckResult& check : verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      if (absl::StrCat("safety/", finding.kind) == incident_.id) return true;
    }
  }
  return false;
}

Trial Experiments::RunOne(const Scenario& scenario) const {
  RunOptions options;
  options.seed = *scenario.seed;
  const auto result = Run(scenario, options);
  if (!result.ok()) return {};
  const Verdict verdict = Judge(scenario, *result);
  // The limits of [expect] were chosen for the original design.
  const auto fails = [](const Violation& violation) {
    return !violation.waived &&
           Info(violation.result.rule).kind != RuleKind::kExpectation;
  };
  const auto violated = [](const reports::CheckResult& check) {
    return check.status == reports::CheckStatus::kViolated;
  };
  const WriteCost price = WriteCostOf(*result);
  const bool shows = Shows(*result, verdict);
  Trial trial{TrialFigures{
      .shows = shows && price.outage >= LeastOutage(run_.result, incident_),
      .passes = !shows && !verdict.inconclusive &&
                absl::c_none_of(verdict.violations, fails),
      .all_checks_hold = absl::c_none_of(verdict.checks, violated),
      .events = result->events,
      .operations = result->metrics.operations.ok,
      .price = price}};
  for (const LedgerEntry& entry : result->ledger.entries()) {
    if (entry.fired) trial.fired.insert(entry.fault.id);
  }
  for (const LogEntry& entry : result->log.entries()) {
    if (trial.passes) trial.log.insert(entry.pattern);
  }
  return trial;
}

std::optional<std::set<std::string>> Experiments::PassingLog() const {
  std::optional<std::set<std::string>> log;
  for (const auto& [hash, trial] : known_) {
    if (!trial.passes) continue;
    if (!log) log.emplace();
    log->insert(trial.log.begin(), trial.log.end());
  }
  return log;
}

std::optional<Trial> Experiments::Try(const Scenario& variant,
                                      const std::vector<std::string>& settings,
                                      bool seeks_faults) {
  const std::string text = DumpScenario(variant);
  const ParseResult parsed =
      ParseScenario(text, "experiment", {.settings = settings});
  if (!parsed.ok()) return Trial{};
  const std::uint64_t hash = Hash64(DumpScenario(*parsed.scenario));
  if (!settings.empty() && hash == Hash64(text)) return Trial{};
  if (const auto known = known_.find(hash); known != known_.end()) {
    return known->second;
  }
  const bool affordable = events_ + run_.result.events <= options_.events ||
                          (seeks_faults && runs_ < options_.min_fault_runs);
  if (runs_ >= options_.runs || !affordable) return std::nullopt;
  const auto run = [&] { return EncodeTrial(RunOne(*parsed.scenario)); };
  const std::optional<std::string> bytes =
      options_.isolate ? options_.isolate(run) : run();
  const Trial trial = bytes ? DecodeTrial(*bytes)
                            : Trial{TrialFigures{.events = run_.result.events}};
  ++runs_;
  events_ += trial.events;
  return known_[hash] = trial;
}

}  // namespace wringer::sim
