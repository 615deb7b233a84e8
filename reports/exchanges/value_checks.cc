// The checks of echo, unique-ids and the counters.
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::sim::maelstrom {

using reports::CheckResult;

CheckResult CheckEcho(const Transcript& transcript) {
  CheckResult result{.name = "echo", .id = "workload"};
  for (const Call& call : transcript.calls) {
    if (!IsOk(call)) continue;
    ++result.coverage;
    if (CanonicalText(Member(RequestOf(transcript, call), "echo")) ==
        CanonicalText(Member(ReplyOf(transcript, call), "echo"))) {
      continue;
    }
    Proof(&transcript,
          {.kind = "wrong-echo", .title = "a reply has another payload"})
        .Show(call)
        .Breaks("the reply has the payload of the request", &result);
  }
  if (result.holds()) result.summary = Counted(result.coverage, "payload");
  if (result.coverage == 0) SetUntested("nothing was answered", &result);
  return result;
}

CheckResult CheckUniqueIds(const Transcript& transcript) {
  CheckResult result{.name = "unique ids", .id = "workload"};
  std::map<std::string, const Call*> owners;
  for (const Call& call : transcript.calls) {
    if (!IsOk(call)) continue;
    ++result.coverage;
    const auto [owner, is_new] = owners.emplace(
        CanonicalText(Member(ReplyOf(transcript, call), "id")), &call);
    if (is_new) continue;
    Proof(&transcript, {.kind = "duplicate-id",
                        .title = absl::StrCat("two requests got the id ",
                                              Excerpt(owner->first))})
        .Show(*owner->second)
        .Show(call)
        .Breaks("no two requests get the same id", &result);
  }
  if (result.holds()) result.summary = Counted(result.coverage, "id");
  if (result.coverage < 2) SetUntested("fewer than two ids were made", &result);
  return result;
}

CheckResult CheckCounter(const Transcript& transcript) {
  CheckResult result{.name = "final sums", .id = "workload"};
  std::int64_t sure = 0;
  std::set<std::int64_t> unsure = {0};  // what the unknown adds may sum to
  std::vector<const Call*> adds;
  for (const Call& call : transcript.calls) {
    const auto delta = IntegerMember(RequestOf(transcript, call), "delta");
    if (delta && call.outcome == reports::Outcome::kUnknown) {
      const std::set<std::int64_t> before = unsure;
      for (const std::int64_t sum : before) unsure.insert(sum + *delta);
    }
    if (!IsOk(call)) continue;
    if (delta) {
      sure += *delta;
      if (*delta != 0) adds.push_back(&call);
      continue;
    }
    if (!call.final) continue;
    ++result.coverage;
    const std::int64_t read =
        *IntegerMember(ReplyOf(transcript, call), "value");
    const std::int64_t low = sure + *unsure.begin();
    const std::int64_t high = sure + *unsure.rbegin();
    if (read >= low && read <= high && unsure.contains(read - sure)) continue;
    Proof proof(&transcript,
                {.kind = "wrong-sum",
                 .title = absl::StrCat(NodeName(call.node), " ends with ", read,
                                       ", not ", sure)});
    constexpr std::size_t kAddsShown = 3;
    for (std::size_t i = 0; i < adds.size() && i < kAddsShown; ++i) {
      proof.Show(*adds[i]);
    }
    proof.Say("In all, ", Counted(adds.size(), "acknowledged add"),
              " changed the counter by ", sure, ".");
    if (low < high) {
      proof.Say(
          "With some of the adds that got no answer, the sum may be "
          "between ",
          low, " and ", high, ".");
    }
    proof.Show(call).Breaks(
        "after the faults, every node counts each add exactly once", &result);
  }
  if (!result.holds()) return result;
  result.summary = absl::StrCat(Counted(adds.size(), "add"), ", ",
                                Counted(result.coverage, "final read"));
  if (adds.empty() || result.coverage == 0) {
    SetUntested("no final read followed an add", &result);
  }
  return result;
}

}  // namespace wringer::sim::maelstrom
