// Unmodified programs as a system under test. A program that links this library
// knows `system = "programs"`.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/guest/deployment/host_record.h"
#include "sim/harness/black_box/black_box_system.h"
#include "sim/harness/black_box/world_swarm.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/programs/programs_run.h"
#include "sim/programs/spec/programs_checks.h"
#include "sim/programs/spec/programs_schema.h"
#include "sim/programs/spec/programs_spec.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// Real programs need more real time than our own database.
constexpr Nanos kWallLimit = 1200 * kSecond;

const guest::Audit& AuditOf(const RunResult& result) {
  return result.own.As<ProgramsResult>().audit;
}

class ProgramsSystem final : public BlackBoxSystem, public RunsOnHost {
 public:
  Slice name() const override { return "programs"; }
  const settings::Table& table() const override { return ProgramsTable(); }

  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override {
    BlackBoxSystem::SetDefaults(document, scenario);
    scenario->cluster.nodes = 1;
    for (const GuestSpec& guest : Programs(*scenario).guests) {
      for (const std::string& name : guest.nodes) {
        const NodeId node = ParseNodeName(name);
        if (!IsReplica(node)) continue;
        scenario->cluster.nodes =
            std::max(scenario->cluster.nodes, node.value());
      }
    }
    if (!Programs(*scenario).client &&
        !IsWritten(document, "workload.clients")) {
      scenario->workload.clients = 0;
    }
    if (!IsWritten(document, "run.limits.wall")) {
      scenario->run.limits.wall = kWallLimit;
    }
  }

  std::vector<CrossCheck> Checks() const override {
    std::vector<CrossCheck> checks = BlackBoxSystem::Checks();
    for (const CrossCheck& check : ProgramsChecks()) checks.push_back(check);
    return checks;
  }

  absl::StatusOr<RunResult> Run(const Scenario& scenario,
                                const RunOptions& options) const override {
    return RunPrograms(scenario, options);
  }

  SystemWords WordsFor(const Scenario& scenario) const override {
    const ProgramsSpec& spec = Programs(scenario);
    std::string summary = "unmodified programs";
    if (!spec.variant.empty())
      absl::StrAppend(&summary, ", variant ", spec.variant);
    if (spec.client && spec.client->protocol != "command") {
      absl::StrAppend(&summary, ", ", spec.client->protocol, " protocol");
    }
    return {scenario.cluster.nodes == 1 ? "The server" : "The cluster",
            summary};
  }

  std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario&, const RunResult& result) const override {
    return result.own.As<ProgramsResult>().remarks;
  }

  // Real programs need long to recover. So faults are drawn as for a longer
  // run, which leaves more time between them.
  Scenario DrawSwarm(const Scenario& base, std::uint64_t seed,
                     const SwarmChoice& choice) const override {
    Scenario longer = base;
    if (choice.adjust) choice.adjust(&longer);
    const Nanos length = longer.run.length;
    longer.run.length *= 3;
    Scenario drawn = DrawWorldSwarm(longer, seed, choice.beyond);
    drawn.run.length = length;
    std::erase_if(drawn.faults.timeline, [length](const FaultSpec& fault) {
      return fault.trigger.at >= length;
    });
    return drawn;
  }

  // Commands and configuration files name the nodes.
  bool RemoveNode(NodeId, Scenario*) const override { return false; }

  void RecordCalls(RunOptions* options) const override {
    options->own.As<ProgramsOptions>().audit = true;
  }
  CallComparison CompareCalls(const RunResult& first,
                              const RunResult& second) const override {
    return CompareAudits(AuditOf(first), AuditOf(second));
  }
  void KeepNodesIn(const std::string& folder,
                   RunOptions* options) const override {
    options->own.As<ProgramsOptions>().keep_in = folder;
  }
  void NoteHost(const RunResult& result, Scenario* capsule) const override {
    capsule->own.As<ProgramsSpec>().host = HostSpecOf(AuditOf(result));
  }
  std::vector<std::string> HostChanges(const Scenario& capsule) const override {
    const std::optional<HostSpec>& host = Programs(capsule).host;
    return host ? ChangesSince(*host) : std::vector<std::string>();
  }
};

const ProgramsSystem kPrograms;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_programs_system;
const SystemRegistration wringer_programs_system(&kPrograms,
                                                 SystemRegistration::kByName);

}  // namespace wringer::sim
