// A scenario: cluster, world, workload, faults and expectations of a run, as
// plain data. Together with the build and the seed, it determines the run.
//
// A default-constructed Scenario is a valid one: three nodes on a LAN, no
// faults. A scenario from ParseScenario (file/scenario_file.h) has passed all
// checks. If ParseOptions::run_cross_checks was false, each setting was checked
// only by itself.
#ifndef WR_SIM_SCENARIO_SCENARIO_H_
#define WR_SIM_SCENARIO_SCENARIO_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/run_context.h"
#include "engine/base/types.h"
#include "sim/scenario/cluster_spec.h"
#include "sim/scenario/expect_spec.h"
#include "sim/scenario/fault_spec.h"
#include "sim/scenario/source.h"
#include "sim/scenario/system_data.h"
#include "sim/scenario/workload_spec.h"
#include "sim/scenario/world_spec.h"

namespace wringer::sim {

inline constexpr std::uint32_t kScenarioFormat = 1;

// A run that exceeds a limit never passes. It is inconclusive unless it has
// already failed; but a sweep reports a run that exceeds `wall` as a hang.
struct RunLimits {
  std::uint64_t events = 50'000'000;
  Nanos wall = 120 * kSecond;  // real time, not simulated time
  bool operator==(const RunLimits&) const = default;
};

// Which nodes are healed when the load has ended.
enum class HealedCore : std::uint8_t {
  kAll,       // every node
  kSmallest,  // as few as the model needs; the others fail permanently
};

// How much of the recovery a run of a black box measures
// (sim/harness/runner.h).
enum class Ending : std::uint8_t { kFull, kShort };

struct RunSpec {
  // Simulated time during which clients and faults are active.
  Nanos length = 10 * kSecond;
  // How long to wait for recovery after the faults stop and the core is healed.
  // The run waits longer if the design needs that, or while the cluster makes
  // progress.
  Nanos settle = 5 * kSecond;
  HealedCore core = HealedCore::kAll;
  Ending ending = Ending::kFull;
  bool park_go_monitor = false;  // see sim/linux/kernel/go_monitor.h
  RunLimits limits;
  bool operator==(const RunSpec&) const = default;
};

// What `wringer fuzz` may do with the scenario. Other commands ignore it.
struct FuzzSpec {
  std::vector<std::string> vary;   // tables to vary even if they are written
  std::vector<FaultKind> exclude;  // kinds of fault not to generate
  bool operator==(const FuzzSpec&) const = default;
};

struct Scenario {
  // Not inline, because each of these functions compiles to kilobytes of code.
  Scenario();
  Scenario(const Scenario&);
  Scenario(Scenario&&) noexcept;
  Scenario& operator=(const Scenario&);
  Scenario& operator=(Scenario&&) noexcept;
  ~Scenario();

  std::uint32_t format = kScenarioFormat;
  // The name of the system under test; unset: the default of this program.
  std::optional<std::string> system;
  std::string name;
  std::string about;
  std::vector<std::string> tags;
  std::optional<std::uint64_t> seed;  // unset: a new seed for each run
  std::vector<Mutant> mutants;        // planted bugs to enable

  RunSpec run;
  ClusterSpec cluster;
  NetworkSpec network;
  DiskSpec disk;
  ClockSpec clocks;
  CpuSpec cpu;
  WorkloadSpec workload;
  FaultsSpec faults;
  ExpectSpec expect;
  std::optional<FuzzSpec> fuzz;
  std::optional<RegressionSpec> regression;
  std::optional<KnownFailuresSpec> known;
  std::optional<MatrixSpec> matrix;
  std::optional<CapsuleSpec> capsule;
  std::optional<HostSpec> host;
  SystemData system_data;  // the tables that the system adds
  ScenarioSource source;

  bool operator==(const Scenario&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_SCENARIO_H_
