// How the load changes during a run: steps, bursts and a daily curve.
//
// The curve is a factor, in millionths, by which operations come faster or
// slower than workload.pace says. It is constant between changes, so a pause
// that spans several changes can be computed exactly with integers. With an
// open pace (PaceSpec), the arrivals are then a Poisson process whose rate
// follows the curve (Cinlar, "Introduction to Stochastic Processes", 1975: time
// transformation).
#ifndef WR_SIM_SCENARIO_LOAD_CURVE_H_
#define WR_SIM_SCENARIO_LOAD_CURVE_H_

#include <cstdint>
#include <limits>

#include "engine/base/types.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim {

class LoadCurve {
 public:
  // Longer than every run; means that the load has stopped permanently.
  static constexpr Nanos kForever = std::numeric_limits<Nanos>::max() / 4;

  // `horizon` is a time after the end of the load. REQUIRES: `spec` outlives
  // this.
  explicit LoadCurve(const WorkloadSpec* spec, Nanos horizon = kForever)
      : spec_(*spec), horizon_(horizon) {}

  // The factor at a time since the load began.
  std::uint64_t FactorAt(Nanos elapsed) const;
  // True if a change with a duration raises the load at that time.
  bool InBurst(Nanos elapsed) const;
  // The actual length of a pause that begins at `from` and would last `pause`
  // at the normal load. If the pause does not end before the horizon, the
  // result may be the horizon instead. Without that limit, repeating changes at
  // load 0 would make the search endless.
  Nanos ScalePause(Nanos from, Nanos pause) const;
  // The first moment after `elapsed` at which the factor may change.
  Nanos NextChange(Nanos elapsed) const;

 private:
  const WorkloadSpec& spec_;
  const Nanos horizon_;
};

// True if the change raises the load for a duration.
bool IsBurst(const LoadChange& change);
// When the change ends for the last time, if it is a burst. Otherwise
// LoadCurve::kForever.
Nanos EndOfBursts(const LoadChange& change);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_LOAD_CURVE_H_
