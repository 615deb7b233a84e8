// What the programs of one node print: their last lines, and their whole log.
#ifndef WR_SIM_LINUX_DEPLOYMENT_NODE_OUTPUT_H_
#define WR_SIM_LINUX_DEPLOYMENT_NODE_OUTPUT_H_

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/harness/logs/crash_message.h"

namespace wringer::sim {

class NodeOutput {
 public:
  // Text() includes the line only if `keep` is true. LastLine() and Tail()
  // ignore a line that arrives out of order because it had no newline.
  void Add(Nanos at, Slice line, bool keep);

  // The last line that is not empty; "" if there is none.
  std::string LastLine() const {
    return last_lines_.empty() ? "" : last_lines_.back();
  }
  // Why the program died at `now`: its panic message, or else LastLine().
  std::string ExitMessage(Nanos now) const;
  bool HasCrashMessage(Nanos now) const {
    return !crash_message_.Text(now).empty();
  }
  bool EndsWithStackTrace(Nanos now) const {
    return HasCrashMessage(now) && crash_message_.has_trace();
  }
  Nanos last_line_at() const { return last_line_at_; }
  // A new process starts, so earlier messages do not explain its death.
  void OnStart(Nanos now) {
    crash_message_ = {};
    lines_since_start_ = 0;
    started_at_ = now;
  }
  Nanos started_at() const { return started_at_; }
  // A few of the last lines, each indented and after a newline.
  std::string Tail() const;
  // Each line begins with its time, counted from `zero`.
  std::string Text(Nanos zero) const;

 private:
  CrashMessage crash_message_;
  std::deque<std::string> last_lines_;
  std::size_t lines_since_start_ = 0;
  Nanos started_at_ = 0;
  Nanos last_line_at_ = 0;
  std::vector<std::pair<Nanos, std::string>> log_lines_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_NODE_OUTPUT_H_
