#include "sim/linux/kernel/start_log.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace wringer::sim::guest {
namespace {

// A Go program prints the stacks of all goroutines after the cause.
constexpr std::size_t kMaxStoredLines = 4000;
constexpr std::size_t kMaxStoredLineBytes = 300;
constexpr std::size_t kCrashExcerptLines = 6;
constexpr std::size_t kMaxRefusals = 2000;
constexpr std::size_t kListedRefusals = 30;

// Lower-case texts with which runtimes and loggers begin a crash report.
constexpr Slice kCrashMarkers[] = {"panic:",
                                   "panicked at",
                                   "fatal",
                                   "traceback (most recent call last)",
                                   "exception in thread",
                                   "terminate called",
                                   "assertion",
                                   "sigsegv",
                                   "sigabrt",
                                   "got signal",
                                   "segmentation",
                                   "\"s\":\"f\"",
                                   "boot failed"};
// Each of the next two lists is used only if no line matches an earlier one.
constexpr Slice kErrorLevels[] = {"error:", "[error]", "level=error",
                                  "\"level\":\"error\""};
constexpr Slice kErrorMarkers[] = {"error", "exception", "failed", "cannot"};

// How libc, Go and Java report an unknown host name, in lower case.
constexpr Slice kUnknownHostMarkers[] = {
    "name or service not known", "failure in name resolution", "no such host",
    "unknownhostexception"};
// libc tries these in every process, and has a fallback.
constexpr Slice kRoutineRefusals[] = {"rseq", "clone3", "/dev/tty"};
constexpr Slice kWritableDirectories[] = {
    kDataMountPoint, "/tmp", "/run", "/var/tmp", "/var/run", "/dev/shm"};
constexpr Slice kWritePrefix = "write to ";
constexpr Slice kHostOnlySuffix = ", which exists only on the host";

// With `starts_word`, "sigsegv" does not match "libsigsegv".
bool HasMarker(Slice line, Slice marker, bool starts_word) {
  for (std::size_t at = line.find(marker); at != Slice::npos;
       at = line.find(marker, at + 1)) {
    if (!starts_word || at == 0 ||
        !absl::ascii_isalpha(static_cast<unsigned char>(line[at - 1]))) {
      return true;
    }
  }
  return false;
}

template <std::size_t kCount>
auto FindMarkedLine(const std::deque<std::string>& lines,
                    const Slice (&markers)[kCount], bool starts_word) {
  return std::find_if(lines.begin(), lines.end(), [&](const std::string& line) {
    const std::string lower = absl::AsciiStrToLower(line);
    return std::any_of(markers, markers + kCount, [&](Slice marker) {
      return HasMarker(lower, marker, starts_word);
    });
  });
}

// True for "can only run as pid 1", but not for a line about a PID file.
bool MentionsPid(Slice line) {
  const std::string lower = absl::AsciiStrToLower(line);
  return HasMarker(lower, "pid ", true) && !absl::StrContains(lower, "file");
}

// Interpreters try to cache compiled code beside their libraries.
bool IsCodeCache(Slice path) { return absl::StrContains(path, "__pycache__"); }

bool IsHarmless(const RefusedRequest& refusal) {
  return std::ranges::count(kRoutineRefusals, Slice(refusal.what)) != 0;
}

bool ExistsOnHost(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

// Returns "" if no directory in the supervisor's PATH has the program.
std::string FindInHostPath(const std::string& name) {
  const char* directories = std::getenv("PATH");
  if (directories == nullptr) return "";
  for (const Slice directory : absl::StrSplit(directories, ':')) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (absl::StartsWith(path, "/") && ExistsOnHost(path)) return path;
  }
  return "";
}

}  // namespace

void StartLog::AddLine(Slice line) {
  if (line.empty()) return;
  if (lines_.size() == kMaxStoredLines) lines_.pop_front();
  lines_.emplace_back(line.substr(0, kMaxStoredLineBytes));
  sequence_at_last_line_ = refusal_sequence_;
}

void StartLog::AddRefusal(const std::string& program, Slice what, int error) {
  std::pair key(program, std::string(what));
  if (refusals_.size() == kMaxRefusals && !refusals_.contains(key)) return;
  RefusalStats& entry = refusals_[std::move(key)];
  entry = {error, entry.count + 1, ++refusal_sequence_};
}

bool StartLog::IsVisible(const std::string& path) const {
  return std::any_of(
      visible_directories_.begin(), visible_directories_.end(),
      [&](const std::string& folder) { return IsAtOrUnder(path, folder); });
}

