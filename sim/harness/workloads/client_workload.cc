#include "sim/harness/workloads/client_workload.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/liveness/success_rate.h"
#include "sim/scenario/load_curve.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

constexpr Nanos kStartTimeout = 60 * kSecond;
// How long a fresh client may block beyond its timeout.
constexpr Nanos kHangLimit = 60 * kSecond;
// For a node that is not known to serve, and may be a follower that refuses.
constexpr RetryLimit kFewAttempts{3};
constexpr RetryLimit kManyAttempts{20};
// For NodeSample::is_single_call_probe.
constexpr RetryLimit kServingCountRetryLimit{10, 30 * kSecond};
// A quick sample only raises a suspicion. A long one is spread over 10 s, so
// that periodic stalls which a system always has are seen in the control run
// too.
constexpr int kQuickSampleCalls = 10;
constexpr int kLongSampleCalls = 100;
constexpr Nanos kLongSamplePause = 100 * kMillisecond;
// Most systems serve all final requests sooner, and need no further clients.
constexpr Nanos kSingleClientTime = 1 * kSecond;
// Enough for the next heartbeat of most systems, and for what it sets off.
constexpr Nanos kShortIdleTime = 1 * kSecond;

// The node that served the client's last request, which was sent to `asked`.
NodeId ServerOf(const Client& client, NodeId asked) {
  const NodeId server = client.LastServer();
  return server == kNoNode ? asked : server;
}

// `values` must outlive the result.
RequestList FinalReadsInto(StringMap<std::string>* values) {
  return [values](Client* client) { return client->FinalReads(values); };
}

// Adds the nodes that serve the requests of `list` to `servers`.
RequestList WithServerTracking(RequestList list, NodeId asked,
                               std::set<NodeId>* servers) {
  return [=](Client* client) {
    std::vector<FinalRequest> requests = list(client);
    for (FinalRequest& request : requests) {
      request.send = [=, send = std::move(request.send)] {
        const absl::Status status = send();
        if (status.ok()) servers->insert(ServerOf(*client, asked));
        return status;
      };
    }
    return requests;
  };
}

}  // namespace

ClientWorkload::ClientWorkload(Testbed* testbed, const CallRecorder* calls,
                               ClientProcesses* clients, WorkloadPlan plan)
    : testbed_(*testbed),
      call_recorder_(*calls),
      clients_(*clients),
      plan_(std::move(plan)),
      facts_(testbed->result.liveness),
      generator_(plan_.mix, testbed->scenario.workload.keys.count) {
  for (std::uint32_t i = 1; i <= testbed->scenario.workload.clients; ++i) {
    load_client_ids_.push_back(NodeId(kClientNodeBase + i));
  }
  if (plan_.open_loop_interval) {
    open_loop_.emplace(&testbed->world, &testbed->scenario, &generator_,
                       *plan_.open_loop_interval);
  }
}

CallsView ClientWorkload::Calls() const {
  return {call_recorder_.history(), nullptr,
          testbed_.scenario.workload.unpinned_clients()};
}

void ClientWorkload::Spawn(NodeId machine, std::vector<NodeId> servers,
                           NodeId id, std::function<void(Client*)> body) {
  const RandomStream random(testbed_.world.seed(), PurposeId("programs.client"),
                            id.value());
  clients_.Launch(
      {.machine = machine,
       .id = id,
       .servers = std::move(servers),
       .generator = &generator_,
       .random =
           &random_streams_.insert_or_assign(machine, random).first->second},
      std::move(body));
}

std::vector<NodeId> ClientWorkload::ServersFor(NodeId only) const {
  if (only != kNoNode) return {only};
  return clients_.ServersOf(clients_.FinalClientMachine());
}

