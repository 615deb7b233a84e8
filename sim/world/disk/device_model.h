// Computes how long device requests take. A device has one queue for all files.
//
// A request goes to the channel that is free first and takes its operation
// cost plus bytes / bandwidth (plus seek and rotation on a hard disk). All
// channels share the bandwidth. Writes are acknowledged from the write cache
// while it has room. A hard disk must seek for each scattered write when it
// writes out the cache. A flush takes a base time plus the time to write out
// the cache. The second part is left out if the cache is protected against
// power loss. If nothing was written since the last flush, a flush costs only
// the command.
// Times are integer nanoseconds. Jitter and stalls are random draws that depend
// on the request number.
#ifndef WR_SIM_WORLD_DISK_DEVICE_MODEL_H_
#define WR_SIM_WORLD_DISK_DEVICE_MODEL_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/random.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

struct DeviceOptions {
  std::string name;
  std::uint32_t channels = 1;
  std::uint32_t logical_sector = 512;
  std::uint32_t physical_sector = 4096;
  // The device claims that a torn write corrupts no other sector.
  bool power_safe_overwrite = true;
  // Largest aligned direct write that a power loss cannot tear; 0: none.
  std::uint32_t atomic_write_max = 0;
  Nanos read_overhead = 0;
  Nanos write_overhead = 0;
  std::uint64_t read_bytes_per_second = 0;   // 0: no limit
  std::uint64_t write_bytes_per_second = 0;  // 0: no limit
  Nanos seek_min = 0;                        // track to track
  Nanos seek_max = 0;
  Nanos rotation_time = 0;
  // The time to move a write from the cache to a new place on the media. It is
  // shorter than a seek for a read, because the device sorts cached writes.
  Nanos scattered_write_time = 0;
  Nanos flush_min = 0;
  Nanos flush_max = 0;
  std::uint64_t flush_bytes_per_second = 0;  // 0: no limit
  std::uint64_t cache_bytes = 0;             // 0: no write cache
  bool power_loss_protected = false;
  std::uint32_t request_bytes_max = 1 << 20;
  // Each request takes longer by a random, exponentially distributed part. This
  // is its mean, in thousandths of the request's normal time.
  std::uint32_t jitter_permille = 0;
  // Rare stalls (garbage collection, retries): chance and mean length.
  std::uint32_t stall_ppm = 0;
  Nanos stall_mean = 0;

  // Whether a completed write survives a power loss without a flush.
  bool writes_are_durable() const {
    return power_loss_protected || cache_bytes == 0;
  }
};

// Returns kNotFound for an unknown preset. The preset "perfect" takes no time.
absl::StatusOr<DeviceOptions> FindDevicePreset(Slice name);
std::vector<std::string> DevicePresetNames();

// The length of a device's queue, summed over time: the time that all requests
// together have spent in it, waiting or being served. The difference between
// two moments, divided by the time between them, is the mean length of the
// queue (`aqu-sz` in iostat).
class QueueTime {
 public:
  void Add(Nanos arrived, Nanos done) {
    if (done <= arrived) return;
    if (open_requests_.size() == prune_threshold_) PruneEndedRequests(arrived);
    open_requests_.push_back({arrived, done});
  }
  // The total up to `now`. It never decreases as `now` grows.
  Nanos Until(Nanos now) const {
    Nanos total = pruned_time_;
    for (const Request& request : open_requests_) total += request.Until(now);
    return total;
  }
  // The queue is empty from `now` on: its requests were lost.
  void Clear(Nanos now) {
    pruned_time_ = Until(now);
    open_requests_.clear();
  }

 private:
  struct Request {
    Nanos arrived = 0;
    Nanos done = 0;
    Nanos Until(Nanos now) const {
      return std::min(done, now) - std::min(arrived, now);
    }
  };
  static constexpr std::size_t kMinPruneThreshold = 8;

  // Forgets requests that have ended, so that the list stays short.
  void PruneEndedRequests(Nanos now) {
    std::erase_if(open_requests_, [&](const Request& request) {
      if (request.done > now) return false;
      pruned_time_ += request.Until(now);
      return true;
    });
    prune_threshold_ = std::max(kMinPruneThreshold, 2 * open_requests_.size());
  }

