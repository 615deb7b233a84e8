// The effects of failed and lost write-backs: clean pages whose bytes never
// reach the media (Rebello et al., ATC 2020).
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/check.h"
#include "engine/base/random.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

void SimDisk::CompleteFailed(Inode& file, const InFlightRequest& request) {
  ++stats_.syncs_failed;
  ++loss_count_;
  ++file.error_seq;
  file.error_seen = false;
  file.error_fault = request.fault;
  file.submitted_seq = 0;
  if (request.journal_fails || file.is_directory) return;
  switch (options_.profile.sync_failure) {
    case SyncFailure::kCleanButLost:
      LoseUnits(file, request);
      return;
    case SyncFailure::kReverts:
      RevertAll(file);
      return;
    case SyncFailure::kStaysDirty:
      return;
    case SyncFailure::kSticky:
      file.sticky_error = true;
      return;
  }
}

// Splits cached writes at page borders, because a write-back loses whole pages.
void SimDisk::SplitByPage(Inode& file) {
  const std::uint64_t tear = TearBytes() == 0 ? kPageBytes : TearBytes();
  std::vector<FileUnit> pieces;
  for (FileUnit& unit : file.units) {
    if (!unit.is_write() || unit.atomic ||
        unit.offset / kPageBytes == (unit.end() - 1) / kPageBytes) {
      pieces.push_back(std::move(unit));
      continue;
    }
    for (std::uint64_t at = unit.offset; at < unit.end();) {
      const std::uint64_t end =
          std::min(unit.end(), (at / kPageBytes + 1) * kPageBytes);
      FileUnit piece;
      piece.seq = unit.seq + at / tear - unit.offset / tear;
      piece.offset = at;
      piece.length = end - at;
      piece.at = unit.at;
      piece.state = unit.state;
      piece.extends_file = unit.extends_file;
      piece.direct = unit.direct;
      piece.sync_ignored = unit.sync_ignored;
      if (at - unit.offset < unit.old_bytes.size()) {
        piece.old_bytes = unit.old_bytes.substr(at - unit.offset, end - at);
      }
      if (unit.state == UnitState::kDevice) ++device_units_;
      if (unit.state == UnitState::kLost) ++file.lost_units;
      pieces.push_back(std::move(piece));
      at = end;
    }
    if (unit.state == UnitState::kDevice) --device_units_;
    if (unit.state == UnitState::kLost) --file.lost_units;
  }
  file.units = std::move(pieces);
}

// Each page of the failed request is lost with probability `lose_ppm`; the
// others are written. The new size stays and is committed later without its
// data, as in ext4 with the option data_err=ignore.
void SimDisk::LoseUnits(Inode& file, const InFlightRequest& request) {
  SplitByPage(file);
  const Random draws(options_.seed, PurposeId("disk.sync_loss"),
                     options_.disk_id, loss_count_);
  const auto lost_page = [&](const FileUnit& unit) {
    return draws.At(unit.offset / kPageBytes).Chance(request.lose_ppm);
  };
  PersistIf(file, [&](const FileUnit& unit) {
    return request.Covers(unit) && !lost_page(unit);
  });
  for (FileUnit& unit : file.units) {
    if (!unit.is_write() && unit.seq <= request.upto) unit.journaled = true;
    if (!request.Covers(unit)) continue;
    unit.state = UnitState::kLost;
    ++file.lost_units;
  }
  RecountDirty(file, request.upto);
}

// Reverts the cached contents and the size to their durable state.
void SimDisk::RevertAll(Inode& file) {
  const std::uint64_t cut = std::min(file.bytes.size(), file.durable_size);
  UndoAll(file, &file.bytes);
  for (const FileUnit& unit : file.units) ForgetUnit(file, unit);
  file.units.clear();
  RecountDirty(file, next_seq_ - 1);
  cache_.TruncateFrom(file, PagesFor(cut));
  file.pages.resize(PagesFor(file.bytes.size()));
  tree_.UpdateSpaceUsage(file);
}

