// Tests whether a scenario still shows the failure that is being shrunk. The
// shrinker proposes scenarios; the prober runs and judges them.
#ifndef WR_SIM_TRIAGE_PROBER_H_
#define WR_SIM_TRIAGE_PROBER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// The result of one run of a proposal. Times are measured from the start of
// the scenario's clock.
struct ProbeResult {
  // The run failed with the wanted violation and fingerprint.
  bool same = false;
  // When the failure became visible; -1: at the end, or unknown.
  Nanos seen_at = -1;
  // Ids of the operations that prove the failure.
  std::vector<std::uint64_t> story;
  // The key of these operations, if they have one in common.
  std::uint64_t story_key = ~std::uint64_t{0};
};

class Prober {
 public:
  virtual ~Prober() = default;

  // Runs one scenario. Returns nullopt if the search should stop.
  virtual std::optional<ProbeResult> Look(const Scenario& scenario) = 0;
  // Returns the index of the first proposal that shows the failure, or nullopt
  // if none does or the search should stop. The proposals may be run in any
  // order.
  virtual std::optional<std::size_t> FirstFailing(
      const std::vector<Scenario>& proposals) = 0;
  // Whether each proposal shows the failure. After a stop, proposals that were
  // not tried count as not failing.
  virtual std::vector<bool> Failing(const std::vector<Scenario>& proposals) = 0;
  // True if the time budget is spent or the user stopped the search.
  virtual bool stopped() const = 0;
  virtual std::uint64_t runs() const = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_PROBER_H_
