#include "sim/campaign/compare/safety.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/explain/report/program.h"
#include "sim/scenario/rules/rules.h"
#include "sim/triage/files.h"

namespace wringer::sim {
namespace {

// A guarantee that [expect] can state.
struct StatableGuarantee {
  Rule rule;
  void (*state)(ExpectSpec*);
};

constexpr StatableGuarantee kStatableGuarantees[] = {
    {Rule::kLostAcks, [](ExpectSpec* e) { e->lost_acks = 0; }},
    {Rule::kLinearizable,
     [](ExpectSpec* e) { e->consistency = Consistency::kLinearizable; }},
    {Rule::kReadYourWrites,
     [](ExpectSpec* e) { e->sessions.read_your_writes = true; }},
    {Rule::kMonotonicReads,
     [](ExpectSpec* e) { e->sessions.monotonic_reads = true; }},
    {Rule::kMonotonicWrites,
     [](ExpectSpec* e) { e->sessions.monotonic_writes = true; }},
    {Rule::kWritesFollowReads,
     [](ExpectSpec* e) { e->sessions.writes_follow_reads = true; }},
    {Rule::kTransactions,
     [](ExpectSpec* e) { e->isolation = txn::Isolation::kSerializable; }},
};

Scenario WithAddedFaults(Scenario design, const std::vector<FaultSpec>& added,
                         std::uint64_t seed) {
  design.seed = seed;
  design.matrix.reset();
  design.expect = GuaranteesOnly(design.expect);
  design.source.generated = true;
  design.faults.timeline.insert(design.faults.timeline.end(), added.begin(),
                                added.end());
  return design;
}

std::vector<FaultSpec> FaultsForAllDesigns(const std::vector<DesignCell>& cells,
                                           std::uint64_t seed) {
  const Scenario& source = cells[seed % cells.size()].scenario;
  const ParseResult drawn =
      GenerateRun(source, seed, {.makes_probe_runs = false});
  if (!drawn.ok() || source.faults.random) return {};
  std::vector<FaultSpec> faults =
      WithRandomFaultsListed(*drawn.scenario).faults.timeline;
  faults.erase(faults.begin(),
               faults.begin() + std::ssize(source.faults.timeline));
  const auto fit_all = [&](const std::vector<FaultSpec>& added) {
    return absl::c_all_of(cells, [&](const DesignCell& cell) {
      return ParseScenario(
                 DumpScenario(WithAddedFaults(cell.scenario, added, seed)),
                 "fuzzed")
          .ok();
    });
  };
  if (fit_all(faults)) return faults;
  std::vector<FaultSpec> kept;
  for (const FaultSpec& fault : faults) {
    kept.push_back(fault);
    if (!fit_all(kept)) kept.pop_back();
  }
  return kept;
}

// The first run with such a violation, as a scenario that fails.
template <typename Shows>
std::optional<Scenario> FirstRunThat(const std::vector<DesignCell>& cells,
                                     std::size_t design,
                                     const reports::ComparedCell& cell,
                                     Shows shows) {
  std::optional<Scenario> scenario;
  if (const auto run = absl::c_find_if(cell.runs, shows);
      run != cell.runs.end()) {
    scenario = WithAddedFaults(cells[design].scenario, {}, run->seed);
  } else if (const auto fuzzed = absl::c_find_if(cell.fuzzed_runs, shows);
             fuzzed != cell.fuzzed_runs.end()) {
    scenario = FuzzedDesign(cells, design, fuzzed->seed);
  }
  if (!scenario) return scenario;
  scenario->expect.also.clear();
  SystemOf(*scenario).RemoveSecrets(&*scenario);
  return scenario;
}

}  // namespace

std::vector<std::size_t> WrittenGuarantees(const ExpectSpec& expect) {
  std::vector<std::size_t> written;
  for (const auto& [rule, state] : kStatableGuarantees) {
    ExpectSpec stated = expect;
    state(&stated);
    if (stated == expect)
      written.push_back(*reports::FindGuarantee(ShortName(rule)));
  }
  return written;
}

Scenario FuzzedDesign(const std::vector<DesignCell>& cells, std::size_t design,
                      std::uint64_t seed) {
  return WithAddedFaults(cells[design].scenario,
                         FaultsForAllDesigns(cells, seed), seed);
}

bool HasViolationToSave(const reports::Comparison& comparison) {
  return absl::c_any_of(
      comparison.cells, [](const reports::ComparedCell& cell) {
        return absl::c_any_of(
            cell.AllRuns(), [](const reports::ComparedRun* run) {
              return !run->defect.empty() ||
                     absl::c_linear_search(run->guarantees,
                                           reports::GuaranteeState::kViolated);
            });
      });
}

absl::Status SaveViolations(const std::vector<DesignCell>& cells,
                            const std::string& directory,
                            reports::Comparison* comparison) {
  for (std::size_t design = 0; design < cells.size(); ++design) {
    reports::ComparedCell& cell = comparison->cells[design];
    const auto save = [&](const Scenario& scenario, Slice id,
                          const char* title) {
      const std::string path =
          absl::StrCat(directory, "/", design + 1, "-", id, ".toml");
      cell.saved_violations.push_back({title, ReplayCommand(path)});
      return WriteFile(path, DumpDifferences(scenario));
    };
    const auto has_defect = [](const reports::ComparedRun& run) {
      return !run.defect.empty();
    };
    if (const auto run = FirstRunThat(cells, design, cell, has_defect))
      WR_RETURN_IF_ERROR(save(*run, "defect", "defect"));
    for (std::size_t i = 0; i < reports::kGuaranteeCount; ++i) {
      const reports::GuaranteeInfo& guarantee = reports::Guarantees()[i];
      std::optional<Scenario> run = FirstRunThat(
          cells, design, cell, [i](const reports::ComparedRun& one) {
            return one.guarantees[i] == reports::GuaranteeState::kViolated;
          });
      if (!run) continue;
      for (const auto& [rule, state] : kStatableGuarantees) {
        if (ShortName(rule) == guarantee.id) state(&run->expect);
      }
      WR_RETURN_IF_ERROR(save(*run, guarantee.id, guarantee.title));
    }
  }
  return absl::OkStatus();
}

}  // namespace wringer::sim