auto ClientWorkload::RunFreshClients(const std::vector<NodeId>& servers,
                                     std::uint32_t count, const Task& task)
    -> std::optional<Failure> {
  if (has_ended_early()) return std::nullopt;
  const auto machine = [this](std::uint32_t i) {
    return NodeId(clients_.FinalClientMachine().value() + i);
  };
  // These stay valid for the fibers, which end before this function returns.
  std::optional<Failure> failure;
  std::vector<const RetryingClient*> running(count);
  std::uint32_t finished = 0;
  for (std::uint32_t i = 0; i < count; ++i) {
    Spawn(machine(i), servers,
          NodeId(load_client_ids_.back().value() + ++fresh_client_count_),
          [&, i](Client* worker) {
            RetryingClient visitor(testbed_.world.node(machine(i)), worker);
            running[i] = &visitor;
            if (auto its = task(&visitor)) failure = std::move(its);
            running[i] = nullptr;
            ++finished;
          });
  }
  const auto progress = [&] {
    std::uint64_t sum = call_recorder_.history().call_count();
    for (const RetryingClient* one : running)
      sum += one ? one->completed_requests() : 0;
    return sum;
  };
  const auto done = [&] { return finished == count || has_ended_early(); };
  const Nanos limit = kHangLimit + testbed_.scenario.workload.timeout;
  while (!done()) {
    const std::uint64_t before = progress();
    if (testbed_.loop.RunFor(limit, done) || progress() != before) continue;
    failure = Failure{{.stream = {.request = RequestKind::kGet},
                       .waited = limit,
                       .error = "the client is blocked"}};
    break;
  }
  for (std::uint32_t i = 0; i < count; ++i) clients_.StopClient(machine(i));
  return has_ended_early() ? std::nullopt : failure;
}

auto ClientWorkload::RunFreshClient(NodeId only, const Task& task)
    -> std::optional<Failure> {
  std::optional<Failure> failure = RunFreshClients(ServersFor(only), 1, task);
  if (failure) failure->request.node = only;
  return failure;
}

// Concurrent requests may conflict, so only the failure of a client that is
// alone counts.
auto ClientWorkload::MakeRequests(const std::vector<NodeId>& servers,
                                  RetryLimit limit, const RequestList& list)
    -> std::optional<Failure> {
  SharedRequestQueue backlog;
  const auto work = [&](std::uint32_t count, RetryLimit its_limit, Nanos time) {
    backlog.next_unclaimed = 0;
    return RunFreshClients(servers, count, [&](RetryingClient* client) {
      return client->ProcessRequests(list, its_limit, time, &backlog);
    });
  };
  const auto finished = [&] {
    return !absl::c_linear_search(backlog.done, false);
  };
  std::optional<Failure> failure =
      work(1, limit, plan_.max_final_clients > 1 ? kSingleClientTime : kNever);
  if (failure || finished()) return failure;
  work(plan_.max_final_clients, kFewAttempts, kNever);
  return finished() ? std::nullopt : work(1, limit, kNever);
}

std::vector<NodeId> ClientWorkload::PinnedNodes() const {
  std::vector<NodeId> nodes = clients_.ServersOf(load_client_ids_.front());
  if (nodes.size() == 1 || !clients_.CanPinClients()) nodes.clear();
  return nodes;
}

// A client that may use any node may have to wait for each silent one first.
RetryLimit ClientWorkload::RequiredRetryLimit(bool any_node) const {
  if (!plan_.retry_time) return kManyAttempts;
  const Scenario& scenario = testbed_.scenario;
  const Nanos search =
      any_node ? scenario.cluster.nodes * scenario.workload.timeout : 0;
  return {std::numeric_limits<int>::max(), *plan_.retry_time + search};
}

// ---- before the load ----

absl::Status ClientWorkload::AwaitFirstRequest(
    absl::FunctionRef<bool()> give_up) {
  if (load_client_ids_.empty()) return absl::OkStatus();
  const NodeId client = clients_.FinalClientMachine();
  absl::Status last = absl::UnknownError("no response");
  Spawn(client, clients_.ServersOf(client), client, [&](Client* first) {
    RetryingClient visitor(testbed_.world.node(client), first);
    while (!(last = visitor.Prepare(plan_.pings.back())).ok()) {
    }
  });
  testbed_.loop.RunFor(kStartTimeout, [&] {
    return last.ok() || has_ended_early() || give_up();
  });
  clients_.StopClient(client);
  if (!last.ok()) return last;
  for (const NodeId node : PinnedNodes()) {
    RunFreshClient(node, [&](RetryingClient* visitor) {
      for (const RequestKind request : plan_.pings) {
        if (visitor->Ping(request, kFewAttempts)) continue;
        served_at_start_[request].insert(node);
        if (request == RequestKind::kGet &&
            ServerOf(visitor->client(), node) == node)
          read_servers_at_start_.insert(node);
      }
      return std::nullopt;
    });
  }
  // After a fault, the nodes may have served one after the other, as leaders.
  if (testbed_.driver->change_count() > 0) read_servers_at_start_.clear();
  fresh_client_count_ = 0;  // these have recorded nothing
  return absl::OkStatus();
}

