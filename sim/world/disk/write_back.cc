// Starts requests to the simulated device: syncs, direct writes, write-back of
// cached pages, and commits of the file system's journal. A timer (the flusher)
// also starts the last two. Their effects are in completion.cc.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kJournalAddress = 0;
constexpr std::uint64_t kJournalBytes = 4096;

std::uint64_t AddressOf(const Inode& file, std::uint64_t offset) {
  return (std::uint64_t{file.id.value()} << 40) + offset;
}

// Percent of the page cache that may be dirty before write-back starts, and
// before a writer must wait for it (Linux's defaults).
constexpr std::uint64_t kDirtyBackgroundPercent = 10;
constexpr std::uint64_t kDirtyBlockingPercent = 20;

}  // namespace

// Measures the pages that a write-back of [low, high) has to write. Contiguous
// ranges (`runs`) are counted in program order; the count is exact for appends
// and an upper bound for other writes.
SimDisk::DirtyExtent SimDisk::CachedExtent(const Inode& file, std::uint64_t low,
                                           std::uint64_t high) const {
  DirtyExtent extent;
  std::uint64_t run_end = ~std::uint64_t{0};
  for (const FileUnit& unit : file.units) {
    if (!unit.is_write() || unit.state != UnitState::kCached) continue;
    if (unit.seq <= file.submitted_seq || !unit.Overlaps(low, high)) continue;
    const std::uint64_t first = unit.offset / kPageBytes;
    const std::uint64_t last = (unit.end() - 1) / kPageBytes + 1;
    if (extent.runs > 0 && (first == run_end || first + 1 == run_end)) {
      extent.bytes += last > run_end ? (last - run_end) * kPageBytes : 0;
    } else {
      if (extent.runs == 0) extent.first = first * kPageBytes;
      extent.bytes += (last - first) * kPageBytes;
      ++extent.runs;
    }
    run_end = last;
  }
  return extent;
}

Nanos SimDisk::SubmitData(const Inode& file, const DirtyExtent& extent,
                          Nanos at) {
  if (extent.runs == 0) return at;
  stats_.device_bytes_written += extent.bytes;
  return device_.Write(at, AddressOf(file, extent.first), extent.bytes,
                       extent.runs);
}

void SimDisk::Submit(InFlightRequest request) {
  WR_CHECK(request.done_at >= request.issued_at);
  in_flight_.push_back(request);
  NoteChange();
}

void SimDisk::DecideRequestOutcome(const Inode& file, DiskOp op, bool has_data,
                                   InFlightRequest* request) {
  if (options_.ignores_syncs)
    request->outcome = InFlightRequest::Outcome::kFlushIgnored;
  if (file.sticky_error) request->outcome = InFlightRequest::Outcome::kFails;
  if (faults_.empty()) return;
  if (const IoFault* fault = faults_.Check(op, file.path)) {
    request->outcome = InFlightRequest::Outcome::kFails;
    request->fault = fault->id;
    request->lose_ppm = fault->lose_ppm;
    request->journal_fails = op == DiskOp::kJournal;
    return;
  }
  const IoFault* journal = request->commits_journal
                               ? faults_.Check(DiskOp::kJournal, file.path)
                               : nullptr;
  if (journal != nullptr) {
    request->outcome = InFlightRequest::Outcome::kFails;
    request->fault = journal->id;
    request->journal_fails = true;
    return;
  }
  if (!has_data) return;
  if (const IoFault* fault = faults_.Check(DiskOp::kLoseWrite, file.path)) {
    request->lost_write_fault = fault->id;
  }
  if (const IoFault* fault = faults_.Check(DiskOp::kMisdirect, file.path)) {
    request->misdirect_fault = fault->id;
  }
}

// True if the unit makes the file longer and is not in the journal yet. With
// `delayed_size`, a new size enters the journal only after its data is written.
bool SimDisk::AwaitsJournal(const FileUnit& unit) const {
  return unit.kind == FileUnit::Kind::kExtend &&
         options_.profile.delayed_size && !unit.journaled;
}

