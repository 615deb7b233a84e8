#include "sim/harness/workloads/generator.h"

#include <utility>

namespace wringer::sim {

OperationGenerator::OperationGenerator(std::vector<MixEntry> mix,
                                       std::uint64_t keys)
    : mix_(std::move(mix)), key_count_(keys) {
  for (const MixEntry& entry : mix_) total_weight_ += entry.weight;
}

Operation OperationGenerator::Next(RandomStream* random) const {
  std::uint64_t left = random->Below(total_weight_);
  auto entry = mix_.begin();
  for (; left >= entry->weight; ++entry) left -= entry->weight;
  const std::vector<ScriptKind>& kinds = entry->kinds;
  return {entry->type,
          kinds[kinds.size() == 1 ? 0 : random->Below(kinds.size())]};
}

// Only a blind write destroys evidence. So after the load, half of the other
// calls still use the old keys.
RegisterKey OperationGenerator::NextRegister(ScriptKind kind, bool after_load,
                                             RandomStream* random) {
  using enum RegisterKey::Kind;
  const bool blind_write = kind == ScriptKind::kPut;
  const std::uint64_t number = random->Below(key_count_);
  if (after_load) {
    const bool fresh = blind_write || random->Below(2) == 0;
    return {fresh ? kFresh : kContended, number};
  }
  if (!blind_write) return {kContended, number};
  // The first two puts go to one key, so that even an early rollback shows.
  const std::uint64_t put = put_count_++;
  if (put < 2) return {kKept, 0};
  if (put % kKeptKeyInterval == 1)
    return {kKept, (put / kKeptKeyInterval + 1) * 2 / 3};
  return {kContended, number};
}

}  // namespace wringer::sim
