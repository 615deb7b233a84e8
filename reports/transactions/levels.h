// An isolation level says how concurrent transactions may affect each other.
// Each level is defined by the anomalies that it forbids.
//
// The names follow Adya ("Weak Consistency", 1999) and Elle. Transaction B
// depends on A if B overwrote a version that A wrote (ww), B read a version
// that A wrote (wr), or B overwrote a version that A read (rw). An anomaly is a
// cycle of such edges, or a read that no order of transactions allows.
//
//   G0             a cycle of only ww: writes of transactions are interleaved
//   G1a            a read of a write of an aborted transaction
//   G1b            a read of a write that the same writer later overwrote
//   G1c            a cycle of ww and wr
//   G-single       a cycle with one rw: reads from two moments (read skew)
//   lost update    two transactions read and replaced the same version
//   G-nonadjacent  a cycle with several rw, never two in a row (long fork)
//   G2             any other cycle (write skew)
//
// "-process" and "-realtime" mean that the cycle also needs the order of a
// client's transactions, or the order in real time.
#ifndef WR_REPORTS_TRANSACTIONS_LEVELS_H_
#define WR_REPORTS_TRANSACTIONS_LEVELS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reports/history/slice.h"

namespace wringer::reports {

enum class Anomaly : std::uint8_t {
  kG0,
  kG1a,
  kG1b,
  kG1c,
  kInternal,           // a read contradicts a step of its own transaction
  kDuplicate,          // a list has an element twice
  kIncompatibleOrder,  // no order of the appends explains the list reads
  kGarbage,            // a read of a value that was never written
  kFutureRead,         // a read of the transaction's own later write
  kLostUpdate,
  kGSingle,
  kGNonadjacent,
  kG2,
  kG0Process,
  kG1cProcess,
  kGSingleProcess,
  kGNonadjacentProcess,
  kG2Process,
  kG0Realtime,
  kG1cRealtime,
  kGSingleRealtime,
  kGNonadjacentRealtime,
  kG2Realtime,
};
inline constexpr std::size_t kAnomalyCount = 23;

// Ordered from weak to strong, except that snapshot isolation and repeatable
// read do not imply each other.
enum class TxnLevel : std::uint8_t {
  kReadUncommitted,
  kReadCommitted,
  kRepeatableRead,
  kSnapshot,
  kSerializable,
  kStrongSession,  // serializable, in the order of each client
  kStrict,         // serializable, in real time
};
inline constexpr std::size_t kTxnLevelCount = 7;

// "G-single-realtime"; "snapshot isolation".
Slice AnomalyName(Anomaly anomaly);
Slice TxnLevelName(TxnLevel level);
// What the anomaly means, as a phrase: "interleaved writes of transactions".
Slice AnomalyText(Anomaly anomaly);

// "G0, G1a": each anomaly of `found` once, in the order of enum Anomaly.
std::string AnomalyNames(const std::vector<Anomaly>& found);

bool Forbids(TxnLevel level, Anomaly anomaly);
// The levels that none of these anomalies breaks.
std::vector<TxnLevel> LevelsThatHold(const std::vector<Anomaly>& found);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_LEVELS_H_
