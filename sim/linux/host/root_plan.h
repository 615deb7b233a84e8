// The file tree that guests see, as a list of steps that build it.
//
// It has the host's programs, read-only, and generated files in place of those
// that describe the host. The steps are plain data, because the process that
// carries them out has just been forked and must not allocate.
#ifndef WR_SIM_LINUX_HOST_ROOT_PLAN_H_
#define WR_SIM_LINUX_HOST_ROOT_PLAN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/linux/host/node_files.h"

namespace wringer::sim::guest {

// A directory that the supervisor and the guests of a node can both write.
inline constexpr char kExchangeDirectory[] = "/.wringer/exchange";
// The real procfs. /proc has generated files, and links to this one.
inline constexpr char kRealProcDirectory[] = "/.wringer/proc";
inline constexpr int kGuestUser = 1000;
// What process 1 of a container executes, because an image need not have a
// shell.
inline constexpr char kInitProgram[] = "/.wringer/init";
inline constexpr std::uint64_t kGuestMemoryBytes = std::uint64_t{4} << 30;
inline constexpr unsigned kOpenTreeClone = 1;  // OPEN_TREE_CLONE

struct RootSetupStep {
  enum class Kind : std::uint8_t {
    kEnterEmptyRoot,  // the host's root is then at `path`
    kDirectory,
    kFile,   // with the contents `source`
    kLink,   // to `source`
    kTmpfs,  // with the options `source`
    kBind,   // `source`, read-only
    kProcfs,
    kAttachMount,     // `mount_descriptor`
    kMakeReadOnly,    // the mount at `path`
    kEnterImage,      // an overlay with the options `source` becomes the root
    kReplaceFile,     // like kFile, but `path` may exist
    kExecutableFile,  // like kReplaceFile, but executable
    kMountPoint,      // an empty file, unless `path` exists
    kUnmountHost,  // like kUnmountHostAndLockRoot, but our root stays writable
    // Unmounts the host's root at `path`, and makes ours read-only.
    kUnmountHostAndLockRoot,
  };
  Kind kind = Kind::kDirectory;
  std::string path{};
  std::string source{};
  int mount_descriptor = -1;  // a descriptor from SharedTmpfs::Mount
};

// The directories of the host that guests see: the system's, and
// `host_directories`.
std::vector<std::string> VisibleDirectories(
    const std::vector<std::string>& host_directories);

// `host_directories` are absolute. `files` has the texts of read-only files, by
// absolute path. Those in /etc replace the host's.
std::vector<RootSetupStep> PlanRoot(
    const std::vector<std::string>& host_directories,
    const StringMap<std::string>& files, const std::string& data_directory,
    const HostView& view = {});
// The same with an image. Of `files`, it leaves out those in /etc that describe
// users or libraries, because the image has its own. `layer` is a mount for the
// changes to the image, and `volumes` has one for each of the container's.
std::vector<RootSetupStep> PlanContainerRoot(
    const Container& container, int layer, const std::vector<int>& volumes,
    const StringMap<std::string>& files, const HostView& view);

// The mount points and the working directory. They are created if they are
// missing, also inside read-only mounts.
StringSet PathsToCreate(const Container& container);
// The guest paths whose existence on the host affects the creation of those.
StringSet HostPathsAroundMountPoints(const Container& container,
                                     const HostView& view);

// Async-signal-safe. Returns false and sets errno on failure. REQUIRES: the
// caller has its own mount namespace. `label` is the source that the host sees
// for a new file system.
bool ExecuteRootStep(const RootSetupStep& step, const char* label);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_ROOT_PLAN_H_
