// The table [maelstrom] of a scenario: the program, and what is asked of it.
//
// The shrinker resets settings to their defaults. So those that say what runs
// and what is correct are optional, which it leaves alone.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_EXERCISE_H_
#define WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_EXERCISE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace wringer::sim::maelstrom {

enum class Workload : std::uint8_t {
  kEcho,
  kUniqueIds,
  kBroadcast,
  kGSet,
  kGCounter,
  kPnCounter,
  kKafka,
  kLinKv,
  kTxnRwRegister,
  kTxnListAppend,
};

enum class Topology : std::uint8_t {
  kGrid,
  kLine,
  kTotal,
  kTree2,
  kTree3,
  kTree4,
};

struct Exercise {
  std::string run;
  std::optional<std::vector<std::string>> environment;
  std::optional<std::vector<std::string>> folders;
  Workload workload = Workload::kEcho;
  std::optional<std::uint32_t> first_node;  // unset: 1
  Nanos gap = 200 * kMillisecond;  // the mean time between two requests
  Topology topology = Topology::kGrid;
  std::uint32_t max_txn_length = 4;
  std::uint32_t writes_per_key = 16;
  std::optional<std::string> consistency;
  std::optional<Nanos> recovery;

  std::optional<Ppm> availability;
  std::optional<std::uint32_t> messages_per_op;
  std::optional<std::uint32_t> service_writes;
  std::optional<Nanos> median_latency;
  std::optional<Nanos> max_latency;

  bool operator==(const Exercise&) const = default;
};

inline const Exercise& ExerciseOf(const Scenario& scenario) {
  return scenario.system_data.As<Exercise>();
}

inline bool IsSetWorkload(Workload workload) {
  return workload == Workload::kBroadcast || workload == Workload::kGSet;
}
inline bool IsCounterWorkload(Workload workload) {
  return workload == Workload::kGCounter || workload == Workload::kPnCounter;
}
inline bool HasReads(Workload workload) {
  return workload > Workload::kUniqueIds;
}
inline bool HasKeys(Workload workload) { return workload >= Workload::kKafka; }
inline bool HasTransactions(Workload workload) {
  return workload >= Workload::kTxnRwRegister;
}

// How long the nodes get to converge between the faults and the final requests.
inline Nanos RecoveryTimeOf(const Exercise& exercise) {
  const bool eventual =
      IsSetWorkload(exercise.workload) || IsCounterWorkload(exercise.workload);
  return exercise.recovery.value_or(eventual ? 10 * kSecond : 0);
}

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_EXERCISE_H_
