#include "sim/linux/kernel/breakpoints.h"

#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "sim/linux/kernel/kernel.h"
#include "sim/linux/kernel/signal_delivery.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr SignalSet kSigtrapBit = SignalBit(SIGTRAP);
// A stripped program with fewer functions is taken for a tool such as mv.
constexpr std::size_t kMinStrippedFunctions = 1000;

// Their functions say nothing about the code that they run.
bool IsInterpreter(Slice path) {
  Slice name = path.substr(path.rfind('/') + 1);
  name = name.substr(0, name.find_first_of(".0123456789"));
  constexpr Slice kNames[] = {"bash", "beam", "busybox", "java",   "node",
                              "perl", "php",  "pypy",    "python", "ruby"};
  return std::ranges::find(kNames, name) != std::end(kNames);
}

// The path with the name by which the program was started. Debian's
// redis-server, for example, is a symbolic link to redis-check-rdb.
std::string PathAsStarted(const Process& process, const std::string& path) {
  const std::size_t name = path.rfind('/') + 1;
  // The kernel shortens the name.
  if (absl::StartsWith(path.substr(name), process.program)) return path;
  return path.substr(0, name) + process.program;
}

// Returns null if the file's functions do not count.
ProgramCoverage* CoverageOf(FunctionCoverage* all, const std::string& path,
                            const SymbolTable& symbols) {
  const std::vector<ElfFunction>& functions = symbols.functions();
  if (functions.empty() ||
      (symbols.stripped() && functions.size() < kMinStrippedFunctions)) {
    return nullptr;
  }
  auto known = all->find(path);
  if (known == all->end()) {
    std::vector<std::string> packages;
    for (const ElfFunction& one : functions) packages.push_back(one.Package());
    known = all->try_emplace(path, std::move(packages)).first;
  }
  // Another run may have built a different program at this path.
  return known->second.size() == functions.size() ? &known->second : nullptr;
}

// By offset in the file.
std::map<std::uint64_t, std::vector<std::string>> WatchedNames(
    const SharedKernelState& run, const SymbolTable& symbols) {
  std::map<std::uint64_t, std::vector<std::string>> names;
  if (!run.watches_function) return names;
  for (const auto* list : {&symbols.functions(), &symbols.aliases()}) {
    for (const ElfFunction& function : *list) {
      std::string name = function.DisplayName();
      if (name.empty() || !run.watches_function(name)) continue;
      std::vector<std::string>& known = names[function.offset];
      if (std::ranges::find(known, name) == known.end()) {
        known.push_back(std::move(name));
      }
    }
  }
  return names;
}

// Puts a breakpoint at `at`, and returns what was there. Does nothing if the
// guest would notice a step over that instruction.
std::optional<cpu::CodeUnit> PatchBreakpoint(std::string* code,
                                             std::uint64_t at) {
  cpu::CodeUnit original = 0;
  if (at >= code->size() || code->size() - at < sizeof original)
    return std::nullopt;
  std::memcpy(&original, code->data() + at, sizeof original);
  if (original == cpu::kBreakpoint ||
      !cpu::CanSingleStep(Slice(*code).substr(at))) {
    return std::nullopt;
  }
  std::memcpy(code->data() + at, &cpu::kBreakpoint, sizeof original);
  return original;
}

// Go's FIPS 140 module can verify a checksum of its own code.
bool VerifiesOwnCode(const ElfFunction& function) {
  return function.is_go && absl::StrContains(function.name, "fips");
}

void SetCode(Tracee& tracee, std::uint64_t address, cpu::CodeUnit code) {
  const std::uint64_t aligned = address / 8 * 8;
  auto word = tracee.Read<std::uint64_t>(aligned);
  std::memcpy(reinterpret_cast<char*>(&word) + (address - aligned), &code,
              sizeof code);
  tracee.PatchWord(aligned, word);
}

const Breakpoint* FindBreakpoint(const Process& process,
                                 std::uint64_t address) {
  // A later mapping may have replaced an earlier one.
  for (auto list = process.breakpoints.rbegin();
       list != process.breakpoints.rend(); ++list) {
    const auto found =
        std::ranges::lower_bound(**list, address, {}, &Breakpoint::address);
    if (found != (*list)->end() && found->address == address) return &*found;
  }
  return nullptr;
}

// If SIGTRAP was blocked or ignored, the kernel has unblocked it and reset its
// action. Without a handler that leaves no trace, so we assume that it was
// blocked if SIGILL is: programs block all of these signals or none.
void UndoForcedTrap(Thread& thread) {
  Tracee& tracee = thread.tracee;
  const std::optional<SignalAction>& action = thread.process.trap_action;
  const SignalSet mask = tracee.SignalMask();
  bool was_blocked = (mask & SignalBit(SIGILL)) != 0;
  if (action) {
    const ThreadStatus status = tracee.Status();
    const bool was_reset =
        ((status.caught | status.ignored) & kSigtrapBit) == 0;
    if (was_reset) RestoreSignalAction(thread, SIGTRAP, *action);
    if (action->handler != SignalAction::kIgnore) was_blocked = was_reset;
  }
  if (was_blocked) tracee.SetSignalMask(mask | kSigtrapBit);
}

}  // namespace