// A write made these pages dirty again, so the lost bytes in them will be
// written too.
void SimDisk::RedirtyLostUnits(Inode& file, std::uint64_t low,
                               std::uint64_t high) {
  const std::uint64_t first = low / kPageBytes;
  const std::uint64_t last = (high - 1) / kPageBytes;
  for (FileUnit& unit : file.units) {
    if (unit.state != UnitState::kLost) continue;
    const std::uint64_t page = unit.offset / kPageBytes;
    if (page < first || page > last) continue;
    unit.state = UnitState::kCached;
    --file.lost_units;
  }
}

// Writes that were made while `request` was running keep their pages dirty, so
// the bytes that it lost in these pages will be written too.
void SimDisk::RedirtyRewrittenUnits(const InFlightRequest& request) {
  Inode* file = tree_.Find(request.inode);
  if (file == nullptr || file->lost_units == 0) return;
  for (const FileUnit& unit : file->units) {
    if (unit.seq > request.upto && unit.is_write() &&
        unit.state == UnitState::kCached) {
      RedirtyLostUnits(*file, unit.offset, unit.end());
    }
  }
}

// The page left the cache, so later reads see the old bytes of the media.
void SimDisk::RevertLostPage(Inode& file, std::uint64_t page) {
  ExposeLostWritesInRange(file, page * kPageBytes, (page + 1) * kPageBytes);
  for (auto unit = file.units.rbegin(); unit != file.units.rend(); ++unit) {
    if (unit->state != UnitState::kLost) continue;
    if (unit->offset / kPageBytes != page) continue;
    Undo(*unit, unit->offset, unit->end(), &file.bytes);
    unit->length = 0;
  }
  std::erase_if(file.units, [&file](const FileUnit& unit) {
    if (!unit.is_write() || unit.length > 0) return false;
    --file.lost_units;
    return true;
  });
}

// ------------------------------------------------------------- lost writes
//
// The device reports a page as written, but the page keeps its old bytes. The
// page cache still has the new bytes, so the loss stays hidden until the page
// is evicted or the power fails. A later write to the page writes all its
// bytes, and so repairs the loss. Once reads return the old bytes, the loss is
// listed in detectable_losses().

// Chooses a random page among those that `request` writes, and loses it.
void SimDisk::LoseOneWrite(Inode& file, const InFlightRequest& request) {
  SplitByPage(file);
  ++loss_count_;
  std::vector<std::uint64_t> pages;
  for (const FileUnit& unit : file.units) {
    if (request.Covers(unit)) pages.push_back(unit.offset / kPageBytes);
  }
  if (pages.empty()) return;
  std::sort(pages.begin(), pages.end());
  pages.erase(std::unique(pages.begin(), pages.end()), pages.end());
  const Random draws(options_.seed, PurposeId("disk.lose_write"),
                     options_.disk_id);
  const std::uint64_t page = pages[draws.At(loss_count_).Below(pages.size())];
  std::uint64_t low = kWholeFile;
  std::uint64_t high = 0;
  for (FileUnit& unit : file.units) {
    if (!request.Covers(unit) || unit.offset / kPageBytes != page) continue;
    unit.state = UnitState::kLost;
    ++file.lost_units;
    low = std::min(low, unit.offset);
    high = std::max(high, unit.end());
  }
  const bool misdirected = request.misdirect_fault != IoFaultId();
  const IoFaultId fault =
      misdirected ? request.misdirect_fault : request.lost_write_fault;
  file.corrupt_ranges.push_back(
      {fault, low, high - low, MediaCorruption::Kind::kStale});
  ++write_losses_[fault.value()].lost;
  if (misdirected) MisdirectPage(file, page, fault);
}

