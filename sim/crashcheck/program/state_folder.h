// Writes states of the virtual disk to real folders, and compares the two.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_STATE_FOLDER_H_
#define WR_SIM_CRASHCHECK_PROGRAM_STATE_FOLDER_H_

#include <string>

#include "absl/status/status.h"
#include "sim/disk/durable_image.h"

namespace wringer::sim {

// Makes the files of `state` in `folder`, with modes, owners and times. Holes
// stay holes. The folder has the files of `before`, or is empty.
absl::Status WriteState(const DurableImage& state, const std::string& folder,
                        const DurableImage& before = {});

// Empty if `folder` has exactly the names, bytes, modes and links of `state`;
// otherwise the first difference, for people. Sockets and pipes do not count.
std::string DifferenceFrom(const DurableImage& state,
                           const std::string& folder);

// Removes everything in `folder`, which stays.
void EmptyFolder(const std::string& folder);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_STATE_FOLDER_H_
