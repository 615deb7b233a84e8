// Which functions of which programs guests have reached. One object serves many
// runs, because a function needs a breakpoint only until its first entry.
#ifndef WR_SIM_LINUX_COVERAGE_H_
#define WR_SIM_LINUX_COVERAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::sim::guest {

// The functions of one executable file, which are numbered from 0.
class ProgramCoverage {
 public:
  struct Package {
    std::uint32_t function_count = 0;
    // Numbered within the package.
    std::vector<std::uint32_t> reached_functions{};
  };

  // `packages` has the package of each function.
  explicit ProgramCoverage(std::vector<std::string> packages);

  std::size_t size() const { return package_of_function_.size(); }
  bool reached(std::size_t function) const { return reached_[function]; }
  void MarkReached(std::size_t function);
  // Returns, by package, what was reached since the last call. The first call
  // returns all packages.
  StringMap<Package> TakeNewlyReached();

 private:
  std::vector<std::string> package_of_function_;
  std::vector<std::uint32_t> index_in_package_;  // within the package
  std::vector<bool> reached_;
  StringMap<Package> totals_;
  StringMap<Package> newly_reached_;
};

// By the path of the executable.
using FunctionCoverage = StringMap<ProgramCoverage>;

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_COVERAGE_H_
