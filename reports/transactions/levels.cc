#include "reports/transactions/levels.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"

namespace wringer::reports {
namespace {

namespace anomalies {

using enum TxnIsolation;
using enum TxnOrder;

struct Row {
  Slice name;
  Slice text;
  TxnIsolation isolation;  // the weakest level that forbids it
  TxnOrder order = kNone;
};

constexpr Row kAnomalyTable[kAnomalyCount] = {
    {"lost-write", "an acknowledged write that is missing from the last read",
     kReadAtomic, kRealTime},
    {"G1a", "a read of a value written by an aborted transaction",
     kReadCommitted},
    {"internal", "a transaction that does not see its own write",
     kReadUncommitted},
    {"garbage-read", "a read of a value that no transaction wrote",
     kReadUncommitted},
    {"G1b", "a read of another transaction's intermediate value",
     kReadCommitted},
    {"future-read", "a read of a value that the same transaction writes later",
     kReadCommitted},
    {"duplicate-elements", "a list with a duplicate element", kReadUncommitted},
    {"incompatible-order", "reads of a list in incompatible orders",
     kReadCommitted},
    {"non-repeatable-read",
     "a transaction that read different values for the same key", kReadAtomic},
    {"lost-update", "an update that overwrote another one without seeing it",
     kReadUncommitted},
    {"lost-update", "an update that overwrote another one without seeing it",
     kSnapshot},
    {"fractured-read", "a transaction that saw only some of another's writes",
     kReadAtomic},
    {"stale-read-process", "a client that does not see its own earlier write",
     kReadAtomic, kSession},
    {"stale-read-realtime",
     "a read that misses a write committed before it began", kReadAtomic,
     kRealTime},
    {"causality-violation", "a read that sees an effect, but not its cause",
     kCausal},
    {"causality-violation-process",
     "a read that misses a causal dependency of its session", kCausal,
     kSession},
    {"causality-violation-realtime",
     "a read that misses a write observed before it began", kCausal, kRealTime},
    {"G0", "a cycle of write dependencies", kReadUncommitted},
    {"G0-process", "writes that contradict session order", kReadUncommitted,
     kSession},
    {"G0-realtime", "writes that contradict real-time order", kReadUncommitted,
     kRealTime},
    {"G1c", "circular information flow between transactions", kReadCommitted},
    {"G1c-process", "a read that contradicts session order", kReadCommitted,
     kSession},
    {"G1c-realtime", "a read that contradicts real-time order", kReadCommitted,
     kRealTime},
    {"G-single", "a transaction that read an inconsistent snapshot (read skew)",
     kSnapshot},
    {"G-single-process",
     "a client that misses a write that it made or saw earlier", kSnapshot,
     kSession},
    {"G-single-realtime",
     "a read that misses a write committed before it began", kSnapshot,
     kRealTime},
    {"G-nonadjacent",
     "transactions that saw two updates in different orders (long fork)",
     kSnapshot},
    {"G-nonadjacent-process", "a long fork that involves session order",
     kSnapshot, kSession},
    {"G-nonadjacent-realtime", "a long fork that involves real-time order",
     kSnapshot, kRealTime},
    {"G2-item", "transactions that missed each other's writes (write skew)",
     kRepeatableRead},
    {"G2-item-process", "write skew that involves session order",
     kRepeatableRead, kSession},
    {"G2-item-realtime", "write skew that involves real-time order",
     kRepeatableRead, kRealTime},
};

const Row& AnomalyRowOf(Anomaly anomaly) {
  return kAnomalyTable[std::size_t(anomaly)];
}

}  // namespace anomalies

constexpr Slice kIsolationNames[kTxnIsolationCount] = {
    "read uncommitted",   "read committed",  "read atomic", "causal",
    "snapshot isolation", "repeatable read", "serializable"};

constexpr std::pair<Slice, Slice> kOtherLevelNames[] = {
    {"pl-1", "read-uncommitted"},
    {"pl-2", "read-committed"},
    {"pl-2.99", "repeatable-read"},
    {"pl-si", "snapshot-isolation"},
    {"pl-3", "serializable"},
    {"1sr", "serializable"},
    {"conflict-serializable", "serializable"},
    {"pl-ss", "strict-serializable"},
    {"strict-1sr", "strict-serializable"},
    {"strong-serializable", "strict-serializable"},
    {"strong-session-pl-1", "strong-session-read-uncommitted"},
    {"strong-session-pl-2", "strong-session-read-committed"},
    {"strong-pl-1", "strong-read-uncommitted"},
    {"strong-pl-2", "strong-read-committed"},
    {"causal-cerone", "causal-without-sessions"},
    {"strong-session-causal", "causal"}};

}  // namespace

bool Implies(TxnLevel stronger, TxnLevel weaker) {
  return OrderOf(stronger) >= OrderOf(weaker) &&
         IsolationOf(stronger) >=
             std::min(IsolationOf(weaker), TxnIsolation::kRepeatableRead);
}

Slice IsolationName(TxnIsolation isolation) {
  return kIsolationNames[std::size_t(isolation)];
}

std::string TxnLevelName(TxnLevel level) {
  if (level == TxnLevel::kStrict) return "strict serializable";
  const TxnOrder order = OrderOf(level);
  if (IsolationOf(level) == TxnIsolation::kCausal &&
      order != TxnOrder::kRealTime) {
    return order == TxnOrder::kNone ? "causal without sessions" : "causal";
  }
  constexpr Slice kPrefixes[] = {"", "strong session ", "strong "};
  return absl::StrCat(kPrefixes[std::size_t(order)],
                      IsolationName(IsolationOf(level)));
}

std::optional<TxnLevel> ParseTxnLevel(Slice name) {
  std::string wanted = absl::AsciiStrToLower(absl::StripPrefix(name, ":"));
  for (const auto& [other, usual] : kOtherLevelNames) {
    if (wanted == other) wanted = std::string(usual);
  }
  absl::StrReplaceAll({{"-", " "}}, &wanted);
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    if (wanted == TxnLevelName(TxnLevel(i))) return TxnLevel(i);
  }
  return std::nullopt;
}

