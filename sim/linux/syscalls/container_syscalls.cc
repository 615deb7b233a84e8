// Users in a container. An unprivileged user namespace has only one, which is
// root here. So the ids of a process are numbers that the supervisor keeps.
// They satisfy gosu, su and peer authentication, but protect no file.
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint32_t kKeepId = ~std::uint32_t{0};
using IdsOfProcess = CredentialIds Process::*;

template <IdsOfProcess kIds, std::size_t kIndex>
Outcome Getuid(Thread& thread) {
  return (thread.process.*kIds)[kIndex];
}

template <IdsOfProcess kIds>
Outcome Getresuid(Thread& thread) {
  for (std::size_t i = 0; i < 3; ++i) {
    if (!thread.tracee.Write(thread.arg(i), (thread.process.*kIds)[i]))
      return -EFAULT;
  }
  return 0;
}

// setuid, setreuid and setresuid have 1, 2 and 3 arguments.
template <IdsOfProcess kIds, int kArguments>
Outcome Setresuid(Thread& thread) {
  CredentialIds& ids = thread.process.*kIds;
  const bool is_root = thread.process.user_ids[1] == 0;
  CredentialIds wanted = {std::uint32_t(thread.arg(0)),
                          std::uint32_t(thread.arg(1)),
                          std::uint32_t(thread.arg(2))};
  if (kArguments == 1) {
    const std::uint32_t others = is_root ? wanted[0] : kKeepId;
    wanted = {others, wanted[0], others};
  } else if (kArguments == 2) {
    const std::uint32_t effective = wanted[1] == kKeepId ? ids[1] : wanted[1];
    const bool saves =
        wanted[0] != kKeepId || (wanted[1] != kKeepId && wanted[1] != ids[0]);
    wanted[2] = saves ? effective : kKeepId;
  }
  // setpriv keeps its capabilities, and sets its groups after its user.
  const bool may_choose =
      is_root || (kIds == &Process::group_ids && kArguments == 3);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (wanted[i] == kKeepId) wanted[i] = ids[i];
    if (!may_choose && std::ranges::count(ids, wanted[i]) == 0) return -EPERM;
  }
  ids = wanted;
  return 0;
}

// The real call changes nothing, but still reports a bad path.
Outcome ChownInContainer(Thread& thread) {
  Arguments arguments = thread.call.arguments;
  const std::size_t at = thread.call.number == SYS_fchownat ? 2 : 1;
  arguments[at] = arguments[at + 1] = kKeepId;
  return thread.tracee.RunOtherSyscall(thread.call.number, arguments);
}

}  // namespace

Outcome GetPeerCredentials(Thread& thread) {
  const std::int64_t result = thread.tracee.RunSyscall();
  if (result != 0 ||
      thread.tracee.Read<socklen_t>(thread.arg(4)) < sizeof(ucred)) {
    return result;
  }
  auto peer = thread.tracee.Read<ucred>(thread.arg(3));
  for (const auto& process : thread.kernel.processes()) {
    if (process->id != peer.pid) continue;
    peer.uid = process->user_ids[1];
    peer.gid = process->group_ids[1];
  }
  thread.tracee.Write(thread.arg(3), peer);
  return 0;
}

SyscallTable MakeContainerSyscallTable() {
  constexpr IdsOfProcess kUsers = &Process::user_ids;
  constexpr IdsOfProcess kGroups = &Process::group_ids;
  SyscallTable table = MakeSyscallTable();
  table.ReplaceHandler({SYS_getuid}, Getuid<kUsers, 0>);
  table.ReplaceHandler({SYS_geteuid, SYS_setfsuid}, Getuid<kUsers, 1>);
  table.ReplaceHandler({SYS_getgid}, Getuid<kGroups, 0>);
  table.ReplaceHandler({SYS_getegid, SYS_setfsgid}, Getuid<kGroups, 1>);
  table.ReplaceHandler({SYS_getresuid}, Getresuid<kUsers>);
  table.ReplaceHandler({SYS_getresgid}, Getresuid<kGroups>);
  table.ReplaceHandler({SYS_setuid}, Setresuid<kUsers, 1>);
  table.ReplaceHandler({SYS_setreuid}, Setresuid<kUsers, 2>);
  table.ReplaceHandler({SYS_setresuid}, Setresuid<kUsers, 3>);
  table.ReplaceHandler({SYS_setgid}, Setresuid<kGroups, 1>);
  table.ReplaceHandler({SYS_setregid}, Setresuid<kGroups, 2>);
  table.ReplaceHandler({SYS_setresgid}, Setresuid<kGroups, 3>);
  table.ReplaceHandler({SYS_setgroups, SYS_capset},
                       [](Thread&) { return Outcome(0); });
  table.ReplaceHandler({SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat},
                       ChownInContainer);
  return table;
}

}  // namespace wringer::sim::guest
