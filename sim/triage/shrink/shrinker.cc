#include "sim/triage/shrink/shrinker.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "reports/history/describe.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/materialise.h"
#include "sim/triage/shrink/edits.h"
#include "sim/triage/shrink/needed_faults.h"

namespace wringer::sim {
namespace {

constexpr int kMaxRounds = 4;

// The elements of `before` whose `name` no element of `after` has.
template <typename T>
std::vector<T> RemovedElements(std::vector<T> before,
                               const std::vector<T>& after,
                               std::string T::* name) {
  std::set<std::string> left;
  for (const T& one : after) left.insert(one.*name);
  std::erase_if(before, [&](const T& one) { return left.contains(one.*name); });
  return before;
}

Scenario WithMutants(const Scenario& scenario, const Subset& kept) {
  Scenario next = scenario;
  next.mutants.clear();
  for (const std::size_t i : kept) {
    next.mutants.push_back(scenario.mutants[i]);
  }
  return next;
}

// The shortened load may end before a fault does. Without `optional`, the
// result would be inconclusive once its bug is fixed.
void MakeTruncatedFaultsOptional(const Trial& trial, Scenario* scenario) {
  for (FaultSpec& fault : scenario->faults.timeline) {
    const auto fired = trial.fired_faults.find(fault.id);
    fault.optional |=
        fired != trial.fired_faults.end() && fault.duration &&
        !IsOperatorCommand(fault.kind) &&
        fired->second.at + fault.duration->high >= scenario->run.length;
  }
}

}  // namespace

ShrinkSize SizeOf(const Scenario& scenario) {
  return {.faults = scenario.faults.timeline.size(),
          .operations = scenario.workload.script.size(),
          .clients = scenario.workload.clients,
          .nodes = scenario.cluster.nodes,
          .length = scenario.run.length,
          .settings = ChangedSettings(scenario).size()};
}

std::optional<std::size_t> Shrinker::FindFirstAcceptable(
    const std::vector<Scenario>& proposals) {
  return runner_->FirstAccepted(proposals, [this](const Trial& trial) {
    return trial.can_replace_original && trial.events <= max_events_;
  });
}

// A run without faults serves more calls, so this pass has no limit on events.
void Shrinker::ShrinkFaults() {
  const std::optional<Trial> trial = runner_->RunVariant(best_);
  if (!trial) return;
  const std::set<std::string> needed =
      NeededFaults(best_, *trial, runner_,
                   [](const Trial& one) { return one.can_replace_original; });
  const auto is_gone = [&](const FaultSpec& fault) {
    return fault.kind != FaultKind::kHeal && !needed.contains(fault.id);
  };
  if (absl::c_any_of(best_.faults.timeline, is_gone))
    best_ = WithOnlyFaults(best_, *trial, needed);
  if (const auto now = runner_->RunVariant(best_))
    max_events_ = std::max(max_events_, now->events);
}

bool Shrinker::AdoptFirstFailing(std::vector<Scenario> proposals) {
  // Drop proposals that change nothing, such as edits of a parameter that this
  // kind of fault does not have.
  const std::string present = DumpScenario(best_);
  std::erase_if(proposals, [&](const Scenario& proposal) {
    return DumpScenario(proposal) == present;
  });
  if (proposals.empty() || runner_->stopped()) return false;
  const auto hit = FindFirstAcceptable(proposals);
  if (!hit) return false;
  best_ = proposals[*hit];
  return true;
}

template <typename Propose>
void Shrinker::AdoptWhileFailing(const Propose& propose) {
  while (AdoptFirstFailing(propose())) {
  }
}

void Shrinker::Minimise(std::size_t size,
                        Scenario (*edit)(const Scenario&, const Subset&)) {
  const Scenario start = best_;
  const bool scripted = !start.workload.script.empty();
  MinimiseBy(size, [&](const Subset& kept) -> std::optional<Scenario> {
    Scenario next = edit(start, kept);
    // Without a script, operations would be drawn at random again.
    if (scripted && next.workload.script.empty()) return std::nullopt;
    return next;
  });
}

// If `edit` returns nullopt for a subset, that subset counts as not failing.
template <typename Edit>
void Shrinker::MinimiseBy(std::size_t size, const Edit& edit) {
  MinimalSubset(
      size,
      [&](const std::vector<Subset>& subsets) -> std::optional<std::size_t> {
        std::vector<Scenario> proposals;
        std::vector<std::size_t> places;
        for (std::size_t i = 0; i < subsets.size(); ++i) {
          auto next = edit(subsets[i]);
          if (!next) continue;
          proposals.push_back(std::move(*next));
          places.push_back(i);
        }
        if (proposals.empty() || runner_->stopped()) return std::nullopt;
        const auto hit = FindFirstAcceptable(proposals);
        if (!hit) return std::nullopt;
        best_ = proposals[*hit];
        return places[*hit];
      });
}

template <typename Body, typename Measure>
void Shrinker::RunPass(const char* name, const Measure& measure,
                       const Body& body) {
  if (runner_->stopped()) return;
  PassReport report;
  report.name = name;
  report.before = measure(best_);
  const std::uint64_t runs = runner_->runs();
  body();
  report.after = measure(best_);
  report.runs = runner_->runs() - runs;
  if (listener_) listener_(report);
}

// Tries to keep only one of these sets of operations, in this order: the
// operations that prove the failure; all on the same key up to the failure; all
// on the same key; all up to the failure.
void Shrinker::KeepOnlyWitnessOperations() {
  const auto sight = runner_->RunVariant(best_);
  if (!sight || !sight->can_replace_original) return;
  const std::vector<ScriptedOp>& script = best_.workload.script;
  const Nanos end = sight->detected_in_load_at >= 0 ? sight->detected_in_load_at
                                                    : best_.run.length;
  const auto in_story = [&](const ScriptedOp& op) {
    return absl::c_linear_search(sight->witness_ops, op.id);
  };
  const auto on_key = [&](const ScriptedOp& op) {
    return op.key == sight->witness_key;
  };
  Subset story;
  Subset key_before;
  Subset key;
  Subset before;
  for (std::size_t i = 0; i < script.size(); ++i) {
    if (in_story(script[i])) story.push_back(i);
    if (on_key(script[i])) key.push_back(i);
    if (script[i].at <= end) before.push_back(i);
    if (on_key(script[i]) && script[i].at <= end) key_before.push_back(i);
  }
  std::vector<Scenario> proposals;
  for (const Subset* kept : {&story, &key_before, &key, &before}) {
    if (kept->empty() || kept->size() == script.size()) continue;
    proposals.push_back(WithOperations(best_, *kept));
  }
  AdoptFirstFailing(proposals);
}

// Reduces the number of clients if the operations are drawn at random. The
// operations of the remaining clients do not change.
void Shrinker::ShrinkDrawnClients() {
  AdoptWhileFailing([this] {
    std::vector<Scenario> proposals;
    const std::uint32_t clients = best_.workload.clients;
    for (const std::uint32_t fewer :
         {1u, clients / 4, clients / 2, clients - 1}) {
      if (fewer == 0 || fewer == clients) continue;
      WorkloadSpec& workload = proposals.emplace_back(best_).workload;
      workload.clients = fewer;
      if (workload.pinned_clients >= fewer) workload.pinned_clients = fewer - 1;
    }
    return proposals;
  });
}

void Shrinker::ShrinkOperations() {
  KeepOnlyWitnessOperations();
  Minimise(best_.workload.clients, WithClients);
  Minimise(best_.workload.script.size(), WithOperations);
  AdoptFirstFailing({Renumbered(best_)});
}

void Shrinker::ShrinkLength() {
  const auto with_length = [this](Nanos length) {
    Scenario next = best_;
    next.run.length = std::max<Nanos>(kMillisecond, length);
    return next;
  };
  const auto sight = runner_->RunVariant(best_);
  const Nanos last = LastScheduledTime(best_);
  std::vector<Scenario> proposals;
  std::set<Nanos> lengths;
  for (const Nanos more : {1, 10, 100, 500, 2000}) {
    lengths.insert(last + more * kMillisecond);
    if (sight && sight->detected_in_load_at >= 0) {
      lengths.insert(sight->detected_in_load_at + more * kMillisecond);
    }
  }
  for (const Nanos divisor : {8, 4, 2}) {
    lengths.insert(best_.run.length / divisor);
  }
  // A later operation may still be called, but only while the run waits anyway.
  Nanos last_call = 0;
  for (const auto& op : best_.workload.script)
    last_call = std::max(last_call, op.at);
  for (const Nanos length : lengths) {
    if (length > last_call && length < best_.run.length)
      proposals.push_back(with_length(length));
  }
  AdoptFirstFailing(proposals);
  if (options_.is_liveness_failure || options_.keeps.IsWritten("run.settle"))
    return;
  proposals.clear();
  for (const Nanos settle : {200, 500, 1000, 2000, 4000}) {
    if (settle * kMillisecond >= best_.run.settle) break;
    Scenario next = best_;
    next.run.settle = settle * kMillisecond;
    if (next.expect.converges) {
      next.expect.converges = std::min(*next.expect.converges, next.run.settle);
    }
    proposals.push_back(std::move(next));
  }
  AdoptFirstFailing(proposals);
}

void Shrinker::ShrinkNodes() {
  if (!SystemOf(best_).HasKey("cluster.nodes") || options_.keeps.has_file() ||
      options_.keeps.IsWritten("cluster.nodes"))
    return;
  AdoptWhileFailing([this] {
    std::vector<Scenario> proposals;
    for (std::uint32_t n = best_.cluster.nodes; n > 0; --n) {
      if (auto next = WithoutNode(best_, NodeId(n))) {
        proposals.push_back(std::move(*next));
      }
    }
    return proposals;
  });
}

std::vector<ChangedSetting> Shrinker::SettingsToReset() const {
  std::vector<ChangedSetting> changed = ChangedSettings(best_);
  // A written key, such as `defaults` or a profile, may decide unwritten ones.
  std::erase_if(changed, [this](const ChangedSetting& one) {
    return options_.keeps.IsWritten(one.path) ||
           (options_.keeps.has_file() &&
            !SystemOf(best_).IsEnvironmentSetting(one.path)) ||
           (one.path.starts_with("network.") &&
            options_.keeps.IsWritten("network.profile"));
  });
  return changed;
}

void Shrinker::ShrinkSettings() {
  std::vector<Scenario> bare;
  for (const bool final_reads : {false, true}) {
    Scenario next = best_;
    if (!options_.keeps.IsWritten("workload.preload"))
      next.workload.preload = false;
    if (!options_.keeps.IsWritten("workload.final_reads"))
      next.workload.final_reads = final_reads;
    if (next != best_) bare.push_back(std::move(next));
  }
  AdoptFirstFailing(bare);
  const std::vector<ChangedSetting> changed = SettingsToReset();
  const Scenario start = best_;
  MinimiseBy(changed.size(), [&](const Subset& kept) {
    std::vector<ChangedSetting> which;
    for (std::size_t i = 0; i < changed.size(); ++i) {
      if (!std::binary_search(kept.begin(), kept.end(), i)) {
        which.push_back(changed[i]);
      }
    }
    return WithDefaults(start, which);
  });
}

// Tries each fault without the step that heals it.
void Shrinker::DropHeals() {
  AdoptWhileFailing([this] {
    std::vector<Scenario> proposals;
    for (std::size_t i = 0; i < best_.faults.timeline.size(); ++i) {
      if (best_.faults.timeline[i].kind != FaultKind::kHeal) continue;
      std::vector<FaultSpec>& steps =
          proposals.emplace_back(best_).faults.timeline;
      steps.erase(steps.begin() + std::ptrdiff_t(i));
    }
    return proposals;
  });
}

void Shrinker::WeakenFaults() {
  DropHeals();
  const std::vector<FaultSpec> apart = best_.faults.timeline;
  AdoptWhileFailing([this] { return MergedFaults(best_); });
  const auto gone =
      RemovedElements(apart, best_.faults.timeline, &FaultSpec::id);
  merged_faults_.insert(merged_faults_.end(), gone.begin(), gone.end());
  for (std::size_t i = 0; i < best_.faults.timeline.size(); ++i) {
    for (int step = 0; step < 24; ++step) {
      if (!AdoptFirstFailing(WeakerFaults(best_, i))) break;
    }
  }
}

void Shrinker::SimplifyOperations() {
  Scenario plain = best_;
  for (ScriptedOp& op : plain.workload.script) {
    op.value = ScriptedOp{}.value;
  }
  if (plain != best_) AdoptFirstFailing({plain});
  Scenario one_key = best_;
  for (ScriptedOp& op : one_key.workload.script) op.key = 0;
  AdoptFirstFailing({Renumbered(one_key), Renumbered(best_)});
  for (std::size_t i = 0; i < best_.workload.script.size(); ++i) {
    AdoptFirstFailing(SimplerOperations(best_, i));
  }
}

void Shrinker::MergeClients() {
  AdoptWhileFailing([this] {
    std::vector<Scenario> proposals;
    for (std::uint32_t from = best_.workload.clients; from > 1; --from) {
      for (std::uint32_t to = 1; to < from; ++to) {
        proposals.push_back(Renumbered(WithClientMerged(best_, from, to)));
      }
    }
    return proposals;
  });
}

// Removes idle time between scheduled events.
void Shrinker::RemoveIdleTime() {
  std::size_t i = 0;
  while (i < ScheduledTimesOf(best_).size() && !runner_->stopped()) {
    const std::vector<Nanos> moments = ScheduledTimesOf(best_);
    const Nanos before = i == 0 ? 0 : moments[i - 1];
    const Nanos gap = moments[i] - before;
    std::vector<Scenario> proposals;
    for (const Nanos sixteenths : {16, 15, 12, 8}) {
      const Nanos by = gap / 16 * sixteenths;
      if (by >= kMillisecond) {
        proposals.push_back(WithTimesShiftedEarlier(best_, moments[i], by));
      }
    }
    // After a success, try to shorten the same gap further.
    if (!AdoptFirstFailing(proposals)) ++i;
  }
}

// Rounds times to 100 ms, 10 ms, 1 ms or 0.1 ms, so that they are easy to read.
void Shrinker::RoundTimes() {
  constexpr Nanos kGrains[] = {100 * kMillisecond, 10 * kMillisecond,
                               kMillisecond, 100 * kMicrosecond};
  const auto coarser = [&](Nanos from, const auto& propose) {
    std::vector<Scenario> proposals;
    for (const Nanos grain : kGrains) {
      if (from % grain == 0) break;
      proposals.push_back(propose(from / grain * grain));
      if (grain > from) continue;  // rounding up would change too much
      proposals.push_back(propose((from / grain + 1) * grain));
    }
    AdoptFirstFailing(proposals);
  };
  for (std::size_t i = 0; i < ScheduledTimesOf(best_).size(); ++i) {
    const Nanos from = ScheduledTimesOf(best_)[i];
    coarser(from, [&](Nanos to) { return WithTimeMoved(best_, from, to); });
  }
  for (std::size_t i = 0; i < best_.faults.timeline.size(); ++i) {
    const auto length = best_.faults.timeline[i].duration;
    if (!length) continue;
    coarser(length->high, [&](Nanos to) {
      Scenario next = best_;
      next.faults.timeline[i].duration = NanosRange{to, to};
      return next;
    });
  }
  coarser(best_.run.length, [&](Nanos to) {
    Scenario next = best_;
    next.run.length = to;
    return next;
  });
}

void Shrinker::TrySmallSeeds() {
  std::vector<Scenario> proposals;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    if (best_.seed && *best_.seed <= seed) break;
    Scenario next = best_;
    next.seed = seed;
    proposals.push_back(std::move(next));
  }
  AdoptFirstFailing(proposals);
}

