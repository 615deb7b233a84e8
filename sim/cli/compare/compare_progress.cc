#include "sim/cli/compare/compare_progress.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace wringer::cli {

CompareProgress::CompareProgress(const CommonOptions& common, std::size_t cells,
                                 std::uint64_t seeds, int workers)
    : seeds_(seeds),
      workers_(workers),
      status_(common, StatusLine::kEveryHalfMinute),
      cells_(cells) {}

void CompareProgress::OnRun(std::size_t cell, std::int64_t real_ns) {
  ++runs_;
  ++cells_[cell].runs;
  cells_[cell].real_ns += real_ns;
}

std::int64_t CompareProgress::RemainingNs() const {
  if (runs_ == 0) return -1;
  std::int64_t all_ns = 0;
  for (const Cell& cell : cells_) all_ns += cell.real_ns;
  const std::int64_t mean = all_ns / static_cast<std::int64_t>(runs_);
  std::int64_t left = 0;
  for (const Cell& cell : cells_) {
    const std::int64_t one =
        cell.runs == 0 ? mean
                       : cell.real_ns / static_cast<std::int64_t>(cell.runs);
    left += one * static_cast<std::int64_t>(seeds_ - cell.runs);
  }
  return left / workers_;
}

void CompareProgress::Tick() {
  if (!status_.IsRedrawDue()) return;
  std::string line = absl::StrCat(
      " ", ClockText(status_.elapsed_ns()), "   ", sim::CountText(runs_),
      " of ", sim::CountText(seeds_ * cells_.size()), " runs");
  if (const std::int64_t left = RemainingNs(); left >= 0) {
    absl::StrAppend(&line, "   about ", ClockText(left), " left");
  }
  status_.Show(line);
}

}  // namespace wringer::cli
