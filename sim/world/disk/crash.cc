// Simulates a crash: lists the persist units (inode.h), chooses the survivors
// according to the profile's ordering rules, undoes the other units, and
// damages the sectors that were being written.
#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/random.h"
#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {
namespace {

using Kind = CrashUnit::Kind;

void FillRandom(RandomDraw draw, std::uint64_t n, std::string* out) {
  out->clear();
  for (std::uint64_t i = 0; i < n; ++i) {
    out->push_back(static_cast<char>(draw.Next()));
  }
}

// Puts random bytes into [low, high), up to the end of the file. Returns 1 if
// it wrote any byte, otherwise 0.
std::uint64_t OverwriteWithGarbage(const Random& draws, std::uint64_t low,
                                   std::uint64_t high, PageTable* bytes) {
  high = std::min(high, bytes->size());
  if (low >= high) return 0;
  std::string garbage;
  FillRandom(draws.At(low), high - low, &garbage);
  bytes->Write(low, garbage);
  return 1;
}

}  // namespace

bool SimDisk::InFlightAt(const Inode& file, const FileUnit& unit) const {
  return std::any_of(in_flight_.begin(), in_flight_.end(),
                     [&](const InFlightRequest& request) {
                       return request.inode == file.id &&
                              unit.seq <= request.upto &&
                              unit.Overlaps(request.low, request.high);
                     });
}

// ------------------------------------------------------------------ expand

namespace {

// A truncation of a file: its sequence number and the new size.
struct Truncation {
  UnitSeq seq;
  std::uint64_t size;
};

std::vector<Truncation> TruncationsOf(const Inode& file) {
  std::vector<Truncation> cuts;
  for (const FileUnit& unit : file.units) {
    if (unit.kind != FileUnit::Kind::kTruncate) continue;
    cuts.push_back({unit.seq, unit.offset});
  }
  return cuts;
}

UnitSeq FindTruncation(const std::vector<Truncation>& cuts, UnitSeq seq,
                       std::uint64_t low) {
  for (const Truncation& cut : cuts) {
    if (cut.seq > seq && cut.size <= low) return cut.seq;
  }
  return 0;
}

}  // namespace

void SimDisk::ExpandFile(const Inode& file, CrashKind kind,
                         std::vector<CrashUnit>* out) const {
  const std::uint64_t tear = TearBytes();
  const std::vector<Truncation> cuts = TruncationsOf(file);
  for (const FileUnit& unit : file.units) {
    CrashUnit u;
    u.seq = unit.seq;
    u.inode = file.id;
    u.write_back_failed = unit.state == UnitState::kLost;
    u.must_survive = kind == CrashKind::kOs && unit.state == UnitState::kDevice;
    if (!unit.is_write()) {
      u.kind = unit.kind == FileUnit::Kind::kExtend ? Kind::kExtend
                                                    : Kind::kTruncate;
      u.low = unit.offset;
      u.high = unit.length;
      u.awaits_journal = AwaitsJournal(unit);
      out->push_back(u);
      continue;
    }
    u.extends_file = unit.extends_file;
    u.direct = unit.direct;
    u.in_flight = InFlightAt(file, unit);
    if (unit.atomic) {
      u.atomic = true;
      u.low = unit.offset;
      u.high = unit.end();
      u.sector = tear == 0 ? 0 : u.low / tear;
      u.extra_sectors = tear == 0 ? 0 : (u.high - 1) / tear - u.sector;
      u.truncated_by = FindTruncation(cuts, unit.seq, u.low);
      out->push_back(u);
      continue;
    }
    for (u.low = unit.offset; u.low < unit.end(); u.low = u.high, ++u.seq) {
      u.sector = tear == 0 ? 0 : u.low / tear;
      u.high =
          tear == 0 ? unit.end() : std::min(unit.end(), (u.sector + 1) * tear);
      u.truncated_by = cuts.empty() ? 0 : FindTruncation(cuts, unit.seq, u.low);
      out->push_back(u);
    }
  }
}

