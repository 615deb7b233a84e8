#include "sim/campaign/tally.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kUndecidedKept = 3;

constexpr std::size_t kExamplesKept = 3;

FailureKind KindOfOneRun(const RunRecord& record) {
  FailureKind kind;
  kind.violation = record.violation;
  kind.fingerprint = record.fingerprint;
  kind.rule = record.rule;
  kind.role = record.role;
  kind.phase = record.phase;
  kind.message = record.message;
  kind.circumstance = record.circumstance;
  kind.count = 1;
  kind.examples = {{record.scenario, record.seed, record.severity,
                    record.events, record.summary}};
  kind.scenario = record.scenario;
  kind.seed = record.seed;
  kind.digest = record.digest;
  kind.events = record.events;
  kind.summary = record.summary;
  for (const std::string& id : record.also) kind.also[id] = record.seed;
  for (const auto& [site, faults] : record.sites) {
    if (faults > 0) kind.sites[site] = 1;
  }
  return kind;
}

void AddFailure(const RunRecord& record, FailureKind* kind) {
  const FailureKind run = KindOfOneRun(record);
  kind->Merge(run);
  const auto place = std::find_if(
      kind->places.begin(), kind->places.end(),
      [&](const FailureKind& p) { return p.scenario == record.scenario; });
  (place == kind->places.end() ? kind->places.emplace_back() : *place)
      .Merge(run);
}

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

void Keep(UndecidedRun run, std::vector<UndecidedRun>* runs) {
  runs->insert(std::upper_bound(runs->begin(), runs->end(), run),
               std::move(run));
  if (runs->size() > kUndecidedKept) runs->pop_back();
}

void AddFunctions(const RunRecord& record, Tally* tally) {
  for (const ReachedFunctions& one : record.new_functions) {
    PackageTally& package = tally->programs[one.program][one.package];
    package.functions = std::max(package.functions, one.functions);
    for (const std::uint32_t number : one.reached) {
      const auto [first, is_new] =
          package.first_seeds.try_emplace(number, record.seed);
      first->second = std::min(first->second, record.seed);
      tally->functions_reached += is_new;
    }
  }
}

std::string NameOf(const std::string& violation,
                   const std::string& fingerprint) {
  const std::string what = violation.substr(violation.find('/') + 1);
  return fingerprint.empty() ? what : absl::StrCat(what, "-", fingerprint);
}

}  // namespace

std::string FailureKind::Name() const { return NameOf(violation, fingerprint); }

bool FailureExample::IsBetterThan(const FailureExample& other) const {
  return std::tie(other.severity, events, seed, scenario) <
         std::tie(severity, other.events, other.seed, other.scenario);
}

void FailureKind::Merge(const FailureKind& other) {
  const bool better =
      count == 0 || (!examples.empty() && !other.examples.empty() &&
                     other.examples[0].IsBetterThan(examples[0]));
  FailureKind rest = other;
  if (better) {
    std::swap(*this, rest);
    places = std::move(rest.places);
  }
  count += rest.count;
  for (const auto& [site, runs] : rest.sites) sites[site] += runs;
  for (const auto& [id, lowest] : rest.also) {
    std::uint64_t& known = also.try_emplace(id, lowest).first->second;
    known = std::min(known, lowest);
  }
  examples.insert(examples.end(), rest.examples.begin(), rest.examples.end());
  std::ranges::sort(examples, &FailureExample::IsBetterThan);
  if (examples.size() > kExamplesKept) examples.resize(kExamplesKept);
}

void Tally::AddProperties(const RunRecord& record) {
  // These include rules that the design never guarantees, which are no checks.
  for (const std::string& name : record.allowed) ++properties[name].allowed;
  for (const auto& [name, tested] : PropertiesOf(record)) {
    if (absl::c_linear_search(record.allowed, name)) continue;
    PropertyTally& property = properties[name];
    const bool violated = absl::c_linear_search(record.violated, name);
    if (tested == 0 && !violated) continue;
    ++(violated ? property.failed : property.passed);
    auto& first = violated ? property.first_failed : property.first_passed;
    const RunName run(record.seed, record.scenario);
    if (!first || run < *first) first = run;
  }
}

void Tally::AddCoverage(const RunRecord& record) {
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
  reach("failure buckets", {{NameOf(record.violation, record.fingerprint), 1}});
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
  ScenarioTally& scenario = scenarios[record.scenario];
  ++scenario.runs;
  scenario.real_ns += record.real_ns;
  if (record.coverage.answers > 0) {
    constexpr std::uint64_t kMillion = 1'000'000;
    JudgedTally& model = judged[record.model];
    ++model.runs;
    model.shares += record.coverage.judged * kMillion / record.coverage.answers;
  }
  for (const auto& [kind, counts] : record.faults) faults[kind].Add(counts);
  for (const auto& [mark, count] : record.marks) {
    ++marks[mark];
    ++scenario.marks[mark];
  }
  for (const auto& [site, count] : record.sites) sites[site] += count;
  AddFunctions(record, this);
  for (const auto& [id, why] : record.missed_steps) {
    MissedStep& step = scenario.missed_steps[id];
    if (++step.runs == 1 || why < step.reason) step.reason = why;
  }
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
        if (record.expected.empty()) return false;
        ++expected;
        ++scenario.expected;
        return false;
      }
      ++untested;
      if (++scenario.untested == 1 ||
          record.untested < scenario.untested_because) {
        scenario.untested_because = record.untested;
      }
      return false;
    case RunVerdict::kInconclusive:
      ++inconclusive;
      ++scenario.inconclusive;
      Keep({record.scenario, record.seed, record.summary}, &undecided);
      return false;
    case RunVerdict::kFailed:
      break;
  }
  ++failed;
  ++scenario.failed;
  FailureKind& kind = kinds[NameOf(record.violation, record.fingerprint)];
  AddFailure(record, &kind);
  return kind.count == 1;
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

std::vector<std::string> Tally::OnlyAllowed() const {
  std::vector<std::string> result;
  for (const auto& [name, property] : properties) {
    if (property.only_allowed()) result.push_back(name);
  }
  return result;
}

std::vector<std::string> Tally::Untested() const {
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

std::map<std::string, FailureKind> Tally::KindsWithRuns() const {
  std::map<std::string, FailureKind> result = kinds;
  for (auto& [name, kind] : result) {
    for (FailureKind& place : kind.places)
      place.scenario_runs = scenarios.at(place.scenario).runs;
  }
  return result;
}

std::vector<std::string> Tally::WithoutEffect(std::uint64_t fired) const {
  std::vector<std::string> result;
  for (const auto& [kind, counts] : faults) {
    if (counts.effective == 0 && counts.idle() >= fired) result.push_back(kind);
  }
  return result;
}

}  // namespace wringer::sim
