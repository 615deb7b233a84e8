#include "sim/world/disk/crash_choice.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "engine/base/check.h"

namespace wringer::sim {
namespace {

using Kind = CrashUnit::Kind;

bool IsSizeChange(const CrashUnit& u) {
  return u.kind == Kind::kExtend || u.kind == Kind::kTruncate;
}

// Whether a truncation that was issued before unit `seq` cut off data unit `a`.
bool TruncatedBefore(const CrashUnit& a, UnitSeq seq) {
  return a.truncated_by != 0 && a.truncated_by < seq;
}

bool ShareSector(const CrashUnit& a, const CrashUnit& b) {
  return a.sector <= b.sector + b.extra_sectors &&
         b.sector <= a.sector + a.extra_sectors;
}

// The first byte of the last page of a file that has the size of `extend`.
std::uint64_t LastPageStart(const CrashUnit& extend) {
  return extend.low == 0 ? 0 : (extend.low - 1) / kPageBytes * kPageBytes;
}

// A later size waits for `data` if its last page starts below this offset.
std::uint64_t SizeDependencyLimit(const DiskProfile& profile,
                                  const CrashUnit& data) {
  if (!data.extends_file) return 0;
  if (data.direct && profile.delayed_size) {
    return std::numeric_limits<std::uint64_t>::max();
  }
  return profile.last_page_before_size ? data.high : 0;
}

// Whether `size` may be durable without earlier growth that is not in the
// journal. That growth would wait for its own last page, which may be late.
bool MayPersistBeforeEarlierGrowth(const DiskProfile& profile,
                                   const CrashUnit& size) {
  return profile.last_page_before_size && size.kind == Kind::kExtend;
}

// Whether `a` must be durable before `b`, if both are units of one file and `a`
// was issued first.
bool PrecedesInFile(const DiskProfile& profile, const CrashUnit& a,
                    const CrashUnit& b) {
  if (a.kind == Kind::kTruncate) {
    return IsSizeChange(b) || b.high > a.low;
  }
  if (a.kind == Kind::kData && b.kind == Kind::kData) {
    return ShareSector(a, b) && !TruncatedBefore(a, b.seq);
  }
  if (a.kind == Kind::kData) {
    return b.kind == Kind::kExtend && !TruncatedBefore(a, b.seq) &&
           SizeDependencyLimit(profile, a) > LastPageStart(b);
  }
  return profile.journal && IsSizeChange(b) &&
         !MayPersistBeforeEarlierGrowth(profile, b);
}

// The state of one file during the forward pass.
struct FileState {
  // A truncation to this size was dropped. Later size changes, and later writes
  // that end beyond this offset, must be dropped too.
  std::uint64_t blocked_from = std::numeric_limits<std::uint64_t>::max();
  bool size_dropped = false;
  // The greatest SizeDependencyLimit of the dropped appends, by
  // CrashUnit::truncated_by.
  std::map<UnitSeq, std::uint64_t> dropped_growth;

  bool LacksData(const CrashUnit& extend) {
    std::erase_if(dropped_growth, [&](const auto& growth) {
      return growth.first != 0 && growth.first < extend.seq;
    });
    return std::ranges::any_of(dropped_growth, [&](const auto& growth) {
      return growth.second > LastPageStart(extend);
    });
  }
};

struct SectorState {
  bool dropped = false;
  UnitSeq truncated_by = 0;
};

using SectorKey = std::pair<std::uint32_t, std::uint64_t>;
template <typename Visit>
void ForEachSector(const CrashUnit& u, Visit visit) {
  for (std::uint64_t i = 0; i <= u.extra_sectors; ++i) {
    visit(SectorKey(u.inode.value(), u.sector + i));
  }
}

// Drops each kept unit that needs a dropped unit. One forward pass is enough,
// because a unit needs only earlier units.
class DropPass {
 public:
  DropPass(const DiskProfile& profile, std::vector<CrashUnit>* units)
      : profile_(profile), units_(*units) {}

