// A guest's TCP socket. Received bytes are written to our end of its Unix
// socket, and sent bytes are copied from the guest's memory.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <deque>

#include "sim/linux/syscalls/internet_socket.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kMaxReceivedBytes = 256 << 10;  // in one step

class TcpSocket final : public InternetSocket {
 public:
  TcpSocket(Kernel* kernel, int family)
      : InternetSocket(kernel, family, SOCK_STREAM) {}
  ~TcpSocket() override {
    StopListening();
    if (connection_ != nullptr) connection_->Close();
  }

  Outcome Connect(Thread& thread, OpenFile& file) override;
  Outcome Listen(const OpenFile& file) override;
  Outcome Accept(Thread& thread, OpenFile& file) override;
  Outcome Shutdown(int how) override;
  Outcome Read(Thread& thread, OpenFile& file, const IoTransfer& into) override;
  Outcome Write(Thread& thread, OpenFile& file,
                const IoTransfer& from) override;
  void OnClosed(bool unread) override;

  std::optional<Endpoint> peer() const override {
    if (!IsInState(State::kOpen)) return std::nullopt;
    return connection_->remote();
  }
  int state() const override;
  std::size_t BytesToRead(const OpenFile& file) const override;
  std::size_t BytesUnacknowledged() const override {
    return connection_ == nullptr ? 0 : connection_->unacknowledged_bytes();
  }

 private:
  using State = TcpConnection::State;

  bool IsAddressInUse(Endpoint wanted) const override;
  // True if another socket is bound to `wanted`, and does not share it.
  bool ConflictsWithSocket(Endpoint wanted) const;
  bool ReusesAddress() const {
    return IntOption(SOL_SOCKET, SO_REUSEADDR) != 0 ||
           IntOption(SOL_SOCKET, SO_REUSEPORT) != 0;
  }
  void OnOptionSet() override;
  std::optional<std::string> ReadStateOption(int level, int name,
                                             const OpenFile& file) override;
  // Returns and clears the pending error (SO_ERROR).
  int TakeError(const OpenFile& file);
  std::string TcpInfo() const;
  Outcome ConnectAgain(Thread& thread, const OpenFile& file);

  bool IsInState(State state) const {
    return connection_ != nullptr && connection_->state() == state;
  }
  void AttachConnection(std::shared_ptr<TcpConnection> connection);
  // Makes the guest's socket show the state of the connection.
  void PropagateToGuestSocket();
  void StopListening();

  std::shared_ptr<TcpConnection> connection_;
  bool connect_reported_ = false;
  bool connect_failed_ = false;  // and connect has returned the error
  bool read_closed_ = false;     // by shutdown
  int error_ = 0;
  std::size_t unread_bytes_ = 0;  // in the guest's Unix socket
  bool listening_ = false;
  std::deque<std::shared_ptr<TcpConnection>> backlog_;
};

void TcpSocket::AttachConnection(std::shared_ptr<TcpConnection> connection) {
  connection_ = std::move(connection);
  local_ = connection_->local();
  connection_->set_on_change([this] { PropagateToGuestSocket(); });
  OnOptionSet();
  PropagateToGuestSocket();
}

void TcpSocket::PropagateToGuestSocket() {
  if (!supervisor_end_.valid()) return;
  TcpConnection& connection = *connection_;
  const Slice bytes = connection.received();
  if (!bytes.empty()) {
    const ssize_t n =
        ::send(supervisor_end_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n > 0) {
      unread_bytes_ += std::size_t(n);
      connection.Consume(std::size_t(n));
    }
  }
  const bool at_end = connection.received().empty() &&
                      (connection.receive_closed() || read_closed_);
  if (at_end) ::shutdown(supervisor_end_.get(), SHUT_WR);
  const TcpError error = connection.error();
  if (error != TcpError::kNone) {
    error_ = error == TcpError::kRefused       ? ECONNREFUSED
             : error == TcpError::kUnreachable ? EHOSTUNREACH
             : error == TcpError::kTimedOut    ? ETIMEDOUT
             : connection.receive_closed()     ? EPIPE
                                               : ECONNRESET;
    kernel_.virtual_files().HangUp(kernel_, *this, /*error=*/true);
  } else if (at_end && connection.send_closed()) {
    kernel_.virtual_files().HangUp(kernel_, *this, /*error=*/false);
  } else if (connection.send_space() >= TcpConnection::kBufferBytes / 3 ||
             connection.send_closed()) {
    MakeWritable();
  }
  kernel_.ScheduleTurn();
}

