#include "sim/cli/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "reports/history/utf8.h"
#include "sim/cli/errors.h"
#include "sim/triage/worker_pool.h"

namespace wringer::cli {
namespace {

constexpr Slice kEraseLine = "\r\033[K";  // erases the line of the cursor

bool Utf8Locale() {
  for (const char* name : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const char* value = std::getenv(name);
    if (value == nullptr || *value == '\0') continue;
    return std::strstr(value, "UTF-8") != nullptr ||
           std::strstr(value, "utf8") != nullptr ||
           std::strstr(value, "UTF8") != nullptr;
  }
  return false;
}

bool ShouldUseColor(ColorMode mode, int fd) {
  if (mode == ColorMode::kAlways) return true;
  if (mode == ColorMode::kNever) return false;
  const char* no_color = std::getenv("NO_COLOR");
  const char* term = std::getenv("TERM");
  const bool dumb = term == nullptr || std::strcmp(term, "dumb") == 0;
  return (no_color == nullptr || *no_color == '\0') && !dumb &&
         ::isatty(fd) != 0;
}

// Output is formatted for at least this many columns. A narrower terminal wraps
// the lines.
constexpr int kMinTerminalColumns = 80;

// The width of the terminal behind `fd`, 0 if it is not a terminal. COLUMNS
// has priority, because it is set by the user or the shell.
int Columns(int fd) {
  if (::isatty(fd) == 0) return 0;
  int columns = 0;
  const char* said = std::getenv("COLUMNS");
  winsize window = {};
  if (said == nullptr || !absl::SimpleAtoi(said, &columns) || columns <= 0) {
    columns = ::ioctl(fd, TIOCGWINSZ, &window) == 0 ? window.ws_col : 0;
  }
  return std::max(columns, 0);
}

// The width for output to `fd`, at most that of reports::Style.
int WidthFor(int fd) {
  const int widest = reports::Style().width;
  const int columns = Columns(fd);
  return columns == 0 ? widest
                      : std::clamp(columns, kMinTerminalColumns, widest);
}

// The first error of a write to stdout; 0 if there was none.
int& StdoutErrno() {
  static int error = 0;
  return error;
}

// True once a command has got a style with colours.
bool& UsesColor() {
  static bool uses = false;
  return uses;
}

// Any output may quote a program under test. This escapes everything that a
// terminal would act on, except newlines, tabs and, if allowed, colours. Valid
// JSON stays valid.
std::string SafeForTerminal(Slice text, bool keeps_colors) {
  std::string safe;
  safe.reserve(text.size());
  while (!text.empty()) {
    std::size_t size = std::max<std::size_t>(1, reports::Utf8Length(text));
    const char first = text.front();
    const std::size_t end = keeps_colors && text.substr(0, 2) == "\033["
                                ? text.find_first_not_of("0123456789;", 2)
                                : Slice::npos;
    if (end != Slice::npos && text[end] == 'm') {
      size = end + 1;
      safe.append(text.data(), size);
    } else if (first == '\n' || first == '\t' || first == '\x7f' ||
               (first >= ' ' && first <= '~')) {
      safe += first;
    } else {
      std::string shown = reports::PrintableText(text.substr(0, size));
      if (size > 1 && shown.starts_with("\\x")) shown.replace(0, 2, "\\u00");
      safe += shown;
    }
    text.remove_prefix(size);
  }
  return safe;
}

void WriteToStderr(Slice bytes) {
  std::fflush(stdout);
  std::fwrite(bytes.data(), 1, bytes.size(), stderr);
}

}  // namespace

reports::Style StyleFor(const CommonOptions& common, int fd) {
  reports::Style style;
  style.color = ShouldUseColor(common.color, fd);
  UsesColor() |= style.color;
  style.ascii = !Utf8Locale();
  style.width = WidthFor(fd);
  return style;
}

StatusLine::StatusLine(const CommonOptions& common, NonTerminalMode in_log)
    : is_terminal_(::isatty(STDERR_FILENO) != 0),
      hidden_(common.quiet || (!is_terminal_ && in_log == kNothing)),
      began_ns_(sim::HostNanos()) {}

std::int64_t StatusLine::elapsed_ns() const {
  return sim::HostNanos() - began_ns_;
}

bool StatusLine::IsRedrawDue() const {
  constexpr std::int64_t kRedrawEvery = 200'000'000;
  constexpr std::int64_t kLogEvery = 30'000'000'000;
  return !hidden_ &&
         elapsed_ns() - shown_ns_ >= (is_terminal_ ? kRedrawEvery : kLogEvery);
}

void StatusLine::Show(const std::string& line) {
  if (hidden_) return;
  shown_ns_ = elapsed_ns();
  if (!is_terminal_) return PrintStderr(line + "\n");
  // Cut the line so that it does not wrap, because kEraseLine erases only one
  // row.
  const int widest = reports::Style().width;
  const int columns = Columns(STDERR_FILENO);
  const int width = columns == 0 ? widest : std::min(columns, widest);
  WriteToStderr(kEraseLine);
  PrintStderr(reports::Clip(line, std::size_t(width)));
  drawn_ = true;
}

void StatusLine::Clear() {
  if (std::exchange(drawn_, false)) WriteToStderr(kEraseLine);
}

std::string ClockText(std::int64_t ns) {
  const std::int64_t seconds = ns / 1'000'000'000;
  const std::int64_t hours = seconds / 3600;
  const std::string minutes =
      absl::StrFormat("%02d:%02d", seconds / 60 % 60, seconds % 60);
  return hours == 0 ? minutes : absl::StrCat(hours, ":", minutes);
}

void PrintStdout(Slice text) {
  if (!text.empty()) MarkOutputWritten();
  const std::string safe = SafeForTerminal(text, UsesColor());
  errno = 0;
  const std::size_t written = std::fwrite(safe.data(), 1, safe.size(), stdout);
  const bool arrived = std::fflush(stdout) == 0 && written == safe.size();
  if (!arrived && StdoutErrno() == 0) StdoutErrno() = errno != 0 ? errno : EIO;
}

void PrintHeader(const CommonOptions& common, Slice subject, std::uint64_t seed,
                 Slice design) {
  if (common.verbose > 0) PrintStdout(sim::BuildLine() + "\n");
  // If stdout is not a terminal, do not wrap: a program may parse the line.
  const std::string end = absl::StrCat("   seed ", sim::SeedText(seed), "\n");
  const auto width = static_cast<std::size_t>(StyleFor(common, 1).width);
  if (::isatty(1) == 0 ||
      subject.size() + design.size() + end.size() + 2 <= width) {
    return PrintStdout(
        absl::StrCat(subject, design.empty() ? "" : "   ", design, end));
  }
  PrintStdout(absl::StrCat(subject, end));
  for (const std::string& line : reports::WrapLines(design, width - 2)) {
    PrintStdout(absl::StrCat("  ", line, "\n"));
  }
}

int FinalExitCode(int code) {
  // EPIPE is not an error: the reader closed the pipe on purpose, as `| head`
  // does.
  if (StdoutErrno() == 0 || StdoutErrno() == EPIPE) return code;
  PrintError(
      absl::StrCat("cannot write to stdout: ", std::strerror(StdoutErrno())),
      "the output is incomplete; free some space, or redirect it elsewhere");
  return sim::kToolFailed;
}

void PrintStderr(Slice text) {
  WriteToStderr(SafeForTerminal(text, UsesColor()));
}

int PrintError(Slice message, Slice help) {
  // A message that ends with its own advice knows better than the caller.
  constexpr Slice kOwnHelp = "\n  = help: ";
  if (const std::size_t at = message.rfind(kOwnHelp); at != Slice::npos) {
    help = message.substr(at + kOwnHelp.size());
    message = message.substr(0, at);
  }
  settings::Diagnostic error;
  error.message = std::string(message);
  error.help = std::string(help);
  RecordError(std::move(error));
  PrintStderr(absl::StrCat("error: ", SafeForTerminal(message, false), "\n"));
  if (!help.empty()) PrintStderr(absl::StrCat("  = help: ", help, "\n"));
  return sim::kUsage;
}

volatile std::sig_atomic_t interrupted = 0;
void OnInterrupt(int) { interrupted = 1; }

void CatchInterrupts() {
  std::signal(SIGINT, OnInterrupt);
  std::signal(SIGTERM, OnInterrupt);
}

void PrintWarning(Slice message) {
  PrintStderr(absl::StrCat("warning: ", message, "\n"));
}

int PrintToolError(const absl::Status& status) {
  PrintError(status.message());
  return sim::kToolFailed;
}

void PrintDiagnostics(const CommonOptions& common,
                      const std::vector<settings::Diagnostic>& diagnostics) {
  if (diagnostics.empty()) return;
  for (const settings::Diagnostic& diagnostic : diagnostics) {
    RecordError(diagnostic);
  }
  const bool color = StyleFor(common, STDERR_FILENO).color;
  PrintStderr(settings::Render(diagnostics, {.color = color}));
  if (settings::HasErrors(diagnostics)) {
    PrintStderr(absl::StrCat(settings::Summary(diagnostics), "\n"));
  }
}

}  // namespace wringer::cli
