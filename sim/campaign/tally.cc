#include "sim/campaign/tally.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kUndecidedKept = 3;

void AddToOne(const RunRecord& record, FailureKind* kind) {
  ++kind->count;
  for (const std::string& id : record.also) {
    std::uint64_t& seed = kind->also.try_emplace(id, record.seed).first->second;
    seed = std::min(seed, record.seed);
  }
  if (kind->count > 1 && record.events >= kind->events) return;
  kind->violation = record.violation;
  kind->fingerprint = record.fingerprint;
  kind->rule = record.rule;
  kind->role = record.role;
  kind->phase = record.phase;
  kind->scenario = record.scenario;
  kind->seed = record.seed;
  kind->digest = record.digest;
  kind->events = record.events;
  kind->summary = record.summary;
}

void AddFailure(const RunRecord& record, FailureKind* kind) {
  AddToOne(record, kind);
  const auto place = std::find_if(
      kind->places.begin(), kind->places.end(),
      [&](const FailureKind& p) { return p.scenario == record.scenario; });
  AddToOne(record, place == kind->places.end() ? &kind->places.emplace_back()
                                               : &*place);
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

bool Tally::Add(const RunRecord& record) {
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
  for (const std::string& id : record.unfired) ++scenario.unfired[id];
  for (const auto& [mutant, count] : record.mutants) {
    if (count > 0) ++mutants[mutant];
    scenario.mutants[mutant] += count > 0 ? 1u : 0u;
  }
  for (const auto& [check, tested] : record.checks) {
    ++checks[check].runs;
    checks[check].tested += tested;
  }
  for (const auto& [waiver, count] : record.waivers) ++waivers[waiver];
  switch (record.verdict) {
    case RunVerdict::kPassed:
      if (record.untested.empty()) return false;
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
    if (count.tested == 0) result.push_back(check);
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

std::vector<std::string> Tally::NeverFired() const {
  std::vector<std::string> result;
  for (const auto& [path, scenario] : scenarios) {
    for (const auto& [id, without] : scenario.unfired) {
      if (without == scenario.runs)
        result.push_back(absl::StrCat(path, ": ", id));
    }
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
