#include "reports/transactions/levels.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"

namespace wringer::reports {
namespace {

struct AnomalyRow {
  Slice name;
  Slice text;
  // The weakest levels that forbid the anomaly. All stronger levels forbid it
  // too.
  TxnLevel first;
  TxnLevel second;
};

constexpr AnomalyRow kAnomalies[kAnomalyCount] = {
    {"G0", "interleaved writes of transactions", TxnLevel::kReadUncommitted,
     TxnLevel::kReadUncommitted},
    {"G1a", "a read of a value whose transaction was aborted",
     TxnLevel::kReadCommitted, TxnLevel::kReadCommitted},
    {"G1b", "a read of a value that its transaction replaced itself",
     TxnLevel::kReadCommitted, TxnLevel::kReadCommitted},
    {"G1c", "transactions that each saw something of the other",
     TxnLevel::kReadCommitted, TxnLevel::kReadCommitted},
    {"internal", "a transaction that does not see its own reads and writes",
     TxnLevel::kRepeatableRead, TxnLevel::kSnapshot},
    {"duplicate-elements", "a list that has one element twice",
     TxnLevel::kReadUncommitted, TxnLevel::kReadUncommitted},
    {"incompatible-order", "reads of a list that no single order explains",
     TxnLevel::kReadCommitted, TxnLevel::kReadCommitted},
    {"garbage-read", "a read of a value that no transaction wrote",
     TxnLevel::kReadUncommitted, TxnLevel::kReadUncommitted},
    {"future-read", "a read of a value that the same transaction writes later",
     TxnLevel::kReadCommitted, TxnLevel::kReadCommitted},
    {"lost-update", "an update that overwrote another one without seeing it",
     TxnLevel::kRepeatableRead, TxnLevel::kSnapshot},
    {"G-single", "a transaction that read from two moments (read skew)",
     TxnLevel::kRepeatableRead, TxnLevel::kSnapshot},
    {"G-nonadjacent",
     "transactions that saw two updates in different orders (long fork)",
     TxnLevel::kRepeatableRead, TxnLevel::kSnapshot},
    {"G2-item",
     "transactions that each missed the write of the other (write skew)",
     TxnLevel::kRepeatableRead, TxnLevel::kSerializable},
    {"G0-process", "writes against the order of a client",
     TxnLevel::kStrongSession, TxnLevel::kStrongSession},
    {"G1c-process", "a read against the order of a client",
     TxnLevel::kStrongSession, TxnLevel::kStrongSession},
    {"G-single-process",
     "a client that does not see what it saw or wrote before",
     TxnLevel::kStrongSession, TxnLevel::kStrongSession},
    {"G-nonadjacent-process", "updates seen against the order of a client",
     TxnLevel::kStrongSession, TxnLevel::kStrongSession},
    {"G2-item-process", "missed writes, against the order of a client",
     TxnLevel::kStrongSession, TxnLevel::kStrongSession},
    {"G0-realtime", "writes against the order in real time", TxnLevel::kStrict,
     TxnLevel::kStrict},
    {"G1c-realtime", "a read against the order in real time", TxnLevel::kStrict,
     TxnLevel::kStrict},
    {"G-single-realtime",
     "a read that misses what was committed before it began", TxnLevel::kStrict,
     TxnLevel::kStrict},
    {"G-nonadjacent-realtime", "updates seen against the order in real time",
     TxnLevel::kStrict, TxnLevel::kStrict},
    {"G2-item-realtime", "missed writes, against the order in real time",
     TxnLevel::kStrict, TxnLevel::kStrict},
};

constexpr Slice kLevels[kTxnLevelCount] = {
    "read uncommitted",   "read committed", "repeatable read",
    "snapshot isolation", "serializable",   "strong session serializable",
    "strict serializable"};

// True if `stronger` gives every guarantee of `weaker`.
bool Implies(TxnLevel stronger, TxnLevel weaker) {
  const bool apart =
      stronger == TxnLevel::kSnapshot && weaker == TxnLevel::kRepeatableRead;
  return stronger >= weaker && !apart;
}

}  // namespace

Slice AnomalyName(Anomaly anomaly) {
  return kAnomalies[std::size_t(anomaly)].name;
}

std::string AnomalyNames(const std::vector<Anomaly>& found) {
  std::vector<Slice> names;
  for (std::size_t i = 0; i < kAnomalyCount; ++i) {
    if (!absl::c_linear_search(found, Anomaly(i))) continue;
    names.push_back(kAnomalies[i].name);
  }
  return absl::StrJoin(names, ", ");
}

Slice AnomalyText(Anomaly anomaly) {
  return kAnomalies[std::size_t(anomaly)].text;
}

Slice TxnLevelName(TxnLevel level) { return kLevels[std::size_t(level)]; }

bool Forbids(TxnLevel level, Anomaly anomaly) {
  const AnomalyRow& row = kAnomalies[std::size_t(anomaly)];
  return Implies(level, row.first) || Implies(level, row.second);
}

std::vector<TxnLevel> LevelsThatHold(const std::vector<Anomaly>& found) {
  std::vector<TxnLevel> hold;
  for (std::size_t i = 0; i < kTxnLevelCount; ++i) {
    const auto level = TxnLevel(i);
    const bool broken = absl::c_any_of(
        found, [level](Anomaly anomaly) { return Forbids(level, anomaly); });
    if (!broken) hold.push_back(level);
  }
  return hold;
}

}  // namespace wringer::reports
