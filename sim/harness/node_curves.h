// Curves for reports: how far each replica lagged behind, and how much work was
// queued for it. The time since the load began is divided into periods of equal
// length (buckets), and a curve has one value for each.
#ifndef WR_SIM_HARNESS_NODE_CURVES_H_
#define WR_SIM_HARNESS_NODE_CURVES_H_

#include <cstdint>
#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

// What a node did in a part of the run.
struct NodeWork {
  Nanos write_stall_time = 0;         // time that writes waited for the engine
  std::uint64_t flushes = 0;          // memtables and checkpoints written
  std::uint64_t compacted_bytes = 0;  // bytes that compactions wrote
  std::uint64_t snapshot_bytes_received = 0;  // bytes of replica snapshots
  std::uint64_t entries_applied = 0;          // log entries

  NodeWork& operator+=(const NodeWork& other) {
    write_stall_time += other.write_stall_time;
    flushes += other.flushes;
    compacted_bytes += other.compacted_bytes;
    snapshot_bytes_received += other.snapshot_bytes_received;
    entries_applied += other.entries_applied;
    return *this;
  }
};

// A period in which every sample of a node's lag exceeded expect.lag.max.
struct LagPeriod {
  Nanos first_sample_at = 0;  // time of the first sample, since the load began
  Nanos last_sample_at = 0;
  std::uint64_t max_lag = 0;  // the greatest lag in the period
};

struct NodeCurve {
  NodeId node;
  // With a log: the number of entries that another replica has executed and
  // this node has not, summed over its groups. Without a log: the number of
  // keys of which another owner has a newer version. The maximum in each
  // bucket.
  std::vector<std::uint64_t> lag;
  // Not stored in buckets, because a wide bucket would join separate periods.
  std::vector<LagPeriod> lag_periods;
  // Entries that the node had appended as leader and not executed yet. The
  // maximum in each bucket.
  std::vector<std::uint64_t> unapplied_entries;
  // How many requests waited for the disk or were served by it: the mean of
  // each bucket, in thousandths.
  std::vector<std::uint64_t> disk_queue;
  // Messages that had arrived and waited for the node's CPU. The maximum in
  // each bucket.
  std::vector<std::uint64_t> cpu_queue;
  // Bytes of the disk that are used by files, or filled by a fault. The maximum
  // in each bucket.
  std::vector<std::uint64_t> disk_used;
  // The part of disk_used that the replicated logs take.
  std::vector<std::uint64_t> log_bytes;
  std::vector<NodeWork> work;
};

struct NodeCurves {
  Nanos bucket_width = 0;  // width of a bucket; the first begins with the load
  std::vector<NodeCurve> nodes;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_NODE_CURVES_H_
