#include "sim/systems/kv/run/leak_detector.h"

#include <algorithm>
#include <memory>
#include <string>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "engine/design/engine_cost.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::sim {
namespace {

using enum Leak::Kind;

// The longest timeout of anything that is counted here, and some time for the
// cleanup after it.
constexpr Nanos kCleanupTimeout =
    replica::SnapshotReceiver::kAbandonedAfter + 10 * kSecond;
constexpr int kPageCountAttempts = 4;
constexpr Nanos kPageCountPause = 130 * kMillisecond;
// Beside its readers, a replica has about ten fibers: for its log and journal,
// the applier, snapshots, maintenance and the scrub. A node has fewer.
constexpr std::uint64_t kMaxFibersPerReplica = 16;
// A model may have replication::kMaxTimers. The other parts of a replica have
// one or two each, and each fiber may sleep.
constexpr std::uint64_t kMaxTimersPerReplica = 64;

// The size of the log and of the engine's journal.
std::uint64_t LogBytes(const replica::ReplicaOptions& options,
                       const DurableImage& disk) {
  const std::string log = options.log.directory + "/";
  const std::string journal = options.engine.directory + "/journal/";
  std::uint64_t bytes = 0;
  for (const auto& [path, contents] : disk.files()) {
    if (absl::StartsWith(path, log) || absl::StartsWith(path, journal)) {
      bytes += disk.contents()[contents].size();
    }
  }
  return bytes;
}

// Segments are removed only at a checkpoint, and a crash or a disk error may
// put that off until the next one. reserve_bytes() covers both intervals with
// the headers of their records.
std::uint64_t MaxLogBytes(const Scenario& scenario,
                          const replica::Replica& replica,
                          std::uint64_t free_bytes) {
  const replica::ReplicaOptions& options = replica.options();
  const wal::WalOptions& wal = options.log.wal;
  std::uint64_t bytes =
      options.reserve_bytes() + 2 * (wal.segment + wal.prefill);
  if (!replica.capabilities().has_log) {
    // An engine with a write buffer shortens its journal when it flushes that.
    return bytes + 4 * settings::CostOf(Kv(scenario).storage).buffer_bytes;
  }
  const std::uint64_t last = replica.log().last().index.value();
  const std::uint64_t kept = options.replication.model == "raft"
                                 ? options.replication.raft.keep_entries
                                 : replication::kPrimaryBackupKeptEntries;
  bytes += options.keep_log +
           replica.log().BytesAfter(LogIndex(last - std::min(last, kept)));
  // Until its next checkpoint, a leader keeps what a follower has needed.
  const bool ships =
      replica.is_leader() && options.replication.members.size() > 1;
  return bytes +
         (ships ? free_bytes / replica::Maintenance::kRetainedLogSpaceDivisor
                : 0);
}

// Without those in subdirectories.
std::uint64_t CountFilesIn(const std::string& directory,
                           const DurableImage& disk) {
  const std::string prefix = directory + "/";
  return std::uint64_t(absl::c_count_if(disk.files(), [&](const auto& file) {
    Slice name = file.first;
    return absl::ConsumePrefix(&name, prefix) && !absl::StrContains(name, '/');
  }));
}

// Adds the amounts of one replica, whether or not they exceed their limits.
void AddResourceUsage(const Scenario& scenario, const replica::Replica& replica,
                      SimNode& node, const DurableImage& disk, Leak of,
                      bool requests_may_be_open, std::vector<Leak>* all) {
  const auto add = [&](Leak::Kind kind, std::uint64_t amount,
                       std::uint64_t limit) {
    all->push_back({of.node, of.group, kind, amount, limit});
  };
  const replica::ReplicaOptions& options = replica.options();
  const replica::ResourceUsage held = replica.resource_usage();
  add(kRequests, held.requests,
      requests_may_be_open ? options.limits.open_requests : 0);
  add(kMessages, held.messages, 0);
  add(kLocks, held.locks, 0);
  add(kSnapshots, held.arriving_snapshots, 0);
  add(kSessions, replica.Inspect().sessions, options.sessions.max_sessions);
  add(kLogBytes, LogBytes(options, disk),
      MaxLogBytes(scenario, replica, node.disk().free_bytes()));
  add(kReadViews, held.read_views, 0);
  const bool disk_is_full = node.disk().free_bytes() < options.reserve_bytes();
  add(kMaintenanceWork, held.has_maintenance_work && !disk_is_full, 0);
  // EngineStats::files omits those that read views and running work hold. One
  // more may be left from a failed attempt to replace a file.
  const std::uint64_t files = replica.engine_stats().files;
  if (files > 0 && held.read_views == 0 && !held.has_maintenance_work) {
    add(kFiles, CountFilesIn(options.engine.directory, disk), files + 1);
  }
}

}  // namespace

