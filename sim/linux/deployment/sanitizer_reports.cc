#include "sim/linux/deployment/sanitizer_reports.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace wringer::sim {
namespace {

Slice PrefixBefore(Slice text, Slice end) {
  return text.substr(0, text.find(end));
}

// The function in a line of a stack; empty for other lines.
//   "    #0 0x4011d6 in main /src/a.c:9"    AddressSanitizer
//   "    #0 worker /src/a.c:5 (a+0x11d6)"   ThreadSanitizer
//   "  main.(*Log).Append()"                Go
Slice FunctionInReport(Slice line) {
  const bool is_indented = absl::StartsWith(line, "  ");
  line = absl::StripAsciiWhitespace(line);
  if (!is_indented) return {};
  if (!absl::StartsWith(line, "#")) {
    return absl::ConsumeSuffix(&line, "()") ? line : Slice();
  }
  do {
    const std::size_t space = line.find(' ');
    if (space == Slice::npos) return {};
    line = absl::StripLeadingAsciiWhitespace(line.substr(space));
  } while (absl::StartsWith(line, "0x") || absl::StartsWith(line, "in ") ||
           absl::StartsWith(line, "<null> "));
  // Without symbols, there is only "(/bin/a+0x11d6)".
  if (absl::ConsumePrefix(&line, "(")) return PrefixBefore(line, ")");
  return PrefixBefore(PrefixBefore(line, "("), " ");
}

// The file in a line of a stack that ends with "(/bin/a+0x11d6)"; else empty.
Slice FileInReport(Slice line) {
  const std::size_t offset = line.rfind("+0x");
  const std::size_t open = line.rfind('(', offset);
  if (offset == Slice::npos || open == Slice::npos) return {};
  return line.substr(open + 1, offset - open - 1);
}

}  // namespace

std::optional<std::string> ParseSanitizerHeadline(Slice line) {
  if (absl::EndsWith(line, "WARNING: DATA RACE"))
    return "Go's race detector reported a data race";
  // "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x6020", or
  // "WARNING: ThreadSanitizer: data race (pid=7)".
  constexpr Slice kToolSuffix = "Sanitizer: ";
  const std::size_t suffix = line.find(kToolSuffix);
  if (suffix == Slice::npos) return std::nullopt;
  const std::size_t tool = line.rfind(' ', suffix) + 1;
  const Slice level = line.substr(0, tool);
  Slice kind = line.substr(suffix + kToolSuffix.size());
  if (!absl::EndsWith(level, "==ERROR: ") &&
      !absl::EndsWith(level, "==WARNING: ") &&
      !(absl::EndsWith(level, "WARNING: ") &&
        absl::StrContains(kind, " (pid="))) {
    return std::nullopt;
  }
  for (const Slice details : {" on ", " (", ":", " 0x"})
    kind = PrefixBefore(kind, details);
  return absl::StrCat(line.substr(tool, suffix - tool), "Sanitizer reported ",
                      kind);
}

bool HasSanitizerReport(Slice text) {
  for (const Slice line : absl::StrSplit(text, '\n')) {
    if (ParseSanitizerHeadline(line)) return true;
  }
  return false;
}

std::optional<SanitizerReport> SanitizerReader::Add(Nanos at, Slice line) {
  constexpr std::size_t kMaxFrames = 8;
  constexpr int kMaxLines = 40;  // other processes may print in between
  if (std::optional<std::string> what = ParseSanitizerHeadline(line)) {
    open_report_lines_ = 0;
    return std::exchange(open_report_, SanitizerReport{at, *std::move(what)});
  }
  if (!open_report_) return std::nullopt;
  std::vector<std::string>& stack = open_report_->stack;
  if (const Slice function = FunctionInReport(line); !function.empty()) {
    stack.emplace_back(function);
    const bool has_name = !absl::StrContains(function, "+0x");
    open_report_->own_frames.Add(has_name ? function : "", FileInReport(line),
                                 function);
  }
  const bool ended = (line.empty() && !stack.empty()) ||
                     stack.size() == kMaxFrames ||
                     ++open_report_lines_ == kMaxLines;
  return ended ? Flush() : std::nullopt;
}

std::vector<SanitizerReport> SanitizerReader::AddBytes(Nanos at, Slice bytes) {
  constexpr std::size_t kLongestReportLine = 4096;
  std::vector<SanitizerReport> reports;
  for (const char byte : bytes) {
    if (byte != '\n') {
      if (partial_line_.size() < kLongestReportLine) partial_line_ += byte;
    } else if (auto report = Add(at, std::exchange(partial_line_, {}))) {
      reports.push_back(*std::move(report));
    }
  }
  partial_line_at_ = at;
  if (!open_report_ && !ParseSanitizerHeadline(partial_line_))
    partial_line_.clear();
  return reports;
}

std::optional<SanitizerReport> SanitizerReader::Flush() {
  if (!open_report_ && !partial_line_.empty())
    Add(partial_line_at_, std::exchange(partial_line_, {}));
  return std::exchange(open_report_, std::nullopt);
}

}  // namespace wringer::sim
