// The memory engine: an ordered map, a journal, and a checkpoint of the map.
//
// Reads never touch the disk. A batch is first appended to the journal. It goes
// into the map only when it is as durable as requested, so a refused batch is
// never applied. A checkpoint writes the map of one point in time to a new file
// while writes go on. Recovery loads the newest checkpoint and replays the
// journal after it. This engine is the reference model for all other engines.
// Formats: checkpoint_file.h, journal_record.h, engine/wal/README.md.
//
// Invariants:
//   1. A checkpoint file gets its final name only when it is durable. Older
//      files, and the journal segments that it covers, are removed only when
//      that name is durable.
//   2. If there is a journal, a batch is appended to it before it enters the
//      map.
//   3. Open fails with kDataLoss if it cannot read the newest checkpoint, or a
//      later journal record that is known to have been synced (wal/recovery.h).
#ifndef WR_ENGINE_STORAGE_MEMORY_MEMORY_ENGINE_H_
#define WR_ENGINE_STORAGE_MEMORY_MEMORY_ENGINE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/storage/journal.h"
#include "engine/storage/memory/checkpoint_file.h"
#include "engine/storage/memory/table.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::memory {

class MemoryEngine : public StorageEngine {
 public:
  MemoryEngine(const EngineOptions& options, env::Env* env, LogBarrier barrier);

  absl::StatusOr<RecoveryReport> Open() override;
  absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                     Durability durability) override {
    WriteBatch copy = batch;
    return Consume(&copy, seq, durability);
  }
  absl::Status Consume(WriteBatch* batch, SequenceNumber seq,
                       Durability durability) override;
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 const ReadView* view) override;
  bool TryFindInMemory(Slice key, std::string* buffer,
                       std::optional<Slice>* value) override;
  absl::StatusOr<std::optional<Slice>> Find(Slice key,
                                            std::string* buffer) override;
  std::unique_ptr<ReadView> NewReadView() override;
  std::unique_ptr<Iterator> NewIterator(const ReadView* view) override;
  absl::Status Checkpoint() override;
  SequenceNumber durable_sequence() const override;
  SequenceNumber last_sequence() const override { return last_sequence_; }
  std::unique_ptr<Replacement> Replace() override;
  bool HasWork() const override;
  absl::Status Work() override;
  absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) override;
  EngineStats stats() const override;

 private:
  friend class MemoryReplacement;

  // A checkpoint being written.
  struct CheckpointInProgress {
    CheckpointHeader header;
    std::string temporary_path;
    std::unique_ptr<CheckpointWriter> writer;
    std::unique_ptr<ReadView> view;
    std::optional<Table::Cursor> cursor;
    // The checkpoint makes the journal before this LSN obsolete.
    Lsn covered_lsn;
  };

  absl::Status LoadCheckpoint();

  // Steps of a checkpoint. REQUIRES: checkpoint_mutex_ is held.
  absl::Status BeginCheckpoint();
  absl::StatusOr<std::unique_ptr<CheckpointWriter>> StartFile(
      const CheckpointHeader& header, const std::string& path);
  absl::Status ContinueCheckpoint(std::uint64_t budget);
  absl::Status WriteImage(const CheckpointHeader& header,
                          const std::string& path, const Table& table);
  absl::Status ReplaceContents(std::shared_ptr<Table> table,
                               SequenceNumber seq);
  absl::Status PublishCheckpoint(const CheckpointHeader& header,
                                 const std::string& temporary, Lsn covered_lsn);
  void AbandonCheckpoint();
  // Also removes the files whose removal has failed before.
  void RemoveFile(std::string path);

  bool TraceEnabled() const {
    return env_->trace->enabled(env::Component::kStorage);
  }
  void Trace(Slice word, Slice detail) const {
    env_->trace->Log(env::Component::kStorage, word, detail);
  }
  std::string PathOf(const std::string& name) const {
    return options_.directory + "/" + name;
  }

  const EngineOptions options_;
  env::Env* const env_;
  const LogBarrier log_barrier_;
  // Shared with read views and iterators. A replacement swaps in a new table.
  std::shared_ptr<Table> table_ = std::make_shared<Table>();
  SequenceNumber last_sequence_;
  Journal journal_;

  env::Mutex checkpoint_mutex_;
  std::unique_ptr<CheckpointInProgress> running_checkpoint_;
  CheckpointHeader checkpoint_;  // the newest durable one; number 0: none
  std::vector<std::string> failed_removals_;
  std::uint64_t next_file_number_ = 1;
  std::uint64_t bytes_since_checkpoint_ = 0;

  std::unique_ptr<CheckpointScrub> scrub_;  // null: Verify begins a new pass
  std::uint64_t checkpoints_ = 0;
  std::uint64_t checkpoint_bytes_written_ = 0;
  std::uint64_t checkpoint_syncs_ = 0;
};

}  // namespace wringer::storage::memory

#endif  // WR_ENGINE_STORAGE_MEMORY_MEMORY_ENGINE_H_
