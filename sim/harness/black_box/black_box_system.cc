#include "sim/harness/black_box/black_box_system.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/nemesis/search.h"
#include "sim/harness/nemesis/swarm.h"
#include "sim/harness/record/recorders.h"
#include "sim/scenario/check/load_changes.h"
#include "sim/scenario/names.h"
#include "sim/scenario/random_kinds.h"
#include "sim/scenario/schema/schema.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

void RejectOperatorCommands(const Scenario& scenario,
                            DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = scenario.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultSpec& fault = timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    if (fault.kind == FaultKind::kConfig ||
        fault.kind == FaultKind::kMembership || IsShardFault(fault.kind)) {
      diagnostics->Error(
          path + ".do",
          absl::StrCat(NameOf(fault.kind), " requires the built-in database"),
          "use a generic fault, such as crash, partition or power-loss");
    }
    if (fault.trigger.kind == FaultTrigger::Kind::kMark) {
      diagnostics->Error(path + ".when",
                         "this mark requires the built-in database",
                         "name one of your own `sometimes` assertions");
    }
    const bool holds_thread =
        HoldsThread(fault.trigger) || StallsAtLogLine(fault);
    const bool needs_guests =
        StallsAtLogLine(fault) ||
        fault.trigger.kind == FaultTrigger::Kind::kFunction ||
        (InfoOf(fault.kind).needs_guests && fault.kind != FaultKind::kStall);
    if (needs_guests &&
        !SystemOf(scenario).NemesisFactsOf(scenario).has_guests) {
      diagnostics->Error(
          path,
          "symbols, signals and connections require an unmodified program",
          "use another trigger or kind of fault");
    } else if (fault.kind == FaultKind::kStall &&
               (!holds_thread ||
                fault.nodes != std::vector{Target::Of(Role::kTriggerNode)})) {
      diagnostics->Error(path,
                         "a stall applies only to the thread that triggers it",
                         "write when = { call = \"fsync\" }, node = \"same\"");
    }
  }
}

void CheckWorkload(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& workload = scenario.workload;
  if (workload.mix.total() == 0) {
    diagnostics->Error("workload.mix", "all operation weights are zero",
                       "set a positive weight, for example for put");
  }
  if (workload.pace.kind == PaceSpec::Kind::kOpen) {
    diagnostics->Error("workload.pace",
                       "these clients do not support an open-loop pace",
                       "use a closed pace: \"closed 50ms\"");
  }
  if (workload.pinned_clients > 0 &&
      workload.pinned_clients >= workload.clients &&
      !diagnostics->IsWritten("capsule")) {
    diagnostics->Error(
        "workload.pinned_clients",
        "the availability check requires at least one unpinned client",
        "raise workload.clients");
  }
  CheckLoadChanges(scenario, diagnostics);
}

void CheckToleratedLosses(const Scenario& scenario,
                          DiagnosticsByPath* diagnostics) {
  const auto& names = scenario.expect.tolerates_loss_of;
  if (!names || names->empty()) return;
  constexpr Slice kPath = "expect.tolerates_loss_of";
  if (scenario.workload.clients == 0 ||
      !SchemaOf(scenario).HasKey("workload.keys")) {
    diagnostics->Error(
        std::string(kPath),
        "this check requires clients that run Wringer's workload",
        "add such clients, or remove this key");
  }
  const std::vector<NodeId> servers = ReplicasOf(scenario);
  for (std::size_t i = 0; i < names->size(); ++i) {
    if (std::ranges::count(servers, ParseNodeName((*names)[i])) > 0) continue;
    diagnostics->Error(absl::StrCat(kPath, ".", i),
                       absl::StrCat("unknown node \"", (*names)[i], "\""),
                       "use one of " + NodeNames(servers));
  }
}

