// Checks zones, network and disks.
#include <map>

#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/names.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

void CheckSector(Slice path, std::uint64_t bytes,
                 DiagnosticsByPath* diagnostics) {
  constexpr std::uint64_t kPage = 4096;
  if (bytes == 0 || kPage % bytes == 0) return;
  diagnostics->Error(
      path,
      absl::StrCat(
          "the 4KiB page size is not a multiple of ",
          FormatQuantity(static_cast<std::int64_t>(bytes), Dimension::kSize)),
      "use \"512B\", \"1KiB\", \"2KiB\" or \"4KiB\"");
}

// Warns if no request can be answered in time, or no leader can be elected.
void CheckLatency(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const Nanos answer = 2 * s.network.quality.latency.low;
  const auto warn = [&](Slice who, Nanos patience, Slice key) {
    if (patience == 0 || answer < patience) return;
    diagnostics->Warning(
        "network.latency",
        absl::StrCat("a response takes ", DurationText(answer),
                     " or more, but ", who, " time out after ",
                     DurationText(patience), " (", key, ")"),
        absl::StrCat("raise ", key, " above ", DurationText(answer),
                     ", or lower the latency"));
  };
  warn("clients", s.workload.timeout, "workload.timeout");
  if (s.cluster.nodes == 1) return;
  const SystemTraits traits = TraitsOf(s);
  warn("nodes", traits.node_timeout, traits.node_timeout_key);
}

void CheckReorder(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (s.network.order != MessageOrder::kFifo) return;
  const auto check = [&](Ppm reorder, const std::string& path) {
    if (reorder == 0 || !diagnostics->IsWritten(path)) return;
    diagnostics->Warning(path, "`reorder` has no effect with order = \"fifo\"",
                         "set network.order = \"any\"");
  };
  check(s.network.quality.reorder, "network.reorder");
  for (std::size_t i = 0; i < s.network.links.size(); ++i) {
    check(s.network.links[i].reorder.value_or(0),
          absl::StrCat("network.links.", i, ".reorder"));
  }
  for (std::size_t i = 0; i < s.faults.timeline.size(); ++i) {
    check(s.faults.timeline[i].link.reorder,
          absl::StrCat("faults.timeline.", i, ".reorder"));
  }
}

}  // namespace

void CheckZones(const Scenario& s, DiagnosticsByPath* diagnostics) {
  std::map<NodeId, std::string> zone_of;
  for (const Zone& zone : s.cluster.zones) {
    const std::string path = absl::StrCat("cluster.zones.", zone.name);
    for (std::size_t i = 0; i < zone.nodes.size(); ++i) {
      const std::string at = absl::StrCat(path, ".", i);
      CheckTarget(s, Target::Node(zone.nodes[i]), at, diagnostics);
      const auto [other, is_new] = zone_of.emplace(zone.nodes[i], zone.name);
      if (!is_new) {
        diagnostics->Error(
            at,
            absl::StrCat(NodeName(zone.nodes[i]), " is already in zone ",
                         other->second),
            "a node can be in one zone only; remove it from the other");
      }
    }
  }
}

void CheckWorld(const Scenario& s, DiagnosticsByPath* diagnostics) {
  CheckLatency(s, diagnostics);
  CheckSector("disk.sector", s.disk.sector, diagnostics);
  CheckSector("disk.torn_writes", s.disk.torn_writes, diagnostics);
  for (std::size_t i = 0; i < s.network.links.size(); ++i) {
    const LinkSpec& link = s.network.links[i];
    const std::string path = absl::StrCat("network.links.", i);
    for (const auto& [key, targets] :
         {std::pair("between", &link.between), std::pair("from", &link.from),
          std::pair("to", &link.to)}) {
      for (std::size_t j = 0; j < targets->size(); ++j) {
        const Target& target = (*targets)[j];
        const std::string at = absl::StrCat(path, ".", key, ".", j);
        if (CheckTarget(s, target, at, diagnostics) &&
            target.kind == Target::Kind::kRole && target.role != Role::kAll &&
            target.role != Role::kClients && target.role != Role::kConfig) {
          diagnostics->Error(
              at,
              absl::StrCat("network.links does not support role \"",
                           NameOf(target.role), "\""),
              "use nodes, zones, \"all\", \"clients\" or \"config\"; only "
              "faults accept other roles");
        }
      }
    }
  }
  CheckReorder(s, diagnostics);
}

}  // namespace wringer::sim
