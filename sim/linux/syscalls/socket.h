// What the simulated sockets of guests (TCP, UDP and netlink) have in common:
// their interface, their options, and the flags of their messages.
#ifndef WR_SIM_LINUX_SYSCALLS_SOCKET_H_
#define WR_SIM_LINUX_SYSCALLS_SOCKET_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {

// The values of the sysctls net.core.rmem_max and net.core.wmem_max.
inline constexpr int kMaxSocketBufferBytes = 16 << 20;

// Functions that take a Thread are the handlers of the calls of the same names.
class Socket : public VirtualFile {
 public:
  virtual Outcome Bind(Thread& thread) = 0;
  virtual Outcome Connect(Thread& thread, OpenFile& file) = 0;
  virtual Outcome Listen(const OpenFile& file);
  virtual Outcome Accept(Thread& thread, OpenFile& file);
  virtual Outcome Shutdown(int how);
  Outcome SetOption(Thread& thread);
  Outcome GetOption(Thread& thread, const OpenFile& file);
  // These check the flags and control messages, and then call Read or Write.
  Outcome Receive(Thread& thread, OpenFile& file, const IoTransfer& into);
  Outcome Send(Thread& thread, OpenFile& file, const IoTransfer& from);

  // The bytes of a sockaddr. PeerName is empty unless the socket is connected.
  virtual std::string LocalName() const = 0;
  virtual std::string PeerName() const = 0;
  // For FIONREAD and SIOCOUTQ.
  virtual std::size_t BytesToRead(const OpenFile& file) const = 0;
  virtual std::size_t BytesUnacknowledged() const { return 0; }

  int family() const { return family_; }
  int type() const { return type_; }  // SOCK_STREAM, SOCK_DGRAM or SOCK_RAW

 protected:
  Socket(Kernel* kernel, int family, int type, int protocol)
      : kernel_(*kernel), family_(family), type_(type), protocol_(protocol) {}

  virtual bool IsBound() const { return false; }
  virtual void OnOptionSet() {}
  // The value of an option that reports the socket's state, such as SO_ERROR.
  virtual std::optional<std::string> ReadStateOption(int level, int name,
                                                     const OpenFile& file);
  // The first int of the option, or its default. REQUIRES: the table has it.
  int IntOption(int level, int name) const;
  // The data of the control message; nothing if `control` has none of the type.
  static std::optional<std::string> FindControlMessage(Slice control, int level,
                                                       int type);

  Kernel& kernel_;
  // As the guest has set them, by level and name.
  std::map<std::pair<int, int>, std::string> options_;

 private:
  bool HasOptionsOf(int level) const;

  const int family_;
  const int type_;
  const int protocol_;
};

// `family` is AF_INET or AF_INET6.
std::unique_ptr<Socket> MakeTcpSocket(Kernel* kernel, int family);
std::unique_ptr<Socket> MakeUdpSocket(Kernel* kernel, int family);
// `protocol` is NETLINK_ROUTE or NETLINK_SOCK_DIAG.
std::unique_ptr<Socket> MakeNetlinkSocket(Kernel* kernel, int type,
                                          int protocol);

// Adds the socket options and message flags to the compatibility page.
void AddSocketFeatures(SyscallTable* table);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SYSCALLS_SOCKET_H_
