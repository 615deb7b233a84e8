// Looks for corruption in the tree: reads the pages of one version from the
// device, in key order, and compares them with the checksums in their parents.
// So it also finds writes that the device has lost.
//
// A full pass takes many steps, each on the newest version. A step begins at
// the key at which the previous step ended.
#ifndef WR_ENGINE_STORAGE_BTREE_SCRUB_H_
#define WR_ENGINE_STORAGE_BTREE_SCRUB_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/page_store.h"
#include "engine/storage/device_file.h"

namespace wringer::storage::btree {

class ScrubStep {
 public:
  // Ends after about `budget` bytes.
  ScrubStep(const PageStore* store, DeviceFile* file, std::uint64_t budget)
      : store_(store), file_(file), budget_(budget) {}

  // Begins at `from`. May yield. REQUIRES: PageStore::Pin was called for this
  // version of the tree, so that its pages are not reused.
  absl::Status Run(const NodePointer& root, Slice from) {
    return root.is_null() ? absl::OkStatus() : Visit(root, from);
  }
  // The key where the next step begins; nullopt if this step reached the end.
  const std::optional<std::string>& resume_key() const { return resume_key_; }
  std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  absl::Status Visit(const NodePointer& tree, Slice from);
  absl::Status VisitChildren(const Node& node, Slice from);
  absl::Status VisitValues(const Node& leaf, Slice from);
  // Reads child `i`, together with the children that follow it directly in the
  // file.
  absl::Status ReadAhead(const Node& parent, std::size_t i);
  absl::Status Read(const Extent& extent);
  // Copies the pages of `extent` to `*out`. Reads them unless ReadAhead already
  // has.
  absl::Status CopyPages(const Extent& extent, std::string* out);
  bool BudgetExhausted() const { return bytes_read_ >= budget_; }

  const PageStore* const store_;
  DeviceFile* const file_;
  const std::uint64_t budget_;
  std::uint64_t bytes_read_ = 0;
  Extent buffered_extent_;  // the extent that `buffered_pages_` holds
  std::string buffered_pages_;
  std::optional<std::string> resume_key_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_SCRUB_H_
