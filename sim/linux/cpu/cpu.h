// Everything that the supervisor knows about the instruction set: registers,
// the syscall convention, breakpoints, trapped instructions and the code of the
// vDSO. Each architecture implements this header and model.h in a directory of
// its own.
#ifndef WR_SIM_LINUX_CPU_CPU_H_
#define WR_SIM_LINUX_CPU_CPU_H_

#include <elf.h>
#include <linux/audit.h>
#include <signal.h>
#include <sys/types.h>
#include <sys/user.h>

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim::guest {

using Arguments = std::array<std::uint64_t, 6>;

namespace cpu {

#if defined(__x86_64__)
inline constexpr Elf64_Half kElfMachine = EM_X86_64;
inline constexpr std::uint32_t kAuditArchitecture = AUDIT_ARCH_X86_64;
// Instructions, as little-endian numbers.
using CodeUnit = std::uint8_t;  // the shortest one
using SyscallCode = std::uint16_t;
inline constexpr CodeUnit kBreakpoint = 0xcc;      // int3
inline constexpr SyscallCode kSyscall = 0x050f;    // syscall
inline constexpr std::uint16_t kInvalid = 0x0b0f;  // ud2
#else
#error "guests are not implemented for this architecture"
#endif

// ---------------------------------------------------------------- registers

// The general registers of a thread. Only Load and Store touch the thread,
// which must be in a ptrace stop.
class Registers {
 public:
  void Load(pid_t thread);
  void Store(pid_t thread) const;

  std::uint64_t pc() const;
  std::uint64_t sp() const;
  void set_pc(std::uint64_t address);
  bool Is64Bit() const;

  // ---- at the entry of a syscall, or at its exit ----
  long call() const;
  Arguments arguments() const;
  void SetArguments(const Arguments& arguments);
  // The kernel executes this syscall instead; with -1, none.
  void SetCall(long number);
  void SetResult(std::int64_t result);

  // The next step of the thread is this syscall, with the kSyscall at
  // `instruction`.
  void PrepareCall(std::uint64_t instruction, long number,
                   const Arguments& arguments);

  // The instruction at pc runs even if it has the hardware breakpoint. Returns
  // false if that was already so.
  bool PassHardwareBreakpoint();

  // Equal for equal states of the program. `ignores_low_bits` leaves out the
  // flags that depend on the low bits of the last result.
  std::string Comparable(bool ignores_low_bits) const;
  // As elf_prstatus::pr_reg of a core file.
  Slice InCoreOrder() const;
  std::vector<std::uint64_t> InDwarfOrder() const;
  // Continues in the caller, and returns the return address. REQUIRES: the
  // function has no stack frame. `read_word` reads the thread's memory.
  std::uint64_t LeaveFunction(
      absl::FunctionRef<std::uint64_t(std::uint64_t)> read_word);

 private:
  friend class Emulator;
  user_regs_struct raw_{};
};

// The result of the syscall at whose exit the thread is stopped. Faster than
// Load and Store. `*result` stays if the thread is gone.
void ReadResult(pid_t thread, std::int64_t* result);
void WriteResult(pid_t thread, std::int64_t result);

// The floating-point and vector registers, in a form that can be compared. It
// begins with the elf_fpregset_t of a core file.
std::string VectorRegisters(pid_t thread);

// See the functions of Tracee with similar names.
bool SetHardwareBreakpoint(pid_t thread, std::uint64_t address);
bool SetWatchpoint(pid_t thread, std::uint64_t address);
bool HitWatchpoint(pid_t thread);

// ------------------------------------------------------------- instructions

// The functions below need this many bytes of `code`, if they exist.
inline constexpr std::size_t kDecodedBytes = 4;

// The address of the kBreakpoint that has raised this SIGTRAP, given the pc of
// the stop. Nothing if the signal has another cause.
std::optional<std::uint64_t> BreakpointOf(const siginfo_t& info,
                                          std::uint64_t pc);
// False if a single step over the first instruction would be visible to the
// guest.
bool CanStep(Slice code);
// True if it adds to a 64-bit word in memory, and copies nothing of that word
// to a register.
bool IsIncrement(Slice code);
// A function that returns 32 bits from the getrandom syscall.
std::span<const std::uint64_t> CodeOfRandomFunction();

// Executes the instructions that would tell a guest about the host. They raise
// SIGSEGV after PR_SET_TSC and CallsAfterExec.
class Emulator {
 public:
  enum class Kind : std::uint8_t {
    kOther,  // the guest has a fault of its own
    kClock,
    kIdentification,
  };
  // `code` is at the pc. `read_clock` gives the guest's monotonic time.
  static Kind Execute(Slice code, absl::FunctionRef<Nanos()> read_clock,
                      Registers* registers);
};

// ------------------------------------------------------------ a new program

struct Syscall {
  long number = 0;
  Arguments arguments{};
};
// What a process must call after each execve, because the kernel has turned
// traps off.
std::vector<Syscall> CallsAfterExec();

// What a guest gets in place of this entry of the kernel's auxiliary vector.
std::uint64_t AuxiliaryValue(const Elf64_auxv_t& entry);

// The contents of our vDSO (host/shared_page.h).
struct VdsoCode {
  static constexpr std::size_t kFunctionBytes = 128;
  // It is copied to kSyscallInstruction, and begins with kSyscall and kInvalid.
  // Function i begins at byte kFunctionBytes * (i + 1).
  Slice bytes;
  std::array<const char*, 4> functions;
  const char* version;         // of the symbols
  std::uint32_t version_hash;  // by the ELF hash function
};
VdsoCode Vdso();

// The names of the syscalls, by number. Unused numbers have "".
std::vector<std::string> CallNames();

}  // namespace cpu
}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_CPU_CPU_H_
