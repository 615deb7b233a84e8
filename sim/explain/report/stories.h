// Makes the stories of a page. The first is about the incident: the faults that
// it needs, what the nodes did, the steps that broke a rule, and what clients
// saw. Other faults are only mentioned as "at that time".
#ifndef WR_SIM_EXPLAIN_REPORT_STORIES_H_
#define WR_SIM_EXPLAIN_REPORT_STORIES_H_

#include <vector>

#include "reports/report/run_report.h"
#include "sim/triage/causes.h"
#include "sim/harness/record/story_recorder.h"

namespace wringer::sim {

// The finding of the incident, and findings of the same check on other keys.
// Story i is about finding i. Empty if no client saw the incident.
std::vector<const reports::Finding*> FindingsToTell(const Verdict& verdict,
                                                    const Incident& incident);

// Sets `stories` and `what`, and says for each fault whether it is needed.
// REQUIRES: `report` holds the roles, the faults and the operations.
void FillStories(const JudgedRun& run, const Incident& incident,
                 const Causes& causes, reports::RunReport* report);

// Adds to the first story what a second run has recorded, and sets `why`.
// REQUIRES: its `copies` are set, if they are known.
void CompleteStory(const JudgedRun& run, const Incident& incident,
                   const NodeAccount& account, reports::RunReport* report);

// The cause in words, as far as oracles and `account` show it; may be empty.
std::string CauseSeen(const RunResult& result, const Incident& incident,
                      const NodeAccount& account);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_STORIES_H_
