#include "sim/world/disk/disk_fault.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/random.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

bool MatchesPattern(Slice text, Slice pattern) {
  std::size_t star = pattern.find('*');
  if (star == Slice::npos) return text == pattern;
  if (!absl::ConsumePrefix(&text, pattern.substr(0, star))) return false;
  for (;;) {
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
    if (star == Slice::npos) return absl::EndsWith(text, pattern);
    const std::size_t found = text.find(pattern.substr(0, star));
    if (found == Slice::npos) return false;
    text.remove_prefix(found + star);
  }
}

namespace {

// See IoFault::path.
bool SelectsPath(Slice selector, Slice path) {
  return absl::StrContains(selector, '*')
             ? MatchesPattern(absl::StripPrefix(path, "/"), selector)
             : absl::StrContains(path, selector);
}

}  // namespace

IoFaultId FaultTable::Add(IoFault fault) {
  if (fault.id == IoFaultId()) {
    fault.id = IoFaultId(next_id_);
  }
  next_id_ = std::max(next_id_, fault.id.value()) + 1;
  const IoFaultId id = fault.id;
  rules_.push_back({std::move(fault), {}, true});
  ++active_count_;
  return id;
}

void FaultTable::Remove(IoFaultId id) {
  for (Rule& rule : rules_) {
    if (rule.fault.id != id || !rule.active) continue;
    rule.active = false;
    --active_count_;
  }
}

const IoFault* FaultTable::CheckSlowPath(DiskOp op, Slice path, bool hangs) {
  const IoFault* hit = nullptr;
  for (Rule& rule : rules_) {
    const IoFault& fault = rule.fault;
    if (!rule.active || fault.op != op || fault.hangs != hangs) continue;
    if (!SelectsPath(fault.path, path)) continue;
    const std::uint64_t match = rule.count.matched++;
    if (hit != nullptr || match < fault.skip) continue;
    const Random draws(seed_, PurposeId("disk.io_fault"), disk_id_,
                       fault.id.value());
    if (!draws.At(match).Chance(fault.fire_ppm)) continue;
    hit = &fault;
    ++rule.count.fired;
    if (fault.on_fired) fault.on_fired();
    if (fault.count != 0 && rule.count.fired >= fault.count) {
      rule.active = false;
      --active_count_;
    }
  }
  return hit;
}

bool FaultTable::ForcesWriteBack(Slice path) const {
  return std::any_of(rules_.begin(), rules_.end(), [path](const Rule& rule) {
    return rule.active && rule.fault.forces_write_back &&
           SelectsPath(rule.fault.path, path);
  });
}

FaultCount FaultTable::count(IoFaultId id) const {
  FaultCount total;
  for (const Rule& rule : rules_) {
    if (rule.fault.id != id) continue;
    total.matched += rule.count.matched;
    total.fired += rule.count.fired;
  }
  return total;
}

// ------------------------------------------------------------------ media
//
// Damage belongs to a byte range on the media, not to a call. It stays until
// the range is rewritten. Reads of damaged ranges are counted for the ledger.

bool SimDisk::HasUnsyncedWrites(const Inode& file, std::uint64_t low,
                                std::uint64_t high) const {
  return std::any_of(file.units.begin(), file.units.end(),
                     [&](const FileUnit& unit) {
                       return unit.is_write() && unit.Overlaps(low, high);
                     });
}

bool SimDisk::HasCorruption(const Inode& file, std::uint64_t low,
                            std::uint64_t high) {
  return std::any_of(file.corrupt_ranges.begin(), file.corrupt_ranges.end(),
                     [&](const MediaCorruption& damage) {
                       return damage.Overlaps(low, high);
                     });
}

void SimDisk::EvictRange(Inode& file, std::uint64_t low, std::uint64_t high) {
  for (std::uint64_t page = low / kPageBytes;
       page < std::min<std::uint64_t>(PagesFor(high), file.pages.size());
       ++page) {
    if (file.pages[page].cache_slot != 0) cache_.Drop(file, page);
  }
}

