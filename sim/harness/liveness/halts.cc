#include "sim/harness/liveness/halts.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

constexpr int kMaxHaltReruns = 3;

// True if the fault may have left the node's disk in a state that the node
// must refuse.
bool MayExplainHalt(const LedgerEntry& entry, const Halt& halt,
                    const Scenario& scenario) {
  // The ledger gives the time 0 to faults that fire before the load.
  if (!entry.fired || entry.fired_at > std::max<Nanos>(halt.at, 0) ||
      !entry.NamesDiskOf(halt.node)) {
    return false;
  }
  const bool active = entry.ended_at < 0 || entry.ended_at >= halt.at;
  if (!active && entry.verdict() != FaultVerdict::kEffective) return false;
  const FaultKind kind = entry.fault.kind;
  if (halt.disk_calls_succeeded) {
    if (kind == FaultKind::kIoError) return false;
    // A program can notice these without an error, but only while they last.
    if (kind == FaultKind::kDiskFull || kind == FaultKind::kIoHang)
      return active;
  }
  if (InfoOf(kind).fault_class == FaultClass::kPowerLoss) {
    return !TraitsOf(scenario).syncs_before_ack ||
           !TraitsOf(scenario).syncs_its_store;
  }
  return InfoOf(kind).fault_class == FaultClass::kDiskDamage ||
         kind == FaultKind::kForeignDisk || kind == FaultKind::kIoHang ||
         kind == FaultKind::kUnreadableData;
}

// A program that dies without a message has arbitrary last words, so the time
// also identifies a halt.
bool IsSameHalt(const Halt& a, const Halt& b) {
  constexpr Nanos kSameTime = 250 * kMillisecond;
  if (a.node != b.node || a.exit != b.exit) return false;
  if (!a.exit) return a.message == b.message;
  return std::abs(a.at - b.at) < kSameTime ||
         (LogTemplate(a.message) == LogTemplate(b.message) &&
          a.stack == b.stack);
}

bool IsSuccessfulExit(const Halt& halt) {
  const ProcessExit::Code* const code =
      halt.exit ? std::get_if<ProcessExit::Code>(&halt.exit->status) : nullptr;
  return code != nullptr && code->value == 0;
}

// A node whose program has done its work is no longer under test.
bool HasCompleted(NodeId node, Runner* runner) {
  return runner->deployment().nodes().IsDriver(node);
}

}  // namespace

std::vector<std::string> FaultsThatWaive(const Halt& halt,
                                         const Scenario& scenario,
                                         const Ledger& ledger) {
  std::vector<std::string> ids;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (!halt.crashed && MayExplainHalt(entry, halt, scenario))
      ids.push_back(entry.fault.id);
  }
  return ids;
}

void TestWaivedHalts(const RerunInputs& inputs, RunResult* result) {
  const Scenario& scenario = inputs.scenario;
  std::map<std::vector<std::string>, std::vector<Halt*>> by_faults;
  for (Halt& halt : result->halts) {
    const auto faults = FaultsThatWaive(halt, scenario, result->ledger);
    if (faults.empty()) return;  // the run fails anyway
    by_faults[faults].push_back(&halt);
  }
  RunOptions options = inputs.options;
  int reruns = 0;
  for (const auto& [faults, halts] : by_faults) {
    if (++reruns > kMaxHaltReruns) break;
    options.until =
        std::max<Nanos>(halts.back()->at, 0) + result->liveness.recovery_time;
    Runner rerun(&scenario, &options, &inputs.plan);
    if (!rerun.Run(faults).ok()) continue;
    NoteWallLimit(rerun.result(), result);
    if (result->end_reason == RunEnd::kWallLimit) return;
    for (const Halt& other : rerun.result().halts) {
      if (!FaultsThatWaive(other, scenario, rerun.result().ledger).empty())
        continue;
      for (Halt* halt : halts)
        halt->remains_without_faults |= IsSameHalt(*halt, other);
    }
  }
}

std::vector<Halt> PossibleCompletions(const std::vector<Halt>& halts,
                                      Runner* runner) {
  std::vector<Halt> completions;
  for (const Halt& halt : halts) {
    if (IsSuccessfulExit(halt) && HasCompleted(halt.node, runner))
      completions.push_back(halt);
  }
  return completions;
}

// Most jobs are faster without faults, so a short rerun comes first.
absl::Status TestCompletions(const std::vector<Halt>& completions,
                             const RerunInputs& inputs, RunResult* result) {
  if (completions.empty()) return absl::OkStatus();
  const Nanos soon = std::max<Nanos>(completions.back().at, 0) + kSecond;
  std::vector<std::string> all;
  for (const FaultSpec& fault : inputs.plan) all.push_back(fault.id);
  std::set<NodeId> nodes;
  for (const Halt& halt : completions) nodes.insert(halt.node);
  std::set<NodeId> halted = nodes;
  for (const bool is_short : {true, false}) {
    if (halted.empty() || result->end_reason == RunEnd::kWallLimit) break;
    Runner rerun(&inputs.scenario, &inputs.options, &inputs.plan);
    WR_RETURN_IF_ERROR(is_short ? rerun.RunControl(soon, {}) : rerun.Run(all));
    NoteWallLimit(rerun.result(), result);
    std::erase_if(halted,
                  [&](NodeId node) { return HasCompleted(node, &rerun); });
  }
  if (result->end_reason == RunEnd::kWallLimit)
    halted.clear();  // nothing is proven
  std::erase_if(result->halts, [&](const Halt& halt) {
    return IsSuccessfulExit(halt) && nodes.contains(halt.node) &&
           !halted.contains(halt.node);
  });
  return absl::OkStatus();
}

}  // namespace wringer::sim
