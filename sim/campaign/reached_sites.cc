#include "sim/campaign/reached_sites.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "reports/history/utf8.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

using swarm::Site;

// Keeps the record of a run small even if its program logs or names files after
// its data. An application with PostgreSQL has about 200 sites.
constexpr std::size_t kMaxSitesPerRun = 1000;
constexpr std::size_t kMinMessageBytes = 4;
// A shorter text may be only the prefix that many lines have.
constexpr std::size_t kMinDistinctiveBytes = 12;

std::vector<ServiceNodes> ServicesIn(const Scenario& scenario) {
  return SystemOf(scenario).ServicesOf(scenario);
}

const ServiceNodes* ServiceOf(NodeId node,
                              const std::vector<ServiceNodes>& services) {
  for (const ServiceNodes& service : services) {
    if (absl::c_linear_search(service.nodes, node)) return &service;
  }
  return nullptr;
}

// The longest part of the line that is the same each time.
Slice ConstantPart(const LogEntry& entry) {
  Slice longest;
  for (Slice part : absl::StrSplit(entry.pattern, '#')) {
    part = absl::StripAsciiWhitespace(part);
    if (part.size() > longest.size() &&
        absl::StrContains(entry.first_line, part))
      longest = part;
  }
  return longest;
}

bool IsDistinct(Slice text, const LogSummary& log) {
  const auto other_message = [text](const LogEntry& entry) {
    return absl::StrContains(entry.first_line, text) &&
           ConstantPart(entry) != text;
  };
  return text.size() >= kMinDistinctiveBytes ||
         (text.size() >= kMinMessageBytes &&
          absl::c_none_of(log.entries(), other_message));
}

}  // namespace

bool HasProbes(const Scenario& scenario) {
  return !scenario.faults.random && !ServicesIn(scenario).empty();
}

NamedCounts FaultsBySite(const Scenario& scenario, const Ledger& ledger) {
  using Kind = FaultTrigger::Kind;
  const std::vector<ServiceNodes> services = ServicesIn(scenario);
  std::map<std::string, std::uint64_t> faults;
  for (const LedgerEntry& entry : ledger.entries()) {
    const FaultTrigger& trigger = entry.fault.trigger;
    Site site{.pattern = trigger.text};
    if (trigger.kind == Kind::kCall) {
      site.call = trigger.text;
      site.pattern = trigger.file.empty() ? "*" : trigger.file;
    } else if (trigger.kind == Kind::kLog || trigger.kind == Kind::kFunction) {
      site.call = trigger.kind == Kind::kLog ? swarm::kLogCall : "function";
    } else {
      continue;
    }
    const NodeId node = swarm::WatchedNode(trigger);
    if (const ServiceNodes* const service = ServiceOf(node, services))
      site.service = service->name;
    faults[swarm::NameOf(site)] += entry.fired;
  }
  return {faults.begin(), faults.end()};
}

SiteCounter::SiteCounter(const Scenario& scenario, RunOptions* options)
    : services_(ServicesIn(scenario)), load_length_(scenario.run.length) {
  options->on_site = [this](NodeId node, Slice call, Slice file,
                            std::optional<Nanos> at) {
    CountCall(node, call, file, at);
  };
}

Site* SiteCounter::Find(NodeId node, Slice call, std::string text) {
  const ServiceNodes* const service = ServiceOf(node, services_);
  if (service == nullptr) return nullptr;
  std::tuple key(service->name, std::string(call), std::move(text));
  if (const auto known = sites_.find(key); known != sites_.end())
    return &known->second;
  const Site site{service->name, std::string(call), std::get<2>(key)};
  if (sites_.size() == kMaxSitesPerRun || !reports::IsUtf8(site.pattern))
    return nullptr;
  return &sites_.emplace(std::move(key), site).first->second;
}

void SiteCounter::CountCall(NodeId node, Slice call, Slice file,
                            std::optional<Nanos> at) {
  if (at >= load_length_) return;
  if (call == swarm::kLogCall) return log_.Add(node, at.value_or(-1), file);
  Site* const site =
      Find(node, call,
           IsSocket(file) ? std::string(file) : swarm::PathPatternOf(file));
  if (site != nullptr) ++(at ? site->visits : site->visits_before_load);
}

void SiteCounter::CountMessages() {
  for (const LogEntry& entry : log_.entries()) {
    const Slice text = ConstantPart(entry);
    if (entry.last_at < 0 || !IsDistinct(text, log_)) continue;
    if (Site* const site = Find(entry.node, swarm::kLogCall, std::string(text)))
      site->visits += entry.count;
  }
}

std::vector<Site> SiteCounter::Sites() && {
  CountMessages();
  std::vector<Site> sites;
  for (auto& [key, site] : sites_) {
    // A read can only fail, and then a first start may well give up.
    if (site.visits > 0 || !site.is_read()) sites.push_back(std::move(site));
  }
  return sites;
}

}  // namespace wringer::sim
