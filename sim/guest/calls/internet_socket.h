// IPv4 sockets of guests, on the node's simulated network stack.
#ifndef WR_SIM_GUEST_CALLS_INTERNET_SOCKET_H_
#define WR_SIM_GUEST_CALLS_INTERNET_SOCKET_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sim/guest/kernel/kernel.h"

namespace wringer::sim::guest {

// Returns nothing unless there is a sockaddr_in at `address`.
std::optional<Endpoint> ReadEndpoint(const Thread& thread,
                                     std::uint64_t address);
// The bytes of a sockaddr_in.
std::string SocketAddress(const Endpoint& endpoint);

// The functions are the handlers of the calls of the same names.
class InternetSocket : public VirtualFile {
 public:
  Outcome Bind(Thread& thread);
  virtual Outcome Connect(Thread& thread, OpenFile& file, Endpoint to) = 0;
  virtual Outcome Listen(const OpenFile& file);
  virtual Outcome Accept(Thread& thread, OpenFile& file);
  virtual Outcome Shutdown(int how);
  Outcome SetOption(Thread& thread);
  Outcome GetOption(Thread& thread, const OpenFile& file);

  const Endpoint& local() const { return local_; }
  virtual std::optional<Endpoint> peer() const = 0;

 protected:
  // `type`: SOCK_STREAM or SOCK_DGRAM.
  InternetSocket(Kernel* kernel, int type) : kernel_(*kernel), type_(type) {}

  // Returns false if another socket has the endpoint.
  virtual bool Claim(Endpoint wanted) = 0;
  virtual void OnOptionSet() {}
  // Returns and clears the pending error (SO_ERROR).
  virtual int TakeError(const OpenFile&) { return 0; }
  // The first int of the option; `otherwise` if it was never set.
  int Option(int level, int name, int otherwise = 0) const;

  Kernel& kernel_;
  Endpoint local_;
  // As the guest has set them, by level and name. Most have no effect.
  std::map<std::pair<int, int>, std::string> options_;

 private:
  const int type_;
};

std::unique_ptr<InternetSocket> MakeTcpSocket(Kernel* kernel);
std::unique_ptr<InternetSocket> MakeUdpSocket(Kernel* kernel);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_GUEST_CALLS_INTERNET_SOCKET_H_
