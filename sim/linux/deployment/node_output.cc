#include "sim/linux/deployment/node_output.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/world/core/event.h"

namespace wringer::sim {
namespace {

// "2024-01-01 12:00:00 Shutting down...", but not a line that also says why.
bool OnlyAnnouncesExit(Slice line) {
  constexpr Slice kWords[] = {"shutting down", "shut down", "shutdown",
                              "exiting",       "aborting",  "terminating",
                              "stopping",      "stopped",   "bye"};
  constexpr std::size_t kMaxOtherBytes = 12;
  const std::string text = absl::AsciiStrToLower(LogTemplate(line));
  return absl::c_any_of(kWords, [&](Slice words) {
    return absl::StrContains(text, words) &&
           text.size() <= words.size() + kMaxOtherBytes;
  });
}

}  // namespace

void NodeOutput::Add(Nanos at, Slice line, bool keep) {
  constexpr std::size_t kLastLines = 8;
  constexpr std::size_t kLastLineBytes = 300;
  constexpr Nanos kMaxGapInBurst = 100 * kMillisecond;
  if (keep) kept_.emplace_back(at, line);
  if (line.empty() || (lines_of_process_ > 0 && at < last_at_)) return;
  crash_.Add(at, line);
  ++lines_of_process_;
  if (at - std::exchange(last_at_, at) > kMaxGapInBurst) lines_of_burst_ = 0;
  ++lines_of_burst_;
  if (last_.size() == kLastLines) last_.pop_front();
  last_.emplace_back(line.substr(0, kLastLineBytes));
}

std::string NodeOutput::LastWords(Nanos now) const {
  if (lines_of_process_ == 0) return "";
  const std::string message = crash_.Text(now);
  return message.empty() ? LastLine() : message;
}

std::string NodeOutput::ReasonForExit(Nanos now) const {
  if (lines_of_process_ == 0 || !crash_.Text(now).empty())
    return LastWords(now);
  const std::size_t count = std::min(lines_of_process_, last_.size());
  if (!absl::StrContains(absl::AsciiStrToLower(LastLine()), "info")) {
    for (std::size_t i = 1; i <= std::min(count, lines_of_burst_); ++i) {
      const std::string& line = last_[last_.size() - i];
      if (!OnlyAnnouncesExit(line)) return line;
    }
    return LastLine();
  }
  for (std::size_t i = 1; i <= count; ++i) {
    const std::string& line = last_[last_.size() - i];
    if (LevelOf(line) == LogLevel::kError && !IsAboutConnectivity(line)) {
      return std::string(absl::StripAsciiWhitespace(line));
    }
  }
  return LastLine();
}

std::string NodeOutput::Tail() const {
  if (last_.empty()) return "\n    (no output)";
  std::string text;
  for (const std::string& line : last_)
    absl::StrAppend(&text, "\n    ", reports::PrintableText(line));
  return text;
}

std::string NodeOutput::Text(Nanos zero) const {
  std::string text;
  for (const auto& [at, line] : kept_) {
    absl::StrAppend(&text, TimeText(at - zero), "  ", line, "\n");
  }
  return text;
}

}  // namespace wringer::sim
