// IPv4 sockets of guests, on the node's simulated network stack.
#ifndef WR_SIM_LINUX_CALLS_INTERNET_SOCKET_H_
#define WR_SIM_LINUX_CALLS_INTERNET_SOCKET_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/calls/socket.h"

namespace wringer::sim::guest {

// Returns nothing unless there is a sockaddr_in at `address`.
std::optional<Endpoint> ReadEndpoint(const Thread& thread,
                                     std::uint64_t address);
// The bytes of a sockaddr_in.
std::string SocketAddress(const Endpoint& endpoint);

// A socket as /proc/net/tcp and `ss` show it.
struct SocketSummary {
  Endpoint local{};
  Endpoint remote{};
  int state = 0;  // TCP_LISTEN and the like; UDP uses two of them
  std::uint64_t inode = 0;
};

// The node's bound sockets of `type`, SOCK_STREAM or SOCK_DGRAM, the oldest
// first.
std::vector<SocketSummary> ListSockets(Kernel& kernel, int type);

class InternetSocket : public Socket {
 public:
  Outcome Bind(Thread& thread) final;
  std::string LocalName() const final { return SocketAddress(local_); }
  std::string PeerName() const final {
    return peer() ? SocketAddress(*peer()) : "";
  }

  const Endpoint& local() const { return local_; }
  virtual std::optional<Endpoint> peer() const = 0;
  virtual int state() const = 0;  // see SocketSummary

 protected:
  // `type`: SOCK_STREAM or SOCK_DGRAM.
  InternetSocket(Kernel* kernel, int type);

  // True if another socket or a connection keeps this one from `wanted`.
  virtual bool IsTaken(Endpoint wanted) const = 0;
  virtual void OnBound() {}
  // Binds to `wanted`, or to a free port if it has none. Returns false if the
  // endpoint is taken.
  bool BindTo(Endpoint wanted);
  // True if both sockets have set this option of SOL_SOCKET.
  bool BothHave(int option, const InternetSocket& other) const;

  Endpoint local_;
  Endpoint bound_;  // like `local_`, but connect does not change it
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_CALLS_INTERNET_SOCKET_H_
