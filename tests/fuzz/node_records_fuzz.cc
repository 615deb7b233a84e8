// Records that a node stores, or receives in a snapshot, on hostile bytes: the
// first byte chooses a decoder, the rest is its input. The checksum of a
// snapshot is corrected first, because no fuzzer finds the right one.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/replica/state/snapshot_stream.h"
#include "engine/replica/state/stored_value.h"
#include "engine/session/session_table.h"
#include "tests/engine/fake_engine.h"

namespace wringer {
namespace {

void Snapshot(Slice bytes) {
  std::string stream(bytes.data(), bytes.size());
  Writer(&stream).U32(Crc32c(bytes));
  replica::SnapshotReader reader({Term{3}, LogIndex{7}}, 1 << 20);
  storage::WriteBatch run;
  // The first byte says where the input is split.
  const std::size_t cut = std::min<std::size_t>(
      stream.size(), static_cast<unsigned char>(stream[0]));
  absl::Status status = reader.Read(Slice(stream).substr(0, cut), &run);
  if (status.ok()) status = reader.Read(Slice(stream).substr(cut), &run);
  if (status.ok()) status = reader.Finish();
  WR_CHECK(status.ok() || absl::IsDataLoss(status));
}

void Stored(Slice bytes) {
  replica::StoredValue stored;
  if (!replica::DecodeStored(bytes, &stored)) return;
  std::string again;
  replica::EncodeStored(stored, &again);
  WR_CHECK(Slice(again) == bytes);
}

void Versioned(Slice bytes) {
  replication::VersionedValue versioned;
  if (!replica::DecodeVersioned(bytes, &versioned)) return;
  std::string again;
  replica::EncodeVersioned(versioned, &again);
  WR_CHECK(Slice(again) == bytes);
}

void Cursor(Slice bytes) {
  replica::AppliedCursor cursor;
  if (!replica::DecodeCursor(bytes, &cursor)) return;
  std::string again;
  replica::EncodeCursor(cursor, &again);
  WR_CHECK(Slice(again) == bytes);
}

// The session record of client 1, as if read from the storage engine.
void Session(Slice bytes) {
  fakes::FakeEngine::Image image;
  fakes::FakeEngine engine(&image);
  WR_CHECK(engine.Open().ok());
  std::string key(session::kRecordPrefix.data(), session::kRecordPrefix.size());
  key += std::string("\0\0\0\0\0\0\0\x01", 8);
  storage::WriteBatch batch;
  batch.Put(key, bytes);
  WR_CHECK(engine.Apply(batch, SequenceNumber{1}, storage::Durability::kMemory)
               .ok());
  session::SessionTable table({});
  const absl::Status loaded = table.Load(&engine);
  WR_CHECK(loaded.ok() || absl::IsDataLoss(loaded));
  if (loaded.ok()) table.Find(ClientId{1}, RequestSeq{1});
}

void DecodeRecord(unsigned which, Slice bytes) {
  switch (which % 5) {
    case 0:
      return Snapshot(bytes);
    case 1:
      return Stored(bytes);
    case 2:
      return Versioned(bytes);
    case 3:
      return Cursor(bytes);
    default:
      return Session(bytes);
  }
}

}  // namespace
}  // namespace wringer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  if (size == 0) return 0;
  wringer::DecodeRecord(
      data[0],
      wringer::Slice(reinterpret_cast<const char*>(data + 1), size - 1));
  return 0;
}
