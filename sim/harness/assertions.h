// The assertions that a system under test makes about itself, and the one line
// syntax in which any guest program can report them.
#ifndef WR_SIM_HARNESS_ASSERTIONS_H_
#define WR_SIM_HARNESS_ASSERTIONS_H_

#include <map>
#include <optional>
#include <vector>

#include "engine/base/slice.h"
#include "sim/harness/invariant.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

struct Assertion {
  Rule rule;  // of the kind RuleKind::kInvariant
  bool holds = false;
  Slice name{};
  Slice detail{};
  Slice title{};  // see Invariant::Failure
};

// Finds "WRINGER always false NAME: DETAIL" anywhere in the line. "sometimes"
// and "true" are the other words, and the detail is optional. The result points
// into `line`.
std::optional<Assertion> FindAssertion(Slice line);

// No function yields or changes the digest.
class Assertions {
 public:
  // Both arguments must outlive this object.
  Assertions(const World* world, TraceHub* trace)
      : world_(*world), trace_(*trace) {}

  // Records one evaluation. The detail of the first failure is kept; a false
  // Rule::kSometimes is not a failure. `node` may be kNoNode.
  void Check(const Assertion& assertion, NodeId node);

  // Failed assertions come first, in order of time. Times count from
  // `load_began`, a time of the world.
  std::vector<Invariant> Results(Nanos load_began) const;

 private:
  const World& world_;
  TraceHub& trace_;
  std::map<Rule, StringMap<Invariant>> invariants_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_ASSERTIONS_H_
