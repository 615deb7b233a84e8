// A copy of a disk's contents at one instant. It is cheap (pages are shared),
// complete, and independent of later changes of the disk.
//
// Oracles use it to ask whether a write would survive a power loss now.
// SimDisk::Restore loads it into a disk, to try a recovery on a copy or to give
// a node its old disk back.
#ifndef WR_SIM_WORLD_DISK_DURABLE_IMAGE_H_
#define WR_SIM_WORLD_DISK_DURABLE_IMAGE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/world/disk/page_table.h"

namespace wringer::sim {

class DurableImage {
 public:
  // Absolute paths of all files, sorted. directories() has those of all
  // directories except "/".
  std::vector<std::string> Files() const;
  const std::vector<std::string>& directories() const { return directories_; }
  bool Contains(Slice path) const { return Find(path) != nullptr; }
  // kNotFound if there is no such file.
  absl::StatusOr<std::string> Read(Slice path) const;
  absl::StatusOr<std::uint64_t> Size(Slice path) const;
  // Returns the string that FileTree::SetAttributes stored, or "" if none.
  std::string Attributes(Slice path) const;
  // Equal for equal paths, bytes and attributes. Reads only pages that changed
  // since an earlier call.
  std::uint64_t Digest() const;

  // ---- for SimDisk ----
  // `contents` is a result of AddContents. Several paths may share it (hard
  // links).
  void AddDirectory(std::string path);
  std::size_t AddContents(PageTable bytes);
  void AddFile(std::string path, std::size_t contents);
  void SetAttributes(const std::string& path, const std::string& attributes);
  const StringMap<std::size_t>& files() const { return files_; }
  const std::vector<PageTable>& contents() const { return contents_; }

 private:
  const PageTable* Find(Slice path) const;

  std::vector<std::string> directories_;  // parents before children
  StringMap<std::size_t> files_;
  std::vector<PageTable> contents_;
  StringMap<std::string> attributes_;  // by path
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_DURABLE_IMAGE_H_
