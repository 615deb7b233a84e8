// Clocks, sleeping and timers. All are simulated.
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/times.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

bool IsCpuClock(int clock) {
  return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID ||
         clock == CLOCK_THREAD_CPUTIME_ID;
}

// Returns nothing if there is no such clock.
std::optional<Nanos> TimeOfClock(const Thread& thread, int clock) {
  if (!IsCpuClock(clock)) {
    constexpr int kRemovedClock = 10;
    if (clock > CLOCK_TAI || clock == kRemovedClock) return std::nullopt;
    return thread.kernel.clocks().Read(clock);
  }
  // A negative clock encodes the id of a thread or process; 0 is the caller.
  constexpr int kPerThread = 4;
  const int id = clock < 0 ? ~(clock >> 3) : 0;
  const bool of_thread =
      clock < 0 ? (clock & kPerThread) != 0 : clock == CLOCK_THREAD_CPUTIME_ID;
  if (id == 0) return of_thread ? thread.cpu_time : thread.process.cpu_time;
  for (const auto& other : thread.process.threads) {
    if (of_thread && other->id == id) return other->cpu_time;
  }
  for (const auto& process : thread.kernel.processes()) {
    if (!of_thread && process->id == id) return process->cpu_time;
  }
  return std::nullopt;
}

Outcome ClockGettime(Thread& thread) {
  GuestClock& clock = thread.kernel.clocks();
  Tracee& tracee = thread.tracee;
  thread.call.did_no_work = true;
  switch (thread.call.number) {
    case SYS_clock_gettime: {
      const std::optional<Nanos> time = TimeOfClock(thread, thread.int_arg(0));
      if (!time) return -EINVAL;
      return tracee.Write(thread.arg(1), ToTimespec(*time)) ? 0 : -EFAULT;
    }
    case SYS_clock_getres:
      if (!TimeOfClock(thread, thread.int_arg(0))) return -EINVAL;
      tracee.Write(thread.arg(1), ToTimespec(1));
      return 0;
    case SYS_gettimeofday:
      tracee.Write(thread.arg(0), ToTimeval(clock.Read(CLOCK_REALTIME)));
      tracee.Write(thread.arg(1), std::uint64_t{0});  // struct timezone
      return 0;
    case SYS_times:
      tracee.Write(thread.arg(0),
                   tms{thread.process.cpu_time / kClockTick, 0,
                       thread.process.children_cpu_time / kClockTick, 0});
      return clock.Monotonic() / kClockTick;
    default:
      const time_t seconds = clock.Read(CLOCK_REALTIME) / kSecond;
      tracee.Write(thread.arg(0), seconds);
      return seconds;
  }
}

Outcome Nanosleep(Thread& thread) {
  const bool plain = thread.call.number == SYS_nanosleep;
  const bool absolute = !plain && (thread.arg(1) & TIMER_ABSTIME) != 0;
  const auto wanted = thread.tracee.Read<timespec>(thread.arg(plain ? 0 : 2));
  if (wanted.tv_sec < 0 || wanted.tv_nsec < 0 || wanted.tv_nsec >= kSecond) {
    return -EINVAL;
  }
  if (!plain && IsCpuClock(thread.int_arg(0))) {
    return thread.Refuse("a sleep on a CPU-time clock", EINVAL);
  }
  if (absolute) {
    thread.SetDeadlineOnClock(thread.int_arg(0), ToNanos(wanted));
  } else {
    thread.SetTimeout(ToNanos(wanted));
  }
  if (thread.DeadlineExpired()) return 0;
  if (!thread.HasSignal()) return Outcome::Block();
  if (!absolute) {
    thread.tracee.Write(thread.arg(plain ? 1 : 3),
                        ToTimespec(thread.TimeLeft()));
  }
  return -EINTR;
}

Outcome SchedYield(Thread& thread) {
  thread.call.did_no_work = true;
  thread.SetTimeout(1);
  return thread.DeadlineExpired() ? 0 : Outcome::Block();
}

std::unique_ptr<IntervalTimer> MakeTimer(
    Kernel& kernel, std::function<void(std::uint64_t)> expire) {
  return std::make_unique<IntervalTimer>(kernel.runtime(), &kernel.clocks(),
                                         std::move(expire));
}

// timer_settime and timerfd_settime have the same arguments.
Outcome SetTimer(Thread& thread, IntervalTimer& timer, int clock) {
  thread.tracee.Write(thread.arg(3), timer.Get());
  timer.Set(thread.tracee.Read<itimerspec>(thread.arg(2)), clock,
            (thread.arg(1) & TIMER_ABSTIME) != 0);
  return 0;
}

// --------------------------------------------------------- alarm, setitimer

