#include "sim/campaign/results_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/triage/files.h"

namespace wringer::sim {
namespace {

namespace fs = std::filesystem;

// After a campaign was killed, its workers hold the lock for a few moments
// longer.
constexpr int kLockTries = 30;
constexpr timespec kLockRetryDelay = {0, 100'000'000};

std::string DateTime() {
  const time_t now = ::time(nullptr);
  tm parts{};
  ::localtime_r(&now, &parts);
  char text[32];
  ::strftime(text, sizeof(text), "%Y-%m-%d-%H%M%S", &parts);
  return text;
}

// The form of the names that MakeDatedDirectory creates:
// "2026-11-22-071502-...".
constexpr Slice kDatePattern = "0000-00-00-000000-";

bool IsDated(const std::string& name) {
  if (name.size() <= kDatePattern.size()) return false;
  for (std::size_t i = 0; i < kDatePattern.size(); ++i) {
    const bool fits = kDatePattern[i] == '0' ? std::isdigit(name[i]) != 0
                                             : name[i] == kDatePattern[i];
    if (!fits) return false;
  }
  return true;
}

// The highest N of the directories `root`/`stem`-N; 0 if there is none.
std::uint64_t HighestNumber(const std::string& root, const std::string& stem) {
  std::uint32_t highest = 0;
  for (const std::string& path : ListResults(root)) {
    const std::string name = fs::path(path).filename().string();
    Slice suffix = name;
    std::uint32_t number = 0;
    if (absl::ConsumePrefix(&suffix, stem + "-") &&
        absl::SimpleAtoi(suffix, &number)) {
      highest = std::max(highest, number);
    }
  }
  return highest;
}

// Replaces the link atomically: readers see the old target or the new one.
absl::Status UpdateLatestLink(const fs::path& root, const std::string& name) {
  std::error_code error;
  const fs::path fresh = root / absl::StrCat(".latest.", ::getpid());
  fs::remove(fresh, error);
  fs::create_symlink(name, fresh, error);
  if (!error) fs::rename(fresh, root / "latest", error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot link \"", (root / "latest").string(), "\" to ", name,
                   ": ", error.message()));
}

// Whether no campaign holds the lock of the directory.
bool IsUnlocked(const std::string& path) {
  const int fd = ::open((path + "/.lock").c_str(), O_RDWR | O_CLOEXEC);
  if (fd < 0) return true;
  const bool idle = ::flock(fd, LOCK_EX | LOCK_NB) == 0;
  ::close(fd);
  return idle;
}

constexpr char kFinishedFile[] = ".finished";

// Removes the records of the runs. If the directory has no findings, also
// removes the summaries. Removes the directory itself if it is then empty.
// Returns true if anything was removed.
bool RemoveRecords(const fs::path& directory) {
  std::error_code error;
  const fs::path findings = directory / "findings";
  const bool found =
      fs::is_directory(findings, error) && !fs::is_empty(findings, error);
  std::vector<const char*> names = {"parts", "logs", ".lock", kFinishedFile};
  if (!found) {
    names.insert(names.end(), {"findings", "invocation.json", "junit.xml",
                               "report.html", "summary.json", "summary.md"});
  }
  std::uintmax_t removed = 0;
  for (const char* name : names) {
    const std::uintmax_t files = fs::remove_all(directory / name, error);
    if (!error) removed += files;
  }
  return fs::remove(directory, error) || removed > 0;
}

}  // namespace