// Overwrites a random durable, clean page with page `page` of `source`.
void SimDisk::MisdirectPage(Inode& source, std::uint64_t page,
                            IoFaultId fault) {
  const std::vector<PageLocation> victims = DurablePagesExcept(source, page);
  if (victims.empty()) return;
  const Random draws(options_.seed, PurposeId("disk.misdirect"),
                     options_.disk_id);
  const PageLocation victim =
      victims[draws.At(loss_count_).Below(victims.size())];
  const std::uint64_t low = victim.page * kPageBytes;
  const std::uint64_t high =
      std::min(low + kPageBytes, victim.file->bytes.size());
  std::string bytes;
  source.bytes.Read(page * kPageBytes, kPageBytes, &bytes);
  bytes.resize(high - low);
  EvictRange(*victim.file, low, high);
  victim.file->bytes.Write(low, bytes);
  MediaCorruption damage{fault, low, high - low,
                         MediaCorruption::Kind::kMisplaced};
  damage.wrong_low = low;
  damage.wrong_high = high;
  ExposeLostWrite(*victim.file, &damage);
  victim.file->corrupt_ranges.push_back(damage);
  ++write_losses_[fault.value()].overwritten;
}

void SimDisk::ExposeLostWrite(const Inode& file, MediaCorruption* damage) {
  damage->visible_to_reads = true;
  const std::uint64_t end = damage->offset + damage->length;
  detectable_losses_.push_back({.fault = damage->fault,
                                .path = file.path,
                                .offset = damage->offset,
                                .at_end_of_file = end >= file.durable_size});
}

// From now on, reads of [low, high) return what is on the media.
void SimDisk::ExposeLostWritesInRange(Inode& file, std::uint64_t low,
                                      std::uint64_t high) {
  for (MediaCorruption& damage : file.corrupt_ranges) {
    if (damage.kind != MediaCorruption::Kind::kStale || damage.visible_to_reads)
      continue;
    if (!damage.Overlaps(low, high)) continue;
    ExposeLostWrite(file, &damage);
    ++write_losses_[damage.fault.value()].unrepaired;
  }
}

// The file ends at `size` on the media now, so lost or wrong bytes beyond
// `size` do not matter.
void SimDisk::TruncateStaleRanges(Inode& file, std::uint64_t size) {
  for (MediaCorruption& damage : file.corrupt_ranges) {
    damage.wrong_high = std::min(damage.wrong_high, size);
    if (damage.kind != MediaCorruption::Kind::kStale) continue;
    if (damage.offset + damage.length <= size) continue;
    damage.length = size > damage.offset ? size - damage.offset : 0;
  }
  std::erase_if(file.corrupt_ranges, [](const MediaCorruption& damage) {
    return damage.length == 0;
  });
}

bool SimDisk::HasHiddenLosses() const {
  const auto promised = [](const auto& unit) { return unit.sync_ignored; };
  const std::vector<NameUnit>& names = tree_.pending_units();
  if (std::any_of(names.begin(), names.end(), promised)) return true;
  return std::any_of(
      tree_.inodes().begin(), tree_.inodes().end(), [&](const auto& inode) {
        if (inode == nullptr || inode->link_count == 0) return false;
        return CountHiddenLostWrites(*inode) > 0 ||
               std::any_of(inode->units.begin(), inode->units.end(), promised);
      });
}

std::uint64_t SimDisk::CountHiddenLostWrites(const Inode& file,
                                             std::optional<IoFaultId> fault) {
  return static_cast<std::uint64_t>(
      std::count_if(file.corrupt_ranges.begin(), file.corrupt_ranges.end(),
                    [&](const MediaCorruption& damage) {
                      return damage.kind == MediaCorruption::Kind::kStale &&
                             !damage.visible_to_reads &&
                             damage.fault == fault.value_or(damage.fault);
                    }));
}

WriteLosses SimDisk::write_losses(IoFaultId fault) const {
  const auto found = write_losses_.find(fault.value());
  if (found == write_losses_.end()) return {};
  WriteLosses losses = found->second;
  for (const auto& inode : tree_.inodes()) {
    if (!inode || inode->link_count == 0) continue;
    losses.unrepaired += CountHiddenLostWrites(*inode, fault);
  }
  return losses;
}

}  // namespace wringer::sim
