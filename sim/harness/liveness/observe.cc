#include "sim/harness/liveness/observe.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "engine/base/counted.h"
#include "sim/harness/liveness/fair_world.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

using reports::Interval;

// A stream is served once most of the calls made in such a time have succeeded.
// A single response shows nothing: an overloaded node also gives some.
constexpr Nanos kSampleWindow = 250 * kMillisecond;
constexpr Nanos kStagePollInterval = 50 * kMillisecond;
// A disk error may be reported long after its fault, even to the next process.
// But a bad sector stops a node at every start.
constexpr int kMaxLateRestarts = 2;

// The waiver that covers most of an outage which no single period contains.
// `otherwise` stands for the periods without one.
std::optional<Waiver> MainWaiver(const std::vector<ServicePeriod>& periods,
                                 const Stream& stream, const Interval& time,
                                 std::optional<Waiver> otherwise) {
  std::map<std::optional<Waiver>, Nanos> lengths;
  for (const ServicePeriod& period : periods) {
    const Nanos both = std::min(period.time.to_ns, time.to_ns) -
                       std::max(period.time.from_ns, time.from_ns);
    const std::optional<Waiver> waiver = period.requirement.WaiverOf(stream);
    lengths[waiver ? waiver : otherwise] += std::max<Nanos>(both, 0);
  }
  return std::ranges::max_element(lengths, {},
                                  [](const auto& one) { return one.second; })
      ->first;
}

}  // namespace

Liveness::Liveness(Testbed* testbed, Deployment* deployment)
    : testbed_(*testbed),
      deployment_(*deployment),
      workload_(deployment->workload()),
      facts_(testbed->result.liveness),
      policy_(deployment->recovery_policy()),
      has_fair_world_(TraitsOf(testbed->scenario).white_box),
      periods_(testbed, deployment) {
  facts_.recovery_time = policy_.recovery_time;
  facts_.recovery_setting = policy_.recovery_setting;
}

void Liveness::Poll() {
  if (!clients_stopped_) periods_.Poll();
}

// ---- the stages in which the clients keep running ----

void Liveness::BeginStage() {
  Poll();
  stage_began_ = next_stage_poll_ = now();
  all_streams_served_ = false;
  // If nothing has happened lately, the last calls of the load count, too.
  facts_.served_since =
      clients_stopped_
          ? now()
          : std::clamp(periods_.stable_since(), now() - kSampleWindow, now());
}

void Liveness::RestartNodes() {
  if (!deployment_.RestartNodes()) return;
  periods_.NoteRestart();
  readiness_.clear();
  last_restart_ = now();
}

std::set<Stream> Liveness::UnservedStreams() const {
  const Nanos since = facts_.served_since;
  std::set<Stream> streams;
  for (const auto& [stream, calls] : workload_.Calls().ByStreamSince(since)) {
    bool served = calls.AllSucceeded();
    for (Nanos at = since; !served && at + kSampleWindow <= now();
         at += kSampleWindow) {
      served = calls.MostCallsAnswered({at, at + kSampleWindow});
    }
    if (!served) streams.insert(stream);
  }
  return streams;
}

CallsByStream Liveness::RequiredCalls(const ServicePeriod& period) const {
  CallsByStream calls = workload_.Calls().ByKindSince(period.time.from_ns);
  std::erase_if(calls, [&](const auto& one) {
    return period.requirement.WaiverOf(one.first).has_value();
  });
  return calls;
}

bool Liveness::CheckReadiness() {
  bool all = true;
  for (const NodeId node : deployment_.nodes().Replicas()) {
    std::string why = deployment_.WhyNotReady(node).value_or("");
    Readiness& state = readiness_[node];
    state.relapses += state.ready && !why.empty();
    state.ready = why.empty();
    if (state.ready) continue;
    unready_[node] = {node, std::move(why), now() - last_restart_};
    all = false;
  }
  return all;
}

