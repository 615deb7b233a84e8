#include "reports/check/convergence.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

std::string HeldVersionText(const History& history, const FinalReplica& replica,
                            const FinalEntry* entry) {
  return absl::StrCat(
      history.name(replica.node), " holds ",
      entry == nullptr || !entry->found ? "no value" : VersionText(entry->tag));
}

class ConvergenceChecker {
 public:
  explicit ConvergenceChecker(const HistoryIndex& index)
      : index_(index),
        history_(index.history()),
        final_(history_.final_state()) {
    result_.name = "converges";
    result_.id = kConvergenceCheck;
    result_.method = "final states";
  }

  CheckResult Run() {
    for (const FinalReplica& replica : final_.replicas) {
      if (replica.reachable) compared_.push_back(&replica);
    }
    if (!final_.recorded || compared_.empty()) {
      SetUntested("the final states were not recorded", &result_);
      return std::move(result_);
    }
    std::set<KeyId> keys;
    for (const FinalReplica* replica : compared_) {
      for (const FinalEntry& entry : replica->entries) keys.insert(entry.key);
    }
    for (const KeyId key : keys) CheckKey(key);
    result_.coverage = keys.size();
    result_.steps = keys.size() * compared_.size();
    if (result_.holds()) CheckDeadline();
    SetSummary();
    if (comparisons_ == 0) SetUntested(UntestedReason(), &result_);
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  // Compares only the replicas that must hold the key. Others may still have
  // old copies, but no read uses them.
  void CheckKey(KeyId key) {
    const KeyOwners* owners = final_.OwnersOf(key);
    const FinalReplica* first = nullptr;
    for (const FinalReplica* other : compared_) {
      if (owners != nullptr &&
          !absl::c_linear_search(owners->nodes, other->node)) {
        continue;
      }
      if (first == nullptr) {
        first = other;
        continue;
      }
      ++comparisons_;
      if (EqualForClients(first->Find(key), other->Find(key))) continue;
      ReportDivergence(key, *first, *other);
      return;
    }
  }

  std::string UntestedReason() const {
    if (compared_.size() < 2) return "there is only one replica to compare";
    return result_.coverage == 0 ? "the replicas hold no data"
                                 : "no key has two replicas to compare";
  }

  void ReportDivergence(KeyId key, const FinalReplica& first,
                        const FinalReplica& other) {
    const FinalEntry* entry = first.Find(key);
    const FinalEntry* theirs = other.Find(key);
    Finding finding{.kind = FindingKind::kDivergence, .key = key};
    for (const FinalEntry* e : {entry, theirs}) {
      if (e == nullptr) continue;
      const OpIndex writer = index_.WriterOf(key, e->tag);
      if (writer != kNoOp) finding.ops.push_back(writer);
    }
    CompleteFinding(history_, &finding);
    finding.at_ns = final_.healed_ns;
    finding.AddSentence("At the end, ", HeldVersionText(history_, first, entry),
                        " for ", finding.key_text, ", but ",
                        HeldVersionText(history_, other, theirs), ".");
    for (const OpIndex op : finding.ops) {
      const Operation& write = history_.op(op);
      finding.AddSentence(VersionText(write.op_id), " was written by ",
                          ClientText(write), "'s ", ActionText(history_, write),
                          " at ", TimestampText(write.call_ns), ", ",
                          OutcomeText(history_, write), ".");
    }
    finding.AddSentence(
        "Violated property: replicas converge after all faults have ended.");
    result_.Add(std::move(finding));
  }

  void CheckDeadline() {
    if (final_.limit_ns == 0) return;
    const bool never = final_.converged_ns == kNeverNs;
    if (!never && final_.converged_ns - final_.healed_ns <= final_.limit_ns) {
      return;
    }
    Finding finding{.kind = FindingKind::kLateConvergence,
                    .at_ns = final_.healed_ns};
    finding.faults = LastFaults();
    finding.AddSentence("The load and all faults ended at ",
                        TimestampText(final_.healed_ns), "; ",
                        never
                            ? "convergence was not observed"
                            : absl::StrCat("the replicas converged at ",
                                           TimestampText(final_.converged_ns)),
                        ".");
    finding.AddSentence("Violated property: replicas converge within ",
                        DurationText(final_.limit_ns), ".");
    result_.Add(std::move(finding));
  }

  // Returns the latest faults that had an effect, because they most likely
  // delayed the convergence.
  std::vector<std::uint32_t> LastFaults() const {
    constexpr std::size_t kMax = 4;
    const std::vector<FaultWindow>& all = history_.faults();
    std::vector<std::uint32_t> last;
    for (std::uint32_t i = 0; i < all.size(); ++i) {
      if (all[i].effective) last.push_back(i);
    }
    absl::c_stable_sort(last, [&all](auto a, auto b) {
      return all[a].start_ns > all[b].start_ns;
    });
    if (last.size() > kMax) last.resize(kMax);
    return last;
  }

  void SetSummary() {
    if (!result_.holds()) {
      result_.summary = absl::StrCat(
          result_.violations, " of ", PluralizedCount(result_.coverage, "key"),
          result_.violations == 1 ? " differs" : " differ");
      if (result_.findings[0].kind == FindingKind::kLateConvergence) {
        result_.summary = final_.converged_ns == kNeverNs
                              ? "convergence was not observed"
                              : absl::StrCat(DurationText(final_.converged_ns -
                                                          final_.healed_ns),
                                             " after the load ended");
        absl::StrAppend(&result_.summary, "   (limit ",
                        DurationText(final_.limit_ns), ")");
      }
      return;
    }
    if (final_.converged_ns == kNeverNs) {
      result_.summary = absl::StrCat(compared_.size(), " replicas agree");
      return;
    }
    const std::int64_t took =
        std::max<std::int64_t>(0, final_.converged_ns - final_.healed_ns);
    result_.summary = absl::StrCat(DurationText(took), " after the load ended");
    if (final_.limit_ns != 0) {
      absl::StrAppend(&result_.summary, "   (limit ",
                      DurationText(final_.limit_ns), ")");
    }
  }

  const HistoryIndex& index_;
  const History& history_;
  const FinalState& final_;
  std::vector<const FinalReplica*> compared_;
  std::uint64_t comparisons_ = 0;
  CheckResult result_;
};

}  // namespace

CheckResult CheckConvergence(const HistoryIndex& index) {
  return ConvergenceChecker(index).Run();
}

}  // namespace wringer::reports
