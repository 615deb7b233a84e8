#include "engine/posix/log_trace.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace wringer::posix {
namespace {

constexpr char kTimeFormat[] = "%Y-%m-%dT%H:%M:%E3SZ";

// Returns the component called `name`, or kCount if there is none.
env::Component FindComponent(Slice name) {
  std::size_t i = 0;
  while (i < std::size_t(env::Component::kCount) &&
         env::ComponentName(env::Component(i)) != name) {
    ++i;
  }
  return env::Component(i);
}

std::string KnownComponents() {
  std::string names;
  for (std::size_t i = 0; i < std::size_t(env::Component::kCount); ++i) {
    absl::StrAppend(&names, ", ", env::ComponentName(env::Component(i)));
  }
  return names;
}

// Returns false if stderr fails, or has no space for `wait_ms`.
bool WriteToStderr(Slice text, int wait_ms) {
  while (!text.empty()) {
    pollfd out{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&out, 1, wait_ms) == 0) return false;
    // A pipe that is ready takes this many bytes without blocking.
    const std::size_t size = std::min<std::size_t>(text.size(), PIPE_BUF);
    const ssize_t put = ::write(STDERR_FILENO, text.data(), size);
    if (put <= 0) return false;
    text.remove_prefix(std::size_t(put));
  }
  return true;
}

}  // namespace

absl::Status LogTrace::SetLevel(Slice level) {
  std::uint32_t on = 0;
  if (level != "info") {
    for (const Slice name : absl::StrSplit(level, ',')) {
      const env::Component component = FindComponent(name);
      if (component == env::Component::kCount) {
        return absl::InvalidArgumentError(absl::StrCat(
            "log: \"", name, "\" is not one of info", KnownComponents()));
      }
      on |= Bit(component);
    }
  }
  enabled_mask_ = on;
  return absl::OkStatus();
}

void LogTrace::LogAlways(Slice word, Slice detail) {
  const std::string time = absl::FormatTime(
      kTimeFormat, absl::FromUnixNanos(clock_->Wall()), absl::UTCTimeZone());
  line_.clear();
  if (dropped_lines_ > 0) {
    absl::StrAppend(&line_, time, " ", name_,
                    " log.dropped lines=", dropped_lines_, "\n");
  }
  absl::StrAppend(&line_, time, " ", name_, " ", word,
                  detail.empty() ? "" : " ", detail, "\n");
  // Wait briefly for a slow reader, but not again for one that is stuck.
  dropped_lines_ = WriteToStderr(line_, dropped_lines_ == 0 ? 10 : 0)
                       ? 0
                       : dropped_lines_ + 1;
}

}  // namespace wringer::posix
