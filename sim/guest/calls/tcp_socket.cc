// A guest's TCP socket. Received bytes are written to our end of its Unix
// socket, and sent bytes are copied from the guest's memory.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <deque>

#include "sim/guest/calls/internet_socket.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMostReceivedBytes = 256 << 10;  // in one step

class TcpSocket final : public InternetSocket {
 public:
  explicit TcpSocket(Kernel* kernel) : InternetSocket(kernel, SOCK_STREAM) {}
  ~TcpSocket() override {
    StopListening();
    if (connection_ != nullptr) connection_->Close();
  }

  Outcome Connect(Thread& thread, OpenFile& file, Endpoint to) override;
  Outcome Listen(const OpenFile& file) override;
  Outcome Accept(Thread& thread, OpenFile& file) override;
  Outcome Shutdown(int how) override;
  Outcome Read(Thread& thread, OpenFile& file, const Transfer& into) override;
  Outcome Write(Thread& thread, OpenFile& file, const Transfer& from) override;
  void OnClosed(bool unread) override;

  std::optional<Endpoint> peer() const override {
    if (!Is(State::kOpen)) return std::nullopt;
    return connection_->remote();
  }

 private:
  using State = TcpConnection::State;

  bool Claim(Endpoint wanted) override {
    return !kernel_.network().IsListening(wanted);
  }
  void OnOptionSet() override;
  int TakeError(const OpenFile& file) override;

  bool Is(State state) const {
    return connection_ != nullptr && connection_->state() == state;
  }
  void Adopt(std::shared_ptr<TcpConnection> connection);
  // Makes the guest's socket show the state of the connection.
  void Update();
  void StopListening();

  std::shared_ptr<TcpConnection> connection_;
  bool connect_reported_ = false;
  bool read_closed_ = false;  // by shutdown
  int error_ = 0;
  bool listening_ = false;
  std::deque<std::shared_ptr<TcpConnection>> backlog_;
};

void TcpSocket::Adopt(std::shared_ptr<TcpConnection> connection) {
  connection_ = std::move(connection);
  local_ = connection_->local();
  connection_->set_on_change([this] { Update(); });
  OnOptionSet();
  Update();
}

void TcpSocket::Update() {
  if (!end_.valid()) return;
  TcpConnection& connection = *connection_;
  const Slice bytes = connection.received();
  if (!bytes.empty()) {
    const ssize_t n =
        ::send(end_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n > 0) connection.Consume(std::size_t(n));
  }
  if (connection.received().empty() &&
      (connection.receive_closed() || read_closed_)) {
    ::shutdown(end_.get(), SHUT_WR);
  }
  const TcpError error = connection.error();
  if (error != TcpError::kNone) {
    error_ = error == TcpError::kRefused    ? ECONNREFUSED
             : error == TcpError::kTimedOut ? ETIMEDOUT
             : connection.receive_closed()  ? EPIPE
                                            : ECONNRESET;
    end_ = {};  // the guest's socket now shows POLLHUP
  } else if (connection.room() >= TcpConnection::kBufferBytes / 3 ||
             connection.send_closed()) {
    MakeWritable();
  }
  kernel_.ScheduleTurn();
}

int TcpSocket::TakeError(const OpenFile& file) {
  // This clears the POLLERR of the Unix socket.
  int ignored = 0;
  socklen_t size = sizeof ignored;
  ::getsockopt(file.copy.get(), SOL_SOCKET, SO_ERROR, &ignored, &size);
  return std::exchange(error_, 0);
}

void TcpSocket::OnOptionSet() {
  if (connection_ == nullptr) return;
  const auto duration = [this](int name, Nanos unit, Nanos otherwise) {
    const int value = Option(IPPROTO_TCP, name);
    return value > 0 ? value * unit : otherwise;
  };
  const TcpTimeouts usual;
  connection_->set_timeouts(
      {.keepalive = Option(SOL_SOCKET, SO_KEEPALIVE) != 0,
       .keepalive_idle = duration(TCP_KEEPIDLE, kSecond, usual.keepalive_idle),
       .keepalive_interval =
           duration(TCP_KEEPINTVL, kSecond, usual.keepalive_interval),
       .keepalive_probes =
           Option(IPPROTO_TCP, TCP_KEEPCNT, usual.keepalive_probes),
       .unacknowledged = duration(TCP_USER_TIMEOUT, kMillisecond, 0)});
}

Outcome TcpSocket::Connect(Thread& thread, OpenFile& file, Endpoint to) {
  if (listening_) return -EISCONN;
  if (connection_ == nullptr) {
    MakeUnwritable(file);
    Adopt(kernel_.network().Connect(to, local_));
    thread.call.begun = true;
  }
  if (Is(State::kConnecting)) {
    const Outcome outcome = file.Wait(thread, POLLOUT);
    if (outcome.result != -EAGAIN) return outcome;
    return thread.call.begun ? -EINPROGRESS : -EALREADY;
  }
  if (connection_->error() != TcpError::kNone) {
    return error_ != 0 ? -TakeError(file) : -ECONNABORTED;
  }
  return std::exchange(connect_reported_, true) ? -EISCONN : 0;
}

