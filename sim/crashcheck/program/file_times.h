// Sets the modification times of files, because make and rsync depend on them.
// The virtual disk does not track these times.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_
#define WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/crash_search.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

// `state` is the result of a power loss after `operation` operations. A file
// may get its new time although its new bytes are lost, as with a real journal.
DurableImage WithModificationTimes(const Recording& recording,
                                   std::size_t operation, DurableImage state);

// Linux sets the modification time before it copies the bytes of a write. If
// `crash` has lost nothing and the next change that the check can notice is a
// write, returns it with the `times` of that write.
std::optional<ProgramCrash> WithNextWriteTime(const Recording& recording,
                                              const RelevanceFilter& relevance,
                                              const ProgramCrash& crash);

// A write that only replaces bytes reaches the disk without the file system's
// journal, even with fdatasync. So after a power loss, the file can have new
// bytes and its old modification time. This class finds such states.
//
// Only the writes after the last change of metadata lose their times, because a
// commit of the journal also saves all earlier times.
class StaleMtimeFinder {
 public:
  // REQUIRES: all `profiles` exist.
  StaleMtimeFinder(const Recording& recording,
                   const std::vector<std::string>& profiles);

  // Returns `crash` with earlier `times`. Returns nullopt if `crash` cannot
  // lose a time.
  std::optional<ProgramCrash> Apply(const ProgramCrash& crash) const;

 private:
  // Bit mask of those that overwrite in place.
  std::uint32_t overwrite_in_place_mask_ = 0;
  // For each number of completed operations: the index of the first write whose
  // time a power loss can lose.
  std::vector<std::optional<std::size_t>> first_write_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_FILE_TIMES_H_
