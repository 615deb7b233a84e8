#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "sim/world/disk/sim_file_system.h"

namespace wringer::sim {

SimFile::SimFile(std::shared_ptr<DiskView> view, Inode* inode,
                 const env::OpenOptions& options)
    : view_(std::move(view)),
      inode_(inode),
      options_(options),
      // If the last error was not reported to any caller yet, this open file
      // reports it.
      reported_error_seq_(inode->error_seen ? inode->error_seq
                                            : inode->error_seq - 1) {
  disk().tree_.Open(*inode_);
}

SimFile::~SimFile() {
  if (disk().mount_number() != view_->mount_number) return;
  disk().ApplyCompletions();
  if (has_written_) disk().FlushIfRewritten(*inode_);
  disk().tree_.Close(*inode_);
}

absl::Status SimFile::Error(Slice call, Slice what) const {
  return absl::UnavailableError(
      absl::StrCat(call, " ", inode_->path, ": ", what));
}

absl::Status SimFile::CheckAligned(std::uint64_t offset,
                                   std::uint64_t n) const {
  const std::uint64_t sector = disk().options().device.logical_sector;
  if (offset % sector == 0 && n % sector == 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("direct I/O of ", n, " bytes at ", offset, " of ",
                   inode_->path, ": not aligned to ", sector));
}

absl::Status SimFile::BeginChange(Slice call) {
  WR_RETURN_IF_ERROR(view_->CheckValid(call));
  if (view_->admitted) return absl::OkStatus();
  if (options_.read_only) {
    return absl::InvalidArgumentError(
        absl::StrCat(call, " ", inode_->path, ": opened read-only"));
  }
  if (disk().read_only_) return Error(call, "read-only file system");
  WR_RETURN_IF_ERROR(view_->BlockIfHangInjected(DiskOp::kWrite, inode_->path));
  if (const IoFault* fault =
          disk().faults_.Check(DiskOp::kWrite, inode_->path)) {
    return Error(call,
                 absl::StrCat("I/O error (fault ", fault->id.value(), ")"));
  }
  return absl::OkStatus();
}

// ----------------------------------------------------------------- reading

absl::Status SimFile::ReadAt(std::uint64_t offset, std::size_t n,
                             std::string* out) {
  out->clear();
  WR_RETURN_IF_ERROR(view_->CheckValid("ReadAt"));
  if (options_.direct) WR_RETURN_IF_ERROR(CheckAligned(offset, n));
  ++disk().stats_.reads;
  WR_RETURN_IF_ERROR(view_->BlockIfHangInjected(DiskOp::kRead, inode_->path));
  if (const IoFault* fault =
          disk().faults_.Check(DiskOp::kRead, inode_->path)) {
    const absl::Status error = Error(
        "read", absl::StrCat("I/O error (fault ", fault->id.value(), ")"));
    return fault->reports_corruption ? absl::DataLossError(error.message())
                                     : error;
  }
  const std::uint64_t size = inode_->bytes.size();
  if (offset >= size || n == 0) {
    view_->ChargeCpu(0);
    return absl::OkStatus();
  }
  const std::uint64_t end = std::min<std::uint64_t>(size, offset + n);
  const std::uint64_t first = offset / kPageBytes;
  const std::uint64_t pages = (end - 1) / kPageBytes - first + 1;
  view_->ChargeCpu(pages);
  WR_RETURN_IF_ERROR(options_.direct ? ReadDirect(offset, end - offset)
                                     : LoadPages(first, pages));
  if (!inode_->corrupt_ranges.empty()) {
    WR_RETURN_IF_ERROR(disk().CheckMedia(*inode_, offset, end, false));
  }
  inode_->bytes.Read(offset, end - offset, out);
  if (!inode_->misreads.empty()) disk().ApplyMisreads(*inode_, offset, out);
  disk().stats_.bytes_read += out->size();
  return absl::OkStatus();
}

absl::Status SimFile::ReadDirect(std::uint64_t offset, std::uint64_t n) {
  // Write dirty pages first, so that direct reads see them.
  if (inode_->dirty_pages > 0) {
    WR_RETURN_IF_ERROR(view_->WaitUntil(disk().StartWriteBack(*inode_)));
  }
  // The device may have lost writes whose bytes are still in the page cache.
  if (inode_->lost_units > 0) disk().EvictRange(*inode_, offset, offset + n);
  const std::uint64_t first = offset / kPageBytes;
  const std::uint64_t last = (offset + n - 1) / kPageBytes;
  WR_RETURN_IF_ERROR(
      view_->WaitUntil(disk().StartRead(*inode_, first, last - first + 1)));
  WR_RETURN_IF_ERROR(disk().OnPagesRead(*inode_, first, last + 1, last + 1));
  return disk().CheckMedia(*inode_, offset, offset + n, true);
}

absl::Status SimFile::LoadPages(std::uint64_t first, std::uint64_t count) {
  const std::uint64_t end = first + count;
  std::uint64_t missing = first;
  while (missing < end && inode_->pages[missing].cache_slot != 0) {
    disk().cache_.Touch(*inode_, missing);
    ++missing;
  }
  if (missing < end) return ReadFromDevice(missing, end);
  if (!inode_->pending_reads.empty()) {
    WR_RETURN_IF_ERROR(AwaitPendingReads(first, end));
  }
  StartReadAhead(read_ahead_.OnTouch(first, count));
  return absl::OkStatus();
}

absl::Status SimFile::ReadFromDevice(std::uint64_t missing, std::uint64_t end) {
  const PageRange window = read_ahead_.OnMiss(missing, end - missing);
  const std::uint64_t pages = PagesFor(inode_->bytes.size());
  const std::uint64_t stop =
      std::clamp(window.first + window.count, end, std::max(end, pages));
  disk().stats_.pages_read_ahead += stop - end;
  const Nanos done = disk().StartRead(*inode_, missing, stop - missing);
  WR_RETURN_IF_ERROR(view_->WaitUntil(done));
  WR_RETURN_IF_ERROR(disk().OnPagesRead(*inode_, missing, stop, end));
  WR_RETURN_IF_ERROR(
      disk().CheckMedia(*inode_, missing * kPageBytes, end * kPageBytes, true));
  for (std::uint64_t page = missing; page < stop; ++page) {
    if (page >= inode_->pages.size()) break;
    if (inode_->pages[page].cache_slot != 0) continue;
    // Errors on pages that were only read ahead are ignored: the pages stay
    // absent.
    const std::uint64_t low = page * kPageBytes;
    if (page >= end && disk().HasCorruption(*inode_, low, low + kPageBytes)) {
      continue;
    }
    page < end ? disk().cache_.Touch(*inode_, page)
               : disk().cache_.Prefetch(*inode_, page);
  }
  return absl::OkStatus();
}

void SimFile::StartReadAhead(PageRange range) {
  const std::uint64_t end =
      std::min(range.first + range.count, PagesFor(inode_->bytes.size()));
  std::uint64_t first = range.first;
  while (first < end && inode_->pages[first].cache_slot != 0) ++first;
  if (first >= end) return;
  disk().stats_.pages_read_ahead += end - first;
  const Nanos done = disk().StartRead(*inode_, first, end - first);
  inode_->pending_reads.push_back({first, end, done});
  disk().OnPagesRead(*inode_, first, end, /*wanted=*/first).IgnoreError();
  for (std::uint64_t page = first; page < end; ++page) {
    const std::uint64_t low = page * kPageBytes;
    if (disk().HasCorruption(*inode_, low, low + kPageBytes)) continue;
    disk().cache_.Prefetch(*inode_, page);
  }
}

absl::Status SimFile::AwaitPendingReads(std::uint64_t first,
                                        std::uint64_t end) {
  const Nanos now = disk().now();
  std::erase_if(inode_->pending_reads, [now](const PendingPageRead& a) {
    return a.arrives_at <= now;
  });
  Nanos at = now;
  for (const PendingPageRead& a : inode_->pending_reads) {
    if (a.first < end && a.end > first) at = std::max(at, a.arrives_at);
  }
  return view_->WaitUntil(at);
}

// ----------------------------------------------------------------- writing

Slice SimFile::FitToSpace(std::uint64_t offset, Slice bytes) const {
  const std::uint64_t pages = PagesFor(offset + bytes.size());
  const std::uint64_t first = offset / kPageBytes;
  const std::uint64_t have = inode_->charged_pages;
  const std::uint64_t written = disk().options().profile.copies_on_write
                                    ? PagesFor(inode_->bytes.size())
                                    : 0;
  const std::uint64_t copied =
      std::min(pages, written) - std::min(first, written);
  const std::uint64_t free = disk().FreePages();
  if (copied + std::max(pages, have) <= have + free) return bytes;
  const std::uint64_t fits =
      (copied > free ? first + free : have + free - copied) * kPageBytes;
  return bytes.substr(0, fits > offset ? fits - offset : 0);
}

absl::Status SimFile::LoadPartlyWrittenPages(std::uint64_t offset,
                                             std::uint64_t end) {
  const std::uint64_t size = inode_->bytes.size();
  const std::uint64_t first = offset / kPageBytes;
  const std::uint64_t last = (end - 1) / kPageBytes;
  const auto partial = [&](std::uint64_t page) {
    const std::uint64_t low = page * kPageBytes;
    const std::uint64_t high = std::min(low + kPageBytes, size);
    return low < size && (offset > low || end < high) &&
           inode_->pages[page].cache_slot == 0;
  };
  if (partial(first)) WR_RETURN_IF_ERROR(ReadFromDevice(first, first + 1));
  if (last != first && partial(last)) {
    WR_RETURN_IF_ERROR(ReadFromDevice(last, last + 1));
  }
  return absl::OkStatus();
}

absl::Status SimFile::WriteAtomically(std::uint64_t offset, Slice bytes) {
  const DeviceOptions& device = disk().options().device;
  const std::size_t n = bytes.size();
  if (!options_.direct || n < device.logical_sector ||
      n > device.atomic_write_max || !std::has_single_bit(n) ||
      offset % n != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "atomic write of ", n, " bytes at ", offset, " of ", inode_->path,
        ": it needs direct I/O, and an aligned power of two up to ",
        device.atomic_write_max));
  }
  return Write(offset, bytes, /*direct=*/true, /*atomic=*/true);
}