Nanos Liveness::StageDeadline() const {
  const ServicePeriod& period = periods_.current();
  const Nanos time = period.requirement.recovery_time;
  const Nanos latest = std::max(stage_began_, periods_.stable_since()) +
                       kMaxRecoveryPeriods * time;
  return std::min(
      latest,
      std::max({stage_began_, period.time.from_ns, last_down_at_}) + time);
}

bool Liveness::IsDown() const {
  const Interval latest{now() - policy_.grace, now()};
  return absl::c_any_of(RequiredCalls(periods_.current()), [&](auto& one) {
    const reports::Tally pending = one.second.TallyPending(latest);
    return pending.all > 0 && pending.ok == 0;
  });
}

// Only a fault-free time can be compared with a fault-free run.
bool Liveness::IsMeasuringSuccessRate() const {
  return success_rate_.has_value() && periods_.current().fault_free;
}

bool Liveness::HasRecovered() {
  if (!success_rate_) return true;
  const ServicePeriod& period = periods_.current();
  const CallsByStream calls = RequiredCalls(period);
  if (calls.empty() && !period.requirement.waivers.empty()) return true;
  const Nanos watched = period.time.from_ns + period.requirement.recovery_time;
  const bool early =
      now() < watched && watched - stage_began_ <= policy_.max_observation_time;
  if (testbed_.has_short_ending()) {
    if (early) facts_.full_ending_until = watched;
    return true;
  }
  if (early) return false;
  if (!IsMeasuringSuccessRate() || period.requirement.waiver) return true;
  facts_.rate_measured =
      success_rate_->LooksRecovered(calls, {period.time.from_ns, now()});
  return facts_.rate_measured;
}

Nanos Liveness::GracePeriod(bool ready) const {
  const ServicePeriod& period = periods_.current();
  if (!healed_ || !period.fault_free) return 0;
  if (!ready) return policy_.max_grace;
  const CallsByStream calls = RequiredCalls(period);
  if (calls.empty()) return 0;
  const Interval judged{period.time.from_ns + period.requirement.recovery_time,
                        now()};
  // A rerun in a fair world does not depend on the number of outages.
  const bool conclusive = IsConclusive(calls, judged) &&
                          (has_fair_world_ || HasEnoughOutages(calls, judged));
  return IsDown() || !conclusive ? policy_.max_grace : policy_.grace;
}

bool Liveness::StageIsOver() {
  if (clients_stopped_) return true;
  const bool ready =
      !healed_ || CheckReadiness() ||
      (!testbed_.scenario.expect.nodes_recover && now() >= StageDeadline());
  if (workload_.Finished()) {
    return ready || now() >= StageDeadline() + policy_.max_grace;
  }
  if (now() < next_stage_poll_) return false;
  const Nanos since = facts_.served_since;
  all_streams_served_ =
      all_streams_served_ ||
      (now() >= since + kSampleWindow && UnservedStreams().empty() &&
       !workload_.Calls().SucceededSince(since).empty());
  // Long waits need no fine resolution, and each look reads the history.
  const bool late = now() >= StageDeadline();
  next_stage_poll_ = now() + (all_streams_served_ || late ? kSampleWindow
                                                          : kStagePollInterval);
  if (healed_ && deployment_.NeedsMoreLoad()) return false;
  if (all_streams_served_ && ready && HasRecovered()) return true;
  if (has_fair_world_ && (late || last_down_at_ > stage_began_) && IsDown()) {
    last_down_at_ = now();
  }
  if (!late || now() < StageDeadline() + GracePeriod(ready)) return false;
  stage_timeouts_.push_back(now());
  facts_.gave_up |= !all_streams_served_;
  return true;
}

