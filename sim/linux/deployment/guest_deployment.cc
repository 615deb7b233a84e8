#include "sim/linux/deployment/guest_deployment.h"

#include <cerrno>
#include <csignal>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "reports/history/utf8.h"
#include "sim/harness/system/host_system.h"
#include "sim/linux/deployment/host_record.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/world/disk/disk_fault.h"

namespace wringer::sim {
namespace {

std::string SignalName(int signal) {
  switch (signal) {
    case SIGSEGV:
      return "SIGSEGV";
    case SIGABRT:
      return "SIGABRT";
    case SIGBUS:
      return "SIGBUS";
    case SIGILL:
      return "SIGILL";
    case SIGFPE:
      return "SIGFPE";
    default:
      return absl::StrCat("signal ", signal);
  }
}

std::vector<std::string> PrintableFrames(std::vector<std::string> stack) {
  for (std::string& frame : stack) frame = reports::PrintableText(frame);
  return stack;
}

bool MayHang(const LivenessFacts& facts) {
  return !facts.unserved_requests.empty() || !facts.unready_nodes.empty() ||
         !facts.start_failure.empty();
}

void TraceFileCall(Testbed* testbed, NodeId node, Slice call, Slice file) {
  env::Trace* const trace = testbed->trace.ForNode(node);
  if (!trace->enabled(env::Component::kDisk)) return;
  trace->Log(env::Component::kDisk, kFileSyscallTraceEvent,
             absl::StrCat(call, " ", file));
}

}  // namespace

GuestDeployment::GuestDeployment(Testbed* testbed)
    : BlackBox(testbed),
      run_options_(testbed->options.system_options.As<GuestRunOptions>()) {}

absl::Status GuestDeployment::CreateGuests(std::vector<guest::GuestNode> nodes,
                                           guest::GuestOptions options) {
  const DebugOptions& debug = run_options_.debug;
  options.audit = run_options_.audit || !debug.syscall_file.empty();
  options.on_line = [this](const auto& line) { OnLine(line); };
  options.on_exit = [this](const auto& exit) { OnExit(exit); };
  options.on_crash = [this](const auto& crash) { OnCrash(crash); };
  options.on_write = [this](const auto& write) { OnWrite(write); };
  options.on_disk_error = [this](const auto& error) { OnDiskError(error); };
  options.on_dying = [this](const auto& one) {
    debugger_->OnProcessDying(one);
  };
  options.on_disk_trigger = [this](const guest::DiskTriggerEvent& moment) {
    if (moment.kind == guest::DiskTriggerEvent::Kind::kSyncBegins) {
      TriggerFaults(FaultEvent::kDiskSync, moment.node);
    } else {
      TraceFileCall(&testbed(), moment.node, "rename to",
                    absl::StripPrefix(moment.path, "/"));
    }
    TriggerFaults(FaultEvent::kDiskChange, moment.node);
  };
  WatchForTriggers(&options);
  options.parks_go_monitor = scenario().run.park_go_monitor;
  options.tcp = {scenario().network.split, scenario().network.unreachable};
  options.coverage = run_options_.coverage;
  options.crash_directory = run_options_.output_directory;
  options.out_of_time = testbed().options.out_of_time;
  options.on_out_of_time = [this] { loop().StopNow(RunEnd::kWallLimit); };
  WR_RETURN_IF_ERROR(guest::CheckHostCanRunGuests());
  WR_ASSIGN_OR_RETURN(
      guests_,
      guest::Guests::Create(&network(), std::move(nodes), std::move(options)));
  debugger_.emplace(&debug, &testbed(), guests_.get(), &network());
  return absl::OkStatus();
}

void GuestDeployment::WatchForTriggers(guest::GuestOptions* options) {
  for (const FaultSpec& fault : testbed().fault_plan) {
    if (fault.trigger.kind == FaultTrigger::Kind::kFunction) {
      unmatched_function_patterns_.insert(fault.trigger.text);
    }
  }
  if (NeedsSyscallSites() || testbed().options.trace_sink) {
    options->on_site = [this](const guest::SiteEvent& site) {
      const bool prints = site.file == guest::kOutputFile;
      if (!IsSocket(site.file) && !prints) {
        TraceFileCall(&testbed(), site.node, site.call,
                      site.file + (site.truncates ? kTruncateSuffix : ""));
      }
      const auto release = [this, node = site.node, ticket = site.hold_id] {
        guests_->ReleaseHeldThread(node, ticket);
      };
      FaultDriver* const driver = testbed().driver;
      if (IsDriver(site.node)) {
        return IsExternal(site.node) && IsSocket(site.file) &&
               driver != nullptr &&
               driver->OnExternalSend(site.file, site.node, site.at, release);
      }
      if (!prints)
        return OnSyscallSite(site.node, site.call, site.file, site.at, release);
      return driver != nullptr &&
             driver->OnOutput(site.text, site.node, site.at, release);
    };
  }
  if (unmatched_function_patterns_.empty()) return;
  options->on_function = [this](const auto& entry) {
    return OnFunctionEntry(entry);
  };
  options->watches_function = [this](Slice name) {
    std::erase_if(unmatched_function_patterns_,
                  [name](const std::string& pattern) {
                    return MatchesPattern(name, pattern);
                  });
    return testbed().driver != nullptr &&
           testbed().driver->WaitsForFunction(name);
  };
}

// ---- nodes ----

bool GuestDeployment::Up(NodeId node) const {
  if (IsClient(node)) return BlackBox::Up(node);
  return guests_ != nullptr && guests_->IsUp(node);
}

bool GuestDeployment::Paused(NodeId node) const {
  return IsClient(node) ? BlackBox::Paused(node) : guests_->IsPaused(node);
}

bool GuestDeployment::AwaitsRestart() const {
  return absl::c_any_of(nodes_with_disk_error_,
                        [this](NodeId node) { return !Up(node); });
}

void GuestDeployment::ResetProcessState(NodeId node) {
  output_[node].OnStart(world().now());
  nodes_with_disk_error_.erase(node);
  debugger_->DiscardDump(node);
}

std::vector<NodeId> GuestDeployment::ServersSharingDisk(NodeId node) const {
  std::vector<NodeId> peers;
  for (const NodeId other : Replicas()) {
    if (other != node && &DiskOwner(other) == &DiskOwner(node))
      peers.push_back(other);
  }
  return peers;
}

// The disk itself stays as it is.
void GuestDeployment::StopDiskPeers(NodeId node, CrashType death) {
  is_stopping_disk_peers_ = true;
  for (const NodeId peer : ServersSharingDisk(node)) {
    if (!Up(peer) && death == CrashType::kProcess) continue;
    if (Up(peer)) stopped_disk_peers_.insert(peer);
    Kill(peer, death, {});
  }
  is_stopping_disk_peers_ = false;
}

void GuestDeployment::StartServer(Machine* host) {
  const NodeId node = host->id();
  const SimDisk& disk = DiskOwner(node).disk();
  // A fault may have replaced the contents of the disk under the others.
  const auto is_stale = [&](NodeId peer) {
    return Up(peer) && mount_id_at_start_[peer] != disk.mount_number();
  };
  if (absl::c_any_of(ServersSharingDisk(node), is_stale))
    StopDiskPeers(node, CrashType::kProcess);
  ResetProcessState(node);
  stopped_disk_peers_.erase(node);
  Abort(HasFinished(node) ? guests_->StartIdle(node) : guests_->Start(node));
  mount_id_at_start_[node] = disk.mount_number();
  for (const NodeId peer : ServersSharingDisk(node)) {
    if (stopped_disk_peers_.contains(peer)) Restart(peer);
  }
}

NodeCrashReport GuestDeployment::StopServer(Machine* host, CrashType death,
                                            const PowerLossChoice& choice) {
  const NodeId node = host->id();
  Machine& owner = DiskOwner(node);
  const bool hits_disk = !is_stopping_disk_peers_;
  shutting_down_nodes_.erase(node);
  // A fault of its own now decides when the node returns.
  if (hits_disk) stopped_disk_peers_.erase(node);
  NodeCrashReport report;
  if (death != CrashType::kProcess) {
    if (hits_disk) StopDiskPeers(node, death);
    guests_->PowerOff(node, [&](SimDisk&) {
      if (hits_disk) owner.ApplyCrashToDisk(death, choice, &report);
    });
    if (death == CrashType::kWipe) guests_->ResetRoot(node);
  } else if (Up(node)) {
    guests_->Kill(node);
    owner.node_disk().NoteKill();
  }
  return report;
}

void GuestDeployment::SetPaused(Machine* host, bool paused) {
  if (IsClient(host->id())) return BlackBox::SetPaused(host, paused);
  if (!Up(host->id())) return;  // it has lost power with another node
  paused ? guests_->Pause(host->id()) : guests_->Resume(host->id());
}

void GuestDeployment::Terminate(NodeId node) {
  shutting_down_nodes_.insert(node);
  guests_->Terminate(node);
}

std::string GuestDeployment::KillProcess(NodeId node, Slice pattern,
                                         std::uint64_t key) {
  const auto matches = [pattern](Slice name) {
    return pattern.empty() || MatchesPattern(name, pattern);
  };
  const std::string victim =
      reports::PrintableText(guests_->KillProcess(node, matches, key));
  if (!victim.empty())
    Log(node, absl::StrCat(kHarnessLinePrefix, "a fault killed ", victim));
  return victim;
}

// ---- what the programs do ----

bool GuestDeployment::OnFunctionEntry(const guest::FunctionEntry& entry) {
  return testbed().driver->OnFunction(
      entry.function, entry.node, entry.at,
      [this, node = entry.node, ticket = entry.hold_id] {
        guests_->ReleaseHeldThread(node, ticket);
      });
}

void GuestDeployment::OnLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  OnSanitizerReport(node, output_sanitizer_readers_[node].Add(
                              world().scenario_now(), line.text));
  if (ConsumeProtocolLine(line)) return;
  Log(node, line.text);
  output_[node].Add(line.at, line.text, !run_options_.output_directory.empty());
  if (std::optional<Assertion> assertion = FindAssertion(line.text)) {
    const std::string name = reports::PrintableText(assertion->name);
    const std::string detail = reports::PrintableText(assertion->detail);
    assertion->name = name;
    assertion->detail = detail;
    Assert(*assertion, node);
  }
  OnLogLine(line);
}

