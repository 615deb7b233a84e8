// A checksum at the end of every page of a SQLite database.
//
// SQLite leaves the last 8 bytes of each page to our file layer (vfs.h):
//   u32 CRC-32C of (path of the file, rest of the page)
//   u32 page number, counted from 0
// They are written with the page and checked whenever it is read. So a page
// that the disk returns from the wrong location is detected as corruption, even
// if it is the same page of another replica on the node. Checksums that earlier
// versions of this program wrote lack the path, and are still accepted.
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
inline constexpr std::size_t kMinPageBytes = 512;

// Hash of a database's path; the initial value of its page checksums.
using FileSeed = StrongInt<struct FileSeedTag, std::uint32_t>;
FileSeed SeedOf(Slice path);

// Whether `bytes` can be the beginning of a database.
bool HasDatabaseMagic(Slice bytes);
// True if `bytes` are a whole page. False for parts of the first page, which
// SQLite reads before it knows the page size.
bool IsPage(std::uint64_t offset, Slice bytes);
// REQUIRES: IsPage(offset, *page)
void SetPageChecksum(FileSeed file, std::uint64_t offset, std::string* page);
// kDataLoss if `bytes` are a page whose checksum or number is wrong.
absl::Status CheckPage(FileSeed file, std::uint64_t offset, Slice bytes);

// A rollback journal saves the old pages, so that a transaction can be undone.
// Each of its records holds a page number (4 bytes), the page, and a checksum
// of every 200th byte of the page (4 bytes). That checksum misses most
// corruption. SQLite would copy a corrupt page into the database, where the
// page would get a valid checksum. So pages in a journal end with their own
// checksum:
//   u32 CRC-32C of (the record's page number, the rest of the page)
//   the four bytes "jrnl"
// Corruption to the header of a journal, or to SQLite's checksum in a record,
// is not detected: SQLite treats it as the end of the journal.
//
// True if `bytes` bytes at `offset` of a journal are the page of a record.
bool IsPageOfJournal(std::uint64_t offset, std::size_t bytes);
void SetJournalPageChecksum(Slice number, std::string* page);
// kDataLoss if the checksum is wrong. A page without a checksum is accepted,
// because earlier versions wrote none.
absl::Status CheckJournalPage(Slice number, Slice page);

// Returns the page size from the database header in `bytes`, or 0 if invalid.
std::size_t PageBytesOf(Slice bytes);
// Checks the checksums of `pages`, which were read at `offset`. Skips the pages
// whose offsets are in `free`. Accepts all-zero pages (except the first page),
// because SQLite does not write free pages.
absl::Status CheckPages(FileSeed file, std::uint64_t offset, Slice pages,
                        std::size_t page_bytes,
                        const std::set<std::uint64_t>& free);

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_PAGE_CHECKSUM_H_
