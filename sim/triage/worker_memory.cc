#include "sim/triage/worker_memory.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/slice.h"

namespace wringer::sim {
namespace {

// A file of /proc/PID, and its rows for private and for shared memory.
struct MemoryReport {
  const char* file;
  Slice anonymous;
  Slice shared;
};
// This counts a page for each process that maps it, but costs much less.
constexpr MemoryReport kMemoryUpperBound{"status", "RssAnon:", "RssShmem:"};
constexpr MemoryReport kExactMemory{"smaps_rollup", "Pss_Anon:", "Pss_Shmem:"};

struct NodeUsage {
  std::string node;
  std::uint64_t anonymous = 0;
  std::uint64_t shared = 0;
  std::uint64_t files = 0;
  std::set<ino_t> memfds{};  // those that `files` includes
};

// Guests can rename a mount point's parent, so the path stays in their root.
int OpenMountPoint(pid_t init, Slice escaped_path) {
  std::string path;
  absl::CUnescape(escaped_path, &path);
  const int root =
      ::open(absl::StrCat("/proc/", init, "/root").c_str(), O_PATH | O_CLOEXEC);
  if (root < 0) return -1;
  const open_how how{O_PATH | O_DIRECTORY | O_CLOEXEC, 0,
                     RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS};
  const long mount =
      ::syscall(SYS_openat2, root, path.c_str(), &how, sizeof how);
  ::close(root);
  return int(mount);
}

// A memfd is in none of the node's file systems, and need not be mapped.
void AddOpenMemfds(const std::string& process, NodeUsage* usage) {
  DIR* const descriptors = ::opendir((process + "/fd").c_str());
  if (descriptors == nullptr) return;
  const int directory = ::dirfd(descriptors);
  while (const dirent* entry = ::readdir(descriptors)) {
    constexpr Slice kPrefix = "/memfd:";
    char target[kPrefix.size()] = {};
    struct stat status;
    if (::readlinkat(directory, entry->d_name, target, sizeof target) > 0 &&
        Slice(target, sizeof target) == kPrefix &&
        ::fstatat(directory, entry->d_name, &status, 0) == 0 &&
        usage->memfds.insert(status.st_ino).second) {
      usage->files += std::uint64_t(status.st_blocks) * 512;
    }
  }
  ::closedir(descriptors);
}

void AddProcessMemory(int procfs, const MemoryReport& report,
                      NodeUsage* usage) {
  const std::string top = absl::StrCat("/proc/self/fd/", procfs, "/");
  DIR* const processes = ::opendir(top.c_str());
  if (processes == nullptr) return;
  while (const dirent* entry = ::readdir(processes)) {
    if (!absl::ascii_isdigit(static_cast<unsigned char>(entry->d_name[0])))
      continue;
    AddOpenMemfds(top + entry->d_name, usage);
    std::ifstream rows(absl::StrCat(top, entry->d_name, "/", report.file));
    for (std::string line; std::getline(rows, line);) {
      Slice row = absl::StripSuffix(line, " kB");
      std::uint64_t* const sum =
          absl::ConsumePrefix(&row, report.anonymous) ? &usage->anonymous
          : absl::ConsumePrefix(&row, report.shared)  ? &usage->shared
                                                      : nullptr;
      std::uint64_t kib = 0;
      if (sum != nullptr && absl::SimpleAtoi(row, &kib)) *sum += kib << 10;
    }
  }
  ::closedir(processes);
}

// `counted` has the devices of the file systems that were already seen.
NodeMemory MeasureNode(pid_t init, const MemoryReport& report,
                       std::set<std::string>* counted) {
  NodeUsage usage;
  std::ifstream mounts(absl::StrCat("/proc/", init, "/mountinfo"));
  // "36 35 0:52 / /tmp rw,noatime - tmpfs wringer:n1 rw,size=4194304k"
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<Slice> fields = absl::StrSplit(line, ' ');
    if (fields.size() < 10) continue;
    Slice source = fields[fields.size() - 2];
    if (!absl::ConsumePrefix(&source, "wringer:") ||
        !counted->emplace(fields[2]).second)
      continue;
    const int mount = OpenMountPoint(init, fields[4]);
    if (mount < 0) continue;
    struct statfs space;
    if (fields[fields.size() - 3] == "proc") {
      usage.node = std::string(source);
      AddProcessMemory(mount, report, &usage);
    } else if (::fstatfs(mount, &space) == 0) {
      usage.files +=
          (space.f_blocks - space.f_bfree) * std::uint64_t(space.f_bsize);
    }
    ::close(mount);
  }
  // A mapped file in memory is also shared memory.
  return {usage.node, usage.anonymous + std::max(usage.shared, usage.files)};
}

}  // namespace

std::optional<NodeMemory> LargestNodeIfAbove(pid_t worker,
                                             std::uint64_t limit) {
  NodeMemory largest;
  for (const MemoryReport& report : {kMemoryUpperBound, kExactMemory}) {
    largest = {};
    std::uint64_t total = 0;
    std::set<std::string> counted;
    std::ifstream children(
        absl::StrCat("/proc/", worker, "/task/", worker, "/children"));
    for (pid_t child = 0; children >> child;) {
      const NodeMemory node = MeasureNode(child, report, &counted);
      total += node.bytes;
      if (node.bytes > largest.bytes) largest = node;
    }
    if (total <= limit) return std::nullopt;
  }
  return largest;
}

}  // namespace wringer::sim