void GuestDeployment::OnSanitizerReport(
    NodeId node, const std::optional<SanitizerReport>& report) {
  if (!report) return;
  AddHalt({.node = node,
           .at = report->at,
           .message = reports::PrintableText(report->what),
           .stack = PrintableFrames(report->stack),
           .own_frames = PrintableFrames(report->own_frames.names()),
           .crashed = true,
           .is_sanitizer_report = true});
}

// A report may go to a sanitizer's log_path, or to a redirected stderr.
void GuestDeployment::OnWrite(const guest::FileWrite& write) {
  const std::pair process(write.node, write.pid);
  if (!report_file_readers_.contains(process) &&
      !HasSanitizerReport(write.bytes))
    return;
  SanitizerReader& reader = report_file_readers_[process];
  for (const SanitizerReport& report :
       reader.AddBytes(world().scenario_now(), write.bytes)) {
    deferred_calls_.Schedule(0, [this, node = write.node, report] {
      OnSanitizerReport(node, report);
    });
  }
  if (!reader.is_in_report()) report_file_readers_.erase(process);
}

void GuestDeployment::OnDiskError(const guest::DiskError& error) {
  nodes_with_disk_error_.insert(error.node);
  env::Trace* const trace = testbed().trace.ForNode(error.node);
  if (!trace->enabled(env::Component::kDisk)) return;
  trace->Log(
      env::Component::kDisk, kFileErrorTraceEvent,
      absl::StrCat(error.call, error.file.empty() ? "" : " ", error.file,
                   " failed with ", error.error == ENOSPC ? "ENOSPC" : "EIO"));
}

