// The world in which the design runs: network, disks, clocks, processors.
//
// A network profile sets all values of LinkQuality; explicit keys override
// them.
#ifndef WR_SIM_SCENARIO_WORLD_SPEC_H_
#define WR_SIM_SCENARIO_WORLD_SPEC_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/target_spec.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

enum class NetworkProfile : std::uint8_t {
  kLan,
  kWan,
  kFlakyWifi,
  kPerfect,  // zero loss, a constant 1 us
};

enum class MessageOrder : std::uint8_t {
  kFifo,  // one connection per directed pair; resets at crashes and partitions
  kAny,   // datagrams
};

// The properties of every directed link, unless `links` overrides them.
struct LinkQuality {
  Delay latency{80 * kMicrosecond, 160 * kMicrosecond, 20 * kMicrosecond};
  Ppm loss = 0;
  Ppm duplicate = 0;
  Ppm reorder = 0;  // order = "any": share of messages with an extra delay
  Nanos reorder_by = 1 * kMillisecond;      // greatest extra delay
  std::uint64_t bandwidth = 1'250'000'000;  // bytes per second; 0: unlimited
  bool operator==(const LinkQuality&) const = default;
};

// Overrides the properties of some links: both ways between the two targets in
// `between`, or one way from `from` to `to`. Later entries win.
struct LinkSpec {
  std::vector<Target> between;  // exactly two, or empty
  std::vector<Target> from;     // with `to`
  std::vector<Target> to;
  std::optional<Delay> latency;
  std::optional<Ppm> loss;
  std::optional<Ppm> duplicate;
  std::optional<Ppm> reorder;
  std::optional<std::uint64_t> bandwidth;
  bool operator==(const LinkSpec&) const = default;
};

struct NetworkSpec {
  NetworkProfile profile = NetworkProfile::kLan;
  MessageOrder order = MessageOrder::kFifo;
  LinkQuality quality;
  // Bytes per second that a node can send to all others together; unset:
  // unlimited.
  std::optional<std::uint64_t> port;
  std::vector<LinkSpec> links;
  // Only for programs; see guest::TcpBehavior.
  Ppm split = 0;
  bool unreachable = false;
  bool operator==(const NetworkSpec&) const = default;
};

// The link values that a profile stands for.
LinkQuality QualityOf(NetworkProfile profile);

// Service times and capabilities of each device: sim/world/disk/README.md.
enum class DiskDevice : std::uint8_t {
  kHdd7200,
  kSataSsd,
  kNvmeConsumer,
  kNvmeDatacenter,
  kCloudVolume,
  kPerfect,  // no time passes
};
// Which unsynced changes may survive a power loss: sim/world/disk/README.md.
enum class FileSystemProfile : std::uint8_t {
  kExt4Ordered,
  kPosixStrict,
  kExt4Writeback,
  kXfsLike,
  kCowLike,
  kPrefix,
  kRaw,
};
// What happens to dirty pages whose sync failed.
enum class AfterFsyncError : std::uint8_t {
  kCleanButLost,  // ext4, XFS: marked clean, new bytes readable until evicted
  kStaysDirty,    // ZFS, FreeBSD: the next sync writes them again
  kSticky,        // every later sync of the file fails as well
  kReverts,       // Btrfs: pages go back to their last durable bytes
};

struct DiskSpec {
  DiskDevice device = DiskDevice::kNvmeDatacenter;
  std::optional<NanosRange> flush;  // duration of a sync; unset: by device
  FileSystemProfile file_system = FileSystemProfile::kExt4Ordered;
  std::uint64_t capacity = 1 * kGiB;
  std::uint64_t sector = 512;       // logical sector
  std::uint64_t torn_writes = 512;  // bytes written atomically; 0: no tearing
  // Share of the sectors being written at a power loss that become garbage.
  Ppm torn_garbage = 0;
  // A power loss during a write may damage adjacent bytes in the same physical
  // sector. The device reports this property to the engines.
  bool neighbour_damage = false;
  AfterFsyncError after_fsync_error = AfterFsyncError::kCleanButLost;
  std::uint64_t page_cache = 64 * kMiB;
  bool operator==(const DiskSpec&) const = default;
};

// Drawn once per node at the start of the run.
struct ClockSpec {
  NanosRange offset{-1 * kMillisecond, 1 * kMillisecond};  // of the wall clock
  PpmRange drift{-50, 50};  // rate error of the wall and monotonic clocks
  bool operator==(const ClockSpec&) const = default;
};

// The simulated CPU time of a node's work. Each node has one core.
struct CpuSpec {
  Nanos message = 3 * kMicrosecond;  // per message sent or handled
  Nanos apply = 2 * kMicrosecond;    // per command executed
  Nanos kib = 300;                   // per KiB encoded, decoded or checksummed
  bool operator==(const CpuSpec&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_WORLD_SPEC_H_
