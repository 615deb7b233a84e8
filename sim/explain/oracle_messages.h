// Formats the findings of oracles as sentences. The text of a finding is a
// predicate whose subject is its node. Only a finding without a node has a
// subject of its own.
#ifndef WR_SIM_EXPLAIN_ORACLE_MESSAGES_H_
#define WR_SIM_EXPLAIN_ORACLE_MESSAGES_H_

#include <string>

#include "sim/harness/white_box_facts.h"

namespace wringer::sim {

// "n2 is leader in term 1, in which n1 was already leader".
std::string FindingText(const OracleViolation& finding);

// "at 183 ms, n2 is leader in term 1, in which n1 was already leader".
std::string TimestampedFindingText(const OracleViolation& finding);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_ORACLE_MESSAGES_H_
