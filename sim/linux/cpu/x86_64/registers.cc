// The registers of x86-64, through ptrace.
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>

#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest::cpu {
namespace {

constexpr std::size_t kResultOffset = offsetof(user_regs_struct, rax);

template <typename Data>
bool PtraceRequest(int request, pid_t thread, std::size_t address, Data data) {
  return ::syscall(SYS_ptrace, request, thread, address, data) == 0;
}

std::size_t DebugRegisterOffset(std::size_t number) {
  return offsetof(struct user, u_debugreg) + 8 * number;
}

bool SetDebugRegister(pid_t thread, std::size_t number, std::uint64_t value) {
  return PtraceRequest(PTRACE_POKEUSER, thread, DebugRegisterOffset(number),
                       value);
}

}  // namespace

void Registers::Load(pid_t thread) {
  PtraceRequest(PTRACE_GETREGS, thread, 0, &raw_);
}

void Registers::Store(pid_t thread) const {
  PtraceRequest(PTRACE_SETREGS, thread, 0, &raw_);
}

std::uint64_t Registers::pc() const { return raw_.rip; }
std::uint64_t Registers::sp() const { return raw_.rsp; }
void Registers::set_pc(std::uint64_t address) { raw_.rip = address; }

bool Registers::Is64Bit() const {
  constexpr std::uint64_t kCodeSegmentOf64Bits = 0x33;
  return raw_.cs == kCodeSegmentOf64Bits;
}

long Registers::syscall_number() const { return long(raw_.orig_rax); }
void Registers::SetSyscall(long number) {
  raw_.orig_rax = std::uint64_t(number);
}
void Registers::SetResult(std::int64_t result) {
  raw_.rax = std::uint64_t(result);
}

Arguments Registers::arguments() const {
  return {raw_.rdi, raw_.rsi, raw_.rdx, raw_.r10, raw_.r8, raw_.r9};
}

void Registers::SetArguments(const Arguments& arguments) {
  raw_.rdi = arguments[0];
  raw_.rsi = arguments[1];
  raw_.rdx = arguments[2];
  raw_.r10 = arguments[3];
  raw_.r8 = arguments[4];
  raw_.r9 = arguments[5];
}

void Registers::PrepareSyscall(std::uint64_t instruction, long number,
                               const Arguments& arguments) {
  raw_.rip = instruction;
  raw_.rax = std::uint64_t(number);
  SetSyscall(-1);  // so that the kernel does not restart an earlier one
  SetArguments(arguments);
}

bool Registers::SkipHardwareBreakpoint() {
  constexpr std::uint64_t kResumeFlag = 1 << 16;
  if ((raw_.eflags & kResumeFlag) != 0) return false;
  raw_.eflags |= kResumeFlag;
  return true;
}

std::string Registers::ComparisonKey(bool ignores_low_bits) const {
  constexpr std::uint64_t kArithmeticFlags = 0xcd5;
  constexpr std::uint64_t kParityAndHalfCarry = 0x14;
  Registers copy = *this;
  copy.raw_.eflags &= kArithmeticFlags;
  if (ignores_low_bits) copy.raw_.eflags &= ~kParityAndHalfCarry;
  copy.raw_.orig_rax = 0;
  return std::string(copy.ToCoreFileLayout());
}

Slice Registers::ToCoreFileLayout() const {
  return {reinterpret_cast<const char*>(&raw_), sizeof raw_};
}

std::vector<std::uint64_t> Registers::ToDwarfLayout() const {
  const user_regs_struct& r = raw_;
  return {r.rax, r.rdx, r.rcx, r.rbx, r.rsi, r.rdi, r.rbp, r.rsp, r.r8,
          r.r9,  r.r10, r.r11, r.r12, r.r13, r.r14, r.r15, r.rip};
}

std::uint64_t Registers::ReturnFromFunction(WordReader read_word) {
  raw_.rip = read_word(raw_.rsp);
  raw_.rsp += 8;
  return raw_.rip;
}

// The trampoline is the C library's, and has an unwind table.
std::optional<Registers> Registers::FromSignalFrame(std::uint64_t,
                                                    std::uint64_t, WordReader) {
  return std::nullopt;
}

void ReadResult(pid_t thread, std::int64_t* result) {
  PtraceRequest(PTRACE_PEEKUSER, thread, kResultOffset, result);
}

void WriteResult(pid_t thread, std::int64_t result) {
  PtraceRequest(PTRACE_POKEUSER, thread, kResultOffset, result);
}

std::string VectorRegisters(pid_t thread) {
  std::string area(16 << 10, '\0');  // the layout of XSAVE
  iovec buffer{area.data(), area.size()};
  if (!PtraceRequest(PTRACE_GETREGSET, thread, NT_X86_XSTATE, &buffer)) {
    PtraceRequest(PTRACE_GETREGSET, thread, NT_PRFPREG, &buffer);
  }
  // Context switches change the address of the last x87 instruction, and the
  // header that says which parts are in use.
  std::fill(area.begin() + 6, area.begin() + 24, '\0');
  std::fill(area.begin() + 416, area.begin() + 576, '\0');
  area.resize(buffer.iov_len);
  return area;
}

// Debug register 0 has the breakpoint, and 1 the watchpoint. Register 7 enables
// them, and register 6 says which was hit.
bool SetHardwareBreakpoint(pid_t thread, std::uint64_t address) {
  if (address == 0) return SetDebugRegister(thread, 7, 0);
  return SetDebugRegister(thread, 0, address) && SetDebugRegister(thread, 7, 1);
}

bool SetWatchpoint(pid_t thread, std::uint64_t address) {
  constexpr std::uint64_t kBothWithAccessesOf8Bytes = 0b1011 << 20 | 0b101;
  return SetDebugRegister(thread, 1, address) &&
         SetDebugRegister(thread, 7, kBothWithAccessesOf8Bytes);
}

bool HitWatchpoint(pid_t thread) {
  std::uint64_t status = 0;
  PtraceRequest(PTRACE_PEEKUSER, thread, DebugRegisterOffset(6), &status);
  return (status & 0b10) != 0;
}

}  // namespace wringer::sim::guest::cpu
