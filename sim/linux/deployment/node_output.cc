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

void NodeOutput::Add(Nanos at, Slice line, bool keep) {
  constexpr std::size_t kLastLines = 8;
  constexpr std::size_t kLastLineBytes = 300;
  if (keep) log_lines_.emplace_back(at, line);
  if (line.empty() || (lines_since_start_ > 0 && at < last_line_at_)) return;
  crash_message_.Add(at, line);
  ++lines_since_start_;
  last_line_at_ = at;
  if (last_lines_.size() == kLastLines) last_lines_.pop_front();
  last_lines_.emplace_back(line.substr(0, kLastLineBytes));
}

std::string NodeOutput::ExitMessage(Nanos now) const {
  if (lines_since_start_ == 0) return "";
  const std::string message = crash_message_.Text(now);
  return message.empty() ? LastLine() : message;
}

std::string NodeOutput::Tail() const {
  if (last_lines_.empty()) return "\n    (no output)";
  std::string text;
  for (const std::string& line : last_lines_)
    absl::StrAppend(&text, "\n    ", reports::PrintableText(line));
  return text;
}

std::string NodeOutput::Text(Nanos zero) const {
  std::string text;
  for (const auto& [at, line] : log_lines_) {
    absl::StrAppend(&text, TimeText(at - zero), "  ", line, "\n");
  }
  return text;
}

}  // namespace wringer::sim