absl::Status SimDisk::CheckMedia(Inode& file, std::uint64_t low,
                                 std::uint64_t high, bool from_device) {
  for (MediaCorruption& damage : file.corrupt_ranges) {
    if (!damage.Overlaps(low, high)) continue;
    const bool unreadable = damage.kind == MediaCorruption::Kind::kUnreadable;
    const bool reported = unreadable || options_.profile.checksummed;
    if (unreadable && !from_device)
      damage.visible_to_reads = false;  // the read succeeds
    // Damage that causes an error counts when the device is read. Other damage
    // counts whenever the bytes are returned to the caller.
    if (reported != from_device) continue;
    // If the range has pending writes, the cache holds good bytes.
    if (HasUnsyncedWrites(file, damage.offset, damage.offset + damage.length))
      continue;
    CountCorruptRead(damage.fault);
    if (on_corrupt_read_) on_corrupt_read_(file.path);
    if (!reported) continue;
    damage.visible_to_reads |= unreadable;
    return absl::DataLossError(
        absl::StrCat("unreadable sector at ", damage.offset, " of ", file.path,
                     " (fault ", damage.fault.value(), ")"));
  }
  return absl::OkStatus();
}

void SimDisk::ClearCorruption(Inode& file, std::uint64_t low,
                              std::uint64_t high) {
  std::erase_if(file.corrupt_ranges, [&](MediaCorruption& damage) {
    if (!damage.Overlaps(low, high)) return false;
    // Flipped or misplaced bytes stay wrong until all of them are replaced,
    // because a write to another part of the sector stores them again. Other
    // damage has no such bytes, so any overlapping write ends it.
    if (low <= damage.wrong_low) {
      damage.wrong_low = std::max(damage.wrong_low, high);
    } else if (high >= damage.wrong_high) {
      damage.wrong_high = std::min(damage.wrong_high, low);
    }
    return damage.wrong_low >= damage.wrong_high;
  });
}

MediaReport SimDisk::CorruptRange(Inode& file, std::uint64_t low,
                                  std::uint64_t high,
                                  MediaCorruption::Kind kind, IoFaultId fault) {
  MediaReport report;
  report.path = file.path;
  report.offset = low;
  // Damage has no effect beyond the durable size, or if pending writes will
  // soon replace the sector.
  const std::uint64_t sector = options_.device.logical_sector;
  const std::uint64_t first = low / sector * sector;
  const std::uint64_t end = ((high - 1) / sector + 1) * sector;
  if (high > file.durable_size || HasUnsyncedWrites(file, first, end))
    return report;
  EvictRange(file, first, end);
  MediaCorruption damage{fault, first, end - first, kind};
  if (kind == MediaCorruption::Kind::kWrong) {
    damage.wrong_low = low;
    damage.wrong_high = high;
  }
  file.corrupt_ranges.push_back(damage);
  report.effective = true;
  return report;
}

MediaReport SimDisk::BreakSector(Slice path, std::uint64_t offset,
                                 IoFaultId fault) {
  ApplyCompletions();
  Inode* file = FindFile(path);
  if (file == nullptr) return {};
  return CorruptRange(*file, offset, offset + 1,
                      MediaCorruption::Kind::kUnreadable, fault);
}

std::vector<DetectableLoss> SimDisk::FailedSectors() const {
  std::vector<DetectableLoss> sectors;
  for (const auto& file : tree_.inodes()) {
    if (!file || file->link_count == 0) continue;
    for (const MediaCorruption& damage : file->corrupt_ranges) {
      if (damage.kind == MediaCorruption::Kind::kUnreadable &&
          damage.visible_to_reads) {
        sectors.push_back({damage.fault, file->path, damage.offset});
      }
    }
  }
  return sectors;
}

MediaReport SimDisk::FlipBits(Slice path, std::uint64_t offset,
                              std::uint64_t bits, IoFaultId fault) {
  ApplyCompletions();
  Inode* file = FindFile(path);
  if (file == nullptr || bits == 0) return {};
  const std::uint64_t bytes = (bits + 7) / 8;
  MediaReport report = CorruptRange(*file, offset, offset + bytes,
                                    MediaCorruption::Kind::kWrong, fault);
  if (!report.effective) return report;
  for (std::uint64_t i = 0; i < bytes; ++i) {
    const std::uint64_t here = std::min<std::uint64_t>(8, bits - i * 8);
    file->bytes.Xor(offset + i, static_cast<char>((1u << here) - 1));
  }
  report.bits = bits;
  return report;
}

