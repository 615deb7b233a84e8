#include "sim/linux/host/descriptor_passing.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>

#include "sim/linux/host/sandbox.h"

namespace wringer::sim::guest {
namespace {

// An empty datagram with one descriptor.
struct FileMessage {
  msghdr header;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};
static_assert(sizeof(FileMessage) <= sizeof(SharedPage::scratch));

void SendFile(const Descriptor& file, const Descriptor& socket) {
  FileMessage message{};
  message.header.msg_control = message.control;
  message.header.msg_controllen = sizeof message.control;
  const cmsghdr rights{CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS};
  const int number = file.get();
  std::memcpy(message.control, &rights, sizeof rights);
  std::memcpy(message.control + sizeof rights, &number, sizeof number);
  ::sendmsg(socket.get(), &message.header, MSG_DONTWAIT);
}

}  // namespace

std::int64_t PassDescriptor(const Descriptor& file, Tracee& tracee,
                            const Descriptor& pidfd, std::uint64_t instruction,
                            std::uint64_t scratch) {
  const Arguments pair = {AF_UNIX, SOCK_DGRAM, 0, scratch};
  const std::int64_t paired =
      tracee.stop() == Tracee::Stop::kSyscallEntry
          ? tracee.RunOtherSyscall(SYS_socketpair, pair)
          : tracee.InjectSyscall(instruction, SYS_socketpair, pair);
  if (paired < 0) return paired;
  const auto ends = tracee.Read<std::array<int, 2>>(scratch);
  SendFile(file, CopyDescriptor(pidfd, ends[0]));

  // The guest's memory gets no bytes of ours, not even padding.
  FileMessage message;
  std::memset(&message, 0, sizeof message);
  message.header.msg_control =
      reinterpret_cast<void*>(scratch + offsetof(FileMessage, control));
  message.header.msg_controllen = sizeof message.control;
  tracee.Write(scratch, message);
  const std::int64_t received =
      tracee.InjectSyscall(instruction, SYS_recvmsg,
                           {std::uint64_t(ends[1]), scratch, MSG_DONTWAIT});
  message = tracee.Read<FileMessage>(scratch);
  for (const int end : ends) {
    tracee.InjectSyscall(instruction, SYS_close, {std::uint64_t(end)});
  }
  if (received < 0) return received;
  int number = 0;
  std::memcpy(&number, message.control + sizeof(cmsghdr), sizeof number);
  return (message.header.msg_flags & MSG_CTRUNC) != 0 ? -EMFILE : number;
}

}  // namespace wringer::sim::guest
