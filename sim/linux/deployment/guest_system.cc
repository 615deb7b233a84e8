#include "sim/linux/deployment/guest_system.h"

#include "sim/linux/deployment/guest_deployment.h"
#include "sim/linux/deployment/host_record.h"
#include "sim/linux/image/cache.h"

namespace wringer::sim {
namespace {

struct CoverageState {
  guest::FunctionCoverage programs;
};

const guest::Audit& AuditOf(const RunResult& result) {
  return result.system_results.As<GuestRunResult>().audit;
}

}  // namespace

std::vector<std::pair<std::string, std::string>> GuestSystem::Remarks(
    const Scenario& scenario, const RunResult& result) const {
  auto remarks = BlackBoxSystem::Remarks(scenario, result);
  const auto& own = result.system_results.As<GuestRunResult>().remarks;
  remarks.insert(remarks.end(), own.begin(), own.end());
  return remarks;
}

NemesisFacts GuestSystem::NemesisFactsOf(const Scenario& scenario) const {
  NemesisFacts facts = BlackBoxSystem::NemesisFactsOf(scenario);
  facts.has_guests = true;
  return facts;
}

void GuestSystem::RecordSyscalls(RunOptions* options) const {
  options->system_options.As<GuestRunOptions>().audit = true;
}

SyscallComparison GuestSystem::CompareSyscalls(const RunResult& first,
                                               const RunResult& second) const {
  return CompareAudits(AuditOf(first), AuditOf(second));
}

void GuestSystem::EnableDebugging(DebugOptions debug,
                                  RunOptions* options) const {
  options->system_options.As<GuestRunOptions>().debug = std::move(debug);
}

void GuestSystem::MeasureCoverage(SystemData* memory,
                                  RunOptions* options) const {
  options->system_options.As<GuestRunOptions>().coverage =
      &memory->As<CoverageState>().programs;
}

std::vector<PackageCoverage> GuestSystem::TakeNewCoverage(
    SystemData* memory) const {
  std::vector<PackageCoverage> all;
  for (auto& [path, program] : memory->As<CoverageState>().programs) {
    for (auto& [name, package] : program.TakeNewlyReached()) {
      all.push_back({path, name, package.function_count,
                     std::move(package.reached_functions)});
    }
  }
  return all;
}

void GuestSystem::SaveNodesTo(const std::string& directory,
                              RunOptions* options) const {
  options->system_options.As<GuestRunOptions>().output_directory = directory;
}

std::string GuestSystem::CacheDirectory() const {
  return image::DefaultCacheDirectory();
}

void GuestSystem::RecordHostInfo(const RunResult& result,
                                 Scenario* capsule) const {
  capsule->host = HostSpecOf(AuditOf(result));
}

std::vector<std::string> GuestSystem::HostChanges(
    const Scenario& capsule) const {
  return capsule.host ? HostChangesSince(*capsule.host, HostViewOf(capsule))
                      : std::vector<std::string>();
}

}  // namespace wringer::sim
