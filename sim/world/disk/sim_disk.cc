#include "sim/world/disk/sim_disk.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {

absl::StatusOr<DiskOptions> MakeDiskOptions(Slice profile, Slice device) {
  DiskOptions options;
  WR_ASSIGN_OR_RETURN(options.profile, FindDiskProfile(profile));
  WR_ASSIGN_OR_RETURN(options.device, FindDevicePreset(device));
  return options;
}

SimDisk::SimDisk(const DiskOptions& options, std::unique_ptr<DiskHost> host)
    : options_(options),
      host_(std::move(host)),
      device_(options.device, options.seed, options.disk_id),
      cache_(&tree_,
             std::max<std::uint64_t>(16, options.cache_bytes / kPageBytes),
             &SimDisk::OnEvict, this),
      faults_(options.seed, options.disk_id) {
  const std::uint32_t tear = options.tear_bytes;
  WR_CHECK(tear == 0 || (tear <= kPageBytes && kPageBytes % tear == 0));
  WR_CHECK(options.device.logical_sector <= kPageBytes);
  tree_.set_on_free(&SimDisk::OnFree, this);
}

SimDisk::~SimDisk() {
  host_->DisarmFlusher();
  tree_.set_on_free(nullptr, nullptr);
}

// The size of the block that a crash keeps or loses as a whole. 0: writes are
// never torn.
std::uint64_t SimDisk::TearBytes() const {
  if (options_.tear_bytes == 0) return 0;
  return std::max({options_.tear_bytes, options_.device.logical_sector,
                   options_.profile.atomic_bytes});
}

UnitSeq SimDisk::TakeSeq(std::uint64_t n) {
  return std::exchange(next_seq_, next_seq_ + n);
}

void SimDisk::UpdateTraceHash(UnitSeq seq, const Inode& inode,
                              std::uint64_t offset, Slice bytes) {
  if (!options_.keeps_trace_hash) return;
  const std::uint64_t place =
      (offset + 0x9e3779b97f4a7c15u) ^ (std::uint64_t{inode.id.value()} << 40);
  const std::uint64_t what = MulFold(Hash64(bytes) ^ seq, place | 1);
  trace_hash_ = MulFold(trace_hash_ ^ what, 0xd1342543de82ef95u);
}

void SimDisk::NoteDirty(Inode& file) {
  if (options_.profile.durable_metadata && file.size_units > 0) {
    PersistIf(file, [](const FileUnit& unit) { return !unit.is_write(); });
  }
  if (!file.in_dirty_list) {
    file.in_dirty_list = true;
    // Remove deleted files from dirty_inodes_ now and then. Each commit walks
    // this list, and the flusher cleans it only every few seconds. An engine
    // may delete thousands of files in that time.
    if (dirty_inodes_.size() % 32 == 31) {
      std::erase_if(dirty_inodes_,
                    [this](InodeId id) { return !tree_.Find(id); });
    }
    dirty_inodes_.push_back(file.id);
  }
  NoteChange();
}

void SimDisk::OnNameChanged() {
  if (options_.profile.durable_metadata) tree_.MakeAllDurable();
  NoteChange();
}

void SimDisk::ArmFlusher() {
  flusher_armed_ = true;
  host_->ArmFlusher(this, now() + options_.profile.flusher_interval);
}

// ---------------------------------------------------------------- changes

void SimDisk::Write(Inode& file, std::uint64_t offset, Slice bytes, bool direct,
                    bool atomic) {
  WR_CHECK(!bytes.empty());
  const std::uint64_t end = offset + bytes.size();
  if (!file.misreads.empty()) OverwriteMisreadPages(file, offset, end);
  const std::uint64_t old_size = file.bytes.size();
  if (file.lost_units > 0) RedirtyLostUnits(file, offset, end);

  const std::uint64_t tear = TearBytes() == 0 ? kPageBytes : TearBytes();
  FileUnit& unit = file.units.emplace_back();
  unit.seq = TakeSeq(atomic ? 1 : (end - 1) / tear - offset / tear + 1);
  unit.direct = direct;
  unit.atomic = atomic;
  unit.offset = offset;
  unit.length = bytes.size();
  unit.at = now();
  unit.extends_file = end > old_size;
  if (offset < old_size) {
    file.bytes.Read(offset, bytes.size(), &unit.old_bytes);
  }
  const UnitSeq seq = unit.seq;
  file.bytes.Write(offset, bytes);
  if (end > old_size) {
    LogSize(file, old_size, end);
    tree_.UpdateSpaceUsage(file);
  }
  TouchWritten(file, offset, end, seq);
  UpdateTraceHash(seq, file, offset, bytes);
  NoteDirty(file);
}

