#include "reports/check/facts/newer_versions.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {

NewerVersions::NewerVersions(const HistoryIndex& index)
    : history_(index.history()), writes_by_key_(history_.key_count()) {
  std::vector<std::uint64_t> known(history_.size(), kNeverSeq);
  for (OpIndex i = 0; i < history_.size(); ++i) {
    const Operation& op = history_.op(i);
    OpIndex version = op.Writes() ? i : kNoOp;
    if (op.ObservesVersion() && op.tag_known) {
      version = index.WriterOf(op.key, op.observed_tag);
    }
    if (version == kNoOp) continue;
    known[version] = std::min(known[version], op.return_seq);
  }
  for (OpIndex i = 0; i < history_.size(); ++i) {
    const Operation& op = history_.op(i);
    if (!op.Writes()) continue;
    KeyWrites& key = writes_by_key_[op.key];
    key.by_call.push_back({op.call_seq, known[i]});
    if (!op.log_position.present()) continue;
    key.by_log_position.push_back(
        {{op.log_position.index, op.log_position.index_in_entry}, known[i]});
  }
  for (KeyWrites& key : writes_by_key_) {
    SortEntries(&key.by_call);
    SortEntries(&key.by_log_position);
  }
}

template <typename Position>
void NewerVersions::SortEntries(std::vector<Entry<Position>>* entries) {
  SortBy(*entries, &Entry<Position>::position);
  for (std::size_t i = entries->size(); i > 1; --i) {
    Entry<Position>& entry = (*entries)[i - 2];
    entry.first_known_seq =
        std::min(entry.first_known_seq, (*entries)[i - 1].first_known_seq);
  }
}

template <typename Position>
bool NewerVersions::AnyLaterWriteKnown(
    const std::vector<Entry<Position>>& entries, const Position& position,
    std::uint64_t before) {
  const auto after = absl::c_partition_point(
      entries,
      [&](const Entry<Position>& entry) { return entry.position <= position; });
  return after != entries.end() && after->first_known_seq < before;
}

bool NewerVersions::WasNewerKnown(KeyId key, OpIndex seen,
                                  std::uint64_t before) const {
  const KeyWrites& k = writes_by_key_[key];
  if (seen == kNoOp) {
    return !k.by_call.empty() && k.by_call[0].first_known_seq < before;
  }
  const Operation& op = history_.op(seen);
  if (AnyLaterWriteKnown(k.by_call, op.return_seq, before)) return true;
  return op.log_position.present() &&
         AnyLaterWriteKnown(
             k.by_log_position,
             LogOrderKey(op.log_position.index, op.log_position.index_in_entry),
             before);
}

}  // namespace wringer::reports
