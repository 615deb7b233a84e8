// Chooses keys: uniform, in ascending order, or zipf with the probability of
// rank i proportional to i^-theta.
//
// Uses only integers, so that every machine draws the same keys. The zipf
// weights come from our own fixed-point base-2 logarithm and exponential (exact
// to about 2^-28). A draw is a binary search in a table of cumulative weights.
// The first key is the most frequent one.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_PICKER_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_PICKER_H_

#include <cstdint>
#include <vector>

#include "engine/base/random.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim {

// log2(n) in units of 2^-32, rounded down. REQUIRES: n > 0.
std::uint64_t Log2Fixed32(std::uint64_t n);
// 2^-x in units of 2^-62, for x in units of 2^-32.
std::uint64_t Exp2NegFixed62(std::uint64_t x);

class KeyPicker {
 public:
  // REQUIRES: spec.count > 0.
  explicit KeyPicker(const KeysSpec& spec);

  // Returns a key number in [0, count). `operation` numbers the operations of
  // all clients, starting at 0.
  std::uint64_t Pick(std::uint64_t operation, RandomDraw* draw) const;
  std::uint64_t count() const { return count_; }

 private:
  std::uint64_t count_;
  // The key numbers in the order of their names ("k10" sorts before "k9");
  // empty unless the keys ascend.
  std::vector<std::uint64_t> sorted_key_numbers_;
  // Zipf: cumulative weights, scaled so that the sum fits; empty if not zipf.
  std::vector<std::uint64_t> cumulative_weights_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_KEY_PICKER_H_
