// What happens to a recorded program after the tracer: the replay, the states
// that a power loss may leave, and the proposal of a missing sync.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "engine/base/random.h"
#include "sim/crashcheck/program/crash_search.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/crashcheck/verdict/suggested_fix.h"
#include "sim/world/disk/crash_states.h"
#include "tests/sim/crashcheck/found_states.h"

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
    op.covered_operations = recording_.operations.size() - 1;
    FileAttributes attributes;
    if (kind == Kind::kCreate || kind == Kind::kAttributes) {
      op.data = PackAttributes(attributes);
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
    op.new_path = to;
  }
  void EndSetup() {
    Add(Kind::kSyncAll);
    recording_.setup_operations = recording_.operations.size();
  }
  Recording& recording() { return recording_; }

 private:
  Recording recording_;
};

// Contents of `path` in all states after the last operation.
std::set<std::string> Possible(const Recording& recording,
                               const std::string& profile,
                               const std::string& path) {
  std::set<std::string> found;
  for (const FoundState& crash : FindStates(recording, {profile})) {
    if (crash.acknowledgements == 0) continue;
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
  script.Add(Kind::kAck).data = "saved";
  return script;
}

TEST(ProgramCrashStates, RenameIsNotDurableWithoutDirectorySync) {
  Script script = SavedWithoutFolderSync();
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    EXPECT_EQ(Possible(script.recording(), profile, "/state"),
              (std::set<std::string>{"old", "new"}))
        << profile;
  }
}

// As "append-within-block" and "append-unsynced" in power_losses.txt.
TEST(ProgramCrashStates, UnsyncedAppendMayLeaveZeros) {
  const std::string old(4090, 'x');
  Script script;
  script.Create(1, "/log", old);
  script.EndSetup();
  FileOperation& append = script.Add(Kind::kWrite, 1);
  append.path = "/log";
  append.offset = old.size();
  append.data = "123456789";
  script.Add(Kind::kAck).data = "saved";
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

TEST(ProgramCrashStates, ALongAppendMayEndAtAPageBoundary) {
  Script script;
  script.EndSetup();
  script.Create(1, "/log", std::string(5 * 4096 + 1, 'x'));
  script.Add(Kind::kSyncDirectory).path = "/";
  script.Add(Kind::kAck).data = "saved";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    std::set<std::size_t> sizes;
    for (const auto& bytes : Possible(script.recording(), profile, "/log")) {
      sizes.insert(bytes.size());
    }
    EXPECT_EQ(sizes, (std::set<std::size_t>{0, 4096, 12288, 20480, 20481}))
        << profile;
  }
}

TEST(ProgramCrashStates, Ext4UpdatesFileSizeOnlyAfterDirectAppend) {
  const std::string old(512, 'x');
  Script script;
  script.Create(1, "/log", old);
  script.EndSetup();
  FileOperation& append = script.Add(Kind::kWrite, 1);
  append.path = "/log";
  append.offset = old.size();
  append.data = old;
  append.direct = true;
  script.Add(Kind::kAck).data = "saved";
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{old, old + old}));
}

// As "sync-rename-other-synced" in power_losses.txt: the sync of another file
// writes the new name of a synced one. If btrfs committed everything between
// the two, it does not, but then everything before that commit is there.
TEST(ProgramCrashStates, BtrfsMayPersistRenameWhenAnotherFileIsSynced) {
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
    script.Add(Kind::kAck).data = "saved";
    OldAndEarly found;
    for (const FoundState& crash : FindStates(script.recording(), {"btrfs"})) {
      if (crash.acknowledgements == 0) continue;
      found.emplace(crash.state.Read("/state").value() == "old",
                    crash.state.Contains("/early"));
    }
    // Not synced: names are committed in their order.
    EXPECT_EQ(found,
              (OldAndEarly{{true, true}, {false, true}, {!synced, false}}));
  }
}

