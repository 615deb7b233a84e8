#include "reports/check/check_foreign.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/check/foreign_zones.h"
#include "reports/check/search/append_model.h"
#include "reports/check/search/partial_order.h"
#include "reports/check/search/register_model.h"
#include "reports/check/search/shrink.h"
#include "reports/check/search/txn_model.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kMutexFree = 0;  // mutex values
constexpr std::uint64_t kMutexHeld = 1;

struct SearchInput {
  std::unique_ptr<SequentialModel> model;
  std::vector<SearchOp> ops;
};

class SearchInputBuilder {
 public:
  SearchInputBuilder(const ForeignHistory& history,
                     const std::vector<OpIndex>& ops)
      : history_(history), ops_(ops) {}

  SearchInput Build() {
    switch (history_.model) {
      case ForeignModel::kCasRegister:
        return BuildRegister();
      case ForeignModel::kMutex:
        return BuildMutex();
      case ForeignModel::kKv:
        return BuildKv();
      case ForeignModel::kMultiRegister:
        break;
    }
    return BuildTxns();
  }

 private:
  template <typename ActionOf>
  void AddAll(SearchInput* input, ActionOf action_of) {
    for (const OpIndex i : ops_) {
      const ForeignOp& op = history_.ops[i];
      input->ops.push_back({.action = action_of(op),
                            .call = op.call_seq,
                            .ret = op.return_seq,
                            .outcome_unknown = op.outcome_unknown,
                            .source_id = i});
    }
  }

  std::string Name(ValueId value) const {
    return PrintableText(history_.values.Text(value).substr(0, 60));
  }

  SearchInput BuildRegister() {
    auto model = std::make_unique<RegisterModel>(history_.initial_value,
                                                 Name(history_.initial_value));
    SearchInput input;
    AddAll(&input, [&](const ForeignOp& op) {
      model->NameValue(op.value, Name(op.value));
      if (op.kind != ForeignKind::kRead && op.kind != ForeignKind::kWrite) {
        model->NameValue(op.expected, Name(op.expected));
      }
      switch (op.kind) {
        case ForeignKind::kRead:
          return model->Read(op.value);
        case ForeignKind::kCas:
          return model->Cas(op.expected, op.value);
        case ForeignKind::kRefusedCas:
          return model->ReadAnyExcept(op.expected);
        default:
          return model->Write(op.value);
      }
    });
    input.model = std::move(model);
    return input;
  }

  SearchInput BuildMutex() {
    auto model = std::make_unique<RegisterModel>(kMutexFree, "free");
    model->NameValue(kMutexHeld, "held");
    SearchInput input;
    AddAll(&input, [&](const ForeignOp& op) {
      return op.kind == ForeignKind::kAcquire
                 ? model->Cas(kMutexFree, kMutexHeld)
                 : model->Cas(kMutexHeld, kMutexFree);
    });
    input.model = std::move(model);
    return input;
  }

  SearchInput BuildKv() {
    auto model = std::make_unique<AppendModel>(
        history_.values.Text(history_.initial_value));
    SearchInput input;
    AddAll(&input, [&](const ForeignOp& op) {
      const Slice value = history_.values.Text(op.value);
      if (op.kind == ForeignKind::kRead) return model->Get(value);
      if (op.kind == ForeignKind::kAppend) return model->Append(value);
      return model->Put(value);
    });
    input.model = std::move(model);
    return input;
  }

  SearchInput BuildTxns() {
    auto model = std::make_unique<TxnModel>(history_);
    SearchInput input;
    AddAll(&input, [&](const ForeignOp& op) { return model->Add(op.txn); });
    input.model = std::move(model);
    return input;
  }

  const ForeignHistory& history_;
  const std::vector<OpIndex>& ops_;
};

bool MayChangeState(const ForeignOp& op) {
  if (op.kind != ForeignKind::kTxn) {
    return op.kind != ForeignKind::kRead && op.kind != ForeignKind::kRefusedCas;
  }
  return absl::c_any_of(op.txn,
                        [](const MicroOp& micro) { return micro.is_write; });
}

