// Manifests and the parts of tables of the LSM engine on hostile bytes. The
// first byte chooses the decoder.
#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/check.h"
#include "engine/storage/lsm/block.h"
#include "engine/storage/lsm/filter.h"
#include "engine/storage/lsm/key_ranges.h"
#include "engine/storage/lsm/manifest.h"
#include "engine/storage/lsm/table_format.h"

namespace {

using namespace wringer;                // NOLINT: a fuzz target is one file
using namespace wringer::storage::lsm;  // NOLINT

void ReadBlock(Slice bytes) {
  BlockCursor cursor;
  cursor.Reset(bytes);
  for (cursor.SeekToFirst(); cursor.valid(); cursor.Next()) {
  }
  const Slice key = bytes.substr(0, 3);
  cursor.Seek(key);
  KeyLookupResult found;
  Slice value;
  FindInBlock(bytes, key, &found, &value);
}

void ReadIndex(Slice bytes) {
  BlockIndex index;
  if (!index.Decode(bytes, 1000) || index.size() == 0) return;
  WR_CHECK(index.Find(bytes) < index.size());
  BlockIndex again;
  WR_CHECK(again.Decode(index.Encode(), 1000));
}

void ReadManifest(Slice bytes) {
  const auto contents = ParseManifest(bytes);
  WR_CHECK(contents.ok() || absl::IsDataLoss(contents.status()));
  Edit edit;
  if (!DecodeEdit(bytes, &edit)) return;
  Edit again;
  WR_CHECK(DecodeEdit(EncodeEdit(edit), &again));
  WR_CHECK(again.added_tables == edit.added_tables &&
           again.removed_tables == edit.removed_tables);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  if (size == 0) return 0;
  const Slice bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  std::string buffer;
  Zstd zstd;
  KeyRanges ranges;
  switch (data[0] % 6) {
    case 0:
      ReadBlock(bytes);
      break;
    case 1:
      ReadIndex(bytes);
      break;
    case 2:
      ReadManifest(bytes);
      break;
    case 3:
      static_cast<void>(DecodeSection(1, 0, bytes, &zstd, &buffer).ok());
      break;
    case 4:
      if (ranges.Decode(bytes))
        WR_CHECK(!ranges.Contains("") || !bytes.empty());
      break;
    default:
      static_cast<void>(DecodeFooter(bytes));
      static_cast<void>(MayContain(bytes, 0x123456789abcdef));
  }
  return 0;
}
