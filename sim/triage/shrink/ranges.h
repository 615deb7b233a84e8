// Measures which values of a shrunk scenario matter. It varies each fault, each
// operation and the seed, and checks whether the failure remains.
#ifndef WR_SIM_TRIAGE_SHRINK_RANGES_H_
#define WR_SIM_TRIAGE_SHRINK_RANGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/triage/variant_runner.h"

namespace wringer::sim {

// The range around the scheduled time in which every tried time still fails.
struct TimeRange {
  Nanos first = 0;
  Nanos last = 0;
};

struct Tolerance {
  std::vector<TimeRange> fault_times;      // by index in the timeline
  std::vector<TimeRange> operation_times;  // by index in the script
  // By index in the script: true if the failure remained with every value size.
  std::vector<bool> fails_with_any_size;
  std::uint64_t seeds_tried = 0;
  std::uint64_t seeds_failing = 0;
  // Other storage engines with which the scenario fails as well.
  std::vector<std::string> failing_engines;
};

// For each fault and operation, runs about twenty variants of the scenario.
// They move its time by up to one second. If `runner`
// stops, returns what is known so far.
Tolerance ProbeTolerance(const Scenario& scenario, VariantRunner* runner);

// "also fails at 112ms and 131ms": only times that were tried. May be empty.
std::string RangeText(const TimeRange& range, Nanos written);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_SHRINK_RANGES_H_
