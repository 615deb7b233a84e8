#include "reports/models/user_model.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "reports/check/search/search.h"
#include "reports/history/describe.h"
#include "reports/history/exchanges.h"
#include "reports/history/json_values.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kShownEarlierWrites = 3;
constexpr std::size_t kShownOverlappingWrites = 5;
constexpr std::size_t kShownStates = 3;

// Presents a UserModel to the search, and remembers its answers.
class CachedModel final : public SequentialModel {
 public:
  CachedModel(UserModel* model, std::uint64_t max_steps)
      : model_(*model), max_steps_(max_steps) {}

  // `call` must outlive this object.
  ActionId ActionOf(const ModelCall& call) {
    const auto [found, is_new] =
        action_ids_.emplace(std::pair<Slice, bool>(call.text, call.read_only),
                            ActionId(actions_.size()));
    if (is_new)
      actions_.emplace_back(&call,
                            call.read_only || model_.IsReadOnly(call.name));
    return found->second;
  }

  StateId Step(StateId state, ActionId action) override {
    if (const auto known = steps_.find({state, action}); known != steps_.end())
      return known->second;
    if (has_stopped()) return kNoState;
    const ModelCall& call = *actions_[action].first;
    const auto next = model_.Step(state, call);
    status_.Update(next.status());
    if (!next.ok()) return kNoState;
    if (IsReadOnly(action) && next->state != state) {
      status_.Update(absl::InvalidArgumentError(
          absl::StrCat("the model changes its state in the read-only "
                       "operation ",
                       call.text)));
    }
    const bool fits = !call.result || *call.result == next->result;
    return steps_[{state, action}] = fits ? next->state : kNoState;
  }
  bool IsReadOnly(ActionId action) const override {
    return actions_[action].second;
  }
  Precondition PreconditionOf(ActionId) const override {
    return Precondition::kAny;
  }
  StateId RequiredState(ActionId) const override { return kNoState; }
  StateId ResultingState(ActionId) const override { return kNoState; }
  std::string StateText(StateId state) const override {
    return model_.StateText(state);
  }
  // Once the model has stopped, this exceeds any budget, and ends the search.
  std::size_t bytes() const override {
    constexpr std::size_t kBytesPerStep = 16;
    return has_stopped() ? std::numeric_limits<std::size_t>::max() / 2
                         : model_.bytes() + steps_.size() * kBytesPerStep;
  }

  // From then on, Step refuses what it does not know. So an order that is found
  // is still legal, but a search that finds none proves nothing.
  bool has_stopped() const { return !status_.ok() || steps() >= max_steps_; }
  const absl::Status& status() const { return status_; }
  std::uint64_t steps() const { return steps_.size(); }

 private:
  UserModel& model_;
  const std::uint64_t max_steps_;
  absl::Status status_;
  std::vector<std::pair<const ModelCall*, bool>> actions_;  // and: read-only
  absl::flat_hash_map<std::pair<Slice, bool>, ActionId> action_ids_;
  absl::flat_hash_map<std::pair<StateId, ActionId>, StateId> steps_;
};

// Depth first finds a legal order quickly, and breadth first needs less memory.
SearchResult SearchPartition(CachedModel* model,
                             const std::vector<SearchOp>& ops) {
  SearchResult result;
  for (const SearchEngine engine :
       {SearchEngine::kDepthFirst, SearchEngine::kBreadthFirst}) {
    result = Search(model, ops, {kInitialState}, {}, engine);
    if (result.verdict == SearchVerdict::kLegal) break;
    if (model->has_stopped()) return {.verdict = SearchVerdict::kUndecided};
    if (result.verdict == SearchVerdict::kIllegal) break;
  }
  return result;
}

// The sources in `ops` are indexes into `calls`.
void ChooseShownCalls(const std::vector<ModelCall>& calls,
                      const std::vector<SearchOp>& ops,
                      const CachedModel& model, std::uint32_t failed_index,
                      ModelVerdict* verdict) {
  const ModelCall& failed = calls[failed_index];
  std::vector<const ModelCall*> earlier;
  std::vector<const ModelCall*> overlapping;
  for (const SearchOp& op : ops) {
    if (op.source_id == failed_index || model.IsReadOnly(op.action) ||
        op.call > failed.ret)
      continue;
    const bool has_ended = !op.outcome_unknown && op.ret < failed.call;
    (has_ended ? earlier : overlapping).push_back(&calls[op.source_id]);
  }
  std::ranges::sort(earlier, std::greater(), &ModelCall::ret);
  std::ranges::sort(overlapping, std::greater(), &ModelCall::call);
  earlier.resize(std::min(earlier.size(), kShownEarlierWrites));
  for (; overlapping.size() > kShownOverlappingWrites; overlapping.pop_back())
    ++verdict->omitted_overlapping_writes;
  std::vector<const ModelCall*> shown = {&failed};
  shown.insert(shown.end(), earlier.begin(), earlier.end());
  shown.insert(shown.end(), overlapping.begin(), overlapping.end());
  std::ranges::sort(shown, {}, &ModelCall::call);
  verdict->failed_call = failed.source;
  for (const ModelCall* call : shown)
    verdict->shown_calls.push_back(call->source);
}

std::string ShortModelText(Slice text) {
  constexpr std::size_t kEnds = 100;
  if (text.size() <= 2 * kEnds) return PrintableText(text);
  return absl::StrCat(PrintableText(text.substr(0, kEnds)), " ... ",
                      PrintableText(text.substr(text.size() - kEnds)));
}

}  // namespace

