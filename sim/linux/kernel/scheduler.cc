// Turns: which thread runs, and what happens between two of its syscalls.
#include <fcntl.h>
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/linux/host/spin_detector.h"
#include "sim/linux/kernel/closed_files.h"
#include "sim/linux/kernel/kernel.h"
#include "sim/linux/kernel/signal_delivery.h"

namespace wringer::sim::guest {
namespace {

constexpr Nanos kSyscallCost = kMicrosecond;
constexpr std::uint64_t kSyscallsPerTurn = 16;  // on average
// A waiting loop sleeps for the first time, then twice as long, and so on.
constexpr Nanos kFirstSpinSleep = kMillisecond;
constexpr Nanos kLongestSpinSleep = 64 * kMillisecond;
// A loop through a watched function or an emulated instruction hides from the
// SpinDetector, so its turn ends after this many entries without a trapped
// call.
constexpr int kMaxTrapsPerTurn = 1000;
// A thread that has printed this often without blocking then waits for each
// write, as for a slow terminal. Otherwise a server that logs an error in an
// endless loop costs ten CPU-seconds for each simulated second.
constexpr std::int64_t kPrintsBeforeThrottling = 10'000;
constexpr Nanos kSlowPrintTime = 200 * kMicrosecond;

// Counts the completed call. Returns how long the thread must wait after it.
Nanos ThrottleDelayAfter(const Outcome& outcome, Thread* thread) {
  const SyscallState& call = thread->call;
  const bool would_block = outcome.kind == Outcome::Kind::kReturn &&
                           outcome.result == -EAGAIN && !call.has_blocked;
  if (!would_block && !call.did_no_work) thread->eagain_syscalls = 0;
  thread->idle_syscalls = call.did_no_work ? thread->idle_syscalls + 1 : 0;
  if (call.has_blocked) thread->prints_since_blocking = 0;
  if (call.wrote_output &&
      ++thread->prints_since_blocking > kPrintsBeforeThrottling)
    return kSlowPrintTime;
  return would_block ? PollingBackoff(thread->eagain_syscalls++) : 0;
}

bool OpensWithTruncate(const Thread& thread) {
  const Slice call = SyscallName(thread.call.number);
  return (call == "open" || call == "openat") &&
         (thread.int_arg(call == "open" ? 1 : 2) & O_TRUNC) != 0;
}

}  // namespace

void Kernel::set_paused(bool paused) {
  paused_ = paused;
  ScheduleTurn();
}

void Kernel::ScheduleTurn() {
  if (in_turn_ || paused_ || stopping_ || next_turn_event_ != EventId{}) return;
  World& world = *runtime()->world();
  next_turn_event_ = world.Schedule(
      {.at = world.now(),
       .kind = EventKind::kFiber,
       .node = runtime()->id(),
       .incarnation = runtime()->incarnation(),
       .fn = [](void* kernel,
                std::uint64_t) { static_cast<Kernel*>(kernel)->RunTurn(); },
       .object = this});
}

void Kernel::Wake(Thread& thread) {
  if (thread.state != Thread::State::kBlocked || thread.hold_id != 0) return;
  thread.state = Thread::State::kRunnable;
  thread.awaited_descriptors.clear();
  thread.timeout.Cancel();
  runnable_.push_back(&thread);
  ScheduleTurn();
}

void Kernel::WakeAll(WakeEvent change) {
  WakeLocalThreads(change);
  if (change != WakeEvent::kResourceReleased) return;
  for (Kernel* peer : KernelsSharingDisk()) peer->WakeLocalThreads(change);
}

void Kernel::WakeLocalThreads(WakeEvent change) {
  for (const auto& process : processes_) {
    for (const auto& thread : process->threads) {
      if (thread->call.awaited_event == change) Wake(*thread);
    }
  }
}

void Kernel::ReleaseHeldThread(std::uint64_t ticket) {
  for (const auto& process : processes_) {
    for (const auto& thread : process->threads) {
      if (thread->hold_id != ticket) continue;
      thread->hold_id = 0;
      Wake(*thread);
    }
  }
}

bool Kernel::HoldAtSite(Thread& thread) {
  if (!shared_state_.on_site || data_directory_ == nullptr) return false;
  std::string file = shared_state_.syscalls.site_file_of(thread);
  constexpr std::int64_t kMaxTextBytes = 4096;
  std::string text = file == kOutputFile ? shared_state_.syscalls.audit_data_of(
                                               thread, kMaxTextBytes)
                                         : "";
  if (file.empty() ||
      !shared_state_.on_site({.node = runtime()->id(),
                              .at = runtime()->busy_until(),
                              .call = SyscallName(thread.call.number),
                              .file = std::move(file),
                              .truncates = OpensWithTruncate(thread),
                              .text = std::move(text),
                              .hold_id = ++shared_state_.last_hold_id})) {
    return false;
  }
  thread.hold_id = shared_state_.last_hold_id;
  Block(thread, kNever);
  return true;
}

void Kernel::Block(Thread& thread, Nanos deadline) {
  thread.state = Thread::State::kBlocked;
  thread.timeout.Set(deadline);
}

// The thread, which is not in a syscall, sleeps for `time` or until a signal.
void Kernel::Deschedule(Thread& thread, Nanos time) {
  thread.call.interruptible = true;
  Block(thread, clock_.Monotonic() + time);
}

void Kernel::RunTurn() {
  next_turn_event_ = {};
  if (paused_ || (IsOutOfTime() && shared_state_.sampler->done())) return;
  in_turn_ = true;
  if (runnable_.empty()) PollDescriptors();
  if (!runnable_.empty()) {
    const auto chosen =
        runnable_.begin() +
        std::ptrdiff_t(schedule_random_.Below(runnable_.size()));
    Thread& thread = **chosen;
    runnable_.erase(chosen);
    RunThread(thread);
    if (shared_state_.parks_go_monitor)
      thread.process.go_monitor.AfterTurn(thread);
    PollDescriptors();
    for (Kernel* peer : KernelsSharingDisk()) peer->ScheduleTurn();
  }
  ended_threads_.clear();
  ended_processes_.clear();
  in_turn_ = false;
  if (!runnable_.empty()) ScheduleTurn();
}

// Finds the files that were closed, and the threads whose descriptors are
// ready.
void Kernel::PollDescriptors() {
  virtual_files_.RemoveClosed();
  network_.DeliverLoopback();
  WritePendingInputs();
  NoteIoSignals();
  std::vector<pollfd> entries;
  std::vector<Thread*> owners;
  for (const auto& process : processes_) {
    for (const auto& thread : process->threads) {
      for (const Thread::PolledDescriptor& awaited :
           thread->awaited_descriptors) {
        entries.push_back({awaited.copy.get(), awaited.events, 0});
        owners.push_back(thread.get());
      }
    }
  }
  PollNow(entries);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (entries[i].revents != 0) Wake(*owners[i]);
  }
}

