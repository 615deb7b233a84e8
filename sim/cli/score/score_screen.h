// Shows the progress of `wringer score` on stderr, and each planted bug when it
// is detected. On a terminal the progress line is redrawn in place; otherwise a
// new line is printed every half minute.
#ifndef WR_SIM_CLI_SCORE_SCORE_SCREEN_H_
#define WR_SIM_CLI_SCORE_SCORE_SCREEN_H_

#include <cstddef>
#include <cstdint>

#include "reports/render/style.h"
#include "sim/cli/commands.h"
#include "sim/cli/score/score_board.h"

namespace wringer::cli {

class ScoreScreen {
 public:
  // `board` must outlive this.
  ScoreScreen(const CommonOptions& common, const ScoreBoard* board);

  // Call after each run, with its seed.
  void OnRun(std::uint64_t seed);
  void OnDetected(std::size_t mutant);
  // Redraws the line if it is due. Call often.
  void Tick();
  // Removes the line.
  void Clear() const;

 private:
  const bool quiet_;
  const ScoreBoard& board_;
  const reports::Style style_;
  const bool live_;
  const std::int64_t began_ns_;
  std::int64_t drawn_ns_ = 0;
  std::uint64_t runs_ = 0;
  std::uint64_t seed_ = 0;
  std::size_t detected_ = 0;
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_SCORE_SCORE_SCREEN_H_