// A program that cannot start would repeat itself at every restart. But a
// halt that a fault waives must not hide an equal one that has no waiver.
void GuestDeployment::AddHalt(Halt halt) {
  debugger_->OnHalt(halt);
  halt.log_templates = testbed().result.log.PatternsSince(
      halt.node, output_[halt.node].started_at());
  const FaultDriver* const driver = testbed().driver;
  const bool undisturbed = driver == nullptr || driver->ActiveFaults().empty();
  if (known_halts_.emplace(halt.Text(), halt.disk_calls_succeeded, undisturbed)
          .second) {
    testbed().result.halts.push_back(std::move(halt));
  }
}

bool GuestDeployment::IsUnexpectedExit(const guest::CommandExit& exit) const {
  const NodeId node = exit.command.node;
  if (IsClient(node) || !Up(node) || shutting_down_nodes_.contains(node))
    return false;
  return exit.command.role == guest::Command::Role::kSetup
             ? exit.code != 0
             : exit.command.id == guests_->MainCommand(node);
}

Halt GuestDeployment::HaltOf(NodeId node, ProcessExit exit) {
  // Lines that are this close together were printed without a wait in between.
  constexpr Nanos kOneUtterance = 2 * kMillisecond;
  const NodeOutput& output = output_[node];
  Halt halt{
      .node = node,
      .at = world().scenario_now(),
      .exit = std::move(exit),
      .message = reports::PrintableText(output.ExitMessage(world().now())),
      .message_is_last_output = !output.HasCrashMessage(world().now())};
  if (output.EndsWithStackTrace(world().now())) return halt;
  const Nanos since =
      std::max(output.started_at(), output.last_line_at() - kOneUtterance);
  for (const std::string& pattern :
       testbed().result.log.NewPatternsSince(node, since, 3))
    halt.last_words.push_back(reports::PrintableText(pattern));
  return halt;
}

