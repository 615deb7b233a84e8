// Signals that interrupt waiting calls, and the timers that send them.
#include <dlfcn.h>
#include <link.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/signalfd.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>

#include "tests/sim/linux/programs/programs.h"

namespace wringer::guest_programs {
namespace {

volatile sig_atomic_t handled = 0;
int wake_pipe[2];

void Handle(int signal, void (*handler)(int), int flags = 0) {
  struct sigaction action{};
  action.sa_handler = handler;
  action.sa_flags = flags;
  sigaction(signal, &action, nullptr);
}

void Count(int) { handled = handled + 1; }

sigset_t Only(int signal) {
  sigset_t set;
  sigemptyset(&set);
  if (signal != 0) sigaddset(&set, signal);
  return set;
}

// It repeats, so one of the signals comes while the caller waits.
void TickEvery(long micros) {
  const itimerval every{{0, micros}, {0, micros}};
  setitimer(ITIMER_REAL, &every, nullptr);
}

void InterruptWaits() {
  Show("pipe", pipe(wake_pipe));
  Handle(SIGALRM, Count);
  TickEvery(2000);
  char byte;
  Show("read", read(wake_pipe[0], &byte, 1));
  Show("pause", pause());
  Show("poll", poll(nullptr, 0, -1));
  timespec left{1000, 0};
  Show("nanosleep", nanosleep(&left, &left));
  Show("some time is left", left.tv_sec > 0 && left.tv_sec <= 1000);
  epoll_event event;
  Show("epoll_wait", epoll_wait(epoll_create1(0), &event, 1, -1));
  sem_t semaphore;
  sem_init(&semaphore, 0, 0);
  Show("sem_wait", sem_wait(&semaphore));
  Handle(SIGALRM, [](int) { (void)!write(wake_pipe[1], "x", 1); }, SA_RESTART);
  Show("restarted read", read(wake_pipe[0], &byte, 1));
  TickEvery(0);
}

void WaitWithMasks() {
  const sigset_t user = Only(SIGUSR1);
  const sigset_t none = Only(0);
  Handle(SIGUSR1, Count);
  sigprocmask(SIG_BLOCK, &user, nullptr);
  handled = 0;
  raise(SIGUSR1);
  Show("poll while blocked", poll(nullptr, 0, 1));
  Show("sigsuspend", sigsuspend(&none));
  raise(SIGUSR1);
  Show("ppoll", ppoll(nullptr, 0, nullptr, &none));
  raise(SIGUSR1);
  Show("pselect", pselect(0, nullptr, nullptr, nullptr, nullptr, &none));
  Show("handled", handled);
  const timespec brief{0, 1000};
  Show("sigtimedwait", sigtimedwait(&user, nullptr, &brief));

  std::thread sender([] {
    usleep(1000);
    sigqueue(getpid(), SIGUSR1, {42});
  });
  siginfo_t info;
  Show("sigwaitinfo", sigwaitinfo(&user, &info));
  Show("value", info.si_int);
  sender.join();
}

void ReadSignals() {
  const sigset_t user = Only(SIGUSR2);
  sigprocmask(SIG_BLOCK, &user, nullptr);
  const int file = signalfd(-1, &user, SFD_NONBLOCK);
  signalfd_siginfo info;
  Show("no signal", read(file, &info, sizeof info));
  const int epoll = epoll_create1(0);
  epoll_event event{EPOLLIN, {}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, file, &event);
  std::thread sender([] {
    usleep(1000);
    kill(getpid(), SIGUSR2);
  });
  Show("ready", epoll_wait(epoll, &event, 1, -1));
  Show("read", read(file, &info, sizeof info));
  Show("signal", info.ssi_signo);
  Show("from us", pid_t(info.ssi_pid) == getpid());
  Show("ready again", epoll_wait(epoll, &event, 1, 0));
  sender.join();
}

void SignalOneThread() {
  Handle(SIGHUP, Count);
  const sigset_t hang_up = Only(SIGHUP);
  sigprocmask(SIG_BLOCK, &hang_up, nullptr);
  std::thread waiter([] {
    const sigset_t none = Only(0);
    Show("other thread", sigsuspend(&none));
  });
  pthread_kill(waiter.native_handle(), SIGHUP);
  waiter.join();
}

template <typename F>
void TakesAtLeast2Ms(const char* what, F wait) {
  const auto start = std::chrono::steady_clock::now();
  Show(what, wait());
  Show("waited", std::chrono::steady_clock::now() - start >=
                     std::chrono::milliseconds(2));
}

void TimerFiles() {
  const int file = timerfd_create(CLOCK_MONOTONIC, 0);
  itimerspec setting{{}, {0, 2'000'000}};
  std::uint64_t count = 0;
  TakesAtLeast2Ms("timerfd", [&] {
    timerfd_settime(file, 0, &setting, nullptr);
    return read(file, &count, sizeof count);
  });
  Show("expirations", long(count));
  setting.it_interval = setting.it_value;
  timerfd_settime(file, 0, &setting, nullptr);
  usleep(7000);
  Show("read", read(file, &count, sizeof count));
  Show("three or more", count >= 3);
  const itimerspec off{};
  timerfd_settime(file, 0, &off, &setting);
  Show("old interval", setting.it_interval.tv_nsec);
  pollfd entry{file, POLLIN | POLLOUT, 0};
  Show("disarmed", poll(&entry, 1, 3));
}

void PosixTimers() {
  const sigset_t wanted = Only(SIGRTMIN);
  sigprocmask(SIG_BLOCK, &wanted, nullptr);
  sigevent event{};
  event.sigev_signo = SIGRTMIN;
  event.sigev_value.sival_int = 7;
  timer_t timer;
  Show("timer_create", timer_create(CLOCK_MONOTONIC, &event, &timer));
  siginfo_t info;
  TakesAtLeast2Ms("timer", [&] {
    const itimerspec setting{{}, {0, 2'000'000}};
    timer_settime(timer, 0, &setting, nullptr);
    return sigwaitinfo(&wanted, &info);
  });
  Show("of a timer", info.si_code == SI_TIMER);
  Show("value", info.si_int);
  Show("timer_delete", timer_delete(timer));
  alarm(100000);
  Show("alarm was set", alarm(0) > 90000);
}

// Go looks for the version of the vDSO's functions, and needs one.
void VersionOfVdso() {
  link_map* vdso = nullptr;
  dlinfo(dlopen("linux-vdso.so.1", RTLD_LAZY | RTLD_NOLOAD), RTLD_DI_LINKMAP,
         &vdso);
  const Elf64_Dyn* entry = vdso->l_ld;
  while (entry->d_tag != DT_NULL && entry->d_tag != DT_VERDEF) ++entry;
  Show("has versions", entry->d_tag == DT_VERDEF);
}

}  // namespace

void Signals() {
  InterruptWaits();
  WaitWithMasks();
  ReadSignals();
  SignalOneThread();
}

void Timers() {
  using namespace std::chrono_literals;
  TakesAtLeast2Ms("usleep", [] { return usleep(2000); });
  TakesAtLeast2Ms("poll", [] { return poll(nullptr, 0, 2); });
  timeval limit{0, 2000};
  TakesAtLeast2Ms("select",
                  [&] { return select(0, nullptr, nullptr, nullptr, &limit); });
  Show("time left", limit.tv_usec);
  TakesAtLeast2Ms("condition", [] {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    return std::condition_variable().wait_until(
        lock, std::chrono::system_clock::now() + 3ms, [] { return false; });
  });
  TakesAtLeast2Ms("busy loop", [] {
    const auto end = std::chrono::steady_clock::now() + 2ms;
    while (std::chrono::steady_clock::now() < end) {
    }
    return 0;
  });
  timeval now;
  const time_t before = time(nullptr);
  gettimeofday(&now, nullptr);
  Show("clocks agree", before > 0 && now.tv_sec >= before &&
                           now.tv_sec < before + 1000 && now.tv_usec < 1000000);
  const timespec wrong{0, 1'000'000'000};
  Show("bad sleep", nanosleep(&wrong, nullptr));
  TimerFiles();
  PosixTimers();
  VersionOfVdso();
}

}  // namespace wringer::guest_programs
