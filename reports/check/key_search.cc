#include "reports/check/key_search.h"

#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "reports/check/facts/value_match.h"
#include "reports/check/search/shrink.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

class SearchBuilder {
 public:
  SearchBuilder(const HistoryIndex& index, OpSpan ops)
      : index_(index), history_(index.history()), ops_(ops) {
    for (const OpIndex i : ops) {
      const Operation& op = history_.op(i);
      if (op.ObservesVersion() && !op.tag_known) by_tag_ = false;
    }
  }

  KeySearchInput Build() {
    input_.model = std::make_unique<RegisterModel>(kAbsent, "nothing");
    for (const OpIndex i : ops_) {
      const Operation& op = history_.op(i);
      if (!op.Writes() && !op.ObservesVersion()) continue;
      input_.ops.push_back({.action = Action(op),
                            .call = op.call_seq,
                            .ret = op.return_seq,
                            .outcome_unknown = op.outcome == Outcome::kUnknown,
                            .source_id = i});
    }
    return std::move(input_);
  }

 private:
  static constexpr std::uint64_t kAbsent = 0;

  ActionId Action(const Operation& op) {
    RegisterModel& model = *input_.model;
    if (op.ObservesVersion()) {
      const std::uint64_t seen = ObservedValueId(op);
      // A cas compares tags, and two versions may have the same bytes.
      const bool refused_what_it_wanted =
          op.kind == OpKind::kCas &&
          (op.tag_known ? op.observed_tag == op.expected_tag
                        : seen == WrittenValueId(op.key, op.expected_tag));
      return model.Read(refused_what_it_wanted ? UnwrittenValueId() : seen);
    }
    const std::uint64_t made = WrittenValueId(op.key, op.op_id);
    if (op.kind != OpKind::kCas) return model.Write(made);
    return model.Cas(WrittenValueId(op.key, op.expected_tag), made);
  }

  // Returns the model's number for the value that a read saw.
  std::uint64_t ObservedValueId(const Operation& op) {
    if (by_tag_) {
      const OpIndex writer = index_.WriterOf(op.key, op.observed_tag);
      const bool known = writer != kNoOp || op.observed_tag == kInitialTag;
      if (!known ||
          !ValueMatches(history_, writer, op.found, op.observed_digest)) {
        return UnwrittenValueId();
      }
      return WrittenValueId(op.key, op.observed_tag);
    }
    return op.found ? DigestValueId(op.observed_digest) : kAbsent;
  }

  // Returns the model's number for version `tag` of the key.
  std::uint64_t WrittenValueId(KeyId key, Tag tag) {
    if (tag == kInitialTag) return kAbsent;
    if (by_tag_) return Value(tag, VersionText(tag));
    const OpIndex writer = index_.WriterOf(key, tag);
    if (writer == kNoOp) return UnwrittenValueId();
    const Operation& op = history_.op(writer);
    return op.kind == OpKind::kDelete ? kAbsent
                                      : DigestValueId(op.written_digest);
  }

  std::uint64_t DigestValueId(std::uint64_t digest) {
    return Value(digest, absl::StrCat("value ", absl::Hex(digest)));
  }

  std::uint64_t Value(std::uint64_t identity, const std::string& name) {
    const auto [it, added] = values_.emplace(identity, next_);
    if (added) input_.model->NameValue(next_++, name);
    return it->second;
  }

  // A value that no operation writes; a new one at each call.
  std::uint64_t UnwrittenValueId() { return next_++; }

  const HistoryIndex& index_;
  const History& history_;
  const OpSpan ops_;
  bool by_tag_ = true;
  KeySearchInput input_;
  std::uint64_t next_ = 1;
  absl::flat_hash_map<std::uint64_t, std::uint64_t> values_;
};

Finding Explain(const HistoryIndex& index, KeyId key,
                const RegisterModel& model, const Counterexample& shrunk) {
  const History& history = index.history();
  const OpIndex failed = shrunk.failure.failed_source_id;
  const Operation& op = history.op(failed);
  Finding finding{.kind = FindingKind::kNonLinearizable, .key = key};
  finding.proof_op = failed;
  for (const SearchOp& shown : shrunk.ops)
    finding.ops.push_back(shown.source_id);
  CompleteFinding(history, &finding);
  finding.AddSentence(shrunk.prefix_removed
                          ? "In every order of the earlier operations, "
                          : "Initially, ",
                      finding.key_text, " held ",
                      StatesText(model, shrunk.initial_states), ".");
  const std::string answer =
      absl::StrCat("When ", ClientText(op), "'s ", ActionText(history, op),
                   " completed at ", TimestampText(op.return_ns), ", ");
  finding.AddSentence(
      shrunk.failure.refutation == Refutation::kNeverWritten
          ? absl::StrCat(answer, "no operation could have produced its result.")
      : shrunk.failure.refutation == Refutation::kOverwritten
          ? absl::StrCat(answer,
                         "the value that it saw had already been overwritten.")
          : absl::StrCat(answer, "the key could only hold ",
                         StatesText(model, shrunk.failure.states), "."));
  finding.AddSentence(kLinearizableRule);
  return finding;
}

}  // namespace

KeySearchInput BuildKeySearch(const HistoryIndex& index, OpSpan ops) {
  return SearchBuilder(index, ops).Build();
}

SearchResult SearchKey(const HistoryIndex& index, KeyId key, OpSpan ops,
                       const SearchBudget& budget, Finding* finding) {
  KeySearchInput input = BuildKeySearch(index, ops);
  const std::vector<StateId> initial = {kInitialState};
  SearchResult result = Search(input.model.get(), input.ops, initial, budget);
  if (result.verdict == SearchVerdict::kIllegal) {
    const Counterexample shrunk = ShrinkFailure(
        input.model.get(), input.ops, initial, result, BudgetToExplain(result));
    *finding = Explain(index, key, *input.model, shrunk);
  }
  return result;
}

}  // namespace wringer::reports
