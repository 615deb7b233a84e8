// Identifies this build, so that campaigns compare only runs of the same build.
#ifndef WR_SIM_CAMPAIGN_SWEEP_BUILD_ID_H_
#define WR_SIM_CAMPAIGN_SWEEP_BUILD_ID_H_

#include <string>

namespace wringer::sim {

// "0.1.0 1a2b3c4 gcc 12.2.0 #5f0c99e1": version, commit, compiler and a hash
// of the executable. Runs are comparable if their build ids are equal.
std::string BuildId();

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_BUILD_ID_H_
