#include "sim/linux/coverage.h"

#include <utility>

namespace wringer::sim::guest {

ProgramCoverage::ProgramCoverage(std::vector<std::string> packages)
    : packages_(std::move(packages)), reached_(packages_.size()) {
  for (const std::string& package : packages_) {
    numbers_.push_back(totals_[package].functions++);
  }
  new_ = totals_;
}

void ProgramCoverage::Reach(std::size_t function) {
  if (reached_[function]) return;
  reached_[function] = true;
  const std::string& package = packages_[function];
  new_.try_emplace(package, totals_[package])
      .first->second.reached.push_back(numbers_[function]);
}

StringMap<ProgramCoverage::Package> ProgramCoverage::TakeNew() {
  return std::exchange(new_, {});
}

}  // namespace wringer::sim::guest
