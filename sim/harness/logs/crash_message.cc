#include "sim/harness/logs/crash_message.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sim/harness/logs/log_summary.h"

namespace wringer::sim {
namespace {

// A program that lives longer than this after a message has survived it.
constexpr Nanos kMaxMessageToCrashTime = kSecond;
// So has one that prints something else after such a pause.
constexpr Nanos kPauseBetweenMessages = 250 * kMillisecond;

bool IsFatalLine(Slice line) {
  constexpr Slice kMarkers[] = {"panic: ",
                                "fatal error: ",
                                " panicked at ",
                                "Assertion `",
                                "Assertion failed",
                                "ASSERTION FAILED",
                                "Check failed",
                                "check failed",
                                "terminate called",
                                "Exception in thread ",
                                "ERROR: AddressSanitizer",
                                "Guru Meditation",
                                "PANIC",
                                "FATAL",
                                "Fatal ",
                                "fatal: ",
                                "\"level\":\"fatal\"",
                                "\"level\":\"panic\"",
                                "level=fatal",
                                "[FTL]",
                                " C | "};
  return absl::c_any_of(kMarkers, [line](Slice marker) {
    return absl::StrContains(line, marker);
  });
}

// "TypeError: ..." of JavaScript, or "a.rb:3:in ... (KeyError)" of Ruby.
bool IsUncaughtException(Slice line) {
  const Slice word = line.substr(0, line.find_first_of(" :"));
  return (absl::EndsWith(word, "Error") && absl::StrContains(line, ": ")) ||
         (absl::StrContains(line, ":in ") && absl::EndsWith(line, "Error)"));
}

// Rust, libstdc++ and Redis print the reason on the next line.
bool ContinuesOnNextLine(Slice line) {
  return (absl::StrContains(line, " panicked at ") &&
          absl::EndsWith(line, ":")) ||
         absl::StartsWith(line, "terminate called after") ||
         absl::StrContains(line, "ASSERTION FAILED");
}

// The function in a stack frame of Go ("main.(*Log).Append(0xc000)") or Java
// ("\tat Log.append(Log.java:3)"). Empty for other lines, and for frames of the
// runtime or of a logger.
Slice FunctionOfFrame(Slice line) {
  absl::ConsumePrefix(&line, "\tat ");
  const Slice function = line.substr(0, line.rfind('('));
  if (!absl::EndsWith(line, ")") || function == line ||
      function.find_first_of(" \t") != Slice::npos ||
      !absl::StrContains(function, '.')) {
    return {};
  }
  constexpr Slice kSkipped[] = {"runtime.",  "java.base/", "go.uber.org/zap",
                                "capnslog.", "log.Panic",  "Logger)."};
  const auto names = [function](Slice part) {
    return absl::StrContains(function, part);
  };
  if (absl::c_any_of(kSkipped, names)) return {};
  return function.substr(function.rfind('/') + 1);
}

}  // namespace

void CrashMessage::Begin(Nanos at, Slice message) {
  message_ =
      std::string(absl::StripAsciiWhitespace(message).substr(0, kMaxLineBytes));
  printed_at_ = at;
}

void CrashMessage::Add(Nanos at, Slice line) {
  if (line.empty()) return;
  if (at - last_line_at_ >= kPauseBetweenMessages) *this = {};
  last_line_at_ = at;
  if (absl::EndsWith(line, "Traceback (most recent call last):")) {
    *this = {};
    last_line_at_ = at;
    in_traceback_ = true;
  } else if (in_traceback_) {
    const std::size_t name = line.rfind(", in ");
    if (absl::StartsWith(line, "  File ") && name != Slice::npos) {
      function_ = std::string(line.substr(name + 5));
    } else if (!absl::StartsWith(line, " ")) {
      in_traceback_ = false;
      Begin(at, line);
    }
  } else if (continues_on_next_line_) {
    continues_on_next_line_ = false;
    Begin(at, absl::StrCat(message_, " ", absl::StripAsciiWhitespace(line)));
  } else if (IsFatalLine(line) || IsUncaughtException(line) ||
             (!message_.empty() && absl::StartsWith(line, "Caused by: "))) {
    function_.clear();
    continues_on_next_line_ = ContinuesOnNextLine(line);
    Begin(at, line);
  } else if (!message_.empty() && function_.empty()) {
    function_ = std::string(FunctionOfFrame(line));
  }
}

std::string CrashMessage::Text(Nanos now) const {
  if (message_.empty() || now - printed_at_ > kMaxMessageToCrashTime) return "";
  return function_.empty() ? message_
                           : absl::StrCat(message_, " (in ", function_, ")");
}

bool ReportsMemoryCorruption(Slice line) {
  constexpr Slice kWords[] = {"free(): ",
                              "malloc(): ",
                              "realloc(): ",
                              "munmap_chunk(): ",
                              "malloc_consolidate(): ",
                              "double free or corruption",
                              "corrupted size vs. prev_size",
                              "corrupted double-linked list",
                              " detected ***",
                              "AddressSanitizer: "};
  return absl::c_any_of(
      kWords, [line](Slice words) { return absl::StrContains(line, words); });
}

}  // namespace wringer::sim
