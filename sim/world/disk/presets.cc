// The presets of devices and file systems. Device figures come from vendor
// manuals and published measurements (README.md); figures without a source are
// round estimates.
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/disk/device_model.h"
#include "sim/world/disk/profile.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kMegabyte = 1'000'000;
constexpr std::uint64_t kMebibyte = 1 << 20;

// One rotation takes 60 s / 7200. Seek and flush times are typical figures.
DeviceOptions Hdd7200() {
  DeviceOptions d;
  d.name = "hdd-7200";
  // The disk emulates 512-byte sectors ("512e"). The model treats them as
  // physical sectors, so a torn write damages no neighbouring sector.
  d.physical_sector = 512;
  d.write_overhead = 100 * kMicrosecond;
  d.read_bytes_per_second = d.write_bytes_per_second = 250 * kMegabyte;
  d.seek_min = 500 * kMicrosecond;
  d.seek_max = 16'500 * kMicrosecond;
  d.rotation_time = 8'333 * kMicrosecond;
  // With their cache on, such disks are specified for 350 to 550 random writes
  // of 4 KiB per second. This is the upper figure.
  d.scattered_write_time = 1'750 * kMicrosecond;
  d.flush_min = 8 * kMillisecond;
  d.flush_max = 17 * kMillisecond;
  d.flush_bytes_per_second = 100 * kMegabyte;
  d.cache_bytes = 64 * kMebibyte;
  d.jitter_permille = 20;
  d.stall_ppm = 200;
  d.stall_mean = 100 * kMillisecond;
  return d;
}

DeviceOptions SataSsd() {
  DeviceOptions d;
  d.name = "sata-ssd";
  d.channels = 8;
  d.read_overhead = 113 * kMicrosecond;
  d.write_overhead = 42 * kMicrosecond;
  d.read_bytes_per_second = 550 * kMegabyte;
  d.write_bytes_per_second = 500 * kMegabyte;
  d.flush_min = 1 * kMillisecond;
  d.flush_max = 5 * kMillisecond;
  d.flush_bytes_per_second = 500 * kMegabyte;
  d.cache_bytes = 32 * kMebibyte;
  d.jitter_permille = 100;
  d.stall_ppm = 50;
  d.stall_mean = 10 * kMillisecond;
  return d;
}

DeviceOptions NvmeConsumer() {
  DeviceOptions d;
  d.name = "nvme-consumer";
  d.channels = 16;
  d.read_overhead = 69 * kMicrosecond;
  d.write_overhead = 14 * kMicrosecond;
  d.read_bytes_per_second = 3500 * kMegabyte;
  d.write_bytes_per_second = 3000 * kMegabyte;
  d.flush_min = 900 * kMicrosecond;
  d.flush_max = 5 * kMillisecond;
  d.flush_bytes_per_second = 3000 * kMegabyte;
  d.cache_bytes = 64 * kMebibyte;
  d.jitter_permille = 100;
  d.stall_ppm = 50;
  d.stall_mean = 5 * kMillisecond;
  return d;
}

DeviceOptions NvmeDatacenter() {
  DeviceOptions d;
  d.name = "nvme-datacenter";
  d.channels = 64;
  d.atomic_write_max = 16 << 10;
  d.read_overhead = 74 * kMicrosecond;
  d.write_overhead = 14 * kMicrosecond;
  d.read_bytes_per_second = 7000 * kMegabyte;
  d.write_bytes_per_second = 4300 * kMegabyte;
  d.flush_min = 12 * kMicrosecond;
  d.flush_max = 60 * kMicrosecond;
  d.cache_bytes = 256 * kMebibyte;
  d.flush_bytes_per_second = 4300 * kMegabyte;
  d.power_loss_protected = true;
  d.jitter_permille = 50;
  d.stall_ppm = 10;
  d.stall_mean = 1 * kMillisecond;
  return d;
}