absl::Status SimFile::Write(std::uint64_t offset, Slice bytes, bool direct,
                            bool atomic) {
  WR_RETURN_IF_ERROR(BeginChange("write"));
  if (options_.direct) WR_RETURN_IF_ERROR(CheckAligned(offset, bytes.size()));
  ++disk().stats_.writes;
  Slice fits = view_->admitted ? bytes : FitToSpace(offset, bytes);
  if (atomic && fits.size() < bytes.size()) fits = Slice();
  if (!fits.empty()) {
    const std::uint64_t end = offset + fits.size();
    view_->ChargeCpu(PagesFor(fits.size()));
    if (!options_.direct && !view_->admitted && offset < inode_->bytes.size()) {
      WR_RETURN_IF_ERROR(LoadPartlyWrittenPages(offset, end));
    }
    direct ? disk().Write(*inode_, offset, fits, direct, atomic)
           : disk().WriteBuffered(*inode_, offset, fits);
    disk().stats_.bytes_written += fits.size();
    if (disk().on_write_) disk().on_write_(inode_->path, fits);
    has_written_ = true;
    if (options_.direct) WR_RETURN_IF_ERROR(WriteDirect(offset, end));
    if (options_.data_sync) {
      WR_RETURN_IF_ERROR(SyncRange(offset, end, false));
    } else if (!options_.direct) {
      WR_RETURN_IF_ERROR(view_->WaitUntil(disk().Throttle(*inode_)));
    }
  }
  if (fits.size() == bytes.size()) return absl::OkStatus();
  ++disk().stats_.no_space_errors;
  return absl::ResourceExhaustedError(
      absl::StrCat("write ", inode_->path, ": no space left on device after ",
                   fits.size(), " of ", bytes.size(), " bytes"));
}

