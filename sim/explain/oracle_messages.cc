#include "sim/explain/oracle_messages.h"

#include "absl/strings/str_cat.h"
#include "engine/base/types.h"
#include "reports/report/format_numbers.h"

namespace wringer::sim {

std::string FindingText(const OracleViolation& finding) {
  if (finding.node == kNoNode) return finding.text;
  return absl::StrCat(NodeName(finding.node), " ", finding.text);
}

std::string TimestampedFindingText(const OracleViolation& finding) {
  return absl::StrCat(finding.at < 0
                          ? "before the load"
                          : "at " + reports::ShortDuration(finding.at),
                      ", ", FindingText(finding));
}

}  // namespace wringer::sim
