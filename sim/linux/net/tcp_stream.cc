#include "sim/linux/net/tcp_stream.h"

#include <utility>

#include "engine/base/check.h"
#include "engine/base/status_macros.h"

namespace wringer::sim::guest {
namespace {

absl::Status StatusOfTcpError(TcpError error) {
  return absl::UnavailableError(
      error == TcpError::kRefused       ? "connection refused"
      : error == TcpError::kReset       ? "connection reset"
      : error == TcpError::kUnreachable ? "no route to host"
      : error == TcpError::kTimedOut    ? "connection timed out"
                                        : "connection closed by the peer");
}

}  // namespace

absl::Status TcpStream::Await(absl::FunctionRef<bool()> ready, Nanos deadline) {
  WR_CHECK(connected());
  if (ready()) return absl::OkStatus();
  NodeRuntime* runtime = stack_->runtime();
  const auto wake = [runtime, fiber = runtime->self()] {
    runtime->Unpark(fiber);
  };
  Alarm alarm(runtime, wake);
  alarm.Set(deadline);
  connection_->set_on_change(wake);
  const auto ended = [&] {
    return connection_->state() == TcpConnection::State::kEnded;
  };
  while (!ready() && !ended() && runtime->Monotonic() < deadline) {
    runtime->Park();
  }
  connection_->set_on_change(nullptr);
  if (ready()) return absl::OkStatus();
  return ended() ? StatusOfTcpError(connection_->error())
                 : absl::DeadlineExceededError("no response in time");
}

absl::Status TcpStream::Connect(Endpoint to, Nanos deadline) {
  Close();
  remote_ = to;
  connection_ = stack_->Connect(to);
  const absl::Status status =
      Await([&] { return connection_->state() == TcpConnection::State::kOpen; },
            deadline);
  if (!status.ok()) Close();
  return status;
}

void TcpStream::Close() {
  if (connected()) std::exchange(connection_, nullptr)->Close();
  buffer_.clear();
}

bool TcpStream::idle() const {
  return connected() && connection_->state() == TcpConnection::State::kOpen &&
         !connection_->receive_closed() && connection_->received().empty() &&
         buffer_.empty();
}

absl::Status TcpStream::Write(Slice bytes, Nanos deadline) {
  while (!bytes.empty()) {
    WR_RETURN_IF_ERROR(
        Await([&] { return connection_->send_space() > 0; }, deadline));
    const Slice part = bytes.substr(0, connection_->send_space());
    connection_->Send(part);
    bytes.remove_prefix(part.size());
  }
  return absl::OkStatus();
}

absl::Status TcpStream::FillBuffer(Nanos deadline) {
  WR_RETURN_IF_ERROR(Await(
      [&] {
        return !connection_->received().empty() ||
               connection_->receive_closed();
      },
      deadline));
  const Slice bytes = connection_->received();
  if (bytes.empty()) return StatusOfTcpError(TcpError::kNone);
  buffer_.append(bytes.data(), bytes.size());
  connection_->Consume(bytes.size());
  return absl::OkStatus();
}

absl::StatusOr<std::string> TcpStream::Read(std::size_t n, Nanos deadline) {
  while (buffer_.size() < n) WR_RETURN_IF_ERROR(FillBuffer(deadline));
  std::string bytes = buffer_.substr(0, n);
  buffer_.erase(0, n);
  return bytes;
}

absl::StatusOr<std::string> TcpStream::ReadUntil(Slice end, Nanos deadline) {
  std::size_t at = 0;
  while ((at = Slice(buffer_).find(end)) == Slice::npos) {
    WR_RETURN_IF_ERROR(FillBuffer(deadline));
  }
  std::string bytes = buffer_.substr(0, at);
  buffer_.erase(0, at + end.size());
  return bytes;
}

}  // namespace wringer::sim::guest
