// The simulated CPU: one core with x86-64-v3, AES and PCLMULQDQ. The layout of
// the leaves is that of Intel's Software Developer's Manual, volume 2A,
// "CPUID".
//
// It claims to be an Intel Haswell, because some versions of glibc and libgcc
// find no features on a CPU of an unknown vendor.
#include "sim/linux/cpu/x86_64/cpuid.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/linux/cpu/cpu.h"
#include "sim/linux/cpu/model.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest::cpu {
namespace {

constexpr char kBrand[48] = "Simulated CPU @ 3.00GHz";
constexpr std::uint32_t kExtendedLeafBase = 0x8000'0000;
constexpr std::uint32_t kCacheLeaf = 4;
constexpr std::uint32_t kFeatureLeaf = 7;
constexpr std::uint32_t kTopologyLeaf = 0xb;
constexpr std::uint32_t kXsaveLeaf = 0xd;

// XSAVE and signal frames save the host's registers, whatever CPUID says. So
// guests get the sizes in bytes of the largest real CPUs, those with AMX.
constexpr std::uint32_t kXsaveBytes = 11008;
constexpr std::uint64_t kSignalFrameBytes = 11952;
constexpr std::uint64_t kAuxMinSignalStack = 51;  // AT_MINSIGSTKSZ

struct Feature {
  const char* name;  // as in /proc/cpuinfo; "" if Linux does not list it
  std::uint32_t leaf;
  std::uint32_t subleaf;
  CpuidRegister in;
  int bit;
};
// Left out on purpose: RDRAND, RDSEED, RDPID and RTM, whose results do not
// repeat; features that many hosts lack, such as AVX-512; and the invariant
// TSC, without which programs read the vDSO's clock and cause no stop.
constexpr Feature kFeatures[] = {
    {"fpu", 1, 0, kEdx, 0},
    {"tsc", 1, 0, kEdx, 4},
    {"cx8", 1, 0, kEdx, 8},
    {"cmov", 1, 0, kEdx, 15},
    {"clflush", 1, 0, kEdx, 19},
    {"mmx", 1, 0, kEdx, 23},
    {"fxsr", 1, 0, kEdx, 24},
    {"sse", 1, 0, kEdx, 25},
    {"sse2", 1, 0, kEdx, 26},
    {"syscall", kExtendedLeafBase + 1, 0, kEdx, 11},
    {"nx", kExtendedLeafBase + 1, 0, kEdx, 20},
    {"rdtscp", kExtendedLeafBase + 1, 0, kEdx, 27},
    {"lm", kExtendedLeafBase + 1, 0, kEdx, 29},
    {"pni", 1, 0, kEcx, 0},
    {"pclmulqdq", 1, 0, kEcx, 1},
    {"ssse3", 1, 0, kEcx, 9},
    {"fma", 1, 0, kEcx, 12},
    {"cx16", 1, 0, kEcx, 13},
    {"sse4_1", 1, 0, kEcx, 19},
    {"sse4_2", 1, 0, kEcx, 20},
    {"movbe", 1, 0, kEcx, 22},
    {"popcnt", 1, 0, kEcx, 23},
    {"aes", 1, 0, kEcx, 25},
    {"xsave", 1, 0, kEcx, 26},
    {"", 1, 0, kEcx, 27},  // OSXSAVE
    {"avx", 1, 0, kEcx, 28},
    {"f16c", 1, 0, kEcx, 29},
    {"lahf_lm", kExtendedLeafBase + 1, 0, kEcx, 0},
    {"abm", kExtendedLeafBase + 1, 0, kEcx, 5},
    {"bmi1", kFeatureLeaf, 0, kEbx, 3},
    {"avx2", kFeatureLeaf, 0, kEbx, 5},
    {"bmi2", kFeatureLeaf, 0, kEbx, 8},
    // Without it, glibc's lazy binding would take kXsaveBytes of the stack.
    {"xsavec", kXsaveLeaf, 1, kEax, 1}};

using Leaves = std::map<std::pair<std::uint32_t, std::uint32_t>, CpuidResult>;

// A subleaf of kCacheLeaf, with 8 ways and lines of 64 bytes.
constexpr CpuidResult CacheSubleaf(std::uint32_t type, std::uint32_t level,
                                   std::uint32_t kib) {
  return {type | level << 5 | 1 << 8, 7 << 22 | 63, kib * 2 - 1, 0};
}

Leaves MakeLeaves() {
  constexpr std::uint32_t kHypervisor = 1u << 31;
  Leaves leaves = {
      {{0, 0},
       {kXsaveLeaf, signature_INTEL_ebx, signature_INTEL_ecx,
        signature_INTEL_edx}},
      // Family 6, model 60; core 0 of 1; CLFLUSH takes 64 bytes.
      {{1, 0}, {0x306c3, 0x0001'0800, kHypervisor, 0}},
      // The caches as descriptors, from which glibc reads them with the fewest
      // traps, and as parameters.
      {{2, 0}, {0x2130'2c01, 0x47, 0, 0}},
      {{kCacheLeaf, 0}, CacheSubleaf(1, 1, 32)},
      {{kCacheLeaf, 1}, CacheSubleaf(2, 1, 32)},
      {{kCacheLeaf, 2}, CacheSubleaf(3, 2, 256)},
      {{kCacheLeaf, 3}, CacheSubleaf(3, 3, 8192)},
      // One thread, in one core.
      {{kTopologyLeaf, 0}, {0, 1, 0x100, 0}},
      {{kTopologyLeaf, 1}, {0, 1, 0x201, 0}},
      {{kXsaveLeaf, 0}, {0b111, kXsaveBytes, kXsaveBytes, 0}},
      {{kXsaveLeaf, 1}, {0, kXsaveBytes, 0, 0}},
      // The size and offset of each component that glibc saves if the host has
      // it: AVX, MPX, AVX-512 and APX.
      {{kXsaveLeaf, 2}, {256, 576, 0, 0}},
      {{kXsaveLeaf, 3}, {64, 960, 0, 0}},
      {{kXsaveLeaf, 4}, {64, 1024, 0, 0}},
      {{kXsaveLeaf, 5}, {64, 1088, 0, 0}},
      {{kXsaveLeaf, 6}, {512, 1152, 0, 0}},
      {{kXsaveLeaf, 7}, {1024, 1664, 0, 0}},
      {{kXsaveLeaf, 19}, {128, 960, 0, 0}},
      {{kExtendedLeafBase, 0}, {kExtendedLeafBase + 8, 0, 0, 0}},
      {{kExtendedLeafBase + 6, 0},
       {0, 0, 256 << 16 | 6 << 12 | 64, 0}},                   // L2 again
      {{kExtendedLeafBase + 8, 0}, {48 << 8 | 40, 0, 0, 0}}};  // address bits
  for (std::uint32_t i = 0; i < 3; ++i) {
    std::memcpy(leaves[{kExtendedLeafBase + 2 + i, 0}].data(), kBrand + 16 * i,
                16);
  }
  for (const Feature& feature : kFeatures) {
    CpuidResult host{};
    __get_cpuid_count(feature.leaf, feature.subleaf, &host[kEax], &host[kEbx],
                      &host[kEcx], &host[kEdx]);
    leaves[{feature.leaf, feature.subleaf}][feature.in] |=
        host[feature.in] & 1u << feature.bit;
  }
  return leaves;
}

std::vector<std::string> SimulatedFlags() {
  std::vector<std::string> names;
  for (const Feature& one : kFeatures) {
    const std::uint32_t bits = SimulatedCpuid(one.leaf, one.subleaf)[one.in];
    if (*one.name != '\0' && (bits >> one.bit & 1) != 0)
      names.push_back(one.name);
  }
  return names;
}

// Allowing CPUID changes nothing, but fails if the host cannot forbid it.
bool HostTrapsCpuid() {
  static const bool traps = ::syscall(SYS_arch_prctl, ARCH_SET_CPUID, 1) == 0;
  return traps;
}

// The value of the first such line in the host's /proc/cpuinfo.
std::string HostCpuInfoField(Slice key) {
  const std::string text = ReadText("/proc/cpuinfo");
  for (const Slice line : absl::StrSplit(text, '\n')) {
    if (!absl::StartsWith(line, key)) continue;
    return std::string(
        absl::StripAsciiWhitespace(line.substr(line.find(':') + 1)));
  }
  return "unknown";
}

}  // namespace

CpuidResult SimulatedCpuid(std::uint32_t leaf, std::uint32_t subleaf) {
  static const Leaves leaves = MakeLeaves();
  const bool has_subleaves = leaf == kCacheLeaf || leaf == kFeatureLeaf ||
                             leaf == kTopologyLeaf || leaf == kXsaveLeaf;
  const auto found = leaves.find({leaf, has_subleaves ? subleaf : 0});
  return found == leaves.end() ? CpuidResult{} : found->second;
}

// Every kernel traps rdtsc.
absl::Status CheckHost() { return absl::OkStatus(); }

std::vector<Syscall> SyscallsAfterExec() {
  if (!HostTrapsCpuid()) return {};
  return {{SYS_arch_prctl, {ARCH_SET_CPUID, 0}}};
}

std::uint64_t AuxiliaryValue(const Elf64_auxv_t& entry) {
  switch (entry.a_type) {
    case AT_HWCAP:
      return SimulatedCpuid(1, 0)[kEdx];
    case AT_HWCAP2:
      return 0;
    case kAuxMinSignalStack:
      return std::max(kSignalFrameBytes, entry.a_un.a_val);
    default:
      return entry.a_un.a_val;
  }
}

std::string VisibleModelName() {
  return HostTrapsCpuid() ? kBrand : HostCpuInfoField("model name");
}

std::vector<std::string> VisibleFeatures() {
  std::vector<std::string> flags = SimulatedFlags();
  if (!HostTrapsCpuid()) flags = absl::StrSplit(HostCpuInfoField("flags"), ' ');
  std::vector<std::string> features;
  for (const char* name :
       {"adx", "aes", "avx", "avx2", "avx512bw", "avx512f", "avx512vl", "bmi2",
        "fma", "pclmulqdq", "sha_ni", "sse4_2", "vaes"}) {
    if (std::ranges::count(flags, name) != 0) features.emplace_back(name);
  }
  return features;
}

std::string CpuInfoText() {
  return absl::StrCat(
      "processor\t: 0\nvendor_id\t: GenuineIntel\ncpu family\t: 6\n"
      "model\t\t: 60\nmodel name\t: ",
      kBrand,
      "\nstepping\t: 3\ncpu MHz\t\t: 3000.000\ncache size\t: 8192 KB\n"
      "physical id\t: 0\nsiblings\t: 1\ncore id\t\t: 0\ncpu cores\t: 1\n"
      "flags\t\t: ",
      absl::StrJoin(SimulatedFlags(), " "),
      " hypervisor\nbogomips\t: 6000.00\nclflush size\t: 64\n"
      "cache_alignment\t: 64\n\n");
}

}  // namespace wringer::sim::guest::cpu
