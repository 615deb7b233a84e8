// Samples the nodes over time, for the charts in reports (node_curves.h).
//
// The run calls Poll between events, so recording schedules nothing and does
// not change the digest. Samples are combined in buckets, which are periods of
// equal length. There are at most kMaxBuckets buckets: when all are used,
// neighbours are merged in pairs.
#ifndef WR_SIM_SYSTEMS_KV_RUN_CURVE_RECORDER_H_
#define WR_SIM_SYSTEMS_KV_RUN_CURVE_RECORDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "sim/harness/node_curves.h"
#include "sim/systems/kv/cluster/cluster.h"

namespace wringer::sim {

class CurveRecorder {
 public:
  static constexpr std::size_t kMaxBuckets = 512;

  // If `max_lag` is set, also records the periods in which a node's lag
  // exceeds it. REQUIRES: `cluster` outlives this object.
  CurveRecorder(const Cluster* cluster, std::optional<std::uint64_t> max_lag);

  // Call it when the load begins. Until then, Poll does nothing.
  void Start(Nanos now);
  void Poll(Nanos now) {
    if (now >= next_poll_) Record(now);
    if (max_lag_ && !bucket_durations_.empty()) RecordLagPeriods(now);
  }
  NodeCurves Curves() const;

 private:
  // A replica. Keeps its last values while its node is down or boots.
  struct ReplicaProgress {
    std::size_t node = 0;  // index in nodes_
    LogPosition executed;
    bool member = true;  // false: removed from the group; gets no new entries
  };
  struct Group {
    GroupId id;
    std::vector<ReplicaProgress> replicas;
    LogPosition newest;  // the newest entry that any copy has executed
    // The leader whose member list was used to set ReplicaProgress::member.
    NodeId leader;
    std::uint64_t voters_version = 0;
  };
  struct Point {
    std::uint64_t lag = 0;
    std::uint64_t backlog = 0;
    Nanos queue_time = 0;
    std::uint64_t queued_messages = 0;
    std::uint64_t disk_used = 0;
    std::uint64_t log_bytes = 0;
    NodeWork work;
  };
  struct Node {
    const SimNode* node = nullptr;
    std::uint64_t lag = 0;      // now
    std::uint64_t backlog = 0;  // now
    // Messages queued for the CPU (CountQueuedMessages).
    std::uint64_t queued_messages = 0;
    Nanos queue_time = 0;  // its disk's total, at the last sample
    NodeWork work;         // total since its start, at the last sample
    std::vector<Point> points;
    std::vector<LagPeriod> lag_periods;
    bool is_lagging = false;  // the last of `lag_periods` has not ended
  };

  void Record(Nanos now);
  void RecordLagPeriods(Nanos now);
  void SampleLag();
  void SampleLogs(Group* group);
  void SampleStores();
  void UpdateMembers(NodeId leader, const replication::Status& status,
                     Group* group) const;
  void MergeBuckets();
  void CountQueuedMessages(Nanos now);

  const Cluster* const cluster_;
  const std::optional<std::uint64_t> max_lag_;
  std::vector<Node> nodes_;
  std::vector<Group> groups_;            // empty in models without a log
  std::vector<Nanos> bucket_durations_;  // the time that each bucket covers
  Nanos bucket_width_;
  Nanos start_ = 0;
  Nanos last_poll_ = 0;
  Nanos next_poll_;
  Nanos next_queue_sample_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_CURVE_RECORDER_H_