// With `size_before_tail`, the part of an append that fills the last page is a
// write of its own, with a size of its own. The
// append is split even if the last page is not synced yet, because a real
// system may have written that page to disk at any time.
void SimDisk::WriteBuffered(Inode& file, std::uint64_t offset, Slice bytes) {
  const std::uint64_t size = file.bytes.size();
  const std::uint64_t page_end = PagesFor(size) * kPageBytes;
  if (!options_.profile.size_before_tail || size == page_end ||
      offset >= page_end || offset + bytes.size() <= size) {
    return Write(file, offset, bytes);
  }
  const Slice tail = bytes.substr(0, page_end - offset);
  Write(file, offset, tail);
  bytes.remove_prefix(tail.size());
  if (!bytes.empty()) Write(file, page_end, bytes);
}

void SimDisk::LogSize(Inode& file, std::uint64_t old_size,
                      std::uint64_t new_size) {
  FileUnit& unit = file.units.emplace_back();
  unit.seq = TakeSeq(1);
  unit.kind =
      new_size < old_size ? FileUnit::Kind::kTruncate : FileUnit::Kind::kExtend;
  unit.offset = new_size;
  unit.length = old_size;
  unit.at = now();
  ++file.size_units;
}

void SimDisk::TouchWritten(Inode& file, std::uint64_t low, std::uint64_t high,
                           UnitSeq seq) {
  const std::uint64_t last = (high - 1) / kPageBytes;
  if (file.pages.size() <= last) file.pages.resize(last + 1);
  for (std::uint64_t page = low / kPageBytes; page <= last; ++page) {
    PageState& state = file.pages[page];
    if (state.write_seq <= file.clean_seq) {
      ++file.dirty_pages;
      ++dirty_pages_;
    }
    state.write_seq = seq;
    cache_.Touch(file, page);
  }
}

void SimDisk::SetSize(Inode& file, std::uint64_t size) {
  const std::uint64_t old_size = file.bytes.size();
  if (size == old_size) return;
  // A write whose write-back failed is undone when its page leaves the cache.
  // That must happen before the truncation, so evict the pages beyond the new
  // size now.
  if (size < old_size && file.lost_units > 0) {
    EvictRange(file, size, old_size);
  }
  // A larger size enters the file system's journal at once, unless an earlier
  // append is not written back yet. Sizes must be committed in order.
  const bool waits = std::any_of(
      file.units.begin(), file.units.end(), [&](const FileUnit& earlier) {
        return earlier.is_write() && earlier.extends_file &&
               earlier.state == UnitState::kCached && earlier.offset < old_size;
      });
  LogSize(file, old_size, size);
  FileUnit& unit = file.units.back();
  unit.journaled = size < old_size || !waits;
  if (size < old_size) {
    file.bytes.Read(size, std::max(size, file.bytes.EndOfData()) - size,
                    &unit.old_bytes);
    // An undo pads with zeros, so trailing zeros need not be stored.
    unit.old_bytes.resize(unit.old_bytes.find_last_not_of('\0') + 1);
    const std::uint64_t pages = PagesFor(size);
    for (std::uint64_t i = pages; i < file.pages.size(); ++i) {
      if (file.pages[i].write_seq <= file.clean_seq) continue;
      --file.dirty_pages;
      --dirty_pages_;
    }
    cache_.TruncateFrom(file, pages);
    TruncateMisreads(file, size);
  }
  file.pages.resize(PagesFor(size));
  file.bytes.Resize(size);
  tree_.UpdateSpaceUsage(file);
  UpdateTraceHash(unit.seq, file, size, "size");
  NoteDirty(file);
}

void SimDisk::FlushReplacement(Inode& file) {
  if (!options_.profile.flushes_replacement) return;
  if (file.bytes.size() > kFlushedBytesMax) return;
  StartWriteBack(file);
  for (FileUnit& unit : file.units) unit.journaled |= !unit.is_write();
}

