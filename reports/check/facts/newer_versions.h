// A cheap first test for the checks that look for reads of old versions: was a
// newer version known when the read was called?
//
// In a history without a violation the answer is no for nearly every read, so
// the expensive tests run for few reads only.
#ifndef WR_REPORTS_CHECK_FACTS_NEWER_VERSIONS_H_
#define WR_REPORTS_CHECK_FACTS_NEWER_VERSIONS_H_

#include <cstdint>
#include <tuple>
#include <vector>

#include "reports/check/facts/index.h"

namespace wringer::reports {

class NewerVersions {
 public:
  explicit NewerVersions(const HistoryIndex& index);

  // True if a version newer than that of write `seen` (kNoOp: the initial
  // version) was acknowledged or seen before event `before`. "Newer" means
  // later in real time or later in the log, so this covers every case of
  // IsOlderVersion().
  bool WasNewerKnown(KeyId key, OpIndex seen, std::uint64_t before) const;

 private:
  using LogOrderKey = std::tuple<std::uint64_t, std::uint32_t>;
  // One write in a sorted list of all writes of a key. `first_known_seq` is the
  // earliest event at which this write, or one after it in the list, was
  // acknowledged or seen.
  template <typename Position>
  struct Entry {
    Position position{};
    std::uint64_t first_known_seq = kNeverSeq;
  };
  struct KeyWrites {
    std::vector<Entry<std::uint64_t>> by_call;
    std::vector<Entry<LogOrderKey>> by_log_position;
  };

  template <typename Position>
  static void SortEntries(std::vector<Entry<Position>>* entries);
  template <typename Position>
  static bool AnyLaterWriteKnown(const std::vector<Entry<Position>>& entries,
                                 const Position& position,
                                 std::uint64_t before);

  const History& history_;
  std::vector<KeyWrites> writes_by_key_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_FACTS_NEWER_VERSIONS_H_
