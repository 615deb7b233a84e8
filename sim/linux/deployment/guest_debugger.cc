#include "sim/linux/deployment/guest_debugger.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {

GuestDebugger::GuestDebugger(const DebugOptions* options, Testbed* testbed,
                             const guest::Guests* guests, SimNetwork* network)
    : options_(*options), testbed_(*testbed), guests_(*guests) {
  if (options_.stop_event != 0) testbed_.world.AddObserver(this);
  if (!options_.pcap_file.empty()) {
    network->AddWatcher(&capture_.emplace(&testbed_.world));
  }
}

bool GuestDebugger::IsChosen(NodeId node) const {
  return options_.node == kNoNode || options_.node == node;
}

void GuestDebugger::AfterEvent(const EventRecord& event) {
  if (event.number >= options_.stop_event) Stop(nullptr);
}

void GuestDebugger::OnCrash(const guest::ProcessCrash& crash) {
  if (options_.stops_at_halt && IsChosen(crash.node) && crash.dump &&
      crash.dump->ok()) {
    crashed_ = **crash.dump;
  }
}

void GuestDebugger::OnHalt(const Halt& halt) {
  if (options_.stops_at_halt && IsChosen(halt.node)) Stop(&halt);
}

absl::StatusOr<StoppedNode> GuestDebugger::DumpNode(NodeId node) const {
  WR_ASSIGN_OR_RETURN(std::vector<guest::ProcessDump> dumps,
                      guests_.Dump(node, options_.dump_directory));
  if (crashed_) dumps.insert(dumps.begin(), *crashed_);
  StoppedNode stopped{node, guests_.HostPid(node), guests_.Environment(node)};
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
  StoppedRun run{.moment = absl::StrCat("at ", TimeText(world.scenario_now()),
                                        booting ? " s of the boot" : " s",
                                        " (event ", world.events_run(), ")"),
                 .halt = halt != nullptr ? halt->text() : ""};
  // A shell may change the node's files, so the run must not go on.
  testbed_.loop.StopNow(RunEnd::kStopped);
  for (const NodeId node : ReplicasOf(testbed_.scenario)) {
    const bool wanted = halt != nullptr ? node == halt->node : IsChosen(node);
    if (!wanted || !guests_.Up(node)) continue;
    absl::StatusOr<StoppedNode> stopped = DumpNode(node);
    if (!stopped.ok()) return status_.Update(stopped.status());
    run.nodes.push_back(*std::move(stopped));
  }
  options_.on_stop(run);
}

// Times count from the start of the load, as in the logs of the nodes.
absl::Status GuestDebugger::WriteSyscalls() const {
  std::string text;
  for (guest::CallRecord call : guests_.audit().calls()) {
    if (!IsChosen(call.node)) continue;
    call.at -= testbed_.result.load_began;
    absl::StrAppend(&text, CallText(call), "\n");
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