IntervalTimer& RealTimerOf(Thread& thread) {
  Process& process = thread.process;
  if (process.real_timer == nullptr) {
    process.real_timer = MakeTimer(
        thread.kernel, [&kernel = thread.kernel, &process](std::uint64_t) {
          kernel.Signal(process, SIGALRM);
        });
  }
  return *process.real_timer;
}

Outcome AlarmSyscall(Thread& thread) {
  IntervalTimer& timer = RealTimerOf(thread);
  const Nanos left = ToNanos(timer.Get().it_value);
  timer.Set({{}, {std::uint32_t(thread.arg(0)), 0}});
  return left == 0 ? 0 : std::max<Nanos>((left + kSecond / 2) / kSecond, 1);
}

itimerspec CpuTimerSetting(const Process& process,
                           const Process::CpuTimer& timer) {
  const Nanos left =
      timer.deadline == kNever
          ? 0
          : std::max(timer.deadline - process.cpu_time, kMicrosecond);
  return {ToTimespec(timer.interval), ToTimespec(left)};
}

Outcome SetitimerOrGetitimer(Thread& thread) {
  const int which = thread.int_arg(0);
  if (which < ITIMER_REAL || which > ITIMER_PROF) return -EINVAL;
  const bool sets = thread.call.number == SYS_setitimer;
  const auto wanted = thread.tracee.Read<itimerval>(thread.arg(1));
  if (sets && (wanted.it_value.tv_sec < 0 || wanted.it_value.tv_usec < 0)) {
    return -EINVAL;
  }
  Process& process = thread.process;
  Process::CpuTimer* cpu_timer =
      which == ITIMER_REAL ? nullptr
                           : &process.cpu_timers[std::size_t(which - 1)];
  const itimerspec old = cpu_timer == nullptr
                             ? RealTimerOf(thread).Get()
                             : CpuTimerSetting(process, *cpu_timer);
  thread.tracee.Write(thread.arg(sets ? 2 : 1),
                      itimerval{ToTimeval(ToNanos(old.it_interval)),
                                ToTimeval(ToNanos(old.it_value))});
  if (!sets) return 0;
  const Nanos value = ToNanos(wanted.it_value);
  const Nanos interval = ToNanos(wanted.it_interval);
  if (cpu_timer == nullptr) {
    RealTimerOf(thread).Set({ToTimespec(interval), ToTimespec(value)});
  } else {
    cpu_timer->deadline =
        value == 0 || value == kNever ? kNever : process.cpu_time + value;
    cpu_timer->interval = interval == kNever ? 0 : interval;
  }
  return 0;
}

// ------------------------------------------------------------- timer_create

// A timer has at most one pending signal, even if that is a real-time signal.
bool HasPendingExpiry(const Thread& thread, bool of_process, int timer) {
  return std::ranges::any_of(
      thread.tracee.QueuedSignals(of_process), [timer](const siginfo_t& info) {
        return info.si_code == SI_TIMER && info.si_timerid == timer;
      });
}

void NotifyOfExpiry(Kernel& kernel, Process& process, const sigevent& event,
                    int timer) {
  if (event.sigev_notify == SIGEV_NONE) return;
  if (event.sigev_signo == SIGKILL) return kernel.Signal(process, SIGKILL);
  siginfo_t info{};
  info.si_signo = event.sigev_signo;
  info.si_code = SI_TIMER;
  info.si_timerid = timer;
  info.si_value = event.sigev_value;
  if (event.sigev_notify != SIGEV_THREAD_ID) {
    if (!HasPendingExpiry(*process.threads.front(), true, timer)) {
      ::syscall(SYS_rt_sigqueueinfo, process.host_id, info.si_signo, &info);
    }
    return kernel.NoteSignal(process);
  }
  for (const auto& thread : process.threads) {
    if (thread->id != event._sigev_un._tid) continue;
    if (!HasPendingExpiry(*thread, false, timer)) {
      ::syscall(SYS_rt_tgsigqueueinfo, process.host_id, thread->tracee.id(),
                info.si_signo, &info);
    }
    kernel.NoteSignal(process, thread->id);
  }
}

Outcome TimerCreate(Thread& thread) {
  Process& process = thread.process;
  const int id = process.next_timer_id++;
  auto event = thread.tracee.Read<sigevent>(thread.arg(1));
  if (thread.arg(1) == 0) {
    event.sigev_signo = SIGALRM;
    event.sigev_value.sival_int = id;
  }
  if (IsCpuClock(thread.int_arg(0))) event.sigev_notify = SIGEV_NONE;
  process.timers[id] = {
      thread.int_arg(0),
      MakeTimer(thread.kernel,
                [&kernel = thread.kernel, &process, event, id](std::uint64_t) {
                  NotifyOfExpiry(kernel, process, event, id);
                })};
  return thread.tracee.Write(thread.arg(2), id) ? 0 : -EFAULT;
}

