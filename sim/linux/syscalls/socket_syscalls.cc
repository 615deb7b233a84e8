// Syscalls on sockets, except sending and receiving. TCP, UDP and netlink
// sockets are simulated. Unix sockets are real, and stay within their node.
#include <fcntl.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/socket.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

Outcome SocketSyscall(Thread& thread) {
  const int family = thread.int_arg(0);
  const int type = thread.int_arg(1) & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (family == AF_UNIX) return Outcome::PassThrough();
  const int protocol = thread.int_arg(2);
  Kernel& kernel = thread.kernel;
  const auto refuse = [&](int error) {
    return thread.Refuse(absl::StrCat("socket of family ", family, ", type ",
                                      type, " and protocol ", protocol),
                         error);
  };
  std::unique_ptr<Socket> socket;
  const bool is_internet = family == AF_INET || family == AF_INET6;
  if (family == AF_PACKET || (is_internet && type == SOCK_RAW)) {
    return thread.Refuse("raw socket, which needs privileges", EPERM);
  } else if (family == AF_NETLINK) {
    if (protocol != NETLINK_ROUTE && protocol != NETLINK_SOCK_DIAG) {
      return refuse(EPROTONOSUPPORT);
    }
    socket = MakeNetlinkSocket(&kernel, type, protocol);
  } else if (!is_internet) {
    return refuse(EAFNOSUPPORT);
  } else if (type == SOCK_STREAM &&
             (protocol == 0 || protocol == IPPROTO_TCP)) {
    socket = MakeTcpSocket(&kernel, family);
  } else if (type == SOCK_DGRAM && (protocol == 0 || protocol == IPPROTO_UDP)) {
    socket = MakeUdpSocket(&kernel, family);
  } else {
    return refuse(EPROTONOSUPPORT);
  }
  return kernel.virtual_files().Open(thread, std::move(socket),
                                     thread.int_arg(1));
}

// These would make the real kernel tell the host's time.
bool IsTimestampOption(const Thread& thread) {
  const int name = thread.int_arg(2);
  return thread.int_arg(1) == SOL_SOCKET &&
         (name == SO_TIMESTAMP || name == SO_TIMESTAMPNS ||
          name == SO_TIMESTAMPING);
}

// With it, poll would report a socket as readable on which read still waits.
bool RaisesLowWaterMark(const Thread& thread) {
  return thread.int_arg(1) == SOL_SOCKET && thread.int_arg(2) == SO_RCVLOWAT &&
         thread.tracee.Read<std::uint32_t>(thread.arg(3)) > 1;
}

// The real call would sleep while the listener's backlog is full.
Outcome ConnectUnixSocket(Thread& thread, OpenFile& file) {
  if (!S_ISSOCK(file.status.st_mode) || !file.IsBlocking()) {
    return Outcome::PassThrough();
  }
  const int mode = ::fcntl(file.descriptor_copy.get(), F_GETFL);
  ::fcntl(file.descriptor_copy.get(), F_SETFL, mode | O_NONBLOCK);
  const std::int64_t result = thread.tracee.RunSyscall();
  ::fcntl(file.descriptor_copy.get(), F_SETFL, mode);
  if (result != -EAGAIN) return result;
  thread.tracee.ReenterSyscall();
  const Outcome outcome = file.Wait(thread, POLLOUT);
  // The socket does not show when the backlog has room.
  thread.awaited_descriptors.clear();
  thread.call.awaited_event = WakeEvent::kResourceReleased;
  return outcome;
}

