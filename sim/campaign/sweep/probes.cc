#include "sim/campaign/sweep/probes.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "sim/campaign/reached_sites.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/files.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {
namespace {

using swarm::Site;

// An entry of the cache has a run record in its first line. The rest is the
// scenario, with what a capsule says about the host.

// Empty if the runs of this scenario are not cached.
std::string CacheDirectoryOf(const Scenario& probe) {
  const HostSystem* const host = HostSystemOf(probe);
  const std::string root = host == nullptr ? "" : host->CacheDirectory();
  return root.empty() ? "" : root + "/probes";
}

std::string CacheEntryPath(const Scenario& probe) {
  return absl::StrCat(CacheDirectoryOf(probe), "/",
                      absl::Hex(Hash64(DumpScenario(probe)), absl::kZeroPad16));
}

// Without a cache, later commands are only slower.
void WriteCacheEntry(const Scenario& probe, const RunResult& result,
                     const std::vector<Site>& reached) {
  RunRecord record;
  record.build = BuildId();
  record.reached = reached;
  Scenario with_host = probe;
  HostSystemOf(probe)->RecordHostInfo(result, &with_host);
  CreateDirectories(CacheDirectoryOf(probe)).IgnoreError();
  WriteFile(CacheEntryPath(probe),
            absl::StrCat(EncodeRecord(record), "\n", DumpScenario(with_host)))
      .IgnoreError();
}

std::optional<std::vector<Site>> ReadCacheEntry(const Scenario& probe) {
  if (CacheDirectoryOf(probe).empty()) return std::nullopt;
  const absl::StatusOr<std::string> text = ReadFile(CacheEntryPath(probe));
  if (!text.ok()) return std::nullopt;
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(*text, absl::MaxSplits('\n', 1));
  absl::StatusOr<RunRecord> record = DecodeRecord(parts.first);
  if (!record.ok() || record->build != BuildId()) return std::nullopt;
  const ParseResult saved = ParseScenario(parts.second, "cache");
  if (!saved.ok() || !saved.scenario->host ||
      saved.scenario->system != probe.system ||
      !HostSystemOf(probe)->HostChanges(*saved.scenario).empty()) {
    return std::nullopt;
  }
  return std::move(record->reached);
}

// A probe has faults, so it may crash or hang its process like any other run.
std::vector<Site> RunInChild(const Scenario& probe) {
  std::vector<Site> reached;
  std::optional<std::uint64_t> job = 0;
  WorkerPool({.job_timeout_ns = probe.run.limits.wall},
             [&probe](std::uint64_t) {
               RunRequest run{.scenario = probe,
                              .seed = *probe.seed,
                              .replay_command = ""};
               CacheIfProbe(&run);
               return EncodeRecord(RunAndJudge(run));
             })
      .Run([&job] { return std::exchange(job, std::nullopt); },
           [&reached](const JobResult& result) {
             if (result.outcome != JobOutcome::kCompleted) return;
             reached =
                 DecodeRecord(result.output).value_or(RunRecord{}).reached;
           },
           [] { return true; });
  return reached;
}

}  // namespace

Probes::Probes(const Scenario* base, SwarmFlags flags)
    : base_(*base), flags_(std::move(flags)), has_probes_(HasProbes(*base)) {}

ParseResult Probes::Generate(std::uint64_t seed) {
  return GenerateRun(base_, seed,
                     {.beyond_tolerance = flags_.beyond_fault_tolerance,
                      .feature = flags_.feature,
                      .sites = &SitesUpTo(swarm::LastProbeFor(seed))});
}

void Probes::RecordReachedSites(std::uint64_t seed, const RunRecord& record) {
  if (swarm::IsProbeSeed(seed))
    sites_by_seed_.try_emplace(seed, record.reached);
}

void Probes::EnsureProbedUpTo(std::uint64_t last) {
  for (std::uint64_t seed = 1; has_probes_ && seed <= last; ++seed) {
    if (sites_by_seed_.contains(seed)) continue;
    const ParseResult probe = Generate(seed);
    std::vector<Site>& reached = sites_by_seed_[seed];
    if (!probe.ok()) continue;  // the run of this seed reports the error
    std::optional<std::vector<Site>> cached = ReadCacheEntry(*probe.scenario);
    reached = cached ? *std::move(cached) : RunInChild(*probe.scenario);
  }
}

const std::vector<Site>& Probes::SitesUpTo(std::uint64_t last) {
  if (const auto known = sites_up_to_seed_.find(last);
      known != sites_up_to_seed_.end())
    return known->second;
  EnsureProbedUpTo(last);
  swarm::SiteTable table;
  for (const auto& [seed, reached] : sites_by_seed_) {
    if (seed <= last) table.AddRun(reached);
  }
  return sites_up_to_seed_[last] = table.Merged();
}

void CacheIfProbe(RunRequest* run) {
  const Scenario& probe = run->scenario;
  if (!swarm::IsProbeSeed(run->seed) || CacheDirectoryOf(probe).empty()) return;
  run->on_sites = [&probe](const RunResult& result,
                           const std::vector<Site>& reached) {
    WriteCacheEntry(probe, result, reached);
  };
}

}  // namespace wringer::sim
