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
  Nanos ended_at = 0;                // when it ended, since 1970
  Nanos duration = 0;                // from its start to its reply
  std::vector<std::string> words{};  // shortened
  std::string client_address{};      // its address
  std::string client_name{};         // CLIENT SETNAME
};

class SlowLog {
 public:
  static constexpr std::size_t kMaxWords = 32;
  static constexpr std::size_t kMaxBytesPerWord = 128;  // per word

  bool enabled() const { return threshold_ >= 0; }
  bool ShouldLog(Nanos took) const { return enabled() && took >= threshold_; }
  void Add(SlowCommand command) {
    command.id = next_++;
    entries_.push_front(std::move(command));
    if (entries_.size() > max_entries_) entries_.resize(max_entries_);
  }
  void Clear() { entries_.clear(); }
  const std::deque<SlowCommand>& entries() const { return entries_; }

  // Sets the minimum duration of logged commands. Negative: the log is off.
  void set_threshold(Nanos threshold) { threshold_ = threshold; }
  void set_max_entries(std::size_t max_entries) {
    max_entries_ = max_entries;
    if (entries_.size() > max_entries_) entries_.resize(max_entries_);
  }

 private:
  Nanos threshold_ = 10 * kMillisecond;
  std::size_t max_entries_ = 128;
  std::uint64_t next_ = 0;
  std::deque<SlowCommand> entries_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_SLOW_LOG_H_
