// The beginning and end of threads and processes, and waking for signals and
// futexes.
#include <linux/futex.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/linux/kernel/kernel.h"

namespace wringer::sim::guest {
namespace {

template <typename T>
void TransferOwnership(T* object, std::vector<std::unique_ptr<T>>* from,
                       std::vector<std::unique_ptr<T>>* to) {
  const auto found = std::find_if(from->begin(), from->end(), [&](auto& owner) {
    return owner.get() == object;
  });
  to->push_back(std::move(*found));
  from->erase(found);
}

// Processes may map a shared futex at different addresses, but always at the
// same offset in a page. Waking too many is allowed.
bool MayBeSameFutex(const Thread& waiter, const Process& waker,
                    std::uint64_t address, bool shared) {
  const SyscallState::FutexWait& wait = *waiter.call.futex;
  if (&waiter.process == &waker) return wait.address == address;
  return shared && wait.shared && (wait.address ^ address) % kPageBytes == 0;
}

std::string ProcEntryOf(const Process& process) {
  return absl::StrCat("/proc/", process.id);
}

}  // namespace

Thread& Kernel::AddProcess(const Tracee& tracee, Process* parent) {
  Process& process = *processes_.emplace_back(std::make_unique<Process>());
  process.host_id = tracee.id();
  process.pidfd = OpenProcess(tracee.id());
  process.parent = parent;
  process.started_at = clock_.Monotonic();
  const Container* const container = sandbox_->container();
  process.user_ids.fill(container != nullptr ? container->user : kGuestUser);
  process.group_ids.fill(container != nullptr ? container->group : kGuestUser);
  if (parent != nullptr) {
    process.program = parent->program;
    process.ancestor_command = parent->ancestor_command;
    process.user_ids = parent->user_ids;
    process.group_ids = parent->group_ids;
    process.segv_action = parent->segv_action;
    process.trap_action = parent->trap_action;
    process.is_server = parent->is_server;
    process.breakpoints = parent->breakpoints;
  }
  Thread& thread = AddThread(tracee, process);
  process.id = thread.id;
  // Without the link, other guests only miss /proc/ID.
  sandbox_->MakeLink(absl::StrCat(kRealProcDirectory, "/", process.id),
                     ProcEntryOf(process));
  return thread;
}

Thread& Kernel::AddThread(const Tracee& tracee, Process& process) {
  Thread& thread = *process.threads.emplace_back(
      std::make_unique<Thread>(this, &process, tracee));
  thread.may_have_signal = process.threads.front()->may_have_signal;
  last_pid_ = thread.id;
  runnable_.push_back(&thread);
  ScheduleTurn();
  return thread;
}

void Kernel::RetireThread(Thread& thread) {
  thread.state = Thread::State::kGone;
  thread.awaited_descriptors.clear();
  thread.call.closed_files.clear();
  thread.timeout.Cancel();
  if (thread.call.disk_request != nullptr)
    thread.call.disk_request->on_done = nullptr;
  std::erase(runnable_, &thread);
  for (const auto& process : processes_) {
    if (process->vfork_parent == &thread) process->vfork_parent = nullptr;
  }
  TransferOwnership(&thread, &thread.process.threads, &ended_threads_);
}

void Kernel::ReapProcess(Process& process) {
  int status = 0;
  while (!process.threads.empty()) {
    Thread& thread = *process.threads.back();
    if (thread.tracee.was_stuck_in_kernel()) {
      ReportUnsupported(process,
                        absl::StrCat(SyscallName(thread.call.number),
                                     ", which blocked in the host kernel"));
    }
    status = thread.tracee.Reap();
    RetireThread(thread);
  }
  sandbox_->ReapOrphans();
  sandbox_->Remove(ProcEntryOf(process));
  process.real_timer.reset();
  process.timers.clear();
  process.aio_contexts.clear();
  if (process.parent != nullptr) {
    process.parent->children_cpu_time +=
        process.cpu_time + process.children_cpu_time;
  }
  TransferOwnership(&process, &processes_, &ended_processes_);
  if (stopping_) return;
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS) {
    ReportUnsupported(process, "a 32-bit syscall");
  }
  const int signal =
      WIFSIGNALED(status) ? WTERMSIG(status) : process.crash.signal;
  if (IsCrashSignal(signal)) {
    shared_state_.on_crash({.node = runtime()->id(),
                            .at = runtime()->busy_until(),
                            .program = process.program,
                            .pid = process.id,
                            .signal = signal,
                            .stack = process.crash.stack,
                            .own_frames = process.crash.own_frames,
                            .dump = process.crash.dump,
                            .after_disk_error = process.after_disk_error});
  }
  NotifyProcessExit(process);
  if (!process.command) return;
  inputs_.erase(process.command->id);
  shared_state_.on_exit({.command = *process.command,
                         .at = runtime()->busy_until(),
                         .code = WIFSIGNALED(status) ? 128 + WTERMSIG(status)
                                                     : WEXITSTATUS(status)});
}

