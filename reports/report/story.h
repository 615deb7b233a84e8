// Turns a finding into a story: a few sentences in order of time, each linked
// to the operation, the fault or the node's role (such as leader) that it
// describes.
#ifndef WR_REPORTS_REPORT_STORY_H_
#define WR_REPORTS_REPORT_STORY_H_

#include <cstdint>
#include <string>

#include "reports/check/check_result.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

// REQUIRES: `report` holds the roles, the faults, and the operations of
// `history`. ReportStory::copies stays empty, because a history does not record
// the contents of disks.
ReportStory StoryOf(const History& history, const Finding& finding,
                    const RunReport& report);

// Describes what the client saw, in one or two sentences: "Client 1 wrote k2 =
// v197, and n1 confirmed it. Later client 2 read the older value v182." Client
// numbers above `clients` belong to the checks after the run.
std::string WhatWasSeen(const History& history, const Finding& finding,
                        std::uint32_t clients);

// The cause of the finding, derived from which node answered and what its disk
// held: "n1 crashed, and n3 became leader. It had never received the write." If
// `with_fault` is false, the fault is left out. Empty if `story.copies` does
// not show the cause.
std::string CauseOf(const ReportStory& story, const RunReport& report,
                    bool with_fault);

}  // namespace wringer::reports

#endif  // WR_REPORTS_REPORT_STORY_H_
