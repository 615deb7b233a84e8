#include "engine/storage/lsm/compaction.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::uint64_t kUnbounded = std::numeric_limits<std::uint64_t>::max();

// ---- deletions ----

// A compaction that removes tombstones is worth its cost only if it frees a
// large part of the data that it rewrites. So it may merge at most this many
// entries per tombstone.
constexpr std::uint64_t kEntriesPerDeletion = 4;

// Deletion counts and key range of one or more tables.
struct Deletions {
  std::uint64_t deletions = 0;
  std::uint64_t entries = 0;
  Slice begin{};
  Slice end{};

  void Add(const TableMeta& meta) {
    begin =
        entries == 0 ? Slice(meta.begin) : std::min(begin, Slice(meta.begin));
    end = std::max(end, Slice(meta.end));
    deletions += meta.deletions;
    entries += meta.entries;
  }
  // Upper bound for the number of entries in `older` that these tombstones
  // delete.
  std::uint64_t Hidden(const std::vector<RunRef>& older) const {
    std::uint64_t hidden = 0;
    for (const RunRef& run : older) {
      for (const auto& table : run->Overlapping(begin, end)) {
        // A table with only deleted ranges has 0 entries. Count it as 1,
        // because a sum of 0 means that no older table overlaps the tombstones.
        hidden += std::max<std::uint64_t>(table->meta().entries, 1);
      }
    }
    return hidden;
  }
  bool Due(std::uint64_t hidden) const {
    return deletions > 0 &&
           std::max(entries, hidden) <= kEntriesPerDeletion * deletions;
  }
};

// ---- leveled ----

// How full a level is, in permille of its limit.
std::uint64_t FullnessPermille(std::uint64_t has, std::uint64_t limit) {
  limit = std::max<std::uint64_t>(limit, 1);
  return has > kUnbounded / 1000 ? kUnbounded : has * 1000 / limit;
}

std::uint64_t MaxBytesForLevel(std::uint32_t level, const Options& options) {
  std::uint64_t limit = options.level_bytes;
  for (std::uint32_t i = 1; i < level; ++i) {
    if (limit > kUnbounded / std::max(options.level_ratio, 1u)) {
      return kUnbounded;
    }
    limit *= options.level_ratio;
  }
  return limit;
}

std::uint64_t BytesOf(const Tables& tables) {
  std::uint64_t bytes = 0;
  for (const auto& table : tables) bytes += table->meta().bytes;
  return bytes;
}

// The table of `from` that overlaps the fewest bytes of `into`, in relation to
// its own size.
std::shared_ptr<Table> LeastOverlappingTable(const Run& from, const Run* into) {
  std::shared_ptr<Table> best;
  std::uint64_t best_cost = kUnbounded;
  for (const auto& table : from.tables) {
    const TableMeta& meta = table->meta();
    const std::uint64_t overlap =
        into == nullptr ? 0 : BytesOf(into->Overlapping(meta.begin, meta.end));
    const std::uint64_t cost = FullnessPermille(overlap, meta.bytes);
    if (cost >= best_cost) continue;
    best = table;
    best_cost = cost;
  }
  return best;
}

// Plans to merge `inputs` with the tables of the next level that they overlap.
CompactionPlan PlanMergeDown(const TableSet& tables, std::uint32_t level,
                             std::vector<RunRef> inputs) {
  CompactionPlan plan{.inputs = std::move(inputs),
                      .output_level = level + 1,
                      .older_runs = RunsFrom(tables, level + 2)};
  const std::vector<RunRef>& below = tables.levels[level + 1];
  if (!below.empty()) {
    plan.output_run = below.front()->number;
    Slice begin = plan.inputs.front()->tables.front()->meta().begin;
    Slice end;
    for (const RunRef& run : plan.inputs) {
      begin = std::min<Slice>(begin, run->tables.front()->meta().begin);
      end = std::max<Slice>(end, run->tables.back()->meta().end);
    }
    Tables overlapping = below.front()->Overlapping(begin, end);
    if (!overlapping.empty()) {
      plan.inputs.push_back(MakeRun(plan.output_run, std::move(overlapping)));
    }
  }
  plan.is_trivial_move = plan.inputs.size() == 1;
  return plan;
}

CompactionPlan PlanMergeLevel0(const TableSet& tables) {
  const std::vector<RunRef>& runs = tables.levels[0];
  // If keys are written in ascending order, the oldest sorted run overlaps
  // nothing and can move down without being rewritten.
  const bool newest = WR_PLANTED(kLsmNewestSinks);
  CompactionPlan oldest =
      PlanMergeDown(tables, 0, {newest ? runs.front() : runs.back()});
  return oldest.is_trivial_move ? oldest : PlanMergeDown(tables, 0, runs);
}

