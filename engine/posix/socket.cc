#include "engine/posix/socket.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/posix/errors.h"
#include "engine/posix/small_files.h"

namespace wringer::posix {
namespace {

constexpr int kBacklog = 1024;
// Number of reads from one socket before other sockets are served.
constexpr std::size_t kReadsPerTurn = 4;
// The same for new connections. The loop reports the remaining ones again.
constexpr int kAcceptsPerTurn = 16;
// A connection to a peer is closed if the peer acknowledges no data for this
// long.
constexpr int kUserTimeoutMs = 5000;
// Larger buffers are freed once they are empty.
constexpr std::size_t kMaxRetainedBytes = 256 << 10;

void SetOption(int fd, int level, int name, int value) {
  // Ignore errors: sockets also work without these options.
  ::setsockopt(fd, level, name, &value, sizeof value);
}

void SetTcpOptions(int fd) {
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
}

}  // namespace

// ---- a stream ----

Socket::Socket(Loop* loop, int fd, SocketHandler* user, Tls tls)
    : loop_(loop), handler_(user), tls_(std::move(tls)), fd_(fd) {
  SetTcpOptions(fd_);
  UpdateEpollEvents();
}

Socket::Socket(Loop* loop, const Address& to, SocketHandler* user, Tls tls)
    : loop_(loop),
      handler_(user),
      tls_(std::move(tls)),
      fd_(::socket(to.storage.ss_family,
                   SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)),
      connecting_(true) {
  connect_errno_ = errno;
  if (fd_ >= 0) {
    SetTcpOptions(fd_);
    SetOption(fd_, IPPROTO_TCP, TCP_USER_TIMEOUT, kUserTimeoutMs);
    const bool done = ::connect(fd_, AsSockaddr(to), to.size) == 0;
    if (done || errno == EINPROGRESS) {
      connect_errno_ = 0;
      UpdateEpollEvents();
      return;
    }
    connect_errno_ = errno;
  }
  flush_scheduled_ = true;
  loop_->AtTurnEnd(this);
}

Socket::~Socket() {
  if (flush_scheduled_) loop_->CancelAtTurnEnd(this);
  if (fd_ < 0) return;
  loop_->Unwatch(fd_);
  ::close(fd_);
}

void Socket::UpdateEpollEvents() {
  std::uint32_t events = 0;
  if (reading_ && !connecting_ && !close_when_sent_) events |= EPOLLIN;
  if (send_blocked_ || connecting_) events |= EPOLLOUT;
  loop_->Watch(fd_, events, this);
}

void Socket::SetReading(bool reading) {
  if (reading_ == reading) return;
  reading_ = reading;
  if (fd_ >= 0) UpdateEpollEvents();
}

void Socket::OnReady(std::uint32_t epoll_events) {
  if (connecting_) {
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return Finish(StatusFromErrno(error, "connect"));
    connecting_ = false;
    UpdateEpollEvents();
    return handler_->OnConnected();
  }
  if ((epoll_events & EPOLLOUT) != 0) Send();
  if (fd_ < 0) return;
  if (reading_ && !close_when_sent_) return Read();
  // Reading is off, so only this event tells that the other side has closed.
  if ((epoll_events & (EPOLLERR | EPOLLHUP)) != 0) Finish(absl::OkStatus());
}

void Socket::Read() {
  std::string& buffer = loop_->scratch();
  for (std::size_t i = 0; i < kReadsPerTurn && reading_ && !close_when_sent_;
       ++i) {
    const ssize_t got = ::recv(fd_, buffer.data(), buffer.size(), 0);
    if (got == 0 && handler_->OnPeerShutdown()) return;
    if (got == 0) return Finish(absl::OkStatus());
    if (got < 0) {
      if (errno == EAGAIN || errno == EINTR) return;
      return Finish(StatusFromErrno(errno, "receive"));
    }
    const Slice arrived(buffer.data(), std::size_t(got));
    if (tls_ == nullptr) {
      handler_->OnBytes(arrived);
    } else if (!Decrypt(arrived)) {
      return;
    }
    if (fd_ < 0 || std::size_t(got) < buffer.size()) return;
  }
}

bool Socket::Decrypt(Slice arrived) {
  const absl::Status taken = tls_->DecryptInput(arrived, [this](Slice plain) {
    if (!close_when_sent_) handler_->OnBytes(plain);
  });
  if (taken.ok() && (!tls_->peer_closed() || handler_->OnPeerShutdown())) {
    Flush();  // send handshake data, and output that waited for it
    return true;
  }
  // Try to send the TLS alert, so that the other side learns the reason.
  const Slice alert = tls_->output();
  [[maybe_unused]] const ssize_t put =
      ::send(fd_, alert.data(), alert.size(), MSG_NOSIGNAL);
  Finish(taken);
  return false;
}

std::size_t Socket::backlog() const {
  int queued = 0;
  if (fd_ < 0 || ::ioctl(fd_, TIOCOUTQ, &queued) != 0) queued = 0;
  return unsent_bytes() + static_cast<std::size_t>(queued);
}

void Socket::Flush() {
  if (flush_scheduled_ || send_blocked_ || connecting_ || fd_ < 0) return;
  flush_scheduled_ = true;
  loop_->AtTurnEnd(this);
}

void Socket::OnTurnEnd() {
  flush_scheduled_ = false;
  if (connect_errno_ != 0)
    return Finish(StatusFromErrno(connect_errno_, "connect"));
  if (fd_ >= 0) Send();
}

Slice Socket::NextBytesToSend() {
  if (tls_ == nullptr) return Slice(output_).substr(output_offset_);
  if (tls_->output().empty()) {
    output_offset_ += tls_->Encrypt(Slice(output_).substr(output_offset_));
  }
  const bool last = close_when_sent_ && output_offset_ == output_.size();
  if (tls_->output().empty() && last) tls_->SendCloseNotify();
  return tls_->output();
}

void Socket::Send() {
  for (Slice next = NextBytesToSend(); !next.empty();
       next = NextBytesToSend()) {
    const ssize_t put = ::send(fd_, next.data(), next.size(), MSG_NOSIGNAL);
    if (put >= 0) {
      tls_ == nullptr ? void(output_offset_ += std::size_t(put))
                      : tls_->ConsumeOutput(std::size_t(put));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno != EAGAIN) return Finish(StatusFromErrno(errno, "send"));
    if (close_requested_)
      return Finish(absl::OkStatus());  // drop unsent TLS bytes
    DiscardSentBytes();
    if (!send_blocked_) {
      send_blocked_ = true;
      UpdateEpollEvents();
    }
    return;
  }
  // Output can remain here only during the TLS handshake. Decrypt flushes it
  // when the handshake is done.
  if (output_offset_ < output_.size() && !close_when_sent_) return;
  sent_and_discarded_ += std::exchange(output_offset_, 0);
  output_.clear();
  if (output_.capacity() > kMaxRetainedBytes) std::string().swap(output_);
  if (send_blocked_) {
    send_blocked_ = false;
    UpdateEpollEvents();
  }
  if (close_when_sent_) return Finish(absl::OkStatus());
  handler_->OnSent();
}

// Drops the sent prefix of output_. Otherwise output_ would grow forever on a
// stream that is never fully drained.
void Socket::DiscardSentBytes() {
  if (output_offset_ < kMaxRetainedBytes || output_offset_ < output_.size() / 2)
    return;
  output_.erase(0, output_offset_);
  sent_and_discarded_ += std::exchange(output_offset_, 0);
}

void Socket::CloseWhenSent() {
  if (close_when_sent_ || fd_ < 0) return;
  close_when_sent_ = true;
  UpdateEpollEvents();
  Flush();
}

void Socket::Close() {
  if (fd_ < 0 || close_requested_) return;
  output_.clear();
  output_offset_ = 0;
  close_when_sent_ = close_requested_ = true;
  // Do not wait until the other side has read what was sent before.
  send_blocked_ = false;
  UpdateEpollEvents();
  if (flush_scheduled_) return;
  flush_scheduled_ = true;
  loop_->AtTurnEnd(this);
}

void Socket::Finish(const absl::Status& why) {
  if (fd_ >= 0) {
    loop_->Unwatch(fd_);
    ::close(fd_);
  }
  fd_ = -1;
  handler_->OnClosed(why);
}

// ---- listening ----

void RejectConnection(int fd, Slice words) {
  // The send buffer of a new connection has room for a line. Ignore errors,
  // because the connection is closed anyway.
  [[maybe_unused]] const ssize_t put =
      ::send(fd, words.data(), words.size(), MSG_NOSIGNAL);
  ::close(fd);
}

absl::StatusOr<std::unique_ptr<Listener>> Listener::Create(
    Loop* loop, const Address& address,
    absl::AnyInvocable<void(int fd, const Address& from)> on_accept) {
  const std::string what = absl::StrCat("listen on ", AddressText(address));
  Fd fd(::socket(address.storage.ss_family,
                 SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.ok()) return StatusFromErrno(errno, what);
  SetOption(fd.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  Address bound = address;
  bound.size = sizeof bound.storage;
  if (::bind(fd.get(), AsSockaddr(address), address.size) != 0 ||
      ::listen(fd.get(), kBacklog) != 0 ||
      ::getsockname(fd.get(), AsSockaddr(&bound), &bound.size) != 0) {
    const int error = errno;
    const absl::Status status = StatusFromErrno(error, what);
    if (error != EADDRINUSE) return status;
    return absl::Status(status.code(),
                        absl::StrCat(status.message(),
                                     ". Stop the program that uses this port, "
                                     "or choose another port"));
  }
  return std::unique_ptr<Listener>(
      new Listener(loop, fd.Release(), bound, std::move(on_accept)));
}

absl::StatusOr<std::unique_ptr<Listener>> Listener::CreateLocal(
    Loop* loop, const std::string& dir, const std::string& name,
    absl::AnyInvocable<void(int fd, const Address& from)> on_accept) {
  const std::string path = absl::StrCat(dir, "/", name);
  // A Unix socket address holds only 107 bytes, and the path may be longer. So
  // refer to the directory by its file descriptor.
  const Fd place = OpenFile(dir, O_RDONLY | O_DIRECTORY);
  Fd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_un local{};
  local.sun_family = AF_UNIX;
  const std::string shorter =
      absl::StrCat("/proc/self/fd/", place.get(), "/", name);
  WR_CHECK(shorter.size() < sizeof local.sun_path);
  std::memcpy(local.sun_path, shorter.data(), shorter.size());
  Address address;
  address.size = sizeof local;
  std::memcpy(&address.storage, &local, sizeof local);
  ::unlink(path.c_str());
  // Linux creates the socket file with the mode that fchmod sets here.
  const bool done = place.ok() && fd.ok() && ::fchmod(fd.get(), 0600) == 0 &&
                    ::bind(fd.get(), AsSockaddr(address), address.size) == 0 &&
                    ::listen(fd.get(), kBacklog) == 0;
  const int error = errno;
  if (!done) return StatusFromErrno(error, absl::StrCat("listen on ", path));
  std::unique_ptr<Listener> listener(
      new Listener(loop, fd.Release(), address, std::move(on_accept)));
  listener->socket_path_ = path;
  return listener;
}

Listener::Listener(
    Loop* loop, int fd, const Address& address,
    absl::AnyInvocable<void(int fd, const Address& from)> on_accept)
    : loop_(loop),
      fd_(fd),
      spare_fd_(::open("/dev/null", O_RDONLY | O_CLOEXEC)),
      address_(address),
      on_accept_(std::move(on_accept)) {
  loop_->Watch(fd_, EPOLLIN, this);
}

Listener::~Listener() {
  loop_->Unwatch(fd_);
  ::close(fd_);
  if (spare_fd_ >= 0) ::close(spare_fd_);
  if (!socket_path_.empty()) ::unlink(socket_path_.c_str());
}

void Listener::OnReady(std::uint32_t) {
  for (int i = 0; i < kAcceptsPerTurn; ++i) {
    Address from;
    from.size = sizeof from.storage;
    const int fd = ::accept4(fd_, AsSockaddr(&from), &from.size,
                             SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      on_accept_(fd, from);
      continue;
    }
    if (errno == EMFILE || errno == ENFILE) return AcceptAndClose();
    if (errno != EINTR && errno != ECONNABORTED) return;
  }
}

void Listener::AcceptAndClose() {
  if (spare_fd_ >= 0) ::close(spare_fd_);
  const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
  if (fd >= 0) ::close(fd);
  spare_fd_ = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
}

}  // namespace wringer::posix