// True if the answer says something about the state of the object.
bool ObservesState(const ForeignOp& op) {
  if (op.outcome_unknown) return false;
  if (op.kind != ForeignKind::kTxn) {
    return op.kind != ForeignKind::kWrite && op.kind != ForeignKind::kAppend;
  }
  return absl::c_any_of(op.txn, [](const MicroOp& micro) {
    return !micro.is_write && micro.value_known;
  });
}

// Groups the operations by key; a multi-register is one group. The largest
// group comes first.
std::vector<std::vector<OpIndex>> PartitionByKey(
    const ForeignHistory& history) {
  const bool one = history.model == ForeignModel::kMultiRegister;
  const std::size_t keys =
      one ? 1 : std::max<std::size_t>(1, history.keys.size());
  std::vector<std::vector<OpIndex>> parts(keys);
  for (OpIndex i = 0; i < history.ops.size(); ++i) {
    parts[one ? 0 : history.ops[i].key].push_back(i);
  }
  std::erase_if(parts, [](const auto& part) { return part.empty(); });
  absl::c_stable_sort(
      parts, [](const auto& a, const auto& b) { return a.size() > b.size(); });
  return parts;
}

// Explains a violation that Search() found.
class SearchExplainer {
 public:
  SearchExplainer(const ForeignHistory& history, const SearchInput& input,
                  const Counterexample& shrunk)
      : history_(history), model_(*input.model), shrunk_(shrunk) {}

  Finding Explain() {
    const SearchResult& failure = shrunk_.failure;
    finding_.kind = FindingKind::kNonLinearizable;
    finding_.proof_op = failure.failed_source_id;
    for (const SearchOp& op : shrunk_.ops) finding_.ops.push_back(op.source_id);
    for (const std::uint32_t op : shrunk_.initial_writers) {
      finding_.ops.push_back(op);
    }
    switch (failure.refutation) {
      case Refutation::kNeverWritten:
        finding_.AddSentence("The initial state was ",
                             StatesText(model_, shrunk_.initial_states),
                             ", and no operation called before line ",
                             FailedOp().ret_line, " can explain the result of ",
                             Text(failure.failed_source_id), ".");
        break;
      case Refutation::kOverwritten:
        ExplainOverwritten(failure.proof);
        break;
      case Refutation::kMissingWrite:
        ExplainMissingWrite(failure.proof);
        break;
      case Refutation::kNone:
        ExplainSearchFailure();
        break;
    }
    finding_.AddSentence(kLinearizableRule);
    return std::move(finding_);
  }

 private:
  const ForeignOp& FailedOp() const {
    return history_.ops[shrunk_.failure.failed_source_id];
  }
  std::string Text(std::uint32_t op) const {
    return ForeignOpText(history_, history_.ops[op]);
  }
  ActionId ActionOf(std::uint32_t source) const {
    for (const SearchOp& op : shrunk_.ops) {
      if (op.source_id == source) return op.action;
    }
    return 0;
  }

  void ExplainOverwritten(const std::vector<std::uint32_t>& proof) {
    const std::string old =
        model_.StateText(model_.RequiredState(ActionOf(proof[0])));
    const std::string newer =
        model_.StateText(model_.ResultingState(ActionOf(proof[1])));
    if (history_.model == ForeignModel::kMutex) {
      const bool acquires = FailedOp().kind == ForeignKind::kAcquire;
      finding_.AddSentence(Text(proof[1]), " completed before line ",
                           FailedOp().call_line, ", and the lock was not ",
                           acquires ? "released" : "acquired", " afterwards.");
      finding_.AddSentence("So ", Text(proof[0]),
                           " should not have succeeded: the lock was ", newer,
                           ".");
      return;
    }
    if (proof.size() > 2) {
      finding_.AddSentence(Text(proof[2]),
                           " was the last operation to set the state to ", old,
                           ".");
    } else {
      finding_.AddSentence("The initial state was ", old,
                           ", and no operation restored it.");
    }
    finding_.AddSentence(Text(proof[1]),
                         " overwrote it and completed before line ",
                         FailedOp().call_line, ".");
    finding_.AddSentence("So ", Text(proof[0]), " should have seen ", newer,
                         " or a newer value.");
  }

