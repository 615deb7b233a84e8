// Prints the score as a table and as JSON.
#ifndef WR_SIM_CAMPAIGN_SCORE_SCORE_TEXT_H_
#define WR_SIM_CAMPAIGN_SCORE_SCORE_TEXT_H_

#include <string>
#include <vector>

#include "reports/render/style.h"
#include "sim/campaign/score/score_board.h"

namespace wringer::sim {

// `settings` are those of --set.
std::string ScoreText(const ScoreBoard& board,
                      const std::vector<std::string>& settings,
                      const reports::Style& style);

// `passed` is true if the command succeeds. `complete` is true if every mutant
// was detected or had its maximum number of runs.
std::string ScoreJson(const ScoreBoard& board, bool passed, bool complete);

// The values of --set for runs of one replication model; "" stands for any.
std::vector<std::string> WithModel(std::vector<std::string> settings,
                                   Slice model);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SCORE_SCORE_TEXT_H_
