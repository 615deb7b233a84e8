// SLOWLOG: the commands that took long, newest first.
//
// Redis measures how long a command occupies the server. We measure how long
// the client waited for the cluster, because that is the part that can be slow.
#ifndef WR_ENGINE_SERVER_GATEWAY_SLOW_LOG_H_
#define WR_ENGINE_SERVER_GATEWAY_SLOW_LOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"

namespace wringer::gateway {

struct SlowCommand {
  std::uint64_t id = 0;
  Nanos at = 0;                      // when it ended, since 1970
  Nanos took = 0;                    // from its start to its reply
  std::vector<std::string> words{};  // shortened
  std::string client{};              // its address
  std::string name{};                // CLIENT SETNAME
};

class SlowLog {
 public:
  static constexpr std::size_t kMaxWords = 32;
  static constexpr std::size_t kMaxBytes = 128;  // per word

  bool on() const { return least_ >= 0; }
  bool Wants(Nanos took) const { return on() && took >= least_; }
  void Add(SlowCommand command) {
    command.id = next_++;
    entries_.push_front(std::move(command));
    if (entries_.size() > most_) entries_.resize(most_);
  }
  void Clear() { entries_.clear(); }
  const std::deque<SlowCommand>& entries() const { return entries_; }

  // Sets the minimum duration of logged commands. Negative: the log is off.
  void set_least(Nanos least) { least_ = least; }
  void set_most(std::size_t most) {
    most_ = most;
    if (entries_.size() > most_) entries_.resize(most_);
  }

 private:
  Nanos least_ = 10 * kMillisecond;
  std::size_t most_ = 128;
  std::uint64_t next_ = 0;
  std::deque<SlowCommand> entries_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_SLOW_LOG_H_
