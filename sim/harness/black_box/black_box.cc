// The phases of the run. What faults do to its nodes is in black_box_nodes.cc.
#include "sim/harness/black_box/black_box.h"

#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/harness/run_parts.h"
#include "sim/harness/stream_calls.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

// How long the clients go on at least after the faults.
constexpr Nanos kLeastService = 250 * kMillisecond;
constexpr Nanos kServiceLookEvery = 50 * kMillisecond;

// The streams that clients have used since `since`, without a success.
std::set<Stream> Unserved(const CallsView& calls, Nanos since) {
  std::set<Stream> streams;
  for (const auto& [stream, unused] : calls.Since(since))
    streams.insert(stream);
  for (Stream stream : calls.SucceededSince(since)) {
    if (stream.request < Request::kGet) stream.request = Request::kPut;
    streams.erase(stream);
  }
  return streams;
}

}  // namespace

BlackBox::BlackBox(const Scenario* scenario, const RunOptions* options)
    : scenario_(*scenario),
      options_(*options),
      world_(WorldOptionsOf(*scenario, *options, &stacks_)),
      trace_(&world_),
      loop_(&world_, options),
      network_(&world_, NetworkOptionsOf(*scenario)),
      calls_(&world_, &result_.history),
      servers_(ReplicasOf(*scenario)) {
  for (std::uint32_t i = 1; i <= scenario->workload.clients; ++i) {
    clients_.push_back(NodeId(kClientNodeBase + i));
  }
}

absl::StatusOr<RunResult> BlackBox::Run() {
  WR_RETURN_IF_ERROR(SetUp());
  if (const absl::Status booted = Boot(); !booted.ok()) {
    Collect();
    return booted;
  }
  booting_ = false;
  if (!loop_.over()) Load();
  if (!loop_.over()) AwaitService();
  result_.liveness.clients_stopped = world_.scenario_now();
  if (!loop_.over()) ReadEverything();
  StopClients();
  if (!loop_.over()) AwaitEnd();
  Collect();
  return std::move(result_);
}

absl::Status BlackBox::SetUp() {
  result_.seed = options_.seed;
  Watch(options_, &world_);
  loop_.set_on_look([] {});
  if (options_.trace_sink) {
    trace_.Listen(options_.trace_filter, [this](TraceLine line) {
      line.in_preload = booting_ && line.at > 0;
      options_.trace_sink(line);
    });
  }
  std::vector<FaultSpec> plan = PlanFaults(scenario_, options_.seed);
  DiskEventHook on_disk_event;
  if (WantsDiskEvents(plan)) {
    on_disk_event = [this](FaultEvent event, NodeId node) {
      Trigger(event, node);
    };
  }
  for (const std::vector<NodeId>* nodes :
       {&servers_, &std::as_const(clients_)}) {
    for (const NodeId id : *nodes) {
      WR_ASSIGN_OR_RETURN(const DiskOptions disk,
                          DiskOptionsOf(scenario_, id, options_.seed));
      machines_[id] = std::make_unique<Machine>(
          MachineParts{&world_, &network_, trace_.ForNode(id), on_disk_event},
          id, disk);
      network_.SetTrace(id, trace_.ForNode(id));
      if (!IsClient(id)) SetClocks(scenario_.clocks, &machine(id).runtime());
    }
  }
  SetLinks(scenario_, this);
  const NodeAccess access{
      .describe = [this](NodeId id) { return Up(id) ? "up" : "down"; },
      .disk =
          [this](NodeId id) {
            return machines_.contains(id) ? &machine(id).disk() : nullptr;
          }};
  for (RunObserver* run_observer : options_.run_observers) {
    run_observer->Attach(&world_, access);
    world_.AddObserver(run_observer);
    network_.AddWatcher(run_observer);
  }
  driver_ = std::make_unique<FaultDriver>(
      this, std::move(plan),
      FaultDriverOptions{.inert = options_.inert,
                         .trace = trace_.ForNode(kNoNode)});
  calls_.set_on_write_acked([this](NodeId client) {
    driver_->OnEvent(FaultEvent::kWriteAcked, client);
  });
  return Prepare();
}

absl::Status BlackBox::Boot() {
  for (const NodeId node : servers_) Restart(node);
  AwaitReady();
  return absl::OkStatus();
}

void BlackBox::Trigger(FaultEvent event, NodeId node) {
  if (driver_ != nullptr) driver_->OnEvent(event, node);
}

