#include "engine/replica/state/snapshot_stream.h"

#include "absl/strings/match.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/session/session_table.h"

namespace wringer::replica {
namespace {

constexpr std::size_t kCrcBytes = 4;

// Returns a copy of the encoded AppliedCursor whose digest is that of no data.
std::string CursorWithoutData(Slice stored) {
  AppliedCursor cursor;
  std::string out(stored);
  if (!DecodeCursor(stored, &cursor)) return out;  // the receiver refuses it
  if (cursor.digest.has_value()) cursor.digest = StateDigest();
  out.clear();
  EncodeCursor(cursor, &out);
  return out;
}

absl::Status Malformed(const char* what) {
  return absl::DataLossError(std::string("snapshot stream: ") + what);
}

}  // namespace

absl::Status SnapshotWriter::Append(storage::Iterator* records,
                                    std::size_t wanted, std::string* out) {
  const std::size_t before = out->size();
  Writer writer(out);
  const auto more = [&] {
    // All keys after kConfigKey are user data or state for changing user data.
    return records->Valid() && (!without_data_ || records->key() <= kConfigKey);
  };
  for (; more() && out->size() < wanted; records->Next()) {
    const bool session =
        absl::StartsWith(records->key(), session::kRecordPrefix);
    if (session && WR_MUTANT(kSnapshotWithoutSessions)) continue;
    // A witness executes no commands, so it could never complete an index.
    if (without_data_ && IsIndexKey(records->key())) continue;
    writer.Bytes(records->key());
    if (without_data_ && records->key() == kCursorKey) {
      writer.Bytes(CursorWithoutData(records->value()));
    } else {
      writer.Bytes(records->value());
    }
    writer.Flush();
    ++record_count_;
  }
  WR_RETURN_IF_ERROR(records->status());
  if (!more()) {
    writer.Bytes(Slice());
    writer.Varint(record_count_);
    writer.Flush();
    ended_ = true;
  }
  crc_ = Crc32c(Slice(*out).substr(before), crc_);
  if (ended_) writer.U32(crc_);
  return absl::OkStatus();
}

absl::Status SnapshotReader::Read(Slice piece, storage::WriteBatch* run) {
  unparsed_bytes_.append(piece.data(), piece.size());
  std::size_t used = 0;
  while (!at_end_) {
    Reader in(Slice(unparsed_bytes_).substr(used));
    const Slice key = in.Bytes();
    if (!in.ok()) break;  // the rest is in the next piece
    if (key.empty()) {
      at_end_ = true;
      break;
    }
    const Slice value = in.Bytes();
    if (!in.ok()) break;
    WR_RETURN_IF_ERROR(OnRecord(key, value));
    run->Put(key, value);
    used = unparsed_bytes_.size() - in.remaining();
  }
  crc_ = Crc32c(Slice(unparsed_bytes_).substr(0, used), crc_);
  unparsed_bytes_.erase(0, used);
  if (unparsed_bytes_.size() > max_record_bytes_)
    return Malformed("a record is too long");
  return absl::OkStatus();
}

absl::Status SnapshotReader::OnRecord(Slice key, Slice value) {
  if (key <= Slice(last_key_)) return Malformed("records out of order");
  last_key_.assign(key.data(), key.size());
  ++record_count_;
  if (key == kCursorKey && !DecodeCursor(value, &cursor_)) {
    return Malformed("the cursor cannot be read");
  }
  if (IsDataKey(key)) digest_.Add(key, value);
  return absl::OkStatus();
}

absl::Status SnapshotReader::Finish() const {
  if (!at_end_ || unparsed_bytes_.size() < kCrcBytes)
    return Malformed("it is too short");
  const Slice end =
      Slice(unparsed_bytes_).substr(0, unparsed_bytes_.size() - kCrcBytes);
  Reader crc(Slice(unparsed_bytes_).substr(end.size()));
  if (crc.U32() != Crc32c(end, crc_)) return Malformed("wrong checksum");
  Reader in(end);
  in.Bytes();
  if (in.Varint() != record_count_ || !in.done()) {
    return Malformed("wrong number of records");
  }
  if (cursor_.applied != position_)
    return Malformed("the log position differs");
  if (cursor_.digest.has_value() && *cursor_.digest != digest_) {
    return Malformed("the digest differs");
  }
  return absl::OkStatus();
}

}  // namespace wringer::replica
