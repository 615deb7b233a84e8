#include "sim/world/machine/world_setup.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "sim/scenario/names.h"
#include "sim/world/fault/resolve.h"

namespace wringer::sim {
namespace {

SyncFailure ToSyncFailure(AfterFsyncError rule) {
  switch (rule) {
    case AfterFsyncError::kCleanButLost:
      return SyncFailure::kCleanButLost;
    case AfterFsyncError::kStaysDirty:
      return SyncFailure::kStaysDirty;
    case AfterFsyncError::kReverts:
      return SyncFailure::kReverts;
    case AfterFsyncError::kSticky:
      break;
  }
  return SyncFailure::kSticky;
}

std::vector<NodeId> NodesOf(const std::vector<Target>& targets,
                            const FaultTarget& cluster) {
  FaultSpec probe;
  probe.nodes = targets;
  return Resolve(probe, cluster, kNoNode, 0).nodes;
}

}  // namespace

std::vector<NodeId> ReplicasOf(const Scenario& scenario) {
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 1; i <= scenario.cluster.nodes; ++i) {
    nodes.push_back(NodeId(i));
  }
  return nodes;
}

std::vector<NodeId> ZoneOf(const Scenario& scenario, Slice name) {
  for (const Zone& zone : scenario.cluster.zones) {
    if (Slice(zone.name) != name) continue;
    std::vector<NodeId> nodes = zone.nodes;
    absl::c_sort(nodes);
    return nodes;
  }
  return {};
}

LinkModel ModelOf(const LinkQuality& quality) {
  LinkModel model;
  model.latency = {quality.latency.low, quality.latency.high,
                   quality.latency.tail};
  model.loss_ppm = quality.loss;
  model.duplicate_ppm = quality.duplicate;
  model.reorder_ppm = quality.reorder;
  model.reorder_by = quality.reorder_by;
  model.bytes_per_second = quality.bandwidth;
  return model;
}

NetworkOptions NetworkOptionsOf(const Scenario& scenario) {
  NetworkOptions options;
  options.fifo = scenario.network.order == MessageOrder::kFifo;
  options.model = ModelOf(scenario.network.quality);
  options.servers = ReplicasOf(scenario);
  options.clients = scenario.workload.clients;
  options.port_bytes_per_second = scenario.network.port.value_or(0);
  return options;
}

void SetLinks(const Scenario& scenario, FaultTarget* cluster) {
  SimNetwork& network = cluster->network();
  for (const LinkSpec& spec : scenario.network.links) {
    std::vector<std::pair<std::vector<NodeId>, std::vector<NodeId>>> ways;
    if (spec.between.size() == 2) {
      const std::vector<NodeId> a = NodesOf({spec.between[0]}, *cluster);
      const std::vector<NodeId> b = NodesOf({spec.between[1]}, *cluster);
      ways = {{a, b}, {b, a}};
    } else {
      ways = {{NodesOf(spec.from, *cluster), NodesOf(spec.to, *cluster)}};
    }
    for (const auto& [from, to] : ways) {
      for (const NodeId a : from) {
        for (const NodeId b : to) {
          if (a == b || !network.HasLink(a, b)) continue;
          LinkModel model = network.model(a, b);
          if (spec.latency) {
            model.latency = {spec.latency->low, spec.latency->high,
                             spec.latency->tail};
          }
          model.loss_ppm = spec.loss.value_or(model.loss_ppm);
          model.duplicate_ppm = spec.duplicate.value_or(model.duplicate_ppm);
          model.reorder_ppm = spec.reorder.value_or(model.reorder_ppm);
          model.bytes_per_second =
              spec.bandwidth.value_or(model.bytes_per_second);
          network.SetModel(a, b, model);
        }
      }
    }
  }
}

absl::StatusOr<DiskOptions> DiskOptionsOf(const Scenario& scenario, NodeId node,
                                          std::uint64_t seed) {
  const DiskSpec& spec = scenario.disk;
  WR_ASSIGN_OR_RETURN(
      DiskOptions options,
      MakeDiskOptions(NameOf(spec.file_system), NameOf(spec.device)));
  options.seed = seed;
  options.disk_id = node.value();
  options.profile.sync_failure = ToSyncFailure(spec.after_fsync_error);
  if (spec.flush.has_value()) {
    options.device.flush_min = spec.flush->low;
    options.device.flush_max = spec.flush->high;
  }
  options.device.logical_sector = static_cast<std::uint32_t>(spec.sector);
  options.capacity_bytes = spec.capacity;
  options.cache_bytes = spec.page_cache;
  options.tear_bytes = static_cast<std::uint32_t>(spec.torn_writes);
  options.torn_garbage_ppm = spec.torn_garbage;
  options.neighbour_damage = spec.neighbour_damage;
  options.device.power_safe_overwrite &=
      spec.torn_garbage == 0 && !spec.neighbour_damage;
  return options;
}

void SetClocks(const ClockSpec& spec, NodeRuntime* runtime) {
  constexpr std::int64_t kPpbPerPpm = 1000;
  RandomDraw draw(RandomKey(runtime->world()->seed(), PurposeId("clock")),
                  runtime->id().value());
  runtime->SetWallOffset(draw.Between(spec.offset.low, spec.offset.high));
  runtime->SetDrift(draw.Between(spec.drift.low, spec.drift.high) * kPpbPerPpm);
}

Nanos WallClockSpread(const Scenario& scenario, Nanos elapsed) {
  const ClockSpec& clocks = scenario.clocks;
  // Include a drift of 0, because checks compare the clocks with the true time.
  const Nanos rates = std::max<Nanos>(clocks.drift.high, 0) -
                      std::min<Nanos>(clocks.drift.low, 0);
  // Expiry times are rounded to milliseconds.
  return clocks.offset.high - clocks.offset.low +
         (elapsed / 1'000'000 + 1) * rates + kMillisecond;
}

}  // namespace wringer::sim
