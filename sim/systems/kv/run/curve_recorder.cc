#include "sim/systems/kv/run/curve_recorder.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

// The run calls Poll every 10 ms, so each bucket gets at least one sample.
constexpr Nanos kInitialBucketWidth = 20 * kMillisecond;
constexpr Nanos kPollsPerBucket = 8;

bool ReceivesLogEntries(const replication::Status& leader, NodeId node) {
  const auto has = [node](const std::vector<NodeId>& list) {
    return absl::c_linear_search(list, node);
  };
  return has(leader.voters) || has(leader.voters_next) ||
         has(leader.learners) || has(leader.demoted);
}

// The work since the node started; zero while it is down.
NodeWork WorkOf(const SimNode& node) {
  NodeWork work;
  if (!node.up()) return work;
  for (const auto& replica : node.replicas()) {
    if (replica->status() == nullptr) continue;
    const storage::EngineStats stats = replica->engine_stats();
    work += {.write_stall_time = stats.stall_time,
             .flushes = stats.checkpoints,
             .compacted_bytes = stats.merged_bytes,
             .snapshot_bytes_received = replica->Inspect().snapshot_progress,
             .entries_applied = replica->counters().entries_applied};
  }
  return work;
}

std::uint64_t LogBytesOf(const SimNode& node) {
  std::uint64_t bytes = 0;
  if (!node.up()) return bytes;
  for (const auto& replica : node.replicas()) {
    if (replica->status() == nullptr) continue;
    const log_store::LogStore& log = replica->log();
    bytes += log.BytesAfter(log.base().index);
  }
  return bytes;
}

// The work done since `before`. Counters begin at 0 again after a restart.
NodeWork WorkSince(const NodeWork& before, const NodeWork& now) {
  const auto added = [](auto was, auto is) {
    return is >= was ? is - was : is;
  };
  return {
      .write_stall_time = added(before.write_stall_time, now.write_stall_time),
      .flushes = added(before.flushes, now.flushes),
      .compacted_bytes = added(before.compacted_bytes, now.compacted_bytes),
      .snapshot_bytes_received =
          added(before.snapshot_bytes_received, now.snapshot_bytes_received),
      .entries_applied = added(before.entries_applied, now.entries_applied)};
}

}  // namespace

CurveRecorder::CurveRecorder(const Cluster* cluster,
                             std::optional<std::uint64_t> max_lag)
    : cluster_(cluster),
      max_lag_(max_lag),
      bucket_width_(kInitialBucketWidth),
      next_poll_(std::numeric_limits<Nanos>::max()) {
  for (const auto& node : cluster->nodes())
    nodes_.emplace_back().node = node.get();
  if (cluster->store_mirror() != nullptr) return;
  for (const client::GroupNodes& group : cluster->all_groups()) {
    Group& one = groups_.emplace_back();
    one.id = group.group;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const NodeId id = nodes_[i].node->id();
      if (absl::c_binary_search(group.nodes, id)) {
        one.replicas.emplace_back().node = i;
      }
    }
  }
}

void CurveRecorder::Start(Nanos now) {
  start_ = last_poll_ = next_poll_ = now;
  for (Node& node : nodes_) {
    node.queue_time = node.node->disk().device().queue_time().Until(now);
    node.work = WorkOf(*node.node);
    // Disk usage before the load does not count.
    node.node->disk().TakePeakBytes();
  }
}

void CurveRecorder::UpdateMembers(NodeId leader,
                                  const replication::Status& status,
                                  Group* group) const {
  group->leader = leader;
  group->voters_version = status.voters_version;
  for (ReplicaProgress& copy : group->replicas) {
    copy.member = ReceivesLogEntries(status, nodes_[copy.node].node->id());
  }
}

void CurveRecorder::SampleLogs(Group* group) {
  std::optional<LogPosition> newest;  // unset: no replica runs
  NodeId leader;
  const replication::Status* leads = nullptr;
  for (ReplicaProgress& copy : group->replicas) {
    const SimNode& node = *nodes_[copy.node].node;
    const replica::Replica* const replica = node.FindReplica(group->id);
    const replication::Status* const status =
        replica == nullptr ? nullptr : replica->status();
    if (status == nullptr) continue;
    // A replica that replays its own log after a restart has not fallen behind.
    const LogPosition applied = replica->applied();
    const bool replays = applied.index < copy.executed.index &&
                         copy.executed.index <= status->last_log.index;
    if (!replays) copy.executed = applied;
    newest = std::max(newest.value_or(copy.executed), copy.executed);
    if (status->role != replication::Role::kLeader) continue;
    nodes_[copy.node].backlog +=
        status->last_log.index -
        std::min(status->last_log.index, copy.executed.index);
    if (leads != nullptr && leads->term > status->term) continue;
    leads = status;
    leader = node.id();
  }
  if (newest) group->newest = *newest;
  if (leads != nullptr && (leader != group->leader ||
                           leads->voters_version != group->voters_version)) {
    UpdateMembers(leader, *leads, group);
  }
  for (const ReplicaProgress& copy : group->replicas) {
    const LogIndex reached = copy.executed.index;
    if (!copy.member || reached >= group->newest.index) continue;
    nodes_[copy.node].lag += group->newest.index.value() - reached.value();
  }
}