  std::vector<Request> open_requests_;  // may include requests that have ended
  std::size_t prune_threshold_ = kMinPruneThreshold;
  // Total time of requests removed from `open_requests_`.
  Nanos pruned_time_ = 0;
};

class DeviceModel {
 public:
  DeviceModel(const DeviceOptions& options, std::uint64_t seed,
              std::uint64_t disk);

  // Each takes the arrival time of a request and returns its completion time.
  // `address` is a position on the media; adjacent requests need no seek.
  Nanos Read(Nanos at, std::uint64_t address, std::uint64_t bytes);
  // `runs` is the number of discontiguous pieces. The write does not start
  // before `after`, when a request that it depends on is complete.
  Nanos Write(Nanos at, std::uint64_t address, std::uint64_t bytes,
              std::uint64_t runs, Nanos after = 0);
  Nanos Flush(Nanos at);

  // A slow disk: multiplies all service times by `percent` / 100.
  void SetSlowdown(std::uint32_t percent) { slow_percent_ = percent; }
  // No new request starts before `until`. Earlier requests are not delayed.
  void StallUntil(Nanos until) { stalled_until_ = until; }
  Nanos stalled_until() const { return stalled_until_; }
  // Power was lost at `at`: the queue and the cache are empty.
  void Reset(Nanos at);
  // The time when all requests so far will be complete.
  Nanos done_at() const;

  const DeviceOptions& options() const { return options_; }
  std::uint64_t requests() const { return requests_; }
  // The delays that SetSlowdown and StallUntil have caused so far.
  std::uint64_t requests_slowed() const { return requests_slowed_; }
  Nanos delay_total() const { return delay_total_; }
  const QueueTime& queue_time() const { return queue_time_; }
  // How much of the time before `now` each of its two limits was in use.
  struct Usage {
    Nanos channels = 0;  // the mean of all channels
    Nanos bandwidth = 0;
  };
  Usage UsageUntil(Nanos now) const;

 private:
  // The bytes of a request, as time at the device's full bandwidth.
  struct Transfer {
    Nanos duration = 0;
    Nanos done_in_order = 0;  // if all earlier transfers go first
  };

  Transfer EnqueueTransfer(Nanos at, std::uint64_t bytes, std::uint64_t rate);
  // The request does not end before `earliest`.
  Nanos ScheduleRequest(Nanos at, Nanos service, Transfer transfer,
                        Nanos earliest);
  std::uint64_t CountRequestPieces(std::uint64_t bytes) const;
  Nanos WithJitterAndSlowdown(Nanos service);
  Nanos SeekTo(std::uint64_t address, std::uint64_t bytes);
  void DrainCache(Nanos now);

  DeviceOptions options_;
  Random jitter_random_;
  Random stall_random_;
  Random seek_random_;
  Random flush_random_;
  std::vector<Nanos> channels_free_at_;
  std::uint64_t requests_ = 0;
  std::uint64_t head_address_ = 0;  // address after the last request
  Nanos transfers_done_at_ = 0;
  // The addresses of the last cached write.
  std::uint64_t written_from_ = 0;
  std::uint64_t written_to_ = 0;
  // A scattered write counts as the bytes that the device could have written in
  // the time of its seek.
  std::uint64_t bytes_per_seek_;
  std::uint64_t seeks_since_flush_ = 0;
  std::uint64_t cache_dirty_bytes_ = 0;  // includes writes that wait for room
  Nanos cache_drained_at_ = 0;
  bool written_since_flush_ = false;
  Nanos writes_done_at_ = 0;
  Nanos flush_done_at_ = 0;  // of the last flush that had something to write
  std::uint32_t slow_percent_ = 100;
  Nanos stalled_until_ = 0;
  std::uint64_t requests_slowed_ = 0;
  Nanos delay_total_ = 0;
  QueueTime queue_time_;
  Nanos service_total_ = 0;
  Nanos transfer_total_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_DEVICE_MODEL_H_