  void ExplainMissingWrite(const std::vector<std::uint32_t>& proof) {
    finding_.AddSentence(Text(proof[1]), " completed before line ",
                         FailedOp().call_line,
                         ", and no operation can have overwritten it since.");
    finding_.AddSentence("So ", Text(proof[0]), " should have seen it.");
  }

  void ExplainSearchFailure() {
    finding_.AddSentence(
        "Before ",
        shrunk_.ops.size() == 1 ? "this operation" : "these operations",
        ", the state was ", StatesText(model_, shrunk_.initial_states),
        shrunk_.prefix_removed ? " in every order of the earlier operations."
                               : ".");
    if (!shrunk_.failure.states.empty()) {
      finding_.AddSentence("Just before the response at line ",
                           FailedOp().ret_line, ", the state could only be ",
                           StatesText(model_, shrunk_.failure.states), ".");
    }
    finding_.AddSentence(
        Text(shrunk_.failure.failed_source_id),
        " is inconsistent with that in every order of the pending operations.");
  }

  const ForeignHistory& history_;
  const SequentialModel& model_;
  const Counterexample& shrunk_;
  Finding finding_;
};

// The pairs of key and value that `op` has written, or that it has read.
std::vector<std::pair<std::uint32_t, ValueId>> ValuesOf(const ForeignOp& op,
                                                        bool written) {
  std::vector<std::pair<std::uint32_t, ValueId>> values;
  for (const MicroOp& micro : op.txn) {
    if (micro.is_write == written && (written || micro.value_known)) {
      values.emplace_back(micro.key, micro.value);
    }
  }
  const bool cas = op.kind == ForeignKind::kCas;
  if (cas || op.kind == (written ? ForeignKind::kWrite : ForeignKind::kRead)) {
    values.emplace_back(op.key, cas && !written ? op.expected : op.value);
  }
  return values;
}

// If the operation that shows the violation saw a value that only failed
// operations wrote, explains the finding by that.
void BlameFailedWrite(const ForeignHistory& history, Finding* finding) {
  const ForeignOp& read = history.ops[finding->proof_op];
  for (const auto& seen : ValuesOf(read, /*written=*/false)) {
    const auto makes = [&](const ForeignOp& op) {
      const bool part = op.kind == ForeignKind::kAppend && op.key == seen.first;
      return op.call_seq < read.return_seq &&
             (part || absl::c_linear_search(ValuesOf(op, true), seen));
    };
    const auto failed = absl::c_find_if(history.failed_ops, makes);
    if (failed == history.failed_ops.end() ||
        failed->kind == ForeignKind::kAppend ||
        seen.second == history.initial_value ||
        absl::c_any_of(history.ops, makes)) {
      continue;
    }
    const std::string value = PrintableText(history.values.Text(seen.second));
    *finding = {.kind = FindingKind::kDirtyRead,
                .ops = {finding->proof_op},
                .proof_op = finding->proof_op,
                .lines = {failed->ret_line}};
    finding->AddSentence(ForeignOpText(history, read), " saw ", value, ".");
    finding->AddSentence(value, " comes from ", ForeignOpText(history, *failed),
                         ", which was reported as failed.");
    finding->AddSentence(
        "Either the database kept a write that it had refused, or the client "
        "recorded an unknown outcome as :fail. A timeout must be :info.");
    finding->AddSentence(
        "Violated property: a failed operation has no effect.");
    return;
  }
}

// Checks each key separately. First tries the zone test (foreign_zones.h), a
// fast check that needs no search and costs no budget. Keys that it cannot
// decide are searched in several passes, each with a larger share of the
// budget. So one hard key cannot use up the budget before an easy violation in
// another key is found.
class ForeignChecker {
 public:
  ForeignChecker(const ForeignHistory& history, const SearchBudget& budget)
      : history_(history), budget_(budget), steps_left_(budget.steps) {
    result_.name = "linearizable";
    result_.id = kLinearizableCheck;
  }

  CheckResult Run() { return Run(PartitionByKey(history_)); }