// ---- the load ----

// The load curve applies only to the load, so that the recovery is always
// measured at the usual pace.
void ClientWorkload::WaitThinkTime(NodeId client, std::uint32_t slowdown) {
  const WorkloadSpec& workload = testbed_.scenario.workload;
  RandomStream& random = random_streams_.at(client);
  Nanos pause = random.Between(workload.pace.think_time.low,
                               workload.pace.think_time.high);
  // Slow clients with a fixed pause would all call at the same moment.
  if (slowdown > 1) pause = random.Between(0, 2 * pause * slowdown);
  const Nanos now = testbed_.world.scenario_now();
  const Nanos end = testbed_.scenario.run.length;
  if (now < end) {
    pause = std::min(LoadCurve(&workload, end).ScalePause(now, pause),
                     end - now + pause);
  }
  testbed_.world.node(client)->Sleep(pause);
}

// Other clients leave a troubled node and stay away, so they would miss its
// wrong responses. The pinned clients of a node share the pace of one client.
void ClientWorkload::StartLoadClient(NodeId client) {
  const WorkloadSpec& workload = testbed_.scenario.workload;
  const std::uint32_t roaming = workload.unpinned_clients();
  std::vector<NodeId> servers = clients_.ServersOf(client);
  std::uint32_t slowdown = 1;
  if (client.value() - kClientNodeBase > roaming) {
    slowdown = std::max<std::uint32_t>(
        1, (workload.clients - roaming) / std::uint32_t(servers.size()));
    servers.resize(1);
  }
  ++running_load_clients_;
  Spawn(client, std::move(servers), client, [=, this](Client* worker) {
    if (open_loop_) {
      while (const auto op = open_loop_->AwaitOperation(client))
        worker->Execute(*op);
    }
    while (!stopped_ && !clients_.Aborted()) {
      WaitThinkTime(client, slowdown);
      worker->Execute(generator_.Next(&random_streams_.at(client)));
    }
    if (!clients_.Aborted()) worker->Finish();
    --running_load_clients_;
  });
}

void ClientWorkload::Start() {
  if (stopped_) return;
  for (const NodeId client : load_client_ids_) StartLoadClient(client);
  if (open_loop_) open_loop_->Start();
}

void ClientWorkload::Stop() {
  stopped_ = true;
  if (open_loop_) open_loop_->Stop();
}

bool ClientWorkload::Finished() const {
  return load_client_ids_.empty() || clients_.Aborted() ||
         (open_loop_ && !open_loop_->running());
}

void ClientWorkload::ShutDown() {
  Stop();
  for (const NodeId client : load_client_ids_) clients_.StopClient(client);
}

// ---- after the load ----

// Later calls say little, because a bug may slow down or stop all of them.
auto ClientWorkload::SuccessesBeforeFaults(RequestKind request) const
    -> std::vector<Success> {
  const Nanos until = testbed_.FirstFaultTime();
  const reports::History& history = call_recorder_.history();
  std::vector<Success> successes;
  const auto add = [&](const auto& call) {
    if (call.outcome != reports::Outcome::kOk || call.return_ns > until) return;
    const NodeId node =
        call.client > testbed_.scenario.workload.unpinned_clients()
            ? clients_.ServersOf(NodeId(kClientNodeBase + call.client)).front()
            : ParseNodeName(history.name(call.node));
    successes.push_back({node, call.return_ns - call.call_ns});
  };
  const bool reads = request == RequestKind::kGet;
  for (const reports::Operation& op : history.ops()) {
    if (op.kind == (reads ? reports::OpKind::kGet : reports::OpKind::kPut))
      add(op);
  }
  if (!history.ops().empty()) return successes;
  for (const reports::Exchange& call : history.exchanges()) {
    if (call.ReadsOnly() == reads) add(call);
  }
  return successes;
}

