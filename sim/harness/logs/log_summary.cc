#include "sim/harness/logs/log_summary.h"

#include <algorithm>
#include <initializer_list>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxEntries = 4'000;

bool IsWordByte(unsigned char c) { return absl::ascii_isalnum(c) || c >= 0x80; }

// A unit, or a part of a date.
bool IsUnitOrDatePart(Slice word) {
  constexpr Slice kWords[] = {"ns",  "us",  "ms",  "s",   "min", "B",   "KB",
                              "MB",  "GB",  "KiB", "MiB", "GiB", "Jan", "Feb",
                              "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep",
                              "Oct", "Nov", "Dec", "Mon", "Tue", "Wed", "Thu",
                              "Fri", "Sat", "Sun"};
  return absl::c_linear_search(kWords, word);
}

// True if a word of `line` starts with one of `stems`, in any case.
bool HasWordWithPrefix(Slice line, std::initializer_list<Slice> stems) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (i > 0 && IsWordByte(static_cast<unsigned char>(line[i - 1]))) continue;
    for (const Slice stem : stems) {
      if (absl::StartsWithIgnoreCase(line.substr(i), stem)) return true;
    }
  }
  return false;
}

}  // namespace

std::string LogTemplate(Slice line) {
  const bool truncated = line.size() >= kMaxLineBytes;
  line = line.substr(0, kMaxLineBytes);
  std::string pattern;
  bool after_number = true;  // so that leading numbers are dropped
  while (!line.empty()) {
    const auto take = [&line](bool of_word) {
      const auto end = absl::c_find_if(
          line, [=](unsigned char c) { return IsWordByte(c) != of_word; });
      const Slice part = line.substr(0, std::size_t(end - line.begin()));
      line.remove_prefix(part.size());
      return part;
    };
    Slice gap = take(false);
    const Slice word = take(true);
    const bool is_suffix = gap == "-" && !pattern.empty();
    if (word.find_first_of("0123456789") != Slice::npos ||
        (after_number && (IsUnitOrDatePart(word) || is_suffix))) {
      absl::ConsumeSuffix(&gap, "-");  // a sign, or a part of the id
      if (!after_number) absl::StrAppend(&pattern, gap, "#");
      after_number = true;
      continue;
    }
    if (pattern.empty()) gap.remove_prefix(gap.rfind(' ') + 1);
    absl::StrAppend(&pattern, gap, word);
    after_number = false;
  }
  absl::RemoveExtraAsciiWhitespace(&pattern);  // numbers may be padded
  // Where a long line ends depends on the length of its numbers.
  if (truncated) pattern.resize(std::min(pattern.size(), kMaxLineBytes / 2));
  return pattern;
}

LogLevel LevelOf(Slice line) {
  if (HasWordWithPrefix(
          line, {"err", "fail", "fatal", "ftl", "panic", "crit", "corrupt",
                 "exception", "mismatch", "not match", "invalid", "cannot",
                 "can't", "could not", "unable", "refusing", "E |"})) {
    return LogLevel::kError;
  }
  return HasWordWithPrefix(line, {"warn", "wrn", "W |"}) ? LogLevel::kWarning
                                                         : LogLevel::kInfo;
}

std::vector<std::string> LogSummary::PatternsSince(NodeId node,
                                                   Nanos since) const {
  std::vector<std::string> patterns;
  for (const LogEntry& entry : entries_) {
    if (entry.node == node && entry.last_at >= since &&
        !entry.first_line.starts_with(kHarnessLinePrefix))
      patterns.push_back(entry.pattern);
  }
  return patterns;
}

std::vector<std::string> LogSummary::NewPatternsSince(NodeId node, Nanos since,
                                                      std::size_t count) const {
  std::vector<std::string> patterns;
  for (auto entry = entries_.rbegin();
       entry != entries_.rend() && patterns.size() < count; ++entry) {
    if (entry->node == node && entry->first_at >= since &&
        !entry->first_line.starts_with(kHarnessLinePrefix))
      patterns.insert(patterns.begin(), entry->pattern);
  }
  return patterns;
}

void LogSummary::Add(NodeId node, Nanos at, Slice line) {
  std::pair key(node, LogTemplate(line));
  if (key.second.empty()) return;
  auto known = entry_index_by_pattern_.find(key);
  if (known == entry_index_by_pattern_.end()) {
    if (entries_.size() == kMaxEntries) return;
    entries_.push_back(
        {.node = node,
         .pattern = key.second,
         .first_line = std::string(line.substr(0, kMaxLineBytes)),
         .first_at = at});
    known = entry_index_by_pattern_.emplace(std::move(key), entries_.size() - 1)
                .first;
  }
  LogEntry& entry = entries_[known->second];
  entry.last_at = at;
  ++entry.count;
}

}  // namespace wringer::sim
