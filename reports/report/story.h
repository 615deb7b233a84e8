// Turns a finding into a story: a few sentences in order of time, each linked
// to the operation, the fault or the node's role (such as leader) that it
// describes.
#ifndef WR_REPORTS_REPORT_STORY_H_
#define WR_REPORTS_REPORT_STORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// REQUIRES: `report` holds the roles and the operations of `history`. The story
// has no faults and no copies, because a history does not say which faults were
// needed, or what the disks held.
ReportStory BuildStory(const History& history, const Finding& finding,
                       const RunReport& report);

// The last changes of a leader after `from_ns` and until `to_ns`, by time.
std::vector<ReportStep> LeaderChangeSteps(const RunReport& report,
                                          std::int64_t from_ns,
                                          std::int64_t to_ns);

// True if the history proves this order: the write whose version the finding's
// read returned, then the write that the read missed, then the read.
bool ReadsOlderVersion(const History& history, const Finding& finding);

// The sentence of the finding that gives its reason; may be empty.
std::string ReasonSentence(const Finding& finding);

// Describes what the client saw, in one or two sentences: "Client 1 wrote k2 =
// v197, and n1 acknowledged it. Later client 2 read the older value v182."
// Client numbers above `clients` belong to the checks after the run.
std::string ClientObservationText(const History& history,
                                  const Finding& finding,
                                  std::uint32_t clients);

// The cause of the finding, derived from which node answered and what its disk
// held: "n1 crashed, and n3 became leader. It had never received the write." If
// `with_fault` is false, the fault is left out. Empty if `story.copies` does
// not show the cause.
std::string CauseText(const ReportStory& story, const RunReport& report,
                      bool with_fault);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_STORY_H_
