// The states that a power loss may leave while a recorded program runs, and the
// order in which they are checked. A *crash point* is a moment at which the
// power is cut. program_check.h explains "state", "promise" and "piece".
#ifndef WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_
#define WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/tracer/recording.h"
#include "sim/disk/durable_image.h"

namespace wringer::sim {

// One power loss and the disk state that it leaves.
struct ProgramCrash {
  // The file systems that allow this state: the index of the first one, and a
  // bit mask of all.
  std::size_t file_system = 0;
  std::uint32_t file_systems = 0;
  std::size_t operation = 0;  // the power fails after this many operations
  std::size_t promises = 0;   // promises made before the power loss
  // The file system committed everything by itself after this many operations;
  // 0: never. See Replay::Start.
  std::size_t commit = 0;
  std::vector<bool> kept;  // for each unsynced piece
  std::size_t lost = 0;    // number of pieces that are not kept
  DurableImage state;
};

struct CrashPointOptions {
  std::vector<std::string> profiles;  // sim/disk/README.md
  std::uint32_t tear_bytes = 4096;
  std::size_t states_per_point = 64;
  // Limits memory: after this many states of one file system, most of its
  // remaining crash points are skipped.
  std::size_t states_max = 20'000;
  // Limits the time for the search. Each state costs work for each of its pages
  // and files. After this much work (a few seconds), some crash points are
  // skipped and the others get only a few states. If 0, this happens only when
  // the states need too much memory.
  std::uint64_t work_max = 20'000'000;
};

struct CrashPoints {
  // Distinct states, in this order: states right after a promise in which no
  // unsynced data survives; the first state with each set of empty files;
  // states with few losses; states that keep a prefix of the unsynced pieces;
  // random states. The states of each kind are spread over the whole run.
  std::vector<ProgramCrash> crashes;
  std::size_t points = 0;    // moments at which the power was cut
  std::size_t sampled = 0;   // moments with too many states to try all
  std::size_t left_out = 0;  // moments not tried, on one or more file systems
  std::string widened_sync;  // Replay::widened_sync in words; empty: none
  DurableImage last;         // the final state, with nothing lost
  DurableImage first;        // before the program started
};

absl::StatusOr<CrashPoints> FindCrashPoints(const Recording& recording,
                                            const CrashPointOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_CRASH_POINTS_H_
