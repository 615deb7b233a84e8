// What happens to a recorded program after the tracer: the replay, the states
// that a power loss may leave, and the proposal of a missing sync.
#include <gtest/gtest.h>

#include <set>

#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/missing_sync.h"
#include "sim/crashcheck/program/replay.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;

class Script {
 public:
  Script() { Add(Kind::kAttributes).path = "/"; }

  FileOperation& Add(Kind kind, FileNumber file = 0) {
    FileOperation& op = recording_.operations.emplace_back();
    op.kind = kind;
    op.file = file;
    op.covers = recording_.operations.size() - 1;
    FileAttributes attributes;
    if (kind == Kind::kCreate || kind == Kind::kAttributes) {
      op.data = Pack(attributes);
    }
    return op;
  }
  void Create(FileNumber file, const std::string& path,
              const std::string& bytes) {
    Add(Kind::kCreate, file);
    Add(Kind::kLink, file).path = path;
    FileOperation& write = Add(Kind::kWrite, file);
    write.path = path;
    write.data = bytes;
  }
  void Rename(FileNumber file, const std::string& from, const std::string& to) {
    FileOperation& op = Add(Kind::kRename, file);
    op.path = from;
    op.to = to;
  }
  void EndSetup() {
    Add(Kind::kSyncAll);
    recording_.setup = recording_.operations.size();
  }
  Recording& recording() { return recording_; }

 private:
  Recording recording_;
};

// Contents of `path` in all states after the last operation.
std::set<std::string> Possible(const Recording& recording,
                               const std::string& profile,
                               const std::string& path) {
  CrashPointOptions options;
  options.profiles = {profile};
  options.states_per_point = 1024;
  const CrashPoints points = FindCrashPoints(recording, options).value();
  std::set<std::string> found;
  for (const ProgramCrash& crash : points.crashes) {
    if (crash.promises == 0) continue;
    found.insert(crash.state.Contains(path) ? crash.state.Read(path).value()
                                            : "absent");
  }
  return found;
}

Script SavedWithoutFolderSync() {
  Script script;
  script.Create(1, "/state", "old");
  script.EndSetup();
  script.Create(2, "/new", "new");
  script.Add(Kind::kSync, 2).path = "/new";
  script.Rename(2, "/new", "/state");
  script.Add(Kind::kPromise).data = "saved";
  return script;
}

TEST(ProgramStates, ARenameNeedsASyncOfTheFolder) {
  Script script = SavedWithoutFolderSync();
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    EXPECT_EQ(Possible(script.recording(), profile, "/state"),
              (std::set<std::string>{"old", "new"}))
        << profile;
  }
}

// As "append-within-block" and "append-unsynced" in power_losses.txt.
TEST(ProgramStates, AnAppendMayLeaveZeros) {
  const std::string old(4090, 'x');
  Script script;
  script.Create(1, "/log", old);
  script.EndSetup();
  FileOperation& append = script.Add(Kind::kWrite, 1);
  append.path = "/log";
  append.offset = old.size();
  append.data = "123456789";
  script.Add(Kind::kPromise).data = "saved";
  const std::string zeros(6, '\0');
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{old, old + zeros, old + zeros + "789",
                                   old + std::string(9, '\0'),
                                   old + "123456" + zeros.substr(3),
                                   old + "123456", old + "123456789"}));
  EXPECT_EQ(Possible(script.recording(), "xfs-like", "/log"),
            (std::set<std::string>{old, old + "123456", old + zeros + "789",
                                   old + "123456789"}));
}

TEST(ProgramStates, ALongAppendMayEndAtAPageBoundary) {
  Script script;
  script.EndSetup();
  script.Create(1, "/log", std::string(5 * 4096 + 1, 'x'));
  script.Add(Kind::kSyncFolder).path = "/";
  script.Add(Kind::kPromise).data = "saved";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    std::set<std::size_t> sizes;
    for (const auto& bytes : Possible(script.recording(), profile, "/log")) {
      sizes.insert(bytes.size());
    }
    EXPECT_EQ(sizes, (std::set<std::size_t>{0, 4096, 12288, 20480, 20481}))
        << profile;
  }
}

TEST(ProgramStates, OnExt4TheSizeWaitsForADirectAppend) {
  const std::string old(512, 'x');
  Script script;
  script.Create(1, "/log", old);
  script.EndSetup();
  FileOperation& append = script.Add(Kind::kWrite, 1);
  append.path = "/log";
  append.offset = old.size();
  append.data = old;
  append.direct = true;
  script.Add(Kind::kPromise).data = "saved";
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{old, old + old}));
}

// As "sync-rename-other-synced" in power_losses.txt: the sync of another file
// writes the new name of a synced one. If btrfs committed everything between
// the two, it does not, but then everything before that commit is there.
TEST(ProgramStates, OnBtrfsAnySyncMayWriteTheNewNameOfASyncedFile) {
  using OldAndEarly = std::set<std::pair<bool, bool>>;
  for (const bool synced : {true, false}) {
    Script script;
    script.Create(1, "/state", "old");
    script.EndSetup();
    script.Create(2, "/early", "x");
    script.Create(3, "/new", "new");
    if (synced) script.Add(Kind::kSync, 3).path = "/new";
    script.Rename(3, "/new", "/state");
    script.Create(4, "/other", "x");
    script.Add(Kind::kSync, 4).path = "/other";
    script.Add(Kind::kPromise).data = "saved";
    CrashPointOptions options;
    options.profiles = {"btrfs"};
    OldAndEarly found;
    const CrashPoints points =
        FindCrashPoints(script.recording(), options).value();
    for (const ProgramCrash& crash : points.crashes) {
      if (crash.promises == 0) continue;
      found.emplace(crash.state.Read("/state").value() == "old",
                    crash.state.Contains("/early"));
    }
    // Not synced: names are committed in their order.
    EXPECT_EQ(found,
              (OldAndEarly{{true, true}, {false, true}, {!synced, false}}));
  }
}

