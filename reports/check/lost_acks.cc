#include "reports/check/lost_acks.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/classify.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

// One acknowledged write of the current key.
struct AckedWrite {
  std::uint64_t call = 0;
  std::uint64_t ret = 0;
  OpIndex op = kNoOp;
  // Last return of an op that saw or replaced it.
  std::uint64_t last_observed = 0;
  bool lost = false;
};

class LostAckChecker {
 public:
  LostAckChecker(const HistoryIndex& index, bool may_stay_apart,
                 bool weak_quorums, bool order_checked)
      : index_(index),
        history_(index.history()),
        weak_quorums_(weak_quorums),
        order_checked_(order_checked) {
    result_.name = "no acknowledged write lost";
    result_.id = kLostAcksCheck;
    result_.method = "final state + later operations";
    const FinalState& end = history_.final_state();
    for (const FinalReplica& replica : end.replicas) {
      if ((end.at_rest || may_stay_apart) && replica.reachable &&
          replica.authoritative) {
        leader_ = &replica;
        break;
      }
    }
  }

  CheckResult Run() {
    FindLastFault();
    for (const KeyId key : index_.keys()) CheckKey(key);
    result_.coverage = acked_count_;
    result_.summary = VerifiedText(result_);
    if (!result_.holds()) {
      result_.summary =
          absl::StrCat(result_.violations, " of ",
                       PluralizedCount(acked_count_, "acknowledged write"));
    } else if (acked_count_ == 0) {
      SetUntested(history_.transactions().empty()
                      ? "nothing was acknowledged"
                      : "no write outside of transactions was acknowledged",
                  &result_);
    } else if (!tested_) {
      SetUntested("nothing was read after an acknowledged write", &result_);
    } else if (at_risk_ > 0 && at_risk_verified_ == 0 &&
               !checked_final_state_) {
      SetUntested("no write from before the last fault was read after it",
                  &result_);
    }
    if (!checked_final_state_ && acked_count_ > 0) {
      result_.notes.push_back(
          "no authoritative final state: only later operations were checked");
    }
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  void CheckKey(KeyId key) {
    reference_replica_ = ReferenceReplicaFor(key);
    checked_final_state_ |= reference_replica_ != nullptr;
    CollectAckedWrites(key);
    acked_count_ += acked_.size();
    result_.steps += index_.OpsOnKey(key).size();
    if (acked_.empty()) return;
    CheckDuplicateLogIndexes();
    tested_ |= reference_replica_ != nullptr;
    for (const OpIndex i : index_.OpsOnKey(key)) {
      const Operation& op = history_.op(i);
      const bool read = op.ObservesVersion() && op.tag_known;
      const bool cas = op.kind == OpKind::kCas && op.WriteAcknowledged();
      if (read) RecordMissedWrites(i, op.observed_tag);
      if (cas) RecordMissedWrites(i, op.expected_tag);
      tested_ |= (read || cas) && earliest_return_[0] < op.call_seq;
    }
    if (reference_replica_ != nullptr) CheckFinalState(key);
    CountVerified();
    Report();
  }

  // A write is verified if the final state has it, or if a client saw it after
  // the last fault began. Any other write may have been lost unnoticed.
  void CountVerified() {
    for (const AckedWrite& write : acked_) {
      const Operation& op = history_.op(write.op);
      const bool at_risk = op.return_ns <= last_fault_ns_;
      const bool verified =
          IsInFinalState(op) ||
          (write.last_observed > 0 && write.last_observed >= last_fault_seq_);
      result_.verified_writes += verified;
      at_risk_ += at_risk;
      at_risk_verified_ += at_risk && verified;
    }
  }

  // Faults have only times. Finds the first call after the last one.
  void FindLastFault() {
    for (const FaultWindow& fault : history_.faults()) {
      if (fault.effective)
        last_fault_ns_ = std::max(last_fault_ns_, fault.start_ns);
    }
    if (last_fault_ns_ == kNoFault) return;
    last_fault_seq_ = kNeverSeq;
    for (const Operation& op : history_.ops()) {
      if (op.call_ns <= last_fault_ns_) continue;
      last_fault_seq_ = std::min(last_fault_seq_, op.call_seq);
    }
  }

  // Returns the replica whose final state counts for the key, or null. With one
  // log, this is the leader. With shards or without a leader, it is one of the
  // owners of the key, but only if all owners agree.
  const FinalReplica* ReferenceReplicaFor(KeyId key) const {
    const FinalState& end = history_.final_state();
    const KeyOwners* owners = end.OwnersOf(key);
    if (owners == nullptr) return leader_;
    // Agreement proves nothing while replicas still apply entries: a group may
    // have only one replica left, and that replica may lag.
    if (!end.at_rest) return nullptr;
    // Owners that agree may have different tombstones. The latest one counts.
    const auto returned = [&](const FinalReplica& replica) {
      std::uint64_t ret = 0;
      if (const FinalEntry* entry = replica.Find(key))
        ReturnOf(key, entry->tag, &ret);
      return replica.Find(key) == nullptr ? kNeverSeq : ret;  // it was removed
    };
    const FinalReplica* first = nullptr;
    std::size_t agree = 0;
    for (const FinalReplica& replica : end.replicas) {
      const bool owns = absl::c_linear_search(owners->nodes, replica.node);
      if (!owns || !replica.reachable) continue;
      if (first == nullptr) first = &replica;
      if (!EqualForClients(first->Find(key), replica.Find(key))) continue;
      ++agree;
      if (returned(replica) > returned(*first)) first = &replica;
    }
    return agree == owners->nodes.size() ? first : nullptr;
  }

  void CollectAckedWrites(KeyId key) {
    acked_.clear();
    observations_.clear();
    for (const OpIndex i : index_.OpsOnKey(key)) {
      const Operation& op = history_.op(i);
      const bool meets = (op.ObservesVersion() && op.tag_known) ||
                         (op.kind == OpKind::kCas && op.WriteAcknowledged());
      if (meets) {
        const Tag tag =
            op.ObservesVersion() ? op.observed_tag : op.expected_tag;
        observations_.push_back({tag, op.return_seq});
      }
      if (!op.WriteAcknowledged()) continue;
      acked_.push_back({.call = op.call_seq, .ret = op.return_seq, .op = i});
    }
    absl::c_sort(observations_);
    SortBy(acked_, [](const AckedWrite& a) { return std::tie(a.call, a.op); });
    for (AckedWrite& write : acked_) {
      const Tag tag = history_.op(write.op).op_id;
      const auto after =
          absl::c_upper_bound(observations_, std::pair(tag, kNeverSeq));
      if (after == observations_.begin() || std::prev(after)->first != tag)
        continue;
      write.last_observed = std::prev(after)->second;
    }
    earliest_return_.assign(acked_.size() + 1, kNeverSeq);
    for (std::size_t i = acked_.size(); i > 0; --i) {
      earliest_return_[i - 1] =
          std::min(earliest_return_[i], acked_[i - 1].ret);
    }
  }

  // Sets `*ret` to when the write of version `tag` returned. False if it never
  // did.
  bool ReturnOf(KeyId key, Tag tag, std::uint64_t* ret) const {
    if (tag == kInitialTag) {
      *ret = 0;
      return true;
    }
    const OpIndex writer = index_.WriterOf(key, tag);
    if (writer == kNoOp) return false;
    *ret = history_.op(writer).return_seq;
    return *ret != kNeverSeq;
  }

  // Index of the first acknowledged write called after `ret`.
  std::size_t FirstAfter(Tag tag, std::uint64_t ret) const {
    if (tag == kInitialTag) return 0;
    const auto at = absl::c_partition_point(
        acked_, [&](const AckedWrite& write) { return write.call <= ret; });
    return static_cast<std::size_t>(at - acked_.begin());
  }

  // Records the losses that operation `i` proves. `i` saw or replaced version
  // `tag`. So it missed each write W for which both hold: W was called after
  // the write of `tag` returned, and W returned before `i` was called.
  void RecordMissedWrites(OpIndex i, Tag tag) {
    const Operation& op = history_.op(i);
    std::uint64_t ret = 0;
    if (op.ObservesVersion() && IsWeakRead(op))
      return;  // it may show an old state
    if (!ReturnOf(op.key, tag, &ret)) return;
    std::size_t at = FirstAfter(tag, ret);
    for (; at < acked_.size() && earliest_return_[at] < op.call_seq; ++at) {
      AckedWrite& write = acked_[at];
      if (write.lost || write.ret >= op.call_seq) continue;
      if (op.ObservesVersion() && !ProvesLoss(i, write)) continue;
      if (op.ObservesVersion() && order_checked_ &&
          FindStaleReplica(index_, i, write.op)) {
        return;  // one verdict for each read, which keeps the check fast
      }
      RecordLoss(&write, i);
      losses_.back().noticed = true;
    }
  }

  bool ProvesLoss(OpIndex reader, const AckedWrite& write) const {
    const Operation& read = history_.op(reader);
    if (write.last_observed >= read.return_seq) return false;
    if (weak_quorums_ && read.read_delivered == ReadLevel::kQuorum)
      return false;
    return !IsInFinalState(history_.op(write.op)) &&
           IsAuthoritativeRead(history_, reader, write.op);
  }

  const FinalEntry* FinalEntryOf(KeyId key) const {
    return reference_replica_ == nullptr ? nullptr
                                         : reference_replica_->Find(key);
  }

  bool IsInFinalState(const Operation& write) const {
    const FinalEntry* entry = FinalEntryOf(write.key);
    return entry != nullptr && entry->tag == write.op_id;
  }

  void CheckFinalState(KeyId key) {
    const FinalEntry* entry = FinalEntryOf(key);
    const Tag tag = entry == nullptr ? kInitialTag : entry->tag;
    std::uint64_t ret = 0;
    if (!ReturnOf(key, tag, &ret)) return;
    // Tombstones may have been removed, so if the key is absent, any delete
    // may have been the last write.
    const bool absent = tag == kInitialTag;
    std::uint64_t last_delete = 0;
    if (absent) {
      for (const OpIndex i : index_.OpsOnKey(key)) {
        const Operation& op = history_.op(i);
        if (op.kind != OpKind::kDelete || !op.Writes()) continue;
        last_delete = std::max(last_delete, op.return_seq);
      }
    }
    for (std::size_t i = FirstAfter(tag, ret); i < acked_.size(); ++i) {
      if (acked_[i].lost || acked_[i].call <= last_delete) continue;
      if (history_.op(acked_[i].op).op_id != tag) RecordLoss(&acked_[i], kNoOp);
    }
  }

  // Finds two acknowledged writes with the same log index and different terms.
  void CheckDuplicateLogIndexes() {
    std::vector<AckedWrite*> placed;
    for (AckedWrite& write : acked_) {
      const ReportedLogPosition& place = history_.op(write.op).log_position;
      if (place.present() && place.term != 0) placed.push_back(&write);
    }
    const auto place_of = [this](const AckedWrite* w) {
      const ReportedLogPosition& place = history_.op(w->op).log_position;
      return std::tuple(place.index, place.index_in_entry, place.term);
    };
    SortBy(placed,
           [&](const AckedWrite* w) { return std::tuple(place_of(w), w->op); });
    for (std::size_t i = 1; i < placed.size(); ++i) {
      const ReportedLogPosition& a =
          history_.op(placed[i - 1]->op).log_position;
      const ReportedLogPosition& b = history_.op(placed[i]->op).log_position;
      const bool same =
          a.index == b.index && a.index_in_entry == b.index_in_entry;
      if (same && a.term != b.term) RecordLoss(placed[i - 1], placed[i]->op);
    }
  }

  // Records the loss of `write`. `proof` is the operation that saw an older
  // version or has the same log index, or kNoOp if the final state is the
  // proof.
  void RecordLoss(AckedWrite* write, OpIndex proof) {
    write->lost = true;
    result_.status = CheckStatus::kViolated;
    ++result_.violations;
    result_.lost_writes.push_back({write->op, proof});
    // One proof may show the loss of many writes. Report only the last of these
    // writes, because it would have overwritten the earlier ones anyway.
    if (losses_.empty() || losses_.back().proof != proof) {
      losses_.push_back({.write = write, .proof = proof});
    } else if (write->call > losses_.back().write->call) {
      losses_.back().write = write;
    }
  }

  void Report() {
    for (const Loss& loss : losses_) {
      if (loss.noticed) ++result_.observed_losses;
      if (result_.findings.size() >= 4 * CheckResult::kMaxFindings) continue;
      result_.findings.push_back(Explain(loss.write->op, loss.proof));
    }
    losses_.clear();
  }

  Finding Explain(OpIndex lost, OpIndex proof) const {
    const Operation& write = history_.op(lost);
    Finding finding{.kind = FindingKind::kLostAck, .key = write.key};
    finding.missed_write = lost;
    finding.proof_op = proof;
    finding.ops.push_back(lost);
    if (proof != kNoOp) {
      finding.ops.push_back(proof);
      const Operation& op = history_.op(proof);
      const Tag met = op.ObservesVersion() ? op.observed_tag : op.expected_tag;
      const OpIndex made = index_.WriterOf(write.key, met);
      if (made != kNoOp && !op.WriteAcknowledged()) finding.ops.push_back(made);
    }
    CompleteFinding(history_, &finding);
    if (proof == kNoOp) SetVisibleAtEnd(history_, &finding);
    finding.AddSentence(ResponseText(history_, write));
    finding.AddSentence(ProofText(write, proof));
    if (proof != kNoOp && history_.op(proof).ObservesVersion()) {
      if (const auto stale = FindStaleReplica(index_, proof, lost)) {
        finding.kind = FindingKind::kStaleRead;
        finding.cause_sentence_index = finding.explanation.size();
        finding.AddSentence(stale->evidence);
      }
    }
    finding.AddSentence(
        "Violated property: an acknowledged write persists until it is "
        "overwritten.");
    return finding;
  }

  std::string ProofText(const Operation& write, OpIndex proof) const {
    if (proof == kNoOp) {
      const FinalEntry* entry = FinalEntryOf(write.key);
      const bool empty = entry == nullptr || !entry->found;
      return absl::StrCat(
          "At the end, ", history_.name(reference_replica_->node),
          empty ? " holds no value for " : " holds an older version of ",
          KeyText(history_, write.key),
          empty ? "." : ", written before that call.");
    }
    const Operation& op = history_.op(proof);
    const std::string what = absl::StrCat(
        ClientText(op), "'s ", ActionText(history_, op), ", called at ",
        TimestampText(op.call_ns), " and ", OutcomeText(history_, op));
    if (op.ObservesVersion()) {
      const bool older = op.found || write.kind == OpKind::kDelete;
      return absl::StrCat(
          "Later, ", what,
          older ? ", saw an older version; " : ", found no value; ",
          VersionText(write.op_id), " was never seen again.");
    }
    const bool cas = op.kind == OpKind::kCas && op.call_seq > write.return_seq;
    if (cas)
      return absl::StrCat("Later, ", what, ", replaced an older version.");
    return absl::StrCat("But ", what, ", was given the same log index, ",
                        op.log_position.entry(), ", in term ",
                        op.log_position.term, " instead of ",
                        write.log_position.term, ".");
  }

  struct Loss {
    const AckedWrite* write = nullptr;
    OpIndex proof = kNoOp;
    bool noticed = false;  // a client saw or replaced an older version
  };

  const HistoryIndex& index_;
  const History& history_;
  const bool weak_quorums_;
  const bool order_checked_;
  const FinalReplica* leader_ = nullptr;
  const FinalReplica* reference_replica_ = nullptr;  // for the current key
  bool checked_final_state_ = false;  // reference_replica_ was set for some key
  bool tested_ = false;               // some loss would have been detectable
  CheckResult result_;
  std::uint64_t acked_count_ = 0;
  static constexpr std::int64_t kNoFault = -kNeverNs;
  std::int64_t last_fault_ns_ = kNoFault;
  std::uint64_t last_fault_seq_ = 0;
  // The writes that were acknowledged before the last fault.
  std::uint64_t at_risk_ = 0;
  std::uint64_t at_risk_verified_ = 0;
  std::vector<AckedWrite> acked_;  // of the current key, in order of call
  std::vector<Loss> losses_;       // of the current key, not yet reported
  // [i]: the earliest return among acked_[i] and later writes.
  std::vector<std::uint64_t> earliest_return_;
  // For each operation that saw or replaced a version: (tag, its return).
  std::vector<std::pair<Tag, std::uint64_t>> observations_;
};

}  // namespace

std::string VerifiedText(const CheckResult& check) {
  return absl::StrCat(check.verified_writes, " of ",
                      PluralizedCount(check.coverage, "acknowledged write"),
                      " verified");
}

CheckResult CheckLostAcks(const HistoryIndex& index, bool may_stay_apart,
                          bool weak_quorums, bool order_checked) {
  return LostAckChecker(index, may_stay_apart, weak_quorums, order_checked)
      .Run();
}

}  // namespace wringer::reports
