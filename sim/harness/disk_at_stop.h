// The files of a server at the moment when it was killed or exited. The judge
// searches them for lost values (sim/verdict/lost_values.h).
#ifndef WR_SIM_HARNESS_DISK_AT_STOP_H_
#define WR_SIM_HARNESS_DISK_AT_STOP_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

struct DiskAtStop {
  NodeId node;
  Nanos at = 0;  // since the load began
  // What the server saw last. Unset if the stop changed no file.
  std::optional<DurableImage> before{};
  DurableImage after{};  // what its next start finds
  // The files that lost unsynced writes. Any other difference between `before`
  // and `after` is a change of a directory that was undone.
  std::vector<std::string> lost_writes{};
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_DISK_AT_STOP_H_
