// Applies completed device requests. Persist units (changes that were not
// durable yet; see inode.h) that became durable are removed, in order, from the
// lists of pending changes. The remaining units are adjusted.
#include <algorithm>
#include <set>
#include <utility>

#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {
void SimDisk::ApplyCompletionsSlowPath() {
  const Nanos at = now();
  while (!in_flight_.empty()) {
    const auto first = std::min_element(
        in_flight_.begin(), in_flight_.end(),
        [](const InFlightRequest& a, const InFlightRequest& b) {
          return a.done_at < b.done_at;
        });
    if (first->done_at > at) return;
    const InFlightRequest request = *first;
    in_flight_.erase(first);
    Complete(request);
    RedirtyRewrittenUnits(request);
  }
}

void SimDisk::Complete(const InFlightRequest& request) {
  ++completions_;
  Inode* file = tree_.Find(request.inode);
  if (request.outcome == InFlightRequest::Outcome::kFails) {
    Inode* where = file != nullptr ? file : tree_.Find(request.directory);
    if (request.journal_fails) read_only_ = true;
    if (where != nullptr) CompleteFailed(*where, request);
    return;
  }
  if (file != nullptr && (request.lost_write_fault != IoFaultId() ||
                          request.misdirect_fault != IoFaultId())) {
    LoseOneWrite(*file, request);
  }
  const bool lies = request.outcome == InFlightRequest::Outcome::kFlushIgnored;
  if (lies && request.flushes_device) MarkSyncIgnored(request);
  if (!request.flushes_device || lies) {
    if (file != nullptr) MoveToDevice(*file, request);
    for (NameUnit& unit : tree_.pending_units()) {
      const bool taken =
          request.commits_journal || unit.directory == request.directory;
      if (lies && taken && unit.seq <= request.upto) unit.at_device = true;
    }
    return;
  }
  if (file != nullptr) {
    Persist(*file, request.upto, request.low, request.high, true);
  }
  if (request.commits_journal) {
    CommitJournal(request.upto);
  } else if (options_.profile.syncs_own_names) {
    PersistOwnNames(request);
  } else if (!options_.profile.journal) {
    PersistNames(request);
  }
  Destage(request.issued_at);
  tree_.MakeDurable([&](NameUnit& unit) {
    return unit.at_device && unit.seq <= request.upto;
  });
}

// Marks the units that the caller of an ignored sync believes to be durable.
// Skips journal commits that the kernel started in the background, because no
// caller waits for them.
void SimDisk::MarkSyncIgnored(const InFlightRequest& request) {
  Inode* file = tree_.Find(request.inode);
  if (file == nullptr && request.directory == InodeId()) return;
  ++stats_.syncs_ignored;
  for (NameUnit& unit : tree_.pending_units()) {
    const bool taken =
        request.commits_journal || unit.directory == request.directory;
    unit.sync_ignored |= taken && unit.seq <= request.upto;
  }
  if (file == nullptr) return;
  for (FileUnit& unit : file->units) {
    if (unit.seq > request.upto) break;
    unit.sync_ignored |=
        !unit.is_write() || unit.Overlaps(request.low, request.high);
  }
}

// Without a journal, a sync makes the attributes of the synced file or
// directory durable, and also the names in a synced directory.
void SimDisk::PersistNames(const InFlightRequest& request) {
  tree_.MakeDurable([&](NameUnit& unit) {
    if (unit.seq > request.upto) return false;
    if (unit.kind == NameUnit::Kind::kAttributes) {
      return unit.inode == request.inode || unit.inode == request.directory;
    }
    if (request.directory == InodeId()) return false;
    if (unit.from_directory == InodeId()) {
      return unit.directory == request.directory;
    }
    if (unit.directory == request.directory) unit.to_synced = true;
    if (unit.from_directory == request.directory) unit.from_synced = true;
    return unit.to_synced && unit.from_synced;
  });
}

