// Breakpoints at function entries, for coverage and for faults that wait for a
// function. Each is a cpu::kBreakpoint in the process's private copy of the
// code. A hit takes no simulated time and no random draw, and its SIGTRAP never
// reaches the guest, so the run is the same with and without breakpoints.
#ifndef WR_SIM_LINUX_KERNEL_BREAKPOINTS_H_
#define WR_SIM_LINUX_KERNEL_BREAKPOINTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/coverage.h"
#include "sim/linux/host/random_device.h"

namespace wringer::sim::guest {

struct Thread;

struct Breakpoint {
  std::uint64_t address = 0;
  cpu::CodeUnit original_code = 0;      // what it has replaced
  ProgramCoverage* coverage = nullptr;  // null: it does not count
  std::size_t function_index = 0;       // its number there
  // The names of the function for which GuestOptions::watches_function held.
  std::vector<std::string> watched_names{};
};

// Sets the breakpoints that the run needs in code that was just mapped.
void InsertBreakpoints(Thread& thread, const CodeMapping& mapping);

// If the thread has stopped at one of our breakpoints, undoes all effects of
// the trap, counts the function as reached, and returns the breakpoint.
// Otherwise returns null. REQUIRES: the thread is stopped before a signal.
const Breakpoint* HandleBreakpointHit(Thread& thread);

// One of these must follow HandleBreakpointHit, or the thread hits it again.
void RemoveBreakpoint(Thread& thread, const Breakpoint& breakpoint);
// Executes the first instruction and keeps the breakpoint. Returns false if the
// thread has stopped for another reason instead, such as a stack overflow.
bool StepOverBreakpoint(Thread& thread, const Breakpoint& breakpoint);

// Call it before an untrapped syscall that has stopped the thread (StopIf).
// HandleBreakpointHit needs to know the guest's action for SIGTRAP.
void RecordSigtrapAction(Thread& thread);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_BREAKPOINTS_H_
