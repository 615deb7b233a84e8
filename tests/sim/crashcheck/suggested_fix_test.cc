// Which sync is proposed, where it is added, and in which order states come.
#include "sim/crashcheck/verdict/suggested_fix.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "sim/crashcheck/program/crash_points.h"
#include "tests/sim/crashcheck/found_states.h"

namespace wringer::sim {
namespace {

using Change = FileOperation::Kind;

// A recorded program that the tests write line by line.
class Program {
 public:
  FileOperation& Add(Change kind, FileNumber file, const std::string& path,
                     const std::string& to = "") {
    FileOperation& op = recording.operations.emplace_back();
    op.kind = kind;
    op.file = file;
    op.path = path;
    op.new_path = to;
    op.covered_operations = recording.operations.size() - 1;
    if (kind == Change::kCreate) op.data = PackAttributes(FileAttributes());
    return op;
  }
  void WriteFile(FileNumber file, const std::string& path) {
    Add(Change::kCreate, file, "");
    Add(Change::kLink, file, path);
    Add(Change::kWrite, file, path).data = "bytes";
  }
  void Ack() { Add(Change::kAck, 0, "").data = "saved"; }
  std::size_t size() const { return recording.operations.size(); }

  Recording recording;
};

std::size_t CountOf(const Recording& recording, Change kind) {
  return std::size_t(
      std::count_if(recording.operations.begin(), recording.operations.end(),
                    [&](const FileOperation& op) { return op.kind == kind; }));
}

// Adds the cure for the loss of operation `lost` before operation `trigger`.
SuggestedFix ApplyFix(Program* program, std::size_t lost, std::size_t trigger) {
  SmallestLoss loss;
  loss.lost_operations = {lost};
  loss.operations_done = trigger + 1;
  const SuggestedFix cure = SuggestFix(program->recording, loss);
  ApplyEdit(cure.recording_edit, &program->recording);
  return cure;
}

TEST(MissingSyncs, SuggestsFileSyncBeforeRename) {
  Program program;
  for (FileNumber file = 1; file <= 3; ++file) {
    program.WriteFile(file, "/state.new");
    program.Add(Change::kRename, file, "/state.new", "/state");
  }
  program.Ack();
  EXPECT_EQ(ApplyFix(&program, 2, 3).sync_description,
            "sync state.new before it is renamed to state");
  const auto& all = program.recording.operations;
  EXPECT_EQ(CountOf(program.recording, Change::kSync), 3u)
      << "all similar ones";
  for (std::size_t i = 1; i < all.size(); ++i) {
    if (all[i].kind != Change::kRename) continue;
    EXPECT_EQ(all[i - 1].kind, Change::kSync);
    EXPECT_EQ(all[i - 1].file, all[i].file);
  }
}

TEST(MissingSyncs, SuggestsFileSyncBeforeAcknowledgement) {
  Program program;
  program.WriteFile(1, "/log");
  program.Ack();
  program.Add(Change::kWrite, 1, "/log").data = "more";
  program.Ack();
  EXPECT_EQ(ApplyFix(&program, 2, 3).sync_description,
            "sync log before the acknowledgement");
  EXPECT_EQ(CountOf(program.recording, Change::kSync), 2u);
  for (std::size_t i = 1; i < program.recording.operations.size(); ++i) {
    const auto& all = program.recording.operations;
    if (all[i].kind != Change::kAck) continue;
    EXPECT_EQ(all[i - 1].kind, Change::kSync);
  }
}

TEST(MissingSyncs, InsertingASyncPreservesScopeOfExistingSyncs) {
  Program program;
  program.WriteFile(1, "/a");
  program.Add(Change::kRename, 1, "/a", "/b");
  program.Add(Change::kWrite, 1, "/b").data = "late";
  // Began before the last write was complete.
  program.Add(Change::kSync, 1, "/b").covered_operations = 4;
  ApplyFix(&program, 3, 4);
  const auto& all = program.recording.operations;
  ASSERT_EQ(all.size(), 7u) << "a sync of the directory";
  EXPECT_EQ(all[4].kind, Change::kSyncDirectory);
  EXPECT_EQ(all[4].path, "/");
  EXPECT_EQ(all.back().covered_operations, all.size() - 2);
}

TEST(MissingSyncs, SuggestsNoSyncForATornWrite) {
  Program program;
  program.WriteFile(1, "/f");
  const SuggestedFix cure = ApplyFix(&program, 2, 2);
  EXPECT_EQ(cure.sync_description, "");
  EXPECT_NE(cure.advice.find("can be torn"), std::string::npos);
  EXPECT_EQ(program.size(), 3u);
}

TEST(MissingSyncs, GeneratedFileNamesShareOnePattern) {
  EXPECT_EQ(PatternOf("/objects/tmp_obj_xKqmZr"), "/objects/tmp_obj_#");
  EXPECT_EQ(PatternOf("/wal/0001a.log"), PatternOf("/wal/ff07.log"));
  EXPECT_EQ(PatternOf("/Makefile"), "/Makefile");
}

TEST(CrashOrder, TriesLosingAllUnsyncedDataAfterEachAckFirst) {
  Program program;
  program.recording.setup_operations = 0;
  for (FileNumber file = 1; file <= 3; ++file) {
    program.WriteFile(file, "/f" + std::string(file, 'x'));
    program.Ack();
  }
  const auto found =
      FindStates(program.recording, {"ext4-ordered", "xfs-like"});
  ASSERT_GT(found.size(), 8u);
  std::vector<std::size_t> acknowledgements;
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(found[i].state.Files().empty()) << i;
    acknowledgements.push_back(found[i].acknowledgements);
  }
  std::sort(acknowledgements.begin(), acknowledgements.end());
  EXPECT_EQ(acknowledgements, (std::vector<std::size_t>{1, 2, 3}));
  EXPECT_EQ(found[0].file_system_mask, 3u) << "both allow it";
}

TEST(CrashOrder, AnUnknownFileSystemIsAnError) {
  const Recording nothing;
  CrashSearch search(nothing, {{"ext5"}});
  EXPECT_FALSE(search.Run(ReadSet(), {}, {}).ok());
}

}  // namespace
}  // namespace wringer::sim
