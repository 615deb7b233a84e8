// Checks that each kind of fault still has an effect, and that the simulator
// notices when it has none. Faults that do nothing are the most common defect
// of simulators. So each kind is tried in a tiny cluster, once normally
// and once disabled.
#ifndef WR_SIM_SYSTEMS_KV_DOCTOR_SELF_TEST_H_
#define WR_SIM_SYSTEMS_KV_DOCTOR_SELF_TEST_H_

#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace wringer::sim {

struct FaultCheck {
  bool had_effect = false;  // the fault had an effect, according to the ledger
  std::string effect;       // "214 messages dropped", or why the check failed
  // When disabled, the ledger reports no effect.
  bool no_effect_when_disabled = false;
  bool ok() const { return had_effect && no_effect_when_disabled; }
};

// All kinds except kHeal, which only ends other faults.
std::vector<FaultKind> CheckedKinds();
// A small cluster that runs a few seconds with one fault of this kind, and with
// a second fault if the first needs it to have an effect.
Scenario ScenarioForCheck(FaultKind kind);
FaultCheck CheckFault(FaultKind kind);

// A small cluster that must fail because of a mutant: the WAL reports entries
// as durable before the sync, and then every node loses power.
Scenario CanaryScenario();

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DOCTOR_SELF_TEST_H_