void Liveness::RunUnderPermanentFaults() {
  if (!testbed_.driver->HealAllButPermanent(testbed_.scenario.run.length)) {
    return;
  }
  BeginStage();
  if (periods_.current().requirement.waiver) return;
  testbed_.loop.RunUntil(kNever, [this] { return StageIsOver(); });
  ServiceProber* const patient = workload_.service_prober();
  if (testbed_.loop.has_ended_early() || patient == nullptr) return;
  std::set<Stream> doubtful = UnservedStreams();
  std::erase_if(doubtful, [this](const Stream& stream) {
    return periods_.current().requirement.WaiverOf(stream).has_value();
  });
  if (doubtful.empty()) return;
  StopClients();
  patient->AwaitIdle();
  for (const Stream& stream : doubtful) {
    std::optional<UnservedRequest> unserved = patient->SendRequest(stream);
    if (!unserved) continue;
    periods_.Poll();  // more nodes may have failed meanwhile
    if (const auto waiver = periods_.current().requirement.WaiverOf(stream)) {
      unserved->waived = DetailedWaiver{*waiver};
    }
    unserved->under_faults = true;
    facts_.unserved_requests.push_back(*std::move(unserved));
    return;
  }
}

void Liveness::RunRecoveryStage() {
  const Nanos last_failures = deployment_.HealFaults();
  if (testbed_.loop.has_ended_early()) return;
  facts_.healed_at = last_restart_ = now();
  healed_ = true;
  RestartNodes();
  BeginStage();
  const auto first_fault =
      absl::c_find_if(periods_.all(), [](auto& p) { return p.after_fault; });
  if (first_fault != periods_.all().end() && !clients_stopped_) {
    success_rate_.emplace(workload_.Calls().ByKindSince(0),
                          first_fault->time.from_ns, testbed_.result.load_ended,
                          LoadCurve(&testbed_.scenario.workload),
                          policy_.compares_throughput);
  }
  RunLoop& loop = testbed_.loop;
  int late_restarts = 0;
  const auto restart_due = [&] {
    return late_restarts < kMaxLateRestarts && deployment_.AwaitsRestart();
  };
  const auto over = [&] { return restart_due() || StageIsOver(); };
  if (!loop.RunUntil(last_failures, over) && !loop.has_ended_early()) {
    RestartNodes();
    loop.RunUntil(kNever, over);
  }
  while (!loop.has_ended_early() && restart_due()) {
    ++late_restarts;
    RestartNodes();
    loop.RunUntil(kNever, over);
  }
  if (!loop.has_ended_early()) {
    NoteUnreadyNodes();
    if (workload_.service_prober() == nullptr) NoteUnservedStreams();
  }
}

void Liveness::NoteUnreadyNodes() {
  CheckReadiness();
  for (const NodeId node : deployment_.nodes().Replicas()) {
    const std::optional<std::string> why = deployment_.WhyNotReady(node);
    facts_.nodes_checked += why.has_value();
    const auto seen = unready_.find(node);
    if (!why || seen == unready_.end()) continue;
    seen->second.became_ready_late = why->empty();
    if (!seen->second.became_ready_late ||
        seen->second.waited > policy_.recovery_time) {
      UnreadyNode& unready = facts_.unready_nodes.emplace_back(seen->second);
      if (const std::size_t relapses = readiness_[node].relapses) {
        unready.became_ready_late = false;
        unready.why =
            absl::StrCat("was ready, but stopped ", Pluralize(relapses, "time"),
                         "; it ", unready.why);
      }
    }
  }
}

// Without a patient client, the workload's own calls decide.
void Liveness::NoteUnservedStreams() {
  const CallsView view = workload_.Calls();
  const Nanos since = facts_.served_since;
  std::vector<UnservedRequest> unserved;
  const CallsByStream streams = view.ByStreamSince(since);
  for (const auto& [stream, calls] : streams) {
    if (all_streams_served_ || calls.TallyPending({since, now() + 1}).ok > 0)
      continue;
    unserved.push_back({stream, now() - since, view.LastError(stream)});
  }
  // Clients that have given up show nothing about the servers.
  if (!unserved.empty() && workload_.Finished()) return;
  facts_.all_requests_probed = !streams.empty();
  facts_.unserved_requests = std::move(unserved);
}

void Liveness::StopClients() {
  if (std::exchange(clients_stopped_, true)) return;
  facts_.clients_stopped_at = now();
  workload_.Stop();
  FindOutages();
  if (success_rate_ && !testbed_.has_short_ending()) FindDegradedService();
}

// ---- outages ----

