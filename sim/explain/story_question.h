// Says what a rerun must record for the story of a violation.
#ifndef WR_SIM_EXPLAIN_STORY_QUESTION_H_
#define WR_SIM_EXPLAIN_STORY_QUESTION_H_

#include <vector>

#include "sim/harness/record/causal_path.h"
#include "sim/harness/record/story_recorder.h"
#include "sim/triage/causes.h"

namespace wringer::sim {

// All functions are about Verdict::principal_violation. REQUIRES: the verdict
// has one.

// What clients saw of the violation, or of its consequences; may be null.
const reports::Finding* AnomalyToReport(const Verdict& verdict);

// When both the violation and that anomaly had been detected.
Nanos EndOfStory(const Verdict& verdict);

// True if `finding` is the violation itself.
bool IsPrincipalViolation(const Verdict& verdict,
                          const OracleViolation& finding);

// The steps that went wrong inside the nodes until the end of the story, by
// time: the first finding of each of a few rules, and the violation itself.
std::vector<const OracleViolation*> OracleViolationsOf(const JudgedRun& run);

// `causes` is null if no experiments were made.
StoryQuery StoryQuestionOf(const JudgedRun& run, const Causes* causes);
CausalPathQuery PathQuestionOf(const JudgedRun& run);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_STORY_QUESTION_H_
