// A storage engine's journal: a WAL (engine/wal) with one record per
// WriteBatch.
//
//   Journal journal(keep, options, directory, env);
//   journal.Open(base, replay, &report);       // boot: batches after `base`
//   journal.Append(batch, seq, durability);    // then apply the batch
//   journal.DropBefore(end);                   // once a checkpoint covers it
//
// With a replicated log an engine keeps no journal (EngineOptions::journal is
// false): then Append writes nothing, and only checkpoints make data durable.
// The engine calls the same functions in both cases.
//
// After an error whose outcome is unknown the journal is latched: it refuses
// every later write, and so does the engine, until it is opened again.
#ifndef WR_ENGINE_STORAGE_JOURNAL_H_
#define WR_ENGINE_STORAGE_JOURNAL_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/containers/flat_queue.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"
#include "engine/wal/wal.h"

namespace wringer::storage {

class Journal final : private wal::WalListener {
 public:
  // The engine's newest durable checkpoint. Replay starts after it.
  struct BaseCheckpoint {
    // Counts how often the whole contents were replaced. Records of an earlier
    // generation are not replayed.
    std::uint64_t generation = 0;
    SequenceNumber sequence{};
    // The id of the journal when the checkpoint was made; 0: no journal.
    wal::WalId wal_id{};
  };
  // Called in order for every batch after the base, with the size of its
  // record in bytes. May yield.
  using ReplayFn = absl::FunctionRef<void(WriteBatch* batch, SequenceNumber seq,
                                          std::size_t bytes)>;

  // If `keep` is false, the journal writes nothing. `directory` is created if
  // absent.
  Journal(bool keep, const wal::WalOptions& options, std::string directory,
          env::Env* env);

  // Call once, before everything else. Returns kDataLoss if a durable batch
  // after `base` cannot be read. May yield.
  absl::Status Open(const BaseCheckpoint& base, ReplayFn replay,
                    RecoveryReport* report);

  // Writes the batch and waits until it has the given `durability`. On an error
  // the batch must not be applied: kResourceExhausted (nothing was written),
  // kUnavailable (the outcome is unknown; now latched), kFailedPrecondition
  // (latched before). May yield unless `durability` is kMemory.
  absl::Status Append(const WriteBatch& batch, SequenceNumber seq,
                      Durability durability);
  // Call after the whole contents were replaced durably. Later batches follow
  // `seq` in the next generation. Does not yield.
  void StartGeneration(SequenceNumber seq);

  // Refuses every later write, because the state of the engine's files is
  // unknown.
  void Latch(const absl::Status& why);
  // OK, or the error that refuses writes while the journal is latched.
  absl::Status latched_error() const;

  // The position after the last appended batch. A checkpoint that includes this
  // batch covers all records before this position.
  Lsn end() const { return end_; }
  // Removes segments that end at or before `covered`. If the disk was full, the
  // next Append removes them. Does not yield.
  void DropBefore(Lsn covered);
  // True if a checkpoint is due although fewer than `checkpoint_bytes` of data
  // were written, because small records were padded to whole sectors.
  bool NeedsEarlyCheckpoint(std::uint64_t checkpoint_bytes) const;

  // The last batch that is synced in the journal. It starts at the sequence
  // number given to Open or StartGeneration; later checkpoints do not raise it.
  SequenceNumber synced_sequence() const { return synced_sequence_; }
  std::uint64_t generation() const { return generation_; }
  wal::WalId id() const;
  wal::WalStats stats() const;

 private:
  class Replayer;

  void OnDurable(Lsn end) override;
  void OnWritten(Lsn end) override;
  void OnWalError(const absl::Status& status) override;

  absl::Status Await(Lsn end, bool durable);
  absl::Status CurrentError() const;
  void AdvanceSynced();

  const wal::WalOptions options_;
  env::Env* const env_;
  std::unique_ptr<wal::Wal> wal_;  // null: no journal is kept
  env::WaitQueue progress_waiters_;
  absl::Status latched_error_;

  std::uint64_t generation_ = 0;
  SequenceNumber last_sequence_;
  Lsn end_;
  Lsn covered_lsn_;  // the highest argument of DropBefore
  std::uint64_t bytes_written_at_drop_ = 0;
  // Batches whose records may not be synced yet, oldest first.
  struct UnsyncedBatch {
    Lsn end;
    SequenceNumber seq;
  };
  FlatQueue<UnsyncedBatch> unsynced_;
  SequenceNumber synced_sequence_;
};

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_JOURNAL_H_
