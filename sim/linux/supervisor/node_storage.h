// The files of nodes from one start to the next: the disks, which containers
// may share, and what each container has changed in its root.
#ifndef WR_SIM_LINUX_SUPERVISOR_NODE_STORAGE_H_
#define WR_SIM_LINUX_SUPERVISOR_NODE_STORAGE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/linux/host/shared_tmpfs.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {

// A simulated disk and the nodes that use it. It is mounted while any of them
// is up.
class SharedDisk {
 public:
  // `node` must outlive this object.
  void AddNode(GuestNode* node) { nodes_.push_back(node); }

  // For a node without an image, whose sandbox has an empty kDataMountPoint.
  absl::StatusOr<std::shared_ptr<DataDirectory>> MountIn(const Sandbox& sandbox,
                                                         const GuestNode& node);
  // For a container. Fills new volumes, and appends one mount for each of the
  // node's volumes to `volumes`.
  absl::StatusOr<std::shared_ptr<DataDirectory>> MountVolumes(
      const GuestNode& node, HostUsage* use, std::vector<Descriptor>* volumes);
  // True if exactly one node has the disk mounted.
  bool IsMountedByOneNode() const { return data_directory_.use_count() == 1; }
  // Call it after a node has stopped. Frees the memory of an unused mount.
  void ReleaseIfUnused();

 private:
  void RepeatSetupsIfEmpty(SimDisk* disk);

  std::vector<GuestNode*> nodes_;
  FileTimes modification_times_;
  std::weak_ptr<DataDirectory> data_directory_;
  std::unique_ptr<SharedTmpfs> volumes_;
};

// The changes of a container to its image.
struct RootLayer {
  // Call these after the start of each kernel, and before its end.
  void Restore(Kernel& kernel);
  void Save(Kernel& kernel);

  std::unique_ptr<SharedTmpfs> storage;
  std::optional<timespec> created_at;  // see Sandbox::root_created_at
  dev_t device = 0;                    // it changes with each start
  // By inode number.
  std::map<std::uint64_t, ExplicitFileTimes> file_times_by_inode;
};

// True if the start of the container may create a mount point or its working
// directory in a volume.
bool CreatesNamesInVolumes(const Container& container);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_SUPERVISOR_NODE_STORAGE_H_