int TcpSocket::TakeError(const OpenFile& file) {
  // This clears the POLLERR of the Unix socket.
  int ignored = 0;
  socklen_t size = sizeof ignored;
  ::getsockopt(file.descriptor_copy.get(), SOL_SOCKET, SO_ERROR, &ignored,
               &size);
  return std::exchange(error_, 0);
}

int TcpSocket::state() const {
  if (listening_) return TCP_LISTEN;
  if (IsInState(State::kConnecting)) return TCP_SYN_SENT;
  if (!IsInState(State::kOpen)) return TCP_CLOSE;
  if (connection_->receive_closed()) {
    return connection_->send_closed() ? TCP_LAST_ACK : TCP_CLOSE_WAIT;
  }
  return connection_->send_closed() ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
}

std::size_t TcpSocket::BytesToRead(const OpenFile&) const {
  if (connection_ == nullptr) return 0;
  return unread_bytes_ + connection_->received().size();
}

std::string TcpSocket::TcpInfo() const {
  tcp_info info{};
  info.tcpi_state = std::uint8_t(state());
  info.tcpi_snd_mss = info.tcpi_rcv_mss = info.tcpi_advmss =
      std::uint32_t(IntOption(IPPROTO_TCP, TCP_MAXSEG));
  info.tcpi_pmtu = std::uint32_t(IntOption(IPPROTO_IP, IP_MTU));
  info.tcpi_snd_cwnd = 10;
  if (connection_ != nullptr) {
    info.tcpi_retransmits = std::uint8_t(connection_->retries());
    info.tcpi_rtt = std::uint32_t(connection_->round_trip() / kMicrosecond);
  }
  // The struct of Linux 5.12 is longer than that of glibc.
  constexpr std::size_t kKernelInfoBytes = 232;
  std::string bytes = BytesOf(info);
  bytes.resize(kKernelInfoBytes);
  return bytes;
}

std::optional<std::string> TcpSocket::ReadStateOption(int level, int name,
                                                      const OpenFile& file) {
  if (level == SOL_SOCKET && name == SO_ERROR) return BytesOf(TakeError(file));
  if (level == SOL_SOCKET && name == SO_ACCEPTCONN) {
    return BytesOf(int{listening_});
  }
  if (level == IPPROTO_TCP && name == TCP_INFO) return TcpInfo();
  return Socket::ReadStateOption(level, name, file);
}

void TcpSocket::OnOptionSet() {
  if (connection_ == nullptr) return;
  const auto option = [this](int name) {
    return std::max(IntOption(IPPROTO_TCP, name), 1);
  };
  connection_->set_reuses_address(ReusesAddress());
  connection_->set_timeouts(
      {.keepalive = IntOption(SOL_SOCKET, SO_KEEPALIVE) != 0,
       .keepalive_idle = option(TCP_KEEPIDLE) * kSecond,
       .keepalive_interval = option(TCP_KEEPINTVL) * kSecond,
       .keepalive_probes = option(TCP_KEEPCNT),
       .user_timeout =
           IntOption(IPPROTO_TCP, TCP_USER_TIMEOUT) * kMillisecond});
}

bool TcpSocket::ConflictsWithSocket(Endpoint wanted) const {
  for (const TcpSocket* other : kernel_.virtual_files().All<TcpSocket>()) {
    // The network stack knows the connections.
    if (other == this || other->connection_ != nullptr ||
        !ConflictsWith(wanted, *other) ||
        BothHaveOption(SO_REUSEPORT, *other)) {
      continue;
    }
    if (other->listening_ || !BothHaveOption(SO_REUSEADDR, *other)) return true;
  }
  return false;
}

bool TcpSocket::IsAddressInUse(Endpoint wanted) const {
  return ConflictsWithSocket(wanted) ||
         (!IsIpv6Only() &&
          kernel_.network().IsHeldByConnection(wanted, ReusesAddress()));
}

