// A TCP connection with blocking calls, for clients that run in the simulator.
//
//   NetworkStack stack(&network, &runtime);          // once for each boot
//   runtime.Spawn("client", [&] {
//     const Nanos deadline = runtime.Monotonic() + kSecond;
//     TcpStream stream(&stack);
//     if (!stream.Connect({AddressOf(NodeId(1)), 6379}, deadline).ok()) return;
//     if (!stream.Write("PING\r\n", deadline).ok()) return;
//     absl::StatusOr<std::string> line = stream.ReadUntil("\r\n", deadline);
//   });
//
// All calls may yield, and must be made on one fiber of the stack's node at a
// time. Deadlines are on that node's monotonic clock.
//
// Errors: kDeadlineExceeded; kUnavailable if the connection was refused, reset,
// closed by the peer, or timed out. If Connect fails, nothing was sent. After
// any other error, the peer may have got what was written.
#ifndef WR_SIM_LINUX_NET_TCP_STREAM_H_
#define WR_SIM_LINUX_NET_TCP_STREAM_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/linux/net/network_stack.h"

namespace wringer::sim::guest {

class TcpStream {
 public:
  explicit TcpStream(NetworkStack* stack) : stack_(stack) {}
  ~TcpStream() { Close(); }
  TcpStream(const TcpStream&) = delete;
  TcpStream& operator=(const TcpStream&) = delete;

  // Closes the former connection first.
  absl::Status Connect(Endpoint to, Nanos deadline);
  // Does not yield.
  void Close();
  bool connected() const { return connection_ != nullptr; }
  // The argument of the last Connect.
  Endpoint remote() const { return remote_; }

  // True if the connection is open in both directions, and nothing is unread.
  bool idle() const;

  // These three REQUIRE connected().
  absl::Status Write(Slice bytes, Nanos deadline);
  absl::StatusOr<std::string> Read(std::size_t n, Nanos deadline);
  // Reads through the next `end`, and returns the bytes before it.
  absl::StatusOr<std::string> ReadUntil(Slice end, Nanos deadline);

 private:
  absl::Status Await(absl::FunctionRef<bool()> ready, Nanos deadline);
  // Waits for more bytes, and appends them to buffer_.
  absl::Status FillBuffer(Nanos deadline);

  NetworkStack* const stack_;
  std::shared_ptr<TcpConnection> connection_;
  Endpoint remote_;
  std::string buffer_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_NET_TCP_STREAM_H_
