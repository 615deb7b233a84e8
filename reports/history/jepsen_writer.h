// Writes a history for the checkers of the Jepsen family (Knossos, Elle,
// elle-cli), so that they can confirm a verdict. `wringer check` reads it, too.
//
// Each key is a register of numbers, as in jepsen.independent: the value of an
// operation is [key number]. A number stands for a version, and nil for no
// value. For Knossos, a read of nil may have seen anything. So a read of nil
// also has `:found false`, which tells `wringer check` that it saw no value.
//
// Scans and transactions are left out, because the register model has neither.
// WriteElleEdn writes the transactions.
#ifndef WR_REPORTS_HISTORY_JEPSEN_WRITER_H_
#define WR_REPORTS_HISTORY_JEPSEN_WRITER_H_

#include <string>

#include "reports/history/history.h"

namespace wringer::reports {

// Writes one EDN map per line, in order of time. REQUIRES: history is sealed.
std::string WriteJepsenEdn(const History& history);

// Writes only the transactions and faults, for Elle's model rw-register. A
// transaction writes its id to its keys, after all its reads. REQUIRES: history
// is sealed.
std::string WriteElleEdn(const History& history);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_JEPSEN_WRITER_H_