// The failed attempt has hung up the guest's Unix socket for good. So its
// descriptor gets a new socket with the same settings.
Outcome TcpSocket::ConnectAgain(Thread& thread, const OpenFile& file) {
  auto fresh = std::make_unique<TcpSocket>(&kernel_, family());
  fresh->options_ = options_;
  fresh->local_ = fresh->bound_endpoint_ = bound_endpoint_;
  const std::int64_t opened = kernel_.virtual_files().Open(
      thread, std::move(fresh), file.IsBlocking() ? 0 : O_NONBLOCK);
  if (opened < 0) return opened;
  Tracee& tracee = thread.tracee;
  const std::uint64_t number = thread.arg(0);
  const bool closes_on_exec =
      tracee.InjectSyscall(kSyscallInstruction, SYS_fcntl, {number, F_GETFD}) !=
      0;
  tracee.InjectSyscall(
      kSyscallInstruction, SYS_dup3,
      {std::uint64_t(opened), number, closes_on_exec ? O_CLOEXEC : 0u});
  tracee.InjectSyscall(kSyscallInstruction, SYS_close, {std::uint64_t(opened)});
  tracee.ReenterSyscall();
  OpenFile replaced(thread, int(number));
  for (const int name : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    timeval limit{};
    socklen_t size = sizeof limit;
    ::getsockopt(file.descriptor_copy.get(), SOL_SOCKET, name, &limit, &size);
    ::setsockopt(replaced.descriptor_copy.get(), SOL_SOCKET, name, &limit,
                 size);
  }
  return replaced.As<TcpSocket>()->Connect(thread, replaced);
}

Outcome TcpSocket::Connect(Thread& thread, OpenFile& file) {
  Endpoint to;
  if (const auto error = ReadDestination(thread, thread.arg(1), &to))
    return error;
  if (listening_) return -EISCONN;
  if (connect_failed_) return ConnectAgain(thread, file);
  if (connection_ == nullptr) {
    MakeUnwritable(file);
    AttachConnection(kernel_.network().Connect(to, local_));
    thread.call.one_time_work_done = true;
  }
  if (IsInState(State::kConnecting)) {
    const Outcome outcome = file.Wait(thread, POLLOUT);
    if (outcome.result != -EAGAIN) return outcome;
    return thread.call.one_time_work_done ? -EINPROGRESS : -EALREADY;
  }
  if (connection_->error() != TcpError::kNone && !connect_reported_) {
    connect_failed_ = true;
    return error_ != 0 ? -TakeError(file) : -ECONNABORTED;
  }
  return std::exchange(connect_reported_, true) ? -EISCONN : 0;
}

Outcome TcpSocket::Listen(const OpenFile& file) {
  if (connection_ != nullptr) return -EINVAL;
  if (listening_) return 0;
  if (local_.port == 0 ? !BindTo(local_) : ConflictsWithSocket(local_)) {
    return -EADDRINUSE;
  }
  listening_ =
      IsIpv6Only() || kernel_.network().Listen(
                          local_,
                          [this](std::shared_ptr<TcpConnection> connection) {
                            backlog_.push_back(std::move(connection));
                            MakeReadable();
                            kernel_.ScheduleTurn();
                          },
                          serial());
  MakeUnwritable(file);
  return 0;
}

void TcpSocket::StopListening() {
  if (!std::exchange(listening_, false)) return;
  kernel_.network().StopListening(local_, serial());
  for (const auto& waiting : std::exchange(backlog_, {})) waiting->Abort();
}

Outcome TcpSocket::Accept(Thread& thread, OpenFile& file) {
  if (!listening_) return -EINVAL;
  if (backlog_.empty()) return file.Wait(thread, POLLIN);
  auto owner = std::make_unique<TcpSocket>(&kernel_, family());
  TcpSocket& accepted = *owner;
  const bool has_flags = thread.call.number == SYS_accept4;
  const std::int64_t number = kernel_.virtual_files().Open(
      thread, std::move(owner), has_flags ? thread.int_arg(3) : 0);
  if (number < 0) return number;
  WriteWithLength(thread, thread.arg(1), thread.arg(2),
                  SockaddrBytesOf(backlog_.front()->remote()));
  accepted.options_ = options_;
  accepted.serving_port_ = local_.port;
  accepted.connect_reported_ = true;
  accepted.AttachConnection(std::move(backlog_.front()));
  backlog_.pop_front();
  if (backlog_.empty()) MakeUnreadable(file);
  return number;
}

