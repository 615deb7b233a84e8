#include "sim/harness/black_box/probe.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "sim/harness/runner.h"

namespace wringer::sim {
namespace {

using swarm::Site;
using SiteKey = std::tuple<std::string, std::string, Site::Phase>;

constexpr std::uint64_t kProbeSeed = 1;
// A longer load seldom shows further sites.
constexpr Nanos kMaxProbeLoad = 30 * kSecond;

std::map<SiteKey, std::uint64_t> CountCalls(Scenario scenario) {
  const Nanos load = std::min(scenario.run.length, kMaxProbeLoad);
  scenario.run.length = load + std::min(load / 2, scenario.run.settle);
  std::vector<FaultSpec> plan = {
      swarm::Fault("restart", FaultKind::kCrash, kMillisecond)};
  plan[0].trigger.at = load;
  plan[0].nodes = {Target::Of(Role::kAll)};
  std::map<SiteKey, std::uint64_t> counts;
  RunOptions options;
  options.seed = kProbeSeed;
  options.on_site = [&](Slice call, Slice file, std::optional<Nanos> at) {
    const Site::Phase phase = !at          ? Site::Phase::kFirstStart
                              : *at < load ? Site::Phase::kLoad
                                           : Site::Phase::kRecovery;
    ++counts[{std::string(call), swarm::PatternOf(file), phase}];
  };
  // The runs of the sweep report the same error.
  Runner(&scenario, &options, &plan).RunProbe().IgnoreError();
  return counts;
}

}  // namespace

std::vector<Site> DiscoverSites(const std::vector<Scenario>& probes) {
  std::map<SiteKey, Site> found;
  for (std::size_t i = 0; i < probes.size(); ++i) {
    for (const auto& [key, count] : CountCalls(probes[i])) {
      const auto& [call, file, phase] = key;
      found.try_emplace(key, Site{phase, call, file, count, i});
    }
  }
  std::vector<Site> sites;
  for (const auto& [key, site] : found) {
    if (site.phase == Site::Phase::kLoad ||
        !found.contains({site.call, site.file, Site::Phase::kLoad})) {
      sites.push_back(site);
    }
  }
  std::ranges::stable_sort(sites, {}, [](const Site& site) {
    return std::pair(site.count, site.phase);
  });
  return sites;
}

}  // namespace wringer::sim
