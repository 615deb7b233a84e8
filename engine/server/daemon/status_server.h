// The port for monitoring: GET /metrics and GET /health over HTTP/1.0.
#ifndef WR_ENGINE_SERVER_DAEMON_STATUS_SERVER_H_
#define WR_ENGINE_SERVER_DAEMON_STATUS_SERVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/posix/loop.h"
#include "engine/posix/socket.h"

namespace wringer::daemon {

struct Page {
  int status = 200;
  std::string text;
};

class StatusServer {
 public:
  // `page` returns the response for a path.
  static absl::StatusOr<std::unique_ptr<StatusServer>> Create(
      const posix::Address& address, posix::Loop* loop,
      std::function<Page(Slice path)> page);
  ~StatusServer();
  std::string listen_address() const {
    return posix::AddressText(listener_->address());
  }

 private:
  class HttpConnection;
  StatusServer(posix::Loop* loop, std::function<Page(Slice path)> page);

  posix::Loop* const loop_;
  const std::function<Page(Slice path)> page_handler_;
  std::uint64_t last_connection_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<HttpConnection>> connections_;
  std::unique_ptr<posix::Listener> listener_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_STATUS_SERVER_H_
