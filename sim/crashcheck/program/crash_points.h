// Chooses the crash points of a recorded program: after each acknowledgement,
// and after each operation that the check can notice.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_
#define WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sim/linux/tracer/read_set.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/disk/crash_choice.h"

namespace wringer::sim {

// Replaces the parts of `path` that look like numbers or random names by '#'.
// Paths with the same pattern probably come from the same code.
std::string PatternOf(const std::string& path);
// The kind of `op` and the pattern of its path; for a rename, of its target.
std::string PatternOf(const FileOperation& op);

// Says which changes of a recording a check can notice. A file becomes relevant
// when it first gets a name that the check reads.
class RelevanceFilter {
 public:
  // REQUIRES: both arguments outlive this object.
  RelevanceFilter(const Recording& recording, const ReadSet& reads);

  // Whether operation number `index` changes something that the check reads.
  bool IsOperationRelevant(std::size_t index) const;
  // Whether the loss of `unit`, a part of operation number `index`, matters
  // after `operations_done` operations.
  bool IsUnitRelevant(const CrashUnit& unit, std::size_t index,
                      std::size_t done) const;

 private:
  // By file: the first operation after which the check can see it.
  using VisibleSince = absl::flat_hash_map<FileNumber, std::size_t>;
  bool IsVisible(const VisibleSince& since, FileNumber file,
                 std::size_t done) const;
  bool IsChangeVisible(const FileOperation& op, std::size_t done) const;

  const Recording& recording_;
  const ReadSet& reads_;
  VisibleSince metadata_visible_since_;
  VisibleSince data_visible_since_;
  // The first operation that may give many files a name that the check reads,
  // such as the rename of a directory. From then on, everything counts.
  std::size_t all_visible_since_ = ~std::size_t{0};
};

struct ProgramCrashPoint {
  std::size_t operations_done = 0;   // operations before it
  std::size_t acknowledgements = 0;  // acknowledgements before it
  bool after_ack = false;
  // True for the last point before a sync, an acknowledgement or the end. Its
  // crash states include those of all points since the previous such event.
  bool before_sync_or_ack = false;
  // True if it follows one of the first few operations with the same pattern,
  // or is the last point.
  bool is_representative = false;
};

// Returns the points in order. The first is the start of the program.
std::vector<ProgramCrashPoint> FindCrashPoints(
    const Recording& recording, const RelevanceFilter& relevance);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_
