// Lists every state that a power loss may leave, up to a bound. (Choose in
// crash_choice.h draws one of them.)
//
// A state says which persist units survive. It must obey the disk profile's
// rules "x is durable before y": if y survives, x does too. If there are more
// states than the bound, or if the search would take too long, the result is a
// sample: all units survive; none survives; a single unit is lost; a prefix of
// the units survives; random states from Choose.
#ifndef WR_SIM_WORLD_DISK_CRASH_STATES_H_
#define WR_SIM_WORLD_DISK_CRASH_STATES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/world/disk/crash_choice.h"
#include "sim/world/disk/profile.h"

namespace wringer::sim {

// The bound used by faults that select a crash state by its number.
inline constexpr std::size_t kMaxCrashStates = 64;

struct CrashStates {
  // kept[s][i] is true if unit i survives in state s. All states differ; those
  // that lose fewer units come first.
  std::vector<std::vector<bool>> kept;
  bool sampled = false;  // true if there may be more states than these
};

// At most `bound` states; equal arguments give equal states. `key` seeds the
// random states. REQUIRES: `units` as PendingUnits returns them, bound > 0.
CrashStates LegalCrashStates(const DiskProfile& profile,
                             const std::vector<CrashUnit>& units,
                             std::size_t bound, std::uint64_t key);

void KeepUnits(const std::vector<bool>& kept, std::vector<CrashUnit>* units);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_CRASH_STATES_H_
