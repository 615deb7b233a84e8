#include "sim/linux/host/spin_detector.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/host/memory_map.h"
#include "sim/linux/host/shared_page.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

using Stop = Tracee::Stop;

const auto kProtectionPageBytes = std::uint64_t(::getpagesize());
// A loop that writes more pages than this is taken for a computation.
constexpr std::size_t kMaxWrittenPages = 256;
// Limits the search for the canonical point to some tens of real seconds.
constexpr std::int64_t kMaxSearchStops = 1'000'000;
// A stop takes about 25 microseconds. A probe may use one for each of these
// spans of the thread's CPU time, so that it slows a computation only a little.
constexpr Nanos kCpuTimePerRegisterCheck = kMillisecond;
constexpr Nanos kCpuTimePerStateCheck = 250 * kMicrosecond;
constexpr std::int64_t kMinChecks = 16;
// Counters advance to a multiple of this. No host is fast enough to add half of
// it within the compute limit, so the result does not depend on the host.
constexpr std::uint64_t kCounterStride = std::uint64_t{1} << 40;
constexpr std::uint64_t kMaxIncrement = 16;
constexpr std::size_t kMaxCounters = 16;
// A cycle with counters is single-stepped once for each of them.
constexpr int kMaxStepsWithCounters = 20'000;
constexpr SignalSet kProbeSignals = SignalBit(SIGTRAP) | SignalBit(SIGSEGV);

std::uint64_t PageOf(std::uint64_t address) {
  return address / kProtectionPageBytes * kProtectionPageBytes;
}

bool IsInOurVdso(std::uint64_t address) {
  return address - kVdsoAddress < kVdsoBytes;
}

// One examination of a stopped thread. It runs the thread from one visit of a
// breakpoint to the next, and uses mprotect to learn which pages the thread
// writes and executes. The destructor undoes all of that.
class LoopProbe {
 public:
  explicit LoopProbe(Tracee* tracee)
      : tracee_(*tracee), mask_(tracee->SignalMask()) {
    // A blocked signal of a fault would remove the guest's handler.
    tracee_.SetSignalMask(mask_ & ~kProbeSignals);
  }
  ~LoopProbe();

  // Returns the length of the cycle in visits, if the state repeats within the
  // given numbers of visits; otherwise 0.
  std::int64_t FindCycle(std::int64_t register_checks,
                         std::int64_t state_checks);
  // REQUIRES: FindCycle has succeeded. Returns false if it gives up.
  bool MoveToCanonicalPoint();

 private:
  enum class Event : std::uint8_t {
    kTrap,             // at the breakpoint, or after a step
    kProtectionFault,  // an access to a protected page; see `fault_`
    kOtherStop,
  };

  std::uint64_t pc() const { return tracee_.registers().pc(); }
  bool SetBreakpoint(std::uint64_t address) {
    breakpoint_ = address;
    return tracee_.SetBreakpoint(address);
  }
  Event Resume(bool steps);
  // Runs to the breakpoint, and adds the pages that are written to `written_`.
  bool RunToBreakpoint();
  std::string RegisterSnapshot() const;
  std::string StateSnapshot() const;
  // Brent's cycle detection over `snapshot()` at the visits. It starts again
  // whenever another page is written.
  template <typename Snapshot>
  std::int64_t FindPeriod(std::int64_t visits, Snapshot snapshot);
  bool Protect(std::uint64_t low, std::uint64_t high, int protection);
  // Removes `right` from all mappings below `limit`.
  bool RevokeAccess(int right, std::uint64_t limit);
  void RestoreProtections();
  const Mapping* RevokedMappingAt(std::uint64_t address) const;
  std::optional<std::uint64_t> FindLowestInstruction();
  // Sets `counters_` to the words that grow from visit to visit.
  void FindCounters();
  // Steps through the cycle, and checks every access to the word.
  bool IsOnlyIncremented(std::uint64_t counter);

  Tracee& tracee_;
  const SignalSet mask_;
  std::vector<Mapping> mappings_;
  std::vector<Mapping> revoked_;
  std::set<std::uint64_t> written_;      // pages
  std::vector<std::uint64_t> counters_;  // addresses
  std::uint64_t breakpoint_ = 0;
  std::uint64_t fault_ = 0;
  bool lost_track_ = false;  // the last RunToBreakpoint has failed
  bool is_periodic_ = false;
};

