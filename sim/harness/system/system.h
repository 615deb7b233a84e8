// The interface of a system under test. Scenario files, runs, verdicts,
// campaigns and reports reach a system through it. Our database is one system
// (sim/systems/kv), and a user's own C++ code is another (sim/systems/library).
//
// A system is stateless: all that belongs to one run is in its Deployment.
#ifndef WR_SIM_HARNESS_SYSTEM_SYSTEM_H_
#define WR_SIM_HARNESS_SYSTEM_SYSTEM_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/settings/diagnostics_by_path.h"
#include "engine/settings/schema.h"
#include "sim/harness/system/nemesis_facts.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {

struct DefaultFaults;  // sim/harness/system/default_faults.h
class FixedKeys;       // sim/harness/system/fixed_keys.h
class Deployment;      // sim/harness/deployment.h
struct Testbed;
struct RunOptions;  // sim/harness/run.h
struct RunResult;
class Explainer;        // sim/explain/explainer.h
class Inspector;        // sim/verdict/inspector.h
class RecorderFactory;  // sim/harness/record/recorders.h
namespace swarm {
struct Site;  // sim/harness/nemesis/sites.h
}

// The user's options for the swarm.
struct GenerationOptions {
  // Also more faults than the system must survive.
  bool beyond_tolerance = false;
  std::string feature{};  // one of System::features(); empty: any
  // If false, makes no probe run that depends on the seed. Only the triggers of
  // some faults then differ.
  bool makes_probe_runs = true;
  // For a black box: what the probes before this seed have reached. Null: no
  // fault waits for a site.
  const std::vector<swarm::Site>* sites = nullptr;
};

// One attempt to generate a run.
struct GeneratedScenario {
  Scenario scenario;  // with the generated faults only
  // A fixed key that does not fit the drawn values; empty if there is none.
  std::string conflicting_key{};
};

// A change of a scenario, as values of --set.
struct SettingsChange {
  std::vector<std::string> settings;
  std::string description;
};

class System : public SystemSchema {
 public:
  // Removes passwords, before the scenario is copied into results and reports.
  virtual void RemoveSecrets(Scenario*) const {}

  // ---- its runs ----
  // Creates the nodes and clients of one run, all still down. Equal scenarios
  // and seeds must give equal digests. Fails if this build or machine cannot
  // run the scenario. `testbed` outlives the result.
  virtual absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const = 0;

  // ---- its guarantees ----
  // What it may violate under faults of these kinds, as bits of Guarantee
  // (sim/scenario/rules/guarantees.h). [expect] overrides it.
  virtual std::uint8_t MayViolate(const Scenario&,
                                  const std::vector<FaultKind>&) const {
    return 0;
  }
  // Null for a black box.
  virtual const Inspector* inspector() const { return nullptr; }
  // Why one missing node stops its reads or its writes; ok() if it does not.
  virtual settings::InputError SinglePointOfFailure(const Scenario&,
                                                    bool /*reads*/) const {
    return {};
  }

  // ---- its reports ----
  virtual const RecorderFactory& recorders() const = 0;
  // Null for a black box.
  virtual const Explainer* explainer() const { return nullptr; }
  // Lines for the end of a verdict: a name and a text each.
  virtual std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario&, const RunResult&) const {
    return {};
  }
  // Other values that the scenario lists for its own options. Runs try them, to
  // find out which configuration a bug needs.
  virtual std::vector<SettingsChange> OtherOptionValues(const Scenario&) const {
    return {};
  }
  // Changes that may prevent a violation with this id, such as
  // "safety/lost-ack", the cheapest first. Runs try them.
  virtual std::vector<SettingsChange> SuggestedFixes(
      const Scenario&, Slice /*violation*/) const {
    return {};
  }

  // ---- its campaigns ----
  virtual NemesisFacts NemesisFactsOf(const Scenario& scenario) const = 0;
  // Those that generated faults may hit. Only a black box has services, and
  // probes that discover their sites (sim/harness/nemesis/sites.h).
  virtual std::vector<ServiceNodes> ServicesOf(const Scenario&) const {
    return {};
  }
  // True if the setting describes the world around the system or its load, and
  // not its design.
  virtual bool IsEnvironmentSetting(Slice /*path*/) const { return true; }
  // Draws the settings that are not `fixed`, and faults to add to the written
  // ones. A pure function. See GenerateRun (sim/campaign/sweep), which calls
  // it.
  virtual GeneratedScenario DrawSwarm(
      const FixedKeys& fixed, std::uint64_t seed,
      const GenerationOptions& choice) const = 0;
  // The kinds of faults that DrawSwarm generates for the system, and those that
  // it leaves out with these `fixed` keys. A pure function.
  virtual DefaultFaults DefaultFaultsOf(
      const FixedKeys& fixed, const GenerationOptions& choice) const = 0;
  // Moves triggers to points that a probe run of the generated scenario
  // reaches. Changes only the faults of the timeline from the index `first` on.
  virtual void RetargetFaults(std::size_t /*first*/, Scenario*) const {}
  virtual std::vector<std::string> features() const { return {}; }
  // False if no run of the scenario can reach this mark (coverage probe).
  virtual bool CanReachMark(const Scenario&, Slice /*mark*/) const {
    return false;
  }

  // ---- for the shrinker ----
  // The operations of a run as workload.script; empty if it takes no scripts.
  virtual std::vector<ScriptedOp> ScriptOf(const Scenario&,
                                           const RunResult&) const {
    return {};
  }
  // True if the setting at this path cannot change a run of the scenario.
  virtual bool IsUnusedSetting(const Scenario&, Slice /*path*/) const {
    return false;
  }
  // Adapts the system's tables after `node` has left cluster.nodes, and the
  // later nodes have moved up. Returns false if the node is needed.
  virtual bool RemoveNode(NodeId /*node*/, Scenario*) const { return true; }
  // Other parts that should make no difference to a bug: storage engines.
  virtual std::vector<std::pair<std::string, Scenario>> EquivalentVariants(
      const Scenario&) const {
    return {};
  }
};

// REQUIRES: the program has linked or registered one.
inline const System& DefaultSystem() {
  return static_cast<const System&>(DefaultSchema());
}
// REQUIRES: the scenario's system is registered; the parser checks that.
inline const System& SystemOf(const Scenario& scenario) {
  return static_cast<const System&>(SchemaOf(scenario));
}

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_SYSTEM_H_
