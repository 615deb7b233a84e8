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
  FindingKind kind;
  Slice text;
  TxnIsolation isolation;  // the weakest level that forbids it
  TxnOrder order = kNone;
};

constexpr Row kAnomalyTable[kAnomalyCount] = {
    {FindingKind::kLostWrite,
     "an acknowledged write that is missing from the last read", kReadAtomic,
     kRealTime},
    {FindingKind::kG1a, "a read of a value written by an aborted transaction",
     kReadCommitted},
    {FindingKind::kInternal, "a transaction that does not see its own write",
     kReadUncommitted},
    {FindingKind::kGarbageRead, "a read of a value that no transaction wrote",
     kReadUncommitted},
    {FindingKind::kG1b, "a read of another transaction's intermediate value",
     kReadCommitted},
    {FindingKind::kFutureRead,
     "a read of a value that the same transaction writes later",
     kReadCommitted},
    {FindingKind::kDuplicateElements, "a list with a duplicate element",
     kReadUncommitted},
    {FindingKind::kIncompatibleOrder, "reads of a list in incompatible orders",
     kReadCommitted},
    {FindingKind::kNonRepeatableRead,
     "a transaction that read different values for the same key", kReadAtomic},
    {FindingKind::kLostUpdate,
     "an update that overwrote another one without seeing it",
     kReadUncommitted},
    {FindingKind::kLostUpdate,
     "an update that overwrote another one without seeing it", kSnapshot},
    {FindingKind::kFracturedRead,
     "a transaction that saw only some of another's writes", kReadAtomic},
    {FindingKind::kStaleReadProcess,
     "a client that does not see its own earlier write", kReadAtomic, kSession},
    {FindingKind::kStaleReadRealtime,
     "a read that misses a write committed before it began", kReadAtomic,
     kRealTime},
    {FindingKind::kCausalityViolation,
     "a read that sees an effect, but not its cause", kCausal},
    {FindingKind::kCausalityViolationProcess,
     "a read that misses a causal dependency of its session", kCausal,
     kSession},
    {FindingKind::kCausalityViolationRealtime,
     "a read that misses a write observed before it began", kCausal, kRealTime},
    {FindingKind::kG0, "a cycle of write dependencies", kReadUncommitted},
    {FindingKind::kG0Process, "writes that contradict session order",
     kReadUncommitted, kSession},
    {FindingKind::kG0Realtime, "writes that contradict real-time order",
     kReadUncommitted, kRealTime},
    {FindingKind::kG1c, "circular information flow between transactions",
     kReadCommitted},
    {FindingKind::kG1cProcess, "a read that contradicts session order",
     kReadCommitted, kSession},
    {FindingKind::kG1cRealtime, "a read that contradicts real-time order",
     kReadCommitted, kRealTime},
    {FindingKind::kGSingle,
     "a transaction that read an inconsistent snapshot (read skew)", kSnapshot},
    {FindingKind::kGSingleProcess,
     "a client that misses a write that it made or saw earlier", kSnapshot,
     kSession},
    {FindingKind::kGSingleRealtime,
     "a read that misses a write committed before it began", kSnapshot,
     kRealTime},
    {FindingKind::kGNonadjacent,
     "transactions that saw two updates in different orders (long fork)",
     kSnapshot},
    {FindingKind::kGNonadjacentProcess,
     "a long fork that involves session order", kSnapshot, kSession},
    {FindingKind::kGNonadjacentRealtime,
     "a long fork that involves real-time order", kSnapshot, kRealTime},
    {FindingKind::kG2Item,
     "transactions that missed each other's writes (write skew)",
     kRepeatableRead},
    {FindingKind::kG2ItemProcess, "write skew that involves session order",
     kRepeatableRead, kSession},
    {FindingKind::kG2ItemRealtime, "write skew that involves real-time order",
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

FindingKind FindingKindOf(Anomaly anomaly) {
  return anomalies::AnomalyRowOf(anomaly).kind;
}

Slice AnomalyName(Anomaly anomaly) {
  return FindingKindName(FindingKindOf(anomaly));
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