// A node that warms up slowly has failed the first visit. Nodes count only if
// they took turns, because one may also have replaced another.
void ClientWorkload::AddNodesThatServedLater() {
  constexpr int kRounds = 3;
  if (PinnedNodes().empty()) return;
  for (const RequestKind request : plan_.pings) {
    std::vector<NodeId> responders;
    for (const Success& call : SuccessesBeforeFaults(request)) {
      if (call.node != kNoNode) responders.push_back(call.node);
    }
    const std::set<NodeId> all(responders.begin(), responders.end());
    if (all.size() <= served_at_start_[request].size()) continue;
    std::set<NodeId> seen;
    int rounds = 0;
    for (const NodeId node : responders) {
      seen.insert(node);
      if (seen != all) continue;
      seen.clear();
      ++rounds;
    }
    if (rounds >= kRounds) served_at_start_[request] = all;
  }
}

auto ClientWorkload::ProbeNode(NodeId node, RetryingClient* visitor,
                               std::map<RequestKind, UnreadyNode>* first_lost)
    -> std::optional<Failure> {
  const bool must_serve = node_requirement_ == NodeRequirement::kServe;
  for (const RequestKind request : plan_.pings) {
    if (must_serve) served_at_start_[request].insert(node);
    const bool served = served_at_start_[request].contains(node);
    const RetryLimit limit = must_serve ? RequiredRetryLimit(/*any_node=*/false)
                             : served   ? kManyAttempts
                                        : kFewAttempts;
    const auto failure = visitor->Ping(request, limit);
    if (!failure) {
      serving_after_faults_[request].insert(node);
      if (request == RequestKind::kGet &&
          ServerOf(visitor->client(), node) == node)
        read_servers_after_faults_.insert(node);
      if (request != RequestKind::kPut) continue;
      const auto refused = visitor->WriteMarkerKeys(node, limit);
      // The node may have lost its role meanwhile.
      if (refused && !visitor->Ping(request, kFewAttempts)) return refused;
    } else if (must_serve) {
      return failure;
    } else if (served) {
      const std::string why = absl::StrCat(
          "served ", request == RequestKind::kGet ? "reads" : "writes",
          " before the faults, but now fails them (", failure->request.error,
          "), and fewer nodes serve them than before");
      first_lost->emplace(request, UnreadyNode{node, why});
    }
  }
  return std::nullopt;
}

void ClientWorkload::ProbeNodes() {
  AddNodesThatServedLater();
  std::map<RequestKind, UnreadyNode> first_lost;
  for (const NodeId node : PinnedNodes()) {
    const auto failure = RunFreshClient(node, [&](RetryingClient* visitor) {
      return ProbeNode(node, visitor, &first_lost);
    });
    if (!failure) continue;
    if (!failure->request.key.empty()) {
      NoteRefusal(failure->request);
      continue;
    }
    facts_.unserved_requests.push_back(failure->request);
    if (node_requirement_ == NodeRequirement::kServe)
      break;  // each failure takes long
  }
  for (auto& [request, lost] : first_lost) {
    if (has_ended_early() || !facts_.unready_nodes.empty()) return;
    if (serving_after_faults_[request].size() >=
        served_at_start_[request].size())
      continue;
    lost.waited = testbed_.world.scenario_now() - facts_.healed_at;
    facts_.unready_nodes.push_back(std::move(lost));
  }
  if (!has_ended_early() && facts_.unready_nodes.empty()) NoteNewRedirections();
  if (AllServed() && facts_.suspect_nodes.empty() && HasNodeThatNeverServed())
    CountServingNodes();
}

// Such a node may be a standby, or a fault may have broken it before it was
// ready. Only the control run can tell.
bool ClientWorkload::HasNodeThatNeverServed() const {
  if (!testbed_.scenario.expect.nodes_recover || testbed_.has_short_ending() ||
      testbed_.driver->change_count() == 0 || has_ended_early())
    return false;
  return absl::c_any_of(PinnedNodes(), [this](NodeId node) {
    const auto has_node = [node](const auto& one) {
      return one.second.contains(node);
    };
    return absl::c_none_of(served_at_start_, has_node) &&
           absl::c_none_of(serving_after_faults_, has_node);
  });
}