// Plans to rewrite `input` without the tombstones that no longer delete
// anything.
CompactionPlan PlanTableRewrite(const TableSet& tables, std::uint32_t level,
                                RunRef input) {
  const std::uint64_t run = input->number;
  return {.inputs = {std::move(input)},
          .output_level = level,
          .output_run = run,
          .older_runs = RunsFrom(tables, level + 1)};
}

std::optional<CompactionPlan> PickDeletionsLeveled(const TableSet& tables) {
  Deletions newest;
  for (const RunRef& run : tables.levels[0]) {
    for (const auto& table : run->tables) newest.Add(table->meta());
  }
  if (newest.Due(newest.Hidden(RunsFrom(tables, 1)))) {
    return PlanMergeLevel0(tables);
  }
  for (std::uint32_t level = 1; level < kLevels; ++level) {
    for (const RunRef& run : tables.levels[level]) {
      for (const auto& table : run->tables) {
        Deletions one;
        one.Add(table->meta());
        if (one.deletions == 0) continue;
        const std::uint64_t hidden = one.Hidden(RunsFrom(tables, level + 1));
        if (!one.Due(hidden)) continue;
        RunRef input = MakeRun(run->number, {table});
        return hidden == 0 ? PlanTableRewrite(tables, level, std::move(input))
                           : PlanMergeDown(tables, level, {std::move(input)});
      }
    }
  }
  return std::nullopt;
}

std::optional<CompactionPlan> PickLeveled(const TableSet& tables,
                                          const Options& options) {
  std::uint32_t fullest = 0;
  std::uint64_t most =
      FullnessPermille(tables.levels[0].size(), options.level0_compact);
  for (std::uint32_t level = 1; level < kLevels; ++level) {
    const std::vector<RunRef>& runs = tables.levels[level];
    if (runs.size() > 1) {  // left behind by tiered compaction
      return CompactionPlan{.inputs = runs,
                            .output_level = level,
                            .older_runs = RunsFrom(tables, level + 1)};
    }
    if (level + 1 == kLevels) break;
    const std::uint64_t fullness =
        FullnessPermille(tables.bytes(level), MaxBytesForLevel(level, options));
    if (fullness > most) {
      most = fullness;
      fullest = level;
    }
  }
  // Level 0 merges when it reaches its limit, other levels when they exceed it.
  if (most < 1000 || (most == 1000 && fullest > 0)) {
    return PickDeletionsLeveled(tables);
  }
  if (fullest == 0) return PlanMergeLevel0(tables);
  const std::vector<RunRef>& below = tables.levels[fullest + 1];
  const Run& from = *tables.levels[fullest].front();
  const auto table = LeastOverlappingTable(
      from, below.empty() ? nullptr : below.front().get());
  return PlanMergeDown(tables, fullest, {MakeRun(from.number, {table})});
}

// ---- tiered ----

// Picks a level with many tombstones. If older levels may hold the deleted
// keys, the level is merged with the next level that has data.
std::optional<CompactionPlan> PickDeletionsTiered(const TableSet& tables) {
  for (std::uint32_t level = 0; level < kLevels; ++level) {
    const std::vector<RunRef>& runs = tables.levels[level];
    Deletions all;
    for (const RunRef& run : runs) {
      for (const auto& table : run->tables) all.Add(table->meta());
    }
    if (all.deletions == 0) continue;
    const std::uint64_t hidden = all.Hidden(RunsFrom(tables, level + 1));
    if (!all.Due(hidden)) continue;
    if (hidden == 0 && runs.size() == 1) {
      return PlanTableRewrite(tables, level, runs.front());
    }
    std::uint32_t into = std::max(level, 1u);
    std::vector<RunRef> inputs = runs;
    if (hidden > 0) {
      into = level + 1;
      while (tables.levels[into].empty()) ++into;
      const std::vector<RunRef>& below = tables.levels[into];
      inputs.insert(inputs.end(), below.begin(), below.end());
    }
    const std::uint32_t older = hidden > 0 ? into + 1 : level + 1;
    return CompactionPlan{.inputs = std::move(inputs),
                          .output_level = into,
                          .older_runs = RunsFrom(tables, older)};
  }
  return std::nullopt;
}

std::optional<CompactionPlan> PickTiered(const TableSet& tables,
                                         const Options& options) {
  for (std::uint32_t level = 0; level < kLevels; ++level) {
    const std::vector<RunRef>& runs = tables.levels[level];
    const std::uint32_t limit =
        level == 0 ? options.level0_compact : options.level_ratio;
    if (runs.size() < std::max(limit, 2u)) continue;
    return CompactionPlan{.inputs = runs,
                          .output_level = std::min(level + 1, kLevels - 1),
                          .older_runs = RunsFrom(tables, level + 1)};
  }
  return PickDeletionsTiered(tables);
}

}  // namespace

