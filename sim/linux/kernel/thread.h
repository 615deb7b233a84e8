// The threads and processes of a node, and the ways in which a syscall
// waits.
//
// No guest sleeps in the real kernel. A call that must wait stays at its
// seccomp stop, and its handler runs again when the thread is woken.
#ifndef WR_SIM_LINUX_KERNEL_THREAD_H_
#define WR_SIM_LINUX_KERNEL_THREAD_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/disk/data_directory.h"
#include "sim/linux/guests.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/host/tracee.h"
#include "sim/linux/kernel/breakpoints.h"
#include "sim/linux/kernel/go_monitor.h"
#include "sim/linux/kernel/guest_clock.h"
#include "sim/linux/kernel/syscall_table.h"

namespace wringer::sim::guest {

class AioContext;  // syscalls/aio_syscalls.cc
class Kernel;
struct Process;

// Events that cannot be polled on a descriptor. A syscall that waits for one is
// retried whenever it occurs.
enum class WakeEvent : std::uint8_t {
  kNone,
  kSignal,  // a signal was sent to the process, or a child has ended
  // A file lock, a semaphore, a FIFO or the backlog of a Unix socket may have
  // become available.
  kResourceReleased,
  kAioCompletion,
};

// The kernel turns this result into EINTR, or repeats the call.
inline constexpr std::int64_t kRestartSyscall = -512;

// A trapped syscall, and the state that its handler keeps between retries.
struct SyscallState {
  long number = 0;
  Arguments arguments{};
  std::optional<Nanos> deadline{};  // on the guests' monotonic clock
  bool follows_wall_clock =
      false;  // `deadline` moves if a fault sets that clock
  std::uint64_t bytes_done = 0;
  std::uint64_t items_done = 0;  // messages of recvmmsg, requests of io_submit
  // The part that must happen only once is done.
  bool one_time_work_done = false;
  std::int64_t result = 0;
  // The address of the syscall's temporary signal mask; 0 if it has none.
  std::uint64_t signal_mask_address = 0;
  bool interruptible = false;
  // The call did no work: it has read a clock, or polled without success.
  bool did_no_work = false;
  bool wrote_output = false;  // it has written to the node's log
  WakeEvent awaited_event = WakeEvent::kNone;
  std::shared_ptr<DiskRequest> disk_request{};
  int lock_holder = 0;  // the process for which F_SETLKW waits
  bool has_blocked = false;
  bool has_other_arguments = false;  // than the guest's, as for a short write
  // The files whose descriptors were closed after that, by the index of the
  // argument. See closed_files.h.
  std::map<std::size_t, Descriptor> closed_files{};

  struct FutexWait {
    std::uint64_t address = 0;
    std::uint32_t bitset = 0;
    bool shared = false;
    std::uint64_t wake_order = 0;  // waiters are woken in this order
    bool woken = false;
  };
  std::optional<FutexWait> futex{};
};

struct Thread {
  Thread(Kernel* owner, Process* member_of, const Tracee& real);

  std::uint64_t arg(std::size_t i) const { return call.arguments[i]; }
  int int_arg(std::size_t i) const { return int(call.arguments[i]); }

  // ---- for handlers ----
  // Only the first timeout or deadline of a call counts.
  void SetTimeout(Nanos timeout);
  void SetDeadline(Nanos deadline);
  void SetDeadlineOnClock(int clock, Nanos time);  // CLOCK_REALTIME or the like
  bool DeadlineExpired();
  Nanos TimeLeft();
  // True if a signal would interrupt the call. If not, the next one wakes the
  // thread.
  bool HasSignal();
  // Ends the call because of a signal. If `restarts`, SA_RESTART applies.
  Outcome Interrupt(bool restarts);
  // Blocks until `change` or a signal. Call it after the real call has run
  // without success.
  Outcome BlockUntil(WakeEvent change);
  // Blocks until call.disk is done.
  Outcome WaitForDisk();
  // Records `what` as refused, and returns the error.
  Outcome Refuse(Slice what, int error);
  // Like Refuse, but the run then gets no verdict.
  Outcome FailAsUnsupported(Slice what, int error);

  Kernel& kernel;
  Process& process;
  Tracee tracee;
  int id;  // as the guest knows it
  enum class State : std::uint8_t { kRunnable, kBlocked, kGone };
  State state = State::kRunnable;
  bool in_syscall = false;
  std::uint64_t hold_id = 0;  // not 0: the ticket for Kernel::ReleaseHeldThread
  // The thread's turn has ended at this breakpoint, which it will hit again.
  std::uint64_t resume_breakpoint = 0;
  SyscallState call;