void Kernel::NoteIoSignals() {
  for (const auto& process : processes_) {
    if (!process->may_receive_sigio) continue;
    SignalSet pending = 0;
    for (const auto& thread : process->threads) {
      pending |= thread->tracee.Status().pending;
    }
    const SignalSet seen =
        std::exchange(process->seen_pending_signals, pending);
    if ((pending & ~seen) != 0) NoteSignal(*process);
  }
}

void Kernel::RunThread(Thread& thread) {
  while ((!thread.in_syscall || HandleSyscall(thread)) &&
         RunUntilSyscall(thread)) {
    thread.in_syscall = true;
    thread.last_spin_sleep = 0;
    ++shared_state_.stats.syscalls;
    shared_state_.audit.AddToDigest(std::uint64_t(runtime()->busy_until()));
    shared_state_.audit.AddToDigest(
        std::uint64_t{runtime()->id().value()} << 48 |
        std::uint64_t(thread.id) << 16 | std::uint16_t(thread.call.number));
    if (HoldAtSite(thread)) return;
    if (schedule_random_.Below(kSyscallsPerTurn) == 0)
      return runnable_.push_back(&thread);
  }
  if (thread.state != Thread::State::kGone && thread.tracee.ended()) {
    ReapProcess(thread.process);
  }
}

