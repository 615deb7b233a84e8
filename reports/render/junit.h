// JUnit XML, which every CI server reads: one suite, with one case for each
// scenario.
#ifndef WR_REPORTS_RENDER_JUNIT_H_
#define WR_REPORTS_RENDER_JUNIT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "reports/history/slice.h"

namespace wringer::reports {

struct JUnitCase {
  std::string name;
  std::string class_name;  // "classname"
  std::int64_t real_ns = 0;
  // If the case failed: a one-line summary, the kind of failure, and the full
  // details. All are empty if it passed.
  std::string failure;
  std::string failure_type;
  std::string failure_text;
  std::string skip_reason;  // why there is no verdict; empty otherwise
  std::vector<std::pair<std::string, std::string>> properties;
};

struct JUnitSuite {
  std::string name;
  std::int64_t real_ns = 0;
  std::vector<std::pair<std::string, std::string>> properties;
  std::vector<JUnitCase> cases;
};

// Returns a whole document. Characters that XML forbids are written as "?",
// and bytes that are not UTF-8 as U+FFFD.
std::string JUnitXml(const JUnitSuite& suite);

}  // namespace wringer::reports

#endif  // WR_REPORTS_RENDER_JUNIT_H_
