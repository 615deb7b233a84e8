// What all systems with a GuestDeployment have in common.
#ifndef WR_SIM_LINUX_DEPLOYMENT_GUEST_SYSTEM_H_
#define WR_SIM_LINUX_DEPLOYMENT_GUEST_SYSTEM_H_

#include <string>
#include <utility>
#include <vector>

#include "sim/harness/black_box/black_box_system.h"
#include "sim/harness/system/host_system.h"
#include "sim/linux/host/node_files.h"

namespace wringer::sim {

class GuestSystem : public BlackBoxSystem, public HostSystem {
 public:
  std::vector<std::pair<std::string, std::string>> Remarks(
      const Scenario& scenario, const RunResult& result) const override;
  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override;

  void RecordSyscalls(RunOptions* options) const final;
  SyscallComparison CompareSyscalls(const RunResult& first,
                                    const RunResult& second) const final;
  void EnableDebugging(DebugOptions debug, RunOptions* options) const final;
  void MeasureCoverage(SystemData* memory, RunOptions* options) const final;
  std::vector<PackageCoverage> TakeNewCoverage(SystemData* memory) const final;
  void SaveNodesTo(const std::string& directory,
                   RunOptions* options) const final;
  std::string CacheDirectory() const final;
  void RecordHostInfo(const RunResult& result,
                      Scenario* capsule) const override;
  std::vector<std::string> HostChanges(const Scenario& capsule) const override;

 protected:
  // Where the guests of this scenario find the host's files.
  virtual guest::HostView HostViewOf(const Scenario&) const { return {}; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_GUEST_SYSTEM_H_
