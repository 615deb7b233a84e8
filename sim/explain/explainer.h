// What a system adds to the explanation of a run if the simulator sees inside
// its nodes. The defaults state only what was observed from outside.
#ifndef WR_SIM_EXPLAIN_EXPLAINER_H_
#define WR_SIM_EXPLAIN_EXPLAINER_H_

#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

// The text of a Reason if neither a cause nor another symptom is known.
inline constexpr char kNoReason[] = "no response came in time";

// Why clients were not served.
struct Reason {
  std::string text;    // a phrase for a sentence: "group 2 had no leader"
  bool known = false;  // false: `text` describes only the symptom
};

// Fills in a phrase of FaultPhrases for `count` nodes, which `nodes` names.
// `many` is the form for several nodes. If it is null, "the disk of $0 was
// slow" becomes "the disk was slow on n1, n2".
std::string FaultPhrase(const char* one, const char* many, std::size_t count,
                        Slice nodes, Slice target);

class Explainer {
 public:
  virtual ~Explainer() = default;

  // By default: the faults that were active in `time`, and the usual error.
  // REQUIRES: `stream` is one of `streams`.
  virtual Reason WhyUnserved(const Scenario& scenario, const RunResult& result,
                             const Streams& streams,
                             const reports::ServedStream& stream,
                             const reports::Interval& time) const;
  // Describes a result that the system's Inspector has added.
  virtual std::string Describe(const JudgedRun&, const RuleResult&) const {
    return "";
  }
  // Adds lines to the end of a verdict.
  virtual void AddRemarks(const JudgedRun&,
                          std::vector<reports::VerdictLine>*) const {}
  // Background work that kept nodes busy, but that clients often do not notice.
  // Empty if there was none.
  virtual std::string HiddenWork(const RunResult&) const { return ""; }
};

// System::explainer(), or the default one.
const Explainer& ExplainerOf(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_EXPLAINER_H_