std::vector<RunRef> RunsFrom(const TableSet& tables, std::uint32_t level) {
  std::vector<RunRef> runs;
  for (; level < kLevels; ++level) {
    const std::vector<RunRef>& more = tables.levels[level];
    runs.insert(runs.end(), more.begin(), more.end());
  }
  return runs;
}

std::vector<std::unique_ptr<Source>> SourcesOf(
    const std::vector<RunRef>& runs) {
  std::vector<std::unique_ptr<Source>> sources;
  for (const RunRef& run : runs) {
    sources.push_back(std::make_unique<RunSource>(run, /*fill_cache=*/false));
  }
  return sources;
}

std::optional<CompactionPlan> PlanReclaim(const TableSet& tables,
                                          std::uint64_t number) {
  const std::vector<RunRef> runs = RunsFrom(tables, 0);  // newest first
  auto run = runs.begin();
  for (std::uint32_t level = 0; level < kLevels; ++level) {
    for (std::size_t i = 0; i < tables.levels[level].size(); ++i, ++run) {
      for (const auto& table : (*run)->tables) {
        const TableMeta& meta = table->meta();
        if (meta.number != number) continue;
        CompactionPlan plan{.inputs = {MakeRun((*run)->number, {table})},
                            .output_level = level,
                            .output_run = (*run)->number,
                            .older_runs = {std::next(run), runs.end()},
                            .dry_run = true};
        std::copy_if(runs.begin(), run, std::back_inserter(plan.newer_runs),
                     [&meta](const RunRef& newer) {
                       return !newer->Overlapping(meta.begin, meta.end).empty();
                     });
        if (!plan.newer_runs.empty()) return plan;
      }
    }
  }
  return std::nullopt;
}

std::optional<CompactionPlan> PickCompaction(const TableSet& tables,
                                             const Options& options) {
  return options.compaction == Compaction::kLeveled
             ? PickLeveled(tables, options)
             : PickTiered(tables, options);
}

// ---- merging ----

MergeJob::MergeJob(const std::shared_ptr<TableContext>& space,
                   std::vector<std::unique_ptr<Source>> sources,
                   const KeyRanges& deleted, std::vector<RunRef> older,
                   const std::vector<RunRef>& newer, KeyRanges hidden,
                   bool dry_run)
    : older_runs_(std::move(older)),
      merger_(std::move(sources)),
      newer_merger_(SourcesOf(newer)),
      newer_deleted_ranges_(std::move(hidden)),
      dry_run_(dry_run),
      writer_(space, RangesStillNeeded(deleted)) {}

KeyRanges MergeJob::RangesStillNeeded(const KeyRanges& deleted) const {
  KeyRanges needed;
  for (const KeyRange& range : deleted.ranges()) {
    const bool hides = std::any_of(
        older_runs_.begin(), older_runs_.end(), [&range](const RunRef& run) {
          return !run->Overlapping(range.begin, range.end).empty();
        });
    if (hides) needed.Add(range.begin, range.end);
  }
  return needed;
}

bool MergeJob::OlderRunsMayContain(Slice key) const {
  return std::any_of(older_runs_.begin(), older_runs_.end(),
                     [key](const RunRef& run) {
                       const std::size_t at = run->Find(key);
                       return at < run->tables.size() &&
                              Slice(run->tables[at]->meta().begin) <= key;
                     });
}

bool MergeJob::NewerRunsContain(Slice key) {
  while (newer_merger_.valid() && newer_merger_.entry().key < key)
    newer_merger_.Next();
  return (newer_merger_.valid() && newer_merger_.entry().key == key) ||
         (!newer_deleted_ranges_.empty() &&
          newer_deleted_ranges_.Contains(key));
}

absl::StatusOr<bool> MergeJob::Step(std::uint64_t budget) {
  if (!std::exchange(started_, true)) {
    merger_.SeekToFirst();
    if (merger_.valid()) newer_merger_.Seek(merger_.entry().key);
  }
  std::uint64_t read = 0;
  while (merger_.valid() && read < budget) {
    const Entry& entry = merger_.entry();
    const std::size_t bytes = entry.key.size() + entry.value.size() + 1;
    read += bytes;
    const bool needed = !entry.deleted || (OlderRunsMayContain(entry.key) &&
                                           !WR_PLANTED(kLsmDropsDeletions));
    const bool keeps = needed && !NewerRunsContain(entry.key);
    (keeps ? kept_bytes_ : dropped_bytes_) += bytes;
    if (keeps && !dry_run_) WR_RETURN_IF_ERROR(writer_.Add(entry));
    merger_.Next();
  }
  if (!WR_PLANTED(kLsmMergeIgnoresError)) WR_RETURN_IF_ERROR(merger_.status());
  WR_RETURN_IF_ERROR(newer_merger_.status());
  return !merger_.valid();
}

}  // namespace wringer::storage::lsm
