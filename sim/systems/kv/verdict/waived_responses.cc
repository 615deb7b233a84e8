#include "sim/systems/kv/verdict/waived_responses.h"

#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/verdict/losses.h"

namespace wringer::sim {
namespace {

using reports::History;
using reports::NodeEvent;
using reports::NodeEventKind;
using reports::Operation;
using reports::Outcome;

class WaivedResponses {
 public:
  WaivedResponses(std::int64_t from_ns, const RunResult& result)
      : history_(result.history), from_ns_(from_ns) {
    for (const LogForks::DroppedOp& dropped : Kv(result).forks->dropped) {
      if (dropped.by_failover && dropped.reapplied_after_fork) {
        retried_.insert(dropped.op.value());
      }
      if (dropped.was_duplicate) {
        repeated_.insert(dropped.op.value());
      } else if (dropped.by_failover) {
        dropped_.insert(dropped.op.value());
      }
    }
    const std::vector<Term>& kept = Kv(result).forks->surviving_terms;
    absl::flat_hash_set<reports::NameId> leaders;
    for (const NodeEvent& event : history_.node_events()) {
      if (event.kind == NodeEventKind::kFollower &&
          leaders.erase(event.node) > 0) {
        step_downs_.push_back(&event);
      }
      if (event.kind != NodeEventKind::kLeader) continue;
      leaders.insert(event.node);
      const bool abandoned = !absl::c_linear_search(kept, Term(event.term));
      leaderships_.push_back({event.ns, event.node, abandoned});
      if (abandoned && event.ns >= from_ns) abandoned_.insert(event.term);
    }
  }

  bool Drops(const Operation& op) const { return dropped_.contains(op.op_id); }
  // True if the operation is in a dropped entry and also in the final log. Its
  // answer may then name the position of the dropped entry.
  bool Repeats(const Operation& op) const {
    return repeated_.contains(op.op_id);
  }

  // True if the operation was answered with "nothing changed", a failover
  // dropped its log entry, and a retry then took effect under the next leader.
  bool SucceedsLater(const Operation& op) const {
    return op.WasRefused() && retried_.contains(op.op_id);
  }

  // True if the read may have seen a write that is not in the final log, or may
  // have missed a write that is in it.
  bool MayHaveReadFork(const Operation& read) const {
    // An outdated leader may answer, step down, and lead again before its
    // answer reaches the client.
    const auto answered_before = [&](const NodeEvent* event) {
      return event->node == read.node && read.call_ns < event->ns &&
             event->ns < read.return_ns && Outdated(read, event->ns);
    };
    return dropped_.contains(read.observed_tag) ||
           Outdated(read, read.return_ns) || FollowsAbandoned(read) ||
           absl::c_any_of(step_downs_, answered_before);
  }

 private:
  struct Leadership {
    std::int64_t from_ns = 0;
    reports::NameId node = 0;
    bool abandoned = false;
  };

  // True if, at `ns`, the node that answered led a term that left no entry in
  // the final log, or if another node had replaced it as leader. The second
  // case counts only from `from_ns_` on, because no fault waives an earlier
  // read.
  bool Outdated(const Operation& read, std::int64_t ns) const {
    for (auto leadership = leaderships_.rbegin();
         leadership != leaderships_.rend(); ++leadership) {
      if (leadership->from_ns > ns) continue;
      if (leadership->node == read.node) return leadership->abandoned;
      if (leadership->abandoned) continue;
      const bool failover = std::next(leadership) != leaderships_.rend();
      return failover && ns >= from_ns_;
    }
    return false;
  }

  // True if the node that answered was following a term that began after a
  // fault, and left no entry in the final log.
  bool FollowsAbandoned(const Operation& read) const {
    if (abandoned_.empty()) return false;
    bool follows = false;
    for (const NodeEvent& event : history_.node_events()) {
      if (event.node != read.node || event.ns > read.return_ns) continue;
      if (event.kind == NodeEventKind::kFollower) {
        follows = abandoned_.contains(event.term);
      } else if (event.kind == NodeEventKind::kLeader) {
        follows = false;
      }
    }
    return follows;
  }

  const History& history_;
  const std::int64_t from_ns_;
  absl::flat_hash_set<reports::Tag> dropped_;
  absl::flat_hash_set<reports::Tag> repeated_;
  absl::flat_hash_set<reports::Tag> retried_;
  absl::flat_hash_set<std::uint64_t> abandoned_;  // terms, from `from_ns_` on
  std::vector<Leadership> leaderships_;           // by time
  std::vector<const NodeEvent*> step_downs_;
};

}  // namespace

bool ForksDetermineWaivers(const RunResult& result) {
  const auto restored = [](const LedgerEntry& entry) {
    return entry.fault.kind == FaultKind::kOldDisk &&
           entry.effect.silent_losses > 0;
  };
  const auto& faults = result.ledger.entries();
  for (const LedgerEntry& one : faults) {
    // True if `other` copied a disk, or wiped the same nodes, after `one` took
    // its copy and before `one` restored it.
    const auto overlaps = [&](const LedgerEntry& other) {
      const bool wiped = other.fault.kind == FaultKind::kWipe &&
                         other.nodes == one.nodes && other.effect.count > 0;
      return &other != &one && (restored(other) || wiped) &&
             one.fired_at <= other.fired_at && other.fired_at <= one.ended_at;
    };
    if (restored(one) && absl::c_any_of(faults, overlaps)) return false;
  }
  return Kv(result).forks.has_value();
}

History WithoutWaivedResponses(std::int64_t from_ns, const RunResult& result,
                               Coverage* coverage) {
  const WaivedResponses waived(from_ns, result);
  History rest = result.history;
  *coverage = CoverageOf(rest, /*judged=*/true);
  for (reports::OpIndex i = 0; i < rest.size(); ++i) {
    Operation& op = rest.op(i);
    const bool has_guarantee = HasGuarantee(op);
    if (waived.Repeats(op)) op.log_position = {};
    const bool lost_write = op.WriteAcknowledged() && waived.Drops(op);
    if (lost_write || waived.SucceedsLater(op)) {
      if (op.kind == reports::OpKind::kGet) op.kind = reports::OpKind::kDelete;
      op.outcome = Outcome::kUnknown;
      op.return_seq = reports::kNeverSeq;
      op.log_position = {};  // the final log has another entry at that index
    } else if (op.ObservesVersion() &&
               (waived.Drops(op) || waived.MayHaveReadFork(op))) {
      op.outcome = Outcome::kFail;
    } else {
      continue;
    }
    if (has_guarantee) --coverage->judged;
  }
  if (!Kv(result).term_reused) return rest;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.effect.count > 0 && DestroysStoredData(entry))
      rest.TruncateAt(entry.fired_at);
  }
  coverage->judged = CoverageOf(rest, /*judged=*/true).judged;
  return rest;
}

}  // namespace wringer::sim
