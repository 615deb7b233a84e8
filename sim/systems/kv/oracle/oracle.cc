#include "sim/systems/kv/oracle/oracle.h"

#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

// Findings of the same rule whose texts begin with the same
// kSimilarPrefixLength characters count as one kind. Only a few of each kind
// are kept, so that a frequent kind leaves room for the others.
constexpr std::ptrdiff_t kMaxSimilarFindings = 8;
constexpr std::size_t kSimilarPrefixLength = 21;

bool AreSimilar(const OracleViolation& a, const OracleViolation& b) {
  const Slice left = Slice(a.text).substr(0, kSimilarPrefixLength);
  const Slice right = Slice(b.text).substr(0, kSimilarPrefixLength);
  return a.rule == b.rule && left == right;
}

}  // namespace

void FindingLog::AddAt(Nanos at, NodeId node, Slice rule, std::string text,
                       LogIndex entry, Subject subject) {
  ++total_;
  // The first finding of a rule is always kept, because the verdict needs it.
  const auto same_rule = [rule](const OracleViolation& f) {
    return f.rule == rule;
  };
  if (findings_.size() >= kMaxFindings && absl::c_any_of(findings_, same_rule))
    return;
  OracleViolation finding{.at = at,
                          .event = world_->events_run(),
                          .node = node,
                          .rule = std::string(rule),
                          .text = std::move(text),
                          .entry = entry,
                          .key = std::string(subject.key),
                          .transaction = subject.transaction};
  const auto alike = absl::c_count_if(findings_, [&](const OracleViolation& f) {
    return AreSimilar(f, finding);
  });
  if (alike < kMaxSimilarFindings) findings_.push_back(std::move(finding));
}

}  // namespace wringer::sim
