// The tables of storage, WAL and replication, which scenarios and real nodes
// share.
#include "engine/design/design.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "engine/design/check_design.h"
#include "engine/settings/binder.h"
#include "engine/settings/dump.h"
#include "engine/settings/names.h"
#include "engine/settings/parse_toml.h"
#include "engine/storage/names.h"

namespace wringer::settings {
namespace {

template <typename T>
T ReadBack(const Table& table, const T& value) {
  DocValue document;
  DiagnosticLog log;
  EXPECT_FALSE(ParseToml(Dump(table, &value), 0, &document));
  T read;
  Bind(table, document, &read, &log);
  EXPECT_FALSE(log.has_errors());
  return read;
}

TEST(Design, SettingsRoundTripThroughAFile) {
  StorageSpec storage;
  storage.engine = "btree";
  storage.scrub = 3 * kMiB;
  storage.btree.cache_bytes = kGiB;
  storage.lsm.compaction = storage::lsm::Compaction::kTiered;
  storage.sqlite.journal_mode = storage::sqlite::JournalMode::kPersist;
  EXPECT_EQ(ReadBack(StorageOptionTable(), storage), storage);

  ReplicationSpec replication;
  replication.model = ReplicationModel::kQuorum;
  replication.raft.election = {kSecond, 2 * kSecond};
  replication.quorum.request_timeout = 7 * kMillisecond;
  replication.primary_backup.primary = NodeId(3);
  replication.detector.kind = failure_detector::DetectorKind::kPhi;
  EXPECT_EQ(ReadBack(ReplicationOptionTable(), replication), replication);
}

TEST(Design, StorageSettingsMapToEngineOptions) {
  StorageSpec storage;
  storage.engine = "lsm";
  storage.memory.checkpoint_every = 5 * kMiB;
  storage.lsm.bloom_bits = 7;
  wal::WalOptions wal;
  wal.delay = kMillisecond;
  const storage::EngineOptions options = EngineOptionsOf(storage, wal);
  EXPECT_EQ(options.engine, "lsm");
  EXPECT_EQ(options.checkpoint_bytes, 5 * kMiB);
  EXPECT_EQ(options.lsm.bloom_bits, 7u);
  EXPECT_EQ(options.wal.delay, kMillisecond);
}

TEST(Design, EveryStorageEngineCanBeSelected) {
  const EnumNames& choices = StorageEngineChoices();
  for (const storage::EngineName& engine : storage::kEngineNames) {
    EXPECT_TRUE(choices.Find(engine.name)) << engine.name;
  }
  EXPECT_FALSE(choices.Find("lms"));
}

TEST(Names, EnumAndNodeNamesRoundTrip) {
  EXPECT_EQ(NameOf(wal::SyncPolicy::kGroup), "group");
  EXPECT_EQ(FindName<wal::SyncPolicy>("group"), wal::SyncPolicy::kGroup);
  EXPECT_FALSE(FindName<wal::SyncPolicy>("gruop"));
  // Known, but not built.
  EXPECT_TRUE(NamesOf<ReplicationModel>().Find("multi_leader"));
  EXPECT_FALSE(FindName<ReplicationModel>("multi_leader"));
  EXPECT_EQ(ParseNodeName("n12"), NodeId(12));
  for (const Slice bad : {"n0", "n01", "12", "n", "x3", "n1000000"}) {
    EXPECT_EQ(ParseNodeName(bad), kNoNode) << bad;
  }
}

// What the checks of `check` say.
template <typename Check>
std::set<std::string> Said(const Check& check) {
  const DocValue document;
  DiagnosticLog log;
  DiagnosticsByPath diagnostics(&document, &log);
  check(&diagnostics);
  std::set<std::string> messages;
  for (const DiagnosticLog::Entry& one : log.entries()) {
    messages.insert(one.message);
  }
  return messages;
}

TEST(CheckDesign, RaftHeartbeatAndLeaseMustFitTheElectionTimeout) {
  replication::RaftOptions raft;
  const auto check = [&raft](DiagnosticsByPath* diagnostics) {
    CheckRaft(raft, diagnostics);
  };
  EXPECT_TRUE(Said(check).empty());
  raft.heartbeat = raft.election.low;
  EXPECT_EQ(Said(check).size(), 1u);
  raft.lease = 2 * raft.election.low;
  EXPECT_EQ(Said(check).size(), 2u);
}

TEST(CheckDesign, QuorumSizesCannotExceedTheNodeCount) {
  replication::QuorumOptions quorum;
  std::size_t nodes = 3;
  const auto check = [&](DiagnosticsByPath* diagnostics) {
    CheckQuorum(quorum, nodes, diagnostics);
  };
  EXPECT_TRUE(Said(check).empty());
  nodes = 2;
  EXPECT_EQ(*Said(check).begin(), "n = 3, but the cluster has only 2 nodes");
  nodes = 3;
  quorum.w = quorum.r = 4;
  EXPECT_EQ(Said(check), (std::set<std::string>{"w = 4 is more than n = 3",
                                                "r = 4 is more than n = 3"}));
}

}  // namespace
}  // namespace wringer::settings
