// The fuzz targets that replay_main.cc can run.
#ifndef WR_TESTS_FUZZ_REPLAY_H_
#define WR_TESTS_FUZZ_REPLAY_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace wringer::fuzz {

struct Target {
  std::string_view name;
  // LLVMFuzzerTestOneInput of the target.
  int (*run)(const std::uint8_t* data, std::size_t size);
};

// Generated from the CMakeLists.txt of this directory.
std::span<const Target> Targets();

}  // namespace wringer::fuzz

#endif  // WR_TESTS_FUZZ_REPLAY_H_
