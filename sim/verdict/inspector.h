// What a system adds to the judge if the simulator sees inside its nodes. The
// defaults describe a black box. All functions are pure.
#ifndef WR_SIM_VERDICT_INSPECTOR_H_
#define WR_SIM_VERDICT_INSPECTOR_H_

#include <cstdint>
#include <vector>

#include "reports/check/check_history.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

class Inspector {
 public:
  using Checks = std::vector<reports::CheckResult>;

  virtual ~Inspector() = default;

  // The bits of Guarantee that this effective fault waives in this run, besides
  // those of System::MayViolate.
  virtual std::uint8_t MayViolateAfter(const Scenario&, const RunResult&,
                                       const LedgerEntry&) const {
    return 0;
  }

  // Sets options->checks, and the options that describe the design. `allowed`
  // has the bits of Guarantee that the design may violate.
  virtual void ChooseChecks(const Scenario& scenario, const RunResult& result,
                            std::uint8_t allowed,
                            reports::CheckOptions* options) const;
  // Adds its own checks. `strict`: transactions must see the newest state.
  virtual void AddChecks(const Scenario&, const RunResult&, bool /*strict*/,
                         Checks*) const {}
  // Completes the check "lost-acks" with the losses that no client saw.
  virtual void AddLostWrites(const RunResult&, Checks*) const {}

  // Runs the checkers on the responses that no fault waives, and sets
  // `*coverage`. The first such fault began at `from`. By default, all
  // responses from that time on are waived.
  virtual Checks CheckUnwaived(const RunResult& result, Nanos from,
                               const reports::CheckOptions& options,
                               Coverage* coverage) const;

  // Called last: refines the findings and the coverage, and adds the results of
  // its own rules.
  virtual void CompleteVerdict(const Scenario&, const RunResult&,
                               Verdict*) const {}
};

// System::inspector(), or the default one.
const Inspector& InspectorOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_INSPECTOR_H_
