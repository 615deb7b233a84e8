// The kinds of faults that fuzzing generates for a system, and why a scenario
// does not get some of them. The summary of a sweep names those, because a pass
// says nothing about them.
#ifndef WR_SIM_HARNESS_SYSTEM_DEFAULT_FAULTS_H_
#define WR_SIM_HARNESS_SYSTEM_DEFAULT_FAULTS_H_

#include <cstdint>
#include <map>
#include <optional>

#include "sim/scenario/fault_kind.h"

namespace wringer::sim {

enum class LeftOutReason : std::uint8_t {
  kExcluded,             // by fuzz.exclude
  kNodesProtected,       // by exclude_faults, on every server
  kRandomFaultsWritten,  // the scenario's [faults.random] lacks the kind
  kDiskAlreadyDamaged,   // by a written step
  kOneServer,
  kNotTolerated,        // by the design, and the scenario writes no guarantee
  kOnlyCopy,            // the fault may destroy the only copy of a write
  kLooksLikeTornWrite,  // recovery cannot tell, because the log is not synced
  kStickyIoErrors,      // a node would never recover from one
  kIoErrorsUnhandled,   // see NemesisFacts::handles_io_errors
  kNotDrawn,            // possible, but no run of the sweep had it
};

struct DefaultFaults {
  // Has every default kind. No reason: some seeds generate the kind.
  std::map<FaultKind, std::optional<LeftOutReason>> kinds;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_DEFAULT_FAULTS_H_
