// Since Linux 4.13, a failed write-back is reported once to each open file
// description of the file (fsync(2)). The simulated disk has one handle for
// each file, so the other descriptors get the error here.
#ifndef WR_SIM_LINUX_SYSCALLS_SYNC_ERRORS_H_
#define WR_SIM_LINUX_SYSCALLS_SYNC_ERRORS_H_

#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {

// Call it when the thread's sync of a file has ended. Returns true if the
// call's descriptor has not reported a failure of an earlier sync yet.
bool TakeSyncErrorOfDescriptor(Thread& thread, FileNumber synced);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_SYNC_ERRORS_H_