std::vector<CrashUnit> SimDisk::ExpandUnits(CrashKind kind) const {
  std::vector<CrashUnit> out;
  for (const InodeId id : dirty_inodes_) {
    const Inode* file = tree_.Find(id);
    if (file != nullptr) ExpandFile(*file, kind, &out);
  }
  for (const NameUnit& unit : tree_.pending_units()) {
    CrashUnit u;
    u.kind = Kind::kName;
    u.seq = unit.seq;
    u.inode = unit.inode;
    u.must_survive = kind == CrashKind::kOs && unit.at_device;
    out.push_back(u);
  }
  std::sort(out.begin(), out.end(), [](const CrashUnit& a, const CrashUnit& b) {
    return a.seq < b.seq;
  });
  return out;
}

// -------------------------------------------------------------------- undo

void SimDisk::Undo(const FileUnit& unit, std::uint64_t low, std::uint64_t high,
                   PageTable* bytes) {
  low = std::max(low, unit.offset);
  high = std::min(
      {high, unit.is_write() ? unit.end() : unit.length, bytes->size()});
  if (low >= high) return;
  const std::uint64_t known = unit.offset + unit.old_bytes.size();
  if (low < known) {
    const std::uint64_t n = std::min(high, known) - low;
    bytes->Write(low, Slice(unit.old_bytes).substr(low - unit.offset, n));
  }
  bytes->Zero(std::max(low, known), high);
}

void SimDisk::UndoAll(const Inode& file, PageTable* bytes) {
  for (auto unit = file.units.rbegin(); unit != file.units.rend(); ++unit) {
    if (unit->kind == FileUnit::Kind::kExtend) continue;
    if (unit->kind == FileUnit::Kind::kTruncate) bytes->Resize(unit->length);
    Undo(*unit, unit->offset, std::numeric_limits<std::uint64_t>::max(), bytes);
  }
  bytes->Resize(file.durable_size);
}

// ------------------------------------------------------------------- apply

namespace {

// Undoes the lost units of one file. The last size change that survives decides
// the size. Lost writes are undone from the newest to the oldest. Bytes that a
// surviving truncation removed are never restored.
class FileCrash {
 public:
  using UndoFn = void (*)(const FileUnit&, std::uint64_t, std::uint64_t,
                          PageTable*);

  // Changes `*bytes`, which begins as the newest contents of `file`.
  FileCrash(const Inode& file, PageTable* bytes,
            const std::vector<CrashUnit>& units, CrashReport* report,
            UndoFn undo)
      : file_(file),
        bytes_(*bytes),
        units_(units),
        report_(*report),
        undo_(undo) {}

  void Run() {
    std::uint64_t size = file_.durable_size;
    for (const FileUnit& unit : file_.units) {
      if (!unit.is_write() && First(unit)->kept) size = unit.offset;
    }
    for (auto unit = file_.units.rbegin(); unit != file_.units.rend(); ++unit) {
      unit->is_write() ? UndoWrite(*unit) : UndoSize(*unit);
    }
    bytes_.Resize(size);
  }

 private:
  std::vector<CrashUnit>::const_iterator First(const FileUnit& unit) const {
    return std::lower_bound(
        units_.begin(), units_.end(), unit.seq,
        [](const CrashUnit& u, UnitSeq seq) { return u.seq < seq; });
  }

  void UndoSize(const FileUnit& unit) {
    if (First(unit)->kept) {
      if (unit.kind == FileUnit::Kind::kTruncate) {
        cut_ = std::min(cut_, unit.offset);
      }
      return;
    }
    ++report_.units_lost;
    if (unit.sync_ignored) ++report_.lost_after_ignored_sync;
    if (unit.kind == FileUnit::Kind::kExtend) return;
    if (bytes_.size() < unit.length) bytes_.Resize(unit.length);
    undo_(unit, unit.offset, cut_, &bytes_);
  }

