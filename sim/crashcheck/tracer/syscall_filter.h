// The seccomp filter of a traced program: rules by which the kernel decides at
// which system calls the program stops for the tracer. It stops at calls that
// can change or sync files; for some calls, such as open, this depends on the
// arguments. All other calls run at full speed.
#ifndef WR_SIM_CRASHCHECK_TRACER_SYSCALL_FILTER_H_
#define WR_SIM_CRASHCHECK_TRACER_SYSCALL_FILTER_H_

#include <linux/filter.h>

#include <vector>

namespace wringer::sim {

// The value that PTRACE_GETEVENTMSG returns for calls of programs for another
// architecture (32-bit programs), which cannot be followed.
inline constexpr unsigned kForeignCall = 1;
// The value for calls that begin asynchronous I/O (io_uring_setup, io_setup).
// The tracer refuses them, so that programs use plain calls instead.
inline constexpr unsigned kAsynchronousCall = 2;

std::vector<sock_filter> MakeSyscallFilter();

// Installs `filter` for the calling process and all its children.
// Async-signal-safe. Returns 0 or errno. If the process is unprivileged, this
// sets PR_SET_NO_NEW_PRIVS, so sudo and su fail afterwards.
int InstallSyscallFilter(const std::vector<sock_filter>& filter);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_TRACER_SYSCALL_FILTER_H_