// If only a leader serves, the final reads show whether there is one.
void ClientWorkload::NoteNewRedirections() {
  if (read_servers_at_start_.size() <=
      std::max<std::size_t>(1, read_servers_after_faults_.size()))
    return;
  for (const NodeId node : read_servers_at_start_) {
    if (read_servers_after_faults_.contains(node) ||
        !serving_after_faults_[RequestKind::kGet].contains(node))
      continue;
    facts_.unready_nodes.push_back(
        {node,
         "served reads before the faults, but now redirects them, and fewer "
         "nodes serve them than before",
         testbed_.world.scenario_now() - facts_.healed_at});
  }
}

void ClientWorkload::CountServingNodes() {
  // After a script, nothing has waited for an election yet.
  const auto down = RunFreshClient(kNoNode, [this](RetryingClient* visitor) {
    return visitor->Ping(plan_.pings.back(),
                         RequiredRetryLimit(/*any_node=*/true));
  });
  if (down) return facts_.unserved_requests.push_back(down->request);
  std::vector<NodeSample> samples;
  for (const NodeId node : PinnedNodes()) {
    for (const RequestKind request : plan_.pings) {
      samples.push_back(Resample(
          {.node = node, .request = request, .is_single_call_probe = true}));
      if (samples.back().calls.ok > 0)
        serving_after_faults_[request].insert(node);
    }
  }
  // If more than a leader serves, the others may only be slow to join.
  const Nanos deadline = facts_.healed_at + facts_.recovery_time;
  bool all = true;
  for (NodeSample& sample : samples) {
    std::set<NodeId>& serving = serving_after_faults_[sample.request];
    while (sample.calls.ok == 0 && serving.size() > 1 && !has_ended_early()) {
      sample = Resample(sample);
      if (sample.calls.ok > 0) serving.insert(sample.node);
      if (sample.at >= deadline) break;
    }
    if (serving.size() > 1) served_at_start_[sample.request] = serving;
    all &= sample.calls.ok > 0;
  }
  if (!all && !has_ended_early()) facts_.suspect_nodes = std::move(samples);
}

Nanos ClientWorkload::LowestLatency(RequestKind request) const {
  Nanos fastest = kNever;
  for (const Success& call : SuccessesBeforeFaults(request)) {
    fastest = std::min(fastest, call.latency);
  }
  return fastest == kNever ? 0 : fastest;
}

NodeSample ClientWorkload::Resample(const NodeSample& sample) {
  ShutDown();
  NodeSample result{sample.node, sample.request, sample.key};
  result.is_single_call_probe = sample.is_single_call_probe;
  RunFreshClient(sample.node, [&](RetryingClient* visitor) {
    if (sample.is_single_call_probe) {
      result.calls = {
          .ok = !visitor->Ping(sample.request, kServingCountRetryLimit),
          .all = 1};
    } else {
      if (sample.node == kNoNode && plan_.retry_time)  // to find the leader
        visitor->Ping(sample.request, RequiredRetryLimit(/*any_node=*/true));
      result = visitor->Sample(sample, kLongSampleCalls, kLongSamplePause);
    }
    return std::nullopt;
  });
  result.at = testbed_.world.scenario_now();
  return result;
}

// The load says little about a node that its clients have left.
void ClientWorkload::SampleNodes() {
  std::vector<NodeId> nodes = PinnedNodes();
  const bool leader_only =
      node_requirement_ != NodeRequirement::kServeAsBeforeLoad &&
      node_requirement_ != NodeRequirement::kServe && served_at_start_.empty();
  if (nodes.empty() || leader_only) nodes = {kNoNode};
  for (const NodeId node : nodes) {
    std::vector<RequestKind> requests = plan_.pings;
    std::erase_if(requests, [&](RequestKind request) {
      return node != kNoNode &&
             !(served_at_start_[request].contains(node) &&
               serving_after_faults_[request].contains(node));
    });
    if (requests.empty()) continue;
    std::vector<NodeSample> doubtful;
    RunFreshClient(node, [&](RetryingClient* visitor) {
      for (const RequestKind request : requests) {
        // To connect, or to find the leader.
        visitor->Ping(request, leader_only
                                   ? RequiredRetryLimit(/*any_node=*/true)
                                   : kFewAttempts);
        const NodeSample sample =
            visitor->Sample({node, request}, kQuickSampleCalls, 0);
        if (IsSuspectSample(sample, LowestLatency(sample.request)))
          doubtful.push_back(sample);
      }
      return std::nullopt;
    });
    for (const NodeSample& quick : doubtful) {
      const NodeSample sample = Resample(quick);
      if (IsSuspectSample(sample, LowestLatency(sample.request)))
        facts_.suspect_nodes.push_back(sample);
    }
  }
}

