#include "reports/check/linearizable.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/classify.h"
#include "reports/check/explain_zones.h"
#include "reports/check/key_search.h"
#include "reports/check/log_order.h"
#include "reports/check/zones.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

class LinearizableChecker {
 public:
  LinearizableChecker(const HistoryIndex& index,
                      const LinearizableOptions& options)
      : index_(index), options_(options), zones_(index) {
    result_.name = "linearizable";
    result_.id = kLinearizableCheck;
    budget_left_ = options.search;
  }

  CheckResult Run() {
    for (const KeyId key : index_.keys()) CheckKey(key);
    if (undecided_ && result_.holds()) {
      result_.status = CheckStatus::kInconclusive;
    }
    SetMethod();
    NoteWrongLogOrder();
    SetSummary();
    if (!tested_) SetUntested(UntestedReason(), &result_);
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  void CheckKey(KeyId key) {
    const OpSpan ops = OpsToLinearize(key);
    if (!tested_) UpdateTested(ops);
    result_.steps += ops.size();
    const MissedOwnWrite missed = FindMissedOwnWrite(index_.history(), ops);
    if (missed.read != kNoOp) result_.Add(Explain(missed));
    const LogOrderVerdict place = CheckLogOrder(index_, ops);
    if (place == LogOrderVerdict::kLegal) {
      ++by_log_order_;
      result_.coverage += ops.size();
      return;
    }
    result_.steps += ops.size();
    const ZoneVerdict zones = zones_.Check(key, ops);
    if (!zones.applicable) {
      CheckBySearch(key, ops);
      return;
    }
    ++by_zones_;
    result_.coverage += zones.clustered_op_count;
    if (zones.conflict_count > 0) {
      result_.Add(ExplainConflict(index_, key, ops, zones.first_conflict));
    } else if (place == LogOrderVerdict::kIllegal) {
      ++wrong_log_orders_;
      if (first_wrong_log_order_.empty()) {
        first_wrong_log_order_ = KeyText(index_.history(), key);
      }
    }
  }

  Finding Explain(const MissedOwnWrite& missed) const {
    const History& history = index_.history();
    const Operation& write = history.op(missed.write);
    const Operation& read = history.op(missed.read);
    Finding finding{.kind = FindingKind::kStaleRead, .key = read.key};
    finding.ops = {missed.write, missed.read};
    finding.proof_op = missed.read;
    finding.missed_write = missed.write;
    CompleteFinding(history, &finding);
    finding.explanation = {
        absl::StrCat(ClientText(write), " sent ", ActionText(history, write),
                     " and then ", ActionText(history, read),
                     " in one transaction (MULTI)."),
        absl::StrCat("The read did not see the write: it was ",
                     OutcomeText(history, read), "."),
        "Violated property: each command in a transaction sees the effects of "
        "earlier commands."};
    return finding;
  }

  // Sets tested_ if this key could show a violation, which means that it had a
  // value at some time and was read.
  void UpdateTested(OpSpan ops) {
    bool had_value = false;
    bool read = false;
    for (const OpIndex i : ops) {
      const Operation& op = index_.history().op(i);
      any_written_ |= op.Writes();
      had_value |= op.Writes() && op.kind != OpKind::kDelete;
      had_value |= op.ObservesVersion() && op.found;
      read |= op.ObservesVersion() ||
              (op.kind == OpKind::kCas && op.WriteAcknowledged());
    }
    tested_ = had_value && read;
    any_value_ |= had_value;
    any_read_ |= read;
  }

  // Returns the operations on the key that must be linearizable.
  OpSpan OpsToLinearize(KeyId key) {
    const OpSpan all = index_.OpsOnKey(key);
    if (!options_.skip_weak_reads) return all;
    kept_.clear();
    for (const OpIndex i : all) {
      const Operation& op = index_.history().op(i);
      if (IsWeakRead(op)) {
        LeaveOut(op);
      } else {
        kept_.push_back(i);
      }
    }
    return kept_;
  }

  void LeaveOut(const Operation& read) {
    const Slice level = ReadLevelName(read.read_delivered);
    if (result_.left_out == 0) weak_level_ = level;
    if (weak_level_ != level) weak_level_ = "weak";
    ++result_.left_out;
  }

  // For example "1100 local reads".
  std::string LeftOutText() const {
    return absl::StrCat(result_.left_out, " ", weak_level_,
                        result_.left_out == 1 ? " read" : " reads");
  }

  std::string UntestedReason() const {
    if (!any_written_ && !index_.history().transactions().empty()) {
      return "no key was written outside of transactions";
    }
    if (any_written_ && !any_value_) return "no key ever had a value";
    if (result_.left_out == 0 || !any_written_) {
      return std::string(UntestedOrderReason(any_written_, any_read_));
    }
    return absl::StrCat(any_read_
                            ? "no key was both written and read, except by "
                            : "nothing was read, except by ",
                        LeftOutText(),
                        result_.left_out == 1 ? ", which is not checked"
                                              : ", which are not checked");
  }

  void CheckBySearch(KeyId key, OpSpan ops) {
    ++by_search_;
    Finding finding;
    const SearchResult found =
        SearchKey(index_, key, ops, budget_left_, &finding);
    budget_left_.steps -= std::min(budget_left_.steps, found.steps);
    result_.steps += found.steps;
    result_.coverage += ops.size();
    if (found.verdict == SearchVerdict::kIllegal) {
      result_.Add(std::move(finding));
    } else if (found.verdict == SearchVerdict::kUndecided) {
      undecided_ = true;
      result_.notes.push_back(absl::StrCat(
          "key ", KeyText(index_.history(), key), ": ", found.stop_reason));
    }
  }

  void SetMethod() {
    const auto add = [this](std::uint64_t keys, const char* name) {
      if (keys == 0) return;
      absl::StrAppend(&result_.method, result_.method.empty() ? "" : " + ",
                      name);
    };
    add(by_log_order_, "log order");
    add(by_zones_, "zones");
    add(by_search_, "search");
  }

  void NoteWrongLogOrder() {
    if (wrong_log_orders_ == 0) return;
    result_.notes.push_back(absl::StrCat(
        "the order that the database reports is invalid for ",
        wrong_log_orders_, wrong_log_orders_ == 1 ? " key" : " keys",
        ", first ", first_wrong_log_order_,
        "; another order is valid, so clients cannot observe this"));
  }

  void SetSummary() {
    const std::size_t keys = index_.keys().size();
    result_.summary = absl::StrCat(keys, keys == 1 ? " key" : " keys");
    if (result_.left_out > 0) {
      result_.summary = absl::StrCat(
          "writes and strong reads of ", result_.summary, "; ", LeftOutText(),
          result_.left_out == 1 ? " was not checked" : " were not checked");
    }
    if (!result_.findings.empty()) {
      const auto first = absl::c_min_element(
          result_.findings,
          [](const Finding& a, const Finding& b) { return a.at_ns < b.at_ns; });
      result_.summary = absl::StrCat("key \"", first->key_text, "\" at ",
                                     TimestampText(first->at_ns));
      if (result_.violations > 1) {
        absl::StrAppend(&result_.summary, ", ", result_.violations, " of ",
                        keys, " keys affected");
      }
    }
  }

  const HistoryIndex& index_;
  const LinearizableOptions options_;
  ZoneChecker zones_;
  SearchBudget budget_left_;
  CheckResult result_;
  std::vector<OpIndex> kept_;
  Slice weak_level_;  // level of skipped reads; "weak" if mixed
  bool undecided_ = false;
  bool tested_ = false;  // some key was read, and had a value at some time
  bool any_written_ = false;
  bool any_value_ = false;
  bool any_read_ = false;
  std::uint64_t by_log_order_ = 0;
  std::uint64_t by_zones_ = 0;
  std::uint64_t by_search_ = 0;
  std::uint64_t wrong_log_orders_ = 0;
  std::string first_wrong_log_order_;
};

}  // namespace

CheckResult CheckLinearizable(const HistoryIndex& index,
                              const LinearizableOptions& options) {
  return LinearizableChecker(index, options).Run();
}

}  // namespace wringer::reports