void SimDisk::FlushIfRewritten(Inode& file) {
  if (!options_.profile.flushes_replacement || file.size_units == 0) return;
  const auto cut = std::find_if(
      file.units.rbegin(), file.units.rend(), [](const FileUnit& unit) {
        return unit.kind == FileUnit::Kind::kTruncate && unit.offset == 0;
      });
  if (cut == file.units.rend() || cut == file.units.rbegin()) return;
  FlushReplacement(file);
}

// ------------------------------------------------------------------ space

std::uint64_t SimDisk::FreePages() const {
  const std::uint64_t used = tree_.used_pages() + PagesFor(filler_bytes_);
  const std::uint64_t all = options_.capacity_bytes / kPageBytes;
  return used >= all ? 0 : all - used;
}

std::uint64_t SimDisk::free_bytes() const { return FreePages() * kPageBytes; }

std::uint64_t SimDisk::used_bytes() const {
  return tree_.used_pages() * kPageBytes;
}

std::uint64_t SimDisk::TakePeakBytes() const {
  const std::uint64_t peak = tree_.TakePeakPages() * kPageBytes;
  return std::max(std::min(peak, options_.capacity_bytes),
                  options_.capacity_bytes - free_bytes());
}

void SimDisk::SetFull(std::uint64_t spare) {
  filler_bytes_ = 0;
  const std::uint64_t free = free_bytes();
  filler_bytes_ = free > spare ? free - spare : 0;
}

// --------------------------------------------------------------- restarts

void SimDisk::OnFree(void* self, Inode& inode) {
  SimDisk& disk = *static_cast<SimDisk*>(self);
  disk.dirty_pages_ -= inode.dirty_pages;
  for (const FileUnit& unit : inode.units) {
    if (unit.state == UnitState::kDevice) --disk.device_units_;
  }
  disk.cache_.TruncateFrom(inode, 0);
}

void SimDisk::OnEvict(void* self, Inode& inode, std::uint64_t page) {
  static_cast<SimDisk*>(self)->RevertLostPage(inode, page);
}

void SimDisk::ProcessKill() {
  ApplyCompletions();
  ++mount_number_;
  for (std::size_t i = 1; i < tree_.inodes().size(); ++i) {
    Inode* inode = tree_.inodes()[i].get();
    if (inode == nullptr || inode->open_count == 0) continue;
    FlushIfRewritten(*inode);
    inode->open_count = 0;
    tree_.FreeIfUnreferenced(*inode);
  }
}

void SimDisk::StartMount() {
  ++mount_number_;
  tree_.RecomputePaths();
  in_flight_.clear();
  dirty_inodes_.clear();
  cache_.Clear();
  device_.Reset(now());
  read_only_ = false;
  dirty_pages_ = 0;
  device_units_ = 0;
  if (flusher_armed_) host_->DisarmFlusher();
  flusher_armed_ = false;
  for (const auto& inode : tree_.inodes()) {
    if (!inode) continue;
    inode->units.clear();
    inode->misreads.clear();
    inode->pending_reads.clear();
    inode->lost_units = inode->size_units = 0;
    inode->in_dirty_list = inode->sticky_error = false;
    inode->durable_size = inode->bytes.size();
    inode->reserved_bytes = 0;
    inode->clean_seq = inode->submitted_seq = next_seq_ - 1;
    inode->dirty_pages = 0;
    inode->error_seq = 0;
    inode->error_seen = true;
    inode->pages.clear();
    inode->pages.resize(PagesFor(inode->bytes.size()));
    tree_.UpdateSpaceUsage(*inode);
    if (inode->corrupt_ranges.empty()) continue;
    TruncateStaleRanges(*inode, inode->bytes.size());
    ExposeLostWritesInRange(*inode, 0, kWholeFile);
  }
}

WipeReport SimDisk::Wipe() {
  const auto count = [this] {
    const auto& inodes = tree_.inodes();
    return std::uint64_t(
        std::count_if(inodes.begin(), inodes.end(), [](const auto& inode) {
          return inode != nullptr && !inode->is_directory;
        }));
  };
  const std::uint64_t files = count();
  Restore(DurableImage());
  return {.files = files, .files_erased = files - count()};
}

Inode* SimDisk::FindFile(Slice path) const {
  const absl::StatusOr<Inode*> found = tree_.Resolve(path);
  if (!found.ok() || (*found)->is_directory) return nullptr;
  return *found;
}

void SimDisk::DropCaches() {
  for (const auto& inode : tree_.inodes()) {
    if (inode && !inode->is_directory) cache_.DropClean(*inode);
  }
}

}  // namespace wringer::sim
