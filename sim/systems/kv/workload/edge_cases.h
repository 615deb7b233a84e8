// The names of the workload's keys, and the keys and values at the limits of
// what the database accepts (workload.edge_cases, workload.max_value_size).
//
// Names depend only on the number of a key, and values only on the id of their
// operation. So a script that the shrinker writes has the same data.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_EDGE_CASES_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_EDGE_CASES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/types.h"
#include "engine/shard/placement.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim {

// "k17", or with `edge_cases` a key that is empty, binary, as long as
// `placement` allows, or a prefix of another one. No name has a '/', which
// marks the keys of transactions.
std::string NameOfKey(const WorkloadSpec& spec, shard::Placement placement,
                      std::uint64_t number);

// The name of key `number`, followed by `suffix`. The name is shortened if the
// result would be too long for any placement.
std::string NameWithSuffix(const WorkloadSpec& spec, std::uint64_t number,
                           Slice suffix);

// With `edge_cases`, makes one value in four empty, a single byte, or binary.
void ApplyValueEdgeCases(const WorkloadSpec& spec, OpId id, std::string* value);

// With `max_value_size`, returns the size of the value if the operation is one
// of the few that write a large one.
std::optional<std::size_t> LargeValueSize(const WorkloadSpec& spec,
                                          std::uint64_t seed, OpId id);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_EDGE_CASES_H_
