#include "sim/linux/audit.h"

#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "sim/linux/cpu/model.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/world/core/event.h"

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kShownDataBytes = 60;

std::uint64_t HashOfSyscall(const SyscallRecord& call) {
  std::uint64_t hash = Hash64(call.name, call.data_hash);
  for (const std::int64_t value : {call.at, std::int64_t{call.node.value()},
                                   std::int64_t{call.thread}, call.result}) {
    hash = Mix64(hash ^ std::uint64_t(value));
  }
  for (const std::uint64_t value : call.arguments) hash = Mix64(hash ^ value);
  return hash;
}

}  // namespace

std::string SyscallText(const SyscallRecord& call) {
  std::string text =
      absl::StrCat(TimeText(call.at), " s  ", NodeName(call.node), " ",
                   call.program, "[", call.thread, "]  ", call.name);
  const char* separator = "(0x";
  for (const std::uint64_t argument : call.arguments) {
    absl::StrAppend(&text, std::exchange(separator, ", 0x"),
                    absl::Hex(argument));
  }
  absl::StrAppend(&text, ") = ", call.result);
  constexpr std::int64_t kMaxErrno = 133;
  if (call.result < 0 && call.result >= -kMaxErrno) {
    absl::StrAppend(&text, " (", std::strerror(int(-call.result)), ")");
  }
  if (call.data_prefix.empty()) return text;
  return absl::StrCat(text, "  \"", absl::CHexEscape(call.data_prefix),
                      "\" (hash ", absl::Hex(call.data_hash), ")");
}

std::optional<SyscallDifference> FirstDifference(
    const std::vector<SyscallRecord>& first,
    const std::vector<SyscallRecord>& second) {
  SyscallDifference difference;
  std::size_t& i = difference.index;
  while (i < first.size() && i < second.size() &&
         HashOfSyscall(first[i]) == HashOfSyscall(second[i])) {
    ++i;
  }
  if (i < first.size()) difference.first = first[i];
  if (i < second.size()) difference.second = second[i];
  if (!difference.first && !difference.second) return std::nullopt;
  return difference;
}

std::vector<std::string> ChangedHostFiles(const std::vector<HostFile>& files,
                                          const HostView& view) {
  std::vector<std::string> changed;
  for (const HostFile& file : files) {
    if (Hash64(ReadText(view.RealPath(file.path))) != file.hash)
      changed.push_back(file.path);
  }
  return changed;
}

std::string HostDescription() {
  const std::string release = ReadText("/proc/sys/kernel/osrelease");
  return absl::StrCat("Linux ", absl::StripAsciiWhitespace(release), ", ",
                      cpu::VisibleModelName());
}

std::vector<std::string> CpuFeatures() { return cpu::VisibleFeatures(); }

void Audit::AddHostFilesOf(const Audit& other) {
  for (const auto paths :
       {&HostUsage::opened_files, &HostUsage::listed_directories,
        &HostUsage::missing_paths, &HostUsage::looked_up_paths}) {
    const StringSet& more = other.host_usage_.*paths;
    (host_usage_.*paths).insert(more.begin(), more.end());
  }
}

std::vector<HostFile> Audit::HostFiles() const {
  std::vector<HostFile> files;
  for (const std::string& path : host_usage_.opened_files) {
    files.push_back({path, Hash64(ReadText(host_usage_.view.RealPath(path)))});
  }
  return files;
}

void Audit::AddToDigest(std::uint64_t value) {
  digest_ = Mix64(digest_ ^ value);
}

void Audit::AddBytesToDigest(Slice bytes) { AddToDigest(Hash64(bytes)); }

void Audit::AddSyscall(SyscallRecord call, Slice data) {
  call.data_hash = Hash64(data);
  call.data_prefix = std::string(data.substr(0, kShownDataBytes));
  full_digest_ = Mix64(full_digest_ ^ HashOfSyscall(call));
  calls_.push_back(std::move(call));
}

}  // namespace wringer::sim::guest
