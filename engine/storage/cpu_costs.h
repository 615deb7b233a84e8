// The CPU time that the storage engines report to the simulator (env::Cpu).
//
// The figures are fitted to the table "Storage engines" in
// tests/bench/README.md, which was measured on a 2 GHz core. They are the time
// beyond that of the memory engine, because a replica charges that time for
// each read and each write with any engine (replica::CpuCosts). The simulated
// disk charges the system calls.
#ifndef WR_ENGINE_STORAGE_CPU_COSTS_H_
#define WR_ENGINE_STORAGE_CPU_COSTS_H_

#include <cstddef>

#include "engine/base/types.h"

namespace wringer::storage::cpu {

constexpr Nanos CostOfBytes(std::size_t bytes, Nanos per_kib) {
  return static_cast<Nanos>(bytes) * per_kib / 1024;
}

// Searches an index and a block of an LSM table, or the nodes of a B-tree.
inline constexpr Nanos kSearch = 1'400;
// Checks and parses a block or page that was read from a file.
constexpr Nanos Load(std::size_t bytes) { return CostOfBytes(bytes, 350); }
// Merges and encodes the entries of a block or page that is written.
inline constexpr Nanos kTableEntry = 200;
inline constexpr Nanos kNodeEntry = 400;
constexpr Nanos Encode(std::size_t bytes) { return CostOfBytes(bytes, 500); }

// 110 and 340 MB/s of uncompressed data: `zstd -b1 -B8192` on text.
constexpr Nanos Compress(std::size_t bytes) {
  return CostOfBytes(bytes, 9'000);
}
constexpr Nanos Decompress(std::size_t bytes) {
  return CostOfBytes(bytes, 3'000);
}

// SQLite runs a statement for each lookup, scan and write.
inline constexpr Nanos kSqlLookup = 13'000;
inline constexpr Nanos kSqlRow = 700;
inline constexpr Nanos kSqlWrite = 25'000;
inline constexpr Nanos kSqlCommit = 15'000;

}  // namespace wringer::storage::cpu

#endif  // WR_ENGINE_STORAGE_CPU_COSTS_H_
