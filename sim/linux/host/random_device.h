// Makes std::random_device of libstdc++ deterministic.
//
// Where it sees the real CPU, it executes rdseed or rdrand, which no process
// can trap. So its function _M_getval is overwritten, in the guest's memory,
// with a call of getrandom. This needs the symbol: a stripped program with a
// static libstdc++ has none.
#ifndef WR_SIM_LINUX_HOST_RANDOM_DEVICE_H_
#define WR_SIM_LINUX_HOST_RANDOM_DEVICE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"
#include "sim/linux/host/sandbox.h"
#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

// `size` bytes of a file, from `offset` on, are code at `address`.
struct CodeMapping {
  std::string path{};  // as the guest knows it
  std::uint64_t address = 0;
  std::uint64_t size = 0;
  std::uint64_t offset = 0;
};

class RandomDevicePatcher {
 public:
  // Equal paths with the same `image` must be the same file.
  void Patch(const Sandbox& sandbox, Tracee& tracee, const CodeMapping& mapping,
             const std::string& image);

 private:
  // Where the function is in each file that was seen.
  StringMap<std::optional<std::uint64_t>> function_offset_by_file_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_RANDOM_DEVICE_H_
