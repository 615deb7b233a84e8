// A file or directory as the node sees it now, and its persist units: the
// changes that are not durable yet, of which a crash keeps some.
//
// Every change gets numbers from one sequence per disk, in program order:
// - A write of n sectors takes n numbers (D: data). They are stored as one
//   record until a crash splits it. An atomic write takes one number.
// - A size change takes one number (Z).
// - Adding a name (E), removing a name (R) and renaming (E and R, atomically)
//   take one number each.
//
// File units are kept as an undo log: the page table holds the only copy of the
// newest bytes, and a unit stores only the bytes that it replaced. An append
// replaces nothing, so a WAL write copies its bytes once and a sync just clears
// the records.
#ifndef WR_SIM_WORLD_DISK_INODE_H_
#define WR_SIM_WORLD_DISK_INODE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/strong_int.h"
#include "engine/base/types.h"
#include "sim/world/disk/disk_fault.h"
#include "sim/world/disk/page_table.h"

namespace wringer::sim {

// Identifies a file or directory, also after a rename. Never reused on one
// disk. 0: none.
using InodeId = StrongInt<struct InodeIdTag, std::uint32_t>;
// The number of a unit in the disk's program order. Numbers start at 1.
using UnitSeq = std::uint64_t;

enum class UnitState : std::uint8_t {
  kCached,  // in the page cache only
  kDevice,  // in the device's write cache: survives an OS crash
  kLost,    // its write-back failed; never reaches the media
};

// The persist units of one write, or one change of the size.
struct FileUnit {
  enum class Kind : std::uint8_t { kWrite, kExtend, kTruncate };

  UnitSeq seq = 0;           // its first sequence number
  std::uint64_t offset = 0;  // write: first byte; size change: the new size
  std::uint64_t length = 0;  // write: bytes; size change: the old size
  Nanos at = 0;  // time of the call; if kDevice: arrival at the device
  Kind kind = Kind::kWrite;
  UnitState state = UnitState::kCached;
  bool atomic = false;  // write: survives a crash as a whole or not at all
  // write: some byte was beyond the size at that time.
  bool extends_file = false;
  bool direct = false;        // write: it bypassed the page cache
  bool journaled = false;     // kExtend: it has entered the journal
  bool sync_ignored = false;  // covered by a sync that the device ignored
  // The old bytes from `offset` on, for an undo. If the unit covers more bytes,
  // the undo sets the rest to zero.
  std::string old_bytes;

  bool is_write() const { return kind == Kind::kWrite; }
  std::uint64_t end() const { return offset + length; }  // of a write
  // REQUIRES: a write.
  bool Overlaps(std::uint64_t low, std::uint64_t high) const {
    return offset < high && end() > low;
  }
};

// A change of metadata other than a size: a name is added (E) or removed (R), a
// rename (E and R at once), an exchange of two names, or new attributes.
struct NameUnit {
  enum class Kind : std::uint8_t {
    kAdd,
    kRemove,
    kRename,
    kExchange,
    kAttributes,
  };

  UnitSeq seq = 0;
  Kind kind = Kind::kAdd;
  bool at_device = false;  // acknowledged by a device that lies about flushes
  bool sync_ignored = false;  // covered by a sync that the device ignored
  // Rename across directories without a journal: which directories were synced.
  bool from_synced = false;
  bool to_synced = false;
  InodeId inode;
  InodeId directory;  // rename: the destination directory
  std::string name;   // rename: the new name; kAttributes: the values
  InodeId from_directory;
  std::string from_name;
  InodeId exchanged;  // kExchange: inode that gets `from_name`; else 0
};

// One page of one file in the page cache.
struct PageState {
  UnitSeq write_seq = 0;         // last write; dirty if above Inode::clean_seq
  std::uint32_t cache_slot = 0;  // slot in the page cache; 0: not resident
};

// Bytes of the media that are wrong, or cannot be read, until rewritten.
struct MediaCorruption {
  enum class Kind : std::uint8_t {
    kUnreadable,
    kWrong,      // flipped bits, or a sticky misdirected read
    kStale,      // a lost write: the old bytes
    kMisplaced,  // the bytes of a misdirected write
  };
  IoFaultId fault;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  Kind kind = Kind::kWrong;
  // For kStale: reads now return the old bytes, because the page cache no
  // longer has the new bytes. For kUnreadable: the latest read has failed.
  bool visible_to_reads = false;
  // For kWrong and kMisplaced: the wrong bytes that no write has replaced.
  std::uint64_t wrong_low = 0;
  std::uint64_t wrong_high = 0;

  bool Overlaps(std::uint64_t low, std::uint64_t high) const {
    return offset < high && offset + length > low;
  }
};

// A cached page that contains the bytes of another page. The bytes on the media
// are correct.
struct Misread {
  IoFaultId fault;
  std::uint64_t page = 0;
  std::string bytes;
};

// Pages that were requested from the device and have not arrived yet.
struct PendingPageRead {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
  Nanos arrives_at = 0;
};

using DirectoryEntries = StringMap<InodeId>;

struct Inode {
  InodeId id;
  bool is_directory = false;
  std::string path;  // its last name, for faults and reports
  // Owner, mode, times and so on. The disk does not interpret this string.
  std::string attributes;
  std::string durable_attributes;

  // ---- contents: newest bytes, and the undo log of unsynced changes ----
  PageTable bytes;
  std::uint64_t durable_size = 0;
  std::vector<FileUnit> units;   // in program order
  std::uint32_t lost_units = 0;  // number of kLost units
  std::uint32_t size_units = 0;  // number of size changes
  bool in_dirty_list = false;    // in the disk's list of inodes with units

  // ---- page cache ----
  std::vector<PageState> pages;
  UnitSeq clean_seq = 0;  // writes up to here are written back
  // Writes up to this number have been written back, or are being written back.
  UnitSeq submitted_seq = 0;
  std::uint32_t dirty_pages = 0;

  std::vector<PendingPageRead> pending_reads;

  // ---- write-back errors (errseq, Linux 4.13) ----
  std::uint64_t error_seq = 0;  // counts failures
  bool error_seen = true;       // the last failure was reported to a caller
  IoFaultId error_fault;        // cause of the last one
  bool sticky_error = false;

  // ---- space ----
  std::uint64_t reserved_bytes = 0;  // bytes promised by Allocate
  std::uint64_t charged_pages = 0;

  // ---- reference counts; the inode is freed when all are 0 ----
  std::uint32_t link_count = 0;
  std::uint32_t durable_link_count = 0;
  std::uint32_t pending_name_units = 0;  // name units that mention it
  std::uint32_t open_count = 0;

  std::vector<MediaCorruption> corrupt_ranges;
  std::vector<Misread> misreads;

  // ---- directories ----
  std::uint64_t name_bytes = 0;  // see EntryBytes
  DirectoryEntries entries;
  DirectoryEntries durable_entries;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_INODE_H_
