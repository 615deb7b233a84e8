// Measures the parts that no scenario can drive directly, for rows.py. Prints
// one JSON object.
#include <algorithm>
#include <cstdint>
#include <iostream>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/storage/lsm/filter.h"
#include "sim/world/disk/device_model.h"

namespace wringer::sim {
namespace {

double FalsePositivePercent(std::uint32_t bits_per_key) {
  constexpr int kKeys = 100'000;
  std::vector<std::uint64_t> hashes;
  for (int i = 0; i < kKeys; ++i) hashes.push_back(Hash64(absl::StrCat(i)));
  const std::string filter = storage::lsm::BuildFilter(hashes, bits_per_key);
  int passed = 0;
  for (int i = kKeys; i < 2 * kKeys; ++i) {
    passed += storage::lsm::MayContain(filter, Hash64(absl::StrCat(i)));
  }
  return 100.0 * passed / kKeys;
}

// Includes the final flush, so that the write cache does not hide any of them.
double ScatteredWritesPerSecond() {
  constexpr std::uint64_t kWrites = 20'000;
  DeviceModel device(FindDevicePreset("hdd-7200").value(), 1, 1);
  Nanos at = 0;
  for (std::uint64_t i = 1; i <= kWrites; ++i) {
    at = device.Write(at, i << 30, 4096, 1);
  }
  return double{kWrites} * kSecond / static_cast<double>(device.Flush(at));
}

// Each of 64 readers sends its next request when the last one is complete.
double ReadMegabytesPerSecond(Slice preset) {
  constexpr std::uint64_t kReads = 20'000;
  constexpr std::uint64_t kBytes = 1 << 20;
  DeviceModel device(FindDevicePreset(preset).value(), 1, 1);
  std::vector<Nanos> readers(64, 0);
  for (std::uint64_t i = 0; i < kReads; ++i) {
    Nanos& next = *std::min_element(readers.begin(), readers.end());
    next = device.Read(next, i * kBytes, kBytes);
  }
  return 1e3 * kReads * kBytes / static_cast<double>(device.done_at());
}

void Print() {
  std::cout << "{\"bloom\": [" << FalsePositivePercent(4) << ", "
            << FalsePositivePercent(10) << "], \"scattered_writes\": ["
            << ScatteredWritesPerSecond() << "], \"parallel_reads\": ["
            << ReadMegabytesPerSecond("sata-ssd") << ", "
            << ReadMegabytesPerSecond("cloud-volume") << ", "
            << ReadMegabytesPerSecond("nvme-datacenter") << "]}\n";
}

}  // namespace
}  // namespace wringer::sim

int main() { wringer::sim::Print(); }