// The thread may have stopped before a syscall, or at a fault of its own.
// Both happen again when it is resumed.
LoopProbe::~LoopProbe() {
  if (tracee_.ended()) return;
  tracee_.SetBreakpoint(0);
  RestoreProtections();
  tracee_.SetSignalMask(mask_);
}

LoopProbe::Event LoopProbe::Resume(bool steps) {
  if (steps) {
    if (!cpu::CanSingleStep(tracee_.NextInstruction()))
      return Event::kOtherStop;
    tracee_.Step();
  } else {
    // Until the cycle is proven, the thread may never reach the breakpoint.
    Stop stop = tracee_.ContinueUntilSyscall();
    while (stop == Stop::kRunning && is_periodic_) stop = tracee_.Await();
    // The signal of our breakpoint or fault may be queued behind the interrupt,
    // and must not reach the guest.
    if (stop == Stop::kRunning && tracee_.Interrupt() == Stop::kTrap &&
        (tracee_.Status().pending & kProbeSignals) != 0) {
      for (stop = tracee_.ContinueUntilSyscall(); stop == Stop::kRunning;) {
        stop = tracee_.Await();
      }
    }
  }
  if (tracee_.stop() == Stop::kSyscallExit) tracee_.PostponeSyscall();
  if (tracee_.stop() != Stop::kSignal) return Event::kOtherStop;
  const siginfo_t info = tracee_.SignalInfo();
  if (info.si_signo == SIGTRAP) {
    const std::optional<std::uint64_t> planted = cpu::BreakpointOf(info, pc());
    if (!planted) return Event::kTrap;
    cpu::Registers before = tracee_.registers();
    before.set_pc(*planted);
    tracee_.SetRegisters(before);
    return Event::kOtherStop;
  }
  fault_ = reinterpret_cast<std::uint64_t>(info.si_addr);
  const bool is_ours = info.si_signo == SIGSEGV &&
                       info.si_code == SEGV_ACCERR &&
                       RevokedMappingAt(fault_) != nullptr;
  return is_ours ? Event::kProtectionFault : Event::kOtherStop;
}

bool LoopProbe::RunToBreakpoint() {
  lost_track_ = true;
  Event event = Event::kOtherStop;
  while ((event = Resume(/*steps=*/false)) == Event::kProtectionFault) {
    const std::uint64_t page = PageOf(fault_);
    if (written_.size() == kMaxWrittenPages || !written_.insert(page).second ||
        !Protect(page, page + kProtectionPageBytes,
                 RevokedMappingAt(page)->protection())) {
      return false;
    }
  }
  lost_track_ = event != Event::kTrap;
  return !lost_track_;
}

std::string LoopProbe::RegisterSnapshot() const {
  return tracee_.registers().ComparisonKey(
             /*ignores_low_bits=*/!counters_.empty()) +
         cpu::VectorRegisters(tracee_.id());
}

// A page that does not change within the cycle has no effect on the order of
// the states. So it does not matter that `written_` may have such pages.
std::string LoopProbe::StateSnapshot() const {
  std::string state = RegisterSnapshot();
  for (const std::uint64_t page : written_) {
    std::string bytes = tracee_.ReadBytes(page, kProtectionPageBytes);
    bytes.resize(kProtectionPageBytes);
    for (const std::uint64_t counter : counters_) {
      if (PageOf(counter) == page) bytes.replace(counter - page, 8, 8, '\0');
    }
    state += bytes;
  }
  return state;
}

template <typename Snapshot>
std::int64_t LoopProbe::FindPeriod(std::int64_t visits, Snapshot snapshot) {
  std::string reference;
  std::int64_t distance = 0;
  for (std::int64_t span = 1; visits-- > 0 && RunToBreakpoint();) {
    std::string now = snapshot();
    ++distance;
    if (now == reference) return distance;
    if (distance < span && now.size() == reference.size()) continue;
    if (distance == span) span *= 2;
    reference = std::move(now);
    distance = 0;
  }
  return 0;
}

bool LoopProbe::Protect(std::uint64_t low, std::uint64_t high, int protection) {
  return tracee_.InjectSyscall(kSyscallInstruction, SYS_mprotect,
                               {low, high - low, std::uint64_t(protection)}) ==
         0;
}

bool LoopProbe::RevokeAccess(int right, std::uint64_t limit) {
  for (Mapping mapping : mappings_) {
    mapping.high = std::min(mapping.high, limit);
    const int protection = mapping.protection();
    if (mapping.low >= mapping.high || (protection & right) == 0) continue;
    // Inject needs our vDSO, and guests do not use the host's.
    if (right == PROT_EXEC &&
        (IsInOurVdso(mapping.low) || mapping.path.starts_with("[v"))) {
      continue;
    }
    revoked_.push_back(mapping);
    if (!Protect(mapping.low, mapping.high, protection & ~right)) return false;
  }
  return true;
}

