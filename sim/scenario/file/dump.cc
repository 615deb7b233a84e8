#include "engine/settings/dump.h"

#include "absl/strings/str_cat.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/named_nodes.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {

std::string DumpDifferences(const Scenario& scenario) {
  UseNodeNames(scenario);
  const settings::Table& table = SchemaOf(scenario).table();
  Scenario standard = *static_cast<const Scenario*>(table.defaults());
  // A written mix has no default weights.
  if (scenario.workload.mix != standard.workload.mix) {
    standard.workload.mix = {.get = 0, .put = 0};
  }
  // A reader may omit the format, but a file that we write must name it.
  const auto differences = [&] {
    return absl::StrCat("format = ", scenario.format, "\n",
                        settings::DumpDifferences(table, &scenario, &standard));
  };
  std::string out = differences();
  ParseResult read = ParseScenario(out, "short form");
  // The default of the read level depends on the design.
  if (read.scenario &&
      read.scenario->workload.levels.read != scenario.workload.levels.read) {
    standard.workload.levels.read = read.scenario->workload.levels.read;
    out = differences();
    read = ParseScenario(out, "short form");
  }
  return read.scenario == scenario ? out : DumpScenario(scenario);
}

std::string DumpScenario(const Scenario& scenario) {
  UseNodeNames(scenario);
  return Dump(SchemaOf(scenario).table(), &scenario);
}

std::string DumpScenario(const Scenario& scenario, std::uint64_t seed) {
  Scenario seeded = scenario;
  seeded.seed = seed;
  return DumpScenario(seeded);
}

}  // namespace wringer::sim
