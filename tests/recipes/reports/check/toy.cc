#include "tests/recipes/reports/check/toy.h"

namespace wringer::reports {

CheckResult CheckToy(const HistoryIndex& index) {
  CheckResult result;
  result.name = result.id = "toy";
  for (const KeyId key : index.keys()) {
    std::size_t writes = 0;
    for (const OpIndex op : index.OpsOnKey(key)) {
      ++result.coverage;
      if (!index.history().op(op).Writes() || ++writes < 2) continue;
      Finding finding;
      finding.kind = FindingKind::kLostUpdate;
      finding.key = key;
      finding.ops = {op};
      finding.explanation = {"Violated property: a key keeps its value."};
      result.Add(std::move(finding));
    }
  }
  return result;
}

}  // namespace wringer::reports
