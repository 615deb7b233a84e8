#include "engine/settings/dump.h"

#include "sim/scenario/file/scenario_file.h"
#include "sim/system/system.h"

namespace wringer::sim {

std::string DumpDifferences(const Scenario& scenario) {
  const settings::Table& table = SystemOf(scenario).table();
  std::string out =
      settings::DumpDifferences(table, &scenario, table.defaults());
  const ParseResult read = ParseScenario(out, "short form");
  return read.scenario == scenario ? out : DumpScenario(scenario);
}

std::string DumpScenario(const Scenario& scenario) {
  return Dump(SystemOf(scenario).table(), &scenario);
}

std::string DumpScenario(const Scenario& scenario, std::uint64_t seed) {
  Scenario seeded = scenario;
  seeded.seed = seed;
  return DumpScenario(seeded);
}

}  // namespace wringer::sim
