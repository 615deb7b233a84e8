// wringer query: runs a scenario, and queries the cluster after it has
// recovered from all faults.
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/query/parser.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/query/query_text.h"
#include "sim/cli/terminal.h"
#include "sim/harness/run.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/run/kv_deployment.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/triage/rerun.h"

namespace wringer::cli {
namespace {

// If the scenario's replication model cannot answer the query, returns the
// reason and a remedy. Otherwise returns nullopt.
std::optional<std::pair<std::string, std::string>> UnsupportedQueryReason(
    const sim::Scenario& scenario, const query::Query& query) {
  const auto model = sim::CapabilitiesOf(scenario);
  if (!model.ok()) return std::nullopt;  // sim::Run reports the error
  const Slice name = settings::NameOf(sim::Kv(scenario).replication.model);
  if (!absl::c_linear_search(model->operations, wire::OpKind::kQuery)) {
    return std::pair(
        absl::StrCat("model \"", name, "\" does not support queries"),
        std::string("use replication.model = \"raft\""));
  }
  const auto& levels = model->read_levels;
  if (!query.level || absl::c_linear_search(levels, query.level->kind)) {
    return std::nullopt;
  }
  const auto add_name = [](std::string* out, wire::ReadLevelKind kind) {
    const std::string level = wire::LevelName(wire::ReadLevel{kind, 0});
    absl::StrAppend(out, Slice(level).substr(0, level.find('(')));
  };
  return std::pair(
      absl::StrCat("model \"", name, "\" does not support read level \"",
                   wire::LevelName(*query.level), "\" in this scenario"),
      absl::StrCat("supported levels: ",
                   absl::StrJoin(levels, ", ", add_name)));
}

}  // namespace

int QueryScenario(const CommonOptions& common, const QueryOptionsCli& options) {
  const absl::StatusOr<query::Query> query = query::Parse(options.query);
  if (!query.ok()) {
    return PrintError(query.status().message(),
                      "docs/database/queries.md describes the language");
  }
  const auto scenario =
      LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (const auto obstacle = UnsupportedQueryReason(*scenario, *query)) {
    return PrintError(obstacle->first, obstacle->second);
  }
  const std::uint64_t seed = ChooseSeed(options.seed, *scenario);
  sim::RunOptions run;
  run.seed = seed;
  run.enables_oracles = false;
  run.system_options.As<sim::KvOptions>().query = *query;
  const absl::StatusOr<sim::FinishedRun> finished =
      sim::RunOnce(*scenario, run);
  if (!finished.ok())
    return PrintError(finished.status().message(),
                      "change the scenario's design");
  const sim::RunResult* const result = &finished->result;
  if (!sim::Kv(*result).query_result) {
    PrintStderr("INCONCLUSIVE   the run ended before the query completed\n");
    return sim::kInconclusive;
  }
  const absl::StatusOr<query::QueryResult>& answer =
      *sim::Kv(*result).query_result;
  if (!answer.ok()) {
    PrintStderr(absl::StrCat("error: ", answer.status().message(), "\n"));
    return absl::IsInvalidArgument(answer.status()) ? sim::kUsage
                                                    : sim::kFinding;
  }
  PrintStdout(common.json
                  ? QueryResultJson(options.scenario, seed, *query, *answer)
                  : QueryResultText(seed, *query, *answer,
                                    sim::Kv(*result).query_duration));
  return sim::kHeld;
}

}  // namespace wringer::cli
