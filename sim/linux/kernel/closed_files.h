// On Linux, a blocked syscall holds its open file, not a descriptor number. If
// another thread closes the descriptor, the call continues on the old file.
//
// Our handlers look up the number each time they run. So a close first copies
// the file into each call that waits on it. Such a call then runs on a
// temporary descriptor, which no other thread can see. Other syscalls have no
// overhead.
#ifndef WR_SIM_LINUX_KERNEL_CLOSED_FILES_H_
#define WR_SIM_LINUX_KERNEL_CLOSED_FILES_H_

#include <cstdint>

#include "sim/linux/kernel/thread.h"

namespace wringer::sim::guest {

// Call it before `process` closes the descriptors from `first` to `last`. Fills
// SyscallState::closed_files of its threads.
void HoldFilesOfBlockedSyscalls(Process& process, std::uint32_t first,
                                std::uint32_t last);

// Runs the handler on SyscallState::closed_files, and releases them if the call
// ends. The outcome is never kPass.
Outcome HandleOnClosedFiles(Thread& thread, SyscallTable::Handler handler);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_CLOSED_FILES_H_
