// System calls on sockets, except sending and receiving. IPv4 sockets are
// simulated. Unix sockets are real, and stay within their node.
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "sim/guest/calls/calls.h"
#include "sim/guest/calls/internet_socket.h"

namespace wringer::sim::guest {
namespace {

Outcome OpenSocket(Thread& thread) {
  const int family = thread.int_arg(0);
  const int type = thread.int_arg(1) & ~(SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (family == AF_UNIX) return Outcome::Pass();
  // Programs expect kernels without these.
  if (family == AF_INET6 || family == AF_NETLINK) return -EAFNOSUPPORT;
  if (family != AF_INET || (type != SOCK_STREAM && type != SOCK_DGRAM)) {
    return thread.Unsupported(
        absl::StrCat("socket of family ", family, " and type ", type),
        EAFNOSUPPORT);
  }
  const int protocol = thread.int_arg(2);
  if (protocol != 0 &&
      protocol != (type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP)) {
    return -EPROTONOSUPPORT;
  }
  Kernel& kernel = thread.kernel;
  return kernel.files().Open(
      thread, (type == SOCK_STREAM ? MakeTcpSocket : MakeUdpSocket)(&kernel),
      thread.int_arg(1));
}

Outcome UseUnixSocket(Thread& thread, OpenFile& file) {
  switch (thread.call.number) {
    case SYS_bind:
      return RunOnDisk(thread);
    case SYS_accept:
    case SYS_accept4:
      if (!S_ISSOCK(file.status.st_mode) || file.copy.Poll(POLLIN) != 0) break;
      return file.Wait(thread, POLLIN);
    case SYS_connect:
      if (NamesSocketOfHost(thread, thread.arg(1))) return -ECONNREFUSED;
      break;
    default:
      break;
  }
  return Outcome::Pass();
}

Outcome GetSocketName(Thread& thread, const std::optional<Endpoint>& name) {
  if (!name) return -ENOTCONN;
  WriteSized(thread, thread.arg(1), thread.arg(2), SocketAddress(*name));
  return 0;
}

// OpenFile::Wait reads these options from the real socket.
bool IsTimeoutOption(const Thread& thread) {
  return thread.int_arg(1) == SOL_SOCKET &&
         (thread.int_arg(2) == SO_RCVTIMEO || thread.int_arg(2) == SO_SNDTIMEO);
}

Outcome UseSocket(Thread& thread) {
  const long number = thread.call.number;
  // A listener that was closed in this turn must have left its port.
  if (number == SYS_bind || number == SYS_listen) {
    thread.kernel.files().RemoveClosed();
  }
  OpenFile file(thread, thread.int_arg(0));
  if (file.simulated == nullptr) return UseUnixSocket(thread, file);
  InternetSocket* socket = file.As<InternetSocket>();
  if (socket == nullptr) return -ENOTSOCK;
  switch (number) {
    case SYS_bind:
      return socket->Bind(thread);
    case SYS_listen:
      return socket->Listen(file);
    case SYS_connect: {
      const std::optional<Endpoint> to = ReadEndpoint(thread, thread.arg(1));
      return to ? socket->Connect(thread, file, *to) : -EAFNOSUPPORT;
    }
    case SYS_shutdown:
      return socket->Shutdown(thread.int_arg(1));
    case SYS_getsockname:
      return GetSocketName(thread, socket->local());
    case SYS_getpeername:
      return GetSocketName(thread, socket->peer());
    case SYS_setsockopt:
      return IsTimeoutOption(thread) ? Outcome::Pass()
                                     : socket->SetOption(thread);
    case SYS_getsockopt:
      return IsTimeoutOption(thread) ? Outcome::Pass()
                                     : socket->GetOption(thread, file);
    default:
      return socket->Accept(thread, file);
  }
}

}  // namespace

bool NamesSocketOfHost(const Thread& thread, std::uint64_t address) {
  if (thread.tracee.Read<sa_family_t>(address) != AF_UNIX) return false;
  const std::string path =
      thread.tracee.ReadPath(address + offsetof(sockaddr_un, sun_path));
  if (path.empty()) return false;  // abstract names belong to the node
  const Sandbox& sandbox = thread.kernel.sandbox();
  const std::optional<struct stat> status =
      sandbox.Stat(GuestPath(thread, AT_FDCWD, path));
  return status && sandbox.NumberOfDevice(status->st_dev) == 0;
}

void AddSocketCalls(CallTable* table) {
  table->Handle({SYS_socket}, OpenSocket);
  table->Handle(
      {SYS_bind, SYS_listen, SYS_accept, SYS_accept4, SYS_connect, SYS_shutdown,
       SYS_getsockname, SYS_getpeername, SYS_setsockopt, SYS_getsockopt},
      UseSocket);
  table->Pass({SYS_socketpair});
}

}  // namespace wringer::sim::guest