bool SimDisk::JournalPending() const {
  if (!options_.profile.journal || read_only_) return false;
  if (!tree_.pending_units().empty()) return true;
  for (const InodeId id : dirty_inodes_) {
    const Inode* file = tree_.Find(id);
    if (file == nullptr || file->size_units == 0) continue;
    for (const FileUnit& unit : file->units) {
      if (!unit.is_write() && !AwaitsJournal(unit)) return true;
    }
  }
  return false;
}

bool SimDisk::HasPendingName(InodeId id) const {
  return std::ranges::any_of(tree_.pending_units(), [id](const NameUnit& unit) {
    return unit.inode == id || unit.exchanged == id || unit.directory == id ||
           unit.from_directory == id;
  });
}

bool SimDisk::WriteBackInFlight(InodeId file) const {
  return std::any_of(in_flight_.begin(), in_flight_.end(),
                     [file](const InFlightRequest& r) {
                       return r.inode == file && !r.flushes_device;
                     });
}

// The time when all running requests for this file will be complete.
Nanos SimDisk::WriteBackDoneAt(InodeId file, Nanos at) const {
  for (const InFlightRequest& request : in_flight_) {
    if (request.inode == file) at = std::max(at, request.done_at);
  }
  return at;
}

Nanos SimDisk::StartSync(Inode& file, std::uint64_t low, std::uint64_t high,
                         bool full, UnitSeq upto) {
  ApplyCompletions();
  // This sync also makes the new size durable, and its last page must be
  // durable first. So write the whole file, not only the range.
  if (file.size_units > 0 && options_.profile.last_page_before_size) {
    low = 0;
    high = kWholeFile;
  }
  InFlightRequest request;
  request.issued_at = now();
  request.upto = std::min(upto, last_change());
  request.inode = file.id;
  request.low = low;
  request.high = high;
  request.flushes_device = true;
  // A write changes the modification time, which is in the journal too.
  const bool has_changed = !file.units.empty() || HasPendingName(file.id);
  const bool writes_names =
      options_.profile.journal &&
      (file.size_units > 0 || (full && has_changed && JournalPending()));
  request.commits_journal = writes_names && !options_.profile.syncs_own_names;
  ++stats_.syncs;

  const DirtyExtent extent = CachedExtent(file, low, high);
  Nanos at = SubmitData(file, extent, request.issued_at);
  if (low == 0 && high == kWholeFile) file.submitted_seq = request.upto;
  at = WriteBackDoneAt(file.id, at);
  if (writes_names) {
    stats_.device_bytes_written += kJournalBytes;
    at =
        device_.Write(request.issued_at, kJournalAddress, kJournalBytes, 1, at);
  }
  request.done_at = device_.Flush(at);
  stats_.sync_time.Add(request.issued_at, request.done_at);
  DecideRequestOutcome(file, DiskOp::kSync, extent.runs > 0, &request);
  Submit(request);
  return request.done_at;
}

Nanos SimDisk::StartDirectorySync(Inode& directory, UnitSeq upto) {
  ApplyCompletions();
  InFlightRequest request;
  request.issued_at = now();
  request.upto = std::min(upto, last_change());
  request.flushes_device = true;
  request.commits_journal =
      options_.profile.journal && !options_.profile.syncs_own_names &&
      (options_.profile.directory_sync_commits || HasPendingName(directory.id));
  request.directory = directory.id;
  Nanos at = request.issued_at;
  if (!tree_.pending_units().empty()) {
    stats_.device_bytes_written += kJournalBytes;
    at = device_.Write(at, kJournalAddress, kJournalBytes, 1);
  }
  request.done_at = device_.Flush(at);
  DecideRequestOutcome(directory, DiskOp::kSync, false, &request);
  Submit(request);
  return request.done_at;
}

Nanos SimDisk::StartDirectWrite(Inode& file, std::uint64_t low,
                                std::uint64_t high) {
  InFlightRequest request;
  request.issued_at = now();
  request.upto = next_seq_ - 1;
  request.inode = file.id;
  request.low = low;
  request.high = high;
  const DirtyExtent extent{high - low, 1, low};
  request.done_at = SubmitData(file, extent, request.issued_at);
  DecideRequestOutcome(file, DiskOp::kWriteBack, true, &request);
  Submit(request);
  return request.done_at;
}

