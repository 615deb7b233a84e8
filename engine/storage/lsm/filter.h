// A Bloom filter is a small bit array that can tell that a key is not in a
// table. Each key sets a few bits, its "probes". Here, all probes of a key lie
// in one line of 64 bytes, so a lookup reads little memory.
//
//   u8 probes, then lines of 64 bytes
// The high half of a key's hash chooses the line. Each probe multiplies the low
// half by an odd constant; the nine highest bits of the product select one bit
// of the line. With ten bits per key, the false positive rate is about 1%.
#ifndef WR_ENGINE_STORAGE_LSM_FILTER_H_
#define WR_ENGINE_STORAGE_LSM_FILTER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::storage::lsm {

// Builds the filter for the keys with these Hash64 values.
std::string BuildFilter(const std::vector<std::uint64_t>& hashes,
                        std::uint32_t bits_per_key);

// Returns false only if the key was not added to the filter. Always returns
// true if `filter` is empty or too short to hold one line.
bool MayContain(Slice filter, std::uint64_t hash);

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_FILTER_H_
