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
#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#if defined(__aarch64__)
#include "sim/linux/cpu/aarch64/absent_syscalls.h"
#endif

namespace wringer::sim::guest {

using Arguments = std::array<std::uint64_t, 6>;

namespace cpu {

#if defined(__x86_64__)
inline constexpr Elf64_Half kElfMachine = EM_X86_64;
inline constexpr std::uint32_t kAuditArchitecture = AUDIT_ARCH_X86_64;
// Instructions, as little-endian numbers.
using CodeUnit = std::uint8_t;  // the shortest one
using SyscallCode = std::uint16_t;
inline constexpr CodeUnit kBreakpoint = 0xcc;                 // int3
inline constexpr SyscallCode kSyscall = 0x050f;               // syscall
inline constexpr std::uint16_t kInvalidInstruction = 0x0b0f;  // ud2
// The functions that decode an instruction need this many bytes, if they exist.
inline constexpr std::size_t kMaxDecodedBytes = 4;
// Whether Registers::SkipHardwareBreakpoint works.
inline constexpr bool kCanSkipBreakpoint = true;
inline constexpr unsigned kDwarfStackPointer = 7;
inline constexpr std::size_t kChildTidArgument = 3;  // of clone
// The address of our vDSO. ThreadSanitizer rejects addresses below
// 0x7e80'0000'0000.
inline constexpr std::uint64_t kUnmappedAddress = 0x7f00'0000'0000;
// Further lines for each mapping in /proc/PID/smaps.
inline constexpr char kExtraSmapsLines[] = "";
using RawRegisters = user_regs_struct;
#elif defined(__aarch64__)
inline constexpr Elf64_Half kElfMachine = EM_AARCH64;
inline constexpr std::uint32_t kAuditArchitecture = AUDIT_ARCH_AARCH64;
using CodeUnit = std::uint32_t;
using SyscallCode = std::uint32_t;
inline constexpr CodeUnit kBreakpoint = 0xd420'0000;     // brk #0
inline constexpr SyscallCode kSyscall = 0xd400'0001;     // svc #0
inline constexpr std::uint32_t kInvalidInstruction = 0;  // udf #0
// Arm recommends at most this distance from an exclusive load to its store.
inline constexpr std::size_t kMaxDecodedBytes = 128;
inline constexpr bool kCanSkipBreakpoint = false;
inline constexpr unsigned kDwarfStackPointer = 31;
inline constexpr std::size_t kChildTidArgument = 4;
// Some kernels have only 39 address bits, and ThreadSanitizer leaves programs
// the lowest 8 GiB.
inline constexpr std::uint64_t kUnmappedAddress = 0x1'fff0'0000;
// Redis tests for a bug of old arm64 kernels, and exits if this is 0 or absent.
inline constexpr char kExtraSmapsLines[] = "Shared_Dirty: 4 kB\n";
struct RawRegisters {
  user_regs_struct general;
  int call;
  bool is_64_bit;
};
#else
#error "guests are not implemented for this architecture"
#endif

// False for a syscall that only other architectures have.
constexpr bool HasSyscall(long number) { return number == int(number); }

// kFailedPrecondition, with a remedy, if the kernel cannot trap an instruction
// that guests must not execute.
absl::Status CheckHost();

// ---------------------------------------------------------------- registers

// Reads 8 bytes of a thread's memory.
using WordReader = absl::FunctionRef<std::uint64_t(std::uint64_t)>;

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
  // The result may share its register with an argument.
  long syscall_number() const;
  Arguments arguments() const;
  void SetArguments(const Arguments& arguments);
  // The kernel executes this syscall instead; with -1, none.
  void SetSyscall(long number);
  void SetResult(std::int64_t result);

  // The next step of the thread is this syscall, with the kSyscall at
  // `instruction`.
  void PrepareSyscall(std::uint64_t instruction, long number,
                      const Arguments& arguments);

  // The instruction at pc runs even if it has the hardware breakpoint. Returns
  // false if nothing has changed.
  bool SkipHardwareBreakpoint();

  // Returns a key that is equal for equal program states. `ignores_low_bits`
  // leaves out the flags that depend on the low bits of the last result.
  std::string ComparisonKey(bool ignores_low_bits) const;
  // The layout of elf_prstatus::pr_reg in a core file.
  Slice ToCoreFileLayout() const;
  std::vector<std::uint64_t> ToDwarfLayout() const;
  // Continues in the caller, and returns the return address. REQUIRES: the
  // function has no stack frame.
  std::uint64_t ReturnFromFunction(WordReader read_word);
  // If a frame with this pc and sp is a signal trampoline without an unwind
  // table, returns the registers of the code that the signal has interrupted.
  static std::optional<Registers> FromSignalFrame(std::uint64_t pc,
                                                  std::uint64_t sp,
                                                  WordReader read_word);

 private:
  friend class InstructionEmulator;
  RawRegisters raw_{};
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

// The address of the kBreakpoint that has raised this SIGTRAP, given the pc of
// the stop. Nothing if the signal has another cause.
std::optional<std::uint64_t> BreakpointOf(const siginfo_t& info,
                                          std::uint64_t pc);
// False if a single step over the first instruction would be visible to the
// guest.
bool CanSingleStep(Slice code);
// True if it adds to a 64-bit word in memory, and copies nothing of that word
// to a register.
bool IsMemoryIncrement(Slice code);
// A function that returns 32 bits from the getrandom syscall, for
// host/random_device.h. Empty if none is needed.
std::span<const std::uint64_t> GetrandomStubCode();

// Executes the instructions that would tell a guest about the host. They raise
// SIGSEGV after PR_SET_TSC and SyscallsAfterExec.
class InstructionEmulator {
 public:
  enum class Kind : std::uint8_t {
    kOther,  // the guest has a fault of its own
    kClockRead,
    kCpuIdentification,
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
// The syscalls that enable instruction traps again after an execve.
std::vector<Syscall> SyscallsAfterExec();

// What a guest gets in place of this entry of the kernel's auxiliary vector.
std::uint64_t AuxiliaryValue(const Elf64_auxv_t& entry);

// The contents of our vDSO (host/shared_page.h).
struct VdsoCode {
  static constexpr std::size_t kFunctionBytes = 128;
  // It is copied to kSyscallInstruction, and begins with kSyscall and
  // kInvalidInstruction. Function i begins at byte kFunctionBytes * (i + 1).
  Slice bytes;
  std::array<const char*, 4> functions;
  const char* version;         // of the symbols
  std::uint32_t version_hash;  // by the ELF hash function
};
VdsoCode Vdso();

// The names of the syscalls, by number. Unused numbers have "".
std::vector<std::string> SyscallNames();
// The first part of that list, in which the architectures differ.
std::vector<std::string> ArchSyscallNames();

}  // namespace cpu
}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_CPU_CPU_H_