void InsertBreakpoints(Thread& thread, const CodeMapping& mapping) {
  SharedKernelState& run = thread.kernel.shared_state();
  Tracee& tracee = thread.tracee;
  if (!thread.process.is_server) return;
  const bool counts = run.coverage != nullptr && !IsInterpreter(mapping.path) &&
                      mapping.path == LinkTarget(tracee.ProcPath("exe"));
  if (!counts && !run.watches_function) return;
  const SymbolTable& symbols =
      run.symbols.SymbolsOf(thread.kernel.sandbox().OpenRegular(mapping.path));
  ProgramCoverage* const coverage =
      counts ? CoverageOf(run.coverage,
                          PathAsStarted(thread.process, mapping.path), symbols)
             : nullptr;
  const auto watched = WatchedNames(run, symbols);
  if (coverage == nullptr && watched.empty()) return;

  std::string code = tracee.ReadBytes(mapping.address, mapping.size);
  const auto planted = std::make_shared<std::vector<Breakpoint>>();
  for (std::size_t i = 0; i < symbols.functions().size(); ++i) {
    const ElfFunction& function = symbols.functions()[i];
    const std::uint64_t at = function.offset - mapping.offset;
    const auto names = watched.find(function.offset);
    const bool is_new = coverage != nullptr && !coverage->reached(i) &&
                        !VerifiesOwnCode(function);
    if (!is_new && names == watched.end()) continue;
    const std::optional<cpu::CodeUnit> original = PatchBreakpoint(&code, at);
    if (!original) continue;
    planted->push_back({mapping.address + at, *original, coverage, i});
    if (names != watched.end()) planted->back().watched_names = names->second;
  }
  if (planted->empty()) return;
  thread.process.breakpoints.push_back(planted);
  // One write is much faster than thousands, but a kernel may forbid it.
  const Descriptor memory(
      ::open(tracee.ProcPath("mem").c_str(), O_WRONLY | O_CLOEXEC));
  if (coverage != nullptr &&
      ::pwrite(memory.get(), code.data(), code.size(),
               off_t(mapping.address)) == ssize_t(code.size())) {
    return;
  }
  for (const Breakpoint& one : *planted)
    SetCode(tracee, one.address, cpu::kBreakpoint);
}

const Breakpoint* HandleBreakpointHit(Thread& thread) {
  Tracee& tracee = thread.tracee;
  if (tracee.signal() != SIGTRAP) return nullptr;
  cpu::Registers registers = tracee.registers();
  const std::optional<std::uint64_t> address =
      cpu::BreakpointOf(tracee.SignalInfo(), registers.pc());
  const Breakpoint* const hit =
      address ? FindBreakpoint(thread.process, *address) : nullptr;
  if (hit == nullptr) {
    std::optional<SignalAction>& action = thread.process.trap_action;
    if (action && (action->flags & SA_RESETHAND) != 0) action.reset();
    return nullptr;
  }
  registers.set_pc(*address);
  tracee.SetRegisters(registers);
  UndoForcedTrap(thread);
  if (hit->coverage != nullptr) hit->coverage->MarkReached(hit->function_index);
  return hit;
}

// Without the ancestors, each process that they fork would hit it again.
void RemoveBreakpoint(Thread& thread, const Breakpoint& breakpoint) {
  for (Process* process = &thread.process;
       process != nullptr &&
       FindBreakpoint(*process, breakpoint.address) == &breakpoint;
       process = process->parent) {
    Tracee& tracee = process->threads.front()->tracee;
    if (tracee.Read<cpu::CodeUnit>(breakpoint.address) != cpu::kBreakpoint)
      continue;
    SetCode(tracee, breakpoint.address, breakpoint.original_code);
  }
}

bool StepOverBreakpoint(Thread& thread, const Breakpoint& breakpoint) {
  constexpr SignalSet kFaults = SignalBit(SIGSEGV) | SignalBit(SIGBUS) |
                                SignalBit(SIGILL) | SignalBit(SIGFPE);
  Tracee& tracee = thread.tracee;
  const SignalSet mask = tracee.SignalMask();
  // No handler may run while the breakpoint is gone.
  tracee.SetSignalMask((mask | ~kFaults) & ~kSigtrapBit);
  SetCode(tracee, breakpoint.address, breakpoint.original_code);
  // An interrupt of the SpinDetector may still be pending.
  while (tracee.Step() == Tracee::Stop::kTrap &&
         tracee.registers().pc() == breakpoint.address) {
  }
  if (tracee.ended()) return false;
  SetCode(tracee, breakpoint.address, cpu::kBreakpoint);
  const bool stepped =
      tracee.stop() == Tracee::Stop::kSignal && tracee.signal() == SIGTRAP;
  const std::optional<SignalAction>& action = thread.process.trap_action;
  if (stepped && action && action->handler == SignalAction::kIgnore) {
    RestoreSignalAction(thread, SIGTRAP, *action);
  }
  tracee.SetSignalMask(mask);
  return stepped;
}

void RecordSigtrapAction(Thread& thread) {
  if (thread.call.number != SYS_rt_sigaction || thread.int_arg(0) != SIGTRAP ||
      thread.arg(1) == 0) {
    return;
  }
  const auto action = thread.tracee.Read<SignalAction>(thread.arg(1));
  thread.process.trap_action =
      action.handler == 0 ? std::nullopt : std::optional(action);
}

}  // namespace wringer::sim::guest