void StartLog::AddMissingPath(const std::string& program,
                              const std::string& path) {
  if (IsAtOrUnder(path, kDataMountPoint) || IsVisible(path)) return;
  if (IsAtOrUnder(path, "/proc") || IsAtOrUnder(path, "/sys") ||
      IsAtOrUnder(path, "/dev")) {
    if (!IsAtOrUnder(path, "/dev/shm")) AddRefusal(program, path, ENOENT);
  } else if (!has_image_ && !IsAtOrUnder(path, "/run") &&
             !IsAtOrUnder(path, "/var/run") && ExistsOnHost(path)) {
    AddRefusal(program, absl::StrCat(path, kHostOnlySuffix), ENOENT);
  }
}

void StartLog::AddFailedWrite(const std::string& program,
                              const std::string& path) {
  const auto has_path = [&](Slice folder) { return IsAtOrUnder(path, folder); };
  if (has_image_ || std::ranges::any_of(kWritableDirectories, has_path)) return;
  AddRefusal(program, absl::StrCat(kWritePrefix, path), ENOENT);
}

std::vector<RefusedRequest> StartLog::refusals() const {
  std::map<std::uint64_t, RefusedRequest, std::greater<>> by_sequence;
  for (const auto& [key, entry] : refusals_) {
    by_sequence[entry.sequence] = {key.first, key.second, entry.error,
                                   entry.count};
  }
  std::vector<RefusedRequest> all;
  for (auto& [sequence, refusal] : by_sequence) all.push_back(refusal);
  return all;
}

std::string StartLog::CrashExcerpt() const {
  auto line = FindMarkedLine(lines_, kCrashMarkers, true);
  if (line == lines_.end()) line = FindMarkedLine(lines_, kErrorLevels, true);
  if (line == lines_.end()) line = FindMarkedLine(lines_, kErrorMarkers, false);
  // The caller shows the last lines anyway.
  if (lines_.end() - line <= std::ptrdiff_t{kCrashExcerptLines}) return "";
  std::string text = "\n  The first error in the server's output:";
  for (std::size_t i = 0; i < kCrashExcerptLines; ++i) {
    absl::StrAppend(&text, "\n    ", *line++);
  }
  return text;
}

std::string StartLog::RefusalList() const {
  std::set<std::string> harmless;
  // Programs that met the same refusal share a line.
  std::vector<std::pair<std::string, std::string>> rows;
  for (const RefusedRequest& refusal : refusals()) {
    if (IsHarmless(refusal)) {
      harmless.insert(refusal.what);
      continue;
    }
    const std::string what =
        absl::StrCat(refusal.what, ": ", std::strerror(refusal.error));
    const auto row = std::find_if(rows.begin(), rows.end(), [&](auto& known) {
      return known.first == what;
    });
    if (row == rows.end()) {
      rows.emplace_back(what, refusal.program);
    } else {
      absl::StrAppend(&row->second, ", ", refusal.program);
    }
  }
  std::string text;
  if (!rows.empty()) {
    text =
        "\n  Wringer refused these requests (most recent first; many are "
        "harmless):";
  }
  for (std::size_t i = 0; i < std::min(rows.size(), kListedRefusals); ++i) {
    absl::StrAppend(&text, "\n    ", rows[i].first, " (", rows[i].second, ")");
  }
  if (rows.size() > kListedRefusals) {
    absl::StrAppend(&text, "\n    and ", rows.size() - kListedRefusals,
                    " more");
  }
  if (!harmless.empty()) {
    absl::StrAppend(&text,
                    "\n  Unavailable in the simulator, but usually harmless: ",
                    absl::StrJoin(harmless, ", "));
  }
  return text;
}

std::string StartLog::AdviceForMissingProgram(const std::string& name) const {
  if (has_image_) {
    return absl::StrCat("the image lacks ", name,
                        " or its interpreter. Add it, or correct the command");
  }
  const bool has_directory = absl::StrContains(name, '/');
  if (has_directory && name.front() != '/') {
    return absl::StrCat(name, " is relative to the node's disk, ",
                        kDataMountPoint,
                        ". Use an absolute path, and add its directory to "
                        "`folders`");
  }
  if (IsAtOrUnder(name, kProjectDirectory)) {
    return absl::StrCat(
        "guests cannot see ", name, " or its interpreter. ", kProjectDirectory,
        " is {here}; check the path, and add its directory to `folders`");
  }
  const std::string path = has_directory ? name : FindInHostPath(name);
  if (path.empty() || !ExistsOnHost(path)) {
    return absl::StrCat(name,
                        " is not installed on this machine. Install it, or "
                        "correct the command. ",
                        kInstallHint);
  }
  if (!IsVisible(path)) {
    return absl::StrCat("guests cannot see ", path, ". Add \"",
                        path.substr(0, path.rfind('/')), "\" to `folders`",
                        has_directory ? "" : ", and use the full path");
  }
  if (!has_directory) {
    return absl::StrCat(path, " is not in the guests' PATH. Use the full path");
  }
  return absl::StrCat(path,
                      " exists, but guests cannot see its interpreter or the "
                      "target of its link. Add that directory to `folders`");
}

