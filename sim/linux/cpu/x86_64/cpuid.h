// The simulated CPU as the CPUID instruction describes it.
#ifndef WR_SIM_LINUX_CPU_X86_64_CPUID_H_
#define WR_SIM_LINUX_CPU_X86_64_CPUID_H_

#include <array>
#include <cstdint>

namespace wringer::sim::guest::cpu {

enum CpuidRegister : std::uint8_t { kEax, kEbx, kEcx, kEdx };
using CpuidResult = std::array<std::uint32_t, 4>;  // by CpuidRegister

CpuidResult SimulatedCpuid(std::uint32_t leaf, std::uint32_t subleaf);

}  // namespace wringer::sim::guest::cpu

#endif  // WR_SIM_LINUX_CPU_X86_64_CPUID_H_