ModelCall MakeModelCall(Slice name, Json arguments, const Json* result) {
  Json op{.type = Json::Type::kObject, .text = {}, .items = {}, .names = {}};
  const auto add = [&op](std::string member, Json value) {
    op.names.push_back(std::move(member));
    op.items.push_back(std::move(value));
  };
  add("op", {.type = Json::Type::kString,
             .text = std::string(name),
             .items = {},
             .names = {}});
  if (result != nullptr) add("result", *result);
  for (std::size_t i = 0; i < arguments.names.size(); ++i) {
    const std::string& member = arguments.names[i];
    if (member != "type" && member != "op" && member != "result")
      add(member, std::move(arguments.items[i]));
  }
  ModelCall call{.name = std::string(name), .text = CanonicalText(op)};
  if (result != nullptr) call.result = CanonicalText(*result);
  return call;
}

std::vector<ModelCall> ModelCallsOf(const History& history) {
  std::vector<ModelCall> calls;
  for (std::size_t i = 0; i < history.exchanges().size(); ++i) {
    const Exchange& one = history.exchanges()[i];
    if (one.type != DataType::kApplication || one.outcome == Outcome::kFail)
      continue;
    const Json request = RequestOf(one);
    const Json response = ResponseOf(one);
    ModelCall& call = calls.emplace_back(
        MakeModelCall(TextMember(request, "type"), request,
                      one.ok() ? &Member(response, "value") : nullptr));
    call.read_only = one.ReadsOnly();
    call.call = one.call_seq;
    call.ret = one.return_seq;
    call.source = i;
  }
  return calls;
}

absl::StatusOr<ModelVerdict> JudgeWithModel(const std::vector<ModelCall>& calls,
                                            UserModel* model,
                                            std::uint64_t max_model_steps) {
  CachedModel cached(model, max_model_steps);
  ModelVerdict verdict;
  std::map<std::string, std::vector<SearchOp>> partitions;
  for (std::uint32_t i = 0; i < calls.size(); ++i) {
    const ModelCall& call = calls[i];
    const ActionId action = cached.ActionOf(call);
    if (!call.result && cached.IsReadOnly(action)) continue;
    ++(call.result ? verdict.answered_calls : verdict.unknown_calls);
    auto partition = model->PartitionOf(call);
    if (!partition.ok()) return partition.status();
    partitions[*partition].push_back({action, call.call,
                                      call.result ? call.ret : SearchOp::kNever,
                                      !call.result, i});
  }
  verdict.partitions = partitions.size();
  SearchResult first;  // the earliest violation
  for (const auto& [partition, ops] : partitions) {
    SearchResult result = SearchPartition(&cached, ops);
    if (absl::Status status = cached.status(); !status.ok()) return status;
    if (result.verdict == SearchVerdict::kUndecided)
      verdict.result = ModelVerdict::Result::kUndecided;
    if (result.verdict != SearchVerdict::kIllegal ||
        (first.verdict == SearchVerdict::kIllegal &&
         first.failed_time <= result.failed_time))
      continue;
    first = std::move(result);
    verdict.shown_calls.clear();
    verdict.omitted_overlapping_writes = 0;
    ChooseShownCalls(calls, ops, cached, first.failed_source_id, &verdict);
  }
  verdict.model_steps = cached.steps();
  if (first.verdict != SearchVerdict::kIllegal) return verdict;
  verdict.result = ModelVerdict::Result::kIllegal;
  verdict.has_more_possibilities = first.states.size() > kShownStates;
  first.states.resize(std::min(first.states.size(), kShownStates));
  for (const StateId state : first.states) {
    auto next = model->Step(state, calls[first.failed_source_id]);
    if (!next.ok()) return next.status();
    verdict.possibilities.push_back(
        {model->StateText(state), std::move(next->result)});
  }
  return verdict;
}

CheckResult ModelCheck(const ModelVerdict& verdict) {
  CheckResult check{.name = "model",
                    .id = "workload",
                    .coverage = verdict.answered_calls,
                    .steps = verdict.model_steps};
  check.summary = PluralizedCount(verdict.answered_calls, "response");
  if (verdict.partitions > 1) {
    absl::StrAppend(&check.summary, " in ",
                    PluralizedCount(verdict.partitions, "partition"));
  }
  if (verdict.answered_calls == 0) {
    check.notes = {"no operation has succeeded, so the model checked nothing"};
  } else if (verdict.result == ModelVerdict::Result::kUndecided) {
    check.notes = {absl::StrCat(
        "no order was found in ", PluralizedCount(verdict.model_steps, "step"),
        " of the model, with ",
        PluralizedCount(verdict.unknown_calls, "unknown outcome"),
        ". Retry operations until they have a result, split the history by "
        "key, or use fewer clients")};
  }
  if (!check.notes.empty()) check.status = CheckStatus::kInconclusive;
  return check;
}

std::vector<std::string> ModelSentences(const ModelVerdict& verdict) {
  std::vector<std::string> sentences;
  for (const auto& [state, result] : verdict.possibilities) {
    sentences.push_back(absl::StrCat(
        sentences.empty() ? "The model can have" : "It can also have",
        " the state ", ShortModelText(state), ", in which it returns ",
        ShortModelText(result), "."));
  }
  if (verdict.has_more_possibilities)
    sentences.emplace_back("More states are possible.");
  if (verdict.omitted_overlapping_writes > 0) {
    sentences.push_back(absl::StrCat(
        "Not shown: ",
        PluralizedCount(verdict.omitted_overlapping_writes, "earlier write"),
        " that may have taken effect meanwhile."));
  }
  sentences.emplace_back("No order of the operations explains all responses.");
  return sentences;
}

std::string ModelFindingTitle(Slice operation) {
  return absl::StrCat("the model cannot explain the result of `",
                      ShortModelText(operation), "`");
}

}  // namespace wringer::reports