// Unlike our clients, a user's set-up and final checks do not retry.
void LimitPacketLossToLoad(bool may_add_fault, Scenario* s) {
  const Ppm loss = std::exchange(s->network.quality.loss, 0);
  if (loss == 0 || !may_add_fault || s->cluster.nodes < 2) return;
  FaultSpec fault;
  fault.id = "packet-loss";
  fault.kind = FaultKind::kLink;
  fault.duration = NanosRange{s->run.length, s->run.length};
  fault.link.from = fault.link.to = {Target::Of(Role::kAll)};
  fault.link.loss = loss;
  s->faults.timeline.push_back(std::move(fault));
}

}  // namespace

const Table& BlackBoxSystem::table() const { return BlackBoxTable(); }

void BlackBoxSystem::SetDefaults(const DocValue&, Scenario* scenario) const {
  scenario->system = std::string(name());
  scenario->cluster.config_service = ConfigServiceKind::kNone;
}

std::vector<CrossCheck> BlackBoxSystem::SystemChecks() const {
  return {{RejectOperatorCommands, {"faults"}},
          {CheckWorkload, {"workload"}},
          {CheckToleratedLosses, {"cluster", "workload", "expect"}}};
}

std::vector<Slice> BlackBoxSystem::FuzzableKeys() const {
  std::vector<Slice> keys = System::FuzzableKeys();
  keys.push_back("run");
  return keys;
}

// The times and limits of a run are the user's choice, even if unwritten.
bool BlackBoxSystem::IsEnvironmentSetting(Slice path) const {
  return !absl::StartsWith(path, "run.") || path == "run.ending" ||
         path == "run.park_go_monitor";
}

const RecorderFactory& BlackBoxSystem::recorders() const {
  static const RecorderFactory kOfTheWorld;
  return kOfTheWorld;
}

std::vector<ServiceNodes> BlackBoxSystem::ServicesOf(
    const Scenario& scenario) const {
  return {{.name = "", .nodes = ReplicasOf(scenario)}};
}

NemesisFacts BlackBoxSystem::NemesisFactsOf(const Scenario& scenario) const {
  return {.services = ServicesOf(scenario),
          .long_fault_duration = 2 * scenario.run.settle + 2 * kSecond};
}

std::vector<std::pair<std::string, std::string>> BlackBoxSystem::Remarks(
    const Scenario&, const RunResult& result) const {
  if (!IsStarved(result)) return {};
  return {{"starved", kStarvedText}};
}

std::vector<std::string> BlackBoxSystem::features() const {
  return swarm::SearchFeatures();
}

DefaultFaults BlackBoxSystem::DefaultFaultsOf(
    const FixedKeys& fixed, const GenerationOptions& choice) const {
  return swarm::KindsOfTimelines({.scenario = fixed.base(),
                                  .facts = NemesisFactsOf(fixed.base()),
                                  .sites = {},
                                  .beyond_tolerance = choice.beyond_tolerance});
}

GeneratedScenario BlackBoxSystem::DrawSwarm(
    const FixedKeys& fixed, std::uint64_t seed,
    const GenerationOptions& choice) const {
  Scenario s = DrawWorldSwarm(fixed, seed, choice.beyond_tolerance);
  const NemesisFacts facts = NemesisFactsOf(s);
  const bool draws_faults = !fixed.base().faults.random;
  if (draws_faults) {
    const std::vector<swarm::Site> none;
    auto timeline = swarm::DrawTimeline(
        {seed, s, facts, choice.sites != nullptr ? *choice.sites : none,
         choice.beyond_tolerance},
        choice.feature);
    if (!timeline) return {std::move(s), "system"};
    s.faults.timeline = *std::move(timeline);
    if (!facts.has_guests && !fixed.Has("network.duplicate"))
      AddLateDuplicates(seed, &s);
  }
  if (s.workload.clients == 0 && facts.has_guests &&
      !fixed.Has("network.loss")) {
    LimitPacketLossToLoad(draws_faults, &s);
  }
  FinishSwarm(seed, draws_faults, &s);
  fixed.Restore(&s);
  return {std::move(s)};
}

}  // namespace wringer::sim
