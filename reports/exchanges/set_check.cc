// The check of broadcast and g-set. It follows Jepsen's set-full, but demands
// each element of every node, and stops at its first finding.
#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"

namespace wringer::sim::maelstrom {
namespace {

class SetChecker {
 public:
  SetChecker(const Transcript& transcript, Slice field)
      : transcript_(transcript), field_(field) {}

  reports::CheckResult Run(std::vector<Nanos>* stable_latencies) {
    for (const Call& call : transcript_.calls) {
      if (call.op.kind != ScriptKind::kPut) continue;
      elements_[std::int64_t(call.op.id)] = {&call,
                                             IsOk(call) ? &call : nullptr};
    }
    std::size_t final_reads = 0;
    for (const Call& call : transcript_.calls) {
      if (call.op.kind != ScriptKind::kGet || !IsOk(call)) continue;
      Read(call);
      final_reads += call.final;
    }
    for (const auto& [value, element] : elements_) {
      if (element.known == nullptr || element.add->final) continue;
      if (element.missed && result_.holds())
        Lost(value, element, *element.missed);
      stable_latencies->push_back(
          std::max<Nanos>(0, element.last_absent - Answered(*element.known)));
    }
    absl::c_sort(*stable_latencies);
    result_.coverage = stable_latencies->size();
    if (!result_.holds()) return std::move(result_);
    result_.summary = absl::StrCat(Counted(result_.coverage, "value"), ", ",
                                   Counted(final_reads, "final read"));
    if (final_reads == 0 || result_.coverage == 0) {
      SetUntested("no final read followed an add", &result_);
    }
    return std::move(result_);
  }

 private:
  struct Element {
    const Call* add = nullptr;
    const Call* known = nullptr;      // the first answer that proves it
    const Call* last_read = nullptr;  // that has it
    const Call* missed = nullptr;     // a final read that lacks it
    Nanos last_absent = 0;            // when the last read without it began
  };

  Nanos Answered(const Call& call) const {
    return transcript_.events[*call.reply].at;
  }

  void Read(const Call& read) {
    const Json reply = ReplyOf(transcript_, read);
    for (const Json& item : Member(reply, field_).items) {
      if (!result_.holds()) return;
      const auto found = elements_.find(IntegerOf(item).value_or(-1));
      if (found == elements_.end() ||
          found->second.add->request > *read.reply) {
        Proof(&transcript_, {.kind = "phantom",
                             .title = "a read has a value that nobody sent"})
            .Show(read)
            .Say("No client had sent ", Excerpt(JsonText(item)), ".")
            .Breaks("a read has only values that clients sent", &result_);
        continue;
      }
      Element& element = found->second;
      element.last_read = &read;
      if (element.add->outcome == reports::Outcome::kFail) {
        Proof(&transcript_, {.kind = "dirty-read",
                             .title = "a read has a value that was refused"})
            .Show(*element.add)
            .Show(read)
            .Breaks("a request with a definite error has no effect", &result_);
      } else if (!element.known || *read.reply < *element.known->reply) {
        element.known = &read;
      }
    }
    for (auto& [value, element] : elements_) {
      if (element.last_read == &read) continue;
      element.last_absent = transcript_.events[read.request].at;
      if (read.final) element.missed = &read;
    }
  }

  void Lost(std::int64_t value, const Element& element, const Call& read) {
    Proof proof(&transcript_, {.kind = "lost-ack",
                               .title = absl::StrCat(NodeName(read.node),
                                                     " ends without ", value)});
    proof.Show(*element.add);
    if (!IsOk(*element.add)) proof.Show(*element.known);
    proof.Show(read).Say("That was a final read, and it lacks ", value, ".");
    proof.Breaks(
        "after the faults, every node has every value that was "
        "acknowledged or read",
        &result_);
  }

  const Transcript& transcript_;
  const Slice field_;
  std::map<std::int64_t, Element> elements_;
  reports::CheckResult result_{.name = "final sets", .id = "workload"};
};

}  // namespace

reports::CheckResult CheckSet(const Transcript& transcript, Slice field,
                              std::vector<Nanos>* stable_latencies) {
  return SetChecker(transcript, field).Run(stable_latencies);
}

}  // namespace wringer::sim::maelstrom
