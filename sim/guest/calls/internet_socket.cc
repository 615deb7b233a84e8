#include "sim/guest/calls/internet_socket.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kLongestOption = 256;

}  // namespace

std::optional<Endpoint> ReadEndpoint(const Thread& thread,
                                     std::uint64_t address) {
  const auto given = thread.tracee.Read<sockaddr_in>(address);
  if (given.sin_family != AF_INET) return std::nullopt;
  return Endpoint{ntohl(given.sin_addr.s_addr), ntohs(given.sin_port)};
}

std::string SocketAddress(const Endpoint& endpoint) {
  const sockaddr_in address{
      AF_INET, htons(endpoint.port), {htonl(endpoint.address)}, {}};
  return {reinterpret_cast<const char*>(&address), sizeof address};
}

Outcome InternetSocket::Bind(Thread& thread) {
  std::optional<Endpoint> wanted = ReadEndpoint(thread, thread.arg(1));
  if (!wanted) return -EAFNOSUPPORT;
  if (local_.port != 0) return -EINVAL;
  if (!kernel_.network().IsLocal(wanted->address)) return -EADDRNOTAVAIL;
  if (wanted->port == 0) wanted->port = kernel_.network().NextPort();
  if (!Claim(*wanted)) return -EADDRINUSE;
  local_ = *wanted;
  return 0;
}

Outcome InternetSocket::Listen(const OpenFile&) { return -EOPNOTSUPP; }

Outcome InternetSocket::Accept(Thread&, OpenFile&) { return -EOPNOTSUPP; }

Outcome InternetSocket::Shutdown(int) { return peer() ? 0 : -ENOTCONN; }

int InternetSocket::Option(int level, int name, int otherwise) const {
  const auto found = options_.find({level, name});
  if (found == options_.end()) return otherwise;
  int value = 0;
  found->second.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

Outcome InternetSocket::SetOption(Thread& thread) {
  const int level = thread.int_arg(1);
  const int name = thread.int_arg(2);
  if (level == IPPROTO_IP && name == IP_ADD_MEMBERSHIP) {
    return thread.Unsupported("multicast", ENODEV);
  }
  options_[{level, name}] = thread.tracee.ReadBytes(
      thread.arg(3),
      std::min<std::size_t>(socklen_t(thread.arg(4)), kLongestOption));
  OnOptionSet();
  return 0;
}

Outcome InternetSocket::GetOption(Thread& thread, const OpenFile& file) {
  const int level = thread.int_arg(1);
  const int name = thread.int_arg(2);
  std::optional<int> number;
  if (level == SOL_SOCKET) {
    if (name == SO_ERROR) number = TakeError(file);
    if (name == SO_TYPE) number = type_;
    if (name == SO_DOMAIN) number = AF_INET;
    if (name == SO_PROTOCOL) {
      number = type_ == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
    }
    if (name == SO_SNDBUF || name == SO_RCVBUF) {
      number = int{TcpConnection::kBufferBytes};
    }
  }
  const std::size_t room = std::min<std::size_t>(
      thread.tracee.Read<socklen_t>(thread.arg(4)), kLongestOption);
  std::string value(room, '\0');
  if (number) {
    value.assign(reinterpret_cast<const char*>(&*number), sizeof *number);
  } else if (const auto set = options_.find({level, name});
             set != options_.end()) {
    value = set->second;
  }
  WriteSized(thread, thread.arg(3), thread.arg(4), value.substr(0, room));
  return 0;
}

}  // namespace wringer::sim::guest
