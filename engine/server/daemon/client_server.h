// The port for Redis clients. Runs a gateway::Connection on each socket, and
// limits clients that send commands too fast or read replies too slowly.
#ifndef WR_ENGINE_SERVER_DAEMON_CLIENT_SERVER_H_
#define WR_ENGINE_SERVER_DAEMON_CLIENT_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/env/fibers.h"
#include "engine/posix/loop.h"
#include "engine/posix/socket.h"
#include "engine/server/gateway/gateway.h"

namespace wringer::daemon {

// 10,000, but at most half of the limit of open files. The node needs the other
// half for data files and peers; it halts if it cannot open its log.
std::size_t MaxConnections();

struct ClientServerOptions {
  posix::Address address;
  std::shared_ptr<const posix::TlsContext> tls{};  // null: plain connections
  // Operators connect to admin.sock in this directory.
  std::string folder;
  std::size_t max_connections = MaxConnections();
  // The server stops reading from a client while more than this many bytes of
  // its commands wait.
  std::size_t max_waiting_bytes = 1 << 20;
  // While a client has more than this many bytes of unread replies, the server
  // executes none of its commands. If memory allows, the server still receives
  // and buffers up to max_total_bytes / 8 bytes of commands.
  std::size_t max_unread_bytes = 1 << 20;
  // A client that has unread replies and reads nothing for this long is
  // disconnected.
  Nanos slow_client_timeout = 60 * kSecond;
  // Memory limit for the commands and replies of all clients together. Above
  // it, the client that uses the most memory is disconnected.
  std::size_t max_total_bytes = 512 << 20;
};

class ClientServer final : private env::TimerTarget {
 public:
  // `loop` and `gateway` must outlive the server.
  static absl::StatusOr<std::unique_ptr<ClientServer>> Create(
      const ClientServerOptions& options, posix::Loop* loop,
      gateway::Gateway* gateway);
  ~ClientServer() override;

  // Stops accepting connections and reading commands. Commands that were
  // already read are still executed.
  void Drain();
  // Bytes of replies that clients have not read yet.
  std::size_t unread_reply_bytes() const;
  std::string listen_address() const { return listen_address_; }
  std::size_t connection_count() const { return links_.size(); }
  std::uint64_t rejected_connections() const { return rejected_connections_; }
  std::uint64_t slow_clients_closed() const { return slow_clients_closed_; }
  std::uint64_t large_clients_closed() const { return large_clients_closed_; }
  std::size_t buffered_bytes() const { return buffered_bytes_; }
  std::uint64_t received_bytes() const { return received_bytes_; }
  std::uint64_t sent_bytes() const { return sent_bytes_; }

 private:
  class Link;
  ClientServer(const ClientServerOptions& options, posix::Loop* loop,
               gateway::Gateway* gateway);
  void OnAccept(int fd, std::string from, bool is_operator);
  // Closes the oldest connection that has not logged in. False if there is
  // none.
  bool CloseUnauthenticated();
  void Drop(std::uint64_t id);
  // Called when the memory usage of a connection changes.
  void OnMemoryChanged(std::size_t before, std::size_t now);
  // Looks for clients that do not read their replies.
  void OnTimer(std::uint64_t cookie) override;

  const ClientServerOptions options_;
  posix::Loop* const loop_;
  gateway::Gateway* const gateway_;
  std::string listen_address_;
  std::uint64_t rejected_connections_ = 0;
  std::uint64_t slow_clients_closed_ = 0;
  std::uint64_t large_clients_closed_ = 0;
  std::size_t buffered_bytes_ = 0;  // bytes used by all connections
  std::uint64_t received_bytes_ = 0;
  std::uint64_t sent_bytes_ = 0;
  std::uint64_t last_link_id_ = 0;
  // The last link that CloseUnauthenticated has seen.
  std::uint64_t last_examined_link_id_ = 0;
  env::TimerId timer_;
  std::map<std::uint64_t, std::unique_ptr<Link>> links_;
  std::unique_ptr<posix::Listener> listener_;
  std::unique_ptr<posix::Listener> admin_listener_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_CLIENT_SERVER_H_
