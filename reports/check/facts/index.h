// Indexes a history for the checkers: operations by key, and writes by tag.
#ifndef WR_REPORTS_CHECK_FACTS_INDEX_H_
#define WR_REPORTS_CHECK_FACTS_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "reports/history/history.h"

namespace wringer::reports {

using OpSpan = absl::Span<const OpIndex>;

class HistoryIndex {
 public:
  // `history` must outlive the index and not grow.
  explicit HistoryIndex(const History& history);

  const History& history() const { return history_; }

  // Operations on the key, in the order of the history.
  OpSpan OpsOnKey(KeyId key) const {
    return OpSpan(ops_by_key_)
        .subspan(key_offsets_[key], key_offsets_[key + 1] - key_offsets_[key]);
  }
  // The keys that have operations, sorted by their number of operations,
  // descending.
  const std::vector<KeyId>& keys() const { return keys_; }

  // The operation of that id, or kNoOp.
  OpIndex FindOpById(Tag id) const;
  // The operation that made version `tag` of `key`: a write of that key that
  // did not certainly fail. kNoOp if none did; also for kInitialTag.
  OpIndex WriterOf(KeyId key, Tag tag) const;
  // True if two operations share an id. This breaks the contract of a history,
  // and tags do not identify versions then.
  bool has_duplicate_ids() const { return has_duplicate_ids_; }

 private:
  void IndexIds();

  const History& history_;
  std::vector<OpIndex> ops_by_key_;
  std::vector<std::uint32_t> key_offsets_;
  std::vector<KeyId> keys_;
  bool has_duplicate_ids_ = false;
  // Most ids are small numbers, so an array finds them faster than a map.
  std::vector<OpIndex> op_by_small_id_;
  absl::flat_hash_map<Tag, OpIndex> op_by_large_id_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FACTS_INDEX_H_
