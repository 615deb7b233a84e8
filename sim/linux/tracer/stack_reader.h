// Finds the source line from which a stopped thread made its syscall. libdw
// unwinds the stack, and later maps the addresses to lines.
#ifndef WR_SIM_LINUX_TRACER_STACK_READER_H_
#define WR_SIM_LINUX_TRACER_STACK_READER_H_

#include <sys/types.h>

#include <map>
#include <memory>
#include <vector>

#include "sim/linux/tracer/recording.h"

namespace wringer::sim {

class StackReader {
 public:
  // Adds executable files to `recording`, which must outlive this object.
  explicit StackReader(Recording* recording);
  ~StackReader();

  // Returns the callers that are in files with debug information, the innermost
  // first, without those in system libraries and interpreters. REQUIRES: this
  // process traces `thread`, and it is stopped.
  std::vector<CodeAddress> ReadCallers(pid_t thread);
  // Call it when `thread` has ended or executes another program.
  void Forget(pid_t thread);

 private:
  class Unwinder;

  Recording& recording_;
  std::map<pid_t, std::unique_ptr<Unwinder>> unwinders_;
  StringMap<bool> file_has_debug_info_;  // by the path of an executable file
};

// Replaces the callers of each recorded operation by one source line, such as
// "save.c:5 in save_state": the innermost one outside the standard library.
void FindSourceLines(Recording* recording);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_STACK_READER_H_