Outcome DispatchUnixSocketSyscall(Thread& thread, OpenFile& file) {
  switch (thread.call.number) {
    case SYS_bind:
      return RunDiskSyscall(thread);
    case SYS_accept:
    case SYS_accept4:
      if (S_ISSOCK(file.status.st_mode) &&
          file.descriptor_copy.Poll(POLLIN) == 0) {
        return file.Wait(thread, POLLIN);
      }
      [[fallthrough]];
    case SYS_listen:
    case SYS_shutdown:
      thread.kernel.WakeAll(
          WakeEvent::kResourceReleased);  // for ConnectUnixSocket
      break;
    case SYS_connect:
      if (IsHostSocketAddress(thread, thread.arg(1))) {
        return thread.Refuse("connect to a Unix socket on the host",
                             ECONNREFUSED);
      }
      return ConnectUnixSocket(thread, file);
    case SYS_getsockopt:
      if (thread.kernel.sandbox().container() == nullptr ||
          thread.int_arg(1) != SOL_SOCKET || thread.int_arg(2) != SO_PEERCRED) {
        break;
      }
      return GetPeerCredentials(thread);
    case SYS_setsockopt:
      if (RaisesLowWaterMark(thread)) {
        return thread.Refuse("SO_RCVLOWAT on a Unix socket", ENOPROTOOPT);
      }
      if (!IsTimestampOption(thread)) break;
      return thread.Refuse("timestamps on a Unix socket", ENOPROTOOPT);
    default:
      break;
  }
  return Outcome::PassThrough();
}

Outcome GetSocketName(Thread& thread, const std::string& name) {
  if (name.empty()) return -ENOTCONN;
  WriteWithLength(thread, thread.arg(1), thread.arg(2), name);
  return 0;
}

Outcome DispatchSocketSyscall(Thread& thread) {
  const long number = thread.call.number;
  // A listener that was closed in this turn must have left its port.
  if (number == SYS_bind || number == SYS_listen) {
    thread.kernel.virtual_files().RemoveClosed();
  }
  OpenFile file(thread, thread.int_arg(0));
  if (file.virtual_file == nullptr)
    return DispatchUnixSocketSyscall(thread, file);
  Socket* socket = file.As<Socket>();
  if (socket == nullptr) return -ENOTSOCK;
  switch (number) {
    case SYS_bind:
      return socket->Bind(thread);
    case SYS_listen:
      thread.kernel.start_log().NoteListening();
      return socket->Listen(file);
    case SYS_connect:
      return socket->Connect(thread, file);
    case SYS_shutdown:
      return socket->Shutdown(thread.int_arg(1));
    case SYS_getsockname:
      return GetSocketName(thread, socket->LocalName());
    case SYS_getpeername:
      return GetSocketName(thread, socket->PeerName());
    case SYS_setsockopt:
      return socket->SetOption(thread);
    case SYS_getsockopt:
      return socket->GetOption(thread, file);
    default:
      return socket->Accept(thread, file);
  }
}

}  // namespace

bool IsHostSocketAddress(const Thread& thread, std::uint64_t address) {
  if (thread.tracee.Read<sa_family_t>(address) != AF_UNIX) return false;
  const std::string path =
      thread.tracee.ReadPath(address + offsetof(sockaddr_un, sun_path));
  if (path.empty()) return false;  // abstract names belong to the node
  return IsInHostDirectory(thread, AT_FDCWD, path);
}

void AddSocketSyscalls(SyscallTable* table) {
  table->Handle(
      {SYS_socket}, SocketSyscall,
      Partial("Unix sockets, TCP and UDP over IPv4, `NETLINK_ROUTE` "
              "and `NETLINK_SOCK_DIAG` (without Unix sockets). "
              "An IPv6 socket can use `[::]` and mapped IPv4 addresses, and is "
              "listed as an IPv4 socket. Other kinds are refused."));
  table->Handle({SYS_bind}, DispatchSocketSyscall,
                Partial("Ports below 1024 need no privileges, as in a Docker "
                        "container (`ip_unprivileged_port_start` is 0)."));
  table->Handle({SYS_accept, SYS_accept4, SYS_getsockname, SYS_getpeername},
                DispatchSocketSyscall);
  table->Handle(
      {SYS_shutdown}, DispatchSocketSyscall,
      Partial("TCP data that arrives after `SHUT_RD` cannot be read."));
  table->Handle({SYS_listen}, DispatchSocketSyscall,
                Partial("The accept queue of a TCP socket has no limit."));
  table->Handle(
      {SYS_connect}, DispatchSocketSyscall,
      Partial("A TCP socket that reconnects after a failure is detached from "
              "its epoll sets and duplicated descriptors."));
  table->Handle({SYS_setsockopt, SYS_getsockopt}, DispatchSocketSyscall,
                Partial("See [socket options](#socket-options)."));
  table->PassThrough({SYS_socketpair});
  AddSocketFeatures(table);
}

}  // namespace wringer::sim::guest
