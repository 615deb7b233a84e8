#include "sim/linux/supervisor/node_storage.h"

#include <fcntl.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/disk/volumes.h"
#include "sim/linux/host/root_plan.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {

void SharedDisk::RepeatSetupsIfEmpty(SimDisk* disk) {
  const DurableImage image = disk->VisibleImage();
  if (!image.files().empty() || !image.directories().empty()) return;
  for (GuestNode* node : nodes_) node->setup_is_done = false;
}

absl::StatusOr<std::shared_ptr<DataDirectory>> SharedDisk::MountIn(
    const Sandbox& sandbox, const GuestNode& node) {
  RepeatSetupsIfEmpty(node.disk);
  const Descriptor top = sandbox.Open(kDataMountPoint, O_PATH | O_DIRECTORY);
  WR_ASSIGN_OR_RETURN(
      const std::shared_ptr<DataDirectory> data,
      DataDirectory::Mount(OwnDescriptorPath(top.get()) + "/.", node.disk,
                           node.runtime, &modification_times_));
  data_directory_ = data;
  return data;
}

absl::StatusOr<std::shared_ptr<DataDirectory>> SharedDisk::MountVolumes(
    const GuestNode& node, HostUsage* use, std::vector<Descriptor>* volumes) {
  std::vector<Volume> all;
  for (const GuestNode* user : nodes_)
    std::ranges::copy(user->container->volumes, std::back_inserter(all));
  std::shared_ptr<DataDirectory> data = data_directory_.lock();
  if (data == nullptr) {
    RepeatSetupsIfEmpty(node.disk);
    WR_RETURN_IF_ERROR(FillVolumes(all, node.disk, use));
    WR_ASSIGN_OR_RETURN(volumes_,
                        SharedTmpfs::Create(MountLabel(node.host_name)));
    WR_ASSIGN_OR_RETURN(
        data, DataDirectory::Mount(volumes_->path(), node.disk, node.runtime,
                                   &modification_times_));
    data_directory_ = data;
  }
  for (const Volume& volume : node.container->volumes) {
    absl::StatusOr<Descriptor> mount = volumes_->Mount(volume.path_on_disk);
    const bool nested = IsNested(volume, all);
    if (!mount.ok() && nested) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the volume at ", volume.target, " of ", node.host_name, ": ",
          mount.status().message(), kAdvicePrefix,
          "no container may replace its source by a symbolic link"));
    }
    WR_RETURN_IF_ERROR(mount.status());
    volumes->push_back(*std::move(mount));
    if (!nested) continue;
    data->SetCurrentNode(node.runtime);
    data->Rescan();  // its directory may be new
  }
  return data;
}

void SharedDisk::ReleaseIfUnused() {
  if (data_directory_.expired()) volumes_.reset();
}

void RootLayer::Restore(Kernel& kernel) {
  created_at = kernel.sandbox().root_created_at();
  const std::optional<struct stat> root = kernel.sandbox().Stat("/");
  device = root ? root->st_dev : 0;
  for (const auto& [inode, assigned] : file_times_by_inode)
    kernel.explicit_times()[{device, inode}] = assigned;
}

void RootLayer::Save(Kernel& kernel) {
  for (const auto& [file, assigned] : kernel.explicit_times()) {
    if (file.first == device) file_times_by_inode[file.second] = assigned;
  }
}

bool CreatesNamesInVolumes(const Container& container) {
  StringSet paths = PathsToCreate(container);
  paths.insert("/etc/hosts");  // Wringer mounts its own files in /etc
  return std::ranges::any_of(container.volumes, [&](const Volume& volume) {
    return std::ranges::any_of(paths, [&](const std::string& path) {
      return path.starts_with(volume.target + "/");
    });
  });
}

}  // namespace wringer::sim::guest
