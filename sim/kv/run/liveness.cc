#include "sim/kv/run/liveness.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "sim/kv/design/design.h"
#include "sim/kv/run/background_work.h"
#include "sim/kv/run/settling.h"

namespace wringer::sim {
namespace {

using reports::Interval;

// A stream is served once most of the calls made in such a time have succeeded.
// A single answer shows nothing: an overloaded node also gives some.
constexpr Nanos kSample = 250 * kMillisecond;
constexpr Nanos kStageLookEvery = 50 * kMillisecond;
constexpr Nanos kWorkLookEvery = 100 * kMillisecond;
// A stage whose waivers keep changing ends after this many recovery times.
constexpr Nanos kMostRecoveries = 4;
// How long the backlog of an overload may take before the patient client asks.
constexpr int kMostDrainSeconds = 120;
// Without faults, an outage of this length shows that the load is too high.
constexpr Nanos kControlOutage = 2 * kSecond;

reports::GroupOf OwnersIn(std::vector<DatedShards> tables,
                          const reports::History& history) {
  return [tables = std::move(tables), &history](reports::KeyId key, Nanos at) {
    auto table = absl::c_partition_point(
        tables, [at](const DatedShards& one) { return one.since <= at; });
    if (table != tables.begin()) --table;
    return table->map->GroupOf(history.key_name(key));
  };
}

// Without a log there are no sessions, so a client cannot send a write again.
bool LosesWrites(const Scenario& scenario) {
  return scenario.network.quality.loss > 0 &&
         !DesignOf(scenario).facts().has_log;
}

// The waiver that covers most of an outage which no single period contains.
Waiver MainWaiver(const std::vector<Period>& periods, const Stream& stream,
                  const Interval& time) {
  std::map<Waiver, Nanos> lengths;
  for (const Period& period : periods) {
    const Nanos both = std::min(period.time.to_ns, time.to_ns) -
                       std::max(period.time.from_ns, time.from_ns);
    lengths[period.WaiverOf(stream).value_or(Waiver::kFaultsGoOn)] +=
        std::max<Nanos>(both, 0);
  }
  return std::ranges::max_element(lengths, {},
                                  [](const auto& one) { return one.second; })
      ->first;
}

}  // namespace

Liveness::Liveness(const Parts& parts, LivenessFacts* facts)
    : parts_(parts),
      facts_(facts),
      required_(parts.scenario, parts.cluster, parts.driver, parts.core) {
  facts_->recovery_time = RecoveryTimeOf(*parts.scenario, 0);
}

void Liveness::Look() {
  if (stopped_) return;
  required_.Look();
  if (now() < next_work_look_) return;
  next_work_look_ = now() + kWorkLookEvery;
  NoteWork();
}

void Liveness::NoteWork() {
  for (const BackgroundWork& work :
       PendingWork(*parts_.scenario, *parts_.cluster, *parts_.core)) {
    if (!absl::c_linear_search(facts_->work_seen, work.rule)) {
      facts_->work_seen.push_back(work.rule);
    }
  }
}

CallsView Liveness::Calls() const {
  const Cluster& cluster = *parts_.cluster;
  return {*parts_.history,
          cluster.sharded()
              ? OwnersIn(ShardMapsOf(cluster.Tables()), *parts_.history)
              : nullptr,
          parts_.scenario->workload.clients, LosesWrites(*parts_.scenario)};
}

// ---- the stages in which the clients go on ----

void Liveness::BeginStage() {
  if (!stopped_) required_.Look();
  stage_began_ = next_stage_look_ = now();
  // If nothing has happened lately, the last calls of the load count, too.
  since_ = stopped_
               ? now()
               : std::clamp(required_.calm_since(), now() - kSample, now());
}

std::set<Stream> Liveness::InDoubt() const {
  std::set<Stream> streams;
  for (const auto& [stream, calls] : Calls().Since(since_)) {
    bool served = calls.AllAnswered();
    for (Nanos at = since_; !served && at + kSample <= now(); at += kSample) {
      served = calls.Served({at, at + kSample});
    }
    if (!served) streams.insert(stream);
  }
  return streams;
}

bool Liveness::StageIsOver() {
  if (stopped_ || parts_.cluster->ClientsFinished()) return true;
  if (now() < next_stage_look_) return false;
  next_stage_look_ = now() + kStageLookEvery;
  if (now() >= since_ + kSample && InDoubt().empty() &&
      !Calls().SucceededSince(since_).empty()) {
    return true;
  }
  const Period& period = required_.periods().back();
  const Nanos time = period.recovery_time;
  const bool over =
      (!period.catching_up &&
       now() >= std::max(stage_began_, period.time.from_ns) + time) ||
      now() >= std::max(stage_began_, required_.calm_since()) +
                   kMostRecoveries * time;
  if (over) gave_up_.push_back(now());
  return over;
}

void Liveness::RunUnderPermanentFaults() {
  if (!parts_.driver->HealAllButPermanent(parts_.scenario->run.length)) return;
  BeginStage();
  parts_.loop->RunUntil(LoadCurve::kForever, [this] { return StageIsOver(); });
  if (parts_.loop->over()) return;
  const Period period = required_.periods().back();
  std::set<Stream> doubtful = InDoubt();
  std::erase_if(doubtful, [&](const Stream& stream) {
    return period.WaiverOf(stream).has_value();
  });
  if (doubtful.empty()) return;
  StopClients();
  for (int i = 0; i < kMostDrainSeconds; ++i) {
    const Backlog before = BacklogOf(*parts_.core, *parts_.cluster);
    parts_.loop->RunTo(parts_.cluster->now() + kSecond);
    if (!IsBusy(before, BacklogOf(*parts_.core, *parts_.cluster))) break;
  }
  for (const Stream& stream : doubtful) {
    auto unanswered = parts_.patient->Ask(parts_.cluster, stream);
    if (!unanswered) continue;
    // More nodes may have failed meanwhile.
    required_.Look();
    if (const auto waiver = required_.periods().back().WaiverOf(stream)) {
      unanswered->waived = Waived{*waiver};
    }
    unanswered->under_faults = true;
    facts_->unanswered.push_back(*std::move(unanswered));
    return;
  }
}

void Liveness::RunHealed(absl::FunctionRef<bool()> restart,
                         Nanos last_failures) {
  facts_->healed = now();
  const auto over = [this] { return StageIsOver(); };
  if (restart()) required_.NoteRestart();
  BeginStage();
  if (!parts_.loop->RunUntil(last_failures, over) && !parts_.loop->over()) {
    if (restart()) required_.NoteRestart();
    parts_.loop->RunUntil(LoadCurve::kForever, over);
  }
  StopClients();
}

void Liveness::StopClients() {
  if (std::exchange(stopped_, true)) return;
  facts_->clients_stopped = now();
  parts_.cluster->StopClients();
  NoteWork();
  FindOutages();
}

void Liveness::FindOutages() {
  const std::vector<Period>& periods = required_.periods();
  const Interval all{0, now()};
  for (const Period& period : periods) {
    // Some stream must be required; the writes of a group are the last to go.
    const bool required = absl::c_any_of(
        parts_.cluster->groups(), [&](const client::GroupNodes& group) {
          const bool sharded = parts_.cluster->sharded();
          return !period.WaiverOf({sharded ? group.group.value() : 0});
        });
    if (!required) continue;
    const Nanos extra = period.recovery_time - facts_->recovery_time;
    facts_->longest_required =
        std::max(facts_->longest_required, period.time.length() - extra);
  }
  if (all.length() < facts_->recovery_time) return;
  // A few answers at its end make an outage seem to end a little earlier.
  const auto lasted = [this](const Interval& time) {
    return absl::c_any_of(gave_up_, [&](Nanos at) {
      return at > time.from_ns && at <= time.to_ns + facts_->recovery_time / 4;
    });
  };
  for (const auto& [stream, calls] : Calls().Since(0)) {
    const std::size_t known = facts_->outages.size();
    for (const Period& period : periods) {
      for (const Interval& time :
           calls.Outages(period.time, period.recovery_time)) {
        facts_->outages.push_back({stream, time, calls.Pending(time),
                                   period.recovery_time,
                                   period.WaiverOf(stream), lasted(time)});
      }
    }
    if (facts_->outages.size() > known) continue;
    for (const Interval& time : calls.Outages(all, facts_->recovery_time)) {
      facts_->outages.push_back(
          {stream, time, calls.Pending(time), facts_->recovery_time,
           MainWaiver(periods, stream, time), lasted(time)});
    }
  }
}

// ---- after the clients have stopped ----

void Liveness::AwaitBackgroundWork() {
  const Scenario& scenario = *parts_.scenario;
  const Cluster& cluster = *parts_.cluster;
  const auto done = [&] {
    return absl::c_all_of(
        PendingWork(scenario, cluster, *parts_.core),
        [](const BackgroundWork& work) { return work.waiver.has_value(); });
  };
  NoteWork();
  for (int i = 0; i < kMostSettles; ++i) {
    const std::uint64_t work = WorkDone(cluster);
    const Backlog before = BacklogOf(*parts_.core, cluster);
    if (parts_.loop->RunFor(PatienceOf(scenario), done)) return;
    if (parts_.loop->over() ||
        (WorkDone(cluster) == work &&
         !MadeProgress(before, BacklogOf(*parts_.core, cluster)))) {
      return;
    }
  }
}

void Liveness::NoteUnfinishedWork() {
  NoteWork();
  facts_->unfinished =
      PendingWork(*parts_.scenario, *parts_.cluster, *parts_.core);
  facts_->locked_keys = LockedKeys(*parts_.cluster, *parts_.core);
}

std::optional<Waived> Liveness::WhyNoAnswer(const Stream& stream,
                                            bool silent_loss) const {
  const bool reads = stream.request >= Request::kGet;
  std::optional<Waived> other;
  for (const client::GroupNodes& group : parts_.cluster->all_groups()) {
    auto why = parts_.core->WhyNoAnswer(group.group, reads);
    if (!why) continue;
    if (stream.group == 0 || stream.group == group.group.value()) return why;
    other = Waived{Waiver::kNeedsOtherGroup, std::move(why->detail)};
    if (group.group == kClusterGroup) return other;
  }
  // Only a move or a transaction that cannot end ties two groups together.
  if (other && (!parts_.cluster->ShardsRest() ||
                HasLocks(*parts_.cluster, *parts_.core))) {
    return other;
  }
  if (silent_loss) return Waived{Waiver::kSilentLoss};
  return std::nullopt;
}

void Liveness::Probe(const std::vector<std::uint64_t>& unread,
                     bool silent_loss) {
  Cluster* const cluster = parts_.cluster;
  const CallsView calls = Calls();
  const std::set<Stream> shown = calls.SucceededSince(since_);
  std::set<Request> requests = calls.RequestsMade();
  requests.insert(Request::kPut);
  // An outage may have begun after the answers in `shown`.
  const bool doubt = !gave_up_.empty() || !unread.empty() ||
                     parts_.core->WhyNoRecovery().has_value();
  const auto note = [&](std::optional<Unanswered> unanswered) {
    if (!unanswered) return false;
    unanswered->waived = WhyNoAnswer(unanswered->stream, silent_loss);
    facts_->unanswered.push_back(*std::move(unanswered));
    return true;
  };
  bool all_answer = true;
  for (const client::GroupNodes& group : cluster->groups()) {
    const std::uint32_t number = cluster->sharded() ? group.group.value() : 0;
    bool dead = absl::c_any_of(requests, [&](Request request) {
      const Stream stream{number, request};
      return request != Request::kScan && (doubt || !shown.contains(stream)) &&
             note(parts_.patient->Ask(cluster, stream));
    });
    const auto key = absl::c_find_if(unread, [&](std::uint64_t one) {
      return cluster->table().FindUserKey(OpSource::KeyName(one)).group ==
             group.group;
    });
    if (!dead && key != unread.end()) {
      dead = note(parts_.patient->ReadAgain(cluster, number, *key));
    }
    all_answer &= !dead;
  }
  const Stream scans{0, Request::kScan};
  if (all_answer && requests.contains(Request::kScan) &&
      (doubt || !shown.contains(scans))) {
    note(parts_.patient->Ask(cluster, scans));
  }
  facts_->probed = !parts_.loop->over();
}

// ---- the control run ----

const Outage* OutageInDoubt(const RunResult& result) {
  const LivenessFacts& facts = result.liveness;
  const auto must = [](const auto& outage) { return !outage.waiver; };
  const auto failed = [](const Unanswered& one) { return !one.waived; };
  const auto outage = absl::c_find_if(facts.outages, must);
  const bool doubt =
      outage != facts.outages.end() &&
      absl::c_none_of(facts.unanswered, failed) &&
      (result.end == RunEnd::kCompleted || result.end == RunEnd::kStuck);
  return doubt ? &*outage : nullptr;
}

bool IsServedWithoutFaults(const Scenario& scenario, const RunOptions& options,
                           const RunResult& result,
                           absl::FunctionRef<absl::StatusOr<RunResult>(
                               const Scenario&, const RunOptions&)>
                               run_control) {
  Scenario control = scenario;
  control.faults = {};
  // Without restarts no node would be upgraded, and the old program refuses a
  // part of the load.
  Kv(control.cluster).upgrade = false;
  const std::size_t bursts =
      std::erase_if(control.workload.changes, [&](const LoadChange& change) {
        return EndOfBursts(change) <= scenario.run.length;
      });
  const auto fired = [](const LedgerEntry& entry) { return entry.fired; };
  if (bursts == 0 && absl::c_none_of(result.ledger.entries(), fired)) {
    return false;  // the control run would be this run
  }
  // Without a fault, the queues need more time to fill.
  control.run.length = result.liveness.clients_stopped + 2 * kControlOutage;
  RunOptions quiet;
  quiet.seed = options.seed;
  quiet.until = control.run.length;
  quiet.out_of_time = options.out_of_time;
  quiet.oracles = false;
  quiet.replay_line = options.replay_line;
  quiet.stacks = options.stacks;
  const absl::StatusOr<RunResult> run = run_control(control, quiet);
  if (!run.ok() || run->load_ended < control.run.length) return false;
  const CallsView calls{
      run->history,
      run->members.empty() ? nullptr : OwnersIn(run->shards, run->history),
      control.workload.clients, LosesWrites(control)};
  const std::vector<Outage>& outages = result.liveness.outages;
  for (const auto& [stream, its_calls] : calls.Since(0)) {
    const Request request = stream.request;
    const bool matters = absl::c_any_of(outages, [&](const Outage& outage) {
      return !outage.waiver && outage.stream.request == request;
    });
    const Nanos end = run->load_ended;
    if (matters && (!its_calls.Outages({0, end}, kControlOutage).empty() ||
                    its_calls.ManyFail({end / 2, end}))) {
      return false;
    }
  }
  return true;
}

}  // namespace wringer::sim
