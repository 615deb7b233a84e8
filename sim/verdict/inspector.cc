#include "sim/verdict/inspector.h"

#include "sim/harness/system/system.h"

namespace wringer::sim {

void Inspector::ChooseChecks(const Scenario&, const RunResult& result,
                             std::uint8_t,
                             reports::CheckOptions* options) const {
  using enum reports::Check;
  options->checks = {kLinearizable, kLostAcks, kPhantoms, kSessions};
  if (result.history.size() == 0) options->checks.clear();
}

Inspector::Checks Inspector::CheckUnwaived(const RunResult& result, Nanos from,
                                           const reports::CheckOptions& options,
                                           Coverage* coverage) const {
  return reports::CheckHistory(HistoryBefore(from, result.history, coverage),
                               options);
}

const Inspector& InspectorOf(const Scenario& scenario) {
  static const Inspector kBlackBox;
  const Inspector* const own = SystemOf(scenario).inspector();
  return own != nullptr ? *own : kBlackBox;
}

}  // namespace wringer::sim