  void Run() {
    for (CrashUnit& u : units_) {
      if (u.write_back_failed) {
        u.kept = false;
        continue;
      }
      if (!u.must_survive && u.kept) u.kept = Allowed(u);
      if (!u.kept) NoteDropped(u);
      if (u.kind == Kind::kData) NoteSector(u);
    }
  }

 private:
  bool Allowed(const CrashUnit& u) {
    if (profile_.total_order) return !anything_dropped_;
    if (u.kind == Kind::kName) return !profile_.journal || !journal_broken_;
    FileState& file = files_[u.inode.value()];
    if (u.kind == Kind::kData) {
      return u.high <= file.blocked_from && !SectorBlocked(u);
    }
    if (file.blocked_from != std::numeric_limits<std::uint64_t>::max()) {
      return false;
    }
    if (profile_.journal && journal_broken_) return false;
    if (u.kind == Kind::kExtend && file.LacksData(u)) return false;
    return !profile_.journal || MayPersistBeforeEarlierGrowth(profile_, u) ||
           !file.size_dropped;
  }

  bool SectorBlocked(const CrashUnit& u) const {
    bool blocked = false;
    ForEachSector(u, [&](const SectorKey& sector) {
      const auto found = sectors_.find(sector);
      if (found == sectors_.end() || !found->second.dropped) return;
      const UnitSeq cut = found->second.truncated_by;
      blocked |= cut == 0 || cut > u.seq;
    });
    return blocked;
  }

  void NoteSector(const CrashUnit& u) {
    ForEachSector(u, [&](const SectorKey& sector) {
      sectors_[sector] = {!u.kept, u.truncated_by};
    });
  }

  void NoteDropped(const CrashUnit& u) {
    anything_dropped_ = true;
    if (u.kind == Kind::kName) {
      journal_broken_ = true;
      return;
    }
    FileState& file = files_[u.inode.value()];
    if (u.kind == Kind::kData) {
      if (!u.extends_file) return;
      std::uint64_t& end = file.dropped_growth[u.truncated_by];
      end = std::max(end, SizeDependencyLimit(profile_, u));
      return;
    }
    file.size_dropped = true;
    if (u.kind == Kind::kTruncate) {
      file.blocked_from = std::min(file.blocked_from, u.low);
    }
    if (!u.awaits_journal) journal_broken_ = true;
  }

  const DiskProfile& profile_;
  std::vector<CrashUnit>& units_;
  bool anything_dropped_ = false;
  bool journal_broken_ = false;
  absl::flat_hash_map<std::uint32_t, FileState> files_;
  absl::flat_hash_map<SectorKey, SectorState> sectors_;
};

// The opposite of DropPass: a backward pass that also keeps every unit that a
// kept unit needs. It may keep more than that, so DropPass must still run
// afterwards.
class KeepPredecessorsPass {
 public:
  KeepPredecessorsPass(const DiskProfile& profile,
                       std::vector<CrashUnit>* units)
      : profile_(profile), units_(*units) {}

  void Run() {
    for (auto u = units_.rbegin(); u != units_.rend(); ++u) {
      if (u->write_back_failed) continue;
      u->kept = u->kept || Needed(*u);
      if (u->kept) Require(*u);
    }
  }

 private:
  struct Needs {
    // Earlier truncations to a size below `high` must be kept.
    std::uint64_t high = 0;
    bool sizes = false;
    // The least LastPageStart of the kept sizes.
    std::uint64_t growth_from = std::numeric_limits<std::uint64_t>::max();
  };

  bool Needed(const CrashUnit& u) {
    if (profile_.total_order) return anything_kept_;
    if (u.kind == Kind::kName) return journal_needed_;
    const Needs& needs = needs_[u.inode.value()];
    if (u.kind == Kind::kData) {
      if (SizeDependencyLimit(profile_, u) > needs.growth_from) return true;
      bool needed = false;
      ForEachSector(u, [&](const SectorKey& sector) {
        const auto later = sectors_.find(sector);
        needed |= later != sectors_.end() && !TruncatedBefore(u, later->second);
      });
      return needed;
    }
    if (needs.sizes || (journal_needed_ && !u.awaits_journal)) return true;
    return u.kind == Kind::kTruncate && needs.high > u.low;
  }

