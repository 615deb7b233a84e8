// Reads the two text forms in which Jepsen writes operations. A line of
// history.txt has a process, a type, a function, a value and perhaps an error:
//
//   3<TAB>:fail<TAB>:cas<TAB>[0 3]<TAB>:not-found
//
// In jepsen.log and on the console, the same text is a message of the logger
// jepsen.print, or of jepsen.util in older versions. The layout of the rest of
// the line does not matter, and all other lines of a log are skipped.
#ifndef WR_REPORTS_HISTORY_JEPSEN_LOG_H_
#define WR_REPORTS_HISTORY_JEPSEN_LOG_H_

#include <string>

#include "absl/status/statusor.h"
#include "reports/history/slice.h"

namespace wringer::reports {

// True if a file that begins with `start` seems to have one of these forms.
bool IsJepsenLog(Slice start);

// Returns the operations as EDN events, each on the line that it has in `text`.
// An event with an error has `:error true`. Returns InvalidArgument
// "line N: ..." if an operation is malformed or may be truncated.
absl::StatusOr<std::string> JepsenLogAsEdn(Slice text);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_JEPSEN_LOG_H_