void LoopProbe::RestoreProtections() {
  for (const Mapping& mapping : std::exchange(revoked_, {})) {
    // The main stack may have grown meanwhile, with the reduced protection.
    const int extent = mapping.path == "[stack]" ? PROT_GROWSDOWN : 0;
    Protect(mapping.low, mapping.high, mapping.protection() | extent);
  }
}

const Mapping* LoopProbe::RevokedMappingAt(std::uint64_t address) const {
  const auto found = std::find_if(
      revoked_.begin(), revoked_.end(),
      [&](const Mapping& mapping) { return mapping.contains(address); });
  return found == revoked_.end() ? nullptr : &*found;
}

std::int64_t LoopProbe::FindCycle(std::int64_t register_checks,
                                  std::int64_t state_checks) {
  // Comparing the registers first is cheap, and rules out most computations.
  if (IsInOurVdso(pc()) || !SetBreakpoint(pc()) ||
      FindPeriod(register_checks, [this] { return RegisterSnapshot(); }) == 0) {
    return 0;
  }
  mappings_ = ParseMemoryMap(ReadText(tracee_.ProcPath("maps")));
  if (!RevokeAccess(PROT_WRITE, ~std::uint64_t{0})) return 0;
  const auto state = [this] { return StateSnapshot(); };
  std::int64_t period = FindPeriod(state_checks, state);
  if (period == 0 && !lost_track_) {
    FindCounters();
    if (counters_.empty() || counters_.size() > kMaxCounters) return 0;
    period = FindPeriod(state_checks, state);
    for (const std::uint64_t counter : counters_) {
      if (period == 0 || !IsOnlyIncremented(counter)) return 0;
    }
  }
  is_periodic_ = period != 0;
  return period;
}

void LoopProbe::FindCounters() {
  // The breakpoint may be in a function that each turn calls several times.
  constexpr int kSamples = 4;
  constexpr int kVisitsPerSample = 24;
  const std::vector<std::uint64_t> pages(written_.begin(), written_.end());
  using ReadCounterWords = std::vector<std::uint64_t>;
  const auto read = [this](std::uint64_t page) {
    ReadCounterWords words(kProtectionPageBytes / 8);
    ReadMemory(tracee_.id(), page, words.data(), kProtectionPageBytes);
    return words;
  };
  std::vector<ReadCounterWords> last;
  for (const std::uint64_t page : pages) last.push_back(read(page));
  std::map<std::uint64_t, int> times_grown;  // by address
  for (int sample = 0; sample < kSamples; ++sample) {
    for (int i = 0; i < kVisitsPerSample; ++i) {
      if (!RunToBreakpoint()) return;
    }
    for (std::size_t i = 0; i < pages.size(); ++i) {
      const ReadCounterWords now = read(pages[i]);
      for (std::size_t word = 0; word < now.size(); ++word) {
        if (now[word] > last[i][word]) ++times_grown[pages[i] + 8 * word];
      }
      last[i] = now;
    }
  }
  for (const auto& [address, times] : times_grown) {
    if (times == kSamples) counters_.push_back(address);
  }
}

bool LoopProbe::IsOnlyIncremented(std::uint64_t counter) {
  const std::string start = StateSnapshot();
  auto value = tracee_.Read<std::uint64_t>(counter);
  // Near the sign bit, or near the next stride, the host's speed would matter.
  if (value >> 62 != 0 || value % kCounterStride >= kCounterStride / 2 ||
      !tracee_.SetWatchpoint(counter)) {
    return false;
  }
  for (int steps = 0; steps < kMaxStepsWithCounters; ++steps) {
    const std::uint64_t instruction = pc();
    if (Resume(/*steps=*/true) != Event::kTrap) break;
    const std::uint64_t before =
        std::exchange(value, tracee_.Read<std::uint64_t>(counter));
    // A change that the watchpoint has missed shows that it does not work.
    if (tracee_.HitWatchpoint() ? !cpu::IsMemoryIncrement(tracee_.ReadBytes(
                                      instruction, cpu::kMaxDecodedBytes)) ||
                                      value - before > kMaxIncrement
                                : value != before) {
      break;
    }
    // This also removes the watchpoint.
    if (pc() == breakpoint_ && StateSnapshot() == start)
      return SetBreakpoint(pc());
  }
  return false;
}

