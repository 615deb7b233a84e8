// The mappings of a process, as /proc/PID/maps lists them.
#ifndef WR_SIM_LINUX_HOST_MEMORY_MAP_H_
#define WR_SIM_LINUX_HOST_MEMORY_MAP_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::sim::guest {

struct Mapping {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  std::string permissions{};  // "r-xp"
  std::uint64_t offset = 0;   // in the file
  std::string path{};         // or "[stack]" and the like; "" if anonymous

  bool contains(std::uint64_t address) const {
    return address >= low && address < high;
  }
  int protection() const;  // PROT_READ and the like
};

// Parses the text of /proc/PID/maps. Adjacent parts of one mapping are joined,
// because how the kernel has divided it may depend on the host.
std::vector<Mapping> ParseMemoryMap(Slice text);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_MEMORY_MAP_H_
