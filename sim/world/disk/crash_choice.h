// Chooses which persist units (changes that are not durable yet) survive a
// crash. The disk profile has rules "x must be durable before y", called edges.
// Any subset may survive that is closed under them: if it has y, it has x.
//
// MustPrecede defines the edges, pair by pair. `DropUnitsWithoutPredecessors`
// enforces them in one pass over the units. Tests compare the two functions,
// and compare all legal subsets of small workloads with those that
// ChooseSurvivors can produce.
#ifndef WR_SIM_WORLD_DISK_CRASH_CHOICE_H_
#define WR_SIM_WORLD_DISK_CRASH_CHOICE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "sim/world/disk/inode.h"
#include "sim/world/disk/profile.h"

namespace wringer::sim {

// One persist unit, with all the facts that decide whether it survives a crash.
// inode.h explains the letters D, Z, E and R.
struct CrashUnit {
  enum class Kind : std::uint8_t {
    kData,      // D: bytes [low, high) of one sector
    kExtend,    // Z: low = new size, high = old size
    kTruncate,  // Z: low = new size, high = old size
    kName,      // E, R or rename
  };

  UnitSeq seq = 0;
  InodeId inode;  // kName: what the name refers to
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  std::uint64_t sector = 0;         // kData: number of the atomic block
  std::uint64_t extra_sectors = 0;  // further blocks of an atomic write
  UnitSeq truncated_by = 0;  // kData: seq of the first truncation over it, or 0
  Kind kind = Kind::kData;
  bool atomic = false;             // kData: the device cannot tear it
  bool extends_file = false;       // kData: the write extended the file
  bool direct = false;             // kData: the write bypassed the page cache
  bool awaits_journal = false;     // kExtend that is not in the journal yet
  bool write_back_failed = false;  // its write-back failed; cannot survive
  bool must_survive = false;       // this kind of crash cannot lose it
  bool in_flight = false;          // at the device, not completed

  bool kept = false;  // result: whether it survives
};

// True if `a` must be durable before `b` under the profile, so that no crash
// keeps `b` without `a`. REQUIRES: neither unit has `write_back_failed` or
// `must_survive` set.
bool MustPrecede(const DiskProfile& profile, const CrashUnit& a,
                 const CrashUnit& b);

// Drops kept units until the set is closed under the edges. REQUIRES: `units`
// is sorted by seq.
void DropUnitsWithoutPredecessors(const DiskProfile& profile,
                                  std::vector<CrashUnit>* units);

struct CrashOptions {
  // Probability that a unit survives, in parts per million (ppm). If negative,
  // it is drawn from 0, 10, 50, 90 and 100 percent.
  std::int32_t keep_ppm = -1;
  // Key of the random draws. 0: derived from the disk's seed and the number of
  // the crash.
  std::uint64_t random_key = 0;
};

// Sets `kept` of all units, with one random draw for each. In half of the
// crashes, all units after a random position may be dropped too. Then the set
// is closed under the edges, either by dropping units that lack a predecessor
// or by also keeping the predecessors. Returns the `keep_ppm` that was used.
// Unless it is 0 or 100 percent, every legal subset is possible.
std::uint32_t ChooseSurvivors(const DiskProfile& profile,
                              const CrashOptions& options, std::uint64_t key,
                              std::vector<CrashUnit>* units);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_CRASH_CHOICE_H_
