#include "sim/linux/syscalls/internet_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

namespace wringer::sim::guest {
namespace {

Endpoint EndpointOf(const sockaddr_in& name) {
  return {ntohl(name.sin_addr.s_addr), ntohs(name.sin_port)};
}

// REQUIRES: the address is mapped or unspecified.
Endpoint EndpointOf(const sockaddr_in6& name) {
  return {ntohl(name.sin6_addr.s6_addr32[3]), ntohs(name.sin6_port)};
}

}  // namespace

std::string SocketAddress(const Endpoint& endpoint) {
  return BytesOf(sockaddr_in{
      AF_INET, htons(endpoint.port), {htonl(endpoint.address)}, {}});
}

std::vector<SocketSummary> ListSockets(Kernel& kernel, int type) {
  kernel.virtual_files().RemoveClosed();
  std::vector<SocketSummary> all;
  for (const InternetSocket* socket :
       kernel.virtual_files().All<InternetSocket>()) {
    if (socket->type() != type || socket->local().port == 0 ||
        socket->IsIpv6Only() ||
        (type == SOCK_STREAM && socket->state() == TCP_CLOSE)) {
      continue;
    }
    all.push_back({socket->local(), socket->peer().value_or(Endpoint{}),
                   socket->state(), kernel.InodeNumber(socket->key())});
  }
  return all;
}

InternetSocket::InternetSocket(Kernel* kernel, int family, int type)
    : Socket(kernel, family, type,
             type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP) {}

bool InternetSocket::IsIpv6Only() const {
  return IntOption(IPPROTO_IPV6, IPV6_V6ONLY) != 0;
}

std::string InternetSocket::SockaddrBytesOf(const Endpoint& endpoint) const {
  if (family() == AF_INET) return SocketAddress(endpoint);
  sockaddr_in6 name{};
  name.sin6_family = AF_INET6;
  name.sin6_port = htons(endpoint.port);
  if (endpoint.address != kAnyAddress) {
    name.sin6_addr.s6_addr32[2] = htonl(0xffff);
    name.sin6_addr.s6_addr32[3] = htonl(endpoint.address);
  }
  return BytesOf(name);
}

std::int64_t InternetSocket::ReadDestination(Thread& thread,
                                             std::uint64_t address,
                                             Endpoint* to) const {
  const int given = thread.tracee.Read<sa_family_t>(address);
  if (given == AF_INET &&
      (family() == AF_INET || (type() == SOCK_DGRAM && !IsIpv6Only()))) {
    *to = EndpointOf(thread.tracee.Read<sockaddr_in>(address));
    return 0;
  }
  if (given != AF_INET6 || family() != AF_INET6) return -EAFNOSUPPORT;
  const auto name = thread.tracee.Read<sockaddr_in6>(address);
  if (!IN6_IS_ADDR_V4MAPPED(&name.sin6_addr)) {
    const bool is_local = IN6_IS_ADDR_LOOPBACK(&name.sin6_addr) ||
                          IN6_IS_ADDR_UNSPECIFIED(&name.sin6_addr);
    return thread.Refuse(kIpv6Refusal, is_local ? EADDRNOTAVAIL : ENETUNREACH)
        .result;
  }
  *to = EndpointOf(name);
  return IsIpv6Only() ? -ENETUNREACH : 0;
}

bool InternetSocket::ConflictsWith(Endpoint wanted,
                                   const InternetSocket& other) const {
  if (!EndpointsOverlap(other.bound_endpoint_, wanted)) return false;
  if (!IsIpv6Only() && !other.IsIpv6Only()) return true;
  return family() == other.family() &&
         wanted.address == other.bound_endpoint_.address;
}

Outcome InternetSocket::Bind(Thread& thread) {
  if (thread.tracee.Read<sa_family_t>(thread.arg(1)) != family())
    return -EAFNOSUPPORT;
  Endpoint wanted = EndpointOf(thread.tracee.Read<sockaddr_in>(thread.arg(1)));
  if (family() == AF_INET6) {
    const auto name = thread.tracee.Read<sockaddr_in6>(thread.arg(1));
    if (IN6_IS_ADDR_V4MAPPED(&name.sin6_addr)) {
      if (IsIpv6Only()) return -EINVAL;
    } else if (!IN6_IS_ADDR_UNSPECIFIED(&name.sin6_addr)) {
      return thread.Refuse(kIpv6Refusal, EADDRNOTAVAIL);
    }
    wanted = EndpointOf(name);
  }
  if (local_.port != 0) return -EINVAL;
  if (!kernel_.network().IsLocal(wanted.address) &&
      IntOption(IPPROTO_IP, IP_FREEBIND) == 0) {
    return thread.Refuse("bind to " + AddressText(wanted.address) +
                             ", which is not the node's address",
                         EADDRNOTAVAIL);
  }
  return BindTo(wanted) ? 0 : -EADDRINUSE;
}

bool InternetSocket::BindTo(Endpoint wanted) {
  constexpr int kMaxPortAttempts = 30'000;
  const bool chooses = wanted.port == 0;
  for (int i = 0; i < (chooses ? kMaxPortAttempts : 1); ++i) {
    if (chooses) wanted.port = kernel_.network().NextEphemeralPort();
    if (IsAddressInUse(wanted)) continue;
    local_ = bound_endpoint_ = wanted;
    serving_port_ = chooses ? std::uint16_t{0} : wanted.port;
    OnBound();
    return true;
  }
  return false;
}

bool InternetSocket::BothHaveOption(int option,
                                    const InternetSocket& other) const {
  return IntOption(SOL_SOCKET, option) != 0 &&
         other.IntOption(SOL_SOCKET, option) != 0;
}

}  // namespace wringer::sim::guest
