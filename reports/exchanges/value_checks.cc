// The checks of echo and unique-ids.
#include <map>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {

void NoteMissingFinalRead(const CallsOfType& calls, std::string why,
                          CheckResult* result) {
  for (const Exchange& call : calls) {
    if (call.kind != ExchangeKind::kWrite || !call.ok()) continue;
    if (call.phase == Phase::kFinal) continue;  // it follows the final reads
    result->status = CheckStatus::kInconclusive;
    result->notes.insert(result->notes.begin(), std::move(why));
    return;
  }
  SetUntested(std::move(why), result);
}

CheckResult CheckEcho(const CallsOfType& calls) {
  CheckResult result{.name = "echo", .id = "workload"};
  for (const Exchange& call : calls) {
    if (!call.ok()) continue;
    ++result.coverage;
    if (CanonicalText(Member(RequestOf(call), "echo")) ==
        CanonicalText(Member(ResponseOf(call), "echo"))) {
      continue;
    }
    FindingBuilder(&calls.history(),
                   {.kind = FindingKind::kWrongEcho,
                    .title = "a response has a different payload"})
        .DescribeCall(call)
        .FinishWithRule("a response has the same payload as its request",
                        &result);
  }
  if (result.holds())
    result.summary = PluralizedCount(result.coverage, "payload");
  if (result.coverage == 0) SetUntested("no request succeeded", &result);
  return result;
}

CheckResult CheckUniqueIds(const CallsOfType& calls) {
  CheckResult result{.name = "unique ids", .id = "workload"};
  std::map<std::string, const Exchange*> owners;
  for (const Exchange& call : calls) {
    if (!call.ok()) continue;
    ++result.coverage;
    const auto [owner, is_new] =
        owners.emplace(CanonicalText(Member(ResponseOf(call), "id")), &call);
    if (is_new) continue;
    FindingBuilder(&calls.history(),
                   {.kind = FindingKind::kDuplicateId,
                    .title = absl::StrCat("two requests got the ID ",
                                          Excerpt(owner->first))})
        .DescribeCall(*owner->second)
        .DescribeCall(call)
        .FinishWithRule("no two requests get the same ID", &result);
  }
  if (result.holds()) result.summary = PluralizedCount(result.coverage, "id");
  if (result.coverage < 2)
    SetUntested("fewer than two IDs were generated", &result);
  return result;
}

}  // namespace wringer::reports
