#include "sim/explain/report/observations.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/history/utf8.h"
#include "reports/report/format_numbers.h"
#include "sim/explain/outages.h"
#include "sim/explain/report/report_messages.h"
#include "sim/explain/story_question.h"
#include "sim/harness/system/host_system.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxObservedFaults = 3;
constexpr std::size_t kMaxNodesPerFault = 3;
constexpr std::size_t kMaxFileCalls = 8;
constexpr std::size_t kMaxCommandLines = 6;
constexpr std::size_t kMaxPayloads = 6;
constexpr std::size_t kMaxLastLines = 15;
constexpr std::size_t kMaxNodesWithRoles = 9;
constexpr std::size_t kMaxObservedBytes = 400;
// The verdict shows the stack of a crash.
constexpr Slice kStackFramePrefix = "[wringer]   at ";
constexpr Slice kCommandLinePrefix = "[wringer] \"";
constexpr Nanos kRecent = 100 * kMillisecond;
constexpr Slice kRenameCallPrefix = "rename to ";

std::string TimedLine(Nanos at, NodeId node, Slice text) {
  return absl::StrCat(
      reports::TimestampText(at), "  ", NodeName(node), "  ",
      reports::PrintableText(text.substr(0, kMaxObservedBytes)));
}

// True if `call` syncs a file of which the node has lost writes.
bool SyncsFileWithLostWrites(
    Slice call, NodeId node,
    const std::vector<std::pair<NodeId, std::string>>& losses) {
  const std::size_t space = call.find(' ');
  if (space == Slice::npos || !absl::EndsWith(call.substr(0, space), "sync")) {
    return false;
  }
  const std::string file = absl::StrCat("/", call.substr(space + 1), " ");
  return absl::c_any_of(losses, [&](const auto& loss) {
    return loss.first == node && loss.second.starts_with(file);
  });
}

// The first operation that was called in the outage and failed, or else the one
// that waited longest. Null if there is none.
const reports::Operation* RequestInOutage(const RunResult& result, Nanos from,
                                          Nanos to) {
  const reports::Operation* longest = nullptr;
  const auto wait = [to](const reports::Operation& op) {
    return std::min(op.return_ns, to) - op.call_ns;
  };
  for (const reports::Operation& op : result.history.ops()) {
    if (op.call_ns > to || op.return_ns < from) continue;
    if (op.call_ns >= from && op.outcome != reports::Outcome::kOk) return &op;
    if (longest == nullptr || wait(op) > wait(*longest)) longest = &op;
  }
  return longest != nullptr && 4 * wait(*longest) >= to - from ? longest
                                                               : nullptr;
}

// The last operation that was pending at `at`, and did not succeed; may be
// null.
const reports::Operation* LastRequestInFlight(const RunResult& result,
                                              Nanos at) {
  const reports::Operation* last = nullptr;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.call_ns <= at && at <= op.return_ns &&
        op.outcome == reports::Outcome::kUnknown)
      last = &op;
  }
  return last;
}

// "leader", "down", "paused"; "up" if it has no role.
std::string NodeStateAt(const reports::History& history, NodeId node,
                        Nanos at) {
  using Kind = reports::NodeEventKind;
  std::string state = "up";
  bool paused = false;
  for (const reports::NodeEvent& event : history.node_events()) {
    if (event.ns > at) break;
    if (history.name(event.node) != Slice(NodeName(node))) continue;
    paused = event.kind == Kind::kPaused;
    if (paused || event.kind == Kind::kResumed) continue;
    state = event.kind == Kind::kPeer || event.kind == Kind::kUp
                ? "up"
                : std::string(reports::NodeEventName(event.kind));
  }
  return paused ? "paused" : state;
}

reports::ReportObservation BlockedProcesses(const RunResult& result) {
  reports::ReportObservation out{"Where programs were blocked at the end"};
  for (const BlockedProcess& one : result.liveness.blocked_processes) {
    out.lines.push_back(
        TimedLine(result.ended_at - result.load_began, one.node, one.stack));
  }
  return out;
}

}  // namespace