// A stronger consistency level lets the history checkers find differences.
void ClientWorkload::CompareNodes(
    const std::map<NodeId, StringMap<std::string>>& values) {
  if (values.size() < 2 ||
      testbed_.scenario.expect.consistency != Consistency::kEventual) {
    return;
  }
  const auto& [first_node, first] = *values.begin();
  std::string difference;
  for (const auto& [node, others] : values) {
    for (const auto& [key, value] : others) {
      if (!difference.empty() || first.at(key) == value) continue;
      difference = absl::StrCat(key, " is \"", first.at(key), "\" on ",
                                NodeName(first_node), ", but \"", value,
                                "\" on ", NodeName(node));
    }
  }
  testbed_.assertions.Check({Rule::kInTheEnd, difference.empty(),
                             "all nodes return the same values", difference},
                            kNoNode);
}

// A standby refuses everything, and a node of a sharded system refuses the same
// keys in the control run. Other refusals are a defect of the node.
void ClientWorkload::NoteRefusal(const UnservedRequest& refused) {
  if (!testbed_.scenario.expect.nodes_recover ||
      testbed_.driver->change_count() == 0 ||
      !serving_after_faults_[RequestKind::kGet].contains(refused.node)) {
    return;
  }
  const NodeSample sample =
      Resample({refused.node, refused.stream.request, refused.key});
  if (IsSuspectSample(sample, LowestLatency(sample.request)))
    facts_.suspect_nodes.push_back(sample);
}

void ClientWorkload::NoteFailedRead(const Failure& failure) {
  const UnservedRequest& read = failure.request;
  if (node_requirement_ == NodeRequirement::kNothing ||
      node_requirement_ == NodeRequirement::kServeAsInControlRun)
    return;
  if (node_requirement_ == NodeRequirement::kServe)
    return facts_.unserved_requests.push_back(read);
  if (failure.refused) return NoteRefusal(read);
  // Many clients report every error as an unknown outcome, even the refusal of
  // a standby.
  const auto& serving = serving_after_faults_[RequestKind::kGet];
  if (failure.failed_fast && !serving.empty() && !serving.contains(read.node) &&
      serving.size() >= served_at_start_[RequestKind::kGet].size()) {
    return;
  }
  UnservedRequest& silent = facts_.unserved_requests.emplace_back(read);
  if (!testbed_.scenario.expect.nodes_recover) {
    silent.waived = DetailedWaiver{Waiver::kScenario};
  }
}

// Returns true if some node has returned every key.
bool ClientWorkload::ReadEachNode() {
  FinalReadFacts& reads = facts_.final_reads;
  const RetryLimit limit =
      node_requirement_ == NodeRequirement::kServe
          ? RequiredRetryLimit(/*any_node=*/false)
      : node_requirement_ == NodeRequirement::kServeAsBeforeLoad ? kManyAttempts
      : node_requirement_ == NodeRequirement::kRespond           ? kFewAttempts
                                                       : RetryLimit{1};
  std::map<NodeId, StringMap<std::string>> values;
  std::set<NodeId> read_from;
  for (const NodeId node : PinnedNodes()) {
    std::set<NodeId> servers;
    std::optional<Failure> failure = MakeRequests(
        {node}, limit,
        WithServerTracking(FinalReadsInto(&values[node]), node, &servers));
    if (has_ended_early()) return false;
    if (!failure) {
      if (servers.empty()) servers.insert(node);  // there are no keys
      read_from.merge(servers);
      continue;
    }
    reads.refusing_nodes.push_back(node);
    failure->request.node = node;
    values.erase(node);
    reads.refusal_errors.insert(failure->request.error);
    NoteFailedRead(*failure);
    if (node_requirement_ == NodeRequirement::kServe) break;
  }
  reads.read_from.assign(read_from.begin(), read_from.end());
  for (const auto& [node, its_values] : values) {
    if (!read_from.contains(node)) reads.redirecting_nodes.push_back(node);
  }
  CompareNodes(values);
  // If a node still has a value after another one has missed it, the checkers
  // report a stale read rather than a lost write.
  for (const auto& [node, its_values] : values) {
    if (its_values == values.rbegin()->second) continue;
    StringMap<std::string> again;
    MakeRequests({node}, limit, FinalReadsInto(&again));
  }
  return !values.empty();
}

