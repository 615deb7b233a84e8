// A checksum at the end of every page of a SQLite database.
//
// SQLite leaves 8 bytes of each page to its VFS (SQLITE_FCNTL_RESERVE_BYTES):
//   CRC-32C of (path of the file, the bytes before it) (u32), number of the
//   page from 0 (u32)
// They are written with the page and checked whenever it is read. So a page
// that the disk takes from another place is damage, even if it is the same page
// of another replica on the node.
#ifndef WR_ENGINE_STORAGE_SQLITE_PAGE_CHECKSUM_H_
#define WR_ENGINE_STORAGE_SQLITE_PAGE_CHECKSUM_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/strong_int.h"

namespace wringer::storage::sqlite {

inline constexpr int kPageChecksumBytes = 8;
inline constexpr std::size_t kSmallestPage = 512;

// Stands for the path of a database in its checksums.
using FileSeed = StrongInt<struct FileSeedTag, std::uint32_t>;
FileSeed SeedOf(Slice path);

// Whether `bytes` can be the beginning of a database.
bool BeginsLikeADatabase(Slice bytes);
// False for parts of the first page, which SQLite reads before it knows the
// page size.
bool IsPage(std::uint64_t offset, Slice bytes);
// REQUIRES: IsPage(offset, *page)
void SealPage(FileSeed file, std::uint64_t offset, std::string* page);
// kDataLoss if `bytes` are a page whose checksum or number is wrong.
absl::Status CheckPage(FileSeed file, std::uint64_t offset, Slice bytes);

// A rollback journal holds records: the number of a page (4 bytes), the page,
// and a checksum of every 200th byte of it (4 bytes). So SQLite would copy most
// damage into the database, where it would get a valid checksum. Therefore
// pages in a journal end with a checksum of their own:
//   CRC-32C of (`number`, the bytes before the checksum) (u32), "jrnl"
// Damage to the header of a journal, or to SQLite's checksum in a record, is
// not detected: SQLite takes it for the end of the journal.
bool IsPageOfJournal(std::uint64_t offset, std::size_t bytes);
void SealJournalPage(Slice number, std::string* page);
// kDataLoss if the checksum is wrong. Earlier versions wrote none.
absl::Status CheckJournalPage(Slice number, Slice page);

// The page size of the database whose file begins with `bytes`; 0: none.
std::size_t PageBytesOf(Slice bytes);
// Checks whole pages of a file, as they lie at `offset`, except those at the
// offsets `free`. Pages of zeros are valid after the first one: SQLite does not
// write free pages.
absl::Status CheckPages(FileSeed file, std::uint64_t offset, Slice pages,
                        std::size_t page_bytes,
                        const std::set<std::uint64_t>& free);

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_PAGE_CHECKSUM_H_
