// The directories of nodes, and the options in them.
#include "engine/server/daemon/data_dir.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "engine/server/daemon/data_writer.h"
#include "engine/server/daemon/metrics_text.h"
#include "engine/server/daemon/replica_options.h"
#include "engine/txn/record.h"
#include "tests/engine/posix/temporary_folder.h"

namespace wringer::daemon {
namespace {

NewNode SomeNode() {
  return {.identity = {.version = 1, .cluster = 5, .node = NodeId(2)},
          .options = NodeFileText({}),
          .secret = std::string(64, 's')};
}

TEST(DataDir, InterruptedInitializationCanBeRetried) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  std::filesystem::create_directories(path + "/g2");
  std::ofstream(path + "/node.toml") << "half a li";
  std::ofstream(path + "/lost") << "";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  EXPECT_FALSE(std::filesystem::exists(path + "/lost"));
  EXPECT_EQ(ReadIdentity(path)->node, NodeId(2));
  EXPECT_EQ(*ReadSecret(path), std::string(64, 's'));
}

TEST(DataDir, ShardSplitKeysAreImmutableOnceTheNodeHasServed) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  const auto opened = DataDir::Open(path).value();
  const std::string keys(300, 'm');
  EXPECT_TRUE(opened->StoreSplitKeys("").ok());
  EXPECT_TRUE(opened->StoreSplitKeys(keys).ok());
  ASSERT_TRUE(opened->SetHasServed().ok());
  EXPECT_TRUE(opened->StoreSplitKeys(keys).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(opened->StoreSplitKeys(keys + "n")));
  EXPECT_TRUE(absl::IsInvalidArgument(opened->StoreSplitKeys("")));
}

TEST(DataDir, RestoreMarkerResetsTheFirstStartTime) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  const auto opened = DataDir::Open(path).value();
  ASSERT_TRUE(opened->DetectRestoredCopy().ok());
  const std::string origin = path + "/origin";
  std::filesystem::last_write_time(
      origin, std::filesystem::last_write_time(origin) - std::chrono::hours(1));
  const std::int64_t first = opened->FirstStartMs();
  ASSERT_TRUE(opened->DetectRestoredCopy().ok());
  EXPECT_EQ(opened->FirstStartMs(), first);
  std::filesystem::create_directories(path + "/g2/log");
  std::ofstream(path + "/g2/log/restored").close();
  ASSERT_TRUE(opened->DetectRestoredCopy().ok());
  EXPECT_GT(opened->FirstStartMs(), first);
}

TEST(DataDir, InitializationRefusesDataWithoutAnIdentityFile) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  std::filesystem::create_directories(path + "/g2/log");
  EXPECT_TRUE(absl::IsFailedPrecondition(DataDir::Format(path, SomeNode())));
}

TEST(DataDir, InitializationRefusesAnInitializedDirectory) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  const absl::Status refused = DataDir::Format(path, SomeNode());
  EXPECT_TRUE(
      absl::StrContains(refused.message(), "already the directory of n2"))
      << refused;
}

TEST(DataDir, CommitPositionIsPersistedAndIgnoredIfCorrupt) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  for (const auto& [group, file] : {std::pair(kFirstDataGroup, "/committed"),
                                    std::pair(GroupId{3}, "/g3-committed")}) {
    EXPECT_EQ(ReadCommitHint(path, group).committed, LogPosition{});
    const LogPosition committed{Term{3}, LogIndex{700}};
    WriteCommitHint(path, group, {committed, LogIndex{3}});
    EXPECT_EQ(ReadCommitHint(path, group).known_durable, LogIndex{3});
    EXPECT_EQ(ReadCommitHint(path, group).committed, committed);
    std::filesystem::resize_file(path + file, 19);
    EXPECT_EQ(ReadCommitHint(path, group).committed, LogPosition{});
  }
}

