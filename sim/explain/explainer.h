// What a system adds to the explanation of a run if the simulator sees inside
// its nodes. The defaults state only what was observed from outside.
#ifndef WR_SIM_EXPLAIN_EXPLAINER_H_
#define WR_SIM_EXPLAIN_EXPLAINER_H_

#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

class Explainer {
 public:
  virtual ~Explainer() = default;

  // Describes a result that the system's Inspector has added.
  virtual std::string Describe(const JudgedRun&, const RuleResult&) const {
    return "";
  }
  // Adds lines to the end of a verdict.
  virtual void AddRemarks(const JudgedRun&,
                          std::vector<reports::VerdictLine>*) const {}
};

// System::explainer(), or the default one.
const Explainer& ExplainerOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_EXPLAINER_H_
