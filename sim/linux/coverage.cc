#include "sim/linux/coverage.h"

#include <utility>

namespace wringer::sim::guest {

ProgramCoverage::ProgramCoverage(std::vector<std::string> packages)
    : package_of_function_(std::move(packages)),
      reached_(package_of_function_.size()) {
  for (const std::string& package : package_of_function_) {
    index_in_package_.push_back(totals_[package].function_count++);
  }
  newly_reached_ = totals_;
}

void ProgramCoverage::MarkReached(std::size_t function) {
  if (reached_[function]) return;
  reached_[function] = true;
  const std::string& package = package_of_function_[function];
  newly_reached_.try_emplace(package, totals_[package])
      .first->second.reached_functions.push_back(index_in_package_[function]);
}

StringMap<ProgramCoverage::Package> ProgramCoverage::TakeNewlyReached() {
  return std::exchange(newly_reached_, {});
}

}  // namespace wringer::sim::guest
