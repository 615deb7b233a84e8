// The results of the assertions that the system under test makes.
#ifndef WR_SIM_HARNESS_INVARIANT_H_
#define WR_SIM_HARNESS_INVARIANT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/types.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {

// The event names of the trace lines (env::Component::kNode) in which such a
// system logs a text, or names its state.
inline constexpr char kLogTraceEvent[] = "node.log";
inline constexpr char kStateTraceEvent[] = "node.state";

struct Invariant {
  Rule rule;  // one of the kind RuleKind::kInvariant
  std::string name;
  std::uint64_t times_held = 0;  // how often its condition was true

  struct Failure {
    Nanos at = 0;   // counts from the start of the load
    NodeId node{};  // kNoNode: the system as a whole
    std::string detail{};
    // Set for built-in checks, which the user did not write: the failure, as in
    // "message storm". Reports show it instead of `name`.
    std::string title{};
  };
  std::optional<Failure> failure{};  // the first one
  Nanos last_checked = 0;            // counts from the start of the load
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_INVARIANT_H_
