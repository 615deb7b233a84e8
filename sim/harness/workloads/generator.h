// Chooses the operations of a workload, and the registers that they use.
//
// A lost write must stay visible until the final reads, so there are three
// kinds of registers:
//
//   contended  the keys of workload.keys
//   kept       written once or twice, and then left alone: every fourth put of
//              the load goes to such a key. The second write shows a rollback
//   fresh      a copy of the key space, which takes all puts after the load
#ifndef WR_SIM_HARNESS_WORKLOADS_GENERATOR_H_
#define WR_SIM_HARNESS_WORKLOADS_GENERATOR_H_

#include <cstdint>
#include <vector>

#include "engine/base/random.h"
#include "reports/history/history.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim {

// The operations on one data type.
struct MixEntry {
  reports::DataType type = reports::DataType::kRegister;
  std::vector<ScriptKind> kinds;  // equally likely; repeat one to favor it
  std::uint32_t weight = 1;
};

struct Operation {
  reports::DataType type = reports::DataType::kRegister;
  ScriptKind kind = ScriptKind::kGet;
  // Set if it comes from workload.script, which then also gives its key.
  const ScriptedOp* scripted = nullptr;
};

struct RegisterKey {
  enum class Kind : std::uint8_t { kContended, kKept, kFresh };
  Kind kind = Kind::kContended;
  std::uint64_t number = 0;  // among the keys of this kind
};

// The clients of a run share one generator. Nothing here yields.
class OperationGenerator {
 public:
  static constexpr std::uint64_t kKeptKeyInterval = 4;

  // REQUIRES: some entry of `mix` has a weight, and `keys` > 0.
  OperationGenerator(std::vector<MixEntry> mix, std::uint64_t keys);

  Operation Next(RandomStream* random) const;
  // The key for a get, put or compare-and-set.
  RegisterKey NextRegister(ScriptKind kind, bool after_load,
                           RandomStream* random);

 private:
  const std::vector<MixEntry> mix_;
  const std::uint64_t key_count_;
  std::uint64_t total_weight_ = 0;
  std::uint64_t put_count_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_GENERATOR_H_