// Starts the node in `path` and ends it. Returns whether it noticed a copy.
bool NoticesCopy(const std::string& path) {
  const auto folder = DataDir::Open(path);
  EXPECT_TRUE(folder.ok()) << folder.status();
  EXPECT_TRUE((*folder)->DetectRestoredCopy().ok());
  EXPECT_TRUE((*folder)->IncrementStartCount().ok());
  EXPECT_TRUE((*folder)->SetHasServed().ok());
  return (*folder)->is_restored_copy();
}

TEST(DataDir, DetectsThatTheDirectoryWasCopied) {
  namespace fs = std::filesystem;
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  const std::string mark = path + "/g2/log/restored";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  fs::create_directory(path + "/g2/log");
  EXPECT_FALSE(NoticesCopy(path));
  EXPECT_FALSE(NoticesCopy(path));
  // A directory that is only renamed is the same one.
  fs::rename(path, path + ".moved");
  fs::rename(path + ".moved", path);
  EXPECT_FALSE(NoticesCopy(path));
  EXPECT_FALSE(fs::exists(mark));

  fs::copy(path, path + ".copy", fs::copy_options::recursive);
  fs::remove_all(path);
  fs::rename(path + ".copy", path);
  EXPECT_TRUE(NoticesCopy(path));
  EXPECT_TRUE(fs::remove(mark));  // as the replica does
  EXPECT_FALSE(NoticesCopy(path));
}

TEST(DataDir, RestoreMarkerInOneGroupAppliesToAllGroups) {
  namespace fs = std::filesystem;
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  for (const char* log : {"/g1/log", "/g2/log", "/g3/log", "/g5/log"}) {
    fs::create_directories(path + log);
  }
  EXPECT_FALSE(NoticesCopy(path));
  ASSERT_TRUE(CreateMarkerFile(path + "/g2/log", "restored").ok());
  EXPECT_TRUE(NoticesCopy(path));
  EXPECT_TRUE(fs::exists(path + "/g1/log/restored"));
  EXPECT_TRUE(fs::exists(path + "/g3/log/restored"));
  EXPECT_TRUE(fs::exists(path + "/g5/log/restored"));
}

TEST(DataDir, UnreadableFileIsNotTreatedAsMissing) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  const auto opened = DataDir::Open(path).value();
  for (const char* name : {"/origin", "/split_at"}) {
    std::filesystem::create_symlink(path + name, path + name);  // a loop
  }
  EXPECT_FALSE(opened->DetectRestoredCopy().ok());
  EXPECT_FALSE(opened->StoreSplitKeys("m").ok());
}

TEST(ReplicaOptions, AddressesAreCheckedBeforeTheNodeStarts) {
  NodeFile file;
  EXPECT_TRUE(CheckListenAddresses(file).ok());
  file.listen.metrics = "";  // turned off
  EXPECT_TRUE(CheckListenAddresses(file).ok());
  file.listen.metrics = "127.0.0.1:99999";
  EXPECT_EQ(CheckListenAddresses(file).message(),
            "listen.metrics: invalid address \"127.0.0.1:99999\": the port "
            "must be at most 65535");
  file = {};
  file.listen.clients = "0.0.0.0:6379";
  EXPECT_TRUE(
      absl::StrContains(CheckListenAddresses(file).message(), "password"));
  file.password = "secret";
  EXPECT_TRUE(CheckListenAddresses(file).ok());
  file.members = "n1=127.0.0.1:72915";
  EXPECT_TRUE(absl::StrContains(MembersOf(file, NodeId(1)).status().message(),
                                "must be at most 65535"));
}

TEST(Export, HashIsExportedAsDelFollowedByHset) {
  std::string commands;
  AppendVersion("k",
                {.value = txn::EncodeRecord({{"f", "1"}}), .is_record = true},
                &commands);
  EXPECT_EQ(commands,
            "*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n"
            "*4\r\n$4\r\nHSET\r\n$1\r\nk\r\n$1\r\nf\r\n$1\r\n1\r\n");
}