// A few responses at its end make an outage seem to end a little earlier.
bool Liveness::LastedToTheEnd(const Interval& time) const {
  return absl::c_any_of(stage_timeouts_, [&](Nanos at) {
    return at > time.from_ns && at <= time.to_ns + facts_.recovery_time / 4;
  });
}

std::vector<Suspicion> Liveness::OutagesOf(const Stream& stream,
                                           const StreamCalls& calls) {
  const std::vector<ServicePeriod>& periods = periods_.all();
  const Interval all{0, now()};
  std::vector<Suspicion> outages;
  for (const ServicePeriod& period : periods) {
    const Nanos allowed = period.requirement.recovery_time;
    const std::optional<Waiver> waiver = period.requirement.WaiverOf(stream);
    if (!waiver && calls.TallyPending(period.time).all > 0) {
      facts_.longest_required_service =
          std::max(facts_.longest_required_service,
                   period.time.length() - allowed + facts_.recovery_time);
    }
    for (const Interval& time : calls.Outages(period.time, allowed)) {
      outages.push_back(
          {.stream = stream,
           .time = time,
           .calls = calls.TallyPending(time),
           .recovery_time = allowed,
           .waiver = waiver,
           .lasted_to_end = LastedToTheEnd(time),
           .follows_fault = period.after_fault && period.fault_free &&
                            time.from_ns - period.time.from_ns < allowed / 4});
    }
  }
  if (outages.empty()) {
    // In a fair world no fault begins, so it can judge such an outage.
    const std::optional<Waiver> otherwise =
        has_fair_world_ ? std::nullopt : std::optional(Waiver::kFaultsGoOn);
    for (const Interval& time : calls.Outages(all, facts_.recovery_time)) {
      outages.push_back(
          {stream, time, calls.TallyPending(time), facts_.recovery_time,
           MainWaiver(periods, stream, time, otherwise), LastedToTheEnd(time)});
    }
  }
  for (Suspicion& outage : outages) {
    outage.last_response = calls.LastResponseBefore(outage.time.from_ns +
                                                    outage.recovery_time / 2);
  }
  return outages;
}

void Liveness::FindOutages() {
  if (now() < facts_.recovery_time) return;
  const auto add = [this](const Stream& stream, const StreamCalls& calls) {
    for (const Suspicion& outage : OutagesOf(stream, calls))
      facts_.outages.emplace_back(outage);
  };
  for (const auto& [stream, calls] : workload_.Calls().ByStreamSince(0))
    add(stream, calls);
  if (!facts_.outages.empty()) return;
  // Successful puts must not hide that every compare-and-set fails.
  for (const auto& [stream, calls] : workload_.Calls().ByKindSince(0)) {
    if (stream.request < RequestKind::kGet) add(stream, calls);
  }
}

void Liveness::FindDegradedService() {
  for (const ServicePeriod& period : periods_.all()) {
    const Nanos allowed = period.requirement.recovery_time;
    const Interval judged{period.time.from_ns + allowed, period.time.to_ns};
    const bool comparable = period.fault_free || has_fair_world_;
    if (!comparable || !period.after_fault || judged.length() <= 0) continue;
    const CallsByStream calls = RequiredCalls(period);
    const bool last = &period == &periods_.current();
    facts_.rate_measured |=
        last && period.fault_free && HasEnoughCalls(calls, judged);
    const auto overlaps = [&](const TestedOutage& outage) {
      const Interval& time = outage.suspicion().time;
      return time.from_ns < judged.to_ns && time.to_ns > judged.from_ns;
    };
    if (absl::c_any_of(facts_.outages, overlaps)) continue;
    for (Suspicion& suspect : success_rate_->SuspectedOutages(calls, judged)) {
      suspect.under_faults = !period.fault_free;
      if (suspect.under_faults &&
          !FailsTooOften(suspect.calls, /*faults_remain=*/true)) {
        continue;
      }
      suspect.recovery_time = allowed;
      suspect.lasted_to_end = LastedToTheEnd(judged);
      facts_.outages.emplace_back(suspect);
    }
  }
}

}  // namespace wringer::sim
