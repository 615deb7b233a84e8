#include "sim/systems/maelstrom/maelstrom_workload.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"

namespace wringer::sim::maelstrom {
namespace {

using reports::Exchange;

constexpr Nanos kRetryPause = 20 * kMillisecond;
// For a node that may be a follower which always refuses.
constexpr int kFewAttempts = 3;
// Seconds, for all logs and nodes together.
constexpr int kMaxWaitsForLogs = 10;

Request StreamOf(ScriptKind kind) {
  return kind == ScriptKind::kGet     ? Request::kGet
         : kind == ScriptKind::kMulti ? Request::kTransaction
                                      : Request::kPut;
}

}  // namespace

ExerciseWorkload::ExerciseWorkload(Testbed* testbed, const CallRecorder* calls,
                                   Transport* transport)
    : testbed_(*testbed),
      scenario_(testbed->scenario),
      workload_(ExerciseOf(scenario_).workload),
      calls_(*calls),
      history_(testbed->result.history),
      facts_(testbed->result.liveness),
      transport_(*transport),
      clients_(testbed, transport) {}

// A program that exits at its first start gets no load.
void ExerciseWorkload::Start() {
  if (!transport_.Broken() && testbed_.result.halts.empty())
    clients_.StartLoad();
}

CallsView ExerciseWorkload::Calls() const {
  return {history_, nullptr, scenario_.workload.clients};
}

// A program that has exited again is the cause of all that could still fail.
bool ExerciseWorkload::CutShort() const {
  return testbed_.loop.over() || transport_.Broken() ||
         transport_.HasFailedNode();
}

auto ExerciseWorkload::Ask(ScriptKind kind, std::uint64_t key, NodeId only,
                           Demand demand) -> Result {
  const World& world = testbed_.world;
  const Nanos began = world.now();
  for (int attempt = 1;; ++attempt) {
    const NodeId node = only != kNoNode ? only : NodeId(next_node_ + 1);
    clients_.CallFinal(kind, key, node);
    transport_.Wait(scenario_.workload.timeout,
                    [this] { return !clients_.HasCallsInFlight(0); });
    clients_.AbandonCalls();
    if (CutShort()) return Result::kFailed;
    const Exchange& call = history_.exchanges().back();
    const Nanos waited = world.now() - began;
    const bool late = waited >= scenario_.run.settle;
    if (reports::WasServed(history_, call)) {
      if (clients_.has_more() && !late) continue;
      return Result::kServed;
    }
    const bool responded = !call.response.empty();
    if (responded ? demand != Demand::kService && attempt >= kFewAttempts
                  : demand == Demand::kNothing) {
      return Result::kRefused;
    }
    if (late) {
      if (responded && demand != Demand::kService) return Result::kRefused;
      facts_.unanswered.push_back(
          {.stream = {.request = StreamOf(kind)},
           .waited = waited,
           .error = absl::StrCat(
               NodeName(node), " answered `",
               TextMember(reports::RequestOf(call), "type"), "` with ",
               responded ? reports::Excerpt(call.response) : "nothing"),
           .node = scenario_.cluster.nodes > 1 ? only : kNoNode});
      facts_.probed = true;
      return Result::kFailed;
    }
    if (only == kNoNode)
      next_node_ = (next_node_ + 1) % scenario_.cluster.nodes;
    transport_.Wait(kRetryPause, [] { return false; });
  }
}

bool ExerciseWorkload::Serves(ScriptKind kind, std::uint64_t key, NodeId only) {
  return Ask(kind, key, only, Demand::kService) == Result::kServed;
}

auto ExerciseWorkload::DemandOnEachNode() const -> Demand {
  if (!scenario_.expect.nodes_recover) return Demand::kNothing;
  const auto responded = [](const Exchange& call) {
    return !call.response.empty();
  };
  return clients_.AllNodesServed()         ? Demand::kService
         : clients_.AllNodesDid(responded) ? Demand::kResponse
                                           : Demand::kNothing;
}

std::set<std::uint64_t> ExerciseWorkload::KeysUsed() const {
  if (workload_ < maelstrom::Workload::kKafka) return {0};
  std::set<std::uint64_t> keys;
  const auto add = [&keys](const Json& key) {  // a number, or one as a string
    std::uint64_t number = 0;
    if (key.GetUint(&number) || absl::SimpleAtoi(key.text, &number))
      keys.insert(number);
  };
  for (const Exchange& call : history_.exchanges()) {
    const Json request = reports::RequestOf(call);
    add(Member(request, "key"));
    for (const Json& step : Member(request, "txn").items) add(step.items[1]);
  }
  if (keys.empty()) keys.insert(0);
  return keys;
}

auto ExerciseWorkload::ReadKeys(NodeId only, Demand demand) -> Result {
  const bool has_reads = workload_ > maelstrom::Workload::kUniqueIds;
  clients_.Rewind();
  for (const std::uint64_t key : keys_) {
    const ScriptKind kind = has_reads ? ScriptKind::kGet : ScriptKind::kPut;
    Result result = Ask(kind, key, only, demand);
    // A log may be replicated in the background.
    while (result == Result::kServed && clients_.LagsBehind(key) &&
           waits_for_logs_++ < kMaxWaitsForLogs) {
      transport_.Wait(kSecond, [] { return false; });
      result = Ask(kind, key, only, demand);
    }
    if (result != Result::kServed) return result;
  }
  // These come last, because they move the client's position in the log.
  for (const std::uint64_t key : keys_) {
    if (workload_ != maelstrom::Workload::kKafka) break;
    const Result result = Ask(ScriptKind::kScan, key, only, demand);
    if (result != Result::kServed) return result;
  }
  return Result::kServed;
}

void ExerciseWorkload::ReadEverything() {
  if (history_.exchanges().empty()) return;
  FinalReadFacts& reads = facts_.final_reads;
  reads.status = FinalReadFacts::Status::kIncomplete;
  facts_.probed = !facts_.unanswered.empty();
  transport_.AwaitInit();
  // The last writes get the whole time to converge, too.
  transport_.Wait(scenario_.workload.timeout,
                  [this] { return !clients_.HasCallsInFlight(facts_.healed); });
  transport_.Wait(RecoveryOf(ExerciseOf(scenario_)), [] { return false; });
  clients_.AbandonCalls();
  if (CutShort()) return;
  keys_ = KeysUsed();
  const Demand demand = workload_ < maelstrom::Workload::kKafka
                            ? Demand::kService
                            : DemandOnEachNode();
  for (std::uint32_t i = 1; i <= scenario_.cluster.nodes; ++i) {
    const Result result = ReadKeys(NodeId(i), demand);
    if (result == Result::kFailed) return;
    (result == Result::kServed ? reads.read_from : reads.refusing)
        .push_back(NodeId(i));
  }
  if (reads.read_from.empty() &&
      ReadKeys(kNoNode, Demand::kService) != Result::kServed)
    return;
  reads.status = FinalReadFacts::Status::kComplete;
}

// The read lets the checker see whether the write took effect.
bool ExerciseWorkload::RewriteRegister(std::uint64_t key, NodeId only) {
  return Serves(ScriptKind::kPut, key, only) && Serves(ScriptKind::kGet, key);
}

void ExerciseWorkload::ProbeRequests() {
  if (facts_.final_reads.status != FinalReadFacts::Status::kComplete) return;
  const bool registers = workload_ == maelstrom::Workload::kLinKv;
  const std::vector<ScriptKind> kinds = KindsOf(workload_);
  if (DemandOnEachNode() == Demand::kService) {
    for (std::uint32_t i = 1; i <= scenario_.cluster.nodes; ++i) {
      if (!(registers ? RewriteRegister(0, NodeId(i))
                      : Serves(kinds.front(), 0, NodeId(i))))
        return;
    }
  }
  for (const std::uint64_t key : keys_) {
    if (!registers || key >= scenario_.workload.keys.count) break;
    if (!RewriteRegister(key, kNoNode)) return;
  }
  for (const ScriptKind kind : kinds) {
    if (kind != ScriptKind::kGet && !Serves(kind, 0)) return;
  }
  facts_.probed = true;
}

}  // namespace wringer::sim::maelstrom
