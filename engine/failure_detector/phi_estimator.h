// Estimates how likely it is that a silent node is down, from the intervals
// between its earlier heartbeats. This is the phi accrual failure detector
// (Hayashibara, Defago, Yared, Katayama: "The phi accrual failure detector",
// SRDS 2004, section 4.2).
//
//   phi(now) = -log10 P(the next heartbeat comes later than now)
//
// The time between heartbeats is assumed to be normally distributed, with the
// mean and variance of a sliding window of past intervals. So a suspicion at
// phi = 1 is wrong one time in 10, and at phi = 8 one time in 10^8, on fast and
// on slow networks.
//
// Uses only integer arithmetic, so the result is the same on every machine.
#ifndef WR_ENGINE_FAILURE_DETECTOR_PHI_ESTIMATOR_H_
#define WR_ENGINE_FAILURE_DETECTOR_PHI_ESTIMATOR_H_

#include <cstdint>
#include <deque>

#include "engine/base/types.h"

namespace wringer::failure_detector {

// The functions below return phi in thousandths: phi * kPhiUnit.
inline constexpr std::uint32_t kPhiUnit = 1000;

class PhiEstimator {
 public:
  // `expected`: the interval at which heartbeats are sent. REQUIRES: > 0.
  explicit PhiEstimator(Nanos expected);

  // Call when a heartbeat arrives. `now` must never decrease.
  void OnArrival(Nanos now);

  // Returns phi in thousandths; 0 before the first heartbeat. Grows with
  // silence.
  std::uint32_t Phi(Nanos now) const;

  // Mean and standard deviation of the intervals in the window. The deviation
  // is at least half the expected interval, so that one lost heartbeat on a
  // quiet network causes no suspicion.
  Nanos mean() const;
  Nanos deviation() const;

 private:
  // The paper used 1000. A shorter window adapts faster to a changed network.
  static constexpr std::size_t kWindow = 200;
  // Longer intervals are clamped to this value, so that the sum of 200 squares
  // fits in 63 bits.
  static constexpr std::int64_t kMaxIntervalMicros = 100'000'000;

  void AddInterval(Nanos interval);

  Nanos expected_interval_;
  Nanos last_arrival_ = -1;
  std::deque<std::int64_t> window_;  // microseconds
  std::int64_t sum_ = 0;
  std::int64_t sum_of_squares_ = 0;
};

// -log10 of the upper tail of the standard normal distribution at z / 1000, in
// thousandths. Never decreases with z, and has an upper limit.
std::uint32_t NormalTailPhi(std::int64_t z_thousandths);

}  // namespace wringer::failure_detector

#endif  // WR_ENGINE_FAILURE_DETECTOR_PHI_ESTIMATOR_H_