  // Checks only `parts`, which are groups that PartitionByKey returned.
  CheckResult Run(const std::vector<std::vector<OpIndex>>& parts) {
    std::vector<const std::vector<OpIndex>*> hard = RunZoneTest(parts);
    // The passes get 1/64, 1/8 and all of the remaining budget.
    constexpr std::uint64_t kShares[] = {64, 8, 1};
    const bool searched = !hard.empty();
    for (const std::uint64_t share : kShares) {
      // One violation decides the verdict, so the rest of the budget is not
      // spent on finding more.
      if (hard.empty() || !result_.findings.empty()) break;
      RunSearchRound(steps_left_ / share, &hard);
    }
    result_.coverage = history_.ops.size();
    result_.method = !searched                    ? "zones"
                     : hard_keys_ == parts.size() ? "search"
                                                  : "zones + search";
    if (!hard.empty()) ReportUndecided(hard.size(), parts.size());
    result_.summary =
        absl::StrCat(ForeignModelName(history_.model), ", ", parts.size(),
                     parts.size() == 1 ? " key, " : " keys, ",
                     PluralizedCount(history_.ops.size(), "operation"));
    MarkUntestedUnlessRead(parts);
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  // Turns "holds" into "not applicable" if no object was both changed and read,
  // because then the order of the operations was not tested.
  void MarkUntestedUnlessRead(const std::vector<std::vector<OpIndex>>& parts) {
    if (history_.model == ForeignModel::kMutex)
      return MarkUntestedUnlessLockedTwice(parts);
    bool any_changed = false;
    bool any_told = false;
    for (const std::vector<OpIndex>& part : parts) {
      bool changed = false;
      bool told = false;
      for (const OpIndex i : part) {
        changed |= MayChangeState(history_.ops[i]);
        told |= ObservesState(history_.ops[i]);
      }
      if (changed && told) return;
      any_changed |= changed;
      any_told |= told;
    }
    SetUntested(std::string(UntestedOrderReason(any_changed, any_told)),
                &result_);
  }

  // A mutex is tested only if it was acquired twice.
  void MarkUntestedUnlessLockedTwice(
      const std::vector<std::vector<OpIndex>>& parts) {
    const auto acquires = [this](OpIndex i) {
      const ForeignOp& op = history_.ops[i];
      return op.kind == ForeignKind::kAcquire && !op.outcome_unknown;
    };
    for (const std::vector<OpIndex>& part : parts) {
      if (absl::c_count_if(part, acquires) > 1) return;
    }
    SetUntested("no mutex was acquired twice", &result_);
  }

  // Runs the zone test. Returns the keys that it cannot decide.
  std::vector<const std::vector<OpIndex>*> RunZoneTest(
      const std::vector<std::vector<OpIndex>>& parts) {
    std::vector<const std::vector<OpIndex>*> hard;
    const bool registers = history_.model == ForeignModel::kCasRegister;
    ForeignZoneChecker zones(history_);
    for (const std::vector<OpIndex>& part : parts) {
      Finding finding;
      const auto answer = registers
                              ? zones.Check(part, &finding)
                              : ForeignZoneChecker::Verdict::kNotApplicable;
      result_.steps += part.size();
      if (answer == ForeignZoneChecker::Verdict::kNotApplicable)
        hard.push_back(&part);
      if (answer == ForeignZoneChecker::Verdict::kIllegal)
        Add(std::move(finding));
    }
    hard_keys_ = hard.size();
    return hard;
  }

  void RunSearchRound(std::uint64_t steps,
                      std::vector<const std::vector<OpIndex>*>* hard) {
    notes_.clear();
    std::vector<const std::vector<OpIndex>*> undecided;
    std::uint64_t keys = hard->size();
    for (const std::vector<OpIndex>* part : *hard) {
      SearchBudget share = budget_;
      share.steps = steps / keys--;  // unused steps go to the next keys
      const std::uint64_t used = Decide(*part, share, &undecided);
      steps -= std::min(steps, used);
      steps_left_ -= std::min(steps_left_, used);
    }
    *hard = std::move(undecided);
  }

  std::uint64_t Decide(const std::vector<OpIndex>& part,
                       const SearchBudget& share,
                       std::vector<const std::vector<OpIndex>*>* undecided) {
    SearchInput input = SearchInputBuilder(history_, part).Build();
    const std::vector<StateId> initial = {kInitialState};
    const SearchResult found =
        Search(input.model.get(), input.ops, initial, share);
    result_.steps += found.steps;
    if (found.verdict == SearchVerdict::kUndecided) {
      undecided->push_back(&part);
      const Slice key = history_.keys.Text(history_.ops[part[0]].key);
      notes_.push_back(key.empty() ? found.stop_reason
                                   : absl::StrCat("key ", PrintableText(key),
                                                  ": ", found.stop_reason));
    } else if (found.verdict == SearchVerdict::kIllegal) {
      const Counterexample shrunk = ShrinkFailure(
          input.model.get(), input.ops, initial, found, BudgetToExplain(found));
      Add(SearchExplainer(history_, input, shrunk).Explain());
    }
    return found.steps;
  }

  void Add(Finding finding) {
    if (result_.findings.size() < CheckResult::kMaxFindings) {
      BlameFailedWrite(history_, &finding);
    }
    const ForeignOp& failed = history_.ops[finding.proof_op];
    finding.key = failed.key;
    if (history_.model != ForeignModel::kMultiRegister) {
      finding.key_text = PrintableText(history_.keys.Text(failed.key));
    }
    finding.at_ns = failed.ret_ns;
    std::vector<OpIndex>& ops = finding.ops;
    absl::c_sort(ops, [this](OpIndex a, OpIndex b) {
      return history_.ops[a].call_seq < history_.ops[b].call_seq;
    });
    ops.erase(std::unique(ops.begin(), ops.end()), ops.end());
    finding.lines.push_back(failed.ret_line);
    SortUnique(finding.lines);
    result_.Add(std::move(finding));
  }

  void ReportUndecided(std::size_t undecided, std::size_t keys) {
    if (result_.holds()) result_.status = CheckStatus::kInconclusive;
    const bool found = !result_.findings.empty();
    result_.notes.push_back(
        absl::StrCat(undecided, " of ", keys, keys == 1 ? " key" : " keys",
                     found ? " not decided" : "; try a larger --budget"));
    constexpr std::size_t kShown = 4;
    for (std::size_t i = 0; i < notes_.size() && i < kShown; ++i) {
      result_.notes.push_back(notes_[i]);
    }
  }

  const ForeignHistory& history_;
  const SearchBudget budget_;
  std::uint64_t steps_left_;
  std::size_t hard_keys_ = 0;
  std::vector<std::string> notes_;  // why keys stayed undecided in this round
  CheckResult result_;
};

}  // namespace

