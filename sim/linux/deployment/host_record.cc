#include "sim/linux/deployment/host_record.h"

#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/state_folder.h"

namespace wringer::sim {

HostSpec HostSpecOf(const guest::Audit& audit) {
  HostSpec host{guest::MachineText(), {}};
  for (const guest::HostFile& file : audit.HostFiles()) {
    host.files.push_back(
        absl::StrCat(absl::Hex(file.hash, absl::kZeroPad16), " ", file.path));
  }
  return host;
}

std::vector<std::string> ChangesSince(const HostSpec& host) {
  std::vector<std::string> changes;
  if (host.machine != guest::MachineText()) {
    changes.push_back(absl::StrCat("the capsule is from ", host.machine,
                                   "; this is ", guest::MachineText()));
  }
  std::vector<guest::HostFile> files;
  for (const std::string& line : host.files) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(line, absl::MaxSplits(' ', 1));
    guest::HostFile file{std::string(parts.second)};
    if (absl::SimpleHexAtoi(parts.first, &file.hash)) {
      files.push_back(std::move(file));
    } else {
      changes.push_back(
          absl::StrCat("\"", line, "\" in host.files has no hash"));
    }
  }
  for (const std::string& path : guest::ChangedHostFiles(files)) {
    changes.push_back(
        absl::StrCat(path, " is not the file that the capsule's run used"));
  }
  return changes;
}

CallComparison CompareAudits(const guest::Audit& first,
                             const guest::Audit& second) {
  constexpr std::size_t kEqualCallsShown = 3;
  CallComparison both{first.calls().size(), first.full_digest()};
  const auto found = guest::FirstDifference(first.calls(), second.calls());
  if (!found) return both;
  std::string& text = both.difference;
  text = absl::StrCat("  Two runs differ in system call ", found->index + 1,
                      ":\n");
  for (std::size_t i = found->index - std::min(found->index, kEqualCallsShown);
       i < found->index; ++i) {
    absl::StrAppend(&text, "    both    ", CallText(first.calls()[i]), "\n");
  }
  const auto shown = [](const std::optional<guest::CallRecord>& call) {
    return call ? CallText(*call) : "no further call";
  };
  absl::StrAppend(&text, "    first   ", shown(found->first), "\n    second  ",
                  shown(found->second),
                  "\n  The usual causes: the program uses the instruction "
                  "rdrand, or a file of this machine\n  that changes.\n");
  return both;
}

absl::Status KeepNode(const std::string& folder, NodeId node, Slice log,
                      const DurableImage* disk) {
  const std::string path = absl::StrCat(folder, "/", NodeName(node));
  RemoveTree(path);
  std::error_code error;  // the writes report what went wrong
  std::filesystem::create_directories(disk == nullptr ? folder : path, error);
  WR_RETURN_IF_ERROR(WriteText(path + ".log", log));
  return disk == nullptr ? absl::OkStatus() : WriteState(*disk, path);
}

}  // namespace wringer::sim