Halt GuestDeployment::RecordExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  const bool setup = exit.command.role == guest::Command::Role::kSetup;
  Halt halt = HaltOf(
      node, {setup ? "`setup`" : "the program", ProcessExit::Code{exit.code}});
  halt.disk_calls_succeeded = !nodes_with_disk_error_.contains(node);
  AddHalt(halt);
  return halt;
}

void GuestDeployment::OnExit(const guest::CommandExit& exit) {
  if (!IsUnexpectedExit(exit)) return;
  last_exit_ = RecordExit(exit);
  Kill(exit.command.node, CrashType::kProcess, {});
}

void GuestDeployment::OnCrash(const guest::ProcessCrash& crash) {
  Halt halt =
      HaltOf(crash.node, {reports::PrintableText(crash.program),
                          ProcessExit::Signal{SignalName(crash.signal)}});
  halt.stack = PrintableFrames(crash.stack);
  halt.own_frames = PrintableFrames(crash.own_frames);
  const std::string what = halt.exit->Text();
  Log(crash.node, absl::StrCat(kHarnessLinePrefix, what));
  for (const std::string& frame : halt.stack)
    Log(crash.node, absl::StrCat(kHarnessLinePrefix, "  at ", frame));
  if (crash.dump) Abort(crash.dump->status());
  const std::vector<std::string>& allowed = scenario().expect.crashes;
  if (absl::c_linear_search(allowed, crash.program) ||
      absl::c_linear_search(allowed, "*")) {
    auto& remarks = guest_result().remarks;
    const std::pair<std::string, std::string> remark(
        "allowed crash", absl::StrCat(NodeName(crash.node), ": ", what));
    if (!absl::c_linear_search(remarks, remark)) remarks.push_back(remark);
    return;
  }
  has_unexpected_crash_ = true;
  halt.crashed =
      crash.signal != SIGABRT || ReportsMemoryCorruption(halt.message);
  halt.disk_calls_succeeded = !crash.after_disk_error;
  AddHalt(std::move(halt));
}

// ---- the result ----

