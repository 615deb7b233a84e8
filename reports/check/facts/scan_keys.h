// Finds the keys that a scan has read, and the writes that it must return.
#ifndef WR_REPORTS_CHECK_FACTS_SCAN_KEYS_H_
#define WR_REPORTS_CHECK_FACTS_SCAN_KEYS_H_

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "reports/history/history.h"

namespace wringer::reports {

// True if the version of `write` (kNoOp: the initial version) has a value that
// passes the scan's filter. The scan must then return or count the key.
inline bool MatchesScanFilter(const History& history, const Scan& scan,
                              OpIndex write) {
  return write != kNoOp && history.op(write).kind != OpKind::kDelete &&
         (scan.color == 0 || scan.color == history.color(write));
}

class ScanKeys {
 public:
  // `history` must outlive this object.
  explicit ScanKeys(const History& history) : history_(history) {
    if (history.scans().empty()) return;
    keys_.resize(history.key_count());
    absl::c_iota(keys_, KeyId{0});
    absl::c_sort(keys_, [&](KeyId a, KeyId b) {
      return history.key_name(a) < history.key_name(b);
    });
  }

  // The keys in [begin, end), ascending. An empty `end` means no upper bound.
  absl::Span<const KeyId> InRange(Slice begin, Slice end) const {
    const std::size_t first = CountBelow(begin);
    const std::size_t last = end.empty() ? keys_.size() : CountBelow(end);
    return {keys_.data() + first, last > first ? last - first : 0};
  }

 private:
  std::size_t CountBelow(Slice name) const {
    const auto at = absl::c_partition_point(
        keys_, [&](KeyId key) { return history_.key_name(key) < name; });
    return std::size_t(at - keys_.begin());
  }

  const History& history_;
  std::vector<KeyId> keys_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FACTS_SCAN_KEYS_H_
