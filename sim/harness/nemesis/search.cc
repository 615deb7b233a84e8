#include "sim/harness/nemesis/search.h"

#include <iterator>

#include "absl/algorithm/container.h"
#include "sim/harness/nemesis/dense_faults.h"
#include "sim/harness/nemesis/draw.h"
#include "sim/harness/nemesis/patterns.h"

namespace wringer::sim::swarm {
namespace {

constexpr char kAllPatterns[] = "patterns";
constexpr std::uint64_t kLastRestartProbe = 2;

// Under dense faults, four probes of etcd served no operation, and so showed no
// site of the write path. The last third of the load is left for the recovery.
FaultSpec RestartAllNodesFault(FaultKind kind, const Scenario& s) {
  FaultSpec fault;
  fault.id = "restart";
  fault.kind = kind;
  fault.trigger.at = s.run.length * 2 / 3;
  fault.nodes = {Target::Of(Role::kAll)};
  fault.duration = NanosRange{kMillisecond, kMillisecond};
  if (kind == FaultKind::kPowerLoss) fault.keep = 0;
  return fault;
}

bool IsCluster(const NemesisFacts& facts) {
  return facts.services.size() > 1 || facts.services[0].nodes.size() > 1;
}

std::vector<FaultSpec> DrawProbeRunFaults(const FaultSearchInput& input,
                                          FaultMix mix) {
  if (input.seed > kLastProbeOfFirstRound) return DrawDenseFaults(input, mix);
  if (input.seed > kLastRestartProbe) {
    return DrawBroadFaults(
        input, IsCluster(input.facts) ? FaultMix::kNarrow : FaultMix::kSingle);
  }
  return {RestartAllNodesFault(
      input.seed == 1 ? FaultKind::kCrash : FaultKind::kPowerLoss,
      input.scenario)};
}

}  // namespace

std::vector<std::string> SearchFeatures() {
  std::vector<std::string> names(std::begin(kMixNames.values),
                                 std::end(kMixNames.values));
  names.emplace_back(kAllPatterns);
  absl::c_move(PatternNames(), std::back_inserter(names));
  return names;
}

DefaultFaults KindsOfTimelines(const FaultSearchInput& input) {
  constexpr FaultMix kOfCluster[] = {FaultMix::kNarrow, FaultMix::kWide};
  constexpr FaultMix kOfOneServer[] = {FaultMix::kSingle,
                                       FaultMix::kSingleWide};
  const bool cluster = input.facts.services.empty() || IsCluster(input.facts);
  return KindsOfDenseFaults(input, cluster ? kOfCluster : kOfOneServer);
}

std::optional<std::vector<FaultSpec>> DrawTimeline(
    const FaultSearchInput& input, Slice feature) {
  if (input.facts.services.empty()) return std::vector<FaultSpec>();
  const bool cluster = IsCluster(input.facts);
  Draw draw(input.seed, SwarmGroup::kFeature);
  const bool patterns = draw.PercentChance(kPatternPercent) && cluster;
  const bool wide = draw.PercentChance(kWideMixPercent);
  const FaultMix mix = cluster
                           ? (wide ? FaultMix::kWide : FaultMix::kNarrow)
                           : (wide ? FaultMix::kSingleWide : FaultMix::kSingle);
  if (IsProbeSeed(input.seed)) return DrawProbeRunFaults(input, mix);
  if (feature.empty()) {
    if (patterns) return DrawPatterns(input);
    return DrawDenseFaults(input, mix);
  }
  for (std::size_t i = 0; i < std::size(kMixNames.values); ++i) {
    if (feature == kMixNames[FaultMix(i)])
      return DrawDenseFaults(input, FaultMix(i));
  }
  return DrawPatterns(input, feature == kAllPatterns ? "" : feature);
}

}  // namespace wringer::sim::swarm