void ClientWorkload::ProbeAndReadNodes(Nanos idle_time) {
  if (facts_.unserved_requests.empty()) {
    if (node_requirement_ == NodeRequirement::kServeAsInControlRun)
      CountServingNodes();
    if (node_requirement_ == NodeRequirement::kServeAsBeforeLoad ||
        node_requirement_ == NodeRequirement::kServe)
      ProbeNodes();
  }
  if (AllServed() && testbed_.scenario.expect.nodes_recover &&
      testbed_.driver->change_count() > 0 && !testbed_.has_short_ending()) {
    SampleNodes();
  }
  // Replicas may lag, and a deposed primary may serve for a while.
  testbed_.loop.RunTo(testbed_.world.now() + idle_time);
  if (!ReadEachNode()) {
    StringMap<std::string> values;
    const auto failure =
        MakeRequests(ServersFor(kNoNode), RequiredRetryLimit(/*any_node=*/true),
                     FinalReadsInto(&values));
    if (failure) return facts_.unserved_requests.push_back(failure->request);
  }
  if (!has_ended_early())
    facts_.final_reads.status = FinalReadFacts::Status::kComplete;
}

bool ClientWorkload::TryProbeAndReadEarly() {
  const LivenessFacts before = facts_;
  ProbeAndReadNodes(std::min(plan_.idle_time, kShortIdleTime));
  if (has_ended_early() || (AllServed() && facts_.suspect_nodes.empty()))
    return true;
  facts_ = before;
  serving_after_faults_.clear();
  read_servers_after_faults_.clear();
  return false;
}

void ClientWorkload::RunFinalReadPhase() {
  // An open loop may have had no operation at all.
  if (load_client_ids_.empty() ||
      (open_loop_ && call_recorder_.history().call_count() == 0))
    return;
  facts_.final_reads.status = FinalReadFacts::Status::kIncomplete;
  // A call that is still in flight afterwards has an unknown outcome.
  testbed_.loop.RunFor(testbed_.scenario.run.settle,
                       [this] { return running_load_clients_ == 0; });
  ShutDown();
  node_requirement_ = clients_.RequirementOfEachNode();
  is_probing_early_ = testbed_.has_short_ending() && plan_.has_fresh_reads &&
                      AllServed() && TryProbeAndReadEarly();
  if (is_probing_early_) return;
  testbed_.RunToFullEndingTime(/*idle=*/0);
  ProbeAndReadNodes(plan_.idle_time);
}

bool ClientWorkload::UsesAllNodes() const {
  return !load_client_ids_.empty() &&
         PinnedNodes().size() == testbed_.scenario.cluster.nodes;
}

std::optional<UnservedRequest> ClientWorkload::TestServiceWithout(NodeId lost,
                                                                  Nanos time) {
  std::vector<NodeId> servers = ServersFor(kNoNode);
  if (servers.size() > 1) std::erase(servers, lost);
  StringMap<std::string> values;
  const auto failure =
      MakeRequests(servers, {std::numeric_limits<int>::max(), time},
                   [&values](Client* client) {
                     return client->ServiceCheckRequests(&values);
                   });
  return failure ? std::optional(failure->request) : std::nullopt;
}

void ClientWorkload::ProbeRequests() {
  if (facts_.final_reads.status != FinalReadFacts::Status::kComplete ||
      facts_.node_loss.unserved)
    return;
  const auto rewrite = [this] {
    return MakeRequests(ServersFor(kNoNode),
                        RequiredRetryLimit(/*any_node=*/true),
                        &Client::FinalWrites);
  };
  std::optional<Failure> failure = rewrite();
  if (failure && is_probing_early_) {
    testbed_.RunToFullEndingTime(plan_.idle_time);
    failure = rewrite();
  }
  if (failure) facts_.unserved_requests.push_back(failure->request);
  facts_.all_requests_probed = !has_ended_early();
}

}  // namespace wringer::sim