ObservationRecorder::ObservationRecorder(const JudgedRun& run,
                                         const Causes* causes)
    : run_(run),
      violation_time_(run.verdict.principal_violation()->time.to_ns),
      is_black_box_(!TraitsOf(run.scenario).white_box) {
  const RunResult& result = run.result;
  const Violation& violation = *run.verdict.principal_violation();
  for (const LedgerEntry& entry : result.ledger.entries()) {
    const LedgerEntry* const fault = &entry;
    if (causes == nullptr ? !entry.fired || entry.fired_at > violation_time_
                          : causes->Find(entry.fault.id) == nullptr)
      continue;
    const bool kills =
        InfoOf(fault->fault.kind).resulting_state >= NodeState::kCrashed;
    // Such a stall only marks the moment for another fault.
    if (fault->fault.kind == FaultKind::kStall && fault->fault.duration &&
        fault->fault.duration->high <= kMicrosecond) {
      continue;
    }
    if (fault->effect.lost_on_disk > 0 || !fault->interrupted_call.empty() ||
        (kills && is_black_box_)) {
      faults_.push_back({fault, fault->fired_in_boot
                                    ? *fault->fired_in_boot - result.load_began
                                    : fault->fired_at});
    }
  }
  const auto damages_disk = [](const LedgerEntry& entry) {
    return entry.fired &&
           InfoOf(entry.fault.kind).fault_class == FaultClass::kDiskDamage;
  };
  const auto is_disk_fault = [&](const CausingFault& cause) {
    return damages_disk(*result.ledger.Find(cause.id));
  };
  disk_faults_ruled_out_ =
      causes != nullptr && causes->minimal() &&
      absl::c_none_of(causes->faults, is_disk_fault) &&
      absl::c_any_of(result.ledger.entries(), damages_disk);
  std::ranges::stable_sort(faults_, {}, &FaultObservation::at);
  if (faults_.size() > kMaxObservedFaults) {
    faults_.erase(faults_.begin(), faults_.end() - kMaxObservedFaults);
  }
  const auto follow = [this](const char* title, const reports::Operation* op) {
    if (op == nullptr) return;
    requests_.push_back({title, op, op->client, op->call_ns, op->return_ns});
  };
  const auto op_at = [&result](reports::OpIndex i) {
    return i == reports::kNoOp ? nullptr : &result.history.op(i);
  };
  if (violation.Get<Invariant>() != nullptr) {
    failed_node_ = violation.node;
  } else if (const reports::Finding* const anomaly =
                 AnomalyToReport(run.verdict)) {
    // Only programs add something to the story: the bytes that they exchanged.
    if (HostSystemOf(run.scenario) == nullptr) return;
    follow("The write", op_at(anomaly->missed_write));
    follow("The wrong response", op_at(anomaly->proof_op));
    for (const auto& call : anomaly->exchanges) {
      requests_.push_back({"The raw data of a request", nullptr, call.client,
                           call.call_ns, call.return_ns});
    }
  } else if (violation.Get<Halt>() != nullptr) {
    failed_node_ = violation.node;
    if (HostSystemOf(run.scenario) == nullptr) return;
    follow("The last request in flight",
           LastRequestInFlight(result, violation_time_));
  } else if (const auto time = UnservedTimeOf(result, violation)) {
    follow("A request during the outage",
           RequestInOutage(result, time->from_ns, time->to_ns));
  }
}

std::vector<env::Component> ObservationRecorder::TraceComponents() const {
  std::vector<env::Component> components = {env::Component::kNode};
  const bool programs = HostSystemOf(run_.scenario) != nullptr;
  if (programs || !faults_.empty()) components.push_back(env::Component::kDisk);
  if (programs) components.push_back(env::Component::kNetwork);
  return components;
}

void ObservationRecorder::OnTrace(const TraceLine& line) {
  const Nanos at = line.in_preload ? line.at - run_.result.load_began : line.at;
  if (line.component == env::Component::kDisk) return OnDiskTrace(line, at);
  if (line.event_name == kLogTraceEvent && line.node == failed_node_ &&
      at <= violation_time_ &&
      !absl::StartsWith(line.detail, kStackFramePrefix)) {
    last_output_.push_back(TimedLine(at, line.node, line.detail));
    if (last_output_.size() > kMaxLastLines) last_output_.pop_front();
  }
  if (line.event_name == kLogTraceEvent && at <= violation_time_ &&
      absl::StartsWith(line.detail, kCommandLinePrefix)) {
    commands_.push_back(
        TimedLine(at, line.node,
                  Slice(line.detail).substr(kCommandLinePrefix.size() - 1)));
    if (commands_.size() > kMaxCommandLines) commands_.pop_front();
  }
  if (line.event_name != kPayloadTraceEvent) return;
  for (TrackedRequest& request : requests_) {
    // The final reads borrow the machine of a client, after all have stopped.
    const bool any = request.client > run_.scenario.workload.clients;
    const NodeId client = request.client_node();
    const std::string to = any ? "to c" : "to " + NodeName(client) + ":";
    const bool sent = any ? IsClient(line.node) : line.node == client;
    if (request.IsInFlightAt(at) && at < request.return_ns &&
        request.payloads.size() < kMaxPayloads &&
        (sent || absl::StartsWith(line.detail, to))) {
      request.payloads.push_back(TimedLine(at, line.node, line.detail));
    }
  }
}