std::string StartLog::AdviceFromOutput() const {
  if (has_image_ && !lines_.empty() && MentionsPid(lines_.back())) {
    return "the entry point is not process 1, because Wringer needs that "
           "process to start commands and restart programs. If it is an init "
           "system such as s6-overlay, set `entrypoint` to the service itself";
  }
  for (auto line = lines_.rbegin(); line != lines_.rend(); ++line) {
    if (absl::StrContains(*line, "error while loading shared libraries")) {
      return absl::StrCat("a shared library is missing. ",
                          has_image_ ? "Add it to the image"
                                     : "Install it, or add its directory to "
                                       "`folders`");
    }
    // "/bin/sh: 1: exec: etcd: not found", or bash's "command not found".
    const std::vector<Slice> parts = absl::StrSplit(*line, ": ");
    if (parts.size() < 3) continue;
    const std::string name(parts[parts.size() - 2]);
    const bool has_line_number =
        !parts[1].empty() &&
        absl::ascii_isdigit(static_cast<unsigned char>(parts[1].back()));
    if (parts.back() == "command not found" ||
        (parts.back() == "not found" && has_line_number)) {
      return AdviceForMissingProgram(name);
    }
    // A failed redirection reads "cannot create FILE: Permission denied".
    if (parts.back() == "Permission denied" && has_line_number &&
        absl::EndsWith(parts[0], "/sh") && !name.starts_with("cannot ")) {
      return absl::StrCat(name,
                          " is not executable. Run `chmod +x` on it, or start "
                          "it through its interpreter");
    }
  }
  return "";
}

std::string StartLog::AdviceFromRefusals() const {
  for (const auto& [key, entry] : refusals_) {
    if (entry.error != ENOSPC) continue;
    return "the node's disk is full, and sparse files count at their full "
           "size. Unless a fault has filled it, raise `disk.capacity`";
  }
  for (const auto& [key, entry] : refusals_) {
    const bool is_read_only =
        entry.error == EROFS ||
        (entry.error == ENOENT && absl::StartsWith(key.second, kWritePrefix));
    if (!is_read_only || IsCodeCache(key.second) || has_image_) continue;
    return absl::StrCat("guests can write only to ", kDataMountPoint,
                        " (the disk), /tmp and /run. Configure ", key.first,
                        " to keep its files there");
  }
  if (FindMarkedLine(lines_, kUnknownHostMarkers, false) != lines_.end()) {
    return "there is no internet. Only the names and `aliases` of nodes "
           "resolve, "
           "and those of a container only while it runs; see `depends_on`";
  }
  return AdviceForLastRefusal();
}

// A refusal is a suspect only if there was no sign of life after it.
std::string StartLog::AdviceForLastRefusal() const {
  if (has_listened_) return "";
  for (const RefusedRequest& refusal : refusals()) {
    if (IsHarmless(refusal) || IsCodeCache(refusal.what)) continue;
    const RefusalStats& entry = refusals_.at({refusal.program, refusal.what});
    if (entry.sequence <= sequence_at_last_line_) break;
    if (refusal.what == kIpv6Refusal) {
      return absl::StrCat("nodes have no IPv6 addresses. Give ",
                          refusal.program,
                          " an IPv4 address, such as 127.0.0.1 or {ip}");
    }
    return absl::StrCat(
        "nothing was printed after this refusal: ", refusal.what, ". If ",
        refusal.program, " depends on it, ",
        absl::EndsWith(refusal.what, kHostOnlySuffix)
            ? "add its directory to `folders`"
            : "look for a setting that avoids it; "
              "docs/reference/compatibility.md lists what is simulated");
  }
  return "";
}

std::string StartLog::Explain(Slice advice) const {
  std::string text = CrashExcerpt();
  if (last_crash_) {
    absl::StrAppend(&text, "\n  ", last_crash_->program, " (process ",
                    last_crash_->pid, ") died of signal ", last_crash_->signal,
                    ": ", ::strsignal(last_crash_->signal));
    for (const std::string& frame : last_crash_->stack) {
      absl::StrAppend(&text, "\n    at ", frame);
    }
  }
  text += RefusalList();
  std::string best = AdviceFromOutput();
  if (best.empty()) best = std::string(advice);
  if (best.empty()) best = AdviceFromRefusals();
  if (!best.empty()) absl::StrAppend(&text, kAdvicePrefix, best);
  return text;
}

}  // namespace wringer::sim::guest
