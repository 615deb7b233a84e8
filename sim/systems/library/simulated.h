// A user's Simulation as a system under test.
#ifndef WR_SIM_SYSTEMS_LIBRARY_SIMULATED_H_
#define WR_SIM_SYSTEMS_LIBRARY_SIMULATED_H_

#include "sim/harness/black_box/black_box_system.h"
#include "sim/systems/library/wringer.h"

namespace wringer::sim {

class LibrarySystem final : public BlackBoxSystem {
 public:
  // `parts` must outlive the system.
  explicit LibrarySystem(const Simulation::Parts* parts);

  Slice name() const override { return parts_.name; }
  const settings::Table& table() const override { return table_; }
  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override;
  std::vector<CrossCheck> SystemChecks() const override;
  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override;
  absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const override;
  SystemDescription DescriptionOf(const Scenario&) const override {
    return {parts_.name, parts_.name};
  }

 private:
  const Simulation::Parts& parts_;
  settings::Table table_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_LIBRARY_SIMULATED_H_
