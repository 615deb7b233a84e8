// The result of `wringer explain` as plain data, and its two output formats:
// text for people and JSON for programs.
#ifndef WR_SIM_CLI_REPRODUCE_EXPLANATION_H_
#define WR_SIM_CLI_REPRODUCE_EXPLANATION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"

namespace wringer::cli {

// An event at one time on one node.
struct ExplainedStep {
  Nanos at = 0;
  std::string node;
  std::string what;
  std::string more;  // its cause, or details
};

struct ExplainedFault {
  Nanos at = 0;
  std::string id;
  std::string kind;
  std::string target;
  std::string effect;
  std::string need;  // "needed", "suspected", or ""
};

// A node that has been a candidate since the last leader was elected.
struct LostElections {
  std::string node;
  std::uint64_t count = 0;
  Nanos first = 0;
  Nanos last = 0;
};

// Empty parts are left out of the text.
struct Explanation {
  std::string path;
  std::string seed;
  std::string violation;  // "" if nothing is broken
  std::string undecided;  // why the run is inconclusive; "" if it is not
  std::string fingerprint;
  std::string summary;
  std::vector<std::string> waived;  // violations that do not fail the run
  std::vector<ExplainedStep> slow;  // when clients waited, and why
  std::size_t slow_left_out = 0;
  std::vector<std::string> snapshots;  // replicas that needed many of them
  std::string story;                   // the clients' operations, as text
  std::vector<std::string> because;    // the numbered sentences of the story
  std::vector<ExplainedStep> rules;    // broken rules, found by the oracles
  std::vector<ExplainedFault> faults;  // faults that had an effect
  std::size_t idle_faults = 0;         // faults that fired without effect
  reports::ReportCauses causes;
  std::uint64_t cause_runs = 0;
  std::string why;
  std::vector<ExplainedStep> account;  // see sim::NodeAccount
  std::vector<LostElections> elections;
  std::vector<ExplainedStep> events;  // node events before the failure
  std::vector<std::string> halts;     // "n1: 2 of 3 tables are missing"
  std::vector<std::string> nodes;     // final state, one line per node
  std::vector<std::string> logs;      // sentences: where two logs differ
  std::vector<ExplainedStep> steps;   // messages and disk operations
  std::size_t steps_cut = 0;
};

std::string ExplanationText(const Explanation& explanation,
                            const reports::Style& style);
// Format wringer-explain-1.
std::string ExplanationJson(const Explanation& explanation);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPRODUCE_EXPLANATION_H_
