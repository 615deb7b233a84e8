#include "sim/cli/campaign/sweep_progress.h"

#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/cli/campaign/parts.h"
#include "sim/cli/failure_reference.h"
#include "sim/triage/signature.h"

namespace wringer::cli {
namespace {

std::uint64_t PerSecond(std::uint64_t n, std::int64_t real_ns) {
  const auto ms = std::max<std::int64_t>(1, real_ns / 1'000'000);
  return n * 1000 / static_cast<std::uint64_t>(ms);
}

std::size_t DiscoveryCount(const sim::Tally& tally) {
  return tally.marks.size() + tally.sites.size() + tally.functions_reached +
         tally.buckets.size();
}

}  // namespace

SweepProgress::SweepProgress(const CommonOptions& common,
                             const sim::Tally* tally, std::uint64_t resumed,
                             std::optional<std::uint64_t> runs,
                             std::optional<std::int64_t> real_ns)
    : tally_(*tally),
      resumed_runs_(resumed),
      planned_runs_(runs),
      budget_ns_(real_ns),
      style_(StyleFor(common, STDERR_FILENO)),
      initial_simulated_ns_(tally->simulated_ns),
      status_(common, StatusLine::kEveryHalfMinute),
      discovery_count_(DiscoveryCount(*tally)) {}

// Shows the progress against the time budget if there is one, else in runs.
std::string SweepProgress::Progress() const {
  if (budget_ns_) {
    return absl::StrCat(ClockText(real_ns()), " / ", ClockText(*budget_ns_),
                        "   ", sim::CountText(tally_.runs), " runs");
  }
  const std::string of =
      planned_runs_ ? absl::StrCat(" of ", sim::CountText(*planned_runs_)) : "";
  return absl::StrCat(ClockText(real_ns()), "   ", sim::CountText(tally_.runs),
                      of, " runs");
}

std::string SweepProgress::Line() const {
  const std::int64_t real = std::max<std::int64_t>(1, real_ns());
  const std::int64_t simulated = tally_.simulated_ns - initial_simulated_ns_;
  std::string line = absl::StrCat(
      " ", Progress(), "   ", PerSecond(tally_.runs - resumed_runs_, real),
      "/s   ", sim::CountText(static_cast<std::uint64_t>(simulated / real)),
      "x real time");
  absl::StrAppend(&line, "   nothing new for ",
                  ClockText(real - last_discovery_ns_));
  if (!note_.empty()) absl::StrAppend(&line, "   ", note_);
  if (tally_.failed > 0)
    absl::StrAppend(&line, "   ", sim::CountText(tally_.failed), " failed");
  if (tally_.inconclusive > 0) {
    absl::StrAppend(&line, "   ", tally_.inconclusive, " inconclusive");
  }
  return line;
}

void SweepProgress::Tick() {
  if (status_.IsRedrawDue()) status_.Show(Line());
}

void SweepProgress::OnRecord(const sim::RunRecord& record, bool new_bucket) {
  if (const std::size_t seen = DiscoveryCount(tally_);
      seen > discovery_count_) {
    discovery_count_ = seen;
    last_discovery_ns_ = real_ns();
  }
  if (!new_bucket) return;
  Clear();
  PrintStderr(
      absl::StrCat("  ",
                   style_.Colorize(reports::Color::kBad,
                                   style_.UnicodeOrAscii("\u2717", "x")),
                   " ", ClockText(real_ns()), "  found ",
                   sim::FailureName(record.signature), " with seed ",
                   sim::SeedText(record.seed), " of ", record.scenario, "\n"));
}

absl::StatusOr<sim::SweepOutcome> ConcludeWithProgress(
    const CommonOptions& common, sim::SweepEnd end, sim::Sweep* sweep) {
  StatusLine status(common, StatusLine::kEveryHalfMinute);
  end.reference = [&common](const std::string& name,
                            const std::string& directory) {
    return FailureReference(common, name, directory);
  };
  end.tick = [&status](const std::string& name, std::uint64_t reruns) {
    if (status.IsRedrawDue())
      status.Show(absl::StrCat(
          "  ", name.empty() ? "testing determinism" : "examining " + name,
          ": ", sim::Plural(reruns, "rerun")));
    return interrupted == 0;
  };
  absl::StatusOr<sim::SweepOutcome> outcome = sweep->Conclude(end);
  status.Clear();
  return outcome;
}

}  // namespace wringer::cli
