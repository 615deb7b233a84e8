#include "sim/linux/deployment/node_output.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

void NodeOutput::Add(Nanos at, Slice line, bool keep) {
  constexpr std::size_t kLastLines = 8;
  constexpr std::size_t kLastLineBytes = 300;
  if (keep) kept_.emplace_back(at, line);
  if (line.empty()) return;
  crash_.Add(at, line);
  ++lines_of_process_;
  if (last_.size() == kLastLines) last_.pop_front();
  last_.emplace_back(line.substr(0, kLastLineBytes));
}

std::string NodeOutput::LastWords(Nanos now) const {
  const std::string message = crash_.Text(now);
  return message.empty() ? LastLine() : message;
}

std::string NodeOutput::ReasonForExit(Nanos now) const {
  if (lines_of_process_ == 0) return "";
  const bool is_routine =
      absl::StrContains(absl::AsciiStrToLower(LastLine()), "info");
  if (!crash_.Text(now).empty() || !is_routine) return LastWords(now);
  const std::size_t count = std::min(lines_of_process_, last_.size());
  for (std::size_t i = 1; i <= count; ++i) {
    const std::string& line = last_[last_.size() - i];
    if (LevelOf(line) == LogLevel::kError && !IsAboutConnectivity(line)) {
      return std::string(absl::StripAsciiWhitespace(line));
    }
  }
  return LastLine();
}

std::string NodeOutput::Tail() const {
  if (last_.empty()) return "\n    (it has printed nothing)";
  std::string text;
  for (const std::string& line : last_) absl::StrAppend(&text, "\n    ", line);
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
