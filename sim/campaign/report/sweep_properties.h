// The part of a sweep's reports that lists each rule and assertion with its
// results, and plots how coverage grew.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_

#include <string>

#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::sim {

// In all formats, failing properties come first, then those whose violations
// are known or permitted, then untested ones.
std::string PropertiesHtml(const SweepOutcome& outcome);
std::string PropertiesMarkdown(const SweepOutcome& outcome);
// Writes the members "properties" and "coverage_over_time".
void WriteProperties(const SweepOutcome& outcome, reports::JsonWriter* json);

// A section with one chart for each CoverageCurve.
std::string CoverageHtml(const Tally& tally);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_