  void UndoWrite(const FileUnit& unit) {
    std::uint64_t lost = 0;
    std::uint64_t kept = 0;
    for (auto u = First(unit);
         u != units_.end() && u->high <= unit.end() && u->inode == file_.id &&
         u->kind == Kind::kData && u->low >= unit.offset;
         ++u) {
      if (u->kept) {
        ++kept;
      } else {
        ++lost;
        report_.bytes_lost += u->high - u->low;
        undo_(unit, u->low, std::min(u->high, cut_), &bytes_);
      }
      if (u->high == unit.end()) break;
    }
    report_.units_lost += lost;
    if (unit.sync_ignored) report_.lost_after_ignored_sync += lost;
    if (lost == 0 || kept == 0) return;
    ++report_.writes_torn;
    report_.sectors_torn += lost;
  }

  const Inode& file_;
  PageTable& bytes_;
  const std::vector<CrashUnit>& units_;
  CrashReport& report_;
  UndoFn undo_;
  std::uint64_t cut_ = std::numeric_limits<std::uint64_t>::max();
};

FileLoss LossOfFile(InodeId inode, const std::string& path,
                    const std::vector<CrashUnit>& units) {
  FileLoss loss{path};
  for (const CrashUnit& unit : units) {
    if (unit.inode != inode || unit.kind == Kind::kName) continue;
    if (unit.kind != Kind::kData) {
      if (!unit.kept) loss.lost_size = unit.low;
      continue;
    }
    FileLoss::Extent& extent = unit.kept ? loss.kept : loss.lost;
    extent.from = extent.to == 0 ? unit.low : std::min(extent.from, unit.low);
    extent.to = std::max(extent.to, unit.high);
  }
  return loss;
}

}  // namespace

CrashReport SimDisk::ApplyCrash(CrashKind kind, std::vector<CrashUnit> units) {
  CrashReport report;
  report.units = units.size();
  std::sort(dirty_inodes_.begin(), dirty_inodes_.end());
  for (const InodeId id : dirty_inodes_) {
    Inode* file = tree_.Find(id);
    if (file == nullptr || file->units.empty()) continue;
    const std::uint64_t before = report.units_lost;
    FileCrash(*file, &file->bytes, units, &report, &SimDisk::Undo).Run();
    if (report.units_lost == before) continue;
    report.files.push_back(file->path);
    report.losses.push_back(LossOfFile(id, file->path, units));
  }
  if (kind == CrashKind::kPower) TearInFlight(units, &report);
  std::vector<UnitSeq> kept_names;
  for (const CrashUnit& u : units) {
    if (u.kind != Kind::kName) continue;
    if (u.kept) {
      kept_names.push_back(u.seq);
      continue;
    }
    ++report.names_lost;
    ++report.units_lost;
  }
  tree_.MakeDurable([&](NameUnit& unit) {
    const bool kept =
        std::binary_search(kept_names.begin(), kept_names.end(), unit.seq);
    if (!kept) report.files.push_back(tree_.Find(unit.inode)->path);
    if (!kept && unit.sync_ignored) ++report.lost_after_ignored_sync;
    return kept;
  });
  std::sort(report.files.begin(), report.files.end());
  report.files.erase(std::unique(report.files.begin(), report.files.end()),
                     report.files.end());
  tree_.ResetToDurableTree();
  StartMount();
  return report;
}