DeviceOptions CloudVolume() {
  DeviceOptions d;
  d.name = "cloud-volume";
  d.channels = 16;
  d.read_overhead = 600 * kMicrosecond;
  d.write_overhead = 600 * kMicrosecond;
  d.read_bytes_per_second = d.write_bytes_per_second = 250 * kMegabyte;
  d.flush_min = 500 * kMicrosecond;
  d.flush_max = 4 * kMillisecond;
  d.flush_bytes_per_second = 250 * kMegabyte;
  d.cache_bytes = 16 * kMebibyte;
  d.jitter_permille = 300;
  d.stall_ppm = 100;
  d.stall_mean = 50 * kMillisecond;
  return d;
}

// Takes no time; its cache is still volatile, so that syncs still matter.
DeviceOptions PerfectDevice() {
  DeviceOptions d;
  d.name = "perfect";
  d.cache_bytes = 1 << 30;
  return d;
}

std::vector<DeviceOptions> AllPresets() {
  return {Hdd7200(),        SataSsd(),     NvmeConsumer(),
          NvmeDatacenter(), CloudVolume(), PerfectDevice()};
}

}  // namespace

absl::StatusOr<DeviceOptions> FindDevicePreset(Slice name) {
  for (DeviceOptions& d : AllPresets()) {
    if (d.name == name) return std::move(d);
  }
  return absl::NotFoundError(
      absl::StrCat("unknown device preset \"", name, "\""));
}

std::vector<std::string> DevicePresetNames() {
  std::vector<std::string> names;
  for (DeviceOptions& d : AllPresets()) names.push_back(std::move(d.name));
  return names;
}

// --------------------------------------------------------------- profiles

namespace {

DiskProfile JournaledProfile(Slice name) {
  DiskProfile p;
  p.name = std::string(name);
  p.journal = true;
  return p;
}

// With the default option dioread_nolock (Linux 5.6), the size enters the
// journal when the data I/O starts, and the new blocks read as zeros until it
// completes.
DiskProfile Ext4Ordered() {
  DiskProfile p = JournaledProfile("ext4-ordered");
  p.delayed_size = true;
  p.size_before_tail = true;
  p.flushes_replacement = true;
  p.directory_sync_commits = true;
  return p;
}

DiskProfile Ext4Writeback() {
  DiskProfile p = JournaledProfile("ext4-writeback");
  p.flushes_replacement = true;
  p.directory_sync_commits = true;
  p.stale_tail = true;
  return p;
}

// The size is updated when the data I/O completes. Replacing a file by rename
// does not force its data to disk, so the file may be empty after a crash.
DiskProfile XfsLike() {
  DiskProfile p = JournaledProfile("xfs-like");
  p.delayed_size = true;
  p.last_page_before_size = true;
  return p;
}

// A copy-on-write file system. A sync makes one file and its directory entries
// durable. All other changes wait for the periodic commit, every 5 s here (30 s
// in a real btrfs).
DiskProfile Btrfs() {
  DiskProfile p = JournaledProfile("btrfs");
  p.syncs_own_names = true;
  p.delayed_size = true;
  p.last_page_before_size = true;
  p.copies_on_write = true;
  p.checksummed = true;
  p.atomic_bytes = 4096;
  p.sync_failure = SyncFailure::kReverts;
  return p;
}

DiskProfile PosixStrict() {
  DiskProfile p;
  p.name = "posix-strict";
  return p;
}

DiskProfile RawProfile() {
  DiskProfile p;
  p.name = "raw";
  p.durable_metadata = true;
  return p;
}

DiskProfile PrefixProfile() {
  DiskProfile p;
  p.name = "prefix";
  p.total_order = true;
  return p;
}

std::vector<DiskProfile> AllProfiles() {
  return {Ext4Ordered(), PosixStrict(), Ext4Writeback(), XfsLike(),
          Btrfs(),       RawProfile(),  PrefixProfile()};
}

}  // namespace

absl::StatusOr<DiskProfile> FindDiskProfile(Slice name) {
  for (DiskProfile& p : AllProfiles()) {
    if (p.name == name) return std::move(p);
  }
  return absl::NotFoundError(
      absl::StrCat("unknown disk profile \"", name, "\""));
}

std::vector<std::string> DiskProfileNames() {
  std::vector<std::string> names;
  for (DiskProfile& p : AllProfiles()) names.push_back(std::move(p.name));
  return names;
}

}  // namespace wringer::sim
