#include "sim/harness/liveness/fair_world.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/world/fault/node_disk.h"

namespace wringer::sim {
namespace {

// A window then has 200 calls, so that rare kinds of request occur in it, too.
constexpr std::uint32_t kFairCallsPerSecond = 50;
constexpr Nanos kFairWindow = 4 * kSecond;
// The window grows up to this factor while a stream has too few calls to tell.
constexpr Nanos kMaxFairWindows = 4;
// Of the usual service time. A hard disk is then about as fast as an SSD.
constexpr std::uint32_t kFairTimePercent = 1;
constexpr Nanos kFairPollInterval = 100 * kMillisecond;
// How long a stream may be waived before a fault is healed. Restarted nodes
// boot within this time.
constexpr Nanos kWaitBeforeHealing = 1 * kSecond;
// A late disk error may halt a node once more after its restart.
constexpr int kMaxFairRestarts = 2;
// Ends a rerun in which the available nodes never stop changing.
constexpr Nanos kFairTimeLimit = 180 * kSecond;

// True if the fault stops a node or cuts a link, rather than degrading one.
bool StaysInFairWorld(const FaultSpec& fault) {
  const FaultKindInfo& kind = InfoOf(fault.kind);
  return kind.resulting_state != NodeState::kRunning ||
         kind.takes_effect_at_end || fault.kind == FaultKind::kPartition ||
         fault.link.hold;
}

class FairWorld {
 public:
  FairWorld(const std::set<Stream>* suspects, Testbed* testbed,
            Deployment* deployment)
      : suspects_(*suspects),
        testbed_(*testbed),
        driver_(*testbed->driver),
        deployment_(*deployment) {}

  FairRerun Watch() {
    const Nanos began = now();
    Begin();
    while (now() < began + kFairTimeLimit) {
      testbed_.loop.RunTo(testbed_.world.now() + kFairPollInterval);
      if (testbed_.loop.has_ended_early()) break;
      ReadRequirement();
      if (const std::optional<Waiver> waiver = WaiverOfSuspects()) {
        if (now() < stable_since_ + kWaitBeforeHealing || HealOne()) continue;
        return {.result = FairRerun::kWaived, .waiver = waiver};
      }
      if (std::optional<FairRerun> result = Judge()) return *result;
    }
    return {};
  }

 private:
  Nanos now() const { return testbed_.world.scenario_now(); }
  // A node that has halted counts too. It prolongs the recovery time.
  bool faults_remain() const {
    return !driver_.ActiveFaults().empty() ||
           required_.recovery_time >
               deployment_.recovery_policy().recovery_time;
  }

  void Begin() {
    driver_.Freeze();
    std::vector<std::string> mild;
    for (const ResolvedFault* fault : driver_.ActiveFaults()) {
      if (!StaysInFairWorld(fault->pinned)) mild.push_back(fault->pinned.id);
    }
    driver_.Withdraw(mild);
    deployment_.BeginFairWorld(kFairCallsPerSecond);
    RestartClock(deployment_.nodes().network().MakeFastAndReliable() -
                 testbed_.result.load_began);
    SpeedUpMachines();
  }

  // The recovery time counts from `time` at the earliest.
  void RestartClock(Nanos time) {
    stable_since_ = std::max({stable_since_, time, now()});
    windows_ = 1;
  }

  // Also waits for the work that was begun at the old speed.
  void SpeedUpMachines() {
    FaultTarget& nodes = deployment_.nodes();
    const Nanos origin = testbed_.result.load_began;
    for (const auto* servers : {&nodes.Replicas(), &nodes.ConfigNodes()}) {
      for (const NodeId node : *servers) {
        if (NodeRuntime* const runtime = nodes.Runtime(node)) {
          runtime->SetCpuFactor(kFairTimePercent);
          RestartClock(runtime->busy_until() - origin);
        }
        if (NodeDisk* const disk = nodes.Disk(node)) {
          disk->disk().SetSlowdown(kFairTimePercent);
          RestartClock(disk->disk().device().done_at() - origin);
        }
      }
    }
    for (const LedgerEntry& entry : driver_.UpdateLedger().entries()) {
      RestartClock(entry.ended_at + entry.effect.lingered_for);
    }
  }

