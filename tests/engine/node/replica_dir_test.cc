// A power loss at every step of a deletion, with every other part of what was
// not synced: the replica is whole, or it is deleted.
#include "engine/node/replica_dir.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "engine/wal/segment.h"
#include "tests/engine/fake_disk.h"

namespace wringer::node {
namespace {

using fakes::FakeDisk;

const std::vector<std::string> kFiles = {"/g2/data/a", "/g2/log/meta",
                                         "/g2/log/wal/1"};

replica::ReplicaOptions Options() {
  replica::ReplicaOptions options;
  options.replication.bootstrap = true;
  options.log.directory = "/g2/log";
  options.engine.directory = "/g2/data";
  return options;
}

void Store(FakeDisk* disk, const std::string& path) {
  const std::string folder = path.substr(0, path.rfind('/'));
  ASSERT_TRUE(wal::MakeDirectories(disk, folder).ok());
  auto file = disk->Open(path, {.create = true});
  ASSERT_TRUE(file.ok());
  ASSERT_TRUE((*file)->WriteAt(0, "x").ok());
  ASSERT_TRUE((*file)->Sync().ok());
  ASSERT_TRUE(disk->SyncDirectory(folder).ok());
}

std::unique_ptr<FakeDisk> DiskWithReplica() {
  auto disk = std::make_unique<FakeDisk>();
  for (const std::string& path : kFiles) Store(disk.get(), path);
  Store(disk.get(), "/g20/log/meta");  // of another group
  return disk;
}

ReplicaDir Found(FakeDisk* disk) {
  ReplicaDir folder(Options());
  EXPECT_TRUE(folder.Read(disk).ok());
  return folder;
}

bool Delete(FakeDisk* disk) {
  ReplicaDir folder(Options());
  return folder.Read(disk).ok() && folder.MarkDeleted(disk).ok() &&
         folder.RemoveGarbage(disk).ok();
}

TEST(ReplicaDir, ANewNodeHasNoReplica) {
  FakeDisk disk;
  const ReplicaDir folder = Found(&disk);
  EXPECT_FALSE(folder.exists());
  EXPECT_TRUE(folder.options().replication.bootstrap);
}

TEST(ReplicaDir, RecreatedReplicaGetsANewDirectory) {
  const auto disk = DiskWithReplica();
  EXPECT_TRUE(Found(disk.get()).exists());
  ASSERT_TRUE(Delete(disk.get()));
  for (const std::string& path : kFiles) {
    EXPECT_FALSE(disk->Stat(path).ok());
  }
  EXPECT_TRUE(disk->Stat("/g20/log/meta").ok());
  ReplicaDir next = Found(disk.get());
  EXPECT_FALSE(next.exists());
  EXPECT_FALSE(next.has_garbage());
  EXPECT_EQ(next.options().log.directory, "/g2.1/log");
  EXPECT_EQ(next.options().engine.directory, "/g2.1/data");
  // The node has promised something, so it is not new to the group.
  EXPECT_FALSE(next.options().replication.bootstrap);

  Store(disk.get(), "/g2.1/log/meta");
  EXPECT_TRUE(Found(disk.get()).exists());
  ASSERT_TRUE(Delete(disk.get()));
  EXPECT_EQ(Found(disk.get()).generation(), 2u);
}

TEST(ReplicaDir, ReplicaDeletionIsAtomicUnderPowerLoss) {
  const auto first = DiskWithReplica();
  const std::uint64_t before = first->mutations();
  const auto trial = first->Clone();
  ASSERT_TRUE(Delete(trial.get()));
  const std::uint64_t steps = trial->mutations() - before;
  ASSERT_GT(steps, 5u);
  std::size_t whole = 0;
  for (std::uint64_t step = 0; step <= steps; ++step) {
    for (const std::uint64_t kept : {0u, 1u, 2u, 3u}) {
      SCOPED_TRACE(step);
      const auto disk = first->Clone();
      disk->FreezeAt(before + step);
      Delete(disk.get());
      std::uint64_t unit = 0;
      disk->Crash([&] { return (kept >> (unit++ % 2) & 1) != 0; });
      ReplicaDir folder = Found(disk.get());
      if (folder.generation() == 0) {
        ++whole;
        for (const std::string& path : kFiles) {
          EXPECT_EQ(disk->Contents(path), "x");
        }
        continue;
      }
      EXPECT_FALSE(folder.exists());
      ASSERT_TRUE(folder.RemoveGarbage(disk.get()).ok());
      EXPECT_FALSE(disk->Stat("/g2").ok());
    }
  }
  EXPECT_GT(whole, 0u);
  EXPECT_LT(whole, 4 * steps);
}

}  // namespace
}  // namespace wringer::node
