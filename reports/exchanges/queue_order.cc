#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

struct QueueElement {
  const Exchange* enqueue = nullptr;
  const Exchange* first_dequeue = nullptr;  // by the time of the call

  // It is in the queue between these two, unless a dequeue with an unknown
  // outcome has taken it.
  std::uint64_t from() const { return enqueue->return_seq; }
  std::uint64_t until() const {
    return first_dequeue != nullptr ? first_dequeue->call_seq : kNeverSeq;
  }
};

class QueueOrder {
 public:
  explicit QueueOrder(const CallsOfType& calls)
      : calls_(calls), once_(calls.history().requirements().fresh_reads) {
    std::map<std::int64_t, QueueElement> by_number;
    for (const Exchange& call : calls) {
      if (call.kind == ExchangeKind::kWrite) {
        const auto number = IntegerMember(RequestOf(call), "element");
        by_number[number.value_or(0)].enqueue = &call;
      } else if (call.outcome == Outcome::kUnknown) {
        unknown_dequeues_.push_back(call.call_seq);
      } else if (!call.ok()) {
        continue;
      } else if (const auto number = IntegerMember(ResponseOf(call), "value")) {
        const Exchange*& first = by_number[*number].first_dequeue;
        if (first == nullptr) first = &call;
      } else {
        empty_dequeues_.push_back(&call);
      }
    }
    for (const auto& [number, element] : by_number) {
      if (element.enqueue == nullptr) continue;
      if (element.enqueue->ok()) acknowledged_.push_back(element);
      if (element.first_dequeue != nullptr) delivered_.push_back(element);
    }
    std::ranges::sort(acknowledged_, {}, &QueueElement::from);
    std::ranges::sort(delivered_, {}, SentAt);
  }

  CheckResult Check() && {
    CheckOvertaking();
    if (once_) CheckEmptyDequeues();
    if (!result_.holds()) return std::move(result_);
    result_.summary =
        PluralizedCount(result_.coverage, "element") + " in order";
    if (result_.coverage == 0)
      SetUntested("no element followed another", &result_);
    return std::move(result_);
  }

 private:
  static std::uint64_t SentAt(const QueueElement& element) {
    return element.enqueue->call_seq;
  }
  static std::uint64_t DeliveredAt(const QueueElement& element) {
    return element.first_dequeue->return_seq;
  }

  void CheckOvertaking() {
    // For each element, the first to come out of it and those sent after it.
    std::vector<QueueElement> first_out = delivered_;
    for (std::size_t i = first_out.size(); i-- > 1;) {
      if (DeliveredAt(first_out[i]) < DeliveredAt(first_out[i - 1]))
        first_out[i - 1] = first_out[i];
    }
    std::size_t excused = 0;
    for (const QueueElement& element : acknowledged_) {
      const auto later =
          std::ranges::upper_bound(delivered_, element.from(), {}, SentAt);
      if (later == delivered_.end()) break;
      ++result_.coverage;
      const QueueElement& other =
          first_out[std::size_t(later - delivered_.begin())];
      if (DeliveredAt(other) > element.until()) continue;
      if ((!once_ || element.first_dequeue == nullptr) &&
          excused < unknown_dequeues_.size() &&
          unknown_dequeues_[excused] < DeliveredAt(other)) {
        ++excused;
        continue;
      }
      Report({element.enqueue, other.enqueue, other.first_dequeue,
              element.first_dequeue});
    }
  }

  // The queue is not empty while the stays of its elements overlap.
  void CheckEmptyDequeues() {
    auto next = acknowledged_.begin();
    std::vector<QueueElement> stays;  // overlapping; each ends later
    const auto extend = [&](std::uint64_t moment) {
      for (; next != acknowledged_.end() &&
             next->from() <
                 std::max(moment, stays.empty() ? 0 : stays.back().until());
           ++next) {
        if (next->first_dequeue == nullptr && !unknown_dequeues_.empty())
          continue;
        if (!stays.empty() && stays.back().until() < next->from())
          stays.clear();
        if (stays.empty() || stays.back().until() < next->until())
          stays.push_back(*next);
      }
    };
    for (const Exchange* empty : empty_dequeues_) {
      extend(empty->call_seq);
      if (stays.empty() || stays.front().from() > empty->call_seq ||
          stays.back().until() < empty->return_seq)
        continue;
      const auto stay_at = [&stays](std::uint64_t moment) {
        return *std::ranges::upper_bound(stays, moment, {},
                                         &QueueElement::until);
      };
      const QueueElement first = stay_at(empty->call_seq);
      const QueueElement last = stay_at(empty->return_seq);
      Report({first.enqueue, empty,
              last.enqueue == first.enqueue ? nullptr : last.enqueue,
              last.first_dequeue});
    }
  }

  void Report(std::initializer_list<const Exchange*> proof) {
    FindingBuilder finding(&calls_.history(),
                           {.kind = FindingKind::kQueueOrder,
                            .title = "an older element stayed in the queue"});
    for (const Exchange* call : proof) {
      if (call != nullptr) finding.DescribeCall(*call);
    }
    finding.FinishWithRule("a dequeue returns the oldest element", &result_);
  }

  const CallsOfType& calls_;
  const bool once_;  // no element is delivered twice
  std::vector<QueueElement> acknowledged_;
  std::vector<QueueElement> delivered_;
  std::vector<const Exchange*> empty_dequeues_;
  std::vector<std::uint64_t> unknown_dequeues_;  // when they were called
  CheckResult result_{.name = "queue order", .id = "workload"};
};

}  // namespace

CheckResult CheckQueueOrder(const CallsOfType& calls) {
  return QueueOrder(calls).Check();
}

}  // namespace wringer::reports
