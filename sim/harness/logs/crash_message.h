// Finds the line that says why a program died. It is rarely the last one,
// because runtimes print a stack trace after it.
#ifndef WR_SIM_HARNESS_LOGS_CRASH_MESSAGE_H_
#define WR_SIM_HARNESS_LOGS_CRASH_MESSAGE_H_

#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

// Knows the panics, failed assertions and uncaught exceptions of C, C++, Go,
// Rust, Python and Java, and log lines of the level "fatal". Other programs
// have other words, so a signature also has Halt::last_words.
class CrashMessage {
 public:
  // Call it with each line that the program prints.
  void Add(Nanos at, Slice line);

  // The message, followed by "(in FUNCTION)" if a stack trace was printed.
  // Empty if there was none in the last burst of output, shortly before `now`.
  std::string Text(Nanos now) const;
  // True if a stack trace follows the message.
  bool has_trace() const { return !function_.empty(); }

 private:
  void Begin(Nanos at, Slice message);

  std::string message_;
  std::string function_;
  Nanos printed_at_ = 0;
  Nanos last_line_at_ = 0;
  bool continues_on_next_line_ = false;  // the next line belongs to the message
  bool in_traceback_ = false;  // of Python, which prints the message last
};

// True if glibc or a sanitizer prints this line before it aborts a program that
// has corrupted its memory.
bool ReportsMemoryCorruption(Slice line);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LOGS_CRASH_MESSAGE_H_
