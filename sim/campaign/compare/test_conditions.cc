#include "sim/campaign/compare/test_conditions.h"

#include <map>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/settings/units.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/scenario/regions.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// The value of a key, as in a scenario file but without quotes.
std::string ValueAt(const Scenario& scenario, Slice path) {
  const Table* table = &SystemOf(scenario).table();
  const void* object = &scenario;
  for (const Slice key : absl::StrSplit(path, '.')) {
    const Field* field = table->Find(key);
    if (field == nullptr || object == nullptr) return "";
    if (field->form == Field::Form::kTable) {
      object = field->find(object);
      table = &field->table();
      continue;
    }
    const std::optional<std::string> text = field->write(object);
    if (!text) return "unlimited";
    const bool quoted = text->size() >= 2 && text->front() == '"';
    return quoted ? text->substr(1, text->size() - 2) : *text;
  }
  return "";
}

std::string CommonValue(const std::vector<DesignCell>& cells, Slice path) {
  const std::string first = ValueAt(cells[0].scenario, path);
  const bool same = absl::c_all_of(cells, [&](const DesignCell& cell) {
    return ValueAt(cell.scenario, path) == first;
  });
  return same ? first : "varied";
}

std::string MixText(const std::vector<DesignCell>& cells) {
  std::vector<std::string> parts;
  for (const char* kind : {"get", "put", "delete", "cas", "scan", "merge",
                           "transfer", "multi", "pair", "lock", "append"}) {
    const std::string weight =
        CommonValue(cells, absl::StrCat("workload.mix.", kind));
    if (weight.empty() || weight == "0") continue;
    parts.push_back(absl::StrCat(kind, " ", weight));
  }
  return absl::StrJoin(parts, ", ");
}

// "1-2 84ms, 1-3 158ms, 2-3 226ms".
std::string RoundTripTimesText(const Topology& regions) {
  return absl::StrCat("1-2 ", settings::DurationText(regions.round_trip[0]),
                      ", 1-3 ", settings::DurationText(regions.round_trip[1]),
                      ", 2-3 ", settings::DurationText(regions.round_trip[2]));
}

using Kinds = std::map<FaultKind, std::size_t>;

// "1 crash, 2 power-loss".
std::string FaultsText(const Kinds& kinds, bool random) {
  std::vector<std::string> parts;
  for (const auto& [kind, count] : kinds) {
    parts.push_back(absl::StrCat(count, " ", NameOf(kind)));
  }
  if (random) parts.push_back("random faults");
  return parts.empty() ? "none" : absl::StrJoin(parts, ", ");
}

// True if `expect` has entries that a comparison ignores.
bool HasIgnoredExpectations(const ExpectSpec& expect) {
  return expect.violation || !expect.marks.empty() || !expect.survives ||
         expect.lost_acks > 0u;
}

// True if a healthy node was late in some run.
bool HadStall(std::uint64_t kinds_fired) {
  using enum FaultKind;
  return (kinds_fired & (FaultKindBit(kPause) | FaultKindBit(kSlowDisk))) != 0;
}

// Names the common accidents that the scenario does not try. Only the kinds
// listed below count as a try; for example, a slow disk is not "a wrong clock".
std::string UntestedFaultsText(std::uint64_t kinds_fired) {
  using enum FaultKind;
  std::vector<std::string> missing;
  for (const std::vector<FaultKind>& named :
       {std::vector{kCrash},
        {kPowerLoss},
        {kPartition},
        {kClockStep, kClockDrift, kClockFreeze},
        {kWipe}}) {
    const bool tried = absl::c_any_of(named, [&](FaultKind kind) {
      return (kinds_fired & FaultKindBit(kind)) != 0;
    });
    if (!tried) missing.push_back(TextOf(InfoOf(named[0]).fault_class));
  }
  if (!HadStall(kinds_fired)) missing.push_back("a pause or a slow disk");
  return absl::StrJoin(missing, ", ");
}

}  // namespace