// For btrfs. A file sync makes the file's names durable, and a directory sync
// makes the names in that directory durable. New directories on the path and
// all earlier changes of the same names become durable too, so that the
// remaining changes can still be committed in order.
//
// If a directory sync saves the removal of a subdirectory, it also saves the
// renames out of that subdirectory: btrfs has logged them, or it commits
// everything (btrfs_record_unlink_dir and btrfs_rmdir in Linux).
void SimDisk::PersistOwnNames(const InFlightRequest& request) {
  using Entry = std::pair<InodeId, std::string>;
  std::set<Entry> entries;
  std::set<InodeId> directories;
  std::set<InodeId> removed;
  std::set<UnitSeq> taken;
  const auto is_own = [&](const NameUnit& unit) {
    if (unit.seq > request.upto) return false;
    if (request.directory == InodeId()) {
      return unit.inode == request.inode || unit.exchanged == request.inode;
    }
    return unit.directory == request.directory ||
           unit.from_directory == request.directory ||
           (unit.kind == NameUnit::Kind::kAttributes &&
            unit.inode == request.directory);
  };
  const std::vector<NameUnit>& pending = tree_.pending_units();
  for (auto unit = pending.rbegin(); unit != pending.rend(); ++unit) {
    const Entry to(unit->directory, unit->name);
    const Entry from(unit->from_directory, unit->from_name);
    if (unit->kind == NameUnit::Kind::kRemove && unit->seq <= request.upto &&
        (unit->directory == request.directory ||
         removed.contains(unit->directory))) {
      removed.insert(unit->inode);
    }
    const bool moves_out = removed.contains(unit->from_directory) &&
                           unit->directory != unit->from_directory;
    if (!is_own(*unit) && !moves_out && !entries.contains(to) &&
        !entries.contains(from) && !directories.contains(unit->inode)) {
      continue;
    }
    taken.insert(unit->seq);
    if (unit->kind == NameUnit::Kind::kAttributes) continue;
    entries.insert(to);
    if (unit->from_directory != InodeId()) entries.insert(from);
    for (const InodeId id : {unit->directory, unit->from_directory}) {
      const Inode* directory = tree_.Find(id);
      if (directory != nullptr && directory->durable_link_count == 0) {
        directories.insert(id);
      }
    }
  }
  if (taken.empty()) return;
  tree_.MakeDurable([&](NameUnit& unit) { return taken.contains(unit.seq); });
}

void SimDisk::ForgetUnit(Inode& file, const FileUnit& unit) {
  if (unit.state == UnitState::kDevice) --device_units_;
  if (unit.state == UnitState::kLost) --file.lost_units;
  if (!unit.is_write()) --file.size_units;
}

// Removes the units for which `covered` returns true from `file.units`, because
// they are durable now. Processes them in order, so the last size change wins.
void SimDisk::PersistIf(Inode& file,
                        absl::FunctionRef<bool(const FileUnit&)> covered) {
  std::size_t left = 0;
  for (std::size_t i = 0; i < file.units.size(); ++i) {
    FileUnit& unit = file.units[i];
    if (!covered(unit)) {
      if (left != i) file.units[left] = std::move(unit);
      ++left;
      continue;
    }
    ForgetUnit(file, unit);
    if (unit.is_write()) {
      if (!file.corrupt_ranges.empty())
        ClearCorruption(file, unit.offset, unit.end());
      continue;
    }
    file.durable_size = unit.offset;
    if (unit.kind == FileUnit::Kind::kTruncate) {
      TruncateEarlierUnits(file, left, unit.offset);
      if (!file.corrupt_ranges.empty()) TruncateStaleRanges(file, unit.offset);
    }
  }
  file.units.resize(left);
  std::erase_if(file.units, [](const FileUnit& unit) {
    return unit.is_write() && unit.length == 0;
  });
}

// A truncation to `size` became durable, so the changes of the first `n` units
// beyond `size` no longer matter. The caller removes writes that are empty now.
void SimDisk::TruncateEarlierUnits(Inode& file, std::size_t n,
                                   std::uint64_t size) {
  for (std::size_t i = 0; i < n; ++i) {
    FileUnit& unit = file.units[i];
    if (!unit.is_write()) {
      unit.offset = std::min(unit.offset, size);
      continue;
    }
    if (unit.end() <= size || unit.length == 0) continue;
    unit.length = size > unit.offset ? size - unit.offset : 0;
    if (unit.old_bytes.size() > unit.length) unit.old_bytes.resize(unit.length);
    if (unit.length > 0) continue;
    ForgetUnit(file, unit);
    unit.state = UnitState::kCached;  // ForgetUnit must not subtract it again
  }
}

