// The simulated CPU: one core with Armv8.0, its cryptographic extension and
// atomic instructions. Programs learn of these from the auxiliary vector.
#include "sim/linux/cpu/model.h"

#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/cpu/cpu.h"

namespace wringer::sim::guest::cpu {
namespace {

// Older headers lack these.
constexpr std::uint64_t kAuxHwcap3 = 29, kAuxHwcap4 = 30;
constexpr std::uint64_t kAuxMinSignalStack = 51;
constexpr long kSetEnabledPointerKeys = 60;  // PR_PAC_SET_ENABLED_KEYS

// A signal frame has the host's registers. This is more than one with the
// 512-bit vectors of SVE and SME needs, which are the largest that exist.
constexpr std::uint64_t kSignalFrameBytes = 16 << 10;

struct Feature {
  const char* name;  // as in /proc/cpuinfo
  std::uint64_t bit;
};
// Left out on purpose: random numbers and pointer authentication, whose results
// do not repeat; HWCAP_CPUID, without which programs do not read the host's
// identification registers; and features that many hosts lack, such as SVE.
constexpr Feature kFeatures[] = {
    {"fp", HWCAP_FP},       {"asimd", HWCAP_ASIMD},    {"aes", HWCAP_AES},
    {"pmull", HWCAP_PMULL}, {"sha1", HWCAP_SHA1},      {"sha2", HWCAP_SHA2},
    {"crc32", HWCAP_CRC32}, {"atomics", HWCAP_ATOMICS}};

std::vector<std::string> SimulatedFlags() {
  std::vector<std::string> names;
  for (const Feature& one : kFeatures) {
    if ((::getauxval(AT_HWCAP) & one.bit) != 0) names.push_back(one.name);
  }
  return names;
}

}  // namespace

absl::Status CheckHost() {
  int mode = 0;
  if (::prctl(PR_GET_TSC, &mode) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this kernel cannot hide the CPU's timer (CNTVCT_EL0) from guests, so "
      "runs would not repeat\n  = help: On arm64, guests need Linux 6.12 or "
      "later, as in Debian 13");
}

// The keys of pointer authentication are random. Without them, its instructions
// do nothing. That call fails on a CPU that has none.
std::vector<Syscall> SyscallsAfterExec() {
  constexpr std::uint64_t kAddressKeys =
      PR_PAC_APIAKEY | PR_PAC_APIBKEY | PR_PAC_APDAKEY | PR_PAC_APDBKEY;
  return {{SYS_prctl, {PR_SET_TSC, PR_TSC_SIGSEGV}},
          {SYS_prctl, {kSetEnabledPointerKeys, kAddressKeys, 0}}};
}

std::uint64_t AuxiliaryValue(const Elf64_auxv_t& entry) {
  switch (entry.a_type) {
    case AT_HWCAP: {
      std::uint64_t simulated = 0;
      for (const Feature& one : kFeatures) simulated |= one.bit;
      return entry.a_un.a_val & simulated;
    }
    case AT_HWCAP2:
    case kAuxHwcap3:
    case kAuxHwcap4:
      return 0;
    case kAuxMinSignalStack:
      return std::max(kSignalFrameBytes, entry.a_un.a_val);
    default:
      return entry.a_un.a_val;
  }
}

std::string VisibleModelName() { return "Simulated arm64 CPU"; }

std::vector<std::string> VisibleFeatures() {
  std::vector<std::string> names = SimulatedFlags();
  std::ranges::sort(names);
  return names;
}

// Implementer 0 is reserved for software.
std::string CpuInfoText() {
  return absl::StrCat(
      "processor\t: 0\nBogoMIPS\t: 2000.00\nFeatures\t: ",
      absl::StrJoin(SimulatedFlags(), " "),
      "\nCPU implementer\t: 0x00\nCPU architecture: 8\nCPU variant\t: 0x0\n"
      "CPU part\t: 0x000\nCPU revision\t: 0\n\n");
}

}  // namespace wringer::sim::guest::cpu
