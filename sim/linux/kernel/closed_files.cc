#include "sim/linux/kernel/closed_files.h"

#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <vector>

#include "sim/linux/host/descriptor_passing.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

// The arguments that a blocked call looks up again as descriptors. poll and
// select are missing because Linux, too, looks up their numbers again.
std::vector<std::size_t> DescriptorArguments(long number) {
  switch (number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendmmsg:
    case SYS_accept:
    case SYS_accept4:
    case SYS_connect:
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
    case SYS_flock:
    case SYS_fcntl:
    case SYS_ftruncate:
    case SYS_fallocate:
      return {0};
    case SYS_sendfile:
      return {0, 1};
    case SYS_copy_file_range:
      return {0, 2};
    default:
      return {};
  }
}

// Changes the call both for handlers and for the real kernel.
void SetArguments(Thread& thread, const Arguments& arguments) {
  thread.call.arguments = arguments;
  thread.tracee.SetArguments(arguments);
}

// Adds the descriptors that it has installed to `temporary`.
Outcome RunOnTemporaryDescriptors(Thread& thread, SyscallTable::Handler handler,
                                  std::vector<std::uint64_t>* temporary) {
  Arguments arguments = thread.call.arguments;
  for (const auto& [index, file] : thread.call.closed_files) {
    // The lowest free descriptor stays free, because the call may return it.
    const std::int64_t number =
        PassDescriptor(file, thread.tracee, thread.process.pidfd,
                       kSyscallInstruction, kScratchAddress);
    if (number < 0) {
      return thread.Refuse("a call on a closed file, with no free descriptor",
                           EBADF);
    }
    temporary->push_back(arguments[index] = std::uint64_t(number));
    SetArguments(thread, arguments);
    thread.tracee.ReenterSyscall();
  }
  const Outcome outcome = handler(thread);
  return outcome.kind == Outcome::Kind::kPassThrough
             ? thread.tracee.RunSyscall()
             : outcome;
}

Outcome RunAndRestoreDescriptors(Thread& thread,
                                 SyscallTable::Handler handler) {
  Tracee& tracee = thread.tracee;
  // The real call is over, and the thread only waits for the disk.
  if (tracee.stop() != Tracee::Stop::kSyscallEntry) return handler(thread);
  // No call can be injected after an interruption under a temporary mask.
  if (thread.call.signal_mask_address != 0 && thread.HasSignal()) {
    return thread.Interrupt(/*restarts=*/false);
  }
  const Arguments own = thread.call.arguments;
  std::vector<std::uint64_t> temporary;
  const Outcome outcome =
      RunOnTemporaryDescriptors(thread, handler, &temporary);
  const bool is_at_entry = tracee.stop() == Tracee::Stop::kSyscallEntry;
  if (is_at_entry) tracee.RunOtherSyscall(SYS_getpid, {});
  for (const std::uint64_t number : temporary) {
    tracee.InjectSyscall(kSyscallInstruction, SYS_close, {number});
  }
  SetArguments(thread, own);
  if (is_at_entry && outcome.blocks()) tracee.ReenterSyscall();
  if (outcome.result != kRestartSyscall) return outcome;
  // On arm64, the kernel restarts a call with the first argument of the last
  // one that the thread has entered.
  tracee.ReenterSyscall();
  return thread.Interrupt(/*restarts=*/true);
}

}  // namespace

void HoldFilesOfBlockedSyscalls(Process& process, std::uint32_t first,
                                std::uint32_t last) {
  for (const auto& thread : process.threads) {
    SyscallState& call = thread->call;
    if (!call.has_blocked) continue;
    for (const std::size_t index : DescriptorArguments(call.number)) {
      const auto number = std::uint32_t(call.arguments[index]);
      if (number < first || number > last) continue;
      // After a first close, the number belongs to another file.
      if (call.closed_files.contains(index)) continue;
      Descriptor file = CopyDescriptor(process.pidfd, int(number));
      if (file.valid()) call.closed_files[index] = std::move(file);
    }
  }
}

Outcome HandleOnClosedFiles(Thread& thread, SyscallTable::Handler handler) {
  const Outcome outcome = RunAndRestoreDescriptors(thread, handler);
  if (outcome.blocks()) return outcome;
  thread.call.closed_files.clear();
  thread.kernel.virtual_files().RemoveClosed();
  thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  return outcome;
}

}  // namespace wringer::sim::guest
