#include "sim/guest/host/spin_probe.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kLongestCycle = 100;  // instructions
// A loop that counts in memory may show the same registers to one probe.
constexpr int kProbesOfASpin = 4;

std::string StateOfThread(const Tracee& tracee) {
  constexpr std::uint64_t kArithmeticFlags = 0xcd5;
  user_regs_struct registers = tracee.registers();
  registers.eflags &= kArithmeticFlags;
  registers.orig_rax = 0;
  return {reinterpret_cast<const char*>(&registers), sizeof registers};
}

bool IsAfterStep(const Tracee& tracee) {
  return tracee.stop() == Tracee::Stop::kSignal && tracee.signal() == SIGTRAP &&
         tracee.SignalInfo().si_code == TRAP_TRACE;
}

// Refuses syscall and pushf, because these would show the trap flag.
bool StepInLoop(Tracee& tracee) {
  const std::string code = tracee.ReadBytes(tracee.registers().rip, 2);
  if (code.empty() || code == "\x0f\x05" || code[0] == '\x9c') return false;
  tracee.Step();
  return IsAfterStep(tracee);
}

// Steps to the smallest state of the cycle, and returns it; "" if there is no
// short cycle.
std::string StepThroughCycle(Tracee& tracee) {
  std::vector<std::string> cycle;
  do {
    cycle.push_back(StateOfThread(tracee));
    if (cycle.size() > kLongestCycle || !StepInLoop(tracee)) return "";
  } while (StateOfThread(tracee) != cycle.front());
  const auto smallest = std::min_element(cycle.begin(), cycle.end());
  for (auto state = cycle.begin(); state != smallest; ++state) {
    if (!StepInLoop(tracee)) return "";
  }
  return StateOfThread(tracee) == *smallest ? *smallest : "";
}

// The SIGTRAP of a step would remove the guest's handler if it were blocked.
std::string FindCycle(Tracee& tracee) {
  const SignalSet blocked = tracee.SignalMask() & SignalBit(SIGTRAP);
  tracee.SetSignalMask(tracee.SignalMask() & ~blocked);
  std::string cycle = StepThroughCycle(tracee);
  tracee.SetSignalMask(tracee.SignalMask() | blocked);
  return cycle;
}

}  // namespace

SpinWatch::Finding SpinWatch::Look(Tracee& tracee) {
  const Nanos cpu_time = tracee.CpuTime();
  if (!first_cpu_time_) first_cpu_time_ = cpu_time;
  const Nanos used = cpu_time - *first_cpu_time_;
  if (used > limit_) return Finding::kEndless;
  if (used <= next_probe_) {
    tracee.Await();
    return Finding::kNothing;
  }
  if (tracee.Interrupt() != Tracee::Stop::kTrap) return Finding::kNothing;
  const std::string former = std::exchange(cycle_, FindCycle(tracee));
  equal_probes_ = cycle_.empty() ? 0 : cycle_ == former ? equal_probes_ + 1 : 1;
  if (equal_probes_ == kProbesOfASpin) return Finding::kSpins;
  // Probes are slow, so make them rarer in a long computation.
  next_probe_ = cycle_.empty() ? used + used / 2 : used;
  if (tracee.stop() == Tracee::Stop::kTrap || IsAfterStep(tracee)) {
    tracee.Continue();
  }
  return Finding::kNothing;
}

}  // namespace wringer::sim::guest
