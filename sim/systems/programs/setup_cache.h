// Remembers the disks that expensive `setup` commands produce. initdb takes
// longer than the rest of a PostgreSQL run.
//
// A run must not depend on whether it is the first of its process. So such a
// setup always runs in a world of its own, with a fixed seed and an earlier
// clock, and every run only receives the disk.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_SETUP_CACHE_H_
#define WR_SIM_SYSTEMS_PROGRAMS_SETUP_CACHE_H_

#include <optional>
#include <string>
#include <vector>

#include "sim/linux/guests.h"

namespace wringer::sim {

// All that a setup can observe.
struct SetupInputs {
  NodeId node{};
  // For each server, its host name and then its aliases.
  std::vector<std::vector<std::string>> host_names{};
  std::string command{};
  std::vector<std::string> environment{};
  std::vector<std::string> host_directories{};
  StringMap<std::string> files{};
  guest::HostView view{};
  std::optional<guest::Container> container{};
  Nanos wall_offset = 0;  // from kWallEpoch to the scenario's start date
  bool audit = false;     // it changes only FinishedSetup::audit
  bool operator==(const SetupInputs&) const = default;
};

struct FinishedSetup {
  DurableImage disk;
  guest::Audit audit;  // has the files of the host that it used
};

// Not thread-safe.
class SetupCache {
 public:
  // Returns null if the setup must run within each run: it is cheap, fails,
  // uses the network, makes assertions, or writes nothing. The result is valid
  // until the next call. REQUIRES: no guest::Guests exists.
  const FinishedSetup* Get(const SetupInputs& inputs);

 private:
  std::vector<std::pair<SetupInputs, std::optional<FinishedSetup>>> entries_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_SETUP_CACHE_H_