Inode* SimDisk::DrawCorruptionTarget(Slice path_part, std::uint64_t key,
                                     std::uint64_t* offset) {
  tree_.RecomputePaths();  // a file with two names may have lost one
  std::uint64_t total = 0;
  std::vector<Inode*> files;
  for (const auto& inode : tree_.inodes()) {
    if (!inode || inode->is_directory || inode->link_count == 0) continue;
    if (!SelectsPath(path_part, inode->path)) continue;
    if (inode->durable_size == 0) continue;
    files.push_back(inode.get());
    total += std::min(inode->durable_size, inode->bytes.size());
  }
  if (total == 0) return nullptr;
  std::uint64_t at =
      Random(key, PurposeId("disk.media.place")).At(0).Below(total);
  for (Inode* file : files) {
    const std::uint64_t size = std::min(file->durable_size, file->bytes.size());
    if (at < size) {
      *offset = at;
      return file;
    }
    at -= size;
  }
  return nullptr;
}

MediaReport SimDisk::FlipRandomBits(Slice path_part, std::uint64_t bits,
                                    IoFaultId fault, std::uint64_t key) {
  constexpr int kTries = 16;
  MediaReport report;
  for (int i = 0; i < kTries && !report.effective; ++i) {
    std::uint64_t offset = 0;
    Inode* file = DrawCorruptionTarget(
        path_part, RandomKey(key, 1, std::uint64_t(i)), &offset);
    if (file == nullptr) return report;
    report = FlipBits(file->path, offset, bits, fault);
  }
  return report;
}

MediaReport SimDisk::BreakRandomSector(Slice path_part, IoFaultId fault,
                                       std::uint64_t key) {
  constexpr int kTries = 16;
  MediaReport report;
  for (int i = 0; i < kTries && !report.effective; ++i) {
    std::uint64_t offset = 0;
    Inode* file = DrawCorruptionTarget(
        path_part, RandomKey(key, 2, std::uint64_t(i)), &offset);
    if (file == nullptr) return report;
    report = BreakSector(file->path, offset, fault);
  }
  return report;
}

std::uint64_t SimDisk::corrupt_reads(IoFaultId fault) const {
  const auto found = corrupt_reads_.find(fault.value());
  return found == corrupt_reads_.end() ? 0 : found->second;
}

// -------------------------------------------------------- misdirected reads
//
// The device returns the bytes of another page, without an error. A transient
// fault changes nothing on the media: only the page cache holds the wrong
// bytes, until the page is evicted. A sticky fault damages the media.

namespace {

bool IsResident(const Inode& file, std::uint64_t page) {
  return page < file.pages.size() && file.pages[page].cache_slot != 0;
}

}  // namespace

std::vector<SimDisk::PageLocation> SimDisk::DurablePagesExcept(
    const Inode& file, std::uint64_t page) const {
  std::vector<PageLocation> places;
  for (const auto& inode : tree_.inodes()) {
    if (!inode || inode->is_directory || inode->link_count == 0) continue;
    for (std::uint64_t p = 0; p < PagesFor(inode->durable_size); ++p) {
      const std::uint64_t low = p * kPageBytes;
      if (inode.get() == &file && p == page) continue;
      if (low >= inode->bytes.size()) break;
      if (HasUnsyncedWrites(*inode, low, low + kPageBytes)) continue;
      places.push_back({inode.get(), p});
    }
  }
  return places;
}

