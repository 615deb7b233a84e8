// The processor that guests see.
//
// It is the same on all hosts that can trap the instruction by which a program
// identifies its CPU, except for features that the host lacks. On other hosts,
// that instruction shows the real processor.
#ifndef WR_SIM_LINUX_CPU_MODEL_H_
#define WR_SIM_LINUX_CPU_MODEL_H_

#include <string>
#include <vector>

namespace wringer::sim::guest::cpu {

// The name of the architecture in container images.
#if defined(__aarch64__)
inline constexpr char kImageArchitecture[] = "arm64";
#else
inline constexpr char kImageArchitecture[] = "amd64";
#endif

// "Simulated CPU @ 3.00GHz", or the name of the real one if guests can see it.
std::string VisibleModelName();
// The CPU features that libraries use to select code paths, sorted.
std::vector<std::string> VisibleFeatures();
// The guests' /proc/cpuinfo. It always describes the simulated CPU.
std::string CpuInfoText();

}  // namespace wringer::sim::guest::cpu

#endif  // WR_SIM_LINUX_CPU_MODEL_H_
