// The registers of arm64, through ptrace.
//
// At the stops of PTRACE_SYSCALL, the kernel shows a flag in place of x7, and
// ignores writes to it. So registers from such a stop may be stored only at
// another one of that kind.
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/ucontext.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>

#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest::cpu {
namespace {

constexpr std::size_t kSyscallRegister = 8;
constexpr std::size_t kLinkRegister = 30;

// Reads or writes the first bytes of a register set. Returns their number.
template <typename T>
std::size_t TransferRegisterSet(int request, pid_t thread, long set, T* value) {
  iovec buffer{value, sizeof *value};
  const long result = ::syscall(SYS_ptrace, request, thread, set, &buffer);
  return result == 0 ? buffer.iov_len : 0;
}

}  // namespace

void Registers::Load(pid_t thread) {
  const std::size_t size =
      TransferRegisterSet(PTRACE_GETREGSET, thread, NT_PRSTATUS, &raw_.general);
  raw_.is_64_bit = size == sizeof raw_.general;
  TransferRegisterSet(PTRACE_GETREGSET, thread, NT_ARM_SYSTEM_CALL, &raw_.call);
}

void Registers::Store(pid_t thread) const {
  RawRegisters copy = raw_;
  TransferRegisterSet(PTRACE_SETREGSET, thread, NT_PRSTATUS, &copy.general);
  TransferRegisterSet(PTRACE_SETREGSET, thread, NT_ARM_SYSTEM_CALL, &copy.call);
}

std::uint64_t Registers::pc() const { return raw_.general.pc; }
std::uint64_t Registers::sp() const { return raw_.general.sp; }
void Registers::set_pc(std::uint64_t address) { raw_.general.pc = address; }
bool Registers::Is64Bit() const { return raw_.is_64_bit; }

long Registers::syscall_number() const { return raw_.call; }
void Registers::SetSyscall(long number) { raw_.call = int(number); }
void Registers::SetResult(std::int64_t result) {
  raw_.general.regs[0] = std::uint64_t(result);
}

Arguments Registers::arguments() const {
  Arguments arguments;
  std::copy_n(raw_.general.regs, arguments.size(), arguments.begin());
  return arguments;
}

void Registers::SetArguments(const Arguments& arguments) {
  std::ranges::copy(arguments, raw_.general.regs);
}

void Registers::PrepareSyscall(std::uint64_t instruction, long number,
                               const Arguments& arguments) {
  set_pc(instruction);
  raw_.general.regs[kSyscallRegister] = std::uint64_t(number);
  SetSyscall(-1);  // so that the kernel does not restart an earlier one
  SetArguments(arguments);
}

bool Registers::SkipHardwareBreakpoint() { return false; }

std::string Registers::ComparisonKey(bool /*ignores_low_bits*/) const {
  constexpr std::uint64_t kArithmeticFlags = 0xf000'0000;
  Registers copy = *this;
  copy.raw_.general.pstate &= kArithmeticFlags;
  return std::string(copy.ToCoreFileLayout());
}

Slice Registers::ToCoreFileLayout() const {
  return {reinterpret_cast<const char*>(&raw_.general), sizeof raw_.general};
}

std::vector<std::uint64_t> Registers::ToDwarfLayout() const {
  std::vector<std::uint64_t> values(std::begin(raw_.general.regs),
                                    std::end(raw_.general.regs));
  values.push_back(sp());
  return values;
}

std::uint64_t Registers::ReturnFromFunction(WordReader) {
  return raw_.general.pc = raw_.general.regs[kLinkRegister];
}

// The frame is Linux's struct rt_sigframe.
std::optional<Registers> Registers::FromSignalFrame(std::uint64_t pc,
                                                    std::uint64_t sp,
                                                    WordReader read_word) {
  // mov x8, #SYS_rt_sigreturn; svc #0
  constexpr std::uint64_t kTrampoline = 0xd400'0001'd280'1168;
  constexpr std::uint32_t kFirstRecord = 0x4650'8001;  // FPSIMD_MAGIC
  const std::uint64_t context =
      sp + sizeof(siginfo_t) + offsetof(ucontext_t, uc_mcontext);
  // Without an unwind table for the handler, `sp` is only a guess.
  if (read_word(pc) != kTrampoline ||
      std::uint32_t(read_word(context + offsetof(mcontext_t, __reserved))) !=
          kFirstRecord) {
    return std::nullopt;
  }
  Registers before;
  std::uint64_t at = context + offsetof(mcontext_t, regs);
  for (auto& value : before.raw_.general.regs) {
    value = read_word(at);
    at += sizeof value;
  }
  before.raw_.general.sp = read_word(context + offsetof(mcontext_t, sp));
  before.raw_.general.pc = read_word(context + offsetof(mcontext_t, pc));
  return before;
}

void ReadResult(pid_t thread, std::int64_t* result) {
  TransferRegisterSet(PTRACE_GETREGSET, thread, NT_PRSTATUS, result);
}

void WriteResult(pid_t thread, std::int64_t result) {
  TransferRegisterSet(PTRACE_SETREGSET, thread, NT_PRSTATUS, &result);
}

std::string VectorRegisters(pid_t thread) {
  std::array<char, sizeof(user_fpsimd_struct)> area{};
  TransferRegisterSet(PTRACE_GETREGSET, thread, NT_PRFPREG, &area);
  return {area.data(), area.size()};
}

bool SetHardwareBreakpoint(pid_t thread, std::uint64_t address) {
  constexpr std::uint32_t kEnabledInUserMode = 0b1111 << 5 | 0b101;
  // The beginning of the kernel's user_hwdebug_state.
  struct {
    std::uint64_t info, address;
    std::uint32_t control, padding;
  } first{0, address, address == 0 ? 0 : kEnabledInUserMode, 0};
  return TransferRegisterSet(PTRACE_SETREGSET, thread, NT_ARM_HW_BREAK,
                             &first) != 0;
}

// Watchpoints serve only to find counters, and there are none: see
// IsMemoryIncrement.
bool SetWatchpoint(pid_t, std::uint64_t) { return false; }
bool HitWatchpoint(pid_t) { return false; }

}  // namespace wringer::sim::guest::cpu
