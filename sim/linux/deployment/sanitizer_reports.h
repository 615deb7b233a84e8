// Finds the reports of sanitizers and of Go's race detector in the output of a
// node. An exit code does not show them: a program may go on after a report, or
// be restarted.
#ifndef WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_
#define WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

struct SanitizerReport {
  Nanos at = 0;        // of its first line
  std::string what{};  // "AddressSanitizer reported heap-use-after-free"
  // The top functions of its first stack, the innermost first.
  std::vector<std::string> stack{};
};

// Returns SanitizerReport::what if the line is the first of a report.
std::optional<std::string> BeginsSanitizerReport(Slice line);

class SanitizerReader {
 public:
  // Call it with each line. Returns a report once its first stack has ended.
  std::optional<SanitizerReport> Add(Nanos at, Slice line);
  // Returns the report that has begun and was not returned yet, if any.
  std::optional<SanitizerReport> Flush();

 private:
  std::optional<SanitizerReport> open_;
  int lines_ = 0;  // of the open report
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_
