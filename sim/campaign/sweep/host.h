// Runs other programs and waits for them, such as git and cmake.
#ifndef WR_SIM_CAMPAIGN_SWEEP_HOST_H_
#define WR_SIM_CAMPAIGN_SWEEP_HOST_H_

#include <string>
#include <vector>

namespace wringer::sim {

// Whether the program is on PATH.
bool IsOnPath(const std::string& program);

// The number of processors of this machine, at least 1.
int Cores();

// The first line of a program's output, or "" if it failed.
std::string FirstOutputLineOf(const std::vector<std::string>& words);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_HOST_H_