Outcome TcpSocket::Shutdown(int how) {
  if (listening_) {
    StopListening();
    ::shutdown(supervisor_end_.get(), SHUT_WR);  // wakes a thread in accept
    return 0;
  }
  if (!IsInState(State::kOpen)) return -ENOTCONN;
  if (how != SHUT_RD) connection_->CloseSend();
  read_closed_ |= how != SHUT_WR;
  PropagateToGuestSocket();
  return 0;
}

Outcome TcpSocket::Read(Thread& thread, OpenFile& file,
                        const IoTransfer& into) {
  if (connection_ == nullptr) return -ENOTCONN;
  if (into.size == 0) return 0;
  into.SetSender(thread, "");
  std::uint64_t& done = thread.call.bytes_done;
  const bool wants_all = (into.flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL;
  const std::size_t send_space = std::min(into.size, kMaxReceivedBytes);
  const auto buffer = std::make_unique_for_overwrite<char[]>(send_space);
  do {
    const ssize_t n = ::recv(file.descriptor_copy.get(), buffer.get(),
                             std::min(send_space, into.size - done),
                             MSG_DONTWAIT | (into.flags & MSG_PEEK));
    if (n < 0 && errno == EAGAIN) return file.Wait(thread, POLLIN, into.flags);
    if (n <= 0 && done == 0 && error_ != EPIPE) return -TakeError(file);
    if (n <= 0) break;
    if ((into.flags & MSG_PEEK) == 0) unread_bytes_ -= std::size_t(n);
    const bool discards = (into.flags & MSG_TRUNC) != 0;
    if (!discards &&
        !into.Scatter(thread, done, {buffer.get(), std::size_t(n)})) {
      return -EFAULT;
    }
    done += std::uint64_t(n);
    PropagateToGuestSocket();
  } while (wants_all && done < into.size);
  return std::int64_t(done);
}

Outcome TcpSocket::Write(Thread& thread, OpenFile& file,
                         const IoTransfer& from) {
  if (IsInState(State::kConnecting))
    return file.Wait(thread, POLLOUT, from.flags);
  std::uint64_t& done = thread.call.bytes_done;
  if (!IsInState(State::kOpen) || connection_->send_closed()) {
    if (done > 0) return std::int64_t(done);
    const int error = TakeError(file);
    if (error != 0 && error != EPIPE) return -error;
    if ((from.flags & MSG_NOSIGNAL) == 0) kernel_.SignalThread(thread, SIGPIPE);
    return -EPIPE;
  }
  const std::uint64_t n = std::min(connection_->send_space(), from.size - done);
  const std::string bytes = from.Gather(thread, done, n);
  if (bytes.size() < n) return -EFAULT;
  kernel_.shared_state().audit.AddBytesToDigest(bytes);
  connection_->Send(bytes);
  done += n;
  if (connection_->send_space() == 0) MakeUnwritable(file);
  if (done == from.size || (from.supervisor_bytes && done > 0)) {
    return std::int64_t(done);
  }
  return file.Wait(thread, POLLOUT, from.flags);
}

void TcpSocket::OnClosed(bool unread) {
  if (connection_ == nullptr) return;
  connection_->set_on_change(nullptr);
  const auto linger = options_.find({SOL_SOCKET, SO_LINGER});
  const bool discards = IntOption(SOL_SOCKET, SO_LINGER) != 0 &&
                        linger->second.ends_with(std::string(4, '\0'));
  if (unread || unread_bytes_ > 0 || discards) connection_->Abort();
}

}  // namespace

std::unique_ptr<Socket> MakeTcpSocket(Kernel* kernel, int family) {
  return std::make_unique<TcpSocket>(kernel, family);
}

}  // namespace wringer::sim::guest
