// Chooses the tables to merge next, and merges them in steps of limited size.
//
// There are two strategies (Options::compaction).
// Leveled: if a level exceeds its size, one of its tables is merged into the
// next level: the table that overlaps the fewest bytes there, relative to its
// own size. All sorted runs of level 0 are merged at once.
// Tiered: if a level has too many sorted runs, they are merged into one sorted
// run of the next level.
// If no level exceeds its size, tables with many tombstones are merged with the
// older entries that these tombstones delete. That frees space, and readers no
// longer have to skip those entries. Both strategies make the same kind of
// plan, so a database can be reopened with either strategy.
#ifndef WR_ENGINE_STORAGE_LSM_COMPACTION_H_
#define WR_ENGINE_STORAGE_LSM_COMPACTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/storage/lsm/merger.h"
#include "engine/storage/lsm/options.h"
#include "engine/storage/lsm/table.h"
#include "engine/storage/lsm/table_set.h"

namespace wringer::storage::lsm {

struct CompactionPlan {
  std::vector<RunRef> inputs;  // newest first; may be parts of sorted runs
  std::uint32_t output_level = 0;
  std::uint64_t output_run = 0;  // 0: a new sorted run, newest in its level
  // Sorted runs that are older than all inputs and may hold the same keys.
  std::vector<RunRef> older_runs = {};
  // Sorted runs that are newer than the inputs. If they hold a key, its entry
  // in the inputs is outdated, and the merge drops it.
  std::vector<RunRef> newer_runs = {};
  // True if the tables can change their level without being rewritten.
  bool is_trivial_move = false;
  // If true, a first pass writes nothing and counts the bytes that the merge
  // would drop. The real merge follows only if MergeJob::DropsEnoughBytes().
  bool dry_run = false;
};

// The sorted runs of `level` and of all older levels, newest first.
std::vector<RunRef> RunsFrom(const TableSet& tables, std::uint32_t level);
// Sources for a merge. They do not fill the block cache.
std::vector<std::unique_ptr<Source>> SourcesOf(const std::vector<RunRef>& runs);

// Returns nullopt if no compaction is needed. Has no side effects.
std::optional<CompactionPlan> PickCompaction(const TableSet& tables,
                                             const Options& options);

// Plans to rewrite table `number` without its overwritten entries. Returns
// nullopt if `tables` does not contain that table, or if no newer table
// overlaps it. Has no side effects.
std::optional<CompactionPlan> PlanReclaim(const TableSet& tables,
                                          std::uint64_t number);

// Merges sources into tables. Used for flushes too, which merge memtables.
class MergeJob {
 public:
  // `older` are the sorted runs that are older than all sources. A tombstone,
  // or a range in `deleted` (the range deletions of the sources), is kept only
  // if `older` may contain its keys. An entry is left out if its key is in
  // `newer`, or in `hidden` (the range deletions of `newer`). A job with
  // `dry_run` writes nothing.
  MergeJob(const std::shared_ptr<TableContext>& space,
           std::vector<std::unique_ptr<Source>> sources,
           const KeyRanges& deleted, std::vector<RunRef> older,
           const std::vector<RunRef>& newer = {}, KeyRanges hidden = {},
           bool dry_run = false);

  // Merges about `budget` bytes. True once everything is merged. May yield.
  absl::StatusOr<bool> Step(std::uint64_t budget);
  // Call after the last step. May yield.
  absl::StatusOr<std::vector<TableMeta>> Finish() { return writer_.Finish(); }
  std::uint64_t bytes() const { return writer_.bytes(); }
  // True if the merge drops enough bytes to justify rewriting the tables.
  bool DropsEnoughBytes() const { return dropped_bytes_ > kept_bytes_ / 64; }

 private:
  KeyRanges RangesStillNeeded(const KeyRanges& deleted) const;
  bool OlderRunsMayContain(Slice key) const;
  // REQUIRES: keys ascend from call to call. May yield.
  bool NewerRunsContain(Slice key);

  const std::vector<RunRef> older_runs_;
  Merger merger_;
  Merger newer_merger_;  // see CompactionPlan::newer_runs
  const KeyRanges newer_deleted_ranges_;
  const bool dry_run_;
  RunWriter writer_;
  std::uint64_t kept_bytes_ = 0;  // bytes of entries
  std::uint64_t dropped_bytes_ = 0;
  bool started_ = false;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_COMPACTION_H_
