// Says what a second run must record for the story of an incident.
#ifndef WR_SIM_EXPLAIN_STORY_QUESTION_H_
#define WR_SIM_EXPLAIN_STORY_QUESTION_H_

#include <vector>

#include "sim/triage/causes.h"
#include "sim/harness/record/story_recorder.h"

namespace wringer::sim {

// The steps that went wrong inside the nodes until the incident was seen, by
// time: the first finding of each of a few rules, and that of the incident.
std::vector<const Finding*> WrongStepsOf(const RunResult& result,
                                         const Incident& incident);

StoryQuestion StoryQuestionOf(const JudgedRun& run, const Incident& incident,
                              const Causes& causes);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_STORY_QUESTION_H_