void Shrinker::RunRound() {
  const auto faults = [](const Scenario& s) {
    return absl::StrCat(s.faults.timeline.size());
  };
  const auto operations = [](const Scenario& s) {
    return absl::StrCat(s.workload.script.size());
  };
  const auto clients = [](const Scenario& s) {
    return absl::StrCat(s.workload.clients);
  };
  const auto nodes = [](const Scenario& s) {
    return absl::StrCat(s.cluster.nodes);
  };
  const auto settings = [](const Scenario& s) {
    return absl::StrCat(ChangedSettings(s).size());
  };
  const auto length = [](const Scenario& s) {
    return reports::DurationText(s.run.length);
  };
  RunPass("faults", faults, [this] {
    ShrinkFaults();
    if (best_.mutants.size() > 1 && !options_.keeps.IsWritten("mutants"))
      Minimise(best_.mutants.size(), WithMutants);
  });
  if (options_.faults_only) {
    return RunPass("faults", faults, [this] { WeakenFaults(); });
  }
  if (best_.workload.script.empty()) {
    RunPass("clients", clients, [this] { ShrinkDrawnClients(); });
  } else {
    RunPass("operations", operations, [this] { ShrinkOperations(); });
  }
  RunPass("length", length, [this] { ShrinkLength(); });
  RunPass("nodes", nodes, [this] { ShrinkNodes(); });
  RunPass("settings", settings, [this] { ShrinkSettings(); });
  RunPass("faults", faults, [this] { WeakenFaults(); });
  RunPass("clients", clients, [this] {
    SimplifyOperations();
    MergeClients();
  });
  RunPass("length", length, [this] {
    RemoveIdleTime();
    ShrinkLength();
    RoundTimes();
    TrySmallSeeds();
  });
}

