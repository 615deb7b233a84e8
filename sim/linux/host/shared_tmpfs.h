// A file system in memory that outlives sandboxes, and that several of them can
// mount at once. It holds the writable layer of a container, or its volumes.
//
// Without privileges, a mount can be copied only from inside its namespaces. So
// the storage keeps namespaces of its own, and short-lived children enter them.
#ifndef WR_SIM_LINUX_HOST_SHARED_TMPFS_H_
#define WR_SIM_LINUX_HOST_SHARED_TMPFS_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "sim/linux/host/descriptor.h"

namespace wringer::sim::guest {

class SharedTmpfs {
 public:
  // The file system is empty. `label` is the source of its mounts.
  static absl::StatusOr<std::unique_ptr<SharedTmpfs>> Create(
      const std::string& label);

  // The top directory, for the supervisor. Use it only while no guest can.
  std::string path() const;
  // A detached mount of `below`, such as "/a/b", for
  // RootSetupStep::mount_descriptor. "" is the top directory. Creates missing
  // directories. Fails if the path has a symbolic link, which could lead to the
  // host.
  absl::StatusOr<Descriptor> Mount(const std::string& below) const;

 private:
  Descriptor user_namespace_;
  Descriptor mount_namespace_;
  Descriptor top_directory_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_SHARED_TMPFS_H_
