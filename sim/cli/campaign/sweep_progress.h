// Shows the progress of a sweep. On a terminal it redraws one line; in a log
// it prints that line every half minute. Each new failure gets its own line.
#ifndef WR_SIM_CLI_CAMPAIGN_SWEEP_PROGRESS_H_
#define WR_SIM_CLI_CAMPAIGN_SWEEP_PROGRESS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "reports/render/style.h"
#include "sim/campaign/sweep/sweep.h"
#include "sim/campaign/tally.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {

class SweepProgress {
 public:
  // `runs` and `real_ns`: the budget, if there is one.
  SweepProgress(const CommonOptions& common, const sim::Tally* tally,
                std::uint64_t resumed, std::optional<std::uint64_t> runs,
                std::optional<std::int64_t> real_ns);

  // Redraws the line if it is due.
  void Tick();
  void OnRecord(const sim::RunRecord& record, bool new_bucket);
  // Adds a remark to the progress line.
  void SetNote(std::string note) { note_ = std::move(note); }
  // Erases the progress line.
  void Clear() { status_.Clear(); }

  // Since construction.
  std::int64_t real_ns() const { return status_.elapsed_ns(); }

 private:
  std::string Line() const;
  std::string Progress() const;

  const sim::Tally& tally_;
  const std::uint64_t resumed_runs_;
  const std::optional<std::uint64_t> planned_runs_;
  const std::optional<std::int64_t> budget_ns_;
  const reports::Style style_;
  const std::int64_t initial_simulated_ns_;
  StatusLine status_;
  // When a probe, site, function or failure was last new.
  std::int64_t last_discovery_ns_ = 0;
  std::size_t discovery_count_ = 0;
  std::string note_;
};

// Calls Sweep::Conclude, and shows the progress of its reruns. Sets the
// functions of `end`.
absl::StatusOr<sim::SweepOutcome> ConcludeWithProgress(
    const CommonOptions& common, sim::SweepEnd end, sim::Sweep* sweep);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_SWEEP_PROGRESS_H_
