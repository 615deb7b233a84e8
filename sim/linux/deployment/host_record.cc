#include "sim/linux/deployment/host_record.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim {
namespace {

constexpr char kFeaturesSeparator[] = "; features: ";
constexpr char kMissingMarker[] = "missing";

std::string FormatHashAndPath(std::uint64_t hash, Slice path) {
  return absl::StrCat(absl::Hex(hash, absl::kZeroPad16), " ", path);
}

bool IsPresent(const guest::HostView& view, const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(view.RealPath(path), error);
}

std::uint64_t HashOfListing(const guest::HostView& view,
                            const std::string& path) {
  StringSet names;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(view.RealPath(path), error)) {
    names.insert(entry.path().filename());
  }
  return Hash64(absl::StrJoin(names, "/"));
}

// For each path that guests did not find, its first component that is missing.
StringSet MissingPaths(const guest::HostUsage& use) {
  StringSet all;
  for (std::filesystem::path path : use.missing_paths) {
    const auto shows = [&](const std::string& directory) {
      return guest::IsAtOrUnder(path.string(), directory);
    };
    if (std::ranges::none_of(use.exposed_paths, shows) ||
        IsPresent(use.view, path))
      continue;
    while (path.has_relative_path() &&
           !IsPresent(use.view, path.parent_path())) {
      path = path.parent_path();
    }
    all.insert(path);
  }
  return all;
}

std::vector<std::string> MachineChanges(const std::string& recorded) {
  std::vector<std::string> changes;
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(recorded, kFeaturesSeparator);
  if (parts.first != guest::HostDescription()) {
    changes.push_back(absl::StrCat("the capsule was recorded on ", parts.first,
                                   "; this machine is ",
                                   guest::HostDescription()));
  }
  if (parts.second.empty()) return changes;  // an older capsule
  const std::vector<std::string> then = absl::StrSplit(parts.second, ' ');
  std::vector<std::string> differing;
  std::ranges::set_symmetric_difference(then, guest::CpuFeatures(),
                                        std::back_inserter(differing));
  if (!differing.empty()) {
    changes.push_back("the two CPUs differ in these features: " +
                      absl::StrJoin(differing, " "));
  }
  return changes;
}

// Returns "" if this line of HostSpec::files is still true.
std::string DescribeFileChange(const std::string& line,
                               const guest::HostView& view) {
  const std::pair<Slice, std::string> parts =
      absl::StrSplit(line, absl::MaxSplits(' ', 1));
  const std::string& path = parts.second;
  const std::string real = view.PathForMessages(path);
  if (parts.first == kMissingMarker) {
    return IsPresent(view, path) ? real + " did not exist in the recorded run"
                                 : "";
  }
  std::uint64_t hash = 0;
  if (!absl::SimpleHexAtoi(parts.first, &hash)) {
    return absl::StrCat("\"", line, "\" in host.files has no hash");
  }
  if (!IsPresent(view, path))
    return real + " is missing; the recorded run used it";
  if (path.ends_with('/')) {
    return HashOfListing(view, path) == hash
               ? ""
               : real + " had different entries in the recorded run";
  }
  return guest::ChangedHostFiles({{path, hash}}, view).empty()
             ? ""
             : real + " has changed since the recorded run";
}

}  // namespace

HostSpec HostSpecOf(const guest::Audit& audit) {
  HostSpec host{absl::StrCat(guest::HostDescription(), kFeaturesSeparator,
                             absl::StrJoin(guest::CpuFeatures(), " ")),
                {}};
  const guest::HostUsage& use = audit.host_usage();
  for (const std::string& path : MissingPaths(use)) {
    host.files.push_back(absl::StrCat(kMissingMarker, " ", path));
  }
  for (const std::string& path : use.listed_directories) {
    if (!guest::IsAtOrUnder(path, guest::kProjectDirectory)) continue;
    host.files.push_back(
        FormatHashAndPath(HashOfListing(use.view, path), path + "/"));
  }
  for (const guest::HostFile& file : audit.HostFiles()) {
    host.files.push_back(FormatHashAndPath(file.hash, file.path));
  }
  return host;
}

std::vector<std::string> HostChangesSince(const HostSpec& host,
                                          const guest::HostView& view) {
  constexpr std::size_t kMaxShown = 20;
  std::vector<std::string> changes = MachineChanges(host.machine);
  // On another distribution all system files differ, so the user's come first.
  std::vector<std::string> lines = host.files;
  std::ranges::stable_partition(lines, [](const std::string& line) {
    return guest::IsAtOrUnder(line.substr(line.find(' ') + 1),
                              guest::kProjectDirectory);
  });
  for (const std::string& line : lines) {
    std::string change = DescribeFileChange(line, view);
    if (!change.empty()) changes.push_back(std::move(change));
  }
  if (const std::size_t count = changes.size(); count > kMaxShown) {
    changes.resize(kMaxShown - 1);
    changes.push_back(
        absl::StrCat(count - changes.size(), count - changes.size() == 1
                                                 ? " more file differs"
                                                 : " more files differ"));
  }
  return changes;
}

std::vector<std::string> RealPathsOf(const std::vector<std::string>& paths,
                                     const guest::HostView& view) {
  StringSet all;
  for (const std::string& path : paths) {
    std::error_code error;
    const std::string real =
        std::filesystem::canonical(view.RealPath(path), error);
    if (!error) all.insert(real);
  }
  std::vector<std::string> outermost;
  for (const std::string& path : all) {
    const auto contains = [&](const std::string& directory) {
      return directory == "/" || guest::IsAtOrUnder(path, directory);
    };
    if (std::ranges::none_of(outermost, contains)) outermost.push_back(path);
  }
  return outermost;
}

SyscallComparison CompareAudits(const guest::Audit& first,
                                const guest::Audit& second) {
  constexpr std::size_t kEqualCallsShown = 3;
  SyscallComparison both{first.calls().size(), first.full_digest()};
  const auto found = guest::FirstDifference(first.calls(), second.calls());
  if (!found) return both;
  std::string& text = both.difference;
  text =
      absl::StrCat("  Two runs diverge at syscall ", found->index + 1, ":\n");
  for (std::size_t i = found->index - std::min(found->index, kEqualCallsShown);
       i < found->index; ++i) {
    absl::StrAppend(&text, "    both    ", SyscallText(first.calls()[i]), "\n");
  }
  const auto shown = [](const std::optional<guest::SyscallRecord>& call) {
    return call ? SyscallText(*call) : "no further syscall";
  };
  absl::StrAppend(&text, "    first   ", shown(found->first), "\n    second  ",
                  shown(found->second),
                  "\n  Common causes: the program uses the rdrand instruction, "
                  "or reads a host file\n  that changes.\n");
  return both;
}

absl::Status SaveNodeLogAndDisk(const std::string& folder, NodeId node,
                                Slice log, const DurableImage* disk) {
  const std::string path = absl::StrCat(folder, "/", NodeName(node));
  RemoveTree(path);
  std::error_code error;  // the writes report what went wrong
  std::filesystem::create_directories(disk == nullptr ? folder : path, error);
  WR_RETURN_IF_ERROR(WriteText(path + ".log", log));
  return disk == nullptr ? absl::OkStatus()
                         : WriteState(WithoutPrivileges(*disk), path);
}

}  // namespace wringer::sim
