#include "sim/cli/run/run_progress.h"

#include <unistd.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "reports/render/style.h"
#include "sim/cli/terminal.h"
#include "sim/explore/worker_pool.h"

namespace wringer::cli {
namespace {

// Progress is shown only after a run has taken this much real time.
constexpr std::int64_t kLong = 1'000'000'000;
constexpr std::int64_t kDrawEvery = 200'000'000;

}  // namespace

RunProgress::RunProgress(const CommonOptions& common,
                         const sim::Scenario& scenario, sim::RunOptions* run)
    : length_(scenario.run.length), began_(sim::HostNanos()) {
  const bool shows =
      ::isatty(STDERR_FILENO) != 0 && !common.quiet && !run->trace_sink;
  if (shows) run->on_progress = [this](Nanos elapsed) { Show(elapsed); };
}

void RunProgress::Show(Nanos elapsed) {
  const std::int64_t now = sim::HostNanos();
  if (now - std::max(drawn_, began_ + kLong - kDrawEvery) < kDrawEvery) return;
  drawn_ = now;
  const std::string line =
      elapsed < length_
          ? absl::StrCat("  ", DurationText(elapsed), " of ",
                         DurationText(length_), " simulated")
          : absl::StrCat("  ", DurationText(elapsed), " simulated: settling");
  Err(absl::StrCat("\r\033[K",
                   reports::Clip(line, StatusWidth(STDERR_FILENO))));
}

void RunProgress::Clear() {
  if (drawn_ != 0) Err("\r\033[K");
  drawn_ = 0;
}

}  // namespace wringer::cli
