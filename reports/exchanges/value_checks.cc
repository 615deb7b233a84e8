// The checks of echo, unique-ids and the counters.
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {

void NoteMissingFinalRead(const CallsOfType& calls, std::string why,
                          CheckResult* result) {
  for (const Exchange& call : calls) {
    if (call.kind != ExchangeKind::kWrite || !call.ok()) continue;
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
    Proof(&calls.history(),
          {.kind = "wrong-echo", .title = "a reply has another payload"})
        .Show(call)
        .Breaks("the reply has the payload of the request", &result);
  }
  if (result.holds()) result.summary = CountOf(result.coverage, "payload");
  if (result.coverage == 0) SetUntested("nothing was answered", &result);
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
    Proof(&calls.history(), {.kind = "duplicate-id",
                             .title = absl::StrCat("two requests got the id ",
                                                   Excerpt(owner->first))})
        .Show(*owner->second)
        .Show(call)
        .Breaks("no two requests get the same id", &result);
  }
  if (result.holds()) result.summary = CountOf(result.coverage, "id");
  if (result.coverage < 2) SetUntested("fewer than two ids were made", &result);
  return result;
}

namespace {

// A read may miss any add, but can count only those that have been sent.
void CheckEarlyReads(const CallsOfType& calls, CheckResult* result) {
  // The sums of the negative and positive deltas up to each call.
  std::map<std::uint64_t, std::pair<std::int64_t, std::int64_t>> sent = {
      {0, {}}};
  for (const Exchange& call : calls) {
    if (call.ReadsOnly() || call.outcome == Outcome::kFail) continue;
    const std::int64_t delta = *IntegerMember(RequestOf(call), "delta");
    auto sums = sent.rbegin()->second;
    (delta < 0 ? sums.first : sums.second) += delta;
    sent[call.call_seq] = sums;
  }
  for (const Exchange& call : calls) {
    if (!call.ReadsOnly() || !call.ok() || call.phase == Phase::kFinal)
      continue;
    const auto [low, high] =
        std::prev(sent.upper_bound(call.return_seq))->second;
    const std::int64_t read = *IntegerMember(ResponseOf(call), "value");
    if (read >= low && read <= high) continue;
    return Proof(&calls.history(),
                 {.kind = "wrong-sum",
                  .title = absl::StrCat("a read returns ", read,
                                        ", which no adds can sum to")})
        .Show(call)
        .Say("The adds that had been sent by then allow ", low, " to ", high,
             ".")
        .Stricter()
        .Breaks("a read counts each add at most once", result);
  }
}

}  // namespace

CheckResult CheckCounter(const CallsOfType& calls) {
  CheckResult result{.name = "final sums", .id = "workload"};
  std::int64_t sure = 0;
  std::set<std::int64_t> unsure = {0};  // what the unknown adds may sum to
  std::vector<const Exchange*> adds;
  for (const Exchange& call : calls) {
    const std::optional<std::int64_t> delta =
        call.ReadsOnly() ? std::nullopt
                         : IntegerMember(RequestOf(call), "delta");
    if (delta && call.outcome == Outcome::kUnknown) {
      const std::set<std::int64_t> before = unsure;
      for (const std::int64_t sum : before) unsure.insert(sum + *delta);
    }
    if (!call.ok()) continue;
    if (delta) {
      sure += *delta;
      if (*delta != 0) adds.push_back(&call);
      continue;
    }
    if (call.phase != Phase::kFinal) continue;
    ++result.coverage;
    const std::int64_t read = *IntegerMember(ResponseOf(call), "value");
    const std::int64_t low = sure + *unsure.begin();
    const std::int64_t high = sure + *unsure.rbegin();
    if (read >= low && read <= high && unsure.contains(read - sure)) continue;
    Proof proof(&calls.history(),
                {.kind = "wrong-sum",
                 .title = absl::StrCat(ServerName(calls.history(), call),
                                       " ends with ", read, ", not ", sure)});
    constexpr std::size_t kAddsShown = 3;
    for (std::size_t i = 0; i < adds.size() && i < kAddsShown; ++i) {
      proof.Show(*adds[i]);
    }
    proof.Say("In all, ", CountOf(adds.size(), "acknowledged add"),
              " changed the counter by ", sure, ".");
    if (low < high) {
      proof.Say(
          "With some of the adds that got no answer, the sum may be "
          "between ",
          low, " and ", high,
          read > low && read < high
              ? absl::StrCat(", but no choice of them gives ", read, ".")
              : ".");
    }
    proof.Show(call).Breaks(
        "after the faults, every node counts each add exactly once", &result);
  }
  if (result.holds()) CheckEarlyReads(calls, &result);
  if (!result.holds()) return result;
  result.summary = absl::StrCat(CountOf(adds.size(), "add"), ", ",
                                CountOf(result.coverage, "final read"));
  if (adds.empty() || result.coverage == 0) {
    NoteMissingFinalRead(calls, "no final read followed an add", &result);
  }
  return result;
}

}  // namespace wringer::reports
