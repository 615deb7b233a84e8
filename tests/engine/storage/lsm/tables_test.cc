// engine/storage/lsm: runs of tables, the merge over them, and what to merge.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "engine/storage/lsm/compaction.h"
#include "gtest/gtest.h"
#include "tests/engine/fake_disk.h"

namespace wringer::storage::lsm {
namespace {

using Model = std::map<std::string, std::string>;

Options TinyOptions() {
  Options options;
  options.block_bytes = 200;
  options.table_bytes = 1000;
  options.cache_bytes = 2000;
  options.level_bytes = 3000;
  return options;
}

std::string KeyOf(std::uint64_t i) {
  const std::string digits = std::to_string(i);
  return "key" + std::string(4 - digits.size(), '0') + digits;
}

// Writes and reads tables. No call of the disk takes time, so no fiber is
// needed.
class LsmTablesTest : public ::testing::Test {
 protected:
  LsmTablesTest() {
    EXPECT_TRUE(disk_.MakeDirectory("/db").ok());
    space_ =
        std::make_shared<TableContext>(&disk_, &cpu_, "/db", TinyOptions());
  }
  RunRef Write(std::uint64_t number, const Model& model,
               const KeyRanges& ranges = {}) {
    RunWriter writer(space_, ranges);
    for (const auto& [key, value] : model) {
      EXPECT_TRUE(
          writer.Add({.key = key, .value = value, .deleted = value == "-"})
              .ok());
    }
    auto metas = writer.Finish();
    EXPECT_TRUE(metas.ok()) << metas.status();
    Tables tables;
    for (TableMeta& meta : *metas) {
      tables.push_back(std::make_shared<Table>(space_, std::move(meta)));
    }
    return MakeRun(number, std::move(tables));
  }
  static Model Merged(const std::vector<RunRef>& runs) {
    std::vector<std::unique_ptr<Source>> sources;
    for (const RunRef& run : runs) {
      sources.push_back(std::make_unique<RunSource>(run, true));
    }
    Merger merger(std::move(sources));
    Model model;
    for (merger.SeekToFirst(); merger.valid(); merger.Next()) {
      const Entry& entry = merger.entry();
      EXPECT_TRUE(model.empty() || Slice(model.rbegin()->first) < entry.key);
      model[std::string(entry.key)] =
          entry.deleted ? "-" : std::string(entry.value);
    }
    EXPECT_TRUE(merger.status().ok()) << merger.status();
    return model;
  }

