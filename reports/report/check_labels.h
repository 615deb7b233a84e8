// The labels of a check. A label that states what holds must never appear next
// to a violation, so each outcome has its own.
#ifndef WR_REPORTS_REPORT_CHECK_LABELS_H_
#define WR_REPORTS_REPORT_CHECK_LABELS_H_

#include <string>

#include "reports/check/check_result.h"

namespace wringer::reports {

struct CheckLabels {
  std::string property;       // neutral, for tables: "durability"
  std::string held_text;      // "no acknowledged write lost"
  std::string violated_text;  // "acknowledged writes lost"
};

CheckLabels CheckLabelsOf(const CheckResult& check);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_CHECK_LABELS_H_