  // The recovery time grows with the number of silent nodes, so it also shows
  // that a node has stopped or returned.
  void ReadRequirement() {
    const ServiceRequirement before = std::exchange(
        required_,
        deployment_.RequiredService({.now = now(), .changed = true}));
    if (required_.waivers != before.waivers ||
        required_.recovery_time != before.recovery_time) {
      RestartClock(now());
    }
  }

  std::optional<Waiver> WaiverOfSuspects() const {
    for (const Stream& stream : suspects_) {
      if (const auto waiver = required_.WaiverOf(stream)) return waiver;
    }
    return std::nullopt;
  }

  // Ends the last fault of the plan, or else restarts the nodes that have
  // halted. Returns false if nothing is left to heal.
  bool HealOne() {
    std::vector<const ResolvedFault*> faults = driver_.ActiveFaults();
    // These do their damage when they end.
    std::erase_if(faults, [](const ResolvedFault* fault) {
      return InfoOf(fault->pinned.kind).takes_effect_at_end;
    });
    if (!faults.empty()) {
      driver_.Withdraw({faults.back()->pinned.id});
    } else if (++restarts_ > kMaxFairRestarts || !deployment_.RestartNodes()) {
      return false;
    }
    SpeedUpMachines();
    return true;
  }

  // Unset while the window is not over, or has too few calls to tell.
  std::optional<FairRerun> Judge() {
    const Nanos from = stable_since_ + required_.recovery_time;
    const reports::Interval window{from, from + windows_ * kFairWindow};
    // The last calls may first try a dead node.
    const Nanos wait = faults_remain() ? required_.recovery_time : kSecond;
    if (now() < window.to_ns + wait) return std::nullopt;
    const bool last = windows_++ == kMaxFairWindows;
    std::set<Stream> unseen = suspects_;
    bool doubt = false;
    for (const auto& [stream, calls] :
         deployment_.workload().Calls().ByKindSince(from)) {
      if (required_.WaiverOf(stream)) continue;
      const reports::Interval ever{0, window.to_ns};
      reports::Tally tally = calls.TallyCompleted(window);
      tally.all +=
          calls.TallyPending(ever).all - calls.TallyCompleted(ever).all;
      const bool all_failed = tally.all > 0 && tally.ok == 0;
      if (FailsTooOften(tally, faults_remain()) || (all_failed && last)) {
        return FairRerun{FairRerun::kStuck, stream, window, tally};
      }
      doubt |= all_failed;
      if (tally.ok == 0) continue;
      unseen.erase(stream);
      unseen.erase(WithWritesMerged(stream));
    }
    if (!doubt && unseen.empty()) return FairRerun{FairRerun::kServed};
    return last ? std::optional(FairRerun{}) : std::nullopt;
  }

  const std::set<Stream>& suspects_;
  Testbed& testbed_;
  FaultDriver& driver_;
  Deployment& deployment_;
  ServiceRequirement required_;
  Nanos stable_since_ = 0;  // may lie in the future
  Nanos windows_ = 1;
  int restarts_ = 0;
};

}  // namespace

FairRerun RunFairWorldPhase(const std::set<Stream>& suspects, Testbed* testbed,
                            Deployment* deployment) {
  return FairWorld(&suspects, testbed, deployment).Watch();
}

bool FailsTooOften(const reports::Tally& calls, bool faults_remain) {
  constexpr std::uint64_t kAllowedFailures = 2;
  const std::uint64_t failed = calls.all - calls.ok;
  return failed > kAllowedFailures &&
         failed * (faults_remain ? 2 : 10) > calls.all;
}

}  // namespace wringer::sim