// Half of the draws prefer a page of the same file, because its bytes are the
// hardest to distinguish from the correct ones.
std::string SimDisk::DrawOtherPage(const Inode& file, std::uint64_t page,
                                   RandomDraw* draw) const {
  std::vector<PageLocation> places = DurablePagesExcept(file, page);
  const auto elsewhere = [&file](const PageLocation& place) {
    return place.file != &file;
  };
  if (draw->Chance(500'000) &&
      !std::all_of(places.begin(), places.end(), elsewhere)) {
    std::erase_if(places, elsewhere);
  }
  std::string bytes;
  if (places.empty()) return bytes;
  const PageLocation& place = places[draw->Below(places.size())];
  place.file->bytes.Read(place.page * kPageBytes, kPageBytes, &bytes);
  bytes.resize(kPageBytes);
  return bytes;
}

absl::Status SimDisk::OnPagesRead(Inode& file, std::uint64_t first,
                                  std::uint64_t end, std::uint64_t wanted) {
  if (faults_.empty() && file.misreads.empty()) return absl::OkStatus();
  end = std::min(end, PagesFor(file.bytes.size()));
  // The wrong bytes of a misread page exist only in the cache. So forget them
  // if the page has left the cache.
  std::erase_if(file.misreads, [&](const Misread& misread) {
    return !IsResident(file, misread.page);
  });
  std::vector<std::uint64_t> pages;
  for (std::uint64_t page = first; page < end; ++page) {
    const std::uint64_t low = page * kPageBytes;
    if (IsResident(file, page) || HasCorruption(file, low, low + kPageBytes))
      continue;
    pages.push_back(page);
  }
  // If no page can be misread, do not use up the fault.
  if (pages.empty()) return absl::OkStatus();
  const IoFault* fault = faults_.Check(DiskOp::kMisdirectRead, file.path);
  if (fault == nullptr) return absl::OkStatus();
  RandomDraw draw = Random(options_.seed, PurposeId("disk.misread"),
                           options_.disk_id, fault->id.value())
                        .At(faults_.count(fault->id).fired);
  const std::uint64_t page = pages[draw.Below(pages.size())];
  return MisdirectRead(file, page, *fault, page < wanted, &draw);
}

absl::Status SimDisk::MisdirectRead(Inode& file, std::uint64_t page,
                                    const IoFault& fault, bool wanted,
                                    RandomDraw* draw) {
  const std::uint64_t low = page * kPageBytes;
  const std::uint64_t high = std::min(low + kPageBytes, file.bytes.size());
  std::string wrong = DrawOtherPage(file, page, draw);
  std::string right;
  file.bytes.Read(low, high - low, &right);
  wrong.resize(std::min<std::size_t>(wrong.size(), high - low));
  if (wrong.empty() || wrong == right) return absl::OkStatus();
  if (on_misread_) {
    on_misread_({.fault = fault.id,
                 .path = file.path,
                 .offset = low,
                 .at_end_of_file = high == file.bytes.size()});
  }
  if (fault.sticky) {
    const MediaReport report =
        CorruptRange(file, low, high, MediaCorruption::Kind::kWrong, fault.id);
    if (report.effective) file.bytes.Write(low, wrong);
    return absl::OkStatus();
  }
  if (!options_.profile.checksummed) {
    file.misreads.push_back({fault.id, page, std::move(wrong)});
    return absl::OkStatus();
  }
  // The file system detects the wrong checksum and does not cache the page.
  if (!wanted) return absl::OkStatus();
  CountCorruptRead(fault.id);
  return absl::DataLossError(absl::StrCat("wrong checksum at ", low, " of ",
                                          file.path, " (fault ",
                                          fault.id.value(), ")"));
}

void SimDisk::ApplyMisreads(Inode& file, std::uint64_t offset,
                            std::string* out) {
  for (const Misread& misread : file.misreads) {
    const std::uint64_t low = misread.page * kPageBytes;
    const std::uint64_t begin = std::max(low, offset);
    const std::uint64_t end =
        std::min(low + misread.bytes.size(), offset + out->size());
    if (begin >= end) continue;
    const Slice wrong = Slice(misread.bytes).substr(begin - low, end - begin);
    if (Slice(*out).substr(begin - offset, end - begin) == wrong) continue;
    out->replace(begin - offset, end - begin, wrong.data(), wrong.size());
    CountCorruptRead(misread.fault);
  }
  // Direct reads leave nothing in the cache.
  std::erase_if(file.misreads, [&](const Misread& misread) {
    return !IsResident(file, misread.page);
  });
}

// The page cache writes whole pages. So a write to a part of a page also writes
// the wrong bytes around it.
void SimDisk::OverwriteMisreadPages(Inode& file, std::uint64_t low,
                                    std::uint64_t high) {
  std::vector<Misread> overwritten;
  std::erase_if(file.misreads, [&](Misread& misread) {
    const std::uint64_t begin = misread.page * kPageBytes;
    const std::uint64_t end = begin + misread.bytes.size();
    if (begin >= high || end <= low) return false;
    const bool whole = low <= begin && high >= end;
    if (!whole && IsResident(file, misread.page)) {
      overwritten.push_back(std::move(misread));
    }
    return true;
  });
  for (const Misread& misread : overwritten) {
    CountCorruptRead(misread.fault);
    Write(file, misread.page * kPageBytes, misread.bytes);
  }
}

void SimDisk::TruncateMisreads(Inode& file, std::uint64_t size) {
  std::erase_if(file.misreads, [size](Misread& misread) {
    const std::uint64_t low = misread.page * kPageBytes;
    if (low >= size) return true;
    misread.bytes.resize(
        std::min<std::uint64_t>(misread.bytes.size(), size - low));
    return false;
  });
}

void SimDisk::CountCorruptRead(IoFaultId fault) {
  ++stats_.corrupt_reads;
  ++corrupt_reads_[fault.value()];
}

}  // namespace wringer::sim
