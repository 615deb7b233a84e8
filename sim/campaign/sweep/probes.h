// What the probes of a scenario have reached (sim/harness/nemesis/sites.h), and
// the runs that are generated from it.
//
// A probe is the ordinary run of its seed, so a sweep judges it and learns its
// sites from the record. A probe that nobody has reported comes from a cache,
// or is made in a child process. All three ways give the same sites.
#ifndef WR_SIM_CAMPAIGN_SWEEP_PROBES_H_
#define WR_SIM_CAMPAIGN_SWEEP_PROBES_H_

#include <cstdint>
#include <map>
#include <vector>

#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/sweep/options.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {

class Probes {
 public:
  // `base` must outlive this object. It may be one without probes.
  Probes(const Scenario* base, SwarmFlags flags);

  // GenerateRun, with the sites that this seed targets.
  ParseResult Generate(std::uint64_t seed);

  // Call it with the record of any generated run. A probe that has crashed or
  // hung has reached nothing.
  void RecordReachedSites(std::uint64_t seed, const RunRecord& record);

  // Makes sure that the sites of the probes up to `last` are known.
  void EnsureProbedUpTo(std::uint64_t last);

 private:
  const std::vector<swarm::Site>& SitesUpTo(std::uint64_t last);

  const Scenario& base_;
  const SwarmFlags flags_;
  const bool has_probes_;
  std::map<std::uint64_t, std::vector<swarm::Site>> sites_by_seed_;  // by seed
  // By last seed.
  std::map<std::uint64_t, std::vector<swarm::Site>> sites_up_to_seed_;
};

// If `run` is a probe of programs, makes it write its sites to the user's
// cache. They are used while the build, the scenario and the files that the
// programs have read stay the same. What C++ code depends on is not known, so
// it has no cache.
void CacheIfProbe(RunRequest* run);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_PROBES_H_
