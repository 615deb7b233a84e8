// Counts how many operations of unknown outcome have taken effect in one state
// of the search (a "configuration", configuration.h). Operations with the same
// action form a "class" and share one count.
//
// The vectors of counts are interned, so that a configuration holds one
// number. Number 0 means that no such operation has taken effect.
#ifndef WR_REPORTS_CHECK_SEARCH_UNKNOWN_COUNTS_H_
#define WR_REPORTS_CHECK_SEARCH_UNKNOWN_COUNTS_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace wringer::reports {

using CountsId = std::uint32_t;

class UnknownCounts {
 public:
  explicit UnknownCounts(std::size_t classes) { Intern(Counts(classes, 0)); }

  std::uint32_t Count(CountsId id, std::uint32_t unknown_class) const {
    return counts_[id][unknown_class];
  }
  // The counts with one more operation of the class.
  CountsId WithIncremented(CountsId id, std::uint32_t unknown_class);
  // The counts with the class set to zero. Used when the effect of the class
  // can no longer be observed.
  CountsId WithCleared(CountsId id, std::uint32_t unknown_class);

  std::size_t bytes() const { return bytes_; }

 private:
  using Counts = std::vector<std::uint16_t>;

  CountsId Intern(Counts counts);

  std::vector<Counts> counts_;
  absl::flat_hash_map<Counts, CountsId> ids_;
  absl::flat_hash_map<std::pair<CountsId, std::uint32_t>, CountsId> add_cache_;
  std::size_t bytes_ = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_UNKNOWN_COUNTS_H_
