#include "engine/storage/sqlite/free_pages.h"

#include <string>

#include "engine/base/status_macros.h"
#include "engine/storage/sqlite/log_frame.h"
#include "engine/storage/sqlite/page_checksum.h"

namespace wringer::storage::sqlite {
namespace {

constexpr std::size_t kFreelistTrunkOffset = 32;
constexpr std::size_t kFreelistCountOffset = 36;

}  // namespace

absl::StatusOr<std::set<std::uint64_t>> ReadFreePages(DeviceFile* file,
                                                      std::size_t page_bytes) {
  std::set<std::uint64_t> free;
  if (page_bytes < kMinPageBytes) return free;  // the header is corrupt
  std::string page;
  WR_RETURN_IF_ERROR(file->ReadAt(0, page_bytes, &page));
  if (page.size() < page_bytes) return free;
  std::uint32_t next = LoadBigEndian32(page, kFreelistTrunkOffset);
  std::uint32_t left = LoadBigEndian32(page, kFreelistCountOffset);
  // `left` bounds the loop, because a corrupt list may contain a cycle.
  while (next != 0 && left > 0) {
    --left;
    WR_RETURN_IF_ERROR(
        file->ReadAt(std::uint64_t{next - 1} * page_bytes, page_bytes, &page));
    if (page.size() < page_bytes) return free;
    next = LoadBigEndian32(page, 0);
    const std::uint32_t leaves = LoadBigEndian32(page, 4);
    for (std::size_t i = 0; i < leaves && 8 + 4 * (i + 1) <= page_bytes; ++i) {
      const std::uint32_t leaf = LoadBigEndian32(page, 8 + 4 * i);
      if (leaf > 0) free.insert(std::uint64_t{leaf - 1} * page_bytes);
    }
  }
  return free;
}

}  // namespace wringer::storage::sqlite
