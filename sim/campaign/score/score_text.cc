#include "sim/campaign/score/score_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/marks.h"
#include "reports/history/json_writer.h"
#include "reports/render/style.h"
#include "sim/campaign/score/score_board.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/explain/report/program.h"

namespace wringer::sim {
namespace {

using reports::Color;
using reports::PadRight;

constexpr std::size_t kMutantWidth = 38;
constexpr std::size_t kSourceWidth = 29;
constexpr std::size_t kModelWidth = 15;
constexpr std::size_t kStageWidth = 12;

std::string ModelLabel(const std::string& model) {
  return model.empty() ? "any" : model;
}

std::string Row(const MutantScore& score, const reports::Style& style) {
  const MutantInfo& info = Info(score.mutant);
  const bool detected = score.detected > 0;
  std::string line = absl::StrCat(
      "  ", PadRight(std::string(info.name), kMutantWidth),
      PadRight(std::string(info.imitated_bug), kSourceWidth),
      PadRight(ModelLabel(ModelOf(score.mutant)), kModelWidth),
      style.Colorize(detected ? Color::kGood : Color::kBad,
                     PadRight(std::string(StageName(score)), kStageWidth)));
  absl::StrAppendFormat(&line, "%5d %7d %8d   ", score.runs, score.reached,
                        score.infected);
  if (detected) {
    absl::StrAppend(&line, score.check, "  after ",
                    DurationText(score.simulated_ns), " simulated, seed ",
                    SeedText(*score.seed));
  }
  return line + "\n";
}

std::string CleanRunsText(const ScoreBoard& board,
                          const std::vector<std::string>& settings) {
  const auto alarms = board.FalseAlarms();
  std::string text = absl::StrCat("  ", alarms.size(), " of ",
                                  Plural(board.clean_runs(), "run"),
                                  " without a mutant failed");
  if (board.clean_inconclusive() > 0) {
    absl::StrAppend(&text, ", ", board.clean_inconclusive(), " inconclusive");
  }
  absl::StrAppend(&text, "\n");
  for (const RunRecord& alarm : alarms) {
    const SwarmFlags swarm{.enabled = true, .feature = board.feature()};
    absl::StrAppend(&text, "    ", alarm.signature.rule, "  ",
                    RunCommandLine("run", swarm, "", alarm.seed,
                                   WithModel(settings, alarm.scenario)),
                    "\n");
  }
  return text;
}

}  // namespace

std::string ScoreText(const ScoreBoard& board,
                      const std::vector<std::string>& settings,
                      const reports::Style& style) {
  std::string text = absl::StrCat(
      "  ", PadRight("mutant", kMutantWidth), PadRight("source", kSourceWidth),
      PadRight("model", kModelWidth), PadRight("", kStageWidth),
      " runs reached infected   detected by\n");
  std::size_t detected = 0;
  std::string missed;
  for (std::size_t i = 0; i < board.mutants().size(); ++i) {
    const MutantScore score = board.ScoreOf(i);
    absl::StrAppend(&text, Row(score, style));
    if (score.detected > 0) {
      ++detected;
    } else {
      absl::StrAppend(&missed, " ", Info(score.mutant).name);
    }
  }
  absl::StrAppend(&text, "\n  ", detected, " of ", board.mutants().size(),
                  " detected");
  if (detected > 0) {
    const DetectionCost effort = board.MeasureDetectionCost();
    absl::StrAppend(&text, ": median ", Plural(effort.runs_median, "run"), " (",
                    DurationText(effort.simulated_ns_median),
                    " simulated), p95 ", Plural(effort.runs_p95, "run"), " (",
                    DurationText(effort.simulated_ns_p95), ")");
  }
  absl::StrAppend(&text, "\n", CleanRunsText(board, settings));
  if (!missed.empty()) absl::StrAppend(&text, "  missed:", missed, "\n");
  return text;
}

std::string ScoreJson(const ScoreBoard& board, bool passed, bool complete) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-score-1").Field("passed", passed);
  json.Field("complete", complete);
  json.Key("mutants").Array();
  for (std::size_t i = 0; i < board.mutants().size(); ++i) {
    const MutantScore score = board.ScoreOf(i);
    const MutantInfo& info = Info(score.mutant);
    json.Object().Field("mutant", info.name);
    json.Field("source", info.imitated_bug);
    json.Field("model", ModelLabel(ModelOf(score.mutant)));
    json.Field("stage", StageName(score));
    json.Field("runs", score.runs);
    json.Field("reached", score.reached);
    json.Field("infected", score.infected);
    if (score.seed) {
      json.Field("check", score.check);
      json.Field("seed", SeedText(*score.seed));
    }
    json.Field("simulated_ns", score.simulated_ns).End();
  }
  const DetectionCost effort = board.MeasureDetectionCost();
  json.End().Key("effort").Object();
  json.Field("runs_median", effort.runs_median);
  json.Field("runs_p95", effort.runs_p95);
  json.Field("simulated_ns_median", effort.simulated_ns_median);
  json.Field("simulated_ns_p95", effort.simulated_ns_p95).End();
  json.Field("clean_runs", board.clean_runs());
  json.Field("clean_inconclusive", board.clean_inconclusive());
  json.Field("false_alarms", std::uint64_t{board.FalseAlarms().size()});
  json.Key("false_alarm_runs").Array();
  for (const RunRecord& alarm : board.FalseAlarms()) {
    json.Object().Field("model", ModelLabel(alarm.scenario));
    json.Field("seed", SeedText(alarm.seed));
    json.Field("check", alarm.signature.rule).End();
  }
  json.End().End();
  return out;
}

std::vector<std::string> WithModel(std::vector<std::string> settings,
                                   Slice model) {
  if (!model.empty()) {
    settings.insert(settings.begin(),
                    absl::StrCat("replication.model=", model));
  }
  return settings;
}

}  // namespace wringer::sim
