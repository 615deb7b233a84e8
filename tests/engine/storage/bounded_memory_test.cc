// Engines hold a bounded part of their data in memory, in everything that a
// replica does with them: executing entries, boot, the check of the digest, and
// a snapshot that one engine sends and another one installs.
//
// The files are real ones, and this program measures its own heap, so it does
// not depend on the statistics of the engines.
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <memory>
#include <new>
#include <string>

#include "engine/replica/audit/state_audit.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/snapshot_stream.h"
#include "engine/replica/state/stored_value.h"
#include "engine/storage/factory.h"
#include "tests/engine/posix/temporary_folder.h"
#include "tests/engine/storage/posix_files.h"
#include "tests/engine/test_node.h"

namespace {

std::size_t live_bytes = 0;
std::size_t peak_bytes = 0;

void* Count(void* memory) {
  if (memory == nullptr) std::abort();
  live_bytes += malloc_usable_size(memory);
  peak_bytes = std::max(peak_bytes, live_bytes);
  return memory;
}

void Free(void* memory) {
  live_bytes -= malloc_usable_size(memory);
  std::free(memory);
}

}  // namespace

void* operator new(std::size_t n) { return Count(std::malloc(n)); }
void* operator new(std::size_t n, const std::nothrow_t&) noexcept {
  return Count(std::malloc(n));
}
void* operator new(std::size_t n, std::align_val_t alignment) {
  const auto a = static_cast<std::size_t>(alignment);
  return Count(std::aligned_alloc(a, (n + a - 1) / a * a));
}
void operator delete(void* memory) noexcept { Free(memory); }
void operator delete(void* memory, std::size_t) noexcept { Free(memory); }
void operator delete(void* memory, std::align_val_t) noexcept { Free(memory); }
void operator delete(void* memory, std::size_t, std::align_val_t) noexcept {
  Free(memory);
}

namespace wringer::replica {
namespace {

constexpr std::uint64_t kKeys = 10'000;
constexpr std::size_t kValueBytes = 1000;
constexpr std::size_t kDataBytes = kKeys * kValueBytes;
// Memtable and cache together: a twentieth of the data.
constexpr std::size_t kCacheBytes = kDataBytes / 40;
constexpr std::size_t kMaxBytes = kDataBytes / 4;
constexpr LogPosition kLast{Term{1}, LogIndex{kKeys}};

class BoundedMemory : public ::testing::TestWithParam<const char*> {
 protected:
  ~BoundedMemory() override { node_.Kill(); }

  std::unique_ptr<storage::StorageEngine> NewEngine(const std::string& name,
                                                    const char* folder) {
    storage::EngineOptions options;
    options.engine = name;
    options.directory = folder;
    options.journal = false;  // as in a replica with a log
    options.checkpoint_bytes = kCacheBytes;
    options.lsm.memtable_bytes = kCacheBytes;
    options.lsm.cache_bytes = kCacheBytes;
    options.lsm.table_bytes = kCacheBytes;
    options.lsm.level_bytes = 4 * kCacheBytes;
    options.lsm.read_ahead_bytes = 32 << 10;
    options.lsm.open_tables = 4;
    options.btree.cache_bytes = 2 * kCacheBytes;
    return storage::NewStorageEngine(options, node_.env()).value();
  }

  // The greatest number of bytes that `body` had allocated at one time.
  std::size_t PeakOf(const std::function<void()>& body) {
    const std::size_t before = live_bytes;
    peak_bytes = live_bytes;
    bool done = false;
    node_.Run([&] {
      body();
      done = true;
    });
    EXPECT_TRUE(done);
    return peak_bytes - before;
  }

  const TemporaryFolder directory_;
  const std::unique_ptr<env::FileSystem> files_ =
      fakes::NewPosixFiles(directory_.path());
  fakes::TestNode node_{files_.get()};
};

// What the applier does for `kKeys` entries.
void Fill(storage::StorageEngine& engine) {
  AppliedCursor cursor;
  storage::WriteBatch batch;
  std::string key;
  for (std::uint64_t i = 1; i <= kKeys; ++i) {
    batch.Clear();
    MakeDataKey(std::to_string(i * 7919 % kKeys), &key);
    std::string* const stored = batch.PutAt(key);
    EncodeStored({.tag = OpId{i},
                  .position = {Term{1}, LogIndex{i}},
                  .value = std::string(kValueBytes, 'v')},
                 stored);
    cursor.digest->Add(key, *stored);
    cursor.applied = {Term{1}, LogIndex{i}};
    EncodeCursor(cursor, batch.PutAt(kCursorKey));
    ASSERT_TRUE(
        engine.Consume(&batch, SequenceNumber{i}, storage::Durability::kMemory)
            .ok());
    if (engine.HasWork()) {
      ASSERT_TRUE(engine.Work().ok());
    }
  }
  ASSERT_TRUE(engine.Checkpoint().ok());
}

void Audit(storage::StorageEngine& engine) {
  std::uint64_t keys = 0;
  EXPECT_TRUE(AuditState(&engine, /*has_log=*/true, [&](Slice, Slice) {
                ++keys;
              }).ok());
  EXPECT_EQ(keys, kKeys);
}

// As the parts of a snapshot travel from one replica to another.
void SendSnapshot(storage::StorageEngine& from, storage::StorageEngine& to) {
  const auto view = from.NewReadView();
  const auto records = from.NewIterator(view.get());
  records->SeekToFirst();
  SnapshotWriter writer;
  SnapshotReader reader(kLast, 1 << 20);
  const auto contents = to.Replace();
  storage::WriteBatch run;
  std::string part;
  while (!writer.ended()) {
    part.clear();
    ASSERT_TRUE(writer.Append(records.get(), 64 << 10, &part).ok());
    run.Clear();
    ASSERT_TRUE(reader.Read(part, &run).ok());
    if (!run.empty()) {
      ASSERT_TRUE(contents->Add(run).ok());
    }
  }
  ASSERT_TRUE(reader.Finish().ok());
  ASSERT_TRUE(contents->Commit(SequenceNumber{kKeys}).ok());
}

TEST_P(BoundedMemory, EnginePeakMemoryIsAFractionOfTheDataSize) {
  const std::string name = GetParam();
  const std::string other = name == "lsm" ? "btree" : "lsm";
  auto engine = NewEngine(name, "/from");
  EXPECT_LT(PeakOf([&] {
              ASSERT_TRUE(engine->Open().ok());
              Fill(*engine);
            }),
            kMaxBytes);
  engine = NewEngine(name, "/from");
  EXPECT_LT(PeakOf([&] { ASSERT_TRUE(engine->Open().ok()); }), kMaxBytes);
  EXPECT_EQ(engine->last_sequence(), SequenceNumber{kKeys});
  EXPECT_LT(PeakOf([&] { Audit(*engine); }), kMaxBytes);

  const auto receiver = NewEngine(other, "/to");
  EXPECT_LT(PeakOf([&] {
              ASSERT_TRUE(receiver->Open().ok());
              SendSnapshot(*engine, *receiver);
            }),
            kMaxBytes);
  PeakOf([&] { Audit(*receiver); });
}

INSTANTIATE_TEST_SUITE_P(Engines, BoundedMemory,
                         ::testing::Values("lsm", "btree"),
                         [](const auto& engine) {
                           return std::string(engine.param);
                         });

}  // namespace
}  // namespace wringer::replica