absl::StatusOr<std::string> MakeDatedDirectory(const std::string& root,
                                               Slice label) {
  std::error_code error;
  fs::create_directories(root, error);
  std::string stem = absl::StrCat(DateTime(), "-", label);
  std::replace_if(
      stem.begin(), stem.end(), [](char c) { return c == '/' || c == '+'; },
      '-');
  // Campaigns that start in the same second are numbered. Their names must sort
  // by age, so the numbers are padded, and that of a removed one is not reused.
  for (std::uint64_t number = HighestNumber(root, stem) + 1;; ++number) {
    const std::string name =
        number == 1
            ? stem
            : absl::StrCat(stem, "-", absl::Dec(number, absl::kZeroPad3));
    const fs::path path = fs::path(root) / name;
    if (fs::create_directory(path, error)) {
      WR_RETURN_IF_ERROR(UpdateLatestLink(root, name));
      return path.string();
    }
    if (error) {
      return absl::UnavailableError(absl::StrCat(
          "cannot create a directory below \"", root, "\": ", error.message()));
    }
  }
}

absl::StatusOr<ResultsDir> ResultsDir::Create(const std::string& root,
                                              Slice label) {
  WR_ASSIGN_OR_RETURN(std::string path, MakeDatedDirectory(root, label));
  std::error_code error;
  fs::create_directory(fs::path(path) / "parts", error);
  if (error) {
    return absl::UnavailableError(
        absl::StrCat("cannot create \"", path, "/parts\": ", error.message()));
  }
  ResultsDir dir(std::move(path));
  WR_RETURN_IF_ERROR(dir.Lock());
  return dir;
}

bool Part::ContainsRun(Slice scenario, std::uint64_t seed) const {
  return (Hash64(scenario) % count + seed % count) % count == number - 1;
}

std::string Part::Name() const { return absl::StrCat(number, "-of-", count); }

absl::StatusOr<Part> ParsePart(Slice text) {
  Part part;
  const std::size_t slash = text.find('/');
  if (slash != Slice::npos &&
      absl::SimpleAtoi(text.substr(0, slash), &part.number) &&
      absl::SimpleAtoi(text.substr(slash + 1), &part.count) &&
      part.number >= 1 && part.number <= part.count) {
    return part;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("invalid part \"", text,
                   "\": expected K/N, such as 3/8, with K from 1 to N"));
}

std::string ResolveResultsPath(const std::string& path) {
  std::error_code error;
  fs::path link = path;
  // "latest/" and "latest/." name the link, too.
  while (link.has_parent_path() && link.has_relative_path() &&
         (!link.has_filename() || link.filename() == ".")) {
    link = link.parent_path();
  }
  // Follow only links whose target exists, because links may form a loop.
  if (!fs::is_symlink(link, error) || !fs::exists(link, error)) return path;
  return ResolveResultsPath(
      (link.parent_path() / fs::read_symlink(link, error)).string());
}

namespace {

absl::StatusOr<std::string> FindResults(const std::string& path) {
  std::error_code error;
  const std::string real = ResolveResultsPath(path);
  if (fs::is_directory(fs::path(real) / "parts", error)) return real;
  std::string message =
      absl::StrCat("no sweep or comparison results found in \"", path, "\"");
  // "latest" may point to the directory of a single failed run, so tell the
  // user where the newest campaign is.
  for (const std::string& other : ListResults(fs::path(real).parent_path())) {
    if (!fs::is_directory(fs::path(other) / "parts", error)) continue;
    absl::StrAppend(&message, "; the newest sweep or comparison is in \"",
                    other, "\"");
    break;
  }
  return absl::NotFoundError(message);
}

}  // namespace

absl::StatusOr<ResultsDir> ResultsDir::Open(const std::string& path) {
  WR_ASSIGN_OR_RETURN(const std::string real, FindResults(path));
  ResultsDir dir(real);
  WR_RETURN_IF_ERROR(dir.Lock());
  dir.MarkUnfinished();
  return dir;
}

absl::StatusOr<ResultsDir> ResultsDir::OpenForPart(const std::string& path,
                                                   const Part& part) {
  WR_ASSIGN_OR_RETURN(const std::string real, FindResults(path));
  ResultsDir dir(real);
  dir.MarkUnfinished();
  dir.part_ = part;
  char host[65] = "host";
  ::gethostname(host, sizeof(host) - 1);
  dir.record_file_prefix_ =
      absl::StrCat(part.Name(), ".", host, "-", ::getpid(), ".");
  return dir;
}

