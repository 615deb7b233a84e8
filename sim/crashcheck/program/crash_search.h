// Makes the crash states of a recorded program one by one, in the order in
// which they are checked. A *crash state* is the directory as a power loss
// leaves it.
//
// The order and the set of states depend only on the recording, the options and
// the files that the check reads. So time decides only how far a search gets.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_CRASH_SEARCH_H_
#define WR_SIM_CRASHCHECK_PROGRAM_CRASH_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/linux/tracer/read_set.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

// The stages of a search, in their order. A sync point is the last crash point
// before a sync, an acknowledgement or the end. crash_points.h explains
// "typical".
enum class SearchStage : std::uint8_t {
  kPreview,  // a long run: some of the next three, at typical points
  // After each acknowledgement, all unsynced changes are lost.
  kLossesAfterAcks,
  kProcessKills,       // at each point, nothing is lost
  kLossesBeforeSyncs,  // at sync points: lose all, or one file, syscall or unit
  kOtherLosses,        // the same at all other points
  kCombinations,       // at each sync point, several units are lost
  kDone,
};

// One power loss. CrashReplay makes its state.
struct ProgramCrash {
  // The file systems that allow its state: the index of the first one, and a
  // bit mask of all.
  std::size_t file_system = 0;
  std::uint32_t file_system_mask = 0;
  // The power fails after this many operations.
  std::size_t operations_done = 0;
  // Acknowledgements made before the power loss.
  std::size_t acknowledgements = 0;
  // The files have the modification times that they had after this many
  // operations, if that is not `operations_done`.
  std::optional<std::size_t> mtimes_as_of;
  // The file system committed everything by itself after this many operations;
  // 0: never. See Replay::Start.
  std::size_t auto_commit_after = 0;
  // For each persist unit (sim/world/disk/README.md).
  std::vector<bool> unit_kept;
  std::size_t lost_unit_count = 0;       // number of units that are not kept
  std::size_t first_lost_operation = 0;  // the operation of the first of them
  SearchStage stage = SearchStage::kPreview;  // that found it
};

struct CrashSearchOptions {
  std::vector<std::string> profiles;  // sim/world/disk/README.md
  // A crash point with more combinations of losses than this gets a sample of
  // them.
  std::size_t states_per_point = 64;
};

struct SearchCoverage {
  SearchStage stage = SearchStage::kPreview;  // the earlier ones are complete
  std::size_t moments = 0;
  // Moments with more than `states_per_point` states.
  std::size_t moments_sampled = 0;
  std::size_t unread_changes = 0;  // changes that the check cannot notice
};

class CrashSearch {
 public:
  // Gets the index of a new crash in crashes(), and its state without the right
  // modification times (file_times.h).
  using Visit = std::function<void(std::size_t crash, DurableImage state)>;

  // REQUIRES: `recording` outlives this object.
  CrashSearch(const Recording& recording, CrashSearchOptions options)
      : recording_(recording), options_(std::move(options)) {}

  // Visits one state of each group that `reads` cannot tell apart, until
  // `is_over` returns true. It may be called again with more reads, and then
  // skips the states that it has visited. kNotFound: a profile is unknown.
  absl::Status Run(const ReadSet& reads, const Visit& visit,
                   const std::function<bool()>& is_over);

  const std::vector<ProgramCrash>& crashes() const { return crashes_; }
  const SearchCoverage& coverage() const { return coverage_; }  // of last Run

 private:
  class SearchRound;

  const Recording& recording_;
  const CrashSearchOptions options_;
  std::vector<ProgramCrash> crashes_;
  // Indexes of `crashes_`, by the digest of the whole state and the
  // acknowledgements.
  absl::flat_hash_map<std::uint64_t, std::size_t> visited_;
  SearchCoverage coverage_;
};

// Reconstructs the states of crashes. It is fastest if they are sorted by file
// system and crash point.
class CrashReplay {
 public:
  // REQUIRES: both arguments outlive this object.
  CrashReplay(const Recording& recording, const CrashSearchOptions& options)
      : recording_(recording), options_(options) {}

  // The replay for the file system of `crash`, after `done` operations. It is
  // valid until the next call.
  absl::StatusOr<Replay*> ReplayAt(const ProgramCrash& crash, std::size_t done);
  // With the right modification times.
  absl::StatusOr<DurableImage> StateOf(const ProgramCrash& crash);

 private:
  const Recording& recording_;
  const CrashSearchOptions& options_;
  std::unique_ptr<Replay> replay_;
  std::size_t file_system_ = 0;
  std::size_t auto_commit_after_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_CRASH_SEARCH_H_