void Kernel::NotifyProcessExit(Process& process) {
  if (data_directory_ != nullptr) data_directory()->NoteProcessExit();
  virtual_files_.RemoveClosed();
  if (process.vfork_parent != nullptr) Wake(*process.vfork_parent);
  if (process.parent != nullptr) NoteSignal(*process.parent);
  WakeAll(WakeEvent::kResourceReleased);
  WakeWaitersOfDeadOwners();
  std::vector<Process*> orphans;
  for (const auto& other : processes_) {
    if (other->parent == &process) orphans.push_back(other.get());
  }
  Process* reaper = process.parent;
  while (reaper != nullptr && !reaper->is_subreaper) reaper = reaper->parent;
  for (Process* orphan : orphans) {
    orphan->parent = reaper;
    if (reaper != nullptr) orphan->parent_thread = reaper->id;
  }
  // It also inherits the children that have already ended.
  if (reaper != nullptr && reaper != process.parent) NoteSignal(*reaper);
  for (Process* orphan : orphans) Signal(*orphan, orphan->parent_death_signal);
  ScheduleTurn();
}

void Kernel::Signal(Process& process, int signal) {
  if (signal == 0 || process.threads.empty()) return;
  ::kill(process.host_id, signal);
  signal == SIGKILL ? ReapProcess(process) : NoteSignal(process);
}

void Kernel::SignalThread(Thread& thread, int signal) {
  ::syscall(SYS_tgkill, thread.process.host_id, thread.tracee.id(), signal);
  NoteSignal(thread.process, thread.id);
}

void Kernel::NoteSignal(Process& process, int thread_id) {
  bool taken = false;
  for (const auto& thread : process.threads) {
    if (thread_id != 0 && thread->id != thread_id) continue;
    thread->may_have_signal = true;
    if (thread->state != Thread::State::kBlocked) continue;
    if (thread->call.awaited_event == WakeEvent::kSignal) {
      Wake(*thread);
    } else if (!taken && thread->call.interruptible && thread->HasSignal()) {
      taken = true;
      Wake(*thread);
    }
  }
  virtual_files_.NoteSignal(process);
  ScheduleTurn();
}

void Kernel::WakeWaitersOfDeadOwners() {
  for (const auto& process : processes_) {
    for (const auto& thread : process->threads) {
      auto& wait = thread->call.futex;
      if (!wait || !wait->shared) continue;
      const auto word = thread->tracee.Read<std::uint32_t>(wait->address);
      if ((word & FUTEX_OWNER_DIED) == 0) continue;
      wait->woken = true;
      Wake(*thread);
    }
  }
}

int Kernel::WakeFutex(const Process& process, std::uint64_t address,
                      bool shared, int most, std::uint32_t bits) {
  std::vector<Thread*> waiters;
  for (const auto& other : processes_) {
    for (const auto& thread : other->threads) {
      const auto& wait = thread->call.futex;
      if (wait && !wait->woken && (wait->bitset & bits) != 0 &&
          MayBeSameFutex(*thread, process, address, shared)) {
        waiters.push_back(thread.get());
      }
    }
  }
  std::sort(waiters.begin(), waiters.end(), [](Thread* a, Thread* b) {
    return a->call.futex->wake_order < b->call.futex->wake_order;
  });
  // Of the waiters in other processes, we cannot tell which are the right ones.
  if (!shared) waiters.resize(std::min(waiters.size(), std::size_t(most)));
  for (Thread* waiter : waiters) {
    waiter->call.futex->woken = true;
    Wake(*waiter);
  }
  return std::min(int(waiters.size()), most);
}

}  // namespace wringer::sim::guest
