// Id series for operations that do not come from a workload client. These ids
// are higher than all ids of workload clients.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_SCRIPT_IDS_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_SCRIPT_IDS_H_

#include <cstdint>

#include "engine/base/types.h"

namespace wringer::sim {

inline constexpr std::uint64_t kPreloadIds = 1;
inline constexpr std::uint64_t kFinalReadIds = 2;
inline constexpr std::uint64_t kProbeIds = 3;
inline constexpr std::uint64_t kQueryIds = 4;
inline constexpr std::uint64_t kLastWriteIds = 5;

inline OpId ScriptOpId(std::uint64_t series, std::uint64_t number) {
  return OpId((series << 40) + number + 1);
}

// True for the writes that follow all checks, and that the history lacks.
inline bool IsProbe(OpId op) {
  return op.value() >> 40 == kProbeIds || op.value() >> 40 == kLastWriteIds;
}

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_SCRIPT_IDS_H_
