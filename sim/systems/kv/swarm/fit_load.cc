// Fits the load of a swarm run to what its cluster can carry without faults.
//
// A cluster that is overloaded from the start answers few requests, so its run
// tests little, and says nothing about recovery. The capacity is estimated from
// the usual bottlenecks: syncs, flushes, the replication window, connections
// that execute one command after another, and keys that transactions lock. The
// estimates are low on purpose.
#include <algorithm>

#include "engine/design/engine_cost.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

constexpr std::uint64_t kMinOpsPerSecond = 20;  // operations a second

// The typical duration of a sync (sim/world/disk/README.md).
Nanos SyncTime(const DiskSpec& disk) {
  if (disk.flush) return disk.flush->high;
  switch (disk.device) {
    case DiskDevice::kHdd7200:
      return 12 * kMillisecond;
    case DiskDevice::kSataSsd:
    case DiskDevice::kNvmeConsumer:
      return 3 * kMillisecond;
    case DiskDevice::kCloudVolume:
      return 2 * kMillisecond;
    case DiskDevice::kNvmeDatacenter:
    case DiskDevice::kPerfect:
      break;
  }
  return 50 * kMicrosecond;
}

// The mean size of a key and its value, as far as it exceeds the usual few
// bytes of a key. See ../workload/edge_cases.cc: two keys have 4 KiB, and one
// value in 256 is large, with about half the maximum size.
std::uint64_t MeanKeyValueBytes(const WorkloadSpec& load) {
  return (load.values.low + load.values.high) / 2 +
         load.max_value_size.value_or(0) / 512 +
         (load.edge_cases ? 8 * kKiB / load.keys.count : 0);
}

// A transaction over several groups writes several entries in each of them.
Nanos EntriesPerWrite(const Scenario& s) {
  return Kv(s.cluster).groups > 1 && s.workload.mix.has_transactions() ? 3 : 1;
}

// For how long one operation keeps a disk busy, checkpoints included.
Nanos DiskTimePerOp(const Scenario& s) {
  const Nanos sync = SyncTime(s.disk);
  return EntriesPerWrite(s) *
         (Kv(s).wal.sync == SyncPolicy::kEvery ? 2 * sync : sync * 3 / 4);
}

// The same for the flushes of a write buffer that is full after a few writes.
Nanos FlushTimePerOp(const Scenario& s) {
  const settings::EngineCost cost = CostOf(Kv(s).storage);
  if (cost.buffer_bytes == 0) return 0;
  constexpr std::uint64_t kRecordsOfSession = 200;  // bytes for each write
  const WorkloadSpec& load = s.workload;
  const std::uint64_t bytes =
      std::min(cost.buffer_bytes, MeanKeyValueBytes(load) + kRecordsOfSession);
  const std::uint64_t all = std::max<std::uint64_t>(load.mix.total(), 1);
  const std::uint64_t writes = all - load.mix.get - load.mix.scan;
  return EntriesPerWrite(s) * cost.syncs_per_flush * SyncTime(s.disk) *
         Nanos(bytes * writes) / Nanos(cost.buffer_bytes * all);
}

// From a leader's message until its acknowledgement. If replicas forward it, a
// loss is noticed only after some heartbeats.
Nanos RoundTrip(const Scenario& s) {
  const DesignFacts& facts = DesignOf(s).facts();
  const PrimaryBackupOptions& pb = Kv(s).replication.primary_backup;
  const Nanos hop = s.network.quality.latency.high + SyncTime(s.disk);
  if (!facts.leader_changes || facts.has_elections ||
      pb.ship == ShipTopology::kStar) {
    return 2 * hop;
  }
  const Nanos stalls =
      4 * pb.heartbeat * Nanos{s.network.quality.loss} / 1'000'000;
  return (hop + stalls) * s.cluster.nodes;
}

// The latency of a write in an idle cluster.
Nanos IdleWriteLatency(const Scenario& s) {
  const Nanos rounds = DesignOf(s).facts().has_leader ? 1 : 2;
  return 2 * s.network.quality.latency.high + rounds * RoundTrip(s) +
         Kv(s).wal.delay;
}

// For how long one operation occupies the window of unacknowledged messages.
Nanos WindowTimePerOp(const Scenario& s) {
  const DesignFacts& facts = DesignOf(s).facts();
  if (!facts.leader_changes) return 0;
  constexpr std::uint64_t kHeaderBytes = 100;
  const std::uint64_t entry = MeanKeyValueBytes(s.workload) + kHeaderBytes;
  const auto entries = [entry](const auto& options) {
    return Nanos(options.max_inflight *
                 std::max<std::uint64_t>(1, options.max_batch / entry));
  };
  const Nanos window = facts.has_elections
                           ? entries(Kv(s).replication.raft)
                           : entries(Kv(s).replication.primary_backup);
  return EntriesPerWrite(s) * RoundTrip(s) / window;
}

