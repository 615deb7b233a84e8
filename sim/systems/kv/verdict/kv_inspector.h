// What the judge can conclude from the logs and stores of our database.
#ifndef WR_SIM_SYSTEMS_KV_VERDICT_KV_INSPECTOR_H_
#define WR_SIM_SYSTEMS_KV_VERDICT_KV_INSPECTOR_H_

#include "sim/verdict/inspector.h"

namespace wringer::sim {

class KvInspector final : public Inspector {
 public:
  std::uint8_t MayViolateAfter(const Scenario& scenario,
                               const RunResult& result,
                               const LedgerEntry& entry) const override;
  void ChooseChecks(const Scenario& scenario, const RunResult& result,
                    std::uint8_t allowed,
                    reports::CheckOptions* options) const override;
  void AddChecks(const Scenario& scenario, const RunResult& result, bool strict,
                 Checks* checks) const override;
  void AddLostWrites(const RunResult& result, Checks* checks) const override;
  Checks CheckUnwaived(const RunResult& result, Nanos from,
                       const reports::CheckOptions& options,
                       Coverage* coverage) const override;
  void CompleteVerdict(const Scenario& scenario, const RunResult& result,
                       Verdict* verdict) const override;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_VERDICT_KV_INSPECTOR_H_
