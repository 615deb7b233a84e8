// Crashes a storage engine at every event that changes its disk, in every way
// that the file system allows, and recovers it each time.
//
//   StorageCheckOptions options;
//   options.engine = TinyEngineOptions("lsm", /*journal=*/true);
//   StorageCheckResult result = CheckStorage(options);
//
// The contract (engine/storage/storage_engine.h): the write batches are
// numbered from 1, and recovery finds exactly the batches 1..n for some n, and
// these include every durable batch. This must hold for every disk state that a
// power loss may leave. It must also hold if the power fails again during the
// recovery, or after the first write after the recovery. A disk state is
// skipped if an identical state was already recovered, and that recovery found
// all batches that are required now.
#ifndef WR_SIM_CRASHCHECK_STORAGE_CHECK_H_
#define WR_SIM_CRASHCHECK_STORAGE_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/run_context.h"
#include "engine/base/slice.h"
#include "engine/storage/options.h"

namespace wringer::sim {

// One power loss: the number of the crash point within a boot, and the number
// of the state that the crash leaves. Both count from 1.
struct CrashStep {
  std::uint64_t point = 0;
  std::uint64_t state = 0;
  bool operator==(const CrashStep&) const = default;
};
// A power loss, followed by the power losses during the recoveries from it.
using CrashPath = std::vector<CrashStep>;

// "17.5", or "17.5/3.1" with a second power loss in the recovery. Parsing
// returns nothing if the text is malformed.
std::string ToText(const CrashPath& path);
std::optional<CrashPath> ParseCrashPath(Slice text);

struct StorageCheckOptions {
  storage::EngineOptions engine;
  std::string file_system = "posix-strict";  // a profile of sim/world/disk
  std::uint64_t seed = 1;
  // Enough for flushes and compactions of an LSM engine with tiny tables.
  std::uint32_t operations = 24;
  // How many more power losses may follow the first. Each one interrupts the
  // recovery from the previous one.
  std::uint32_t max_nested_crashes = 1;
  // The maximum number of states to try at a crash point. If there are more, a
  // sample is tried.
  std::size_t states_per_point = 64;
  std::vector<Mutant> mutants;
  CrashPath only_case;  // if not empty: run only this case
};

struct StorageCheckCount {
  std::uint64_t crash_points = 0;     // crash points in the workload
  std::uint64_t recovery_points = 0;  // crash points in recoveries
  std::uint64_t states = 0;           // distinct disks, each recovered
  // Crash points (both kinds) with too many states.
  std::uint64_t sampled_crash_points = 0;
};

// A power loss, described for people.
struct CrashDescription {
  std::string when;                   // "during operation 4: batch 3, ..."
  std::vector<std::string> survived;  // unsynced pieces
  std::vector<std::string> lost;
};

struct StorageViolation {
  CrashPath path;
  std::string what;  // "batch 3 was durable and is missing"
  std::vector<std::string> operations;
  std::vector<CrashDescription> crashes;  // one for each step of the path
};

struct StorageCheckResult {
  StorageCheckCount count;
  // Planted bugs whose changed line was never executed, so the check did not
  // test them.
  std::vector<Mutant> unreached_mutants;
  std::optional<StorageViolation> violation;  // the first; ends the check
};

// Returns kInvalidArgument for an unknown file system or engine, and kNotFound
// if a power loss of `options.only` does not exist. `progress` may be null; it
// is called after each recovery.
absl::StatusOr<StorageCheckResult> CheckStorage(
    const StorageCheckOptions& options,
    const std::function<void(const StorageCheckCount&)>& progress = nullptr);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_STORAGE_CHECK_H_