// A Redis connection waits for each reply, and for a whole timeout if one of
// about four messages is lost.
Nanos ConnectionTimePerOp(const Scenario& s) {
  if (s.workload.through != ClientPath::kResp) return 0;
  const Nanos stalls =
      4 * s.workload.timeout * Nanos{s.network.quality.loss} / 1'000'000;
  return 2 * (IdleWriteLatency(s) + stalls) / s.workload.clients;
}

// For how long one operation keeps other transactions from the hottest keys. A
// transaction reads, votes and decides. With several groups it holds locks
// meanwhile, also while it waits for one of about eight messages that was lost.
Nanos ConflictTimePerOp(const Scenario& s) {
  const WorkloadSpec& load = s.workload;
  if (!load.mix.has_transactions() || load.through == ClientPath::kResp ||
      !DesignOf(s).facts().has_log) {
    return 0;
  }
  const Nanos stalls =
      8 * load.timeout * Nanos{s.network.quality.loss} / 1'000'000;
  const Nanos length = Kv(s.cluster).groups > 1
                           ? 3 * IdleWriteLatency(s) + stalls
                           : IdleWriteLatency(s);
  // The weight of a kind, times the percentage of its pairs that share a key
  // (../workload/txn_source.cc).
  const Nanos hottest = std::max(
      {Nanos{load.mix.transfer} * std::min<Nanos>(100, 400 / load.accounts),
       Nanos{load.mix.multi} * 28, Nanos{load.mix.lock} * 33});
  return length * hottest / (100 * Nanos(load.mix.total()));
}

// The real CPU time that simulating one operation takes.
Nanos SimulationCost(const Scenario& s) {
  const settings::EngineCost cost = CostOf(Kv(s).storage);
  const WorkloadSpec& load = s.workload;
  const Nanos per_copy =
      cost.per_operation + cost.per_byte * Nanos(MeanKeyValueBytes(load));
  // A scan with a filter may read all keys.
  const auto scanned = Nanos(load.keys.count * load.mix.scan /
                             std::max<std::uint64_t>(load.mix.total(), 1));
  return per_copy * DesignOf(s).ReplicationFactor(s) * EntriesPerWrite(s) +
         cost.per_scanned_key * scanned;
}

// Without this, one run in a hundred takes a quarter of the time of a sweep.
void LimitCost(Scenario* s) {
  constexpr Nanos kSimulatedPerReal = 12;
  // Between operations.
  const Nanos gap = kSimulatedPerReal * SimulationCost(*s);
  PaceSpec& pace = s->workload.pace;
  if (pace.kind == PaceSpec::Kind::kOpen) {
    pace.per_second =
        std::min(pace.per_second,
                 std::max(kMinOpsPerSecond, std::uint64_t(kSecond / gap)));
    return;
  }
  // Only the upper bound rises, so that some operations still come together.
  const Nanos think = gap * s->workload.clients / kMillisecond * kMillisecond;
  pace.think_time.high =
      std::max(pace.think_time.high, 2 * think - pace.think_time.low);
}

}  // namespace

void FitLoad(Scenario* s) {
  WorkloadSpec& workload = s->workload;
  const Nanos service = std::max(DiskTimePerOp(*s), WindowTimePerOp(*s));
  const Nanos slowest = IdleWriteLatency(*s) + workload.clients * service;
  workload.timeout =
      std::max(workload.timeout, 2 * slowest / kMillisecond * kMillisecond);
  LimitCost(s);
  if (workload.pace.kind != PaceSpec::Kind::kOpen) return;
  const Nanos conflicts =
      std::min(ConflictTimePerOp(*s), kSecond / Nanos{kMinOpsPerSecond});
  const auto capacity = std::uint64_t(
      kSecond / std::max({service, FlushTimePerOp(*s), ConnectionTimePerOp(*s),
                          conflicts, kMicrosecond}));
  workload.pace.per_second =
      std::min(workload.pace.per_second, std::max<std::uint64_t>(capacity, 1));
}

void ExtendRun(Nanos length, Scenario* s) {
  const Nanos factor = (length + s->run.length - 1) / s->run.length;
  s->run.length = length;
  PaceSpec& pace = s->workload.pace;
  if (pace.kind == PaceSpec::Kind::kOpen) {
    pace.per_second =
        std::max(kMinOpsPerSecond, pace.per_second / std::uint64_t(factor));
  } else {
    pace.think_time.low *= factor;
    pace.think_time.high = (pace.think_time.high + 5 * kMillisecond) * factor;
  }
  Kv(*s).storage.scrub /= std::uint64_t(factor);
}

}  // namespace wringer::sim::swarm
