// SQLite as a test of the simulated disk: one setting of SQLite on one disk,
// with the power lost at any call that changes the disk.
//
//   Tally tally = LosePower({.journal = "WAL", .synchronous = "FULL"},
//                           TestOptions("ext4-ordered"), 40);
//
// Every run restores the same database, commits transactions until the power is
// lost, recovers, and compares the tables with the transactions acknowledged.
// 1 KiB pages and a cache of 20 pages make short runs spill and checkpoint.
#ifndef WR_TESTS_SIM_WORLD_DISK_SQLITE_ORACLE_H_
#define WR_TESTS_SIM_WORLD_DISK_SQLITE_ORACLE_H_

#include <cstdint>
#include <ostream>
#include <string>

#include "sim/world/disk/sim_disk.h"

namespace wringer::sim {

// What SQLite is told by `PRAGMA journal_mode` and `PRAGMA synchronous`.
struct SqliteSetting {
  std::string journal;
  std::string synchronous;
};

struct Tally {
  int crashes = 0;
  int lost = 0;  // an older committed state: acknowledged commits are missing
  int corrupt = 0;  // no committed state, a failed check, or unreadable
  std::string first_failure;
};
std::ostream& operator<<(std::ostream& out, const Tally& tally);

// `recoveries`: how often the power is also lost during recovery.
Tally LosePower(const SqliteSetting& setting, const DiskOptions& disk,
                int crashes, int recoveries = 0);

// Digest of every change that a run without a crash makes to the disk.
std::uint64_t TraceOfRun(const SqliteSetting& setting, const DiskOptions& disk,
                         std::uint64_t entropy);

}  // namespace wringer::sim

#endif  // WR_TESTS_SIM_WORLD_DISK_SQLITE_ORACLE_H_
