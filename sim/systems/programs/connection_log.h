// Logs when TCP connections between machines begin and end, and traces the
// contents of packets.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_CONNECTION_LOG_H_
#define WR_SIM_SYSTEMS_PROGRAMS_CONNECTION_LOG_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sim/world/core/message_watcher.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

class ConnectionLog final : public MessageWatcher {
 public:
  // `on_event` gets the node that acts, and what it does: "accepts a connection
  // from c1 to n1:6379".
  ConnectionLog(TraceHub* traces, std::function<void(NodeId, Slice)> on_event)
      : traces_(traces), on_event_(std::move(on_event)) {}

  void OnSent(const MessageSent& sent) override;

 private:
  struct Connection {
    std::string endpoints_text;  // "from c1 to n1:6379"
    int syn_count = 0;           // how often its SYN was sent
    bool accepted = false;
  };

  TraceHub* const traces_;
  const std::function<void(NodeId, Slice)> on_event_;
  std::map<std::uint64_t, Connection> open_connections_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_CONNECTION_LOG_H_