  // The thread is woken when one of these descriptors is ready. They are
  // copies, and would hide a close, so they are held only while it is blocked.
  struct PolledDescriptor {
    Descriptor copy;
    short events = 0;
  };
  std::vector<PolledDescriptor> awaited_descriptors;
  Alarm timeout;
  bool may_have_signal = false;            // if false, nobody has sent it one
  int last_signal = 0;                     // that was delivered to it
  int idle_syscalls = 0;                   // in a row
  int eagain_syscalls = 0;                 // in a row, apart from idle calls
  std::int64_t prints_since_blocking = 0;  // since its last call that blocked
  std::uint64_t clear_child_tid = 0;
  int nice = 0;  // only reported; it does not affect the schedule
  Nanos cpu_time = 0;
  Nanos last_spin_sleep = 0;  // the last one, since the last trapped call
  std::int64_t spin_search_effort = 0;  // see SpinDetector
};

// How long a nonblocking call waits if it finds nothing to do, after this many
// unsuccessful attempts. It is 0 at first, and then grows. Otherwise a polling
// loop would make a million calls per simulated second.
Nanos PollingBackoff(int attempts);

// The argument of rt_sigaction.
struct SignalAction {
  static constexpr std::uint64_t kIgnore = 1;
  std::uint64_t handler = 0;
  std::uint64_t flags = 0;
  std::uint64_t restorer = 0;
  SignalSet mask = 0;
};

// The real, effective and saved id.
using CredentialIds = std::array<std::uint32_t, 3>;

struct Process {
  // True for the first process of the node's own command, or of its setup.
  bool IsEntryPoint() const {
    return command && command->role != Command::Role::kExtra;
  }

  pid_t host_id = 0;
  int id = 0;  // as the guests know it
  Descriptor pidfd{};
  std::string program{};
  Process* parent = nullptr;  // null: process 1
  // Set if this is the first process of a command.
  std::optional<Command> command{};
  Command ancestor_command{};  // the command from which it descends
  // What the first process of a command is about to execute; else empty.
  std::string exec_target{};
  // In a container they can change, but the real kernel knows only root.
  CredentialIds user_ids{};
  CredentialIds group_ids{};
  // The first has the id of the process.
  std::vector<std::unique_ptr<Thread>> threads{};
  Thread* vfork_parent = nullptr;  // waits until our execve or end
  int parent_thread = 0;           // its exit sends `parent_death_signal`
  int parent_death_signal = 0;
  bool is_subreaper = false;  // it adopts the orphans among its descendants
  // After F_SETOWN, the real kernel may send it SIGIO during any call of any
  // guest, so the supervisor looks at its pending signals after each turn.
  bool may_receive_sigio = false;
  SignalSet seen_pending_signals = 0;
  // The last argument of rt_sigaction for SIGSEGV, if that has set a handler.
  std::optional<SignalAction> segv_action{};
  std::optional<SignalAction> trap_action{};  // unless it is the default
  // It belongs to GuestNode::command on a node with a disk.
  bool is_server = false;
  bool after_disk_error = false;           // see ProcessCrash
  std::set<int> unreported_sync_errors{};  // descriptors; see sync_errors.h
  // One list for each mapping, sorted by address. Forked processes share the
  // lists, which also have the breakpoints that were removed from memory.
  std::vector<std::shared_ptr<const std::vector<Breakpoint>>> breakpoints{};
  ProcessCrash crash{};  // the stack and dump, once a fatal signal has come

  struct PosixTimer {
    int clock = 0;
    std::unique_ptr<IntervalTimer> timer{};
  };
  std::unique_ptr<IntervalTimer> real_timer{};  // alarm, setitimer
  std::map<int, PosixTimer> timers{};
  int next_timer_id = 0;

  Nanos started_at = 0;  // on the guests' monotonic clock
  Nanos cpu_time = 0;
  Nanos children_cpu_time = 0;  // of those that have ended
  // ITIMER_VIRTUAL and ITIMER_PROF, which run on `cpu_time`.
  struct CpuTimer {
    int signal = 0;
    Nanos deadline = kNever;
    Nanos interval = 0;
  };
  std::array<CpuTimer, 2> cpu_timers{{{SIGVTALRM}, {SIGPROF}}};

  // By the id that io_setup has returned.
  std::map<std::uint64_t, std::shared_ptr<AioContext>> aio_contexts{};
  GoMonitor go_monitor{};
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_THREAD_H_