void GuestDeployment::SaveNodeFiles() {
  const Nanos zero = testbed().result.load_began;
  const std::string& directory = run_options_.output_directory;
  for (const NodeId node : Replicas()) {
    const DurableImage disk = machine(node).disk().VisibleImage();
    Abort(SaveNodeLogAndDisk(directory, node, output_[node].Text(zero),
                             DiskOwner(node).id() == node ? &disk : nullptr));
    if (!Up(node) || !MayHang(testbed().result.liveness)) continue;
    Abort(WriteText(absl::StrCat(directory, "/", NodeName(node), ".stacks"),
                    guests_->ThreadStacks(node)));
  }
  for (const auto& [node, log] : output_) {
    if (!IsClient(node)) continue;
    Abort(SaveNodeLogAndDisk(directory, node, log.Text(zero), nullptr));
  }
}

// A thread that never ends its turn holds back the events of its last lines.
// They only go to the logs, because the run is over.
void GuestDeployment::LogLastLines(
    const std::vector<guest::OutputLine>& lines) {
  if (loop().early_end() != RunEnd::kWallLimit) return;
  for (const guest::OutputLine& line : lines) {
    const NodeId node = line.command.node;
    Trace(node, kLogTraceEvent, line.text);
    testbed().result.log.Add(node, world().now(), line.text);
    output_[node].Add(line.at, line.text,
                      !run_options_.output_directory.empty());
  }
}

void GuestDeployment::AddRemarks() {
  auto& remarks = guest_result().remarks;
  if (const std::uint64_t loops = guests_->stats().spin_loops; loops > 0) {
    remarks.emplace_back("busy waiting",
                         absl::StrCat("preempted ", Pluralize(loops, "loop"),
                                      " that made no syscalls"));
  }
  if (const std::string thread = guests_->DescribeBusyThread();
      !thread.empty() && loop().early_end() == RunEnd::kWallLimit) {
    remarks.emplace_back(
        kBusyThreadRemark,
        absl::StrCat("computation takes no simulated time, and this thread was "
                     "still computing at the real-time limit: ",
                     reports::PrintableText(thread)));
  }
  if (has_unexpected_crash_) {
    remarks.emplace_back("crash",
                         "`replay --gdb` debugs the process; a saved finding "
                         "has its stacks and core file in nodes/");
  }
  if (MayHang(testbed().result.liveness) && testbed().result.halts.empty()) {
    remarks.emplace_back(
        "stacks",
        "a saved finding has the final stacks of all servers in nodes/");
  }
  for (const std::string& pattern : unmatched_function_patterns_) {
    remarks.emplace_back(
        "unknown function",
        absl::StrCat("no server has a function named \"", pattern,
                     "\". Use the full name or *; inlined and stripped "
                     "functions cannot be matched"));
  }
}

absl::Status GuestDeployment::Report() {
  for (auto& [node, reader] : output_sanitizer_readers_)
    OnSanitizerReport(node, reader.Flush());
  for (auto& [process, reader] : report_file_readers_)
    OnSanitizerReport(process.first, reader.Flush());
  Abort(BlackBox::Report());
  LogLastLines(guests_->EndRun());
  RunResult& result = testbed().result;
  result.digest = Mix64(result.digest ^ guests_->audit().digest());
  guest_result().audit = guests_->audit();
  AddRemarks();
  for (const NodeId node : Replicas()) {
    if (Up(node) && MayHang(result.liveness)) {
      for (std::string& stack : guests_->BlockedProcesses(node))
        result.liveness.blocked_processes.push_back({node, std::move(stack)});
    }
    if (Up(node) || loop().has_ended_early()) continue;
    result.caveats.push_back(NodeName(node) + " was down at the end");
  }
  Abort(debugger_->Finish());
  if (!run_options_.output_directory.empty()) SaveNodeFiles();
  for (const guest::UnsupportedFeature& call :
       guests_->unsupported_features()) {
    Abort(absl::UnimplementedError(absl::StrCat(
        call.program, " used ", call.what,
        ", which Wringer cannot simulate; there is no verdict"
        "\n  = help: look for a setting of the program that avoids this; "
        "docs/reference/compatibility.md lists what is simulated")));
  }
  return status_;
}

}  // namespace wringer::sim
