#include "sim/explain/explainer.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// "n1, n2 crashed".
std::string PastText(const LedgerEntry& entry) {
  const FaultPhrases& words = InfoOf(entry.fault.kind).words;
  return FaultPhrase(*words.past != '\0' ? words.past : words.now,
                     words.past_many, entry.nodes.size(),
                     NodeNames(entry.nodes), entry.target);
}

// The faults that were active when the wait began, or for most of it.
std::vector<std::string> FaultsDuring(const Ledger& ledger,
                                      const reports::Interval& time) {
  std::vector<std::string> texts;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective ||
        entry.fault.kind == FaultKind::kHeal)
      continue;
    const Nanos end = entry.ended_at < 0 ? time.to_ns : entry.ended_at;
    const Nanos both =
        std::min(end, time.to_ns) - std::max(entry.fired_at, time.from_ns);
    const bool at_start =
        both >= 0 && entry.fired_at <= time.from_ns + time.length() / 10;
    if (!at_start && 2 * both <= time.length()) continue;
    std::string text = PastText(entry);
    if (!absl::c_linear_search(texts, text)) texts.push_back(std::move(text));
  }
  return texts;
}

// The error of more than half of the failed calls; empty if there is none.
std::string UsualError(const RunResult& result,
                       const std::vector<StreamCall>& calls,
                       const reports::Interval& time) {
  std::map<reports::NameId, std::size_t> counts;
  std::size_t failed = 0;
  for (const StreamCall& call : calls) {
    if (call.ok || call.time.from_ns >= time.to_ns ||
        call.time.to_ns < time.from_ns)
      continue;
    ++failed;
    ++counts[call.error];
  }
  for (const auto& [error, count] : counts) {
    if (2 * count > failed) return std::string(result.history.name(error));
  }
  return "";
}

}  // namespace

std::string FaultPhrase(const char* one, const char* many, std::size_t count,
                        Slice nodes, Slice target) {
  constexpr Slice kOwner = " of $0";
  std::string format = count > 1 && many != nullptr ? many : one;
  const std::size_t owner = format.find(ToStd(kOwner));
  if (count > 1 && many == nullptr && owner != std::string::npos) {
    format.erase(owner, kOwner.size());
    format += " on $0";
  }
  return absl::Substitute(format, nodes, target);
}

Reason Explainer::WhyUnserved(const Scenario&, const RunResult& result,
                              const Streams& streams,
                              const reports::ServedStream& stream,
                              const reports::Interval& time) const {
  std::vector<std::string> parts = FaultsDuring(result.ledger, time);
  const std::string error =
      UsualError(result, CallsOf(result, streams, stream), time);
  if (!error.empty() && error != "no response") {
    parts.push_back(absl::StrCat("calls failed with \"", error, "\""));
  }
  if (parts.empty()) return {kNoReason};
  return {absl::StrJoin(parts, "; "), /*known=*/true};
}

const Explainer& ExplainerOf(const Scenario& scenario) {
  static const Explainer kBlackBox;
  const Explainer* const own = SystemOf(scenario).explainer();
  return own != nullptr ? *own : kBlackBox;
}

}  // namespace wringer::sim