ShrinkResult Shrinker::Run(const Scenario& scenario) {
  ShrinkResult result;
  // Start from the scenario as it will be read from its file.
  best_ = ParseScenario(DumpScenario(scenario), "start")
              .scenario.value_or(scenario);
  result.scenario = best_;
  result.before = SizeOf(scenario);
  const auto first = runner_->RunVariant(best_);
  if (!first || !first->can_replace_original) return result;
  result.reproduced = true;
  max_events_ = 2 * first->events;
  if (!options_.keeps.has_file())
    AdoptFirstFailing({WithoutUnusedOptions(best_)});
  const std::vector<ChangedSetting> settings = ChangedSettings(best_);
  for (int round = 0; round < kMaxRounds && !runner_->stopped(); ++round) {
    const Scenario before = best_;
    RunRound();
    result.complete = best_ == before && !runner_->stopped();
    if (result.complete) break;
  }
  if (const auto last = runner_->RunVariant(best_))
    MakeTruncatedFaultsOptional(*last, &best_);
  result.scenario = best_;
  result.after = SizeOf(best_);
  result.runs = runner_->runs();
  result.faults_dropped = RemovedElements(
      scenario.faults.timeline, best_.faults.timeline, &FaultSpec::id);
  result.faults_dropped =
      RemovedElements(result.faults_dropped, merged_faults_, &FaultSpec::id);
  result.settings_dropped =
      RemovedElements(settings, ChangedSettings(best_), &ChangedSetting::path);
  for (const Mutant mutant : scenario.mutants) {
    if (absl::c_linear_search(best_.mutants, mutant)) continue;
    result.mutants_dropped.emplace_back(Info(mutant).name);
  }
  return result;
}

ShrinkResult Shrinker::RunFirstFailing(const std::vector<Scenario>& scenarios) {
  ShrinkResult result;
  for (std::size_t i = 0; i < scenarios.size(); ++i) {
    result = Run(scenarios[i]);
    result.candidate_index = i;
    if (result.reproduced || runner_->stopped()) break;
  }
  return result;
}

std::vector<Scenario> ShrinkCandidatesOf(const Scenario& scenario,
                                         const RunResult& result,
                                         const TargetFailure& target) {
  Scenario plain = scenario;
  plain.capsule.reset();
  plain.host.reset();
  if (target.missed_limit()) return {WithPlannedFaults(plain, result.seed)};
  ExpectSpec& expect = plain.expect;
  expect.availability = {};
  expect.write_outage.reset();
  expect.read_outage.reset();
  expect.latency = {};
  expect.throughput = {};
  expect.lag = {};
  expect.marks.clear();
  return {Materialise(plain, result), WithPlannedFaults(plain, result.seed)};
}

ShrinkOptions ShrinkOptionsFor(const TargetFailure& target) {
  return {.is_liveness_failure = target.is_liveness_failure(),
          .faults_only = target.missed_limit()};
}

}  // namespace wringer::sim
