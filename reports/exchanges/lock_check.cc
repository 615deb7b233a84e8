// The check of locks. Each attempt to acquire a lock has an owner of its own,
// so a release names the attempt that it ends.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

struct Attempt {
  const Exchange* acquire = nullptr;
  bool granted = false;
  const Exchange* first_release = nullptr;
  const Exchange* acknowledged_release = nullptr;

  // The owner certainly holds the lock until then, if it was granted.
  std::uint64_t HeldUntil() const {
    return first_release ? first_release->call_seq : acquire->return_seq;
  }
  // The attempt may keep others out until then. An acquire with an unknown
  // outcome may even take effect after its release.
  std::uint64_t MayBlockUntil() const {
    if (!granted) return acquire->return_seq;
    return acknowledged_release ? acknowledged_release->return_seq : kNeverSeq;
  }
};

// The attempts on each lock, in the order of their calls.
std::map<std::string, std::vector<Attempt>> AttemptsByLock(
    const CallsOfType& calls) {
  std::map<std::string, std::vector<Attempt>> locks;
  std::map<std::int64_t, std::pair<std::string, std::size_t>> owners;
  for (const Exchange& call : calls) {
    const Json request = RequestOf(call);
    const std::int64_t owner = *IntegerMember(request, "owner");
    if (call.kind == ExchangeKind::kWrite) {
      const std::string key(TextMember(request, "key"));
      owners[owner] = {key, locks[key].size()};
      locks[key].push_back(
          {&call, call.ok() && Member(ResponseOf(call), "granted").boolean});
    } else if (const auto found = owners.find(owner); found != owners.end()) {
      Attempt& attempt = locks[found->second.first][found->second.second];
      if (attempt.first_release == nullptr) attempt.first_release = &call;
      if (call.ok() && attempt.acknowledged_release == nullptr) {
        attempt.acknowledged_release = &call;
      }
    }
  }
  return locks;
}

void CheckExclusion(const History& history, std::vector<Attempt> grants,
                    CheckResult* result) {
  std::erase_if(grants, [](const Attempt& one) { return !one.granted; });
  std::ranges::sort(grants, {},
                    [](const Attempt& one) { return one.acquire->return_seq; });
  result->coverage += grants.size();
  const Attempt* holder = nullptr;
  for (const Attempt& grant : grants) {
    if (holder != nullptr && grant.acquire->return_seq < holder->HeldUntil()) {
      FindingBuilder(&history, {.kind = FindingKind::kMutualExclusion,
                                .title = "two clients held a lock at once"})
          .DescribeCall(*holder->acquire)
          .DescribeCall(*grant.acquire)
          .DescribeCall(*holder->first_release)
          .FinishWithRule("a lock is not granted again before it is released",
                          result);
    }
    if (holder == nullptr || grant.HeldUntil() > holder->HeldUntil()) {
      holder = &grant;
    }
  }
}

// Returns the number of refusals. A concurrent attempt explains one too, as it
// does in a lock that needs a majority of votes.
std::uint64_t CheckRefusals(const History& history,
                            const std::vector<Attempt>& attempts,
                            CheckResult* result) {
  std::uint64_t refusals = 0;
  std::uint64_t in_the_way_until = 0;
  const Exchange* last_release = nullptr;
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    const Exchange& call = *attempts[i].acquire;
    const bool refused = call.ok() && !attempts[i].granted;
    const bool overtaken = i + 1 < attempts.size() &&
                           attempts[i + 1].acquire->call_seq < call.return_seq;
    refusals += refused;
    if (refused && !overtaken && in_the_way_until < call.call_seq &&
        history.requirements().fresh_reads) {
      FindingBuilder proof(&history,
                           {.kind = FindingKind::kStaleRead,
                            .title = "a request for a free lock was refused"});
      if (last_release != nullptr) proof.DescribeCall(*last_release);
      proof.DescribeCall(call)
          .AddSentence(
              "No other client held the lock or was trying to acquire it.")
          .FinishWithRule("a lock that has been released can be acquired",
                          result);
    }
    in_the_way_until = std::max(in_the_way_until, attempts[i].MayBlockUntil());
    if (attempts[i].granted) last_release = attempts[i].acknowledged_release;
  }
  return refusals;
}

}  // namespace

CheckResult CheckLocks(const CallsOfType& calls) {
  CheckResult result{.name = "mutual exclusion", .id = "workload"};
  std::uint64_t refusals = 0;
  std::uint64_t unreleased = 0;  // their leases may have expired at any time
  for (const auto& [key, attempts] : AttemptsByLock(calls)) {
    for (const Attempt& attempt : attempts) {
      unreleased += attempt.granted && attempt.first_release == nullptr;
    }
    CheckExclusion(calls.history(), attempts, &result);
    refusals += CheckRefusals(calls.history(), attempts, &result);
  }
  if (!result.holds()) return result;
  result.summary = absl::StrCat(PluralizedCount(result.coverage, "grant"), ", ",
                                PluralizedCount(refusals, "refusal"));
  if (unreleased > 0) {
    absl::StrAppend(&result.summary, "; ", unreleased,
                    " not checked (never released)");
  }
  if (result.coverage == 0) {
    SetUntested("no lock was granted", &result);
  } else if (unreleased == result.coverage) {
    SetUntested("no lock was released", &result);
  } else if (refusals == 0) {
    SetUntested("no lock was contended", &result);
  }
  return result;
}

}  // namespace wringer::reports
