#include "sim/harness/assertions.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/harness/logs/log_summary.h"

namespace wringer::sim {

std::optional<Assertion> FindAssertion(Slice line) {
  constexpr Slice kMarker = "WRINGER ";
  const std::size_t at = line.find(kMarker);
  if (at == Slice::npos) return std::nullopt;
  line.remove_prefix(at + kMarker.size());
  const bool always = absl::ConsumePrefix(&line, "always ");
  if (!always && !absl::ConsumePrefix(&line, "sometimes ")) return std::nullopt;
  // Python writes "True", and C writes "1".
  const std::pair<Slice, Slice> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 1));
  const std::string truth = absl::AsciiStrToLower(words.first);
  const std::pair<Slice, Slice> texts =
      absl::StrSplit(words.second, absl::MaxSplits(": ", 1));
  // Any other word counts as false, so that a mistake cannot hide a failure.
  return Assertion{.rule = always ? Rule::kAlways : Rule::kSometimes,
                   .holds = truth == "true" || truth == "1",
                   .name = texts.first.empty() ? line : texts.first,
                   .detail = texts.second};
}

void Assertions::Check(const Assertion& assertion, NodeId node) {
  StringMap<Invariant>& by_name = invariants_[assertion.rule];
  // All exceptions have one name, so their messages tell them apart.
  const std::string message =
      assertion.rule == Rule::kNoException ? LogTemplate(assertion.detail) : "";
  const Slice key = message.empty() ? assertion.name : message;
  auto known = by_name.find(key);
  if (known == by_name.end()) {
    const Invariant added{assertion.rule, std::string(assertion.name)};
    known = by_name.emplace(key, added).first;
  }
  Invariant& invariant = known->second;
  invariant.times_held += assertion.holds;
  invariant.last_checked = world_.now();
  if (assertion.holds || assertion.rule == Rule::kSometimes ||
      invariant.failure) {
    return;
  }
  invariant.failure = {world_.now(), node, std::string(assertion.detail),
                       std::string(assertion.title)};
  if (node == kNoNode) return;
  env::Trace* const trace = trace_.ForNode(node);
  if (!trace->enabled(env::Component::kNode)) return;
  trace->Log(env::Component::kNode, "node.violation",
             absl::StrCat(assertion.name, ": ", assertion.detail));
}

std::vector<Invariant> Assertions::Results(Nanos load_began) const {
  std::vector<Invariant> all;
  for (const auto& [rule, by_name] : invariants_) {
    for (const auto& [name, invariant] : by_name) {
      Invariant& copy = all.emplace_back(invariant);
      copy.last_checked -= load_began;
      if (copy.failure) copy.failure->at -= load_began;
    }
  }
  const auto failed_at = [](const Invariant& one) {
    return one.failure ? one.failure->at : kNever;
  };
  absl::c_stable_sort(all, [&](const auto& a, const auto& b) {
    return failed_at(a) < failed_at(b);
  });
  return all;
}

}  // namespace wringer::sim
