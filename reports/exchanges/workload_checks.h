// The check of each workload. Findings are built as proof.h says.
// REQUIRES: each reply in the transcript has passed ProblemOfReply.
#ifndef WR_SIM_MAELSTROM_CHECKS_WORKLOAD_CHECKS_H_
#define WR_SIM_MAELSTROM_CHECKS_WORKLOAD_CHECKS_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "reports/check/check_result.h"
#include "reports/transactions/levels.h"
#include "sim/maelstrom/protocol/transcript.h"

namespace wringer::sim::maelstrom {

// ---- value_checks.cc ----
reports::CheckResult CheckEcho(const Transcript& transcript);
reports::CheckResult CheckUniqueIds(const Transcript& transcript);
// The final read of each node is the sum of all acknowledged adds and of some
// whose outcome is unknown.
reports::CheckResult CheckCounter(const Transcript& transcript);

// ---- set_check.cc: broadcast and g-set ----
// The final read of each node has every element that was acknowledged or read,
// and no read has an element that nobody added. Fills `stable_latencies`,
// ascending: for each element, the time from when it was first known to be in
// the set until the last read began that lacked it. `field` of a read_ok
// has the elements.
reports::CheckResult CheckSet(const Transcript& transcript, Slice field,
                              std::vector<Nanos>* stable_latencies);

// ---- kafka_check.cc ----
// Each offset has one message, and each message one offset. A poll returns
// ascending offsets without skipping any. It may end early.
reports::CheckResult CheckKafka(const Transcript& transcript);

// ---- jepsen_checks.cc: the checkers of reports/ ----
// The calls in Jepsen's format, as JSON with one event on each line.
std::string JepsenHistory(const Transcript& transcript);
reports::CheckResult CheckRegisters(const Transcript& transcript);
reports::CheckResult CheckTxns(const Transcript& transcript, bool lists,
                               reports::TxnLevel level);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_CHECKS_WORKLOAD_CHECKS_H_
