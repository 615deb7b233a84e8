// What all systems that run in a BlackBox have in common: they guarantee
// everything that their scenario's [expect] does not weaken, and take no
// operator commands.
#ifndef WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_
#define WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_

#include <string>
#include <utility>
#include <vector>

#include "sim/harness/system/system.h"

namespace wringer::sim {

class BlackBoxSystem : public System {
 public:
  const settings::Table& table() const override;
  // A subclass that overrides it must call it too.
  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override;
  std::vector<CrossCheck> SystemChecks() const override;
  std::vector<Slice> FuzzableKeys() const override;
  bool IsEnvironmentSetting(Slice path) const override;
  // expect.tolerates_loss_of would then name other nodes.
  bool RemoveNode(NodeId, Scenario* scenario) const override {
    return !scenario->expect.tolerates_loss_of;
  }
  SystemTraits TraitsOf(const Scenario&) const override { return {}; }
  const RecorderFactory& recorders() const override;
  // One service with all nodes.
  std::vector<ServiceNodes> ServicesOf(const Scenario& scenario) const override;
  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override;
  std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario& scenario, const RunResult& result) const override;
  GeneratedScenario DrawSwarm(const FixedKeys& fixed, std::uint64_t seed,
                              const GenerationOptions& choice) const final;
  DefaultFaults DefaultFaultsOf(const FixedKeys& fixed,
                                const GenerationOptions& choice) const override;
  std::vector<std::string> features() const final;

 protected:
  // Draws the settings that only this system has. `faults_drawn` is false if
  // the user has written [faults.random].
  virtual void FinishSwarm(std::uint64_t /*seed*/, bool /*faults_drawn*/,
                           Scenario*) const {}
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_SYSTEM_H_