TEST(MetricsText, UsesThePrometheusExpositionFormat) {
  DurationHistogram durations;
  durations.Add(3 * kMillisecond, 2);
  durations.Add(20 * kSecond);
  MetricsText text;
  text.Gauge("peer_up", "1 if connected").Add("node=\"n2\"", 1);
  text.Histogram("sync_seconds", "Syncs").Add("", durations);
  EXPECT_TRUE(absl::StartsWith(text.text(),
                               "# HELP wringer_peer_up 1 if connected\n"
                               "# TYPE wringer_peer_up gauge\n"
                               "wringer_peer_up{node=\"n2\"} 1\n"))
      << text.text();
  for (const Slice line :
       {"# TYPE wringer_sync_seconds histogram\n", "_bucket{le=\"0.0025\"} 0\n",
        "_bucket{le=\"0.005\"} 2\n", "_bucket{le=\"10\"} 2\n",
        "_bucket{le=\"+Inf\"} 3\n", "_sum 20.006\n", "_count 3\n"}) {
    EXPECT_TRUE(absl::StrContains(text.text(), line)) << line;
  }
}

TEST(DataDir, SecretsAreReadableOnlyByTheFileOwner) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/n2";
  std::filesystem::create_directories(path);
  std::ofstream(path + "/node.toml") << "left by an interrupted format";
  ASSERT_TRUE(DataDir::Format(path, SomeNode()).ok());
  using std::filesystem::perms;
  for (const std::string name : {"/node.toml", "/secret"}) {
    EXPECT_EQ(std::filesystem::status(path + name).permissions(),
              perms::owner_read | perms::owner_write)
        << name;
  }
}

TEST(DataDir, ReplicationModelIsPersistedAndCannotChange) {
  const Identity raft{.version = 3, .cluster = 5, .node = NodeId(2)};
  Identity quorum = raft;
  quorum.model = "quorum";
  quorum.has_served = true;
  for (const Identity& identity : {raft, quorum}) {
    EXPECT_EQ(*DecodeIdentity(EncodeIdentity(identity)), identity);
  }
  NodeFile file;
  EXPECT_TRUE(ReplicaOptionsOf(file, raft).ok());
  const absl::Status refused = ReplicaOptionsOf(file, quorum).status();
  EXPECT_TRUE(absl::StrContains(refused.message(), "model \"quorum\""))
      << refused;
}

TEST(ReplicaOptions, LeaderlessModelEnablesTheJournalAndFailureDetector) {
  NodeFile file;
  file.replication.model = settings::ReplicationModel::kQuorum;
  file.members = "n1=a:1 n2=a:2 n3=a:3";
  file.replication.quorum.versions =
      replication::VersionScheme::kLastWriterWins;
  file.storage.memory.checkpoint_every = 2 * kMiB;  // used with every engine
  const Identity identity{.cluster = 5, .node = NodeId(2), .model = "quorum"};
  const auto options = ReplicaOptionsOf(file, identity);
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_TRUE(options->engine.journal);
  EXPECT_EQ(options->detector.members, options->replication.members);
  EXPECT_EQ(options->replication.quorum.versions,
            replication::VersionScheme::kLastWriterWins);
  // The file has the options of its own model only, and is read again.
  const std::string text = NodeFileText(file);
  EXPECT_FALSE(absl::StrContains(text, "[replication.raft]"));
  NodeFile again;
  ASSERT_TRUE(ReadNodeFile(text, "node.toml", &again).ok());
  EXPECT_EQ(again, file);
  file.replication.quorum.n = 4;
  EXPECT_TRUE(absl::StrContains(
      ReplicaOptionsOf(file, identity).status().message(), "only 3 nodes"));
}

