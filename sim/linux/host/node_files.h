// Where the files of a node come from: the host, a bundle or an image.
//
// A "guest path" names a file of the host as a node without an image sees it.
// It is the same on every machine, which a real path is not.
#ifndef WR_SIM_LINUX_HOST_NODE_FILES_H_
#define WR_SIM_LINUX_HOST_NODE_FILES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/strip.h"
#include "engine/base/slice.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {

// Guests see the user's project here, wherever it is on the host.
inline constexpr char kProjectDirectory[] = "/project";
// Nodes without an image see these directories of the host.
inline constexpr const char* kSystemDirectories[] = {
    "/usr", "/bin", "/sbin", "/lib", "/lib64", "/opt", "/etc"};

inline bool IsAtOrUnder(Slice path, Slice directory) {
  return absl::ConsumePrefix(&path, directory) &&
         (path.empty() || path.front() == '/');
}

// Translates guest paths to real ones.
struct HostView {
  // What kProjectDirectory shows; may be empty.
  std::string project_directory{};
  std::string root{};  // if set, this tree replaces the whole host

  // The links of `root` lead to its own files, and never to the host's. So with
  // a root, the result is resolved, and "" if there is no such file. `follow`
  // applies to a link in the last component.
  std::string RealPath(const std::string& path, bool follow = true) const {
    return root.empty() ? PathForMessages(path)
                        : RealPathInRoot(root, path, follow);
  }
  // The unresolved path, for error messages. It is not safe to open.
  std::string PathForMessages(const std::string& path) const {
    if (!root.empty() || project_directory.empty() ||
        !IsAtOrUnder(path, kProjectDirectory)) {
      return root + path;
    }
    return project_directory + path.substr(Slice(kProjectDirectory).size());
  }
  bool operator==(const HostView&) const = default;
};

// What guests have used of the host, by guest path.
struct HostUsage {
  HostView view{};
  StringSet exposed_paths{};  // the mounts, besides the system's directories
  bool mounts_system = true;  // false if all nodes have images
  StringSet opened_files{};   // regular files that were opened or executed
  StringSet listed_directories{};
  StringSet missing_paths{};  // in the project: paths that were not found
  // Only in an audited run: all paths of syscalls, not normalised.
  StringSet looked_up_paths{};
};

// A read-only file or directory of the host in a container.
struct BindMount {
  std::string source{};  // a guest path
  std::string target{};
  bool operator==(const BindMount&) const = default;
};

// A directory or file of the node's disk in a container.
struct Volume {
  std::string target{};
  std::string path_on_disk{};  // "/NAME" or "/NAME/PATH"; "": the whole disk
  // The real path of its first contents. Empty or missing: an empty directory.
  std::string source{};
  std::string host_path{};  // the guest path of `source`, if that is the host's
  bool read_only = false;
  bool operator==(const Volume&) const = default;
};

// A node whose root is an unpacked image. Its writes outside the volumes go to
// a layer in memory, which survives restarts. The paths in the image have no
// symbolic links, and no two mounts have the same target.
struct Container {
  std::string root{};  // a real path; its files must belong to this user
  std::vector<Volume> volumes{};
  std::string working_directory = "/";
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::vector<BindMount> mounts{};
  std::vector<std::string> tmpfs{};  // directories that are empty at each start
  bool operator==(const Container&) const = default;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_NODE_FILES_H_
