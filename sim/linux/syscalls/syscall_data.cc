// Which bytes of a guest's memory belong to a syscall, for the audit.
#include <poll.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {

std::string DataOfSyscall(const Thread& thread, std::int64_t result) {
  const Tracee& tracee = thread.tracee;
  const auto n = std::size_t(result < 0 ? 0 : result);
  const auto filled = [&](std::size_t argument, std::size_t size) {
    return tracee.ReadBytes(thread.arg(argument), result < 0 ? 0 : size);
  };
  switch (thread.call.number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_sendto:
    case SYS_sendmsg:
      return IoTransfer::OfSyscall(thread).Gather(thread, 0, n);
    case SYS_getdents64:
    case SYS_readlink:
      return filled(1, n);
    case SYS_readlinkat:
      return filled(2, n);
    case SYS_epoll_wait:
    case SYS_epoll_pwait:
      return filled(1, n * sizeof(epoll_event));
    case SYS_poll:
    case SYS_ppoll:
      return filled(0, std::uint32_t(thread.arg(1)) * sizeof(pollfd));
    case SYS_fstat:
      return filled(1, sizeof(struct stat));
    case SYS_stat:
    case SYS_lstat:
      return tracee.ReadPath(thread.arg(0)) + filled(1, sizeof(struct stat));
    case SYS_newfstatat:
      return tracee.ReadPath(thread.arg(1)) + filled(2, sizeof(struct stat));
    case SYS_statx:
      return tracee.ReadPath(thread.arg(1)) + filled(4, sizeof(struct statx));
    case SYS_open:
    case SYS_access:
    case SYS_mkdir:
    case SYS_rename:
    case SYS_unlink:
      return tracee.ReadPath(thread.arg(0));
    case SYS_openat:
    case SYS_mkdirat:
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_unlinkat:
      return tracee.ReadPath(thread.arg(1));
    default:
      return "";
  }
}

}  // namespace wringer::sim::guest