CheckResult CheckForeign(const ForeignHistory& history,
                         const SearchBudget& budget) {
  CheckResult result = ForeignChecker(history, budget).Run();
  // Many multi-register tests set the registers to 0 without recording it. So
  // if the check fails, try 0 as the initial value.
  const bool assumed =
      history.initial_assumed && history.model == ForeignModel::kMultiRegister;
  if (!assumed || result.findings.empty() ||
      result.findings[0].kind == FindingKind::kDirtyRead) {
    return result;
  }
  ForeignHistory from_zero = history;
  from_zero.initial_value = from_zero.values.Intern("0");
  CheckResult other = ForeignChecker(from_zero, budget).Run();
  // If both checks fail, report the one that fails later in the history.
  const auto failed_at = [&history](const CheckResult& check) {
    return history.ops[check.findings[0].proof_op].return_seq;
  };
  if (!other.findings.empty() && failed_at(other) <= failed_at(result)) {
    return result;
  }
  if (other.findings.empty()) {
    other.status = CheckStatus::kInconclusive;
    other.notes.emplace(other.notes.begin(),
                        "the history is invalid if the registers started as "
                        "nil; pass --initial 0 or --initial nil");
  } else {
    other.notes.push_back(
        "this assumes that the registers started as 0; if they started as nil, "
        "the history fails even earlier");
  }
  return other;
}

std::vector<LinearizedOp> LegalOrder(const ForeignHistory& history,
                                     const Finding& finding) {
  if (finding.proof_op == kNoOp) return {};
  const SearchInput input = SearchInputBuilder(history, finding.ops).Build();
  SequentialModel& model = *input.model;
  std::vector<LinearizedOp> order;
  for (const auto& [op, state] :
       LegalOrderBefore(&model, input.ops, finding.proof_op)) {
    const bool determined = model.ResultingState(op.action) != kNoState ||
                            model.PreconditionOf(op.action) ==
                                SequentialModel::Precondition::kSingleState;
    order.push_back({op.source_id, determined ? model.StateText(state) : ""});
  }
  return order;
}

