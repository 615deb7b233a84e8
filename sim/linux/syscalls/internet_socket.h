// TCP and UDP sockets of guests, on the node's simulated network stack.
//
// As in a container on an IPv4 network, there are IPv6 sockets but no IPv6
// addresses. Such a socket uses IPv4 through [::] and mapped addresses.
#ifndef WR_SIM_LINUX_SYSCALLS_INTERNET_SOCKET_H_
#define WR_SIM_LINUX_SYSCALLS_INTERNET_SOCKET_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/syscalls/socket.h"

namespace wringer::sim::guest {

// The bytes of a sockaddr_in.
std::string SocketAddress(const Endpoint& endpoint);

// A socket as /proc/net/tcp and `ss` show it.
struct SocketSummary {
  Endpoint local{};
  Endpoint remote{};
  int state = 0;  // TCP_LISTEN and the like; UDP uses two of them
  std::uint64_t inode = 0;
};

// The node's bound sockets of `type`, SOCK_STREAM or SOCK_DGRAM, that can use
// IPv4, the oldest first.
std::vector<SocketSummary> ListSockets(Kernel& kernel, int type);

class InternetSocket : public Socket {
 public:
  Outcome Bind(Thread& thread) final;
  std::string LocalName() const final { return SockaddrBytesOf(local_); }
  std::string PeerName() const final {
    return peer() ? SockaddrBytesOf(*peer()) : "";
  }

  const Endpoint& local() const { return local_; }
  // The port that the program has chosen for this socket, or on which it has
  // accepted it; otherwise 0.
  std::uint16_t serving_port() const { return serving_port_; }
  virtual std::optional<Endpoint> peer() const = 0;
  virtual int state() const = 0;  // see SocketSummary
  // True with IPV6_V6ONLY. No packet can reach such a socket.
  bool IsIpv6Only() const;

 protected:
  // `family`: AF_INET or AF_INET6. `type`: SOCK_STREAM or SOCK_DGRAM.
  InternetSocket(Kernel* kernel, int family, int type);

  // The bytes of a sockaddr of the socket's family.
  std::string SockaddrBytesOf(const Endpoint& endpoint) const;
  // Reads the sockaddr at `address` into `to`. Returns 0, or a negative errno.
  std::int64_t ReadDestination(Thread& thread, std::uint64_t address,
                               Endpoint* to) const;
  // True if this socket, if bound to `wanted`, would compete with `other`.
  bool ConflictsWith(Endpoint wanted, const InternetSocket& other) const;
  bool IsBound() const final { return local_.port != 0; }

  // True if another socket or a connection keeps this one from `wanted`.
  virtual bool IsAddressInUse(Endpoint wanted) const = 0;
  virtual void OnBound() {}
  // Binds to `wanted`, or to a free port if it has none. Returns false if the
  // endpoint is taken.
  bool BindTo(Endpoint wanted);
  // True if both sockets have set this option of SOL_SOCKET.
  bool BothHaveOption(int option, const InternetSocket& other) const;

  Endpoint local_;
  Endpoint bound_endpoint_;  // like `local_`, but connect does not change it
  std::uint16_t serving_port_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_INTERNET_SOCKET_H_
