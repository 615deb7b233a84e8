// The kinds of a check's findings as one text, for tests to compare.
#ifndef WR_TESTS_REPORTS_FINDING_KINDS_H_
#define WR_TESTS_REPORTS_FINDING_KINDS_H_

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "reports/check/check_result.h"

namespace wringer::reports {

// Sorted, each once: "G-single internal".
inline std::string KindsOf(const CheckResult& result) {
  std::vector<std::string> kinds;
  for (const Finding& finding : result.findings)
    kinds.emplace_back(FindingKindName(finding.kind));
  std::sort(kinds.begin(), kinds.end());
  kinds.erase(std::unique(kinds.begin(), kinds.end()), kinds.end());
  return absl::StrJoin(kinds, " ");
}

}  // namespace wringer::reports

#endif  // WR_TESTS_REPORTS_FINDING_KINDS_H_
