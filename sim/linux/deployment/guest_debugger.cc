#include "sim/linux/deployment/guest_debugger.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

// From the death of a process to the halt of its node that this causes. A
// wrapper may clean up first.
constexpr Nanos kMaxTimeToHalt = 5 * kSecond;

}  // namespace

GuestDebugger::GuestDebugger(const DebugOptions* options, Testbed* testbed,
                             guest::Guests* guests, SimNetwork* network)
    : options_(*options), testbed_(*testbed), guests_(*guests) {
  if (options_.stop_event != 0) testbed_.world.AddObserver(this);
  if (!options_.pcap_file.empty()) {
    network->AddWatcher(&capture_.emplace(&testbed_.world));
  }
}

bool GuestDebugger::IsSelectedNode(NodeId node) const {
  return options_.node == kNoNode || options_.node == node;
}

void GuestDebugger::AfterEvent(const EventRecord& event) {
  if (event.number >= options_.stop_event) Stop(nullptr);
}

bool GuestDebugger::StopsAtHalt(NodeId node, Nanos at) const {
  if (!options_.stops_at_halt || stopped_ || !IsSelectedNode(node))
    return false;
  return options_.ignore_halts_before <= 0 ||
         (testbed_.driver != nullptr && testbed_.driver->started() &&
          at >= testbed_.result.load_began + options_.ignore_halts_before);
}

void GuestDebugger::DiscardDump(NodeId node) {
  const auto death = last_dead_process_.extract(node);
  if (death.empty()) return;
  std::remove(death.mapped().dump.core_file.c_str());
  std::remove(death.mapped().dump.stacks_file.c_str());
}

// A wrapper script exits after its server, and has done less work.
void GuestDebugger::OnProcessDying(const guest::DyingProcess& process) {
  if (!StopsAtHalt(process.node, process.at + kMaxTimeToHalt)) return;
  const auto last = last_dead_process_.find(process.node);
  if (last != last_dead_process_.end() && !process.crashes &&
      process.at - last->second.at < kMaxTimeToHalt &&
      (last->second.crashed || process.cpu_time < last->second.cpu_time)) {
    return;
  }
  DiscardDump(process.node);
  auto dump = process.dump(options_.dump_directory);
  if (!dump.ok()) return status_.Update(dump.status());
  last_dead_process_[process.node] = {process.at, process.crashes,
                                      process.cpu_time, *std::move(dump)};
}

void GuestDebugger::OnHalt(const Halt& halt) {
  if (StopsAtHalt(halt.node, testbed_.world.now())) Stop(&halt);
}

absl::StatusOr<StoppedNode> GuestDebugger::DumpNode(NodeId node) {
  const bool down = !guests_.IsUp(node);
  if (down) WR_RETURN_IF_ERROR(guests_.StartIdle(node));
  WR_ASSIGN_OR_RETURN(std::vector<guest::ProcessDump> dumps,
                      guests_.DumpProcesses(node, options_.dump_directory));
  if (const auto death = last_dead_process_.find(node);
      death != last_dead_process_.end())
    dumps.insert(dumps.begin(), death->second.dump);
  StoppedNode stopped{node, guests_.HostPid(node), guests_.Environment(node)};
  stopped.down = down;
  for (const guest::ProcessDump& dump : dumps) {
    stopped.processes.push_back({dump.program, dump.pid, dump.executable,
                                 dump.core_file, dump.stacks_file});
  }
  return stopped;
}

void GuestDebugger::Stop(const Halt* halt) {
  if (!options_.on_stop || std::exchange(stopped_, true)) return;
  const World& world = testbed_.world;
  const bool booting =
      testbed_.driver == nullptr || !testbed_.driver->started();
  StoppedRun run{
      .time_description = absl::StrCat("at ", TimeText(world.scenario_now()),
                                       booting ? " s of the boot" : " s",
                                       " (event ", world.events_run(), ")"),
      .halt_description = halt != nullptr ? halt->Text() : ""};
  // A shell may change the node's files, so the run must not go on.
  testbed_.loop.StopNow(RunEnd::kStopped);
  std::vector<NodeId> nodes;
  for (const NodeId node : ReplicasOf(testbed_.scenario)) {
    if (halt == nullptr || node != halt->node) DiscardDump(node);
    if (halt == nullptr && IsSelectedNode(node)) nodes.push_back(node);
  }
  if (halt != nullptr) nodes = {halt->node};
  const NodeId first = nodes.front();
  std::erase_if(nodes, [this](NodeId node) { return !guests_.IsUp(node); });
  if (nodes.empty()) nodes = {first};
  for (const NodeId node : nodes) {
    absl::StatusOr<StoppedNode> stopped = DumpNode(node);
    if (!stopped.ok()) return status_.Update(stopped.status());
    run.nodes.push_back(*std::move(stopped));
  }
  options_.on_stop(run);
}

// Times count from the start of the load, as in the logs of the nodes.
absl::Status GuestDebugger::WriteSyscalls() const {
  std::string text;
  for (guest::SyscallRecord call : guests_.audit().calls()) {
    if (!IsSelectedNode(call.node)) continue;
    call.at -= testbed_.result.load_began;
    absl::StrAppend(&text, SyscallText(call), "\n");
  }
  return WriteText(options_.syscall_file, text);
}

absl::Status GuestDebugger::Finish() {
  if (!options_.syscall_file.empty()) status_.Update(WriteSyscalls());
  if (capture_)
    status_.Update(WriteText(options_.pcap_file, capture_->bytes()));
  Stop(nullptr);
  return status_;
}

}  // namespace wringer::sim