std::string TestConditionsSummary(const std::vector<DesignCell>& cells,
                                  std::uint64_t kinds_fired) {
  std::vector<Slice> kinds;
  for (std::size_t i = 0; i < std::size(kFaultKinds); ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if ((kinds_fired & FaultKindBit(kind)) != 0 && kind != FaultKind::kHeal) {
      kinds.push_back(NameOf(kind));
    }
  }
  std::string text =
      kinds.empty() ? "No faults."
                    : absl::StrCat("Faults: ", absl::StrJoin(kinds, ", "), ".");
  const std::string tuning = CommonValue(cells, "cluster.server_tuning");
  if (tuning.empty()) return text;
  const bool as_server = absl::c_all_of(cells, [](const DesignCell& cell) {
    return cell.scenario.source.IsWritten("defaults");
  });
  return absl::StrCat(
      text, " Settings: ",
      as_server && tuning == "true" ? "defaults=wringerd"
                                    : "cluster.server_tuning=" + tuning,
      ", workload.protocol=", CommonValue(cells, "workload.protocol"), ".");
}

bool IsTestConditionKey(Slice key) {
  // These keys belong to the design. workload.protocol is not among them: it
  // changes the load, because Redis clients send several requests at once.
  for (const char* design :
       {"workload.levels.", "workload.route", "workload.timeout",
        "workload.retries", "workload.backoff", "workload.fencing"}) {
    if (absl::StartsWith(key, design)) return false;
  }
  return absl::StartsWith(key, "workload.") ||
         absl::StartsWith(key, "faults.") || absl::StartsWith(key, "clocks.") ||
         absl::StartsWith(key, "run.");
}

std::vector<std::string> DescribeTestConditions(
    const std::vector<DesignCell>& cells, std::uint64_t kinds_fired) {
  const auto value = [&](Slice path) { return CommonValue(cells, path); };
  Kinds kinds;
  for (const FaultSpec& fault : cells[0].scenario.faults.timeline) {
    if (fault.kind != FaultKind::kHeal) ++kinds[fault.kind];
  }
  const bool random = cells[0].scenario.faults.random.has_value();
  const bool same = absl::c_all_of(cells, [&](const DesignCell& cell) {
    return cell.scenario.faults == cells[0].scenario.faults;
  });
  const std::string clients = value("workload.clients");
  std::string nodes = value("cluster.nodes");
  if (nodes.empty()) nodes = absl::StrCat(cells[0].scenario.cluster.nodes);
  const std::string keys = value("workload.keys.count");
  const std::string sizes = value("workload.values");
  std::vector<std::string> lines = {
      absl::StrCat("Workload: ", clients,
                   clients == "1" ? " client" : " clients", ", pace ",
                   value("workload.pace"), ", ", MixText(cells), " on ", keys,
                   keys == "1" ? " key, " : " keys, ",
                   sizes.empty() ? "" : absl::StrCat("values of ", sizes, ", "),
                   value("run.length"), " per run."),
      absl::StrCat("Simulated hardware: ", nodes,
                   nodes == "1" ? " node" : " nodes", ", disk ",
                   value("disk.device"), ", network ", value("network.profile"),
                   ", one core per node."),
      absl::StrCat("Clocks: offset ", value("clocks.offset"), ", drift ",
                   value("clocks.drift"), "."),
      absl::StrCat(same ? "Faults planned for each run: "
                        : "Faults of the first column (the others differ): ",
                   FaultsText(kinds, random), ".")};
  if (const Topology* regions = TopologyOf(cells[0].scenario)) {
    lines.push_back(absl::StrCat(
        "Regions 1, 2 and 3: ", regions->locations, ". Median round trips: ",
        RoundTripTimesText(*regions), " (Azure, April 2024)."));
  }
  const std::string missing = UntestedFaultsText(kinds_fired);
  if (!missing.empty()) {
    lines.push_back(absl::StrCat("Not tested: ", missing, "."));
  }
  if (HasIgnoredExpectations(cells[0].scenario.expect)) {
    lines.push_back(
        "The [expect] keys violation, also, marks and survives are ignored. "
        "Use --where to allow lost writes.");
  }
  return lines;
}

}  // namespace wringer::sim