void Kernel::ChargeCpuTime(Thread& thread, Nanos cost) {
  runtime()->Charge(cost);
  cpu_time_ += cost;
  thread.cpu_time += cost;
  Process& process = thread.process;
  process.cpu_time += cost;
  for (Process::CpuTimer& timer : process.cpu_timers) {
    if (process.cpu_time < timer.deadline) continue;
    timer.deadline =
        timer.interval == 0 ? kNever : process.cpu_time + timer.interval;
    Signal(process, timer.signal);
  }
}

void Kernel::NoteDiskError(Slice call, std::string file, int error) {
  for (const auto& process : processes_) process->after_disk_error = true;
  if (!shared_state_.on_disk_error) return;
  shared_state_.on_disk_error({runtime()->id(), call, std::move(file), error});
}

bool Kernel::HandleSyscall(Thread& thread) {
  ChargeCpuTime(thread, kSyscallCost);
  const long number = thread.call.number;
  if (syscall_table().before_handler != nullptr)
    syscall_table().before_handler(thread);
  const SyscallTable::Handler handler = syscall_table().HandlerOf(number);
  const Outcome outcome =
      handler == nullptr ? thread.FailAsUnsupported(SyscallName(number), ENOSYS)
      : thread.call.closed_files.empty() ? handler(thread)
                                         : HandleOnClosedFiles(thread, handler);
  network_.DeliverLoopback();
  if (thread.tracee.ended()) return false;
  if (outcome.blocks()) {
    thread.call.has_blocked = true;
    Block(thread, thread.call.deadline.value_or(kNever));
    return false;
  }
  if (const auto& disk = thread.call.disk_request;
      disk != nullptr && disk->error != 0)
    NoteDiskError(SyscallName(number),
                  shared_state_.syscalls.site_file_of(thread), disk->error);
  if (outcome.kind == Outcome::Kind::kReturn) {
    thread.tracee.SetSyscallResult(outcome.result);
    if (shared_state_.audited) AuditSyscall(thread, outcome.result);
  } else if (shared_state_.audited) {
    AuditSyscall(thread, thread.tracee.RunSyscall());
  }
  const Nanos wait = ThrottleDelayAfter(outcome, &thread);
  thread.in_syscall = false;
  thread.call = {.number = number};
  if (thread.tracee.ended()) return false;
  if (wait > 0) Deschedule(thread, wait);
  return wait == 0;
}

bool Kernel::IsOutOfTime() {
  if (shared_state_.out_of_time && shared_state_.out_of_time() &&
      !shared_state_.sampler) {
    shared_state_.sampler.emplace();
  }
  return shared_state_.sampler.has_value();
}

void Kernel::Resume(Thread& thread, int signal) {
  thread.tracee.Continue(signal, shared_state_.sampler ? 0 : Tracee::kWaitStep);
}

// Lets the thread compute until its next trapped call.
bool Kernel::RunUntilSyscall(Thread& thread) {
  using Stop = Tracee::Stop;
  Tracee& tracee = thread.tracee;
  SpinDetector watch(shared_state_.max_cpu_without_syscall,
                     &thread.spin_search_effort);
  int entries = 0;
  clock_.PublishToGuest();
  Resume(thread);
  while (!tracee.ended()) {
    if (tracee.stop() == Stop::kRunning) {
      if (!CheckRunningThread(thread, &watch)) return false;
    } else if (tracee.stop() == Stop::kSyscallEntry) {
      thread.call = {.number = tracee.syscall_number(),
                     .arguments = tracee.arguments()};
      if (!syscall_table().IsUntrapped(tracee.syscall_number(),
                                       tracee.arguments()))
        break;
      RecordSigtrapAction(thread);
      if (shared_state_.audited) AuditSyscall(thread, tracee.RunSyscall());
      Resume(thread);
    } else if (tracee.stop() != Stop::kSignal) {
      Resume(thread);
    } else if (!HandleSignalStop(thread, &entries)) {
      return false;
    }
  }
  ChargeCpuTime(thread, clock_.CollectReadCost());
  return !tracee.ended();
}

