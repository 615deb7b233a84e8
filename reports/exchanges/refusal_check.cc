// The linearizability checker ignores failed calls, as Jepsen's does. So a
// store that refuses every compare-and-set would pass. This check proves a
// refusal wrong where only one value is possible during the whole call.
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

constexpr std::int64_t kKeyDoesNotExist = 20;

struct Write {
  const Exchange* call;
  std::string value;
};

// The write whose value the register has throughout `cas`; null if that is not
// certain.
const Write* OnlyPossibleWrite(const std::vector<Write>& writes,
                               const Exchange& cas) {
  const Write* last = nullptr;
  for (const Write& write : writes) {
    if (write.call->call_seq < cas.return_seq) last = &write;
  }
  if (last == nullptr || last->call->return_seq > cas.call_seq) return nullptr;
  const auto may_follow = [&](const Write& other) {
    return &other < last && other.call->return_seq > last->call->call_seq;
  };
  return absl::c_any_of(writes, may_follow) ? nullptr : last;
}

// Any single request may be refused with an error that says nothing about the
// register, but then compare-and-set was never tested.
bool CasNeverSucceeded(const CallsOfType& calls,
                       std::map<std::string, std::vector<Write>>& writes) {
  constexpr int kEnough = 20;
  int written = 0;
  int matching = 0;
  for (const Exchange& call : calls) {
    written += call.kind == ExchangeKind::kWrite && call.ok();
    if (call.kind != ExchangeKind::kCas) continue;
    if (call.ok()) return false;
    const Json request = RequestOf(call);
    const Write* const only =
        OnlyPossibleWrite(writes[CanonicalText(Member(request, "key"))], call);
    matching += only != nullptr && !WasServed(calls.history(), call) &&
                only->value == CanonicalText(Member(request, "from"));
  }
  return written >= kEnough && matching >= kEnough;
}

}  // namespace

void CheckRefusedCompareAndSets(const CallsOfType& calls, CheckResult* result) {
  const History& history = calls.history();
  std::map<std::string, std::vector<Write>> writes;  // that may take effect
  for (const Exchange& call : calls) {
    if (call.ReadsOnly() || call.outcome == Outcome::kFail) continue;
    const Json request = RequestOf(call);
    writes[CanonicalText(Member(request, "key"))].push_back(
        {&call,
         CanonicalText(Member(
             request, call.kind == ExchangeKind::kCas ? "to" : "value"))});
  }
  if (CasNeverSucceeded(calls, writes)) {
    result->status = CheckStatus::kInconclusive;
    result->notes.insert(result->notes.begin(),
                         "no compare-and-set succeeded, although many expected "
                         "the current value");
  }
  for (const Exchange& cas : calls) {
    if (cas.ok() || !WasServed(history, cas)) continue;
    const Json request = RequestOf(cas);
    const std::vector<Write>& of_key =
        writes[CanonicalText(Member(request, "key"))];
    const Write* proof = nullptr;
    if (IntegerMember(ResponseOf(cas), "code") == kKeyDoesNotExist) {
      const auto earlier = absl::c_find_if(of_key, [&](const Write& write) {
        return write.call->return_seq < cas.call_seq;
      });
      if (earlier != of_key.end()) proof = &*earlier;
    } else if (const Write* only = OnlyPossibleWrite(of_key, cas);
               only && only->value == CanonicalText(Member(request, "from"))) {
      proof = only;
    }
    if (proof == nullptr) continue;
    FindingBuilder(
        &history,
        {.kind = FindingKind::kWrongRefusal,
         .title = "a compare-and-set was refused with an incorrect error"})
        .DescribeCall(*proof->call)
        .DescribeCall(cas)
        .AddSentence(
            "No other write explains that error. A node that cannot determine "
            "the current value should return error 11.")
        .NoteStricterThanMaelstrom()
        .FinishWithRule(
            "errors 20 and 22 describe the register's current value", result);
  }
}

}  // namespace wringer::reports
