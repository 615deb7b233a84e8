// Finds the reports of sanitizers and of Go's race detector in whatever a node
// writes. An exit code does not show them: a program may go on after a report,
// or be restarted.
#ifndef WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_
#define WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/linux/tracer/own_frames.h"

namespace wringer::sim {

struct SanitizerReport {
  Nanos at = 0;        // of its first line
  std::string what{};  // "AddressSanitizer reported heap-use-after-free"
  // The top functions of its first stack, the innermost first.
  std::vector<std::string> stack{};
  OwnFrames own_frames{/*is_deliberate=*/true};
};

// Returns SanitizerReport::what if the line is the first of a report.
std::optional<std::string> ParseSanitizerHeadline(Slice line);

// True if any line of `text` is the first of a report.
bool HasSanitizerReport(Slice text);

class SanitizerReader {
 public:
  // Call it with each line. Returns a report once its first stack has ended.
  std::optional<SanitizerReport> Add(Nanos at, Slice line);
  // In place of Add, for the writes of one process. They may end within a line,
  // and may be binary data.
  std::vector<SanitizerReport> AddBytes(Nanos at, Slice bytes);
  // True if a report has begun, and was not returned yet.
  bool is_in_report() const { return open_report_ || !partial_line_.empty(); }
  // Returns the report that has begun and was not returned yet, if any.
  std::optional<SanitizerReport> Flush();

 private:
  std::optional<SanitizerReport> open_report_;
  int open_report_lines_ = 0;  // of the open report
  std::string partial_line_;
  Nanos partial_line_at_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_SANITIZER_REPORTS_H_