bool Kernel::CheckRunningThread(Thread& thread, SpinDetector* watch) {
  Tracee& tracee = thread.tracee;
  if (IsOutOfTime()) {
    shared_state_.sampler->Poll(thread);
    if (!shared_state_.sampler->done()) return true;
    if (shared_state_.on_out_of_time) shared_state_.on_out_of_time();
    return false;
  }
  const SpinDetector::PollResult finding = watch->Poll(tracee);
  if (finding == SpinDetector::PollResult::kSpinning) {
    ++shared_state_.stats.spin_loops;
    ChargeCpuTime(thread, clock_.CollectReadCost());
    thread.last_spin_sleep = std::clamp(2 * thread.last_spin_sleep,
                                        kFirstSpinSleep, kLongestSpinSleep);
    Deschedule(thread, thread.last_spin_sleep);
    return false;
  }
  if (finding == SpinDetector::PollResult::kOverCpuLimit) {
    tracee.Interrupt();
    ReportUnsupported(
        thread.process,
        absl::StrCat("a loop without syscalls that cannot be preempted (",
                     DescribeThread(thread), ")"));
    Signal(thread.process, SIGKILL);
  }
  return true;
}

bool Kernel::HandleSignalStop(Thread& thread, int* entries) {
  if (const Breakpoint* const breakpoint = HandleBreakpointHit(thread)) {
    return PassBreakpoint(thread, *breakpoint, entries);
  }
  using Kind = cpu::InstructionEmulator::Kind;
  const Kind kind = EmulateInstruction(thread);
  const bool is_clock = kind == Kind::kClockRead;
  if (kind == Kind::kOther) {
    Resume(thread, SignalToDeliver(thread));
  } else if (is_clock ? clock_.HasReadingsLeft()
                      : ++*entries < kMaxTrapsPerTurn) {
    Resume(thread);
  } else {
    ChargeCpuTime(thread, clock_.CollectReadCost() +
                              (is_clock ? 0 : kMaxTrapsPerTurn * kSyscallCost));
    runnable_.push_back(&thread);
    return false;
  }
  return true;
}

bool Kernel::PassBreakpoint(Thread& thread, const Breakpoint& breakpoint,
                            int* entries) {
  const bool is_new_entry = thread.resume_breakpoint != breakpoint.address;
  if (!is_new_entry) thread.resume_breakpoint = 0;
  bool is_watched = false;
  for (const std::string& name : breakpoint.watched_names) {
    if (!shared_state_.watches_function(name)) continue;
    is_watched = true;
    if (is_new_entry &&
        shared_state_.on_function({.node = runtime()->id(),
                                   .at = runtime()->busy_until(),
                                   .function = name,
                                   .hold_id = ++shared_state_.last_hold_id})) {
      thread.hold_id = shared_state_.last_hold_id;
      thread.resume_breakpoint = breakpoint.address;
      ChargeCpuTime(thread, clock_.CollectReadCost());
      Block(thread, kNever);
      return false;
    }
  }
  if (!is_watched) {
    RemoveBreakpoint(thread, breakpoint);
  } else if (++*entries == kMaxTrapsPerTurn) {
    thread.resume_breakpoint = breakpoint.address;
    ChargeCpuTime(thread,
                  clock_.CollectReadCost() + kMaxTrapsPerTurn * kSyscallCost);
    runnable_.push_back(&thread);
    return false;
  } else if (!StepOverBreakpoint(thread, breakpoint)) {
    return true;
  }
  Resume(thread);
  return true;
}

void Kernel::AuditSyscall(const Thread& thread, std::int64_t result) {
  const bool has_data = !thread.tracee.ended();
  shared_state_.audit.AddSyscall(
      {.at = runtime()->busy_until(),
       .node = runtime()->id(),
       .thread = thread.id,
       .program = thread.process.program,
       .name = SyscallName(thread.call.number),
       .arguments = thread.call.arguments,
       .result = has_data ? result : 0},
      has_data ? shared_state_.syscalls.audit_data_of(thread, result) : "");
}

}  // namespace wringer::sim::guest
