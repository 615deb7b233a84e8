// A level says how concurrent transactions may affect each other. It has two
// axes: the isolation, and the order that the transactions must also respect.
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

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/history/slice.h"

namespace wringer::reports {

// From weak to strong. Repeatable read and serializable differ only for reads
// by a predicate. The histories have none, so the two get the same verdict.
enum class TxnIsolation : std::uint8_t {
  kReadUncommitted,
  kReadCommitted,
  kReadAtomic,  // a transaction sees all writes of another one, or none
  kCausal,      // and then also all that the other one had seen
  kSnapshot,
  kRepeatableRead,
  kSerializable,
};
inline constexpr std::size_t kTxnIsolationCount = 7;

enum class TxnOrder : std::uint8_t {
  kNone,
  kSession,   // the transactions of each client, one after the other
  kRealTime,  // also each transaction after all that returned before its call
};
inline constexpr TxnOrder kTxnOrders[] = {TxnOrder::kNone, TxnOrder::kSession,
                                          TxnOrder::kRealTime};

// A pair of isolation and order (LevelOf). Only the common levels have a name.
enum class TxnLevel : std::uint8_t {
  kReadUncommitted = 0,
  kReadCommitted = 1,
  kSnapshot = 4,
  kRepeatableRead = 5,
  kSerializable = 6,
  kStrongSession = 13,  // serializable, in the order of each client
  kStrict = 20,         // serializable, in real time
};
inline constexpr std::size_t kTxnLevelCount = 3 * kTxnIsolationCount;
inline constexpr TxnLevel kCommonTxnLevels[] = {
    TxnLevel::kReadUncommitted, TxnLevel::kReadCommitted,
    TxnLevel::kSnapshot,        TxnLevel::kRepeatableRead,
    TxnLevel::kSerializable,    TxnLevel::kStrongSession,
    TxnLevel::kStrict};

constexpr TxnLevel LevelOf(TxnIsolation isolation, TxnOrder order) {
  return TxnLevel(std::size_t(order) * kTxnIsolationCount +
                  std::size_t(isolation));
}
constexpr TxnIsolation IsolationOf(TxnLevel level) {
  return TxnIsolation(std::size_t(level) % kTxnIsolationCount);
}
constexpr TxnOrder OrderOf(TxnLevel level) {
  return TxnOrder(std::size_t(level) / kTxnIsolationCount);
}
// True if `stronger` gives every guarantee of `weaker`.
bool Implies(TxnLevel stronger, TxnLevel weaker);

// "read committed".
Slice IsolationName(TxnIsolation isolation);
// "snapshot isolation", "strong session snapshot isolation", "strong snapshot
// isolation". Only "causal" includes sessions without saying so.
std::string TxnLevelName(TxnLevel level);
// Parses these names with hyphens for blanks, and Elle's other names of them.
std::optional<TxnLevel> ParseTxnLevel(Slice name);

// Where there are variants for sessions and real time, they follow directly.
enum class Anomaly : std::uint8_t {
  kLostWrite,  // the last read of a list lacks an acknowledged append
  kG1a,
  kInternal,     // a read lacks a write of its own transaction
  kGarbageRead,  // a read of a value that was never written
  kG1b,
  kFutureRead,         // a read of the transaction's own later write
  kDuplicateElement,   // a list has an element twice
  kIncompatibleOrder,  // no order of the appends explains the list reads
  kNonRepeatableRead,
  // Two writes replaced the same version, so the versions have no order at all.
  kForkedVersions,
  kLostUpdate,
  kFracturedRead,
  kStaleReadProcess,
  kStaleReadRealtime,
  kCausality,
  kCausalityProcess,
  kCausalityRealtime,
  kG0,
  kG0Process,
  kG0Realtime,
  kG1c,
  kG1cProcess,
  kG1cRealtime,
  kGSingle,
  kGSingleProcess,
  kGSingleRealtime,
  kGNonadjacent,
  kGNonadjacentProcess,
  kGNonadjacentRealtime,
  kG2,
  kG2Process,
  kG2Realtime,
};
inline constexpr std::size_t kAnomalyCount = 32;

// The variant of `plain` that needs `order`. REQUIRES: it has variants.
constexpr Anomaly AnomalyVariant(Anomaly plain, TxnOrder order) {
  return Anomaly(std::size_t(plain) + std::size_t(order));
}

FindingKind FindingKindOf(Anomaly anomaly);
// "G-single-realtime".
Slice AnomalyName(Anomaly anomaly);
// What the anomaly means, as a phrase: "interleaved writes of transactions".
Slice AnomalyText(Anomaly anomaly);
// "G1a, G0": each name of `found` once, in the order of enum Anomaly.
std::string AnomalyNames(const std::vector<Anomaly>& found);

// The weakest level that forbids the anomaly.
TxnLevel WeakestLevelForbidding(Anomaly anomaly);
inline bool Forbids(TxnLevel level, Anomaly anomaly) {
  return Implies(level, WeakestLevelForbidding(anomaly));
}

// What is known about each level. All are undecided at first.
class LevelVerdicts {
 public:
  LevelVerdicts() { status_.fill(CheckStatus::kInconclusive); }

  // Decides all stronger levels too.
  void Refute(TxnLevel level);
  // Decides the weaker levels too, except those that are refuted.
  void Prove(TxnLevel level);

  CheckStatus StatusOf(TxnLevel level) const {
    return status_[std::size_t(level)];
  }
  bool IsUndecided(TxnLevel level) const {
    return StatusOf(level) == CheckStatus::kInconclusive;
  }
  // The levels with this status: the common ones from weak to strong, and then
  // the others. Of those that hold, leaves out the others that are implied.
  std::vector<TxnLevel> LevelsToReport(CheckStatus status) const;

 private:
  std::array<CheckStatus, kTxnLevelCount> status_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_LEVELS_H_
