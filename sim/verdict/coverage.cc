#include "sim/verdict/coverage.h"

#include "absl/algorithm/container.h"

namespace wringer::sim {

using reports::History;
using reports::Outcome;
using reports::ReadLevel;

bool HasGuarantee(const reports::Operation& op) {
  if (op.outcome != Outcome::kOk) return false;
  return op.kind != reports::OpKind::kGet ||
         (op.read_delivered != ReadLevel::kLocal &&
          op.read_delivered != ReadLevel::kSession &&
          op.read_delivered != ReadLevel::kBounded);
}

Coverage CoverageOf(const History& history, bool judged) {
  Coverage coverage;
  coverage.responses =
      static_cast<std::uint64_t>(absl::c_count_if(history.ops(), HasGuarantee));
  if (judged) coverage.judged = coverage.responses;
  return coverage;
}

History HistoryBefore(std::int64_t ns, const History& history,
                      Coverage* coverage) {
  History rest = history;
  *coverage = CoverageOf(rest, /*judged=*/false);
  rest.TruncateAt(ns);
  coverage->judged = CoverageOf(rest, /*judged=*/true).judged;
  return rest;
}

}  // namespace wringer::sim
