#include "sim/harness/liveness/hidden_hangs.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

constexpr int kMaxHangReruns = 2;

// The start of the first call that timed out after the last success of `node`
// before `until`. Unset if there is none, or if no call names its node.
std::optional<Nanos> SilentSince(const Scenario& scenario,
                                 const reports::History& history, NodeId node,
                                 Nanos until) {
  const std::string name = NodeName(node);
  std::optional<Nanos> since;
  bool has_served = false;
  const auto add = [&](const auto& call) {
    if (call.return_ns > until) return;
    const bool names_node = history.name(call.node) == name;
    if (call.outcome == reports::Outcome::kOk) {
      has_served |= names_node;
      if (names_node) since.reset();
    } else if (!since && (names_node || history.name(call.node).empty()) &&
               call.return_ns - call.call_ns >= scenario.workload.timeout) {
      since = call.call_ns;
    }
  };
  absl::c_for_each(history.ops(), add);
  if (history.ops().empty()) absl::c_for_each(history.exchanges(), add);
  return has_served ? since : std::nullopt;
}

bool IsDisturbedAt(const Ledger& ledger, NodeId node, Nanos time) {
  return absl::c_any_of(ledger.entries(), [&](const LedgerEntry& entry) {
    return entry.fired && entry.fired_at < time &&
           (entry.ended_at < 0 || entry.ended_at >= time) &&
           absl::c_linear_search(entry.nodes, node);
  });
}

// Returns the nodes among `suspects` that stay out of service.
std::vector<NodeId> NodesThatStayDown(const RerunInputs& inputs, Nanos kill,
                                      std::vector<NodeId> suspects,
                                      RunResult* result) {
  std::vector<std::string> later;
  for (const LedgerEntry& entry : result->ledger.entries()) {
    if (!entry.fired || entry.fired_at >= kill) later.push_back(entry.fault.id);
  }
  Runner rerun(&inputs.scenario, &inputs.options, &inputs.plan);
  if (!rerun.Run(later).ok()) return {};
  NoteWallLimit(rerun.result(), result);
  const LivenessFacts& facts = rerun.result().liveness;
  std::erase_if(suspects, [&facts](NodeId node) {
    return absl::c_none_of(facts.unserved_requests,
                           [node](const auto& one) {
                             return one.node == node && !one.waived;
                           }) &&
           absl::c_none_of(facts.unready_nodes, [node](const auto& one) {
             return one.node == node && !one.became_ready_late;
           });
  });
  return suspects;
}

}  // namespace

void TestHiddenHangs(const RerunInputs& inputs, RunResult* result) {
  int reruns = 0;
  for (const LedgerEntry& kill : result->ledger.entries()) {
    if (!kill.fired ||
        InfoOf(kill.fault.kind).resulting_state < NodeState::kCrashed)
      continue;
    const auto silent_since = [&](NodeId node) {
      return SilentSince(inputs.scenario, result->history, node, kill.fired_at);
    };
    std::vector<NodeId> suspects = kill.nodes;
    std::erase_if(suspects, [&](NodeId node) {
      return IsDisturbedAt(result->ledger, node, kill.fired_at) ||
             !silent_since(node);
    });
    if (suspects.empty()) continue;
    for (const NodeId node :
         NodesThatStayDown(inputs, kill.fired_at, suspects, result)) {
      result->liveness.hidden_hangs.push_back(
          {node, *silent_since(node), kill.fault.id});
    }
    if (!result->liveness.hidden_hangs.empty() || ++reruns == kMaxHangReruns)
      return;
  }
}

}  // namespace wringer::sim