absl::Status SimFile::WriteDirect(std::uint64_t offset, std::uint64_t end) {
  const std::uint64_t failures = inode_->error_seq;
  WR_RETURN_IF_ERROR(
      view_->WaitUntil(disk().StartDirectWrite(*inode_, offset, end)));
  disk().EvictRange(*inode_, offset, end);
  if (inode_->error_seq == failures) return absl::OkStatus();
  return TakeError();
}

absl::Status SimFile::Truncate(std::uint64_t size) {
  WR_RETURN_IF_ERROR(BeginChange("truncate"));
  view_->ChargeCpu(0);
  WR_RETURN_IF_ERROR(view_->WaitUntil(disk().device_.stalled_until()));
  disk().SetSize(*inode_, size);
  if (size < inode_->reserved_bytes) {
    inode_->reserved_bytes = size;
    disk().tree_.UpdateSpaceUsage(*inode_);
  }
  return absl::OkStatus();
}

std::uint64_t SimFile::CutToSpace(std::uint64_t offset,
                                  std::uint64_t size) const {
  const std::uint64_t end =
      (inode_->charged_pages + disk().FreePages()) * kPageBytes;
  const std::uint64_t room = std::min(size, end - std::min(end, offset));
  disk().stats_.no_space_errors += room > 0 && room < size;
  return room;
}