absl::Status ResultsDir::MarkFinished() const {
  return WriteFile(File(kFinishedFile), "");
}

void ResultsDir::MarkUnfinished() const {
  std::error_code error;
  fs::remove(File(kFinishedFile), error);
}

absl::Status ResultsDir::Lock() {
  lock_fd_ = ::open(File(".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
  if (lock_fd_ < 0) {
    return absl::UnavailableError(absl::StrCat("cannot write to \"", path_,
                                               "\": ", std::strerror(errno)));
  }
  for (int i = 0; i < kLockTries; ++i) {
    if (::flock(lock_fd_, LOCK_EX | LOCK_NB) == 0) return absl::OkStatus();
    ::nanosleep(&kLockRetryDelay, nullptr);
  }
  return absl::FailedPreconditionError(
      absl::StrCat("a campaign is still running in \"", path_, "\""));
}

ResultsDir::ResultsDir(ResultsDir&& other) noexcept
    : path_(std::move(other.path_)),
      lock_fd_(other.lock_fd_),
      part_(other.part_),
      record_file_prefix_(std::move(other.record_file_prefix_)) {
  other.lock_fd_ = -1;
}

ResultsDir::~ResultsDir() {
  if (lock_fd_ >= 0) ::close(lock_fd_);
}

std::string ResultsDir::File(Slice name) const {
  return absl::StrCat(path_, "/", name);
}

std::string ResultsDir::RecordPath(int worker) const {
  const std::string writer = worker < 0 ? "collector" : absl::StrCat(worker);
  return File(absl::StrCat("parts/", record_file_prefix_, writer, ".jsonl"));
}

std::vector<std::string> ResultsDir::RecordFiles() const {
  std::vector<std::string> files;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(File("parts"), error)) {
    if (entry.path().extension() != ".jsonl") continue;
    const std::string name = entry.path().filename().string();
    const Slice writer = Slice(name).substr(0, name.find('.'));
    const bool other =
        part_ && writer != part_->Name() &&
        absl::EndsWith(writer, absl::StrCat("-of-", part_->count));
    if (!other) files.push_back(entry.path().string());
  }
  std::sort(files.begin(), files.end());
  return files;
}

std::string ResultsDir::CompletionMarkerPath(const Part& part) const {
  return File(absl::StrCat("parts/", part.Name(), ".end"));
}

void ResultsDir::Refresh() const {
  std::error_code error;
  const std::string path = File(absl::StrCat("parts/.refresh.", ::getpid()));
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
  if (fd >= 0) ::close(fd);
  fs::remove(path, error);
}

std::vector<std::string> ListResults(const std::string& root) {
  std::vector<std::string> found;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(root, error)) {
    if (!entry.is_symlink() && entry.is_directory() &&
        IsDated(entry.path().filename().string())) {
      found.push_back(entry.path().string());
    }
  }
  std::sort(found.begin(), found.end(), std::greater<>());
  return found;
}

std::size_t PruneResults(const std::string& root, Slice command,
                         std::size_t keep) {
  std::error_code error;
  const fs::path latest = fs::read_symlink(fs::path(root) / "latest", error);
  std::size_t seen = 0;
  std::size_t gone = 0;
  for (const std::string& path : ListResults(root)) {
    const std::string name = fs::path(path).filename().string();
    const Slice label = Slice(name).substr(kDatePattern.size());
    if (!absl::StartsWith(label, absl::StrCat(command, "-"))) continue;
    if (++seen <= keep || name == latest || !IsUnlocked(path)) continue;
    if (!fs::exists(fs::path(path) / kFinishedFile, error)) continue;
    if (RemoveRecords(path)) ++gone;
  }
  return gone;
}

}  // namespace wringer::sim
