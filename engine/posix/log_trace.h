// The log of a process: one line per event, on stderr.
//
//   2026-12-19T18:09:38.120Z n1 raft.leader term=4
//
// LogAlways() and Log() write a line at every level. The engine normally calls
// Log() only if on() is true, that is, for the components chosen with SetLevel.
//
// If nobody reads stderr, lines are dropped, because the event loop must not
// block. The line `log.dropped` later says how many.
#ifndef WR_ENGINE_POSIX_LOG_TRACE_H_
#define WR_ENGINE_POSIX_LOG_TRACE_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "engine/env/clock.h"
#include "engine/env/trace.h"

namespace wringer::posix {

class LogTrace final : public env::Trace {
 public:
  // `name` names the process, such as "n1". `clock` must outlive the log.
  LogTrace(const env::Clock* clock, std::string name)
      : clock_(clock), name_(std::move(name)) {}

  // "info" logs only what LogAlways() writes. A list such as "replication,disk"
  // also logs all trace calls of these components. For other texts, returns
  // kInvalidArgument with a list of the components.
  absl::Status SetLevel(Slice level);

  void LogAlways(Slice word, Slice detail);

  void Log(env::Component, Slice word, Slice detail) override {
    LogAlways(word, detail);
  }

 private:
  const env::Clock* const clock_;
  const std::string name_;
  std::string line_;
  std::size_t dropped_lines_ = 0;  // lines since the last one that was written
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_LOG_TRACE_H_