Outcome TcpSocket::Listen(const OpenFile& file) {
  if (connection_ != nullptr) return -EINVAL;
  if (listening_) return 0;
  if (local_.port == 0) local_.port = kernel_.network().NextPort();
  listening_ = kernel_.network().Listen(
      local_, [this](std::shared_ptr<TcpConnection> connection) {
        backlog_.push_back(std::move(connection));
        MakeReadable();
        kernel_.ScheduleTurn();
      });
  if (!listening_) return -EADDRINUSE;
  options_[{SOL_SOCKET, SO_ACCEPTCONN}] = std::string("\1\0\0\0", 4);
  MakeUnwritable(file);
  return 0;
}

void TcpSocket::StopListening() {
  if (!std::exchange(listening_, false)) return;
  kernel_.network().StopListening(local_);
  for (const auto& waiting : std::exchange(backlog_, {})) waiting->Abort();
}

Outcome TcpSocket::Accept(Thread& thread, OpenFile& file) {
  if (!listening_) return -EINVAL;
  if (backlog_.empty()) return file.Wait(thread, POLLIN);
  auto owner = std::make_unique<TcpSocket>(&kernel_);
  TcpSocket& accepted = *owner;
  const bool has_flags = thread.call.number == SYS_accept4;
  const std::int64_t number = kernel_.files().Open(
      thread, std::move(owner), has_flags ? thread.int_arg(3) : 0);
  if (number < 0) return number;
  WriteSized(thread, thread.arg(1), thread.arg(2),
             SocketAddress(backlog_.front()->remote()));
  accepted.options_ = options_;
  accepted.options_.erase({SOL_SOCKET, SO_ACCEPTCONN});
  accepted.connect_reported_ = true;
  accepted.Adopt(std::move(backlog_.front()));
  backlog_.pop_front();
  if (backlog_.empty()) MakeUnreadable(file);
  return number;
}

Outcome TcpSocket::Shutdown(int how) {
  if (listening_) {
    StopListening();
    ::shutdown(end_.get(), SHUT_WR);  // wakes a thread in accept
    return 0;
  }
  if (!Is(State::kOpen)) return -ENOTCONN;
  if (how != SHUT_RD) connection_->CloseSend();
  read_closed_ |= how != SHUT_WR;
  Update();
  return 0;
}

Outcome TcpSocket::Read(Thread& thread, OpenFile& file, const Transfer& into) {
  if (connection_ == nullptr) return -ENOTCONN;
  if (into.size == 0) return 0;
  into.SetSender(thread, "");
  std::uint64_t& done = thread.call.bytes_done;
  const bool wants_all = (into.flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL;
  const std::size_t room = std::min(into.size, kMostReceivedBytes);
  const auto buffer = std::make_unique_for_overwrite<char[]>(room);
  do {
    const ssize_t n =
        ::recv(file.copy.get(), buffer.get(), std::min(room, into.size - done),
               MSG_DONTWAIT | (into.flags & MSG_PEEK));
    if (n < 0 && errno == EAGAIN) return file.Wait(thread, POLLIN, into.flags);
    if (n <= 0 && done == 0 && error_ != EPIPE) return -TakeError(file);
    if (n <= 0) break;
    if (!into.Scatter(thread, done, {buffer.get(), std::size_t(n)})) {
      return -EFAULT;
    }
    done += std::uint64_t(n);
    Update();
  } while (wants_all && done < into.size);
  return std::int64_t(done);
}

Outcome TcpSocket::Write(Thread& thread, OpenFile& file, const Transfer& from) {
  if (Is(State::kConnecting)) return file.Wait(thread, POLLOUT, from.flags);
  std::uint64_t& done = thread.call.bytes_done;
  if (!Is(State::kOpen) || connection_->send_closed()) {
    if (done > 0) return std::int64_t(done);
    const int error = TakeError(file);
    if (error != 0 && error != EPIPE) return -error;
    if ((from.flags & MSG_NOSIGNAL) == 0) kernel_.SignalThread(thread, SIGPIPE);
    return -EPIPE;
  }
  const std::uint64_t n = std::min(connection_->room(), from.size - done);
  const std::string bytes = from.Gather(thread, done, n);
  if (bytes.size() < n) return -EFAULT;
  kernel_.run().audit.AddBytes(bytes);
  connection_->Send(bytes);
  done += n;
  if (connection_->room() == 0) MakeUnwritable(file);
  if (done == from.size || (from.own_bytes && done > 0)) {
    return std::int64_t(done);
  }
  return file.Wait(thread, POLLOUT, from.flags);
}

void TcpSocket::OnClosed(bool unread) {
  if (connection_ == nullptr) return;
  connection_->set_on_change(nullptr);
  const auto linger = options_.find({SOL_SOCKET, SO_LINGER});
  const bool discards = Option(SOL_SOCKET, SO_LINGER) != 0 &&
                        linger->second.ends_with(std::string(4, '\0'));
  if (unread || discards) connection_->Abort();
}

}  // namespace

std::unique_ptr<InternetSocket> MakeTcpSocket(Kernel* kernel) {
  return std::make_unique<TcpSocket>(kernel);
}

}  // namespace wringer::sim::guest
