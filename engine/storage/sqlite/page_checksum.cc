#include "engine/storage/sqlite/page_checksum.h"

#include <algorithm>
#include <bit>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::sqlite {
namespace {

// The first bytes of every database.
constexpr Slice kDatabaseMagic("SQLite format 3", 16);
// The CRC start value of earlier program versions, whose checksums did not
// include the path of the file.
constexpr FileSeed kLegacyFileSeed{0};
constexpr std::size_t kPageSizeOffset = 16;  // u16, big-endian; 1: 64 KiB

std::string ChecksumOf(FileSeed file, std::uint64_t offset, Slice page) {
  std::string checksum;
  Writer writer(&checksum);
  const Slice contents = page.substr(0, page.size() - kPageChecksumBytes);
  writer.U32(Crc32c(contents, file.value()));
  writer.U32(static_cast<std::uint32_t>(offset / page.size()));
  writer.Flush();
  return checksum;
}

constexpr Slice kJournalMark("jrnl", 4);

std::string JournalChecksumOf(Slice number, Slice page) {
  std::string checksum;
  Writer writer(&checksum);
  writer.U32(
      Crc32c(page.substr(0, page.size() - kPageChecksumBytes), Crc32c(number)));
  writer.Flush();
  return absl::StrCat(checksum, kJournalMark);
}

}  // namespace

FileSeed SeedOf(Slice path) { return FileSeed(Crc32c(path)); }

std::size_t PageBytesOf(Slice bytes) {
  if (bytes.size() < kMinPageBytes) return 0;
  const auto high = static_cast<std::uint8_t>(bytes[kPageSizeOffset]);
  const auto low = static_cast<std::uint8_t>(bytes[kPageSizeOffset + 1]);
  const std::size_t size = std::size_t{high} << 8 | low;
  if (size == 1) return 65536;
  return size >= kMinPageBytes && std::has_single_bit(size) ? size : 0;
}

bool HasDatabaseMagic(Slice bytes) {
  const std::size_t n = std::min(bytes.size(), kDatabaseMagic.size());
  return bytes.substr(0, n) == kDatabaseMagic.substr(0, n);
}

bool IsPage(std::uint64_t offset, Slice bytes) {
  if (bytes.size() < kMinPageBytes || !std::has_single_bit(bytes.size())) {
    return false;
  }
  return offset > 0 || PageBytesOf(bytes) == bytes.size();
}

void SetPageChecksum(FileSeed file, std::uint64_t offset, std::string* page) {
  const std::string checksum = ChecksumOf(file, offset, *page);
  page->replace(page->size() - kPageChecksumBytes, kPageChecksumBytes,
                checksum);
}

absl::Status CheckPage(FileSeed file, std::uint64_t offset, Slice bytes) {
  if (!IsPage(offset, bytes)) return absl::OkStatus();
  const Slice checksum = bytes.substr(bytes.size() - kPageChecksumBytes);
  if (checksum == ChecksumOf(file, offset, bytes) ||
      checksum == ChecksumOf(kLegacyFileSeed, offset, bytes)) {
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat("the page at ", offset, " has a wrong checksum"));
}

// In a rollback journal, headers begin at sector boundaries, and a record is a
// 4-byte number, the page, and a 4-byte checksum. So only pages and checksums
// begin at offset % 8 == 4, and the size tells them apart.
bool IsPageOfJournal(std::uint64_t offset, std::size_t bytes) {
  return offset % 8 == 4 && bytes >= kMinPageBytes &&
         std::has_single_bit(bytes);
}

void SetJournalPageChecksum(Slice number, std::string* page) {
  page->replace(page->size() - kPageChecksumBytes, kPageChecksumBytes,
                JournalChecksumOf(number, *page));
}

absl::Status CheckJournalPage(Slice number, Slice page) {
  if (!absl::EndsWith(page, kJournalMark) ||
      absl::EndsWith(page, JournalChecksumOf(number, page))) {
    return absl::OkStatus();
  }
  return absl::DataLossError(
      "a page in the rollback journal has a wrong checksum");
}

absl::Status CheckPages(FileSeed file, std::uint64_t offset, Slice pages,
                        std::size_t page_bytes,
                        const std::set<std::uint64_t>& free) {
  for (; !pages.empty(); offset += page_bytes) {
    const Slice page = pages.substr(0, page_bytes);
    pages.remove_prefix(page.size());
    if (page.size() < page_bytes) {
      return absl::DataLossError(
          absl::StrCat("the page at ", offset, " is cut off"));
    }
    const bool unwritten =
        offset > 0 && page.find_first_not_of('\0') == Slice::npos;
    if (!unwritten && !free.contains(offset))
      WR_RETURN_IF_ERROR(CheckPage(file, offset, page));
  }
  return absl::OkStatus();
}

}  // namespace wringer::storage::sqlite