// Runs through the cycle once. All code up to the lowest page so far is not
// executable, and only that page is single-stepped.
std::optional<std::uint64_t> LoopProbe::FindLowestInstruction() {
  const std::string start = StateSnapshot();
  std::uint64_t lowest = pc();
  if (!RevokeAccess(PROT_EXEC, PageOf(lowest) + kProtectionPageBytes))
    return std::nullopt;
  const auto set_executable = [this](std::uint64_t address, bool executable) {
    const int protection = RevokedMappingAt(address)->protection();
    return Protect(PageOf(address), PageOf(address) + kProtectionPageBytes,
                   executable ? protection : protection & ~PROT_EXEC);
  };
  bool is_open = false;  // the page of `lowest` is executable
  for (std::int64_t stops = 0; stops < kMaxSearchStops; ++stops) {
    const bool is_inside = PageOf(pc()) == PageOf(lowest);
    if (!is_inside && std::exchange(is_open, false)) {
      set_executable(lowest, false);
    }
    const std::uint64_t from = pc();
    const Event event = Resume(/*steps=*/is_inside);
    if (event == Event::kOtherStop) break;
    if (pc() < lowest && !IsInOurVdso(pc())) {
      if (PageOf(pc()) != PageOf(lowest)) is_open = false;
      lowest = pc();
    }
    if (event == Event::kProtectionFault) {
      if (!set_executable(fault_, true)) break;
      is_open |= PageOf(fault_) == PageOf(lowest);
    }
    // On arm64, the fault of a closed page comes before the breakpoint's trap.
    const bool has_arrived = event == Event::kTrap || pc() != from;
    if (has_arrived && pc() == breakpoint_ && StateSnapshot() == start)
      return lowest;
  }
  return std::nullopt;
}

bool LoopProbe::MoveToCanonicalPoint() {
  RestoreProtections();
  const std::optional<std::uint64_t> lowest = FindLowestInstruction();
  RestoreProtections();
  if (!lowest || !SetBreakpoint(*lowest) || !RunToBreakpoint()) return false;
  const std::string first = StateSnapshot();
  std::string smallest = first;
  std::int64_t smallest_at = 0;
  std::int64_t period = 1;
  for (;; ++period) {
    if (period == kMaxSearchStops || !RunToBreakpoint()) return false;
    std::string state = StateSnapshot();
    if (state == first) break;
    if (state > smallest) continue;
    smallest = std::move(state);
    smallest_at = period;
  }
  while (smallest_at-- > 0 && RunToBreakpoint()) {
  }
  if (StateSnapshot() != smallest) return false;
  for (const std::uint64_t counter : counters_) {
    const auto value = tracee_.Read<std::uint64_t>(counter);
    tracee_.Write(counter, value - value % kCounterStride + kCounterStride);
  }
  // One more cycle recomputes the flags that depend on the counters.
  while (!counters_.empty() && period-- > 0 && RunToBreakpoint()) {
  }
  return true;
}

}  // namespace

SpinDetector::PollResult SpinDetector::Poll(Tracee& tracee) {
  const Nanos cpu_time = tracee.CpuTime();
  if (!first_cpu_time_) first_cpu_time_ = cpu_time;
  const Nanos used = cpu_time - *first_cpu_time_;
  if (used > cpu_limit_) return PollResult::kOverCpuLimit;
  if (used <= next_probe_cpu_time_) {
    tracee.Await();
    return PollResult::kNoSpin;
  }
  // Probes are slow, so they become rarer in a long computation.
  next_probe_cpu_time_ = 2 * used;
  if (tracee.Interrupt() != Stop::kTrap) return PollResult::kNoSpin;
  // A fault resets an ignored signal, and a pending one would be delivered.
  const ThreadStatus status = tracee.Status();
  if (((status.ignored | status.pending) & kProbeSignals) == 0) {
    LoopProbe probe(&tracee);
    const std::int64_t known = kMinChecks + 4 * search_effort_;
    const std::int64_t period =
        probe.FindCycle(known + used / kCpuTimePerRegisterCheck,
                        known + used / kCpuTimePerStateCheck);
    search_effort_ = period != 0 ? period : search_effort_ / 2;
    if (period != 0 && probe.MoveToCanonicalPoint())
      return PollResult::kSpinning;
  }
  tracee.Continue();
  return PollResult::kNoSpin;
}

}  // namespace wringer::sim::guest