void MakeInconclusive(CheckResult* result) {
  result->status = CheckStatus::kInconclusive;
  result->violations = 0;
  result->findings.clear();
  result->notes.clear();
}

namespace {

// Adds a note that says which operations were not checked, and why.
void NoteUncheckedOps(const ForeignHistory& history, CheckResult* result) {
  const SkippedOpCounts& left = history.skipped_ops;
  std::vector<std::string> parts;
  const auto add = [&parts](std::size_t count, Slice what) {
    if (count > 0) parts.push_back(absl::StrCat(count, " ", what));
  };
  add(left.failed, "failed");
  add(left.unanswered, left.unanswered == 1 ? "read without a response"
                                            : "reads without a response");
  add(left.nil_reads,
      absl::StrCat(
          left.nil_reads == 1 ? "read" : "reads",
          " of nil, which may mean any value (check with --nil-reads absent)"));
  if (parts.empty()) return;
  result->notes.push_back(
      absl::StrCat("operations not checked: ", absl::StrJoin(parts, ", ")));
}

// True if writes were tried, but no operation could have shown the loss of one:
// none was acknowledged, or none read the key afterwards.
bool NoWriteWasReadBack(const ForeignHistory& history) {
  bool tried = false;
  for (const std::vector<OpIndex>& part : PartitionByKey(history)) {
    std::uint64_t first_return = ForeignOp::kNever;
    for (const OpIndex i : part) {
      const ForeignOp& op = history.ops[i];
      if (ObservesState(op) && op.call_seq > first_return) return false;
      if (!MayChangeState(op)) continue;
      first_return = std::min(first_return, op.return_seq);
      tried = true;
    }
  }
  return tried;
}

// Returns the values, other than the assumed one, that the registers of `part`
// may have started with: those that were read before any write had completed.
std::vector<ValueId> PossibleInitialValues(const ForeignHistory& history,
                                           const std::vector<OpIndex>& part) {
  constexpr std::size_t kMaxValues = 8;
  std::map<std::uint32_t, std::uint64_t> overwritten_at;  // by key
  std::vector<ValueId> values;
  for (const OpIndex i : part) {
    const ForeignOp& op = history.ops[i];
    for (const auto& [key, value] : ValuesOf(op, /*written=*/false)) {
      const auto end = overwritten_at.find(key);
      const bool early =
          end == overwritten_at.end() || op.call_seq < end->second;
      if (early && !op.outcome_unknown && value != history.initial_value &&
          values.size() < kMaxValues && !absl::c_linear_search(values, value)) {
        values.push_back(value);
      }
    }
    auto written = ValuesOf(op, /*written=*/true);
    if (op.kind == ForeignKind::kAppend) written.emplace_back(op.key, op.value);
    for (const auto& [key, value] : written) {
      std::uint64_t& end =
          overwritten_at.emplace(key, op.return_seq).first->second;
      end = std::min(end, op.return_seq);
    }
  }
  return values;
}

// Without --initial, the initial value of a register is an assumption, and a
// violation must not depend on it. This class checks each failing key again
// with the initial values that its first reads suggest.
class InitialValueRecheck {
 public:
  InitialValueRecheck(const ForeignHistory& history, const SearchBudget& budget)
      : history_(history), budget_(budget), parts_(PartitionByKey(history)) {
    constexpr std::uint64_t kMinSteps = 1'000'000;
    budget_.steps = std::max(budget.steps / parts_.size(),
                             std::min(budget.steps, kMinSteps));
  }

