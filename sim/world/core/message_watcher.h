// An observer of all messages of the simulated network. Like all observers, it
// must not schedule events, draw random numbers or change any state.
#ifndef WR_SIM_WORLD_CORE_MESSAGE_WATCHER_H_
#define WR_SIM_WORLD_CORE_MESSAGE_WATCHER_H_

#include <cstdint>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

struct MessageSent {
  std::uint64_t id = 0;  // unique in the run
  NodeId from;
  NodeId to;
  Slice bytes;  // valid during the call
};

class MessageWatcher {
 public:
  virtual ~MessageWatcher() = default;
  virtual void OnSent(const MessageSent&) {}
  // Called when the receiver gets the message, or when the message is lost.
  virtual void OnArrived(std::uint64_t /*id*/) {}
  virtual void OnLost(std::uint64_t /*id*/) {}
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_MESSAGE_WATCHER_H_
