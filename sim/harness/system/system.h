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

namespace wringer::sim {

class FixedKeys;   // sim/harness/system/fixed_keys.h
class Deployment;  // sim/harness/deployment.h
struct Testbed;
struct RunOptions;  // sim/harness/run.h
struct RunResult;
class Explainer;  // sim/explain/explainer.h
class Inspector;  // sim/verdict/inspector.h
class Recorders;  // sim/harness/record/recorders.h

// What the judge and the reports must know of a system in one scenario.
struct SystemTraits {
  // The simulator sees inside the nodes: their logs, their stores, and which of
  // them the system needs. Otherwise it sees only what they report.
  bool transparent = false;
  bool has_log = false;     // writes have positions in a replicated log
  bool has_leader = false;  // without a leader, nothing is served
  bool sharded = false;     // several groups divide the keys
  bool one_copy = false;    // no key has replicas that could differ
  bool uses_config_service = false;
  bool sheds_load = false;  // under overload, goodput stays near capacity
  bool syncs_before_ack = true;
  // Otherwise a power loss may leave files that a node must refuse.
  bool syncs_its_store = true;
  // How long a node waits for a response from another, and the key that says
  // so.
  Nanos node_timeout = 0;
  Slice node_timeout_key{};
};

struct SystemWords {
  std::string title;           // the subject of a headline: "Raft"
  std::string summary;         // "raft, WAL group commit (2 ms)"
  std::string design_class{};  // the names of its guarantees; may be empty
  std::string model{};  // groups the runs of a campaign; empty: System::name()
  std::string weakness{};  // appended to the reason of a waiver
};

// The user's options for the swarm.
struct SwarmChoice {
  bool beyond = false;    // also more faults than the system must survive
  std::string feature{};  // one of System::features(); empty: any
  // If false, makes no probe run that depends on the seed. Only the triggers of
  // some faults then differ.
  bool probes = true;
  // If not null, gets the names of all sites at which the swarm may aim.
  std::set<std::string>* sites = nullptr;
};

// One attempt to generate a run.
struct SwarmDraw {
  Scenario scenario;  // with the generated faults only
  // A fixed key that does not fit the drawn values; empty if there is none.
  std::string conflict{};
};

// A change of a scenario, as values of --set.
struct Alternative {
  std::vector<std::string> settings;
  std::string text;
};

// A check of a scenario across tables. It is skipped if one of the tables in
// `reads` has an error.
struct CrossCheck {
  void (*check)(const Scenario&, settings::DiagnosticsByPath*);
  std::vector<Slice> reads;
  // It also reads the faults. What it says about invalid ones is dropped.
  bool reads_valid_faults = false;
};

class System {
 public:
  virtual ~System() = default;

  // The value of the key `system` in its scenarios.
  virtual Slice name() const = 0;

  // ---- its scenarios ----
  // The keys that they may have. The table describes a Scenario.
  virtual const settings::Table& table() const = 0;
  // Sets the values that `document` leaves open, where the table has no
  // default.
  virtual void SetDefaults(const settings::DocValue& document,
                           Scenario* scenario) const = 0;
  // Checks in addition to those of the world and the faults.
  virtual std::vector<CrossCheck> Checks() const = 0;
  // Removes passwords, before the scenario is copied into results and reports.
  virtual void RemoveSecrets(Scenario*) const {}

  // ---- its runs ----
  // Creates the nodes and clients of one run, all still down. Equal scenarios
  // and seeds must give equal digests. Fails if this build or machine cannot
  // run the scenario. `testbed` outlives the result.
  virtual absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const = 0;

  // ---- its guarantees ----
  virtual SystemTraits TraitsOf(const Scenario& scenario) const = 0;
  // What it may violate under faults of these kinds, as bits of Guarantee
  // (sim/verdict/rules/guarantees.h). [expect] overrides it.
  virtual std::uint8_t MayViolate(const Scenario&,
                                  const std::vector<FaultKind>&) const {
    return 0;
  }
  // Null for a black box.
  virtual const Inspector* inspector() const { return nullptr; }
  // Why one missing node stops its reads or its writes; ok() if it does not.
  virtual settings::InputError WhyOneStops(const Scenario&,
                                           bool /*reads*/) const {
    return {};
  }

