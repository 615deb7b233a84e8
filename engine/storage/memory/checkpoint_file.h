// A checkpoint of the memory engine: the whole map in one file. An incomplete
// file is refused.
//
//   header  u64 magic, u32 format version, u64 number, u64 generation,
//           u64 sequence, u64 WAL id, u32 CRC-32C of the fields before
//   block   u32 payload bytes (> 0), u32 CRC-32C of (u64 number, u64 file
//           offset, payload), payload: (bytes key, bytes value)*
//   footer  u32 0, u64 keys, u64 blocks, u32 CRC-32C of (u64 number, u64 file
//           offset, keys, blocks), u64 magic; then the file ends
// Integers are little-endian. Keys ascend over the whole file. `number` is the
// number in the file's name. The checksums include it, so a block from another
// checkpoint is detected.
#ifndef WR_ENGINE_STORAGE_MEMORY_CHECKPOINT_FILE_H_
#define WR_ENGINE_STORAGE_MEMORY_CHECKPOINT_FILE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/file_system.h"
#include "engine/storage/device_file.h"
#include "engine/wal/log_format.h"

namespace wringer::storage::memory {

struct CheckpointHeader {
  std::uint64_t number = 0;      // file number; higher for a newer file
  std::uint64_t generation = 0;  // see journal_record.h
  SequenceNumber sequence{};
  wal::WalId wal{};  // id of the journal's WAL; 0: none
  bool operator==(const CheckpointHeader&) const = default;
};

// Example: "checkpoint-00000007". Parsing accepts only names that
// CheckpointFileName makes.
std::string CheckpointFileName(std::uint64_t number);
std::optional<std::uint64_t> ParseCheckpointFileName(Slice name);

// Writes one checkpoint, a block at a time.
class CheckpointWriter {
 public:
  // REQUIRES: `file` is empty. May yield.
  static absl::StatusOr<std::unique_ptr<CheckpointWriter>> Start(
      std::unique_ptr<env::File> file, const CheckpointHeader& header);
  // REQUIRES: keys ascend. May yield.
  absl::Status Add(Slice key, Slice value);
  // Writes the last block and the footer, and syncs. May yield.
  absl::Status Finish();
  std::uint64_t bytes() const { return offset_ + block_.size(); }

 private:
  CheckpointWriter() = default;
  absl::Status FlushBlock();
  absl::Status Write(Slice bytes);

  std::unique_ptr<env::File> file_;
  std::uint64_t number_ = 0;
  std::uint64_t offset_ = 0;
  std::uint64_t key_count_ = 0;
  std::uint64_t block_count_ = 0;
  std::string block_;
};

// Parses a whole checkpoint and calls `put` for every key. Returns kDataLoss,
// with the byte offset, if anything is wrong; `put` may already have been
// called. Does no I/O.
absl::StatusOr<CheckpointHeader> ParseCheckpoint(
    Slice bytes, std::uint64_t number,
    absl::FunctionRef<void(Slice key, Slice value)> put);

// Reads and parses `path`. If the file seems corrupt, reads it a second time,
// and may then call `put` again for the same keys. May yield.
absl::StatusOr<CheckpointHeader> ReadCheckpoint(
    env::FileSystem* files, Slice path, std::uint64_t number,
    absl::FunctionRef<void(Slice key, Slice value)> put);

// Checks the checksums of one checkpoint, in steps.
class CheckpointScrub {
 public:
  CheckpointScrub(std::unique_ptr<DeviceFile> file, std::uint64_t number)
      : file_(std::move(file)), number_(number) {}
  std::uint64_t number() const { return number_; }
  // Checks further blocks until `*read`, to which it adds the bytes read,
  // reaches `budget`. Returns true at the end of the file, and kDataLoss for
  // corruption. May yield.
  absl::StatusOr<bool> Step(std::uint64_t budget, std::uint64_t* read);

 private:
  // The result is valid until the next call. A short result means end of file.
  absl::StatusOr<Slice> Read(std::uint64_t offset, std::uint64_t bytes,
                             std::uint64_t* read);

  const std::unique_ptr<DeviceFile> file_;
  const std::uint64_t number_;
  std::uint64_t offset_ = 0;
  std::string bytes_;
};

}  // namespace wringer::storage::memory

#endif  // WR_ENGINE_STORAGE_MEMORY_CHECKPOINT_FILE_H_
