// Names and inodes of one disk: the visible tree that the node sees, the
// durable tree, and the name units that turn the durable tree into the visible
// one.
//
// A name unit (inode.h) is a change that is not durable yet. A crash applies
// the surviving units to the durable tree, in order. Nothing here takes
// simulated time.
#ifndef WR_SIM_WORLD_DISK_FILE_TREE_H_
#define WR_SIM_WORLD_DISK_FILE_TREE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/world/disk/inode.h"

namespace wringer::sim {

class FileTree {
 public:
  // A directory and a name in it, which may or may not exist.
  struct PathEntry {
    Inode* directory = nullptr;
    std::string name;
    Inode* target = nullptr;  // null if absent
  };

  FileTree();

  // Returns null if the inode was freed.
  Inode* Find(InodeId id) const;
  Inode& root() const { return *inodes_[1]; }
  // Returns kNotFound if the path does not exist, and kInvalidArgument if it is
  // not absolute or uses a file as a directory.
  absl::StatusOr<Inode*> Resolve(Slice path) const;
  // Like Resolve, but the last component need not exist, and "/" is invalid.
  absl::StatusOr<PathEntry> ResolveEntry(Slice path) const;
  // Whether `directory` is `inode` or lies below it.
  bool IsBelow(const Inode& directory, const Inode& inode) const;

  // Creates an inode that has no name and no contents and is not durable.
  Inode& Create(bool is_directory);

  // Each of these changes the visible tree and logs one unit. REQUIRES: the
  // caller has validated the arguments.
  void Add(Inode& directory, Slice name, Inode& inode, UnitSeq seq);
  void Remove(Inode& directory, Slice name, UnitSeq seq);
  void Rename(const PathEntry& from, const PathEntry& to, UnitSeq seq);
  void Exchange(const PathEntry& a, const PathEntry& b, UnitSeq seq);
  // Returns true if a unit was logged. The first attributes of an inode are
  // part of its creation, so they log no unit.
  bool SetAttributes(Inode& inode, std::string attributes, UnitSeq seq);

  const std::vector<NameUnit>& pending_units() const { return pending_units_; }
  std::vector<NameUnit>& pending_units() { return pending_units_; }
  // Applies the pending units for which `is` returns true to the durable tree,
  // in order, and removes them from pending_units().
  void MakeDurable(absl::FunctionRef<bool(NameUnit&)> is);

  // Call it after a crash. Discards the pending units, makes the visible tree
  // equal to the durable tree, and frees every inode that is unreachable from
  // the root.
  void ResetToDurableTree();
  // Makes the visible tree durable: for a disk that is filled from an image.
  void MakeAllDurable();

  // Gives a current path to each visible inode whose `path` no longer leads to
  // it, for instance because a crash has undone a rename.
  void RecomputePaths();

  void Open(Inode& inode);
  void Close(Inode& inode);
  // Frees the inode if nothing needs it any more.
  void FreeIfUnreferenced(Inode& inode);
  // Called before an inode is freed.
  void set_on_free(void (*hook)(void* object, Inode& inode), void* object) {
    on_free_ = hook;
    on_free_object_ = object;
  }

  // Recomputes how much space the inode occupies.
  void UpdateSpaceUsage(Inode& inode);
  std::uint64_t used_pages() const { return used_pages_; }
  // The greatest used_pages() since the last call. For one observer only.
  std::uint64_t TakePeakPages() const {
    return std::exchange(peak_pages_, used_pages_);
  }

  // Live inodes by id; entries may be null. Index 0 is unused.
  const std::vector<std::unique_ptr<Inode>>& inodes() const { return inodes_; }

 private:
  void Apply(const NameUnit& unit);
  void SetDurable(Inode& directory, const std::string& name, InodeId inode);
  void EraseDurable(Inode& directory, const std::string& name);
  void SetVisible(Inode& directory, const std::string& name, Inode* inode);
  void MarkReachable(Inode& directory, std::vector<bool>* reached) const;
  void Free(Inode& inode);

  std::vector<std::unique_ptr<Inode>> inodes_;
  std::vector<NameUnit> pending_units_;
  std::uint64_t used_pages_ = 0;
  mutable std::uint64_t peak_pages_ = 0;
  void (*on_free_)(void*, Inode&) = nullptr;
  void* on_free_object_ = nullptr;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_FILE_TREE_H_
