// The interface of a system under test. Scenario files, runs, verdicts,
// campaigns and reports reach a system through it. Our database is one system
// (sim/kv), and a user's own C++ code is another (sim/library).
//
// A system is stateless: all that belongs to one run lives inside Run.
#ifndef WR_SIM_SYSTEM_SYSTEM_H_
#define WR_SIM_SYSTEM_SYSTEM_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/settings/diagnostics_by_path.h"
#include "engine/settings/schema.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct RunOptions;  // sim/run/run.h
struct RunResult;

// What the judge and the reports must know of a system in one scenario.
struct SystemTraits {
  // The simulator sees inside the nodes: their logs, their stores, and which of
  // them the system needs. Otherwise it sees only what they tell.
  bool transparent = false;
  bool has_log = false;     // writes have places in a replicated log
  bool has_leader = false;  // without a leader, nothing is served
  bool votes = false;       // a majority elects that leader
  bool shows_unacknowledged_writes = false;
  bool weak_quorums = false;  // a read may miss all copies of a write
};

struct SystemWords {
  std::string title;           // the subject of a headline: "Raft"
  std::string summary;         // "raft, wal group 2 ms"
  std::string design_class{};  // the names of its guarantees; may be empty
};

// A check of a scenario across tables. It is skipped if one of the tables in
// `reads` has an error.
struct CrossCheck {
  void (*check)(const Scenario&, settings::DiagnosticsByPath*);
  std::vector<Slice> reads;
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

  // ---- its runs ----
  // Makes one run from an empty world. Equal arguments must give equal digests.
  // Fails if the run cannot start; a failure of the system is in the result.
  virtual absl::StatusOr<RunResult> Run(const Scenario& scenario,
                                        const RunOptions& options) const = 0;

  // ---- its guarantees ----
  virtual SystemTraits TraitsOf(const Scenario& scenario) const = 0;
  // What it may violate under faults of these kinds, as bits of Guarantee
  // (sim/kv/design/expectation.h). [expect] overrides it.
  virtual std::uint8_t MayViolate(const Scenario&,
                                  const std::vector<FaultKind>&) const {
    return 0;
  }
  // Why one missing node stops its reads or its writes; ok() if it does not.
  virtual settings::InputError WhyOneStops(const Scenario&,
                                           bool /*reads*/) const {
    return {};
  }
  virtual SystemWords WordsFor(const Scenario& scenario) const = 0;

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

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEM_SYSTEM_H_