// The bytes are gone and the names are there: sync_description() writes the
// journal even if the data of a file cannot be written.
TEST(ProgramCrashStates, FailedGlobalSyncLosesFileContents) {
  Script script;
  script.EndSetup();
  script.Create(1, "/a", "1");
  script.Create(2, "/b", "2");
  script.Add(Kind::kFailedSync);
  script.Add(Kind::kSync, 1).path = "/a";
  script.Add(Kind::kAck).data = "written";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    for (const char* path : {"/a", "/b"}) {
      EXPECT_EQ(Possible(script.recording(), profile, path),
                (std::set<std::string>{std::string(1, '\0')}))
          << profile;
    }
  }
}

// The kernel reports it once, and takes the lost pages for clean.
TEST(ProgramCrashStates, RetryingAFailedFsyncDoesNotRecoverData) {
  Script script;
  script.Create(1, "/log", "old");
  script.EndSetup();
  FileOperation& write = script.Add(Kind::kWrite, 1);
  write.path = "/log";
  write.data = "new";
  script.Add(Kind::kFailedSync, 1).path = "/log";
  script.Add(Kind::kSync, 1).path = "/log";
  script.Add(Kind::kAck).data = "written";
  for (const char* profile : {"ext4-ordered", "xfs-like", "btrfs"}) {
    EXPECT_EQ(Possible(script.recording(), profile, "/log"),
              (std::set<std::string>{"old"}))
        << profile;
  }
}

TEST(ProgramCrashStates, SuggestedDirectorySyncMakesRenameDurable) {
  Script script = SavedWithoutFolderSync();
  SmallestLoss loss;
  loss.lost_operations = {script.recording().operations.size() - 2};
  loss.operations_done = script.recording().operations.size();
  const SuggestedFix cure = SuggestFix(script.recording(), loss);
  EXPECT_EQ(cure.sync_description,
            "sync the directory $WRINGER_DIR after the rename of new to state, "
            "before the acknowledgement");
  ApplyEdit(cure.recording_edit, &script.recording());
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/state"),
            (std::set<std::string>{"new"}));
}

TEST(ProgramCrashStates, SyncCoversOnlyWritesCompletedBeforeIt) {
  Script script;
  script.Create(1, "/log", "");
  script.recording().operations.pop_back();  // an empty write
  script.EndSetup();
  const std::size_t before = script.recording().operations.size();
  FileOperation& write = script.Add(Kind::kWrite, 1);
  write.path = "/log";
  write.data = "late";
  script.Add(Kind::kSync, 1).covered_operations = before;
  script.Add(Kind::kAck).data = "written";
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{"", std::string(4, '\0'), "late"}));
  script.recording().operations[before + 1].covered_operations = before + 1;
  EXPECT_EQ(Possible(script.recording(), "ext4-ordered", "/log"),
            (std::set<std::string>{"late"}));
}

TEST(ProgramCrashStates, RenameExchangeIsAtomic) {
  Script script;
  script.Create(1, "/a", "first");
  script.Create(2, "/b", "second");
  script.EndSetup();
  FileOperation& exchange = script.Add(Kind::kExchange, 1);
  exchange.path = "/a";
  exchange.new_path = "/b";
  script.Add(Kind::kAck).data = "done";
  const auto found = FindStates(script.recording(), {"ext4-ordered"});
  ASSERT_FALSE(found.empty());
  for (const FoundState& crash : found) {
    EXPECT_NE(crash.state.Read("/a").value(), crash.state.Read("/b").value());
  }
}

TEST(ProgramCrashStates, SearchSamplesEachKindOfCrashPointFirst) {
  Script script;
  script.Create(1, "/log", "x");
  script.Create(2, "/conf", "old");
  script.EndSetup();
  for (std::uint64_t i = 1; i <= 100; ++i) {
    FileOperation& write = script.Add(Kind::kWrite, 1);
    write.offset = i;
    write.data = "x";
    script.Add(Kind::kSync, 1);
  }
  script.Add(Kind::kResize, 2).path = "/conf";
  script.Add(Kind::kWrite, 2).data = "new";
  script.Add(Kind::kSync, 2);
  CrashSearch search(script.recording(), {{"ext4-ordered"}});
  std::set<std::string> found;
  const auto note = [&](std::size_t, const DurableImage& state) {
    found.insert(state.Read("/conf").value());
  };
  ASSERT_TRUE(search
                  .Run(ReadSet::Everything(), note,
                       [&] { return search.crashes().size() == 5; })
                  .ok());
  EXPECT_EQ(search.crashes().size(), 5u);
  EXPECT_EQ(search.coverage().stage, SearchStage::kPreview);
  EXPECT_TRUE(found.contains(""));
}

