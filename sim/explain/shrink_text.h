// Describes a shrunk scenario for people: what is left of it, which times and
// values matter, and what could be removed. Used on the terminal and as the
// comment of the regression file.
#ifndef WR_SIM_EXPLAIN_SHRINK_TEXT_H_
#define WR_SIM_EXPLAIN_SHRINK_TEXT_H_

#include <cstdint>
#include <string>

#include "reports/render/style.h"
#include "sim/triage/shrink/ranges.h"
#include "sim/triage/shrink/shrinker.h"

namespace wringer::sim {

struct ShrinkReport {
  const ShrinkResult& shrunk;
  const Tolerance& tolerance;
  const TargetFailure& failure;
  const Trial& trial;  // of the shrunk run
  std::string summary;
  std::string path;  // the scenario that was shrunk
  std::uint64_t seed = 0;
  std::string what_happened;  // explanation of the finding; may be empty
  // Further violations that the shrunk run shows.
  std::vector<std::string> other_violations{};
};

// Lists the operations and faults by time, one per line, and then the settings
// that the failure needs.
std::string NeededStepsText(const ShrinkReport& story);
// Returns "Not needed: ..." if something could be removed, and then "Fails with
// N of M other seeds." if other seeds were tried.
std::string NotNeededText(const ShrinkReport& story);

// The regression file: a comment, the scenario in short form, and its
// expectation. If the scenario has mutants or expected this violation, the file
// expects it. Otherwise the file fails until the bug is fixed.
// `found_in` are the scenario files that have found the failure.
std::string RegressionToml(const ShrinkReport& story,
                           const std::vector<std::string>& found_in = {});
// Returns the scenario that RegressionToml writes.
Scenario RegressionScenario(const ShrinkReport& story);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_SHRINK_TEXT_H_