TEST(ReplicaOptions, MemberListIsParsedAndValidated) {
  NodeFile file;
  file.members = "n1=127.0.0.1:7379 n2=127.0.0.1:7380";
  file.replication.raft.election = {600 * kMillisecond, 1200 * kMillisecond};
  const Identity identity{.cluster = 5, .node = NodeId(2)};
  const auto options = ReplicaOptionsOf(file, identity);
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->replication.members,
            (std::vector<NodeId>{NodeId(1), NodeId(2)}));
  EXPECT_EQ(options->replication.raft.election.high, 1200 * kMillisecond);
  EXPECT_TRUE(options->replication.bootstrap);
  // Otherwise a follower that needs a snapshot never catches up under load.
  EXPECT_GT(options->keep_log, options->checkpoint_bytes);

  EXPECT_FALSE(MembersOf(file, NodeId(3)).ok());
  for (const std::string bad : {"n2", "n2=", "2=a:1", "n0=a:1", "n2000=a:1"}) {
    file.members = bad;
    EXPECT_FALSE(MembersOf(file, NodeId(2)).ok()) << bad;
  }
}

// The language is that of scenarios: comments, tables, units, and all mistakes
// at once with their places.
TEST(NodeFile, ParsesTheSameTomlTablesAsScenarioFiles) {
  NodeFile file;
  const absl::Status read = ReadNodeFile(
      "[storage]\nengine = "
      "\"btree\"  # a comment\nbtree = { cache = \"1GiB\" }\n"
      "[replication.raft]\nheartbeat = \"20ms\"\n",
      "node.toml", &file);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_EQ(file.storage.btree.cache_bytes, kGiB);
  EXPECT_EQ(file.replication.raft.heartbeat, 20 * kMillisecond);
  const auto options =
      ReplicaOptionsOf(file, Identity{.cluster = 5, .node = NodeId(1)});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->engine.btree.cache_bytes, kGiB);
  EXPECT_EQ(DifferingSettings(file, NodeFile()),
            (std::vector<std::string>{"storage.engine", "storage.btree.cache",
                                      "replication.raft.heartbeat"}));
}

// After a downgrade, an older version reads the file, and rejects what it does
// not know. Version 0.3.0 knows these lines; do not add newer ones.
TEST(NodeFile, GeneratedFileHasOnlyChangedKeysAndThoseThatTheDataNeeds) {
  const auto lines_of = [](const NodeFile& file) {
    std::string lines;
    const std::string text = NodeFileText(file);
    for (const Slice line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
      if (line.front() != '#') lines += std::string(line) + " ";
    }
    return lines;
  };
  NodeFile file;
  EXPECT_EQ(lines_of(file),
            "split_at = \"\" [listen] [tls] [storage] engine = \"lsm\" "
            "[storage.memory] [storage.lsm] [wal] [replication] "
            "model = \"raft\" [replication.raft] witness = false [overload] ");
  file.command_timeout = 9 * kSecond;
  EXPECT_TRUE(absl::StrContains(lines_of(file), "command_timeout = \"9s\""));
}

TEST(NodeFile, ErrorsIncludeTheReasonAndLineNumber) {
  const std::pair<std::string, std::string> mistakes[] = {
      {"raft.heartbeat = \"1 hour\"", "unknown unit"},
      {"raft.election = \"10ms\"", "the heartbeat 50ms is not shorter"},
      {"quorum.versions = \"newest\"", "known: abd, keep, lww, merge"},
      {"quorum.hints = \"yes\"", "write true or false"},
      {"quorum.w = 4\nmodel = \"quorum\"", "w = 4 is more than n = 3"},
      {"quorum.scope = \"region\"\nmodel = \"quorum\"", "have no regions"},
      {"detector.kind = \"none\"", "need a failure detector"},
      {"model = \"single\"", "runs in the simulator only"},
      {"rafd.heartbeat = \"1s\"", "did you mean `raft`"}};
  for (const auto& [line, message] : mistakes) {
    NodeFile file;
    const absl::Status read =
        ReadNodeFile("[replication]\n" + line, "node.toml", &file);
    EXPECT_TRUE(absl::StrContains(read.message(), message)) << read;
    EXPECT_TRUE(absl::StrContains(read.message(), "node.toml:2:")) << read;
  }
}

}  // namespace
}  // namespace wringer::daemon
