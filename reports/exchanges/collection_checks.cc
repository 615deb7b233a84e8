// The check of sets. It follows Jepsen's set-full, but requires each element
// on every node, and stops at its first finding.
#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::reports {
namespace {

class SetChecker {
 public:
  explicit SetChecker(const CallsOfType& calls)
      : calls_(calls), broadcast_(calls.type() == DataType::kBroadcast) {}

  CheckResult Run(std::vector<std::int64_t>* stable_latencies_ns) {
    for (const Exchange& call : calls_) {
      if (call.kind != ExchangeKind::kWrite) continue;
      const std::int64_t value =
          *IntegerMember(RequestOf(call), broadcast_ ? "message" : "element");
      elements_[value] = {&call, call.ok() ? &call : nullptr};
    }
    std::size_t final_reads = 0;
    for (const Exchange& call : calls_) {
      if (call.kind != ExchangeKind::kRead || !call.ok()) continue;
      Read(call);
      final_reads += call.phase == Phase::kFinal;
    }
    for (const auto& [value, element] : elements_) {
      if (element.known == nullptr || element.add->phase == Phase::kFinal)
        continue;
      if (element.missed && result_.holds())
        Lost(value, element, *element.missed);
      ++result_.coverage;
      if (element.add->phase != Phase::kLoad) continue;
      stable_latencies_ns->push_back(std::max<std::int64_t>(
          0, element.last_absent - element.known->return_ns));
    }
    absl::c_sort(*stable_latencies_ns);
    if (!result_.holds()) return std::move(result_);
    result_.summary = absl::StrCat(CountOf(result_.coverage, "value"), ", ",
                                   CountOf(final_reads, "final read"));
    if (final_reads == 0 || result_.coverage == 0) {
      NoteMissingFinalRead(calls_, "no final read followed an add", &result_);
    }
    return std::move(result_);
  }

 private:
  struct Element {
    const Exchange* add = nullptr;
    const Exchange* known = nullptr;      // the first answer that proves it
    const Exchange* last_read = nullptr;  // that has it
    const Exchange* missed = nullptr;     // a final read that lacks it
    std::int64_t last_absent = 0;         // when the last read without it began
  };

  void Read(const Exchange& read) {
    const Json reply = ResponseOf(read);
    for (const Json& item :
         Member(reply, broadcast_ ? "messages" : "value").items) {
      if (!result_.holds()) return;
      const auto found = elements_.find(IntegerOf(item).value_or(-1));
      if (found == elements_.end() ||
          found->second.add->call_seq > read.return_seq) {
        Proof(
            &calls_.history(),
            {.kind = "phantom", .title = "a read has a value that nobody sent"})
            .Show(read)
            .Say("No client had sent ", Excerpt(JsonText(item)), ".")
            .Breaks("a read has only values that clients sent", &result_);
        continue;
      }
      Element& element = found->second;
      element.last_read = &read;
      if (element.add->outcome == Outcome::kFail) {
        Proof(&calls_.history(),
              {.kind = "dirty-read",
               .title = "a read has a value that was refused"})
            .Show(*element.add)
            .Show(read)
            .Breaks("a request with a definite error has no effect", &result_);
      } else if (!element.known ||
                 read.return_seq < element.known->return_seq) {
        element.known = &read;
      }
    }
    for (auto& [value, element] : elements_) {
      if (element.last_read == &read) continue;
      // The length of the recovery phase must not change the latencies.
      if (read.phase != Phase::kRecovery) element.last_absent = read.call_ns;
      // A user's services may go on adding during the final reads.
      const Exchange& add = *element.add;
      const bool came_first =
          (add.ok() ? add.return_seq : add.call_seq) < read.call_seq;
      if (read.phase == Phase::kFinal && came_first) element.missed = &read;
    }
  }

  void Lost(std::int64_t value, const Element& element, const Exchange& read) {
    Proof proof(&calls_.history(),
                {.kind = "lost-ack",
                 .title = absl::StrCat(ServerName(calls_.history(), read),
                                       " ends without ", value)});
    proof.Show(*element.add);
    if (!element.add->ok()) proof.Show(*element.known);
    proof.Show(read).Say("That was a final read, and it lacks ", value, ".");
    proof.Breaks(
        "after the faults, every node has every value that was "
        "acknowledged or read",
        &result_);
  }

  const CallsOfType& calls_;
  const bool broadcast_;
  std::map<std::int64_t, Element> elements_;
  CheckResult result_{.name = "final sets", .id = "workload"};
};

}  // namespace

CheckResult CheckSet(const CallsOfType& calls,
                     std::vector<std::int64_t>* stable_latencies_ns) {
  return SetChecker(calls).Run(stable_latencies_ns);
}

}  // namespace wringer::reports
