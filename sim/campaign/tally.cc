#include "sim/campaign/tally.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/rules/rules.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxUndecidedRuns = 3;

constexpr std::size_t kExamplesKept = 3;

// Each assertion is a property, so the rules that stand for all are left out.
NamedCounts PropertiesOf(const RunRecord& record) {
  NamedCounts all = record.assertions;
  for (const auto& check : record.checks) {
    const auto is_it = [&](Rule rule) { return Info(rule).id == check.first; };
    if (is_it(Rule::kAlways) || is_it(Rule::kSometimes) ||
        is_it(Rule::kInTheEnd) || is_it(Rule::kNoException)) {
      continue;
    }
    all.push_back(check);
  }
  return all;
}

std::uint64_t JudgedShareInPpm(const RunCoverage& coverage) {
  return coverage.judged * 1'000'000 / coverage.responses;
}

void KeepUndecidedRun(UndecidedRun run, std::vector<UndecidedRun>* runs) {
  runs->insert(std::upper_bound(runs->begin(), runs->end(), run),
               std::move(run));
  if (runs->size() > kMaxUndecidedRuns) runs->pop_back();
}

void AddSteps(const RunRecord& record, ScenarioTally* scenario) {
  for (const auto& [id, why] : record.missed_steps) {
    std::string& reason = scenario->steps[id].why_missed;
    if (reason.empty() || why < reason) reason = why;
  }
  for (const std::string& id : record.steps)
    ++scenario->steps[id].runs_happened;
}

void AddFunctions(const RunRecord& record, Tally* tally) {
  for (const ReachedFunctions& one : record.new_functions) {
    PackageTally& package = tally->programs[one.program][one.package];
    package.function_count =
        std::max(package.function_count, one.function_count);
    for (const std::uint32_t number : one.reached) {
      const auto [first, is_new] =
          package.first_seeds.try_emplace(number, record.seed);
      first->second = std::min(first->second, record.seed);
      tally->functions_reached += is_new;
    }
  }
}

}  // namespace

bool FailureExample::IsBetterThan(const FailureExample& other) const {
  return std::tie(other.severity, events, seed, scenario) <
         std::tie(severity, other.events, other.seed, other.scenario);
}

void FailureBucket::Add(const RunRecord& record) {
  ScenarioFailures run{.count = 1};
  run.examples = {{record.scenario, record.seed, record.severity, record.events,
                   record.digest, record.summary}};
  for (const Signature& other : record.also) run.also[other] = 1;
  Add(record.signature, record.scenario, run);
}

void FailureBucket::Add(const Signature& shared, const std::string& scenario,
                        const ScenarioFailures& runs) {
  const auto add_to = [&runs](auto* sum) {
    sum->count += runs.count;
    for (const auto& [other, times] : runs.also) sum->also[other] += times;
    std::ranges::copy(runs.examples, std::back_inserter(sum->examples));
    std::ranges::sort(sum->examples, &FailureExample::IsBetterThan);
    sum->examples.resize(std::min(sum->examples.size(), kExamplesKept));
  };
  signature = shared;
  add_to(this);
  add_to(&scenarios[scenario]);
}

void Tally::AddProperties(const RunRecord& record) {
  const auto count = [run = RunKey(record.seed, record.scenario)](
                         std::uint64_t* runs_with_result,
                         std::optional<RunKey>* first) {
    ++*runs_with_result;
    if (!*first || run < **first) *first = run;
  };
  // These include rules that the design never guarantees, which are no checks.
  for (const std::string& name : record.allowed)
    count(&properties[name].allowed, &properties[name].first_allowed);
  for (const auto& [name, tested] : PropertiesOf(record)) {
    if (absl::c_linear_search(record.allowed, name)) continue;
    PropertyTally& property = properties[name];
    if (!absl::c_linear_search(record.violated, name)) {
      if (tested > 0) count(&property.passed, &property.first_passed);
    } else if (record.verdict == RunVerdict::kKnownFailure) {
      count(&property.known, &property.first_known);
    } else {
      count(&property.failed, &property.first_failed);
    }
  }
}

void Tally::AddCoverage(const RunRecord& record) {
  for (const auto& [site, count] : record.sites) sites[site] += count;
  reached_sites_.AddRun(record.reached);
  AddFunctions(record, this);
  seeds_.push_back(record.seed);
  const auto reach = [&](const char* curve, const NamedCounts& items) {
    for (const auto& [item, count] : items) {
      if (count == 0) continue;
      std::uint64_t& seed =
          first_seeds_[curve].try_emplace(item, record.seed).first->second;
      seed = std::min(seed, record.seed);
    }
  };
  reach("properties tested", PropertiesOf(record));
  reach("coverage probes reached", record.marks);
  reach("fault sites covered", record.sites);
  if (record.verdict != RunVerdict::kFailed) return;
  reach("failures", {{FailureName(record.signature), 1}});
}

