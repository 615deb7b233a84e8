// wringer score: reports which mutants fuzzing detects.

#include <unistd.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/suggest.h"
#include "sim/campaign/score/score.h"
#include "sim/campaign/score/score_text.h"
#include "sim/cli/commands.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

std::optional<std::vector<Mutant>> ParseMutantNames(
    const std::vector<std::string>& names) {
  std::vector<Mutant> mutants;
  for (const std::string& name : names) {
    const std::optional<Mutant> mutant = FindMutant(name);
    if (!mutant) {
      std::vector<Slice> known;
      for (std::size_t i = 0; i < kTotalMutantCount; ++i) {
        known.push_back(Info(Mutant(i)).name);
      }
      PrintError(absl::StrCat("unknown mutant \"", name, "\""),
                 DidYouMean(name, known, "`wringer mutants` lists them"));
      return std::nullopt;
    }
    mutants.push_back(*mutant);
  }
  if (names.empty()) {
    for (std::size_t i = 0; i < kTotalMutantCount; ++i) {
      mutants.push_back(Mutant(i));
    }
  }
  return mutants;
}

// Prints each mutant when it is detected, and a status line.
class ScoreProgress {
 public:
  ScoreProgress(const CommonOptions& common, const sim::Score& score)
      : common_(common),
        score_(score),
        status_(common, StatusLine::kEveryHalfMinute),
        shown_(score.board().mutants().size()) {}
  ~ScoreProgress() { status_.Clear(); }

  void Update() {
    if (std::exchange(runs_, score_.runs()) != score_.runs()) ShowDetected();
    if (!status_.IsRedrawDue()) return;
    status_.Show(absl::StrCat(
        "  ", ClockText(status_.elapsed_ns()), "   ", sim::CountText(runs_),
        " runs   ", absl::c_count(shown_, true), " of ", shown_.size(),
        " detected   at seed ", sim::SeedText(score_.last_seed())));
  }

 private:
  // Checks all mutants, because a detection needs both the run with the mutant
  // and the clean run, and either may end first.
  void ShowDetected() {
    for (std::size_t mutant = 0; mutant < shown_.size(); ++mutant) {
      if (shown_[mutant] || !score_.board().Detected(mutant)) continue;
      shown_[mutant] = true;
      if (common_.quiet) continue;
      const sim::MutantScore score = score_.board().ScoreOf(mutant);
      const reports::Style style = StyleFor(common_, STDERR_FILENO);
      status_.Clear();
      PrintStderr(
          absl::StrCat("  ",
                       style.Colorize(reports::Color::kGood,
                                      style.UnicodeOrAscii("\u2713", "+")),
                       " ", Info(score.mutant).name, "   ", score.check,
                       " after ", Pluralize(score.runs, "run"), "\n"));
    }
  }

  const CommonOptions& common_;
  const sim::Score& score_;
  StatusLine status_;
  std::uint64_t runs_ = 0;
  std::vector<bool> shown_;  // by mutant
};

}  // namespace

int ScoreMutants(const CommonOptions& common,
                 const sim::ScoreOptions& options) {
  if (options.runs == 0) return PrintError("--runs must be at least 1");
  auto mutants = ParseMutantNames(options.mutants);
  if (!mutants) return sim::kUsage;
  if (!LoadSwarmBase(common, "", options.settings)) return sim::kUsage;
  if (!common.json) {
    PrintStdout(absl::StrCat(
        sim::BuildLine(), "   ", Pluralize(mutants->size(), "mutant"),
        ", up to ", Pluralize(options.runs, "run"), " each, seeds from ",
        sim::SeedText(options.first_seed), "\n"));
  }
  sim::Score score(&options, std::move(*mutants));
  // Before the workers start, so that Ctrl-C does not kill them.
  CatchInterrupts();
  {
    ScoreProgress screen(common, score);
    score.Run([&screen] {
      screen.Update();
      return interrupted == 0;
    });
  }
  for (const std::uint64_t seed : score.lost_seeds()) {
    PrintWarning(
        absl::StrCat("a worker was killed externally, so its run of seed ",
                     sim::SeedText(seed), " does not count"));
  }
  const sim::ScoreBoard& board = score.board();
  const sim::ScoreVerdict verdict = score.Conclude();
  if (common.json) {
    PrintStdout(
        sim::ScoreJson(board, verdict.code == sim::kHeld, score.complete()) +
        "\n");
  } else {
    const reports::Style style = StyleFor(common, 1);
    PrintStdout(absl::StrCat(
        sim::ScoreText(board, options.settings, style),
        style.Colorize(verdict.code == sim::kHeld ? reports::Color::kGood
                                                  : reports::Color::kBad,
                       verdict.label),
        verdict.why.empty() ? "" : "   ", verdict.why, "\n"));
  }
  return verdict.code;
}

}  // namespace wringer::cli
