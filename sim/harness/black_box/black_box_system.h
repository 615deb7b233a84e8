// What all systems that run in a BlackBox have in common: they guarantee
// everything that their scenario's [expect] does not weaken, and take no
// operator commands.
#ifndef WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_
#define WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_

#include <vector>

#include "sim/harness/system/system.h"

namespace wringer::sim {

class BlackBoxSystem : public System {
 public:
  const settings::Table& table() const override;
  // A subclass that overrides it must call it too.
  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override;
  std::vector<CrossCheck> Checks() const override;
  SystemTraits TraitsOf(const Scenario&) const override { return {}; }
  const Recorders& recorders() const override;
  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override;
  Scenario DrawSwarm(const Scenario& base, std::uint64_t seed,
                     const SwarmChoice& choice) const override;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_
