// The file of the B-tree engine: pages, the map of free pages, and the file
// header.
//
//   PageStore store(...);
//   store.Open(&head);                  // boot: reads header and page map
//   Edit edit(store);
//   edit.WriteNode(...);  edit.Flush(); // new pages; no tree uses them yet
//   store.Install(&edit, version);      // the tree of `version` uses them
//   store.CommitVersion(&head, version);  // recovery will find that tree
//
// Only `CommitVersion` changes the state that recovery finds: it syncs all
// pages, writes one of the two header slots, and syncs again. Header number n
// goes to slot n % 2, so the previous header stays readable until the new one
// is durable. Then the other slot gets a copy, so that one unreadable slot
// loses nothing.
#ifndef WR_ENGINE_STORAGE_BTREE_PAGE_STORE_H_
#define WR_ENGINE_STORAGE_BTREE_PAGE_STORE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/storage/btree/format.h"
#include "engine/storage/btree/node.h"
#include "engine/storage/btree/node_cache.h"
#include "engine/storage/btree/options.h"
#include "engine/storage/btree/page_map.h"
#include "engine/storage/device_file.h"

namespace wringer::storage::btree {

struct PageStats {
  std::uint64_t bytes_written = 0;
  std::uint64_t syncs = 0;
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
};

// Returns kDataLoss with the page number in the message. Sets a coverage mark.
absl::Status PageCorruptionError(const Extent& extent, Slice what);

class PageStore {
 public:
  PageStore(const Options& options, std::string directory, env::Env* env);

  // Finds the newest header, or creates an empty file. May yield.
  absl::Status Open(FileHeader* head);

  // The node if it is in memory, else null. Valid until the next call that may
  // yield. Does not yield.
  const Node* Cached(const NodePointer& pointer) {
    const Frame* const frame = cache_->Find(pointer);
    if (frame == nullptr) return nullptr;
    ++stats_.hits;
    return &frame->node;
  }
  // May yield. kDataLoss if the page does not match the pointer's checksum or
  // level.
  absl::StatusOr<NodeRef> Load(const NodePointer& pointer);
  // Loads child `i` of `parent`, and with the same read the children after it
  // that follow it directly in the file, up to `bytes`. May yield.
  absl::StatusOr<NodeRef> LoadWithReadAhead(const Node& parent, std::size_t i,
                                            std::size_t bytes);
  // Reads a value. A large value has pages of its own. May yield.
  absl::Status ReadValue(const Value& value, std::string* out);
  Extent ExtentOf(const Value& value) const;

  // Records that the tree of `version` uses the pages that `edit` added, and no
  // longer uses the pages that it removed. Does not yield.
  void Install(class Edit* edit, std::uint64_t version);
  // Records that the tree no longer uses `extent` from `version` on. The pages
  // become free when no older version needs them.
  void Retire(const Extent& extent, std::uint64_t version) {
    map_->Retire(extent, version);
  }
  // Makes the tree of `version` the one that recovery finds. Fills in the
  // fields of `head` that describe the file. After an error, recovery finds the
  // previous header; if failed() is true, it may find either. May yield.
  absl::Status CommitVersion(FileHeader* head, std::uint64_t version);
  // Like `CommitVersion`, but the tree has exactly the pages that `edit` added.
  absl::Status CommitReplacement(FileHeader* head, class Edit* edit,
                                 std::uint64_t version);
  // While a version is pinned, its pages are not reused. Neither call yields.
  void Pin(std::uint64_t version) { map_->Pin(version); }
  void Unpin(std::uint64_t version) { map_->Unpin(version); }
  // Opens the file for reads that bypass the page cache. May yield.
  absl::StatusOr<std::unique_ptr<DeviceFile>> OpenOnDevice() const;
  // Checks the header and the page map in `file`, and adds the number of bytes
  // read to `*read`. REQUIRES: no `CommitVersion` runs meanwhile. May yield.
  absl::Status VerifyHeader(DeviceFile* file, std::uint64_t* read) const;
  // Truncates the free pages at the end of the file. May yield.
  absl::Status Shrink();
  // True if a sync or a write of the header failed. The file must then be
  // opened again.
  bool failed() const { return failed_; }

