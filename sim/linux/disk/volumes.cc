#include "sim/linux/disk/volumes.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/core/node_clock.h"

namespace wringer::sim::guest {
namespace {

class VolumeCopier {
 public:
  VolumeCopier(DurableImage* image, std::uint64_t free_bytes, HostUsage* use)
      : image_(*image), free_bytes_(free_bytes), use_(*use) {}

  // `below` is a path inside the volume. Links there are copied, not followed.
  absl::Status Copy(const Volume& volume, const std::string& below = "") {
    namespace fs = std::filesystem;
    using Type = FileAttributes::Type;
    const std::string from = volume.source + below;
    const std::string to = volume.path_on_disk + below;
    std::error_code error;
    const fs::file_status status = below.empty()
                                       ? fs::status(from, error)
                                       : fs::symlink_status(from, error);
    const bool exists = fs::exists(status);
    const auto note = [&](StringSet HostUsage::* part) {
      if (!volume.host_path.empty())
        (use_.*part).insert(volume.host_path + below);
    };
    FileAttributes attributes;
    attributes.mode =
        exists ? std::uint32_t(status.permissions()) & 01777 : 0755;
    // These ids mean "unchanged", so the copy belongs to this user.
    attributes.user = ~std::uint32_t{0};
    attributes.group = ~std::uint32_t{0};
    attributes.modified_ns = kWallEpoch;
    StringSet children;
    if (!exists || fs::is_directory(status)) {
      note(exists ? &HostUsage::listed_directories : &HostUsage::missing_paths);
      attributes.type = Type::kDirectory;
      attributes.mode |= 0700;
      if (!to.empty()) image_.AddDirectory(to);
      for (const auto& entry : fs::directory_iterator(from, error))
        children.insert(entry.path().filename());
      if (exists && error) return UnreadableError(from);
    } else if (fs::is_symlink(status)) {
      attributes.type = Type::kLink;
      attributes.target = LinkTarget(from);
      image_.AddFile(to, image_.AddContents({}));
    } else if (fs::is_regular_file(status)) {
      note(&HostUsage::opened_files);
      attributes.mode |= 0400;
      WR_RETURN_IF_ERROR(CopyFile(from, fs::file_size(from, error), to));
    } else {
      return absl::OkStatus();  // a socket, FIFO or device has no contents
    }
    image_.SetAttributes(to.empty() ? "/" : to, PackAttributes(attributes));
    for (const std::string& name : children)
      WR_RETURN_IF_ERROR(Copy(volume, absl::StrCat(below, "/", name)));
    return absl::OkStatus();
  }

 private:
  static absl::Status UnreadableError(const std::string& path) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot copy ", path,
        " into a volume\n  = help: make it readable, or change `volumes`"));
  }

  absl::Status CopyFile(const std::string& from, std::uint64_t size,
                        const std::string& to) {
    if (size > free_bytes_) {
      return absl::FailedPreconditionError(
          absl::StrCat("the disk has no room for ", from,
                       "\n  = help: raise disk.capacity, or use `mounts` for "
                       "files that are only read"));
    }
    free_bytes_ -= std::min(free_bytes_, PagesFor(size) * kPageBytes);
    const std::string text = ReadText(from);
    if (text.size() != size) return UnreadableError(from);
    PageTable bytes;
    if (!text.empty()) bytes.Write(0, text);
    image_.AddFile(to, image_.AddContents(std::move(bytes)));
    return absl::OkStatus();
  }

  DurableImage& image_;
  std::uint64_t free_bytes_;
  HostUsage& use_;
};

bool HasSourceFiles(const Volume& volume) {
  std::error_code error;
  return !std::filesystem::is_empty(volume.source, error) && !error;
}

bool IsOnDisk(const Volume& volume, const DurableImage& image) {
  if (volume.path_on_disk.empty())
    return !image.files().empty() || !image.directories().empty();
  return image.Contains(volume.path_on_disk) ||
         std::ranges::count(image.directories(), volume.path_on_disk) != 0;
}

}  // namespace

bool IsNested(const Volume& volume, const std::vector<Volume>& volumes) {
  return std::ranges::any_of(volumes, [&](const Volume& other) {
    return volume.path_on_disk.starts_with(other.path_on_disk + "/");
  });
}

absl::Status FillVolumes(const std::vector<Volume>& volumes, SimDisk* disk,
                         HostUsage* use) {
  DurableImage image = disk->VisibleImage();
  StringMap<const Volume*> missing;
  for (const Volume& volume : volumes) {
    if (IsNested(volume, volumes) || IsOnDisk(volume, image)) continue;
    const Volume*& chosen = missing[volume.path_on_disk];
    if (chosen == nullptr || !HasSourceFiles(*chosen)) chosen = &volume;
  }
  const std::size_t before = image.files().size() + image.directories().size();
  VolumeCopier copier(&image,
                      disk->options().capacity_bytes - disk->used_bytes(), use);
  for (const auto& [path, volume] : missing)
    WR_RETURN_IF_ERROR(copier.Copy(*volume));
  if (image.files().size() + image.directories().size() > before)
    disk->Restore(image);
  return absl::OkStatus();
}

}  // namespace wringer::sim::guest
