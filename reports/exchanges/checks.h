// Judges the transcript of a run, and measures what the exercises ask for.
#ifndef WR_SIM_MAELSTROM_CHECKS_CHECKS_H_
#define WR_SIM_MAELSTROM_CHECKS_CHECKS_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/transactions/levels.h"
#include "sim/maelstrom/protocol/exercise.h"
#include "sim/maelstrom/protocol/transcript.h"

namespace wringer::sim::maelstrom {

// A log line with these words states a fact: "wringer-agree NAME = VALUE". All
// statements of one name must have the same value.
inline constexpr Slice kAgreeWord = "wringer-agree ";

struct Judgement {
  // Findings have no `ops` and no `calls`; `proofs` has their events, by kind.
  std::vector<reports::CheckResult> checks;
  std::map<std::string, std::vector<EventIndex>> proofs;
  std::vector<std::pair<std::string, std::string>> figures;  // name and text
};

// Parses names of Elle with commas between them; unset: strict-serializable.
// Returns nothing if one is unknown.
std::optional<std::vector<reports::TxnLevel>> LevelsOf(
    const Exercise& exercise);

// `faults` are those of History::faults(). REQUIRES: LevelsOf(exercise).
Judgement JudgeTranscript(const Exercise& exercise,
                          const Transcript& transcript,
                          const std::vector<reports::FaultWindow>& faults);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_CHECKS_CHECKS_H_
