#include "sim/world/fault/node_disk.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "engine/base/quantities.h"
#include "engine/base/slice.h"

namespace wringer::sim {
namespace {

// Whether recovery mistakes the loss for a write that a crash interrupted.
// Recovery ends a log at the first unreadable record, unless later data proves
// that the record was durable. `files`: all files on the disk, sorted.
bool IsSilentLoss(const DetectableLoss& loss,
                  const std::vector<std::string>& files) {
  const auto file = std::lower_bound(files.begin(), files.end(), loss.path);
  if (file == files.end() || *file != loss.path) return false;
  // In SQLite's log, the data that proves a record durable is written only from
  // time to time (log_seal.h). So any loss there may go unnoticed.
  if (absl::EndsWith(loss.path, "-wal")) return true;
  constexpr Slice kSegment = "/wal-";
  const std::size_t name = Slice(loss.path).rfind(kSegment);
  if (!loss.at_end_of_file || name == Slice::npos) return false;
  // The header of the next segment also proves that the record was durable.
  const auto next = std::next(file);
  const Slice segments = Slice(loss.path).substr(0, name + kSegment.size());
  return next == files.end() || !absl::StartsWith(*next, segments);
}

}  // namespace

NodeDisk::NodeDisk(SimDisk* disk) : disk_(disk) {
  disk_->OnMisread(
      [this](const DetectableLoss& place) { on_losses(NoteMisread(place)); });
}

void NodeDisk::AddCondition(const DiskCondition* condition) {
  conditions_.push_back(condition);
  ApplyConditions();
}

void NodeDisk::RemoveCondition(const DiskCondition* condition) {
  std::erase(conditions_, condition);
  ApplyConditions();
}

void NodeDisk::ApplyConditions() {
  DiskCondition worst;
  for (const DiskCondition* one : conditions_) {
    worst.slowdown_factor =
        std::max(worst.slowdown_factor, one->slowdown_factor);
    worst.ignores_syncs |= one->ignores_syncs;
    if (one->spare_bytes) {
      worst.spare_bytes = std::min(
          worst.spare_bytes.value_or(*one->spare_bytes), *one->spare_bytes);
    }
  }
  disk_->SetSlowdown(worst.slowdown_factor * 100);
  disk_->SetIgnoresSyncs(worst.ignores_syncs);
  // Each call of SetFull grants the spare bytes again.
  if (spare_bytes_ == worst.spare_bytes) return;
  const bool fuller =
      spare_bytes_ && worst.spare_bytes && *worst.spare_bytes < *spare_bytes_;
  spare_bytes_ = worst.spare_bytes;
  if (fuller) {
    disk_->SetFull(std::min(*worst.spare_bytes, disk_->free_bytes()));
  } else if (worst.spare_bytes) {
    disk_->SetFull(*worst.spare_bytes);
  } else {
    disk_->SetNotFull();
  }
}

void NodeDisk::NoteCrash(const CrashReport& crash) {
  power_lost_ = true;
  lost_synced_count_ += crash.lost_after_ignored_sync;
  corrupt_ |= crash.lost_after_ignored_sync > 0;
}

void NodeDisk::NoteRolledBack(std::uint64_t files, bool noticed) {
  if (!noticed) lost_synced_count_ += files;
  has_unreported_restore_ |= noticed && files > 0;
  corrupt_ |= files > 0;
}

void NodeDisk::NoteFlippedBits(const DetectableLoss& place) {
  flipped_locations_.push_back(place);
  MarkCorrupt();
}

void NodeDisk::NoteBrokenSector(const DetectableLoss& place) {
  broken_sectors_.push_back(place);
  MarkCorrupt();
}

void NodeDisk::MarkCorrupt() {
  corrupt_ = true;
  on_losses({.locations = 1});
}

void NodeDisk::ExpectMisreads(IoFaultId rule, bool once) {
  if (once) transient_misreads_.insert(rule);
}

std::uint64_t NodeDisk::SilentLossesOf(IoFaultId rule) const {
  const auto silent = silent_losses_by_rule_.find(rule);
  return silent == silent_losses_by_rule_.end() ? 0 : silent->second;
}

std::uint64_t NodeDisk::TakeCorruptLogTails() {
  std::vector<DetectableLoss> places = std::exchange(flipped_locations_, {});
  const std::vector<DetectableLoss> broken = std::exchange(broken_sectors_, {});
  if (places.empty() && broken.empty()) return 0;
  const DurableImage image = disk_->VisibleImage();
  for (DetectableLoss& place : places)
    place.at_end_of_file = looks_like_torn_tail(image, place);
  places.insert(places.end(), broken.begin(), broken.end());
  const std::vector<std::string> files = image.Files();
  return std::uint64_t(std::count_if(
      places.begin(), places.end(), [&](const DetectableLoss& place) {
        // In SQLite's log, a record called a seal proves that earlier records
        // were durable. The last seals are not synced (log_seal.h), so a power
        // loss may drop them.
        const bool sealed = absl::EndsWith(place.path, "-wal") && !power_lost_;
        return !sealed && IsSilentLoss(place, files);
      }));
}

void NodeDisk::NotifyDetectableLosses() {
  auto places = std::pair(flipped_locations_, broken_sectors_);
  const std::uint64_t ends = TakeCorruptLogTails();
  // The next crash may still turn these places into the end of a log.
  if (ends == 0) {
    flipped_locations_ = std::move(places.first);
    broken_sectors_ = std::move(places.second);
  }
  on_losses(WithDetectableLosses({.silent = ends}));
}

DiskLosses NodeDisk::TakeLosses() {
  DiskLosses taken;
  if (lost_synced_count_ > lost_synced_reported_) {
    // Each loss counts as two damaged places. It may hit a record, and also the
    // later record that proves the first one durable.
    taken.silent = lost_synced_count_ -
                   std::exchange(lost_synced_reported_, lost_synced_count_);
    taken.locations = 2 * taken.silent;
  }
  if (std::exchange(has_unreported_restore_, false)) ++taken.locations;
  taken.silent += TakeCorruptLogTails();
  return WithDetectableLosses(taken);
}

DiskLosses NodeDisk::WithDetectableLosses(DiskLosses taken) {
  if (num_reported_losses_ == disk_->detectable_losses().size()) return taken;
  const std::vector<std::string> files = disk_->VisibleImage().Files();
  for (; num_reported_losses_ < disk_->detectable_losses().size();
       ++num_reported_losses_) {
    const DetectableLoss& loss =
        disk_->detectable_losses()[num_reported_losses_];
    ++taken.locations;
    if (!IsSilentLoss(loss, files)) continue;
    ++taken.silent;
    ++silent_losses_by_rule_[loss.fault];
  }
  return taken;
}

DiskLosses NodeDisk::NoteMisread(const DetectableLoss& place) {
  corrupt_ = true;
  // Recovery and engines retry a bad read. If the fault hits only one read, the
  // retry succeeds.
  if (transient_misreads_.contains(place.fault)) return {.locations = 1};
  // The page counts as two damaged places. It may hold a record, and also the
  // later record that proves the first one durable.
  DiskLosses losses{.locations = 2};
  if (IsSilentLoss(place, disk_->VisibleImage().Files())) {
    losses.silent = 1;
    ++silent_losses_by_rule_[place.fault];
  }
  return losses;
}

}  // namespace wringer::sim
