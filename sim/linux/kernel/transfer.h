// The buffers of a call of the read or write family, in one form.
#ifndef WR_SIM_LINUX_KERNEL_TRANSFER_H_
#define WR_SIM_LINUX_KERNEL_TRANSFER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/linux/kernel/thread.h"

namespace wringer::sim::guest {

struct IoTransfer {
  // Describes the thread's call.
  static IoTransfer OfSyscall(const Thread& thread);
  // Describes the msghdr at `address`.
  static IoTransfer OfMessage(const Thread& thread, std::uint64_t address,
                              int flags);
  // Describes the `count` iovecs at `address`.
  static IoTransfer OfVector(const Thread& thread, std::uint64_t address,
                             std::uint64_t count);
  static IoTransfer OfBuffer(std::uint64_t address, std::uint64_t size);
  // Bytes that the supervisor has read for sendfile. Sending a part is enough.
  static IoTransfer OfBytes(std::string bytes);

  // Returns up to `n` bytes from position `from` on; fewer at a bad address.
  std::string Gather(const Thread& thread, std::uint64_t from,
                     std::uint64_t n) const;
  // Returns false at a bad address.
  bool Scatter(Thread& thread, std::uint64_t at, Slice bytes) const;
  // Completes recvfrom and recvmsg: the sender's address, which may be empty,
  // msg_flags, and the control messages.
  void SetSender(Thread& thread, Slice sender, int message_flags = 0,
                 Slice control = "") const;
  // The control messages of sendmsg.
  std::string ReadControl(const Thread& thread) const;

  struct Span {
    std::uint64_t address = 0;
    std::uint64_t size = 0;
  };
  // The rest of the buffer that has position `at`. REQUIRES: at < size.
  Span SpanAt(std::uint64_t at) const;

  std::vector<Span> spans{};
  std::optional<std::string> supervisor_bytes{};
  std::uint64_t size = 0;
  std::optional<std::uint64_t> offset{};  // in the file, for pread and the like
  int flags = 0;                          // MSG_PEEK and the like
  std::uint64_t peer_address = 0;         // the address of a sockaddr; 0: none
  std::uint64_t peer_size_address = 0;    // for receiving
  std::uint64_t msghdr_address = 0;       // the address of the msghdr
};

// The bytes of a struct of the kernel's interface.
template <typename T>
std::string BytesOf(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// The reverse of BytesOf. Missing bytes are zeros.
template <typename T>
T FromBytes(Slice bytes) {
  T value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

// Writes `value` as getsockname and getsockopt do: cut to the size at
// `size_at`, which is then set to the size of `value`.
void WriteWithLength(Thread& thread, std::uint64_t address,
                     std::uint64_t size_at, Slice value);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_TRANSFER_H_
