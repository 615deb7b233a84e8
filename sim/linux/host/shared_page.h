// The memory that the supervisor shares with every process of a node: a vDSO of
// ours, and a page with the simulated clock. So a guest reads the clock without
// a stop.
#ifndef WR_SIM_LINUX_HOST_SHARED_PAGE_H_
#define WR_SIM_LINUX_HOST_SHARED_PAGE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/types.h"
#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest {

// The code of the vDSO (cpu::Vdso) knows the offsets of the first three
// members.
struct SharedPage {
  Nanos monotonic;  // each reading advances it; see CostOfClockReads
  Nanos wall_minus_monotonic;
  // At 0, a reading is a trapped call. So a loop that polls the clock lets
  // other threads run.
  std::int64_t reads_until_trap;
  char scratch[256];  // for arguments of the supervisor's calls; always stale
};

// The code of the vDSO also hard-codes the following numbers.
inline constexpr std::int64_t kClockReadsPerSyscall = 100;

// The time that the first `count` clock readings after a trapped call take.
// Computing takes no time, so every seventh reading is slow. That ends loops
// which double their work until it takes a microsecond, as .NET's do. The
// period is odd, so that it cannot always miss the second reading of a pair.
constexpr Nanos CostOfClockReads(std::int64_t count) {
  return count * 40 + count / 7 * 2000;
}

// Addresses in guests. Both parts are one mapping, so any page size will do.
inline constexpr std::uint64_t kVdsoAddress = cpu::kUnmappedAddress;
inline constexpr std::size_t kVdsoBytes = 4096;
inline constexpr std::size_t kSharedBytes = kVdsoBytes + 4096;
inline constexpr std::uint64_t kScratchAddress =
    kVdsoAddress + kVdsoBytes + offsetof(SharedPage, scratch);
// A syscall instruction, for Tracee::InjectSyscall. An invalid one follows it.
inline constexpr std::uint64_t kSyscallInstruction = kVdsoAddress + 2048;

// Returns kSharedBytes: the vDSO as an ELF image, and an empty page.
std::string MakeSharedImage();

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_SHARED_PAGE_H_
