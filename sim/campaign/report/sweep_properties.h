// The part of a sweep's reports that lists each rule and assertion with its
// results, and plots how coverage grew.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_

#include <string>

#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::cli {

// In all formats, failing properties come first, and then untested ones.
std::string PropertiesHtml(const sim::SweepOutcome& outcome);
std::string PropertiesMarkdown(const sim::SweepOutcome& outcome);
// Writes the members "properties" and "coverage_over_time".
void WriteProperties(const sim::SweepOutcome& outcome,
                     reports::JsonWriter* json);

// A section with one chart for each sim::CoverageCurve.
std::string CoverageHtml(const sim::Tally& tally);

}  // namespace wringer::cli

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_PROPERTIES_H_