// Adds the damage of a power loss that the options or the profile ask for. Puts
// garbage into sectors that were being written, kept or not, and into their
// neighbours. Also puts garbage ("stale bytes") at the end of files whose new
// size survived without its data.
void SimDisk::TearInFlight(const std::vector<CrashUnit>& units,
                           CrashReport* report) {
  const bool knobs = options_.torn_garbage_ppm > 0 || options_.neighbour_damage;
  if (!knobs && !options_.profile.stale_tail) return;
  const Random chance(options_.seed, PurposeId("disk.crash.ruin"),
                      options_.disk_id, crashes_);
  const Random bytes(options_.seed, PurposeId("disk.crash.garbage"),
                     options_.disk_id, crashes_);
  const std::uint64_t physical = options_.device.physical_sector;
  std::set<std::pair<InodeId, std::uint64_t>> held;
  for (const CrashUnit& u : units) {
    if (u.kind == Kind::kData && u.kept) held.insert({u.inode, u.sector});
  }
  for (const CrashUnit& u : units) {
    if (u.kind != Kind::kData || u.atomic) continue;
    Inode* file = tree_.Find(u.inode);
    RandomDraw draw = chance.At(u.seq);
    const bool garbage = draw.Chance(options_.torn_garbage_ppm);
    const bool coin = draw.Chance(500'000);
    if (u.in_flight && garbage) {
      report->sectors_corrupted +=
          OverwriteWithGarbage(bytes, u.low, u.high, &file->bytes);
    }
    if (u.in_flight && options_.neighbour_damage && coin) {
      const std::uint64_t start = u.low / physical * physical;
      report->sectors_corrupted +=
          OverwriteWithGarbage(bytes, start, u.low, &file->bytes);
      const std::uint64_t end = ((u.high - 1) / physical + 1) * physical;
      report->sectors_corrupted +=
          OverwriteWithGarbage(bytes, u.high, end, &file->bytes);
    }
    if (options_.profile.stale_tail && u.extends_file && !u.kept &&
        !u.in_flight && coin && !held.contains({u.inode, u.sector})) {
      const std::uint64_t low = std::max(u.low, file->durable_size);
      report->sectors_corrupted +=
          OverwriteWithGarbage(bytes, low, u.high, &file->bytes);
    }
  }
}

CrashReport SimDisk::Crash(CrashKind kind, const CrashOptions& options) {
  ApplyCompletions();
  ++crashes_;
  std::vector<CrashUnit> units = ExpandUnits(kind);
  const std::uint64_t key =
      options.random_key != 0
          ? RandomKey(options.random_key, PurposeId("disk.crash"))
          : RandomKey(options_.seed, PurposeId("disk.crash"), options_.disk_id,
                      crashes_);
  const std::uint32_t keep_ppm =
      ChooseSurvivors(options_.profile, options, key, &units);
  CrashReport report = ApplyCrash(kind, std::move(units));
  report.keep_ppm = keep_ppm;
  return report;
}

CrashReport SimDisk::PowerLoss(const CrashOptions& crash) {
  return Crash(CrashKind::kPower, crash);
}

CrashReport SimDisk::OsCrash(const CrashOptions& crash) {
  return Crash(CrashKind::kOs, crash);
}

PageTable SimDisk::ContentsAfterCrash(const Inode& file,
                                      const std::vector<CrashUnit>& units) {
  PageTable bytes = file.bytes;
  CrashReport report;
  FileCrash(file, &bytes, units, &report, &SimDisk::Undo).Run();
  return bytes;
}

std::vector<CrashUnit> SimDisk::PendingUnits() {
  ApplyCompletions();
  return ExpandUnits(CrashKind::kPower);
}

CrashReport SimDisk::PowerLossWithSurvivors(
    const std::vector<CrashUnit>& units) {
  ++crashes_;
  std::vector<CrashUnit> chosen = PendingUnits();
  WR_CHECK(chosen.size() == units.size());
  for (std::size_t i = 0; i < units.size(); ++i) {
    WR_CHECK(chosen[i].seq == units[i].seq);
    chosen[i].kept = units[i].kept;
  }
  DropUnitsWithoutPredecessors(options_.profile, &chosen);
  return ApplyCrash(CrashKind::kPower, std::move(chosen));
}

}  // namespace wringer::sim