// Writes, syncs and renames of three files, of which the check reads "/a".
Script RandomScript(std::uint64_t seed) {
  RandomStream random(seed, PurposeId("test.script"));
  Script script;
  std::map<std::string, FileNumber> files = {{"/a", 1}, {"/b", 2}, {"/c", 3}};
  for (const auto& [path, file] : files) script.Create(file, path, path);
  script.EndSetup();
  for (char step = '1'; step <= '5'; ++step) {
    const auto [path, file] =
        *std::next(files.begin(), int(random.Below(files.size())));
    const std::uint64_t what = random.Below(6);
    if (what == 0 && path != "/a") {
      script.Rename(file, path, "/a");
      files["/a"] = file;
      files.erase(path);
      continue;
    }
    FileOperation& op = script.Add(what == 1   ? Kind::kSync
                                   : what == 2 ? Kind::kResize
                                               : Kind::kWrite,
                                   file);
    op.path = path;
    op.offset = op.kind == Kind::kWrite ? 4096 * random.Below(3) : 0;
    op.data = std::string(1, step);
  }
  return script;
}

// The search skips moments and files. Compares it with all states of all
// moments.
TEST(ProgramCrashStates, PrunedSearchMatchesExhaustiveSearch) {
  ReadSet reads;
  reads.Add(Slice("s/a\0o/a\0", 8));
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    Script script = RandomScript(seed);
    const Recording& recording = script.recording();
    for (const char* profile :
         {"ext4-ordered", "xfs-like", "btrfs", "posix-strict"}) {
      std::set<std::string> all;
      const auto replay = Replay::Start(recording, profile).value();
      for (std::size_t n = recording.setup_operations;
           n <= recording.operations.size(); ++n) {
        ASSERT_TRUE(replay->RunUntil(n).ok());
        std::vector<CrashUnit> units = replay->disk().PendingUnits();
        const CrashStates states = LegalCrashStates(
            replay->disk().options().profile, units, 1 << 14, 1);
        for (const std::vector<bool>& kept : states.kept) {
          KeepUnits(kept, &units);
          all.insert(
              replay->disk().ImageWithSurvivors(units).Read("/a").value());
        }
      }
      std::set<std::string> found;
      for (const FoundState& crash :
           FindStates(recording, {profile}, reads, 1 << 14)) {
        found.insert(crash.state.Read("/a").value());
      }
      ASSERT_TRUE(found == all) << "seed " << seed << " on " << profile;
    }
  }
}

TEST(ProgramCrashStates, TriesEverySinglePageLossDespiteSampling) {
  Script script;
  script.Create(1, "/db", std::string(20 * 4096, 'o'));
  script.EndSetup();
  script.Add(Kind::kWrite, 1).data = std::string(20 * 4096, 'n');
  std::set<std::size_t> lost;
  for (const FoundState& crash :
       FindStates(script.recording(), {"xfs-like"}, ReadSet::Everything(), 2)) {
    if (crash.lost_unit_count == 1)
      lost.insert(crash.state.Read("/db")->find('o'));
  }
  EXPECT_EQ(lost.size(), 20u);
}

TEST(ProgramCrashStates, FileAttributesRoundTripThroughEncoding) {
  FileAttributes attributes;
  attributes.type = FileAttributes::Type::kLink;
  attributes.mode = 0751;
  attributes.user = 1000;
  attributes.modified_ns = 1'700'000'000'123'456'789;
  attributes.target = "../with:colon";
  attributes.xattrs = {{"user.a", std::string("\0:1", 3)}, {"user.b", ""}};
  EXPECT_EQ(UnpackAttributes(PackAttributes(attributes)), attributes);
}

}  // namespace
}  // namespace wringer::sim
