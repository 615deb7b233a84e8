// usage: guest_programs NAME
#include <signal.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <sys/sem.h>
#include <sys/stat.h>
#include <unistd.h>
#include <x86intrin.h>

#include <atomic>
#include <chrono>
#include <map>
#include <random>
#include <string>
#include <thread>

#include "tests/sim/guest/programs/programs.h"

namespace wringer::guest_programs {
namespace {

// Prints what differs between two runs on a real machine.
void Entropy() {
  long random = 0;
  Show("getrandom", getrandom(&random, sizeof random, 0));
  long given = 0;
  std::memcpy(&given, reinterpret_cast<void*>(getauxval(AT_RANDOM)), 8);
  int ends[2];
  Show("pipe", pipe(ends));
  struct stat status;
  fstat(ends[0], &status);
  std::printf("%lx %lx %x %llu %p %d %lu %ld %ld\n", random, given,
              std::random_device()(), __rdtsc(), static_cast<void*>(&status),
              getpid(), status.st_ino, status.st_mtim.tv_nsec,
              std::chrono::system_clock::now().time_since_epoch().count());
  std::string order;
  const auto append = [&order](char letter) {
    for (int i = 0; i < 100 && access("/", F_OK) == 0; ++i) order += letter;
  };
  std::thread other(append, 'a');
  append('b');
  other.join();
  std::puts(order.c_str());
}

void RdtscWithSegvBlocked() {
  signal(SIGSEGV, [](int) {});
  sigset_t all, old, during;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, &old);
  Show("has cycles", __rdtsc() > 0);
  sigprocmask(SIG_SETMASK, &old, &during);
  Show("still blocked", sigismember(&during, SIGSEGV));
  Show("still handled", signal(SIGSEGV, SIG_DFL) != SIG_DFL);
}

// One thread waits for another, without a system call.
template <bool kCounts>
void Spin() {
  std::atomic<bool> go = false;
  std::thread other([&go] {
    usleep(500);
    go = true;
  });
  long turns = 0;
  while (!go) {
    if (kCounts) asm volatile("inc %0" : "+r"(turns));
  }
  other.join();
  Show("went on after", turns);
}

void Semaphore() { Show("semget", semget(IPC_PRIVATE, 1, 0600)); }

}  // namespace
}  // namespace wringer::guest_programs

int main(int argc, char** argv) {
  using namespace wringer::guest_programs;
  const std::map<std::string, void (*)()> programs = {
      {"sockets", Sockets},     {"signals", Signals},
      {"timers", Timers},       {"files", Files},
      {"processes", Processes}, {"entropy", Entropy},
      {"spin", Spin<false>},    {"count", Spin<true>},
      {"semaphore", Semaphore}, {"rdtsc", RdtscWithSegvBlocked}};
  if (argc != 2 || !programs.contains(argv[1])) return 2;
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  programs.at(argv[1])();
  std::puts("done");
}