// The bytes are gone and the names are there: sync() writes the journal even if
// the data of a file cannot be written.
TEST(ProgramStates, AFailedSyncOfAllFilesLosesTheirContents) {
  Script script;
  script.EndSetup();
  script.Create(1, "/a", "1");
  script.Create(2, "/b", "2");
  script.Add(Kind::kFailedSync);
  script.Add(Kind::kSync, 1).path = "/a";
  script.Add(Kind::kPromise).data = "written";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    for (const char* path : {"/a", "/b"}) {
      EXPECT_EQ(Possible(script.recording(), profile, path),
                (std::set<std::string>{std::string(1, '\0')}))
          << profile;
    }
  }
}

// The kernel reports it once, and takes the lost pages for clean.
TEST(ProgramStates, ALaterSyncDoesNotRepairAFailedOne) {
  Script script;
  script.Create(1, "/log", "old");
  script.EndSetup();
  FileOperation& write = script.Add(Kind::kWrite, 1);
  write.path = "/log";
  write.data = "new";
  script.Add(Kind::kFailedSync, 1).path = "/log";
  script.Add(Kind::kSync, 1).path = "/log";
  script.Add(Kind::kPromise).data = "written";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    EXPECT_EQ(Possible(script.recording(), profile, "/log"),
              (std::set<std::string>{"old"}))
        << profile;
  }
}

TEST(ProgramStates, TheMissingSyncIsFoundAndHelps) {
  Script script = SavedWithoutFolderSync();
  SmallestLoss loss;
  loss.lost = {script.recording().operations.size() - 2};
  const auto sync = ProposeSync(script.recording(), loss);
  ASSERT_TRUE(sync.has_value());
  EXPECT_EQ(sync->what,
            "sync the folder $WRINGER_DIR after the rename of new to state");
  EXPECT_EQ(Possible(sync->recording, "ext4-ordered", "/state"),
            (std::set<std::string>{"new"}));
}

TEST(ProgramStates, ASyncCoversOnlyWhatWasCompleteWhenItBegan) {
  Script script;
  script.Create(1, "/log", "");
  script.recording().operations.pop_back();  // an empty write
  script.EndSetup();
  const std::size_t before = script.recording().operations.size();
  FileOperation& write = script.Add(Kind::kWrite, 1);
  write.path = "/log";
  write.data = "late";
  script.Add(Kind::kSync, 1).covers = before;
  script.Add(Kind::kPromise).data = "written";
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{"", std::string(4, '\0'), "late"}));
  script.recording().operations[before + 1].covers = before + 1;
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{"late"}));
}

TEST(ProgramStates, TwoNamesAreExchangedAtOnce) {
  Script script;
  script.Create(1, "/a", "first");
  script.Create(2, "/b", "second");
  script.EndSetup();
  FileOperation& exchange = script.Add(Kind::kExchange, 1);
  exchange.path = "/a";
  exchange.to = "/b";
  script.Add(Kind::kPromise).data = "done";
  CrashPointOptions options;
  options.profiles = {"ext4-ordered"};
  const CrashPoints points =
      FindCrashPoints(script.recording(), options).value();
  ASSERT_FALSE(points.crashes.empty());
  for (const ProgramCrash& crash : points.crashes) {
    EXPECT_NE(crash.state.Read("/a").value(), crash.state.Read("/b").value());
  }
}

TEST(ProgramStates, ALongRunCountsWhatItLeavesOutAndTriesEachKindOfMoment) {
  Script script;
  script.Create(1, "/log", "x");
  script.Create(2, "/conf", "old");
  script.EndSetup();
  for (std::uint64_t i = 1; i <= 10; ++i) {
    FileOperation& write = script.Add(Kind::kWrite, 1);
    write.offset = i;
    write.data = "x";
    script.Add(Kind::kSync, 1);
  }
  script.Add(Kind::kResize, 2).path = "/conf";
  script.Add(Kind::kWrite, 2).data = "new";
  script.Add(Kind::kSync, 2);
  const auto find = [&](std::uint64_t work_max, std::size_t states_max) {
    CrashPointOptions options;
    options.profiles = {"ext4-ordered"};
    options.work_max = work_max;
    options.states_max = states_max;
    return FindCrashPoints(script.recording(), options).value();
  };
  const CrashPoints all = find(0, 1000);
  EXPECT_EQ(all.left_out, 0u);
  for (const CrashPoints& some : {find(1, 1000), find(0, 1)}) {
    EXPECT_GT(some.left_out, 0u);
    EXPECT_EQ(some.points + some.left_out, all.points);
    std::set<std::string> found;
    for (const ProgramCrash& crash : some.crashes) {
      found.insert(crash.state.Read("/conf").value());
    }
    EXPECT_TRUE(found.contains(""));
  }
}

TEST(ProgramStates, AttributesSurvivePacking) {
  FileAttributes attributes;
  attributes.type = FileAttributes::Type::kLink;
  attributes.mode = 0751;
  attributes.user = 1000;
  attributes.modified = 1'700'000'000'123'456'789;
  attributes.target = "../with:colon";
  attributes.extended = {{"user.a", std::string("\0:1", 3)}, {"user.b", ""}};
  EXPECT_EQ(Unpack(Pack(attributes)), attributes);
}

}  // namespace
}  // namespace wringer::sim