  struct FreeCpu : env::Cpu {
    void Charge(Nanos) override {}
  } cpu_;
  fakes::FakeDisk disk_;
  std::shared_ptr<TableContext> space_;
};

TEST_F(LsmTablesTest, SortedRunIsReadWithinTheCacheBudget) {
  Model model;
  for (std::uint64_t i = 0; i < 400; i += 2) {
    model[KeyOf(i)] = i % 10 == 0 ? "-" : std::string(20, 'v');
  }
  const RunRef run = Write(1, model);
  EXPECT_GT(run->tables.size(), 3u);
  EXPECT_EQ(Merged({run}), model);
  for (std::uint64_t i = 0; i < 400; ++i) {
    const std::string key = KeyOf(i);
    const std::size_t at = run->Find(key);
    if (at == run->tables.size()) continue;
    KeyLookupResult found;
    Slice value;
    BlockPin pin;
    ASSERT_TRUE(
        run->tables[at]->Get(key, Hash64(key), &found, &value, &pin).ok());
    ASSERT_EQ(found, i % 2 == 1    ? KeyLookupResult::kNotFound
                     : i % 10 == 0 ? KeyLookupResult::kDeleted
                                   : KeyLookupResult::kValue);
  }
  EXPECT_LE(space_->cache.bytes(), space_->options.cache_bytes + 1000);
  EXPECT_GT(space_->cache.hits, 0u);
}

TEST_F(LsmTablesTest, NewerRunsWinAndRangeDeletesHideOnlyOlderEntries) {
  Model old;
  for (std::uint64_t i = 0; i < 100; ++i) old[KeyOf(i)] = "old";
  KeyRanges ranges;
  ranges.Add(KeyOf(20), KeyOf(90));
  const Model fresh{{KeyOf(5), "-"}, {KeyOf(30), "new"}, {KeyOf(95), "new"}};
  Model expected = old;
  for (std::uint64_t i = 20; i < 90; ++i) expected.erase(KeyOf(i));
  for (const auto& [key, value] : fresh) expected[key] = value;
  EXPECT_EQ(Merged({Write(2, fresh, ranges), Write(1, old)}), expected);
}

TEST_F(LsmTablesTest, RangeDeletesAreSplitAmongTheTablesOfARun) {
  Model model;
  for (std::uint64_t i = 100; i < 300; ++i) model[KeyOf(i)] = "value";
  KeyRanges ranges;
  ranges.Add(KeyOf(0), KeyOf(999));
  const RunRef run = Write(1, model, ranges);
  KeyRanges all;
  for (std::size_t i = 0; i < run->tables.size(); ++i) {
    ASSERT_TRUE(run->tables[i]->Open().ok());
    all.AddAll(run->tables[i]->deleted_ranges());
    if (i == 0) continue;
    EXPECT_LE(run->tables[i - 1]->meta().end, run->tables[i]->meta().begin);
  }
  EXPECT_EQ(all.ranges(), ranges.ranges());
  EXPECT_EQ(Write(2, {}, ranges)->tables.size(), 1u) << "ranges alone";
}

TEST_F(LsmTablesTest, ObsoleteFilesAreKeptUntilTheLastReaderCloses) {
  RunRef run = Write(1, {{"a", "1"}});
  const std::uint64_t number = run->tables[0]->meta().number;
  run->tables[0]->MarkObsolete();
  EXPECT_EQ(Merged({run}).size(), 1u);
  EXPECT_TRUE(space_->obsolete_tables.empty());
  run.reset();
  EXPECT_EQ(space_->obsolete_tables, std::set<std::uint64_t>{number});
}

// Standard libraries destroy the elements of a vector in different orders.
TEST_F(LsmTablesTest, CacheStateIsIndependentOfTableReleaseOrder) {
  const auto hits_after_release = [this](bool backwards) {
    Model model;
    for (std::uint64_t i = 0; i < 400; ++i) model[KeyOf(i)] = "v";
    const std::string path = backwards ? "/backwards" : "/forwards";
    EXPECT_TRUE(disk_.MakeDirectory(path).ok());
    space_ = std::make_shared<TableContext>(&disk_, &cpu_, path, TinyOptions());
    RunRef run = Write(1, model);
    for (int i = 0; i < 2; ++i) Merged({run});  // fills the cache
    Tables released = run->Overlapping(KeyOf(0), KeyOf(200));
    run = MakeRun(2, run->Overlapping(KeyOf(200), KeyOf(400)));
    for (const auto& table : released) table->MarkObsolete();
    if (backwards) std::reverse(released.begin(), released.end());
    for (auto& table : released) table.reset();
    std::vector<std::uint64_t> seen(space_->obsolete_tables.begin(),
                                    space_->obsolete_tables.end());
    for (std::uint64_t i = 200; i < 400; i += 7) {
      BlockPin pin;
      Slice value;
      KeyLookupResult found;
      const std::string key = KeyOf(i);
      EXPECT_TRUE(run->tables[run->Find(key)]
                      ->Get(key, Hash64(key), &found, &value, &pin)
                      .ok());
      seen.push_back(space_->cache.hits);
    }
    return seen;
  };
  EXPECT_EQ(hits_after_release(false), hits_after_release(true));
}

TEST_F(LsmTablesTest, TombstonesAreDroppedIfNoOlderTableCoversTheKey) {
  KeyRanges ranges;
  ranges.Add("x", "z");
  const RunRef fresh = Write(2, {{"a", "-"}, {"k", "-"}}, ranges);
  const RunRef older = Write(1, {{"j", "1"}, {"l", "1"}});
  std::vector<std::unique_ptr<Source>> sources;
  sources.push_back(std::make_unique<RunSource>(fresh, false));
  MergeJob job(space_, std::move(sources), ranges, {older});
  ASSERT_TRUE(*job.Step(1 << 20));
  const auto written = job.Finish();
  ASSERT_EQ(written->size(), 1u);
  EXPECT_EQ(written->front().begin, "k");
  EXPECT_EQ(written->front().entries, 1u);
  EXPECT_FALSE(written->front().has_range_deletes);
}

TEST_F(LsmTablesTest, LeveledCompactionMovesNonOverlappingTables) {
  const Options options = TinyOptions();
  TableSet tables;
  EXPECT_FALSE(PickCompaction(tables, options).has_value());
  for (std::uint64_t i = 4; i > 0; --i) {
    tables.levels[0].push_back(Write(i, {{KeyOf(i), "v"}}));
  }
  auto plan = PickCompaction(tables, options);
  ASSERT_TRUE(plan.has_value());
  EXPECT_TRUE(plan->is_trivial_move);
  EXPECT_EQ(plan->inputs[0]->number, 1u) << "the oldest run";
  EXPECT_EQ(plan->output_level, 1u);
  tables.levels[1] = {Write(9, {{KeyOf(0), "v"}, {KeyOf(7), "v"}})};
  plan = PickCompaction(tables, options);
  EXPECT_FALSE(plan->is_trivial_move);
  EXPECT_EQ(plan->inputs.size(), 5u);
  EXPECT_EQ(plan->output_run, 9u);
}

TEST_F(LsmTablesTest, TablesWithManyTombstonesTriggerCompaction) {
  Model data;
  Model deletions;
  for (std::uint64_t i = 0; i < 20; ++i) data[KeyOf(i)] = "v";
  for (std::uint64_t i = 0; i < 10; ++i) deletions[KeyOf(i)] = "-";
  for (const Compaction compaction :
       {Compaction::kLeveled, Compaction::kTiered}) {
    Options options = TinyOptions();
    options.compaction = compaction;
    for (const std::uint32_t level : {0u, 1u, 2u}) {
      TableSet tables;
      tables.levels[level] = {Write(9, deletions)};
      auto plan = PickCompaction(tables, options);
      ASSERT_TRUE(plan.has_value());
      if (level > 0) {
        EXPECT_FALSE(plan->is_trivial_move) << "they hide nothing";
        EXPECT_EQ(plan->output_level, level);
      }
      tables.levels[3] = {Write(1, data)};
      plan = PickCompaction(tables, options);
      ASSERT_TRUE(plan.has_value());
      EXPECT_GT(plan->output_level, level);
      // Few deletions are no reason for a compaction: a later one removes them.
      tables.levels[level] = {Write(9, {{KeyOf(0), "-"}, {KeyOf(19), "-"}})};
      EXPECT_FALSE(PickCompaction(tables, options).has_value());
    }
  }
}

TEST_F(LsmTablesTest, TieredCompactionMergesAWholeLevelIntoANewRun) {
  Options options = TinyOptions();
  options.compaction = Compaction::kTiered;
  options.level_ratio = 3;
  TableSet tables;
  for (std::uint64_t i = 3; i > 0; --i) {
    tables.levels[2].push_back(Write(i, {{KeyOf(i), "v"}}));
  }
  tables.levels[3].push_back(Write(7, {{KeyOf(2), "v"}}));
  const auto plan = PickCompaction(tables, options);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(plan->inputs.size(), 3u);
  EXPECT_EQ(plan->output_level, 3u);
  EXPECT_EQ(plan->output_run, 0u);
  EXPECT_EQ(plan->older_runs.size(), 1u);
  // Leveled compaction first makes one run of each level again.
  const auto leveled = PickCompaction(tables, TinyOptions());
  ASSERT_TRUE(leveled.has_value());
  EXPECT_EQ(leveled->output_level, 2u);
}

}  // namespace
}  // namespace wringer::storage::lsm