void ObservationRecorder::OnDiskError(const TraceLine& line, Nanos at) {
  if (at > violation_time_) return;
  const auto known = absl::c_find_if(disk_errors_, [&](const auto& one) {
    return one.first == line.node && one.second.text == line.detail;
  });
  if (known != disk_errors_.end()) {
    ++known->second.count;
  } else if (disk_errors_.size() < kMaxFileCalls) {
    disk_errors_.push_back({line.node, {at, std::string(line.detail)}});
  }
}

void ObservationRecorder::OnDiskTrace(const TraceLine& line, Nanos at) {
  if (line.event_name == kFileErrorTraceEvent && !disk_faults_ruled_out_)
    OnDiskError(line, at);
  for (FaultObservation& strike : faults_) {
    const std::vector<NodeId>& hit = strike.fault->nodes;
    // If the fault hit the node that failed, the other nodes matter less.
    const bool matters = absl::c_linear_search(hit, failed_node_)
                             ? line.node == failed_node_
                             : absl::c_linear_search(hit, line.node);
    if (at > strike.at || !matters) continue;
    if (line.event_name == "disk.power_loss" ||
        line.event_name == "disk.os_crash" ||
        line.event_name == "disk.file_loss") {
      if (at == strike.at) strike.losses.emplace_back(line.node, line.detail);
    } else if (is_black_box_) {
      std::string text = line.event_name == kFileSyscallTraceEvent ||
                                 line.event_name == kFileErrorTraceEvent
                             ? std::string(line.detail)
                             : absl::StrCat(line.event_name, " ", line.detail);
      std::deque<FileCall>& calls = strike.file_calls[line.node];
      if (!calls.empty() && calls.back().text == text) {
        calls.back() = {at, std::move(text), calls.back().count + 1};
        continue;
      }
      calls.push_back({at, std::move(text)});
      if (calls.size() > kMaxFileCalls) calls.pop_front();
    }
  }
}

// The packets of programs include those of TCP, so their number says little.
void ObservationRecorder::OnSent(const MessageSent& message) {
  if (requests_.empty() || HostSystemOf(run_.scenario) != nullptr) return;
  for (TrackedRequest& request : requests_) {
    if (!request.IsInFlightAt(world_->now() - run_.result.load_began)) continue;
    const NodeId client = request.client_node();
    if (message.from == client) ++request.traffic[message.to].requests;
    if (message.to == client) ++request.traffic[message.from].responses;
  }
}

std::string ObservationRecorder::FileCall::Line(NodeId node) const {
  return absl::StrCat(TimedLine(at, node, text),
                      count > 1 ? absl::StrCat("  (", count, " times)") : "");
}

reports::ReportObservation ObservationRecorder::Describe(
    const FaultObservation& strike) const {
  const LedgerEntry& fault = *strike.fault;
  const bool masked = fault.verdict() == FaultVerdict::kMasked;
  reports::ReportObservation out{
      absl::StrCat(Capitalize(FaultDescriptionOf(fault).present_tense), " ",
                   FaultTimeText(fault),
                   masked ? absl::StrCat(" in the experiments; in this run, ",
                                         fault.effect.mask_reason)
                          : absl::StrCat(": ", fault.effect.text))};
  if (fault.interrupted_call.empty() && strike.file_calls.size() == 1) {
    std::string rename;
    for (const FileCall& call : strike.file_calls.begin()->second) {
      if (absl::StartsWith(call.text, kRenameCallPrefix) &&
          strike.at - call.at < kRecent)
        rename = " after the " + call.text;
    }
    out.title += rename;
  }
  if (!fault.interrupted_call.empty() && fault.fault.trigger.after > 0) {
    absl::StrAppend(
        &out.title, masked ? ". A thread" : ". That thread", " was held for ",
        reports::ShortDuration(fault.fault.trigger.after), " before the fault");
  }
  std::size_t nodes = 0;
  for (const auto& [node, calls] : strike.file_calls) {
    if (++nodes > kMaxNodesPerFault) break;
    if (nodes == 1) out.title += ". The last file operations";
    for (const FileCall& call : calls) out.lines.push_back(call.Line(node));
    if (absl::StripSuffix(calls.back().text, kTruncateSuffix) ==
        fault.interrupted_call) {
      out.lines.back() += "  (the fault occurred before this call took effect)";
    } else if (SyncsFileWithLostWrites(calls.back().text, node,
                                       strike.losses)) {
      out.lines.back() += "  (this had not made the data durable yet)";
    }
  }
  for (const auto& [node, text] : strike.losses) {
    out.lines.push_back(TimedLine(strike.at, node, text));
  }
  return out;
}

