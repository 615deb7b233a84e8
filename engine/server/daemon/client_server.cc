#include "engine/server/daemon/client_server.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/server/daemon/data_dir.h"
#include "engine/server/gateway/connection.h"

namespace wringer::daemon {

std::size_t MaxConnections() {
  constexpr rlim_t kMax = 10'000;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return kMax;
  return std::min(kMax, limit.rlim_cur / 2);
}

class ClientServer::Link final : private posix::SocketHandler,
                                 private gateway::ReplySink {
 public:
  Link(ClientServer* server, std::uint64_t id, int fd, std::string address,
       bool is_operator)
      : server_(server),
        id_(id),
        socket_(
            server->loop_, fd, this,
            server->options_.tls == nullptr || is_operator
                ? nullptr
                : std::make_unique<posix::TlsStream>(
                      server->options_.tls, posix::TlsStream::Role::kServer)),
        connection_(server->gateway_, this, std::move(address), is_operator) {}

  void StopReading() {
    drained_ = true;
    socket_.SetReading(false);
  }
  std::size_t unread() const { return socket_.unsent_bytes(); }
  std::size_t held() const { return held_; }
  bool authenticated() const { return connection_.authenticated(); }
  // Closes the connection if replies have waited too long for the client to
  // read.
  void CloseIfSlow(Nanos now) {
    if (closing_) return;
    const bool reads = unread() == 0 || socket_.total_sent_bytes() != sent_;
    sent_ = socket_.total_sent_bytes();
    if (reads || slow_since_ == 0) {
      slow_since_ = now;
    } else if (now - slow_since_ >= server_->options_.slow_client_timeout) {
      ++server_->slow_clients_closed_;
      Close();
    }
  }
  // The socket closes in the next turn of the event loop. Stop counting its
  // memory now. Otherwise OnMemoryChanged would disconnect more clients.
  void Close() {
    closing_ = true;
    server_->OnMemoryChanged(std::exchange(held_, 0), 0);
    socket_.Close();
  }

 private:
  void OnBytes(Slice bytes) override {
    server_->received_bytes_ += bytes.size();
    connection_.Feed(bytes);
  }
  bool OnPeerShutdown() override {
    StopReading();
    connection_.EndInput();
    return true;
  }
  void OnSent() override {
    server_->sent_bytes_ += socket_.total_sent_bytes() -
                            std::exchange(counted_, socket_.total_sent_bytes());
    connection_.OnRepliesDrained();
    ApplyBackpressure();
  }
  void OnClosed(const absl::Status&) override {
    server_->OnMemoryChanged(std::exchange(held_, 0), 0);
    server_->Drop(id_);
  }
  void Abort() override { Close(); }
  std::string* output() override { return socket_.output(); }
  bool full() const override {
    return socket_.unsent_bytes() > server_->options_.max_unread_bytes;
  }
  void OnReplies(bool last) override {
    socket_.Flush();
    if (last) return socket_.CloseWhenSent();
    ApplyBackpressure();
  }

  void ApplyBackpressure() {
    if (closing_ || socket_.closed()) return;
    const ClientServerOptions& options = server_->options_;
    // Many clients send a whole pipeline before they read a reply. If the
    // server stopped reading too, both sides would wait. So accept more input
    // from a client with many unread replies, as long as there is enough
    // memory and the client has logged in.
    const std::size_t most =
        full() && authenticated() &&
                server_->buffered_bytes() < options.max_total_bytes / 2
            ? options.max_total_bytes / 8
            : options.max_waiting_bytes;
    socket_.SetReading(!drained_ && connection_.waiting_bytes() <= most);
    const std::size_t now =
        connection_.buffered_bytes() + socket_.unsent_bytes();
    server_->OnMemoryChanged(std::exchange(held_, now), now);
  }

  ClientServer* const server_;
  const std::uint64_t id_;
  bool drained_ = false;
  bool closing_ = false;
  // When the client was last seen reading; 0: not checked yet.
  Nanos slow_since_ = 0;
  std::uint64_t sent_ = 0;     // socket_.total_sent_bytes() at the last check
  std::uint64_t counted_ = 0;  // the part of it that the server has counted
  std::size_t held_ = 0;       // bytes last reported to OnMemoryChanged
  posix::Socket socket_;
  gateway::Connection connection_;
};

absl::StatusOr<std::unique_ptr<ClientServer>> ClientServer::Create(
    const ClientServerOptions& options, posix::Loop* loop,
    gateway::Gateway* gateway) {
  std::unique_ptr<ClientServer> server(
      new ClientServer(options, loop, gateway));
  WR_ASSIGN_OR_RETURN(
      server->listener_,
      posix::Listener::Create(
          loop, options.address,
          [raw = server.get()](int fd, const posix::Address& from) {
            raw->OnAccept(fd, posix::AddressText(from), false);
          }));
  WR_ASSIGN_OR_RETURN(server->admin_listener_,
                      posix::Listener::CreateLocal(
                          loop, options.folder, "admin.sock",
                          [raw = server.get()](int fd, const posix::Address&) {
                            raw->OnAccept(fd, "admin.sock", true);
                          }));
  server->listen_address_ = posix::AddressText(server->listener_->address());
  return server;
}

ClientServer::ClientServer(const ClientServerOptions& options,
                           posix::Loop* loop, gateway::Gateway* gateway)
    : options_(options), loop_(loop), gateway_(gateway) {
  OnTimer(0);
}

ClientServer::~ClientServer() { loop_->CancelTimer(timer_); }

void ClientServer::OnTimer(std::uint64_t) {
  constexpr Nanos kLooks = 8;
  const Nanos now = loop_->Monotonic();
  for (const auto& [id, link] : links_) link->CloseIfSlow(now);
  timer_ = loop_->ArmTimer(options_.slow_client_timeout / kLooks, this, 0);
}

void ClientServer::OnAccept(int fd, std::string from, bool is_operator) {
  // The client would miss keys, and the import would overwrite its writes.
  if (!is_operator && HasMarkerFile(options_.folder, "importing")) {
    return posix::RejectConnection(
        fd,
        "-LOADING a backup is being imported; see `wringer deploy status`\r\n");
  }
  if (!is_operator && links_.size() >= options_.max_connections) {
    ++rejected_connections_;
    if (!CloseUnauthenticated()) {
      return posix::RejectConnection(fd,
                                     "-ERR max number of clients reached\r\n");
    }
  }
  const std::uint64_t id = ++last_link_id_;
  links_.emplace(
      id, std::make_unique<Link>(this, id, fd, std::move(from), is_operator));
}

bool ClientServer::CloseUnauthenticated() {
  for (auto it = links_.upper_bound(last_examined_link_id_); it != links_.end();
       ++it) {
    last_examined_link_id_ = it->first;
    if (it->second->authenticated()) continue;
    it->second->Close();
    return true;
  }
  return false;
}

void ClientServer::Drop(std::uint64_t id) {
  const auto link = links_.find(id);
  if (link == links_.end()) return;
  // The link's own socket calls Drop, and the socket must exist until the call
  // returns. So destroy the link in the next turn of the event loop.
  loop_->Post([dead = std::move(link->second)]() mutable { dead.reset(); });
  links_.erase(link);
}

void ClientServer::OnMemoryChanged(std::size_t before, std::size_t now) {
  buffered_bytes_ += now - before;
  if (buffered_bytes_ <= options_.max_total_bytes || now <= before) return;
  const auto most = std::max_element(
      links_.begin(), links_.end(), [](const auto& a, const auto& b) {
        return a.second->held() < b.second->held();
      });
  if (most == links_.end() || most->second->held() == 0) return;
  ++large_clients_closed_;
  most->second->Close();
}

void ClientServer::Drain() {
  listener_.reset();
  admin_listener_.reset();
  for (const auto& [id, link] : links_) link->StopReading();
}

std::size_t ClientServer::unread_reply_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [id, link] : links_) bytes += link->unread();
  return bytes;
}

}  // namespace wringer::daemon
