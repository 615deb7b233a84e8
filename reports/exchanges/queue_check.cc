// The check of a queue, after Jepsen's total-queue checker. Unlike that one, it
// uses the calls' times and shows the calls that prove a violation.
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

class QueueChecker {
 public:
  explicit QueueChecker(const CallsOfType& calls) : calls_(calls) {}

  CheckResult Run() {
    for (const Exchange& call : calls_) {
      if (call.kind != ExchangeKind::kWrite) continue;
      elements_[*IntegerMember(RequestOf(call), "element")].enqueue = &call;
    }
    for (const Exchange& call : calls_) {
      if (call.kind == ExchangeKind::kDequeue) Dequeue(call);
    }
    if (drained_ != nullptr) FindLostElements();
    if (!result_.holds()) return std::move(result_);
    result_.summary = absl::StrCat(
        CountOf(result_.coverage, "element"), " dequeued",
        duplicates_ == 0 ? "" : ", " + CountOf(duplicates_, "duplicate"),
        missing_ == 0 ? ""
                      : absl::StrCat("; dequeues with an unknown outcome may "
                                     "have taken the other ",
                                     missing_));
    if (drained_ == nullptr) {
      NoteMissingFinalRead(calls_, "the queue was never drained", &result_);
    } else if (result_.coverage == 0) {
      SetUntested("nothing was dequeued", &result_);
    }
    return std::move(result_);
  }

 private:
  struct Element {
    const Exchange* enqueue = nullptr;
    const Exchange* dequeue = nullptr;  // the first
  };

  Proof Prove(Finding finding) {
    return Proof(&calls_.history(), std::move(finding));
  }

  void Dequeue(const Exchange& call) {
    unknown_dequeues_ += call.outcome == Outcome::kUnknown;
    if (!call.ok()) return;
    const auto value = IntegerMember(ResponseOf(call), "value");
    if (!value) {
      if (call.phase == Phase::kFinal) drained_ = &call;
      return;
    }
    const auto found = elements_.find(*value);
    if (found == elements_.end() ||
        found->second.enqueue->call_seq > call.return_seq) {
      return Prove({.kind = "phantom", .title = "nobody enqueued an element"})
          .Show(call)
          .Breaks("a queue has only the elements that were enqueued", &result_);
    }
    Element& element = found->second;
    if (element.enqueue->outcome == Outcome::kFail) {
      return Prove({.kind = "dirty-read",
                    .title = "a refused element was dequeued"})
          .Show(*element.enqueue)
          .Show(call)
          .Breaks("a request with a definite error has no effect", &result_);
    }
    if (element.dequeue == nullptr) {
      element.dequeue = &call;
      ++result_.coverage;
      return;
    }
    ++duplicates_;
    if (!calls_.history().requirements().fresh_reads) return;
    Prove({.kind = "duplicate-apply", .title = "an element was dequeued twice"})
        .Show(*element.dequeue)
        .Show(call)
        .Say(
            "If the queue delivers at least once, set expect.consistency = "
            "\"eventual\".")
        .Breaks("each element is dequeued once", &result_);
  }

  void FindLostElements() {
    std::vector<const Exchange*> missing;
    for (const auto& [value, element] : elements_) {
      if (element.dequeue == nullptr && element.enqueue->ok() &&
          element.enqueue->return_seq < drained_->call_seq) {
        missing.push_back(element.enqueue);
      }
    }
    missing_ = missing.size();
    if (missing_ <= unknown_dequeues_) return;
    Prove({.kind = "lost-ack",
           .title = "an acknowledged element is missing from the queue"})
        .Show(*missing.back())
        .Show(*drained_)
        .Say(CountOf(missing_, "acknowledged element"), " never came out",
             unknown_dequeues_ == 0
                 ? "."
                 : absl::StrCat(". Dequeues with an unknown outcome can have "
                                "taken only ",
                                unknown_dequeues_, "."))
        .Breaks("every acknowledged element is dequeued", &result_);
  }

  const CallsOfType& calls_;
  std::map<std::int64_t, Element> elements_;
  const Exchange* drained_ = nullptr;  // the last final dequeue of nothing
  std::uint64_t unknown_dequeues_ = 0;
  std::uint64_t duplicates_ = 0;
  std::uint64_t missing_ = 0;
  CheckResult result_{.name = "queue", .id = "workload"};
};

}  // namespace

CheckResult CheckQueue(const CallsOfType& calls) {
  return QueueChecker(calls).Run();
}

}  // namespace wringer::reports
