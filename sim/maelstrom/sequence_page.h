// The part of a run's page that shows its messages and logs: the proof of the
// violation, a sequence diagram up to it, and the log of each node.
#ifndef WR_SIM_MAELSTROM_SEQUENCE_PAGE_H_
#define WR_SIM_MAELSTROM_SEQUENCE_PAGE_H_

#include <string>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"

namespace wringer::sim::maelstrom {

// Returns HTML. `finding` is one of the run's judgement, or null. Of a long
// run, the diagram has the surroundings of the proof and its end.
std::string SequenceSection(const Scenario& scenario, const RunResult& result,
                            const reports::Finding* finding);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_SEQUENCE_PAGE_H_
