#include "sim/systems/kv/explain/why_blocked.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"

namespace wringer::sim {
namespace {

bool HasReached(const RunResult& result, Mark mark) {
  return absl::c_any_of(result.marks, [mark](const auto& reached) {
    return reached.first == mark && reached.second > 0;
  });
}

// Whether a partition cut the client off from before `time` until after it.
bool IsCutOff(const RunResult& result, std::uint32_t client,
              const reports::Interval& time) {
  const Target own = Target::Node(NodeId(kClientNodeBase + client));
  return absl::c_any_of(result.ledger.entries(), [&](const LedgerEntry& entry) {
    if (!entry.fired || entry.fired_at >= time.to_ns ||
        (entry.ended_at >= 0 && entry.ended_at < time.to_ns)) {
      return false;
    }
    const auto only_clients = [&](const std::vector<Target>& side) {
      return absl::c_linear_search(side, own) &&
             absl::c_all_of(side, [](const Target& one) {
               return one.kind == Target::Kind::kNode && IsClient(one.node);
             });
    };
    return only_clients(entry.fault.partition.isolate) ||
           absl::c_any_of(entry.fault.partition.sides, only_clients);
  });
}

}  // namespace

std::string AbandonedLocksText(const RunResult& result,
                               const reports::Interval& time) {
  if (!HasReached(result, Mark::kTxnLockMet)) return "";
  // The keys of transactions that were under way when their client was cut off.
  std::set<reports::KeyId> abandoned;
  std::set<reports::KeyId> awaited;  // by other clients
  bool restarted = false;
  const Nanos middle = time.from_ns + time.length() / 2;
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (txn.call_ns > middle || txn.return_ns < middle ||
        txn.return_ns - std::max(txn.call_ns, time.from_ns) <
            time.length() / 2) {
      continue;
    }
    const bool cut_off = IsCutOff(result, txn.client, time);
    restarted |= !cut_off && txn.attempts > 1;
    for (const reports::TxnAccess& access : txn.accesses) {
      (cut_off ? abandoned : awaited).insert(access.key);
    }
  }
  const auto is_awaited = [&](reports::KeyId key) {
    return awaited.contains(key);
  };
  if (abandoned.empty() || awaited.empty()) return "";
  if (!HasReached(result, Mark::kTxnResolved) ||
      absl::c_none_of(abandoned, is_awaited)) {
    if (!restarted) return "";
    return "some clients were cut off; the others reached every node, but "
           "their transactions restarted after lock conflicts";
  }
  return "locks held by disconnected clients blocked the others until the "
         "leaders resolved the abandoned transactions";
}

std::string WitnessText(const RunResult& result, const std::vector<NodeId>& up,
                        const reports::Interval& time) {
  const NodeCurves& curves = result.curves;
  if (curves.bucket <= 0 || !HasReached(result, Mark::kRaftWitnessNeeded)) {
    return "";
  }
  const auto middle =
      std::size_t((time.from_ns + time.length() / 2) / curves.bucket);
  const NodeCurve* last = nullptr;
  for (const NodeCurve& curve : curves.nodes) {
    if (!absl::c_linear_search(up, curve.node)) continue;
    if (middle >= curve.lag.size() || curve.lag[middle] == 0) continue;
    if (last == nullptr || curve.lag[middle] > last->lag[middle]) last = &curve;
  }
  if (last == nullptr) return "";
  return absl::StrCat(NodeName(last->node), " was ", last->lag[middle],
                      " committed entries behind; the witness stores no data "
                      "and does not vote for a node that lacks them");
}

}  // namespace wringer::sim