Slice AnomalyName(Anomaly anomaly) {
  return anomalies::AnomalyRowOf(anomaly).name;
}

Slice AnomalyText(Anomaly anomaly) {
  return anomalies::AnomalyRowOf(anomaly).text;
}

std::string AnomalyNames(const std::vector<Anomaly>& found) {
  std::vector<Slice> names;
  for (std::size_t i = 0; i < kAnomalyCount; ++i) {
    const Slice name = AnomalyName(Anomaly(i));
    if (absl::c_linear_search(found, Anomaly(i)) &&
        !absl::c_linear_search(names, name)) {
      names.push_back(name);
    }
  }
  return absl::StrJoin(names, ", ");
}

TxnLevel WeakestLevelForbidding(Anomaly anomaly) {
  const anomalies::Row& row = anomalies::AnomalyRowOf(anomaly);
  return LevelOf(row.isolation, row.order);
}

void LevelVerdicts::Refute(TxnLevel level) {
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    if (Implies(TxnLevel(i), level)) status_[i] = CheckStatus::kViolated;
  }
}

void LevelVerdicts::Prove(TxnLevel level) {
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    if (IsUndecided(TxnLevel(i)) && Implies(level, TxnLevel(i))) {
      status_[i] = CheckStatus::kHolds;
    }
  }
}

std::vector<TxnLevel> LevelVerdicts::LevelsToReport(CheckStatus status) const {
  std::vector<TxnLevel> named;
  for (const TxnLevel level : kCommonTxnLevels) {
    if (StatusOf(level) == status) named.push_back(level);
  }
  for (std::size_t i = kTxnLevelCount; i-- > 0;) {
    const auto covers = [&](TxnLevel one) {
      return status == CheckStatus::kHolds ? Implies(one, TxnLevel(i))
                                           : one == TxnLevel(i);
    };
    if (status_[i] == status && absl::c_none_of(named, covers)) {
      named.push_back(TxnLevel(i));
    }
  }
  return named;
}

}  // namespace wringer::reports