  // REQUIRES: `result` has findings.
  void Revise(CheckResult* result) {
    std::vector<Finding> findings;
    // The first check may have stopped early, so it says nothing about the keys
    // without a finding. Those matter only if a finding goes away.
    for (const bool failed : {true, false}) {
      for (const std::vector<OpIndex>& part : parts_) {
        const auto known =
            absl::c_find_if(result->findings, [&](const Finding& finding) {
              return absl::c_binary_search(part, finding.proof_op);
            });
        if (failed != (known != result->findings.end())) continue;
        std::optional<Finding> finding =
            failed ? *known : Check(part, history_.initial_value);
        if (finding) finding = TryOtherValues(part, *std::move(finding));
        if (finding) findings.push_back(*std::move(finding));
      }
      if (guesses_.empty()) return;
    }
    result->violations = findings.size();
    result->findings = std::move(findings);
    result->notes = Notes(/*violated=*/result->violations > 0);
    if (result->violations == 0) result->status = CheckStatus::kInconclusive;
    SortAndTrimFindings(result);
  }

 private:
  std::optional<Finding> Check(const std::vector<OpIndex>& part,
                               ValueId initial) {
    if (!copy_) copy_ = history_;
    copy_->initial_value = initial;
    CheckResult result = ForeignChecker(*copy_, budget_).Run({part});
    undecided_ |= result.status == CheckStatus::kInconclusive;
    if (result.findings.empty()) return std::nullopt;
    return std::move(result.findings[0]);
  }

  // Returns the latest violation that any initial value gives, or nothing if
  // one of them explains the operations.
  std::optional<Finding> TryOtherValues(const std::vector<OpIndex>& part,
                                        Finding finding) {
    const std::uint32_t key = history_.ops[part[0]].key;
    const bool dirty = finding.kind == FindingKind::kDirtyRead;
    for (const ValueId value : PossibleInitialValues(history_, part)) {
      // A failed write of this value is the more likely source, unless the
      // value is 0, with which many tests start.
      if (dirty && history_.values.Text(value) != "0") continue;
      std::optional<Finding> other = Check(part, value);
      if (other && history_.ops[other->proof_op].return_seq <=
                       history_.ops[finding.proof_op].return_seq) {
        continue;
      }
      guesses_[key] = value;
      if (!other) return std::nullopt;
      finding = *std::move(other);
    }
    return finding;
  }

  std::string Text(ValueId value) const {
    const Slice text = history_.values.Text(value);
    return text.empty() ? "\"\"" : PrintableText(text);
  }

  std::vector<std::string> Notes(bool violated) const {
    const auto& [key, value] = *guesses_.begin();
    const bool same = absl::c_all_of(guesses_, [&](const auto& guess) {
      return guess.second == guesses_.begin()->second;
    });
    const std::string assumed = Text(history_.initial_value);
    const std::string guessed =
        same ? Text(value)
             : absl::StrCat("a different value for each key (", Text(value),
                            " for key ", PrintableText(history_.keys.Text(key)),
                            ")");
    if (violated) {
      return {absl::StrCat("this assumes that the registers started as ",
                           guessed, "; if they started as ", assumed,
                           ", the history has other violations")};
    }
    return {absl::StrCat("the register was assumed to start as ", assumed,
                         "; the history ", undecided_ ? "may be" : "is",
                         " valid if it started as ", guessed,
                         same ? ": --initial " + guessed : ""),
            absl::StrCat("with --initial ", assumed, " the history FAILS")};
  }

  const ForeignHistory& history_;
  SearchBudget budget_;  // for one check of one key
  const std::vector<std::vector<OpIndex>> parts_;
  std::optional<ForeignHistory> copy_;        // with another initial value
  std::map<std::uint32_t, ValueId> guesses_;  // by key
  bool undecided_ = false;
};

}  // namespace

CheckResult CheckImportedHistory(const ForeignHistory& history,
                                 const SearchBudget& budget) {
  CheckResult result = CheckForeign(history, budget);
  if (history.real_time_source == RealTimeSource::kUnknown)
    MakeInconclusive(&result);
  if (history.initial_assumed && !result.findings.empty()) {
    InitialValueRecheck(history, budget).Revise(&result);
  }
  if (result.holds() && history.model != ForeignModel::kMutex &&
      NoWriteWasReadBack(history)) {
    SetUntested("no key was read after an acknowledged write", &result);
  }
  absl::c_copy(history.notes, std::back_inserter(result.notes));
  NoteUncheckedOps(history, &result);
  return result;
}

}  // namespace wringer::reports