reports::ReportObservation ObservationRecorder::Describe(
    const TrackedRequest& request) const {
  const reports::History& history = run_.result.history;
  if (request.op == nullptr) {
    return {absl::StrCat(request.title, ", which c", request.client,
                         " sent at ", reports::TimestampText(request.call_ns)),
            request.payloads};
  }
  const reports::Operation& op = *request.op;
  reports::ReportObservation out{absl::StrCat(
      request.title, ": ",
      op.client > run_.scenario.workload.clients ? "the check after the run"
                                                 : ClientText(op),
      " calls ", ActionText(history, op), " at ",
      reports::TimestampText(op.call_ns))};
  const std::vector<NodeId> nodes = ReplicasOf(run_.scenario);
  if (nodes.size() > 1 && nodes.size() <= kMaxNodesWithRoles) {
    std::vector<std::string> roles;
    for (const NodeId node : nodes) {
      roles.push_back(NodeName(node) + " " +
                      NodeStateAt(history, node, op.call_ns));
    }
    out.lines.push_back("nodes: " + absl::StrJoin(roles, ", "));
  }
  for (const auto& [node, traffic] : request.traffic) {
    out.lines.push_back(absl::StrCat(
        "the client sent ", Pluralize(traffic.requests, "message"), " to ",
        NodeName(node), " and received ", traffic.responses));
  }
  absl::c_copy(request.payloads, std::back_inserter(out.lines));
  std::string result = "result: " + OutcomeText(history, op);
  if (op.outcome == reports::Outcome::kUnknown && op.error != 0) {
    absl::StrAppend(&result, " (", history.name(op.error), ")");
  }
  if (op.return_ns != reports::kNeverNs) {
    absl::StrAppend(&result, " after ",
                    reports::ShortDuration(op.return_ns - op.call_ns));
  }
  if (op.attempts > 1) {
    absl::StrAppend(&result, " and ", int{op.attempts}, " attempts");
  }
  out.lines.push_back(reports::PrintableText(result));
  return out;
}

reports::ReportObservation ObservationRecorder::LostValues() const {
  reports::ReportObservation out{
      "Where other lost writes were when the node stopped"};
  for (const Violation& violation : run_.verdict.violations) {
    const LostValue* const value = violation.lost_value();
    if (value != nullptr && &violation != run_.verdict.principal_violation())
      out.lines.push_back(
          TimedLine(value->node_stopped_at, value->node, value->Text()));
  }
  return out;
}

reports::ReportObservation ObservationRecorder::DiskErrors() const {
  reports::ReportObservation out{"The first file operations that failed"};
  for (const auto& [node, call] : disk_errors_)
    out.lines.push_back(call.Line(node));
  return out;
}

std::vector<reports::ReportObservation> ObservationRecorder::Observations()
    const {
  std::vector<reports::ReportObservation> all;
  for (const FaultObservation& strike : faults_)
    all.push_back(Describe(strike));
  all.push_back(LostValues());
  all.push_back(BlockedProcesses(run_.result));
  all.push_back(DiskErrors());
  if (!last_output_.empty()) {
    all.push_back({"The last output of " + NodeName(failed_node_),
                   {last_output_.begin(), last_output_.end()}});
  }
  all.push_back({"The last commands", {commands_.begin(), commands_.end()}});
  for (const TrackedRequest& request : requests_)
    all.push_back(Describe(request));
  std::erase_if(all, [](const auto& one) { return one.lines.empty(); });
  return all;
}

}  // namespace wringer::sim
