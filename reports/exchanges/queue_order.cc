#include <algorithm>
#include <map>
#include <vector>

#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

// A dequeue that must follow those of all elements that were acknowledged
// before `since` was called: the enqueue of its element, or itself.
struct QueueDelivery {
  const Exchange* since;
  const Exchange* dequeue;
};

struct QueueElement {
  const Exchange* enqueue = nullptr;
  const Exchange* first_dequeue = nullptr;  // by the time of the call
};

// Returns the deliveries by `since`. Each is replaced by the one that returns
// first among it and those after it.
std::vector<QueueDelivery> EarliestDeliveries(
    const CallsOfType& calls, std::map<std::int64_t, QueueElement>* elements,
    std::vector<std::uint64_t>* starts) {
  std::vector<QueueDelivery> all;
  for (const Exchange& call : calls) {
    if (call.kind == ExchangeKind::kWrite) {
      const auto number = IntegerMember(RequestOf(call), "element");
      (*elements)[number.value_or(0)].enqueue = &call;
    }
  }
  for (const Exchange& call : calls) {
    if (call.kind != ExchangeKind::kDequeue || !call.ok()) continue;
    if (const auto number = IntegerMember(ResponseOf(call), "value")) {
      QueueElement& element = (*elements)[*number];
      if (element.first_dequeue == nullptr) element.first_dequeue = &call;
      if (element.enqueue != nullptr) all.push_back({element.enqueue, &call});
    } else if (calls.history().requirements().fresh_reads) {
      all.push_back({&call, &call});
    }
  }
  std::ranges::stable_sort(
      all, {}, [](const QueueDelivery& one) { return one.since->call_seq; });
  for (const QueueDelivery& one : all) starts->push_back(one.since->call_seq);
  for (std::size_t i = all.size(); i-- > 1;) {
    if (all[i].dequeue->return_seq < all[i - 1].dequeue->return_seq)
      all[i - 1] = all[i];
  }
  return all;
}

}  // namespace

CheckResult CheckQueueOrder(const CallsOfType& calls) {
  CheckResult result{.name = "queue order", .id = "workload"};
  std::map<std::int64_t, QueueElement> elements;
  std::vector<std::uint64_t> starts;
  const auto deliveries = EarliestDeliveries(calls, &elements, &starts);
  std::vector<std::pair<QueueElement, QueueDelivery>> overtaken;
  for (const auto& [number, element] : elements) {
    if (!element.enqueue || !element.enqueue->ok() || !element.first_dequeue)
      continue;
    const auto later = std::size_t(
        std::ranges::upper_bound(starts, element.enqueue->return_seq) -
        starts.begin());
    if (later == starts.size()) continue;
    ++result.coverage;
    if (deliveries[later].dequeue->return_seq < element.first_dequeue->call_seq)
      overtaken.emplace_back(element, deliveries[later]);
  }
  std::ranges::stable_sort(overtaken, {}, [](const auto& pair) {
    return pair.second.dequeue->return_seq;
  });
  std::vector<std::uint64_t> excuses;
  for (const Exchange& call : calls) {
    if (call.kind == ExchangeKind::kDequeue &&
        call.outcome == Outcome::kUnknown &&
        !calls.history().requirements().fresh_reads)
      excuses.push_back(call.call_seq);
  }
  std::size_t used = 0;
  for (const auto& [element, other] : overtaken) {
    if (used < excuses.size() && excuses[used] < other.dequeue->return_seq) {
      ++used;
      continue;
    }
    FindingBuilder finding(&calls.history(),
                           {.kind = FindingKind::kQueueOrder,
                            .title = "an older element stayed in the queue"});
    finding.DescribeCall(*element.enqueue);
    if (other.since != other.dequeue) finding.DescribeCall(*other.since);
    finding.DescribeCall(*other.dequeue)
        .DescribeCall(*element.first_dequeue)
        .FinishWithRule("a dequeue returns the oldest element", &result);
  }
  if (!result.holds()) return result;
  result.summary = PluralizedCount(result.coverage, "element") + " in order";
  if (result.coverage == 0) SetUntested("no element followed another", &result);
  return result;
}

}  // namespace wringer::reports