void SimDisk::Persist(Inode& file, UnitSeq upto, std::uint64_t low,
                      std::uint64_t high, bool sizes) {
  PersistIf(file, [&](const FileUnit& unit) {
    if (unit.seq > upto) return false;
    if (!unit.is_write()) return sizes;
    return unit.state != UnitState::kLost && unit.Overlaps(low, high);
  });
  RecountDirty(file, upto);
  cache_.Trim();
}

void SimDisk::RecountDirty(Inode& file, UnitSeq upto) {
  dirty_pages_ -= file.dirty_pages;
  file.dirty_pages = 0;
  if (file.units.empty()) {
    file.clean_seq = std::max(file.clean_seq, upto);
    return;
  }
  std::vector<std::uint64_t> pages;
  UnitSeq clean = upto;
  for (const FileUnit& unit : file.units) {
    if (!unit.is_write() || unit.state != UnitState::kCached) continue;
    clean = std::min(clean, unit.seq - 1);
    for (std::uint64_t page = unit.offset / kPageBytes;
         page * kPageBytes < std::min(unit.end(), file.bytes.size()); ++page) {
      pages.push_back(page);
    }
  }
  file.clean_seq = std::max(file.clean_seq, clean);
  std::sort(pages.begin(), pages.end());
  pages.erase(std::unique(pages.begin(), pages.end()), pages.end());
  for (const std::uint64_t page : pages) {
    if (file.pages[page].write_seq > file.clean_seq) ++file.dirty_pages;
  }
  dirty_pages_ += file.dirty_pages;
}

void SimDisk::MoveToDevice(Inode& file, const InFlightRequest& request) {
  const bool lies = request.outcome == InFlightRequest::Outcome::kFlushIgnored;
  if (device_.options().writes_are_durable() && !lies) {
    Persist(file, request.upto, request.low, request.high, false);
  }
  bool growth_cached = false;
  for (FileUnit& unit : file.units) {
    if (unit.seq > request.upto) break;
    const bool covered =
        unit.state == UnitState::kCached &&
        (!unit.is_write() || unit.Overlaps(request.low, request.high));
    if (unit.is_write() && !covered) {
      growth_cached |= unit.extends_file && unit.state == UnitState::kCached;
    } else if (!unit.is_write() && !growth_cached) {
      unit.journaled = true;
    }
    if (!covered || (!unit.is_write() && !lies)) continue;
    unit.state = UnitState::kDevice;
    unit.at = request.done_at;
    ++device_units_;
  }
  RecountDirty(file, request.upto);
}

void SimDisk::CommitSizes(Inode& file, UnitSeq upto) {
  // A truncation may become durable before earlier growth that is not in the
  // journal yet: the durable size then only shrinks.
  std::uint64_t size = file.durable_size;
  bool awaits_journal = false;
  for (const FileUnit& unit : file.units) {
    if (unit.seq > upto || unit.is_write()) continue;
    awaits_journal |= AwaitsJournal(unit);
    if (!awaits_journal) {
      size = unit.offset;
    } else if (unit.kind == FileUnit::Kind::kTruncate) {
      size = std::min(size, unit.offset);
    }
  }
  PersistIf(file, [&](const FileUnit& unit) {
    return unit.seq <= upto && !unit.is_write() && !AwaitsJournal(unit);
  });
  if (awaits_journal) file.durable_size = size;
}

void SimDisk::CommitJournal(UnitSeq upto) {
  for (const InodeId id : dirty_inodes_) {
    Inode* file = tree_.Find(id);
    if (file != nullptr && file->size_units > 0) CommitSizes(*file, upto);
  }
  tree_.MakeDurable([upto](NameUnit& unit) { return unit.seq <= upto; });
}

void SimDisk::SyncAll(UnitSeq upto) {
  ApplyCompletions();
  ++completions_;
  for (const InodeId id : dirty_inodes_) {
    Inode* file = tree_.Find(id);
    if (file != nullptr) Persist(*file, upto, 0, kWholeFile, true);
  }
  tree_.MakeDurable([upto](NameUnit& unit) { return unit.seq <= upto; });
}

// Makes the units durable that had reached the device's cache by `reached_by`.
void SimDisk::Destage(Nanos reached_by) {
  if (device_units_ == 0) return;
  for (const InodeId id : dirty_inodes_) {
    Inode* file = tree_.Find(id);
    if (file == nullptr) continue;
    PersistIf(*file, [reached_by](const FileUnit& unit) {
      return unit.state == UnitState::kDevice && unit.at <= reached_by;
    });
  }
}

}  // namespace wringer::sim
