// What scenario files need to know about a system under test: its keys, their
// defaults and their checks. sim/harness/system/system.h has the rest.
#ifndef WR_SIM_SCENARIO_SYSTEM_SCHEMA_H_
#define WR_SIM_SCENARIO_SYSTEM_SCHEMA_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/settings/diagnostics_by_path.h"
#include "engine/settings/schema.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// What the judge and the reports must know of a system in one scenario.
struct SystemTraits {
  // The simulator sees inside the nodes: their logs, their stores, and which of
  // them the system needs. Otherwise it sees only what they report.
  bool white_box = false;
  bool has_log = false;          // writes have positions in a replicated log
  bool has_leader = false;       // without a leader, nothing is served
  bool sharded = false;          // several groups divide the keys
  bool has_single_copy = false;  // no key has replicas that could differ
  bool uses_config_service = false;
  bool sheds_load = false;  // it refuses the requests that it has no time for
  bool syncs_before_ack = true;
  // Otherwise a power loss may leave files that a node must refuse.
  bool syncs_its_store = true;
  // How long a node waits for a response from another, and the key that says
  // so.
  Nanos node_timeout = 0;
  Slice node_timeout_key{};
};

struct SystemDescription {
  std::string title;           // the subject of a headline: "Raft"
  std::string summary;         // "raft, WAL group commit (2 ms)"
  std::string design_class{};  // the names of its guarantees; may be empty
  std::string model{};  // groups the runs of a campaign; empty: System::name()
  std::string weakness{};  // appended to the reason of a waiver
};

// A check of a scenario across tables. It is skipped if one of the tables in
// `tables_read` has an error.
struct CrossCheck {
  void (*check)(const Scenario&, settings::DiagnosticsByPath*);
  std::vector<Slice> tables_read;
  // It also reads the faults. What it says about invalid ones is dropped.
  bool reads_valid_faults = false;
};

// Every SystemSchema is a System (sim/harness/system/system.h).
class SystemSchema {
 public:
  virtual ~SystemSchema() = default;

  // The value of the key `system` in its scenarios.
  virtual Slice name() const = 0;

  // The keys that its scenarios may have. The table describes a Scenario.
  virtual const settings::Table& table() const = 0;
  // Sets the values that `document` leaves open, where the table has no
  // default.
  virtual void SetDefaults(const settings::DocValue& document,
                           Scenario* scenario) const = 0;
  // Checks in addition to those of the world and the faults.
  virtual std::vector<CrossCheck> SystemChecks() const = 0;
  // The tables in which fuzzing may change settings; fuzz.vary names them.
  virtual std::vector<Slice> FuzzableKeys() const {
    return {"network", "disk", "clocks", "workload"};
  }

  virtual SystemTraits TraitsOf(const Scenario& scenario) const = 0;
  virtual SystemDescription DescriptionOf(const Scenario& scenario) const = 0;

  // True if its scenarios may have this key, such as "workload.script".
  bool HasKey(Slice path) const {
    return settings::FindField(table(), path) != nullptr;
  }
};

// Makes a system known to this process while the registration lives. A scenario
// without the key `system` belongs to the newest default. Not thread-safe.
class SystemRegistration {
 public:
  enum Selection : std::uint8_t { kByName, kDefault };
  // `system` must outlive this object.
  SystemRegistration(const SystemSchema* system, Selection use) noexcept;
  ~SystemRegistration();
  SystemRegistration(const SystemRegistration&) = delete;
  SystemRegistration& operator=(const SystemRegistration&) = delete;

  const SystemSchema* const system;
  const Selection selection;
};

// Null if there is no such system.
const SystemSchema* FindSchema(Slice name);
std::vector<Slice> SystemNames();
// REQUIRES: the program has linked or registered one.
const SystemSchema& DefaultSchema();
// REQUIRES: the scenario's system is registered; the parser checks that.
const SystemSchema& SchemaOf(const Scenario& scenario);

inline SystemTraits TraitsOf(const Scenario& scenario) {
  return SchemaOf(scenario).TraitsOf(scenario);
}

// The members of the config service; none if the system uses none.
std::vector<NodeId> ConfigNodesOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SYSTEM_SCHEMA_H_