LoadWork BlackBox::WorkSoFar() const {
  const WorkloadCounts counts = calls_.Counts();
  LoadWork work{.operations = counts.ok,
                .writes = counts.writes_ok,
                .messages = network_.stats().messages,
                .message_bytes = network_.stats().bytes};
  for (const NodeId node : servers_) {
    const DiskStats& disk = machine(node).disk().stats();
    work.syncs += disk.syncs;
    work.file_bytes_written += disk.bytes_written;
    work.device_bytes_written += disk.device_bytes_written;
    work.device_bytes_read += disk.device_bytes_read;
  }
  return work;
}

void BlackBox::Load() {
  const LoadWork before = WorkSoFar();
  result_.load_began = world_.now();
  world_.StartScenarioClock();
  result_.history.CountTimesFrom(result_.load_began);
  for (auto& [rule, by_name] : invariants_) {
    for (auto& [name, one] : by_name) {
      if (one.failure) one.failure->at -= result_.load_began;
    }
  }
  driver_->Start();
  loop_.StartLoad();
  for (const NodeId client : clients_) StartNode(&machine(client));
  loop_.RunTo(result_.load_began + scenario_.run.length);
  result_.load_ended = world_.scenario_now();
  result_.metrics.load = WorkSoFar();
  for (const auto amount :
       {&LoadWork::operations, &LoadWork::writes, &LoadWork::messages,
        &LoadWork::message_bytes, &LoadWork::syncs,
        &LoadWork::file_bytes_written, &LoadWork::device_bytes_written,
        &LoadWork::device_bytes_read}) {
    result_.metrics.load.*amount -= before.*amount;
  }
  for (const NodeId node : servers_) {
    result_.metrics.disk_bytes_used += machine(node).disk().used_bytes();
  }
}

void BlackBox::AwaitService() {
  LivenessFacts& facts = result_.liveness;
  facts.healed = world_.scenario_now();
  driver_->HealAll();
  for (const NodeId node : servers_) {
    if (!Up(node)) Restart(node);
  }
  const CallsView calls{result_.history, nullptr, scenario_.workload.clients};
  loop_.RunTo(world_.now() + kLeastService);
  loop_.RunUntil(
      result_.load_began + facts.healed + scenario_.run.settle,
      [&] {
        return ClientsFinished() || Unserved(calls, facts.healed).empty();
      },
      kServiceLookEvery);
  if (loop_.over()) return;
  const std::set<Stream> unserved = Unserved(calls, facts.healed);
  // Clients that have given up show nothing about the servers.
  if (!unserved.empty() && ClientsFinished()) return;
  facts.probed = !calls.Since(facts.healed).empty();
  for (const Stream& stream : unserved) {
    facts.unanswered.push_back({stream, scenario_.run.settle});
  }
}

void BlackBox::StopClients() {
  for (const NodeId client : clients_) {
    if (machine(client).up()) StopNode(&machine(client), Death::kProcess, {});
  }
}

void BlackBox::AwaitEnd() {
  loop_.RunFor(scenario_.run.settle, [this] { return EndHolds(false); });
  if (!loop_.over()) EndHolds(true);
}

void BlackBox::Collect() {
  result_.end = loop_.cut_short().value_or(RunEnd::kCompleted);
  CollectFaults(driver_->Audit(), &result_);
  CollectWorld(world_, &result_);
  result_.metrics.operations = calls_.Counts();
  result_.metrics.network = network_.stats();
  Report(&result_);
  driver_.reset();
  for (const auto& [id, one] : machines_) {
    if (Up(id)) StopNode(one.get(), Death::kProcess, {});
    const std::vector<std::string>& defects = one->runtime().defects();
    result_.defects.insert(result_.defects.end(), defects.begin(),
                           defects.end());
  }
  for (const auto& [rule, by_name] : invariants_) {
    for (const auto& [name, one] : by_name) result_.invariants.push_back(one);
  }
  const auto order = [](const Invariant& one) {
    return one.failure ? one.failure->at : reports::kNeverNs;
  };
  absl::c_stable_sort(result_.invariants, [&](const auto& a, const auto& b) {
    return order(a) < order(b);
  });
  result_.history.Seal();
}

void BlackBox::Check(Rule rule, Slice name, bool condition, NodeId node,
                     Slice detail) {
  StringMap<Invariant>& by_name = invariants_[rule];
  auto known = by_name.find(name);
  if (known == by_name.end()) {
    const std::string key(name);
    known = by_name.emplace(key, Invariant{rule, key}).first;
  }
  Invariant& invariant = known->second;
  if (condition) {
    ++invariant.held;
  } else if (rule != Rule::kSometimes && !invariant.failure) {
    invariant.failure = {world_.scenario_now(), node, std::string(detail)};
    if (node != kNoNode)
      Trace(node, "node.violation", absl::StrCat(name, ": ", detail));
  }
}

}  // namespace wringer::sim
