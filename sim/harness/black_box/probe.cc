#include "sim/harness/black_box/probe.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "sim/harness/runner.h"

namespace wringer::sim {
namespace {

using swarm::Site;
// A call, a file, a phase and a message.
using SiteKey = std::tuple<std::string, std::string, Site::Phase, std::string>;

constexpr std::uint64_t kProbeSeed = 1;
// A longer load seldom shows further sites.
constexpr Nanos kMaxProbeLoad = 30 * kSecond;
constexpr std::size_t kMaxMessages = 6;
constexpr std::size_t kMinMessageBytes = 4;
// A shorter text may be only the prefix that many lines have.
constexpr std::size_t kDistinctBytes = 12;

// The longest part of the line that is the same each time.
Slice ConstantPart(const LogEntry& entry) {
  Slice longest;
  for (Slice part : absl::StrSplit(entry.pattern, '#')) {
    part = absl::StripAsciiWhitespace(part);
    if (part.size() > longest.size() && absl::StrContains(entry.text, part))
      longest = part;
  }
  return longest;
}

bool IsDistinct(Slice text, const RunResult& result) {
  const auto other_message = [text](const LogEntry& entry) {
    return absl::StrContains(entry.text, text) && ConstantPart(entry) != text;
  };
  return text.size() >= kDistinctBytes ||
         (text.size() >= kMinMessageBytes &&
          std::ranges::none_of(result.log.entries(), other_message));
}

void CountMessages(const RunResult& result, Nanos load,
                   std::map<SiteKey, std::uint64_t>* counts) {
  for (const LogEntry& entry : result.log.entries()) {
    const Nanos at = entry.first_at - result.load_began;
    const Slice text = ConstantPart(entry);
    // A message that does not recur is probably a late part of the start.
    if (at <= 0 || at >= load || entry.count < 2 || IsClient(entry.node) ||
        !IsDistinct(text, result)) {
      continue;
    }
    (*counts)[{"", "", Site::Phase::kLoad, std::string(text)}] += entry.count;
  }
}

std::map<SiteKey, std::uint64_t> CountSites(Scenario scenario) {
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
    ++counts[{std::string(call), swarm::PatternOf(file), phase, ""}];
  };
  Runner runner(&scenario, &options, &plan);
  // The runs of the sweep report the same error.
  if (runner.RunProbe().ok()) CountMessages(runner.result(), load, &counts);
  return counts;
}

}  // namespace

std::vector<Site> DiscoverSites(const std::vector<Scenario>& probes) {
  std::map<SiteKey, Site> found;
  std::map<SiteKey, std::size_t> seen_by;
  for (std::size_t i = 0; i < probes.size(); ++i) {
    for (const auto& [key, count] : CountSites(probes[i])) {
      const auto& [call, file, phase, message] = key;
      Site& site = found
                       .try_emplace(key, Site{.phase = phase,
                                              .call = call,
                                              .file = file,
                                              .count = count,
                                              .probe = i,
                                              .message = message})
                       .first->second;
      if (++seen_by[key] == probes.size()) site.probe.reset();
    }
  }
  std::vector<Site> all;
  for (const auto& [key, site] : found) all.push_back(site);
  std::vector<Site> sites;
  for (const Site& site : all) {
    // A read can only fail, and then a first start may well give up.
    if (site.is_read() && site.phase == Site::Phase::kFirstStart) continue;
    // Some programs sync all their files when they start. A fault at one that
    // never changes is like a fault at the next site.
    if (site.is_sync() && site.phase == Site::Phase::kRecovery &&
        !swarm::PersistsChanges(site, all)) {
      continue;
    }
    sites.push_back(site);
    sites.back().is_directory = swarm::IsDirectory(site.file, all);
  }
  std::ranges::stable_sort(sites, {}, [&](const Site& site) {
    const bool repeats =
        site.phase != Site::Phase::kLoad &&
        found.contains({site.call, site.file, Site::Phase::kLoad, ""});
    return std::tuple(repeats, site.count, site.phase);
  });
  std::size_t messages = 0;
  std::erase_if(sites, [&](const Site& site) {
    return !site.message.empty() && ++messages > kMaxMessages;
  });
  return sites;
}

}  // namespace wringer::sim
