#include "engine/storage/btree/format.h"

#include <bit>
#include <cstring>

#include "engine/base/coding.h"
#include "engine/base/crc32c.h"

namespace wringer::storage::btree {
namespace {

constexpr std::uint64_t kHeaderMagic = 0x3165657274627277;  // "wrbtree1"
constexpr std::uint32_t kHeaderVersion = 1;

}  // namespace

void EncodePointer(const NodePointer& pointer, char* out) {
  const std::uint64_t rest = pointer.entries << 24 |
                             std::uint64_t(pointer.level) << 19 |
                             std::uint64_t{pointer.page_count} << 1 |
                             std::uint64_t{pointer.has_overflow_values};
  std::memcpy(out, &pointer.page, 4);
  std::memcpy(out + 4, &pointer.crc, 4);
  std::memcpy(out + 8, &rest, 8);
}

NodePointer DecodePointer(const char* bytes) {
  NodePointer pointer;
  std::uint64_t rest = 0;
  std::memcpy(&pointer.page, bytes, 4);
  std::memcpy(&pointer.crc, bytes + 4, 4);
  std::memcpy(&rest, bytes + 8, 8);
  pointer.has_overflow_values = (rest & 1) != 0;
  pointer.page_count = std::uint32_t(rest >> 1) & kMaxNodePages;
  pointer.level = int(rest >> 19) & kMaxLevel;
  pointer.entries = rest >> 24;
  return pointer;
}

std::string EncodeFileHeader(const FileHeader& head) {
  std::string slot;
  Writer w(&slot);
  w.U64(kHeaderMagic);
  w.U32(kHeaderVersion);
  w.U32(head.page_bytes);
  w.U64(head.commit_number);
  w.U64(head.generation);
  w.U64(head.sequence.value());
  w.U64(head.journal_id);
  char root[kPointerBytes];
  EncodePointer(head.root, root);
  w.Raw({root, kPointerBytes});
  w.U64(head.live_bytes);
  w.U32(head.map_chunk_count);
  w.U32(head.map_directory_page);
  w.U32(head.map_directory_crc);
  w.Flush();
  w.U32(Crc32c(slot));
  w.Flush();
  slot.resize(kHeaderSlotBytes, '\0');
  return slot;
}

bool DecodeFileHeader(Slice slot, FileHeader* head) {
  Reader r(slot);
  const std::uint64_t magic = r.U64();
  const std::uint32_t version = r.U32();
  head->page_bytes = r.U32();
  head->commit_number = r.U64();
  head->generation = r.U64();
  head->sequence = SequenceNumber(r.U64());
  head->journal_id = r.U64();
  const Slice root = r.Raw(kPointerBytes);
  head->live_bytes = r.U64();
  head->map_chunk_count = r.U32();
  head->map_directory_page = r.U32();
  head->map_directory_crc = r.U32();
  const std::size_t bytes = slot.size() - r.remaining();
  const std::uint32_t crc = r.U32();
  if (!r.ok() || crc != Crc32c(slot.substr(0, bytes))) return false;
  head->root = DecodePointer(root.data());
  return magic == kHeaderMagic && version == kHeaderVersion &&
         std::has_single_bit(head->page_bytes) && head->page_bytes >= 1 << 10 &&
         head->page_bytes <= 1 << 16;
}

}  // namespace wringer::storage::btree
