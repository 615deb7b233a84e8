// Recognises and emulates instructions of x86-64.
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "sim/linux/cpu/cpu.h"
#include "sim/linux/cpu/x86_64/cpuid.h"

namespace wringer::sim::guest::cpu {

// The stop is behind the int3.
std::optional<std::uint64_t> BreakpointOf(const siginfo_t& info,
                                          std::uint64_t pc) {
  if (info.si_code != SI_KERNEL) return std::nullopt;
  return pc - sizeof kBreakpoint;
}

// pushf and syscall would show the trap flag.
bool CanSingleStep(Slice code) {
  return !absl::StartsWith(code, "\x9c") && !absl::StartsWith(code, "\x0f\x05");
}

// `addq` and `incq`, with or without `lock`.
bool IsMemoryIncrement(Slice code) {
  absl::ConsumePrefix(&code, "\xf0");
  if (code.size() < 3 || (code[0] & 0xf8) != 0x48) return false;
  const bool adds = (code[2] & 0x38) == 0;  // the extension of the opcode
  return code[1] == '\x01' ||
         (adds && (code[1] == '\x83' || code[1] == '\xff'));
}

std::span<const std::uint64_t> GetrandomStubCode() {
  // push %rax; mov %rsp, %rdi; mov $4, %esi; xor %edx, %edx; mov $318, %eax;
  // syscall; pop %rax; ret
  static constexpr std::uint64_t kCode[] = {
      0x0000'04be'e789'4850, 0x0000'013e'b8d2'3100, 0xcccc'cccc'c358'050f};
  return kCode;
}

InstructionEmulator::Kind InstructionEmulator::Execute(
    Slice code, absl::FunctionRef<Nanos()> read_clock, Registers* registers) {
  constexpr std::uint64_t kCyclesPerNanosecond = 3;
  user_regs_struct& r = registers->raw_;
  if (absl::StartsWith(code, "\x0f\xa2")) {  // cpuid
    const CpuidResult result =
        SimulatedCpuid(std::uint32_t(r.rax), std::uint32_t(r.rcx));
    r.rax = result[kEax];
    r.rbx = result[kEbx];
    r.rcx = result[kEcx];
    r.rdx = result[kEdx];
    r.rip += 2;
    return Kind::kCpuIdentification;
  }
  const bool is_rdtscp = absl::StartsWith(code, "\x0f\x01\xf9");
  const bool is_rdtsc = absl::StartsWith(code, "\x0f\x31");
  if (!is_rdtscp && !is_rdtsc) return Kind::kOther;
  const std::uint64_t cycles =
      kCyclesPerNanosecond * std::uint64_t(read_clock());
  r.rax = cycles & 0xffff'ffff;
  r.rdx = cycles >> 32;
  if (is_rdtscp) r.rcx = 0;  // the number of the core
  r.rip += is_rdtscp ? 3 : 2;
  return Kind::kClockRead;
}

}  // namespace wringer::sim::guest::cpu
