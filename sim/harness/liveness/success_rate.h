// Decides whether a system serves as well after its faults as it does without
// them. These are pure functions of the clients' calls.
//
// A run only raises a suspicion, by comparing its calls with those before the
// first fault. The verdict rests on a control run (experiments.h).
#ifndef WR_SIM_HARNESS_LIVENESS_SUCCESS_RATE_H_
#define WR_SIM_HARNESS_LIVENESS_SUCCESS_RATE_H_

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/harness/stream_calls.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {

class SuccessRate {
 public:
  // `calls` are those of the load, which ended at `load_ended`; the first fault
  // began at `first_fault`. All times count from the start of the load. The
  // usual throughput excludes the bursts and pauses of `load`.
  SuccessRate(const CallsByStream& calls, Nanos first_fault, Nanos load_ended,
              const LoadCurve& load, bool compares_throughput);

  // True if the latest calls of every stream show normal service. `calm` is the
  // time since the last fault.
  bool LooksRecovered(const CallsByStream& calls,
                      const reports::Interval& calm) const;
  // The streams that did worse in `time` than expected, which the control run
  // has yet to confirm.
  std::vector<Suspicion> SuspectedOutages(const CallsByStream& calls,
                                          const reports::Interval& time) const;

 private:
  bool StreamLooksRecovered(const Stream& stream, const StreamCalls& calls,
                            const reports::Interval& calm) const;
  bool HasNormalErrors(const Stream& stream, const reports::Tally& calls) const;
  bool HasNormalThroughput(const reports::Tally& calls, Nanos length) const;

  std::map<Stream, reports::Tally> tallies_before_faults_;
  // Successful calls of all streams in a time; both 0 if not compared.
  std::uint64_t baseline_responses_ = 0;
  Nanos baseline_length_ = 0;
};

// True if `calls` has enough calls in `time` to measure a success rate.
bool HasEnoughCalls(const CallsByStream& calls, const reports::Interval& time);

// True if more calls would not turn a failure rate that matters into a
// significant one.
bool IsConclusive(const CallsByStream& calls, const reports::Interval& time);

// The same if the calls that fail in one outage count as one event.
bool HasEnoughOutages(const CallsByStream& calls,
                      const reports::Interval& time);

// Compares a degraded service with the calls of a control run, which ended at
// `control_end`.
ControlComparison CompareWithControl(const Suspicion& suspect,
                                     const CallsByStream& control,
                                     Nanos control_end, std::uint32_t nodes);

// For a suspect that is worse: true if the difference rests on so few outages
// that the control run may have had none by chance.
bool IsBasedOnFewOutages(const Suspicion& suspect,
                         const reports::Tally& control);

// For a suspect that is worse: true if so many calls fail without faults that a
// short control run may just have missed an episode like the suspect's.
bool NeedsLongerControl(const Suspicion& suspect,
                        const reports::Tally& control);

// True if the sample could be worse than that of a healthy node. `fastest` is
// the latency of the run's fastest call of the same kind, or 0.
bool IsSuspectSample(const NodeSample& sample, Nanos fastest);
// Unset unless samples[index] is clearly worse than control[index], which is
// the same measurement in the control run.
std::optional<Degradation> DegradationOf(std::span<const NodeSample> samples,
                                         std::span<const NodeSample> control,
                                         std::size_t index);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_SUCCESS_RATE_H_