void CurveRecorder::SampleStores() {
  for (Node& node : nodes_) {
    // While a node boots, the simulator's record of its keys (StoreMirror) is
    // incomplete. So keep the previous lag.
    if (node.node->up() && !node.node->serving()) continue;
    node.lag = cluster_->store_mirror()->KeysBehind(node.node->id());
  }
}

void CurveRecorder::SampleLag() {
  if (cluster_->store_mirror() != nullptr) {
    SampleStores();
  } else {
    for (Node& node : nodes_) node.lag = node.backlog = 0;
    for (Group& group : groups_) SampleLogs(&group);
  }
}

void CurveRecorder::RecordLagPeriods(Nanos now) {
  if (now != last_poll_) SampleLag();  // otherwise Record has just done this
  for (Node& node : nodes_) {
    const bool was_behind =
        std::exchange(node.is_lagging, node.lag > *max_lag_);
    if (!node.is_lagging) continue;
    if (!was_behind)
      node.lag_periods.push_back({.first_sample_at = now - start_});
    LagPeriod& spell = node.lag_periods.back();
    spell.last_sample_at = now - start_;
    spell.max_lag = std::max(spell.max_lag, node.lag);
  }
}

void CurveRecorder::Record(Nanos now) {
  SampleLag();
  // Returns the bucket of time `at`. A bucket includes its end, not its start.
  const auto bucket_of = [this](Nanos at) {
    return static_cast<std::size_t>(std::max<Nanos>(0, at - start_ - 1) /
                                    bucket_width_);
  };
  while (bucket_of(now) >= kMaxBuckets) MergeBuckets();
  CountQueuedMessages(now);
  const std::size_t bucket = bucket_of(now);
  bucket_durations_.resize(std::max(bucket_durations_.size(), bucket + 1));
  bucket_durations_[bucket] += now - last_poll_;
  for (Node& node : nodes_) {
    node.points.resize(bucket_durations_.size());
    Point& point = node.points[bucket];
    const Nanos total = node.node->disk().device().queue_time().Until(now);
    point.queue_time += total - node.queue_time;
    point.lag = std::max(point.lag, node.lag);
    point.backlog = std::max(point.backlog, node.backlog);
    point.queued_messages =
        std::max(point.queued_messages, node.queued_messages);
    point.disk_used =
        std::max(point.disk_used, node.node->disk().TakePeakBytes());
    point.log_bytes = std::max(point.log_bytes, LogBytesOf(*node.node));
    const NodeWork work = WorkOf(*node.node);
    point.work += WorkSince(std::exchange(node.work, work), work);
    node.queue_time = total;
  }
  last_poll_ = now;
  next_poll_ = now + bucket_width_ / kPollsPerBucket;
}

// Counts the messages that wait for each node. This visits all links and their
// messages, so it is done less often if there are many nodes or messages.
void CurveRecorder::CountQueuedMessages(Nanos now) {
  constexpr std::uint64_t kFew = 1000;
  if (now < next_queue_sample_) return;
  const SimNetwork& network = cluster_->network();
  for (Node& node : nodes_)
    node.queued_messages = network.CountWaitingMessages(node.node->id());
  const std::uint64_t nodes = nodes_.size();
  const auto pause = static_cast<Nanos>(1 + network.in_flight() / kFew +
                                        nodes * nodes * nodes / (100 * kFew));
  next_queue_sample_ = now + bucket_width_ * pause;
}

void CurveRecorder::MergeBuckets() {
  bucket_width_ *= 2;
  const std::size_t pairs = (bucket_durations_.size() + 1) / 2;
  bucket_durations_.resize(2 * pairs);
  for (std::size_t i = 0; i < pairs; ++i) {
    bucket_durations_[i] =
        bucket_durations_[2 * i] + bucket_durations_[2 * i + 1];
  }
  bucket_durations_.resize(pairs);
  for (Node& node : nodes_) {
    std::vector<Point>& points = node.points;
    points.resize(2 * pairs);
    for (std::size_t i = 0; i < pairs; ++i) {
      Point both = points[2 * i];
      const Point& next = points[2 * i + 1];
      both.lag = std::max(both.lag, next.lag);
      both.backlog = std::max(both.backlog, next.backlog);
      both.queue_time += next.queue_time;
      both.queued_messages =
          std::max(both.queued_messages, next.queued_messages);
      both.disk_used = std::max(both.disk_used, next.disk_used);
      both.log_bytes = std::max(both.log_bytes, next.log_bytes);
      both.work += next.work;
      points[i] = both;
    }
    points.resize(pairs);
  }
}

NodeCurves CurveRecorder::Curves() const {
  NodeCurves curves;
  curves.bucket_width = bucket_width_;
  for (const Node& node : nodes_) {
    NodeCurve& curve = curves.nodes.emplace_back();
    curve.node = node.node->id();
    curve.lag_periods = node.lag_periods;
    for (std::size_t i = 0; i < node.points.size(); ++i) {
      const Point& point = node.points[i];
      const Nanos time = std::max<Nanos>(1, bucket_durations_[i]);
      curve.lag.push_back(point.lag);
      curve.unapplied_entries.push_back(point.backlog);
      curve.cpu_queue.push_back(point.queued_messages);
      curve.disk_used.push_back(point.disk_used);
      curve.log_bytes.push_back(point.log_bytes);
      curve.work.push_back(point.work);
      curve.disk_queue.push_back(
          static_cast<std::uint64_t>(point.queue_time * 1000 / time));
    }
  }
  return curves;
}

}  // namespace wringer::sim