  // The pages of the durable map, and those of the durable tree that the newest
  // tree lacks.
  std::uint64_t PagesForRecovery() const {
    return chunk_locations_.size() + directory_extent_.page_count +
           map_->PagesRetiredFor(durable_version_);
  }

  std::size_t page_bytes() const { return page_bytes_; }
  PageMap& map() { return *map_; }
  const PageMap& map() const { return *map_; }
  std::uint64_t file_bytes() const { return file_ ? file_->Size() : 0; }
  const PageStats& stats() const { return stats_; }

 private:
  friend class Edit;
  struct ChunkLocation {
    std::uint32_t page = 0;
    std::uint32_t crc = 0;
  };

  absl::Status Create();
  absl::Status ReadHeader(FileHeader* head);
  absl::Status RepairHeader(const std::string& slot, bool one_is_corrupt);
  absl::Status ReadMap(const FileHeader& head);
  absl::Status Read(const Extent& extent, std::string* out);
  absl::StatusOr<NodeRef> ReadNode(const NodePointer& pointer);
  // Reads the first `bytes` bytes of the pages. kDataLoss if their checksum is
  // not `crc`; `what` names them in the error.
  absl::Status ReadChecked(const Extent& extent, std::size_t bytes,
                           std::uint32_t crc, Slice what, std::string* out);
  absl::StatusOr<NodeRef> ValidateNode(const NodePointer& pointer,
                                       std::string image, bool keep);
  absl::Status Write(std::uint64_t offset, Slice bytes);
  absl::Status Sync();
  absl::Status WriteMap(FileHeader* head, std::vector<ChunkLocation>* locations,
                        std::vector<Extent>* taken);
  absl::Status WriteHeader(const FileHeader& head);
  bool IsNearFileEnd(std::uint32_t page) const;

  const Options options_;
  const std::string directory_;
  env::Env* const env_;
  std::unique_ptr<env::File> file_;
  std::size_t page_bytes_;
  std::unique_ptr<PageMap> map_;
  std::unique_ptr<NodeCache> cache_;
  // Where each chunk of the durable map is stored.
  std::vector<ChunkLocation> chunk_locations_;
  Extent directory_extent_;  // where the list `chunk_locations_` is stored
  std::uint64_t durable_version_ = 0;  // pinned: recovery needs its pages
  std::uint64_t commit_number_ = 0;
  bool failed_ = false;
  PageStats stats_;
};

// New pages and the old ones that they replace. The destructor frees the new
// pages unless the edit was installed.
class Edit {
 public:
  explicit Edit(std::shared_ptr<PageStore> store) : store_(std::move(store)) {}
  ~Edit();
  Edit(const Edit&) = delete;
  Edit& operator=(const Edit&) = delete;

  // May yield.
  absl::StatusOr<NodePointer> WriteNode(int level,
                                        absl::Span<const Entry> entries);
  // Writes the bytes of a node to pages with numbers below `limit`. `like`
  // supplies the fields of the new pointer that do not depend on the location.
  // Returns a none() pointer if no pages are free below `limit`.
  absl::StatusOr<NodePointer> WriteImage(
      NodePointer like, std::string image,
      std::uint32_t limit = PageMap::kNoLimit);
  // Writes a value to its own pages and describes it in `*value`. False if too
  // few pages are free below page `limit`.
  absl::StatusOr<bool> WriteValue(Slice bytes, Value* value,
                                  std::uint32_t limit = PageMap::kNoLimit);
  // Writes the pages that are still buffered.
  absl::Status Flush();

  void Remove(const Extent& extent) { removed_.push_back(extent); }
  // Removes a whole subtree. The engine frees its pages later, in steps.
  void RemoveSubtree(const NodePointer& pointer) {
    removed_subtrees_.push_back(pointer);
  }
  std::vector<NodePointer> TakeRemovedTrees() {
    return std::move(removed_subtrees_);
  }

  std::int64_t live_bytes_delta = 0;  // change in total size of keys and values

 private:
  friend class PageStore;
  // Fills the rest of the extent with zeros.
  absl::Status Write(const Extent& extent, Slice image);

  const std::shared_ptr<PageStore> store_;
  std::vector<Extent> added_;
  std::vector<Extent> removed_;
  std::vector<NodePointer> removed_subtrees_;
  std::string write_buffer_;
  std::uint64_t write_buffer_offset_ = 0;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_PAGE_STORE_H_