Nanos SimDisk::StartWriteBack(Inode& file) {
  ApplyCompletions();
  if (!options_.writes_in_background) return now();
  const DirtyExtent extent = CachedExtent(file, 0, kWholeFile);
  if (extent.runs == 0) return WriteBackDoneAt(file.id, now());
  InFlightRequest request;
  request.issued_at = now();
  request.upto = next_seq_ - 1;
  request.inode = file.id;
  request.high = kWholeFile;
  request.done_at = SubmitData(file, extent, request.issued_at);
  file.submitted_seq = request.upto;
  DecideRequestOutcome(file, DiskOp::kWriteBack, true, &request);
  Submit(request);
  return request.done_at;
}

Nanos SimDisk::Throttle(Inode& file) {
  if (!faults_.empty() && faults_.ForcesWriteBack(file.path))
    StartWriteBack(file);
  const std::uint64_t percent = cache_.capacity() / 100 + 1;
  if (dirty_pages_ <= kDirtyBackgroundPercent * percent) return now();
  Nanos done = now();
  if (!WriteBackInFlight(file.id)) StartWriteBack(file);
  if (dirty_pages_ <= kDirtyBlockingPercent * percent) return now();
  for (std::size_t i = 0; i < dirty_inodes_.size(); ++i) {
    Inode* other = tree_.Find(dirty_inodes_[i]);
    if (other != nullptr) done = std::max(done, StartWriteBack(*other));
  }
  return done;
}

Nanos SimDisk::StartCommit() {
  InFlightRequest request;
  request.issued_at = now();
  request.upto = next_seq_ - 1;
  request.flushes_device = true;
  request.commits_journal = true;
  stats_.device_bytes_written += kJournalBytes;
  const Nanos at =
      device_.Write(request.issued_at, kJournalAddress, kJournalBytes, 1);
  request.done_at = device_.Flush(at);
  DecideRequestOutcome(tree_.root(), DiskOp::kJournal, false, &request);
  Submit(request);
  return request.done_at;
}

Nanos SimDisk::StartRead(const Inode& file, std::uint64_t page,
                         std::uint64_t pages) {
  ++stats_.device_reads;
  stats_.device_bytes_read += pages * kPageBytes;
  const Nanos done = device_.Read(now(), AddressOf(file, page * kPageBytes),
                                  pages * kPageBytes);
  stats_.read_time.Add(now(), done);
  return done;
}

// ----------------------------------------------------------------- flusher

void SimDisk::OnFlusher() {
  flusher_armed_ = false;
  ++stats_.flusher_wakes;
  ApplyCompletions();
  Destage(now() - options_.profile.flusher_interval);
  tree_.MakeDurable([](NameUnit& unit) { return unit.at_device; });
  std::erase_if(dirty_inodes_, [this](InodeId id) {
    Inode* file = tree_.Find(id);
    if (file != nullptr && !file->units.empty()) return false;
    if (file != nullptr) file->in_dirty_list = false;
    return true;
  });
  std::sort(dirty_inodes_.begin(), dirty_inodes_.end());
  WriteBackExpiredFiles();
  if (JournalPending()) StartCommit();
  if (AnythingToFlush() && !flusher_armed_) ArmFlusher();
}

// Writes back files that were dirty for too long, or all dirty files if too
// many pages are dirty.
void SimDisk::WriteBackExpiredFiles() {
  const bool pressed =
      dirty_pages_ > kDirtyBackgroundPercent * (cache_.capacity() / 100 + 1);
  const Nanos expired = now() - options_.profile.dirty_expire_time;
  for (std::size_t i = 0; i < dirty_inodes_.size(); ++i) {
    Inode& file = *tree_.Find(dirty_inodes_[i]);
    const auto oldest = std::find_if(
        file.units.begin(), file.units.end(), [](const FileUnit& unit) {
          return unit.is_write() && unit.state == UnitState::kCached;
        });
    if (oldest == file.units.end()) continue;
    if (pressed || oldest->at <= expired) StartWriteBack(file);
  }
}

bool SimDisk::AnythingToFlush() const {
  if (!in_flight_.empty() || device_units_ > 0 || dirty_pages_ > 0) return true;
  return JournalPending();
}

}  // namespace wringer::sim
