// The bytes of a replica snapshot.
//
// The stream holds every record of the engine, ascending: the applied cursor
// first, then the other system records (keyspace.h) and the user data. So it
// carries the whole replicated state, which replaces the state of the receiver
// completely.
//
//   record: bytes key · bytes value        (engine/base/coding.h)
//   end:    bytes "" · varint records · u32 CRC-32C of everything before it
//
// Both sides process the stream in pieces: neither holds more of it than one
// part and one record.
#ifndef WR_ENGINE_REPLICA_STATE_SNAPSHOT_STREAM_H_
#define WR_ENGINE_REPLICA_STATE_SNAPSHOT_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replica/state/stored_value.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"

namespace wringer::replica {

// Produces the stream from an iterator over a read view.
class SnapshotWriter {
 public:
  // `without_data`: leaves out indexes, and all keys after kConfigKey
  // (keyspace.h), such as sessions and user data. This is for a witness.
  explicit SnapshotWriter(bool without_data = false)
      : without_data_(without_data) {}

  // Appends records to `*out` until `*out` has at least `wanted` bytes or the
  // stream has ended. May yield.
  absl::Status Append(storage::Iterator* records, std::size_t wanted,
                      std::string* out);
  bool ended() const { return ended_; }

 private:
  bool without_data_;
  std::uint64_t record_count_ = 0;
  std::uint32_t crc_ = 0;
  bool ended_ = false;
};

// Reads the stream in pieces of any size. Every error is kDataLoss; after one,
// no data from the stream may be used.
class SnapshotReader {
 public:
  // `at` is the log position that the snapshot must have. A record that needs
  // more than `record_bytes` is treated as corruption.
  SnapshotReader(LogPosition at, std::size_t record_bytes)
      : position_(at), max_record_bytes_(record_bytes) {}

  // Adds the records that `piece` completes to `*run`.
  absl::Status Read(Slice piece, storage::WriteBatch* run);
  // Call after the last piece: checks the end, the checksum, and that the user
  // data has the digest that is stored with the cursor, if there is one.
  absl::Status Finish() const;

 private:
  absl::Status OnRecord(Slice key, Slice value);

  const LogPosition position_;
  const std::size_t max_record_bytes_;
  std::string unparsed_bytes_;  // an incomplete record, or the end marker
  std::string last_key_;        // key of the last record read
  std::uint64_t record_count_ = 0;
  std::uint32_t crc_ = 0;  // CRC of all bytes before `unparsed_bytes_`
  bool at_end_ = false;    // `unparsed_bytes_` begins with the end marker
  AppliedCursor cursor_;
  StateDigest digest_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_SNAPSHOT_STREAM_H_