Outcome DispatchTimerSyscall(Thread& thread) {
  const auto found = thread.process.timers.find(thread.int_arg(0));
  if (found == thread.process.timers.end()) return -EINVAL;
  IntervalTimer& timer = *found->second.timer;
  if (thread.call.number == SYS_timer_settime) {
    return SetTimer(thread, timer, found->second.clock);
  }
  if (thread.call.number == SYS_timer_gettime) {
    thread.tracee.Write(thread.arg(1), timer.Get());
  }
  if (thread.call.number == SYS_timer_delete) {
    thread.process.timers.erase(found);
  }
  return 0;
}

// ------------------------------------------------------------------ timerfd

class TimerFile final : public VirtualFile {
 public:
  TimerFile(Kernel& kernel, int clock)
      : clock_(clock),
        timer_(MakeTimer(kernel, [this, &kernel](std::uint64_t periods) {
          // As on Linux, an unread timer has no further edges for EPOLLET.
          if (expirations_ == 0) MakeReadable();
          expirations_ += periods;
          kernel.ScheduleTurn();
        })) {}

  void Clear(const OpenFile& file) {
    expirations_ = 0;
    canceled_ = false;
    MakeUnreadable(file);
    MakeUnwritable(file);
  }

  Outcome SetOrGetTime(Thread& thread, const OpenFile& file) {
    if (thread.call.number == SYS_timerfd_gettime) {
      return thread.tracee.Write(thread.arg(1), timer_->Get()) ? 0 : -EFAULT;
    }
    if ((thread.int_arg(1) & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) !=
        0)
      return -EINVAL;
    Clear(file);
    timer_->set_on_clock_set(nullptr);
    if ((thread.arg(1) & TFD_TIMER_CANCEL_ON_SET) != 0) {
      timer_->set_on_clock_set([this, &kernel = thread.kernel] {
        if (expirations_++ == 0) MakeReadable();
        canceled_ = true;
        kernel.ScheduleTurn();
      });
    }
    return SetTimer(thread, *timer_, clock_);
  }

  Outcome Read(Thread& thread, OpenFile& file,
               const IoTransfer& into) override {
    if (into.size < sizeof expirations_) return -EINVAL;
    if (expirations_ == 0) return file.Wait(thread, POLLIN);
    if (canceled_) {
      Clear(file);
      return -ECANCELED;
    }
    into.Scatter(thread, 0,
                 {reinterpret_cast<char*>(&expirations_), sizeof expirations_});
    Clear(file);
    return std::int64_t{sizeof expirations_};
  }

 private:
  const int clock_;
  const std::unique_ptr<IntervalTimer> timer_;
  std::uint64_t expirations_ = 0;
  bool canceled_ = false;  // the wall clock was set
};

Outcome TimerfdCreate(Thread& thread) {
  const std::int64_t number = thread.kernel.virtual_files().Open(
      thread, std::make_unique<TimerFile>(thread.kernel, thread.int_arg(0)),
      thread.int_arg(1));
  if (number < 0) return number;
  const OpenFile file(thread, int(number));
  file.As<TimerFile>()->Clear(file);
  return number;
}

Outcome TimerfdSettimeOrGettime(Thread& thread) {
  const OpenFile file(thread, thread.int_arg(0));
  if (file.As<TimerFile>() == nullptr) return file.valid() ? -EINVAL : -EBADF;
  return file.As<TimerFile>()->SetOrGetTime(thread, file);
}

}  // namespace

void AddTimeSyscalls(SyscallTable* table) {
  table->Handle({SYS_clock_getres, SYS_gettimeofday, SYS_time}, ClockGettime);
  table->Handle({SYS_clock_gettime, SYS_times}, ClockGettime,
                Partial("CPU time counts syscalls (1 µs) and clock "
                        "readings (40 ns, or 2 µs for every seventh in a row). "
                        "Computing takes no time."));
  table->Handle({SYS_nanosleep}, Nanosleep);
  table->Handle({SYS_clock_nanosleep}, Nanosleep,
                Partial("CPU-time clocks are refused."));
  table->Handle({SYS_sched_yield}, SchedYield);
  table->Handle({SYS_alarm}, AlarmSyscall);
  table->Handle({SYS_setitimer, SYS_getitimer}, SetitimerOrGetitimer);
  table->Handle({SYS_timer_create}, TimerCreate,
                Partial("A timer on a CPU-time clock sends no signals. "
                        "Overruns are not counted."));
  table->Handle({SYS_timer_settime, SYS_timer_gettime, SYS_timer_getoverrun,
                 SYS_timer_delete},
                DispatchTimerSyscall);
  table->Handle({SYS_timerfd_create}, TimerfdCreate);
  table->Handle({SYS_timerfd_settime, SYS_timerfd_gettime},
                TimerfdSettimeOrGettime);
}

}  // namespace wringer::sim::guest
