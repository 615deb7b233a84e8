#include "reports/check/facts/index.h"

#include <tuple>

#include "absl/algorithm/container.h"

namespace wringer::reports {

HistoryIndex::HistoryIndex(const History& history) : history_(history) {
  const std::size_t key_count = history.key_count();
  key_offsets_.assign(key_count + 1, 0);
  for (const Operation& op : history.ops()) ++key_offsets_[op.key + 1];
  for (std::size_t k = 0; k < key_count; ++k)
    key_offsets_[k + 1] += key_offsets_[k];
  ops_by_key_.resize(history.size());
  std::vector<std::uint32_t> next(key_offsets_.begin(), key_offsets_.end() - 1);
  for (OpIndex i = 0; i < history.size(); ++i) {
    ops_by_key_[next[history.op(i).key]++] = i;
  }
  for (KeyId k = 0; k < key_count; ++k) {
    if (key_offsets_[k + 1] > key_offsets_[k]) keys_.push_back(k);
  }
  absl::c_sort(keys_, [this](KeyId a, KeyId b) {
    return std::tuple(OpsOnKey(b).size(), a) <
           std::tuple(OpsOnKey(a).size(), b);
  });
  IndexIds();
}

void HistoryIndex::IndexIds() {
  op_by_small_id_.assign(2 * history_.size(), kNoOp);
  for (OpIndex i = 0; i < history_.size(); ++i) {
    const Tag id = history_.op(i).op_id;
    OpIndex& first = id < op_by_small_id_.size()
                         ? op_by_small_id_[id]
                         : op_by_large_id_.try_emplace(id, kNoOp).first->second;
    has_duplicate_ids_ = has_duplicate_ids_ || first != kNoOp;
    if (first == kNoOp) first = i;
  }
}

OpIndex HistoryIndex::FindOpById(Tag id) const {
  if (id < op_by_small_id_.size()) return op_by_small_id_[id];
  const auto it = op_by_large_id_.find(id);
  return it == op_by_large_id_.end() ? kNoOp : it->second;
}

OpIndex HistoryIndex::WriterOf(KeyId key, Tag tag) const {
  if (tag == kInitialTag) return kNoOp;
  const OpIndex i = FindOpById(tag);
  if (i == kNoOp) return kNoOp;
  const Operation& op = history_.op(i);
  return op.key == key && op.Writes() ? i : kNoOp;
}

}  // namespace wringer::reports