  void Require(const CrashUnit& u) {
    anything_kept_ = true;
    if (u.kind == Kind::kName) {
      journal_needed_ = journal_needed_ || profile_.journal;
      return;
    }
    Needs& needs = needs_[u.inode.value()];
    if (u.kind == Kind::kData) {
      ForEachSector(u,
                    [&](const SectorKey& sector) { sectors_[sector] = u.seq; });
      needs.high = std::max(needs.high, u.high);
      return;
    }
    needs.high = std::numeric_limits<std::uint64_t>::max();
    journal_needed_ = journal_needed_ || profile_.journal;
    needs.sizes |=
        profile_.journal && !MayPersistBeforeEarlierGrowth(profile_, u);
    if (u.kind == Kind::kExtend) {
      needs.growth_from = std::min(needs.growth_from, LastPageStart(u));
    }
  }

  const DiskProfile& profile_;
  std::vector<CrashUnit>& units_;
  bool anything_kept_ = false;
  bool journal_needed_ = false;
  absl::flat_hash_map<std::uint32_t, Needs> needs_;
  absl::flat_hash_map<SectorKey, UnitSeq> sectors_;
};

std::uint32_t DrawKeepPpm(RandomDraw* draw) {
  constexpr std::uint32_t kChoices[] = {0, 100'000, 500'000, 900'000,
                                        1'000'000};
  return kChoices[draw->Below(5)];
}

// Draws the probability that write-back stopped at a given unit. Choose then
// decides this for each unit separately, so adding later units does not change
// the result for earlier units.
std::uint32_t DrawWriteBackStopPpm(RandomDraw* draw) {
  constexpr std::uint32_t kChoices[] = {0,       0,       0,      0,
                                        300'000, 100'000, 30'000, 5'000};
  return kChoices[draw->Below(8)];
}

}  // namespace

bool MustPrecede(const DiskProfile& profile, const CrashUnit& a,
                 const CrashUnit& b) {
  if (profile.total_order) return a.seq < b.seq;
  const bool a_name = a.kind == Kind::kName;
  const bool b_name = b.kind == Kind::kName;
  const bool same_file = !a_name && !b_name && a.inode == b.inode;
  if (a.seq >= b.seq) return false;
  if (same_file && PrecedesInFile(profile, a, b)) return true;
  const bool metadata =
      (a_name || IsSizeChange(a)) && (b_name || IsSizeChange(b));
  return profile.journal && metadata && !a.awaits_journal;
}

void DropUnitsWithoutPredecessors(const DiskProfile& profile,
                                  std::vector<CrashUnit>* units) {
  DropPass(profile, units).Run();
}

std::uint32_t ChooseSurvivors(const DiskProfile& profile,
                              const CrashOptions& options, std::uint64_t key,
                              std::vector<CrashUnit>* units) {
  RandomDraw crash = Random(key, PurposeId("disk.crash.style")).At(0);
  const std::uint32_t drawn_ppm = DrawKeepPpm(&crash);
  const std::uint32_t keep_ppm =
      options.keep_ppm < 0 ? drawn_ppm
                           : static_cast<std::uint32_t>(options.keep_ppm);
  const bool grow = crash.Chance(500'000);
  const std::uint32_t cut_ppm = DrawWriteBackStopPpm(&crash);

  const Random cut(key, PurposeId("disk.crash.cut"));
  const Random keep(key, PurposeId("disk.crash.keep"));
  bool reached = true;
  UnitSeq last = 0;
  for (CrashUnit& u : *units) {
    WR_CHECK(last < u.seq);
    last = u.seq;
    if (cut.At(u.seq).Chance(cut_ppm)) reached = keep_ppm == 1'000'000;
    const bool wish = reached && keep.At(u.seq).Chance(keep_ppm);
    u.kept = (wish || u.must_survive) && !u.write_back_failed;
  }
  if (grow) KeepPredecessorsPass(profile, units).Run();
  DropUnitsWithoutPredecessors(profile, units);
  return keep_ppm;
}

}  // namespace wringer::sim
