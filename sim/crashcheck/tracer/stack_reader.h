// Finds the place in the code of a stopped thread from the return addresses on
// its stack.
//
// Most programs have no frame pointers, so the stack is searched for addresses
// that follow a call instruction. Some addresses may be left over from earlier
// calls, so a report must warn about this, or show only the first address.
#ifndef WR_SIM_CRASHCHECK_TRACER_STACK_READER_H_
#define WR_SIM_CRASHCHECK_TRACER_STACK_READER_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "sim/crashcheck/tracer/recording.h"

namespace wringer::sim {

// Returns at most 24 addresses, the innermost first, without those in system
// libraries. Adds their executable files to `recording`.
std::vector<CodeAddress> ReadStack(pid_t thread, std::uint64_t stack_pointer,
                                   Recording* recording);

// Replaces the return addresses of each recorded operation by one source line,
// such as "save.c:5 in save_state". It calls addr2line, which takes up to a
// second for each large program. Without debug information, or without
// addr2line, there are no lines.
void FindSourceLines(Recording* recording);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_TRACER_STACK_READER_H_
