// The guarantees that a system may give up under some faults.
#ifndef WR_SIM_SCENARIO_RULES_GUARANTEES_H_
#define WR_SIM_SCENARIO_RULES_GUARANTEES_H_

#include <cstdint>
#include <string>

namespace wringer::sim {

// What may be violated, as bits.
enum Guarantee : std::uint8_t {
  kNothing = 0,
  kLin = 1,       // linearizability of reads that claim it
  kDur = 2,       // acknowledged writes
  kSessions = 4,  // the session guarantees of weak reads
  kConv = 8,      // convergence: replicas may stay different
};
// An acknowledged write may be lost, which violates these three properties.
inline constexpr std::uint8_t kLose = kLin | kDur | kSessions;

// Any design may violate these properties if nodes lose acknowledged state and
// cannot notice it:
// - A disk loses the synced end of a log. No checksum detects this, because it
//   looks like a write that a crash interrupted.
// - A whole group is restored from old disks. If this group runs the config
//   service, the service may appoint a primary that lacks acknowledged writes.
inline constexpr std::uint8_t kAllGuarantees = kLose | kConv;

// "linearizability, acknowledged writes"; "nothing".
std::string GuaranteeText(std::uint8_t guarantees);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_RULES_GUARANTEES_H_