  // ---- its reports ----
  virtual SystemWords WordsFor(const Scenario& scenario) const = 0;
  virtual const Recorders& recorders() const = 0;
  // Null for a black box.
  virtual const Explainer* explainer() const { return nullptr; }
  // Lines for the end of a verdict: a name and a text each.
  virtual std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario&, const RunResult&) const {
    return {};
  }
  // Other values that the scenario lists for its own options. Runs try them, to
  // find out which configuration a bug needs.
  virtual std::vector<Alternative> OtherOptionValues(const Scenario&) const {
    return {};
  }
  // Changes that may prevent a violation, the cheapest first. Runs try them.
  virtual std::vector<Alternative> Remedies(const Scenario&) const {
    return {};
  }

  // ---- its campaigns ----
  virtual NemesisFacts NemesisFactsOf(const Scenario& scenario) const = 0;
  // The tables in which DrawSwarm may change settings; fuzz.vary names them.
  virtual std::vector<Slice> FuzzableKeys() const {
    return {"network", "disk", "clocks", "workload"};
  }
  // True if the setting describes the world around the system or its load, and
  // not its design.
  virtual bool IsEnvironment(Slice /*path*/) const { return true; }
  // Draws the settings that are not `fixed`, and faults to add to the written
  // ones. A pure function. See GenerateRun (sim/campaign/sweep), which calls
  // it.
  virtual SwarmDraw DrawSwarm(const FixedKeys& fixed, std::uint64_t seed,
                              const SwarmChoice& choice) const = 0;
  // Moves triggers to points that a probe run of the generated scenario
  // reaches. Changes only the faults of the timeline from the index `first` on.
  virtual void AimFaults(std::size_t /*first*/, Scenario*) const {}
  virtual std::vector<std::string> features() const { return {}; }
  // False if no run of the scenario can reach this mark (coverage probe).
  virtual bool CanReach(const Scenario&, Slice /*mark*/) const { return false; }

  // ---- for the shrinker ----
  // The operations of a run as workload.script; empty if it takes no scripts.
  virtual std::vector<ScriptedOp> ScriptOf(const Scenario&,
                                           const RunResult&) const {
    return {};
  }
  // True if the setting at this path cannot change a run of the scenario.
  virtual bool IsUnused(const Scenario&, Slice /*path*/) const { return false; }
  // Adapts the system's tables after `node` has left cluster.nodes, and the
  // later nodes have moved up. Returns false if the node is needed.
  virtual bool RemoveNode(NodeId /*node*/, Scenario*) const { return true; }
  // Other parts that should make no difference to a bug: storage engines.
  virtual std::vector<std::pair<std::string, Scenario>> Variants(
      const Scenario&) const {
    return {};
  }

  // True if its scenarios may have this key, such as "workload.script".
  bool HasKey(Slice path) const {
    return settings::FindField(table(), path) != nullptr;
  }
};

// Makes a system known to this process while the registration lives. A scenario
// without the key `system` belongs to the newest default. Not thread-safe.
class SystemRegistration {
 public:
  enum Use : std::uint8_t { kByName, kDefault };
  // `system` must outlive this object.
  SystemRegistration(const System* system, Use use);
  ~SystemRegistration();
  SystemRegistration(const SystemRegistration&) = delete;
  SystemRegistration& operator=(const SystemRegistration&) = delete;

  const System* const system;
  const Use use;
};

// Null if there is no such system.
const System* FindSystem(Slice name);
std::vector<Slice> SystemNames();
// REQUIRES: the program has linked or registered one.
const System& DefaultSystem();
// REQUIRES: the scenario's system is registered; the parser checks that.
const System& SystemOf(const Scenario& scenario);

inline SystemTraits TraitsOf(const Scenario& scenario) {
  return SystemOf(scenario).TraitsOf(scenario);
}

// The members of the config service; none if the system uses none.
std::vector<NodeId> ConfigNodesOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_SYSTEM_H_
