#include "engine/storage/lsm/filter.h"

#include <algorithm>
#include <cstddef>

namespace wringer::storage::lsm {
namespace {

constexpr std::size_t kCacheLineBytes = 64;
constexpr std::uint32_t kProbeMultiplier = 0x9e3779b9;
constexpr std::uint32_t kMaxProbes = 16;

std::size_t CacheLineOf(std::uint64_t hash, std::size_t lines) {
  return ((hash >> 32) * lines) >> 32;
}

}  // namespace

std::string BuildFilter(const std::vector<std::uint64_t>& hashes,
                        std::uint32_t bits_per_key) {
  // The optimal number of probes is bits_per_key * ln 2.
  const std::uint32_t probes =
      std::clamp<std::uint32_t>(bits_per_key * 69 / 100, 1, kMaxProbes);
  const std::size_t lines = std::max<std::size_t>(
      1, (hashes.size() * bits_per_key + kCacheLineBytes * 8 - 1) /
             (kCacheLineBytes * 8));
  std::string filter(1 + lines * kCacheLineBytes, '\0');
  filter[0] = static_cast<char>(probes);
  for (const std::uint64_t hash : hashes) {
    char* const line =
        filter.data() + 1 + CacheLineOf(hash, lines) * kCacheLineBytes;
    auto h = static_cast<std::uint32_t>(hash);
    for (std::uint32_t i = 0; i < probes; ++i) {
      h *= kProbeMultiplier;
      const std::uint32_t bit = h >> 23;
      line[bit / 8] = static_cast<char>(line[bit / 8] | (1 << (bit % 8)));
    }
  }
  return filter;
}

bool MayContain(Slice filter, std::uint64_t hash) {
  if (filter.size() <= kCacheLineBytes) return true;
  const std::uint32_t probes = static_cast<std::uint8_t>(filter[0]);
  const std::size_t lines = (filter.size() - 1) / kCacheLineBytes;
  const char* const line =
      filter.data() + 1 + CacheLineOf(hash, lines) * kCacheLineBytes;
  auto h = static_cast<std::uint32_t>(hash);
  for (std::uint32_t i = 0; i < probes; ++i) {
    h *= kProbeMultiplier;
    const std::uint32_t bit = h >> 23;
    if ((line[bit / 8] & (1 << (bit % 8))) == 0) return false;
  }
  return true;
}

}  // namespace wringer::storage::lsm