bool LeakDetector::LacksReplica(const replica::Replica& leader) const {
  const GroupId group = leader.group();
  std::uint32_t copies = 0;
  for (const auto& node : cluster_.nodes()) {
    const NodeId id = node->id();
    if (!recoverability_.IsHealed(id, group)) return true;
    const bool member =
        node->Serves(group) && recoverability_.IsMember(id, group);
    if (!member && absl::c_linear_search(leader.status()->voters, id)) {
      return true;
    }
    if (member && id != cluster_.Witness()) ++copies;
  }
  return copies < DesignOf(scenario_).ReplicationFactor(scenario_);
}

std::vector<Leak> LeakDetector::ResourcesOverLimit() {
  std::vector<Leak> all;
  for (const auto& node : cluster_.nodes()) {
    if (!node->up() || recoverability_.IsWaived(*node)) continue;
    const NodeId id = node->id();
    const DurableImage disk = node->disk().VisibleImage();
    std::uint64_t fibers = kMaxFibersPerReplica;
    for (const auto& replica : node->replicas()) {
      const GroupId group = replica->group();
      const replica::ReplicaLimits& limits = replica->options().limits;
      fibers += kMaxFibersPerReplica + limits.read_fibers + limits.query_fibers;
      if (!node->Serves(group) || !recoverability_.IsMember(id, group))
        continue;
      // Idle clients still poll the directory, so some request may always be
      // open. Requests leak only if the oldest one stays the same.
      const std::uint64_t oldest = replica->resource_usage().oldest_request;
      const bool moves_on =
          initial_oldest_request_.try_emplace({id, group}, oldest)
              .first->second != oldest;
      AddResourceUsage(
          scenario_, *replica, *node, disk,
          {.node = id, .group = cluster_.sharded() ? group.value() : 0},
          moves_on || (replica->is_leader() && LacksReplica(*replica)), &all);
    }
    all.push_back({id, 0, kFibers, node->runtime().fibers().size(), fibers});
    all.push_back({id, 0, kTimers, node->runtime().pending_events(),
                   kMaxTimersPerReplica * (node->replicas().size() + 1)});
  }
  std::erase_if(all, [](const Leak& one) { return one.amount <= one.limit; });
  return all;
}

void LeakDetector::Measure() {
  std::vector<Leak> excess = ResourcesOverLimit();
  if (!suspected_leaks_) first_poll_ = cluster_.now();
  std::erase_if(excess, [this](const Leak& now) {
    return suspected_leaks_ &&
           absl::c_none_of(*suspected_leaks_, [&now](const Leak& old) {
             return std::tie(old.node, old.group, old.kind) ==
                    std::tie(now.node, now.group, now.kind);
           });
  });
  suspected_leaks_ = std::move(excess);
  // A look copies the directory of each disk, so looks become rarer.
  next_poll_ = cluster_.now() + (cluster_.now() - first_poll_) / 8;
}

// An engine that cannot read its pages is judged by the final reads.
std::vector<Leak> LeakDetector::FindUnusedBytes(RunLoop* loop) {
  struct Count {
    std::vector<Leak> leaks;
    std::size_t pending = 0;
  };
  const auto count = std::make_shared<Count>();
  for (const auto& node : cluster_.nodes()) {
    if (!node->up() || recoverability_.IsWaived(*node)) continue;
    for (const auto& replica : node->replicas()) {
      const GroupId group = replica->group();
      if (!node->Serves(group) || !recoverability_.IsMember(node->id(), group))
        continue;
      ++count->pending;
      Leak leak{node->id(), cluster_.sharded() ? group.value() : 0,
                kUnusedBytes};
      node->runtime().Spawn(
          "page count", [count, leak, engine = replica->engine()]() mutable {
            leak.amount = engine->CountUnusedBytes().value_or(0);
            if (leak.amount > 0) count->leaks.push_back(leak);
            --count->pending;
          });
    }
  }
  loop->RunFor(kCleanupTimeout, [&count] { return count->pending == 0; });
  return count->leaks;
}

void LeakDetector::Poll() {
  if (!result_.converged_after || cluster_.now() < next_poll_) return;
  if (!suspected_leaks_ || !suspected_leaks_->empty()) Measure();
}

void LeakDetector::Finish(RunLoop* loop) {
  if (!result_.converged_after || !result_.liveness.unserved_requests.empty())
    return;
  if (!suspected_leaks_ || !suspected_leaks_->empty()) Measure();
  const auto none = [this] { return suspected_leaks_->empty(); };
  if (!none() && !loop->RunFor(kCleanupTimeout, none)) Measure();
  next_poll_ = kNever;
  // A step of the scrub holds pages for a moment.
  for (int attempt = 0; none() || attempt > 0; ++attempt) {
    suspected_leaks_ = FindUnusedBytes(loop);
    if (none() || attempt == kPageCountAttempts) break;
    loop->RunTo(cluster_.now() + kPageCountPause * (attempt + 1));
  }
  if (!loop->has_ended_early()) Kv(result_).leaks = suspected_leaks_;
}

}  // namespace wringer::sim