absl::Status SimFile::Allocate(std::uint64_t size) {
  WR_RETURN_IF_ERROR(BeginChange("allocate"));
  view_->ChargeCpu(0);
  if (PagesFor(size) > inode_->charged_pages + disk().FreePages()) {
    ++disk().stats_.no_space_errors;
    return absl::ResourceExhaustedError(
        absl::StrCat("allocate ", inode_->path, ": no space left on device"));
  }
  inode_->reserved_bytes = std::max(inode_->reserved_bytes, size);
  disk().tree_.UpdateSpaceUsage(*inode_);
  return absl::OkStatus();
}

// ----------------------------------------------------------------- syncing

absl::Status SimFile::TakeError() {
  const SyncReporting reporting = disk().options().sync_reporting;
  const bool told_another =
      reporting == SyncReporting::kFirstOnly && inode_->error_seen;
  if (reported_error_seq_ == inode_->error_seq) return absl::OkStatus();
  reported_error_seq_ = inode_->error_seq;
  inode_->error_seen = true;
  if (told_another) return absl::OkStatus();
  return Error("sync", absl::StrCat("I/O error, unsynced writes are unknown "
                                    "(fault ",
                                    inode_->error_fault.value(), ")"));
}

absl::Status SimFile::SyncRange(std::uint64_t low, std::uint64_t high,
                                bool full, UnitSeq upto) {
  const bool late = disk().options().sync_reporting == SyncReporting::kLate;
  const absl::Status earlier = late ? TakeError() : absl::OkStatus();
  WR_RETURN_IF_ERROR(
      view_->WaitUntil(disk().StartSync(*inode_, low, high, full, upto)));
  return late ? earlier : TakeError();
}

absl::Status SimFile::SyncFile(bool full) {
  WR_RETURN_IF_ERROR(view_->CheckValid(full ? "Sync" : "DataSync"));
  if (disk().read_only_) return Error("sync", "read-only file system");
  WR_RETURN_IF_ERROR(view_->BlockIfHangInjected(DiskOp::kSync, inode_->path));
  view_->ChargeCpu(0);
  return SyncRange(0, SimDisk::kWholeFile, full);
}

absl::Status SimFile::SyncUpTo(UnitSeq upto, bool full, std::uint64_t low,
                               std::uint64_t high) {
  WR_RETURN_IF_ERROR(view_->CheckValid("Sync"));
  return SyncRange(low, high, full, upto);
}

bool SimFile::SyncExceedsRange(UnitSeq upto, std::uint64_t low,
                               std::uint64_t high) const {
  const bool whole =
      inode_->size_units > 0 && disk().options().profile.last_page_before_size;
  for (const FileUnit& unit : inode_->units) {
    if (unit.seq > upto || !unit.is_write()) continue;
    const bool inside = unit.offset >= low && unit.end() <= high;
    if (!inside && (whole || unit.Overlaps(low, high))) return true;
  }
  return false;
}

void SimFile::SetAttributes(std::string attributes) {
  if (!view_->IsValid() || attributes == inode_->attributes) return;
  const UnitSeq seq = disk().TakeSeq(1);
  if (disk().tree_.SetAttributes(*inode_, std::move(attributes), seq)) {
    disk().OnNameChanged();
  }
}

void SimFile::NoteClosed() {
  if (view_->IsValid()) disk().FlushIfRewritten(*inode_);
}

std::uint64_t SimFile::Size() const {
  return disk().mount_number() == view_->mount_number ? inode_->bytes.size()
                                                      : 0;
}

void SimFile::Advise(env::Advice advice) {
  if (!view_->IsValid()) return;
  read_ahead_.Advise(advice);
  if (advice == env::Advice::kDontNeed) disk().cache_.DropClean(*inode_);
  if (advice == env::Advice::kWillNeed) {
    StartReadAhead({0, PagesFor(inode_->bytes.size())});
  }
}

}  // namespace wringer::sim
