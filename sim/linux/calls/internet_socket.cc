#include "sim/linux/calls/internet_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

namespace wringer::sim::guest {

std::optional<Endpoint> ReadEndpoint(const Thread& thread,
                                     std::uint64_t address) {
  const auto given = thread.tracee.Read<sockaddr_in>(address);
  if (given.sin_family != AF_INET) return std::nullopt;
  return Endpoint{ntohl(given.sin_addr.s_addr), ntohs(given.sin_port)};
}

std::string SocketAddress(const Endpoint& endpoint) {
  return BytesOf(sockaddr_in{
      AF_INET, htons(endpoint.port), {htonl(endpoint.address)}, {}});
}

std::vector<SocketSummary> ListSockets(Kernel& kernel, int type) {
  kernel.files().RemoveClosed();
  std::vector<SocketSummary> all;
  for (const InternetSocket* socket : kernel.files().All<InternetSocket>()) {
    if (socket->type() != type || socket->local().port == 0 ||
        (type == SOCK_STREAM && socket->state() == TCP_CLOSE)) {
      continue;
    }
    all.push_back({socket->local(), socket->peer().value_or(Endpoint{}),
                   socket->state(), kernel.InodeNumber(socket->key())});
  }
  return all;
}

InternetSocket::InternetSocket(Kernel* kernel, int type)
    : Socket(kernel, AF_INET, type,
             type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP) {}

Outcome InternetSocket::Bind(Thread& thread) {
  const std::optional<Endpoint> wanted = ReadEndpoint(thread, thread.arg(1));
  if (!wanted) return -EAFNOSUPPORT;
  if (local_.port != 0) return -EINVAL;
  if (!kernel_.network().IsLocal(wanted->address) &&
      Option(IPPROTO_IP, IP_FREEBIND) == 0) {
    return thread.Refuse("bind to " + AddressText(wanted->address) +
                             ", which is not the node's address",
                         EADDRNOTAVAIL);
  }
  return BindTo(*wanted) ? 0 : -EADDRINUSE;
}

bool InternetSocket::BindTo(Endpoint wanted) {
  constexpr int kMaxPortAttempts = 30'000;
  const bool chooses = wanted.port == 0;
  for (int i = 0; i < (chooses ? kMaxPortAttempts : 1); ++i) {
    if (chooses) wanted.port = kernel_.network().NextPort();
    if (IsTaken(wanted)) continue;
    local_ = bound_ = wanted;
    OnBound();
    return true;
  }
  return false;
}

bool InternetSocket::BothHave(int option, const InternetSocket& other) const {
  return Option(SOL_SOCKET, option) != 0 &&
         other.Option(SOL_SOCKET, option) != 0;
}

}  // namespace wringer::sim::guest
