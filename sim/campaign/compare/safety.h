// The part of a comparison that shows which designs are safe: runs under the
// same generated faults, and saved runs for the violations.
#ifndef WR_SIM_CAMPAIGN_COMPARE_SAFETY_H_
#define WR_SIM_CAMPAIGN_COMPARE_SAFETY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "reports/compare/comparison.h"
#include "sim/campaign/compare/cells.h"

namespace wringer::sim {

// The guarantees in `expect`, as indexes into reports::Guarantees().
std::vector<std::size_t> WrittenGuarantees(const ExpectSpec& expect);

// The scenario of cells[design], with the faults that fuzzing generates for
// this seed. The designs take turns to draw them, and a fault that any design
// cannot have is left out for all. Outcomes are dropped from [expect].
Scenario FuzzedDesign(const std::vector<DesignCell>& cells, std::size_t design,
                      std::uint64_t seed);

bool HasViolationToSave(const reports::Comparison& comparison);

// Writes a scenario file into `directory` for each violated guarantee of each
// design, and for a defect in a fuzzed run. Sets
// ComparedCell::saved_violations. Returns kUnavailable if a file cannot be
// written.
absl::Status SaveViolations(const std::vector<DesignCell>& cells,
                            const std::string& directory,
                            reports::Comparison* comparison);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_COMPARE_SAFETY_H_
