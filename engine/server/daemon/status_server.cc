#include "engine/server/daemon/status_server.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"

namespace wringer::daemon {
namespace {

constexpr std::size_t kMaxRequestBytes = 8 << 10;
constexpr std::size_t kMaxHttpConnections = 64;

Slice ReasonPhrase(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 404:
      return "Not Found";
    case 503:
      return "Service Unavailable";
    default:
      return "Bad Request";
  }
}

}  // namespace

class StatusServer::HttpConnection final : private posix::SocketHandler {
 public:
  HttpConnection(StatusServer* server, std::uint64_t id, int fd)
      : server_(server), id_(id), socket_(server->loop_, fd, this) {}

 private:
  void OnBytes(Slice bytes) override {
    if (responded_) return;
    request_.append(bytes.data(), bytes.size());
    const bool whole = absl::StrContains(request_, "\r\n\r\n");
    if (!whole && request_.size() <= kMaxRequestBytes) return;
    responded_ = true;
    Page page{.status = 400, .text = "only GET and HEAD are supported\n"};
    Slice rest = request_;
    const bool head = absl::ConsumePrefix(&rest, "HEAD ");
    if (whole && (head || absl::ConsumePrefix(&rest, "GET "))) {
      page = server_->page_handler_(rest.substr(0, rest.find_first_of(" ?\r")));
    }
    absl::StrAppend(socket_.output(), "HTTP/1.0 ", page.status, " ",
                    ReasonPhrase(page.status),
                    "\r\nContent-Type: text/plain; version=0.0.4\r\n"
                    "Content-Length: ",
                    page.text.size(), "\r\nConnection: close\r\n\r\n",
                    head ? "" : page.text);
    socket_.CloseWhenSent();
  }
  void OnClosed(const absl::Status&) override {
    const auto visit = server_->connections_.find(id_);
    server_->loop_->Post(
        [dead = std::move(visit->second)]() mutable { dead.reset(); });
    server_->connections_.erase(visit);
  }

  StatusServer* const server_;
  const std::uint64_t id_;
  posix::Socket socket_;
  bool responded_ = false;
  std::string request_;
};

absl::StatusOr<std::unique_ptr<StatusServer>> StatusServer::Create(
    const posix::Address& address, posix::Loop* loop,
    std::function<Page(Slice path)> page) {
  std::unique_ptr<StatusServer> server(new StatusServer(loop, std::move(page)));
  const auto accept = [raw = server.get()](int fd, const posix::Address&) {
    // Close the oldest connection, so that idle clients cannot block new ones.
    if (raw->connections_.size() >= kMaxHttpConnections) {
      raw->connections_.erase(raw->connections_.begin());
    }
    const std::uint64_t id = ++raw->last_connection_id_;
    raw->connections_.emplace(id,
                              std::make_unique<HttpConnection>(raw, id, fd));
  };
  WR_ASSIGN_OR_RETURN(server->listener_,
                      posix::Listener::Create(loop, address, accept));
  return server;
}

StatusServer::StatusServer(posix::Loop* loop,
                           std::function<Page(Slice path)> page)
    : loop_(loop), page_handler_(std::move(page)) {}

StatusServer::~StatusServer() = default;

}  // namespace wringer::daemon
