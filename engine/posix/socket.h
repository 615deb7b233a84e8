// Sockets on the event loop: listening, and connected streams.
#ifndef WR_ENGINE_POSIX_SOCKET_H_
#define WR_ENGINE_POSIX_SOCKET_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/posix/address.h"
#include "engine/posix/loop.h"
#include "engine/posix/tls.h"

namespace wringer::posix {

// The owner of a Socket. All functions are handlers. They must not destroy the
// socket; use Loop::Post() for that.
class SocketHandler {
 public:
  virtual ~SocketHandler() = default;
  virtual void OnConnected() {}  // only for sockets that connect
  // `bytes` is valid only during the call.
  virtual void OnBytes(Slice bytes) = 0;
  // Called when the operating system has accepted all data written so far.
  virtual void OnSent() {}
  // Called when the other side has stopped sending; it may still read. Return
  // true to keep the socket open for sending. The user must then turn reading
  // off, and close the socket later.
  virtual bool OnPeerShutdown() { return false; }
  // Called once, as the last call. `why` is OK if the other side closed the
  // connection normally, if Close() was called, or if the connection ended
  // while reading was off.
  virtual void OnClosed(const absl::Status& why) = 0;
};

// A stream of bytes. Data written during a turn (one iteration of the event
// loop) is sent in one call at the end of the turn. Data that the operating
// system does not accept yet stays in the socket.
class Socket final : private Watcher, private TurnEndHandler {
  // null: no encryption.
 public:
  using Tls = std::unique_ptr<TlsStream>;
  // Takes ownership of the connected descriptor `fd`. `loop` and `user` must
  // outlive the socket.
  Socket(Loop* loop, int fd, SocketHandler* user, Tls tls = nullptr);
  // Starts to connect. Then calls OnConnected or OnClosed of `user`.
  Socket(Loop* loop, const Address& to, SocketHandler* user, Tls tls = nullptr);
  ~Socket() override;
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // Append data to output(), then call Flush().
  std::string* output() { return &output_; }
  void Flush();
  // Number of bytes that the operating system has not accepted yet.
  std::size_t unsent_bytes() const {
    return output_.size() - output_offset_ + (tls_ ? tls_->output().size() : 0);
  }
  // The same plus those that it has accepted, but the peer has not
  // acknowledged. Makes a system call.
  std::size_t backlog() const;
  // TlsStream::ChannelBinding; empty without TLS. REQUIRES: OnBytes was called.
  std::string ChannelBinding() const {
    return tls_ ? tls_->ChannelBinding() : std::string();
  }
  // Number of bytes that the operating system has accepted so far. With TLS:
  // the bytes of output() that were encrypted.
  std::uint64_t total_sent_bytes() const {
    return sent_and_discarded_ + output_offset_;
  }
  // Turns receiving on or off. While it is off, the other side has to wait.
  void SetReading(bool reading);
  // Sends the remaining data, then closes.
  void CloseWhenSent();
  // Drops output(), and closes when the loop next ends a turn.
  void Close();
  bool closed() const { return fd_ < 0; }

 private:
  void OnReady(std::uint32_t epoll_events) override;
  void OnTurnEnd() override;
  void Read();
  // Returns false if the socket must not be used any more.
  bool Decrypt(Slice arrived);
  void Send();
  // The next bytes to pass to send(); empty if nothing can be sent.
  Slice NextBytesToSend();
  void DiscardSentBytes();
  void Finish(const absl::Status& why);
  void UpdateEpollEvents();

  Loop* const loop_;
  SocketHandler* const handler_;
  const Tls tls_;
  int fd_;
  bool connecting_ = false;
  bool reading_ = true;
  // The send buffer of the operating system is full.
  bool send_blocked_ = false;
  bool flush_scheduled_ = false;  // OnTurnEnd will be called
  bool close_when_sent_ = false;
  bool close_requested_ = false;  // Close was called
  // Errno of a failed connect, to be reported in OnTurnEnd.
  int connect_errno_ = 0;
  std::string output_;
  std::size_t output_offset_ = 0;  // number of bytes of output_ already sent
  std::uint64_t sent_and_discarded_ = 0;  // bytes sent and removed from output_
};

// Sends `words` on an accepted connection and closes it.
void RejectConnection(int fd, Slice words);

// Accepts connections. If the process has no file descriptors left, new
// connections are closed immediately, so that clients do not wait forever.
class Listener final : private Watcher {
 public:
  // `on_accept` takes ownership of the descriptor of each connection.
  static absl::StatusOr<std::unique_ptr<Listener>> Create(
      Loop* loop, const Address& address,
      absl::AnyInvocable<void(int fd, const Address& from)> on_accept);
  // Listens on a Unix socket file, to which only the user of this process can
  // connect. Replaces any file of that name, even if another process listens on
  // it. The destructor removes the file.
  static absl::StatusOr<std::unique_ptr<Listener>> CreateLocal(
      Loop* loop, const std::string& dir, const std::string& name,
      absl::AnyInvocable<void(int fd, const Address& from)> on_accept);
  ~Listener() override;

  // The address with the actual port, also if port 0 was requested.
  const Address& address() const { return address_; }

 private:
  Listener(Loop* loop, int fd, const Address& address,
           absl::AnyInvocable<void(int fd, const Address& from)> on_accept);
  void OnReady(std::uint32_t epoll_events) override;
  void AcceptAndClose();

  Loop* const loop_;
  const int fd_;
  // A spare descriptor. When the process has no descriptors left, we close this
  // one, so that we can accept a connection and close it.
  int spare_fd_;
  const Address address_;
  std::string socket_path_;  // path of the socket file; empty if there is none
  absl::AnyInvocable<void(int fd, const Address& from)> on_accept_;
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_SOCKET_H_