std::map<std::string, std::uint64_t> Tally::SiteCoverage() const {
  std::map<std::string, std::uint64_t> all = sites;
  for (const swarm::Site& site : reached_sites_.Merged())
    all.try_emplace(swarm::NameOf(site), 0);
  return all;
}

std::vector<CoverageCurve> Tally::CoverageOverTime() const {
  std::vector<std::uint64_t> seeds = seeds_;
  absl::c_sort(seeds);
  std::vector<CoverageCurve> curves;
  for (const auto& [name, items] : first_seeds_) {
    CoverageCurve& curve = curves.emplace_back();
    curve.name = name;
    for (const auto& [item, seed] : items) {
      curve.runs.push_back(
          std::uint64_t(absl::c_upper_bound(seeds, seed) - seeds.begin()));
    }
    absl::c_sort(curve.runs);
  }
  return curves;
}

bool Tally::Add(const RunRecord& record) {
  AddProperties(record);
  AddCoverage(record);
  ++runs;
  events += record.events;
  operations += record.operations;
  simulated_ns += record.simulated_ns;
  real_ns += record.real_ns;
  cpu_ns += record.cpu_ns;
  probe_cpu_ns += record.probe_cpu_ns;
  ScenarioTally& scenario = scenarios[record.scenario];
  ++scenario.runs;
  scenario.real_ns += record.real_ns;
  if (record.coverage.responses > 0) {
    CheckedResponseTally& model = judged[record.model];
    ++model.runs;
    model.share_ppm_sum += JudgedShareInPpm(record.coverage);
  }
  for (const auto& [kind, counts] : record.faults) faults[kind].Add(counts);
  for (const auto& [mark, count] : record.marks) {
    ++marks[mark];
    ++scenario.marks[mark];
  }
  AddSteps(record, &scenario);
  for (const auto& [mutant, count] : record.mutants) {
    if (count > 0) ++mutants[mutant];
    scenario.mutants[mutant] += count > 0 ? 1u : 0u;
  }
  for (const auto& [check, tested] : record.checks) {
    ++checks[check].runs;
    checks[check].tested += tested;
  }
  for (const auto& [waiver, count] : record.waivers) ++waivers[waiver];
  for (const std::string& caveat : record.caveats) ++caveats[caveat];
  switch (record.verdict) {
    case RunVerdict::kPassed:
      if (record.untested.empty()) {
        slow += record.slow && record.expected.empty();
        if (record.expected.empty()) return false;
        ++expected;
        ++scenario.expected;
        return false;
      }
      ++untested;
      if (++scenario.untested == 1 ||
          record.untested < scenario.untested_reason) {
        scenario.untested_reason = record.untested;
      }
      return false;
    case RunVerdict::kInconclusive:
      ++inconclusive;
      ++scenario.inconclusive;
      KeepUndecidedRun({record.scenario, record.seed, record.summary},
                       &undecided);
      return false;
    case RunVerdict::kKnownFailure:
      ++known;
      ++scenario.known;
      for (const std::string& file : record.known)
        ++scenario.known_by_file[file];
      return false;
    case RunVerdict::kFailed:
      break;
  }
  ++failed;
  ++scenario.failed;
  FailureBucket& bucket = buckets[FailureName(record.signature)];
  bucket.Add(record);
  return bucket.count == 1;
}

std::vector<std::string> Tally::NeverChecked() const {
  std::vector<std::string> result;
  for (const auto& [check, count] : checks) {
    const auto property = properties.find(check);
    if (property != properties.end() && property->second.allowed > 0) continue;
    if (count.tested == 0) result.push_back(check);
  }
  return result;
}

std::vector<std::string> Tally::UntestedScenarios() const {
  std::vector<std::string> result;
  for (const auto& [path, scenario] : scenarios) {
    if (scenario.untested > 0 && scenario.untested == scenario.runs) {
      result.push_back(path);
    }
  }
  return result;
}

std::vector<std::string> Tally::UnreachedMutants() const {
  std::vector<std::string> result;
  for (const auto& [path, scenario] : scenarios) {
    for (const auto& [mutant, reached] : scenario.mutants) {
      if (reached == 0) result.push_back(absl::StrCat(path, ": ", mutant));
    }
  }
  return result;
}

std::vector<std::string> Tally::FaultKindsWithoutEffect(
    std::uint64_t fired) const {
  std::vector<std::string> result;
  for (const auto& [kind, counts] : faults) {
    if (counts.effective == 0 && counts.idle() >= fired) result.push_back(kind);
  }
  return result;
}

}  // namespace wringer::sim
