// Recognises and emulates instructions of arm64. The encodings are those of the
// Arm Architecture Reference Manual for A-profile, chapter C4.
#include <cstring>

#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest::cpu {
namespace {

// 0, which is invalid, if `code` is too short.
CodeUnit InstructionAt(Slice code, std::size_t at) {
  CodeUnit instruction = 0;
  if (at + sizeof instruction <= code.size()) {
    std::memcpy(&instruction, code.data() + at, sizeof instruction);
  }
  return instruction;
}

// ldxr, stxr and their variants, including those for pairs.
bool IsExclusiveLoadOrStore(CodeUnit instruction) {
  return (instruction & 0x3fa0'0000) == 0x0800'0000 ||
         (instruction & 0xbfa0'0000) == 0x8820'0000;
}

}  // namespace

// The stop is before the brk.
std::optional<std::uint64_t> BreakpointOf(const siginfo_t& info,
                                          std::uint64_t pc) {
  if (info.si_code != TRAP_BRKPT) return std::nullopt;
  return pc;
}

// A stop between an exclusive load and its store makes the store fail, so a
// program that is stepped would retry for ever.
bool CanSingleStep(Slice code) {
  constexpr CodeUnit kLoads = 1 << 22;
  if (InstructionAt(code, 0) == kSyscall) return false;
  for (std::size_t at = 0; at < kMaxDecodedBytes; at += sizeof(CodeUnit)) {
    const CodeUnit instruction = InstructionAt(code, at);
    if (IsExclusiveLoadOrStore(instruction))
      return at > 0 && (instruction & kLoads) != 0;
  }
  return true;
}

// Compilers load a counter into a register, even for an atomic addition.
bool IsMemoryIncrement(Slice) { return false; }

// Here, libstdc++ asks the kernel anyway.
std::span<const std::uint64_t> GetrandomStubCode() { return {}; }

InstructionEmulator::Kind InstructionEmulator::Execute(
    Slice code, absl::FunctionRef<Nanos()> read_clock, Registers* registers) {
  // mrs, with the number of the target register in the lowest bits.
  constexpr CodeUnit kTarget = 0x1f;
  constexpr CodeUnit kReadFrequency = 0xd53b'e000;       // CNTFRQ_EL0
  constexpr CodeUnit kReadCounter = 0xd53b'e040;         // CNTVCT_EL0
  constexpr CodeUnit kReadCounterInOrder = 0xd53b'e0c0;  // CNTVCTSS_EL0
  const CodeUnit instruction = InstructionAt(code, 0);
  const CodeUnit operation = instruction & ~kTarget;
  const bool is_clock =
      operation == kReadCounter || operation == kReadCounterInOrder;
  if (!is_clock && operation != kReadFrequency) return Kind::kOther;
  // The counter runs at 1 GHz, as Armv8.6 requires.
  const Nanos value = is_clock ? read_clock() : kSecond;
  user_regs_struct& r = registers->raw_.general;
  // Number 31 discards the value.
  if (const CodeUnit target = instruction & kTarget; target != kTarget) {
    r.regs[target] = std::uint64_t(value);
  }
  r.pc += sizeof instruction;
  return is_clock ? Kind::kClockRead : Kind::kCpuIdentification;
}

}  // namespace wringer::sim::guest::cpu
