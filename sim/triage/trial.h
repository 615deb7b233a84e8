// What one rerun of a failure has shown. A worker process sends it to its
// parent.
#ifndef WR_SIM_TRIAGE_TRIAL_H_
#define WR_SIM_TRIAGE_TRIAL_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/scenario/signature.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// The write latency and availability that clients observed.
struct WriteCost {
  Nanos median_latency = 0;  // median write latency
  Nanos longest_outage = 0;  // LongestOutageOf the writes
  std::uint64_t writes = 0;  // acknowledged
  bool has_leader = false;
  bool lost_leader = false;  // a leader's term ended during the load
};
WriteCost WriteCostOf(const RunResult& result);

struct FiredFault {
  Nanos at = 0;
  bool effective = false;
};

// These have no pointers, so their bytes can be sent as they are.
struct TrialMetrics {
  bool shows_failure = false;  // a violation matches the signature
  // Moreover, the run can replace the original as the example of the failure.
  bool can_replace_original = false;
  // It does not show the failure, is conclusive, and breaks no other rule.
  bool passes = false;
  bool all_checks_hold = false;  // even those that the design need not pass
  std::uint64_t events = 0;
  std::uint64_t operations = 0;  // successful
  WriteCost write_cost{};
  // When the failure was detected; -1: after the load.
  Nanos detected_in_load_at = -1;
  Nanos detected_at = kNever;  // the same, also after the load
  Nanos lost_at = -1;          // when a crash lost the write; -1: not traced
  // The number of the key that the operations of `witness_ops` share, if any.
  std::uint64_t witness_key = ~std::uint64_t{0};
};

struct Trial : TrialMetrics {
  // Ids of the operations that prove it.
  std::vector<std::uint64_t> witness_ops{};
  std::map<std::string, FiredFault> fired_faults{};  // by id
};

// The failure that reruns look for, and what else the original run showed.
struct TargetFailure {
  Signature signature;
  bool waived = false;            // the scenario expects or permits it
  bool is_root_violation = true;  // no other violation explains it
  bool stuck = false;             // the run also has liveness/stuck
  bool has_load = false;          // a client made a call during the load
  bool has_data = false;  // a checker had data, and so had each one of [expect]
  // How bad the measurement of a missed limit was, in its own unit. A rerun
  // shows the failure only if it is at least half as bad, because a limit that
  // is just missed has other causes.
  std::int64_t severity = 0;
  // An assertion failed after the recovery time, in a run without clients.
  // Nothing has then measured whether the system only needs more time.
  bool may_be_premature = false;

  // True if the failure may be about progress, and so depend on run.settle.
  bool is_liveness_failure() const {
    return may_be_premature || signature.rule.starts_with("liveness/");
  }
  // True if it is a limit of [expect], which is meant for the original load.
  bool missed_limit() const {
    return signature.rule.starts_with("expectation/") ||
           signature.rule == "safety/late-convergence" ||
           signature.rule == "liveness/slow-convergence";
  }
};

// True if the run has a principal violation that faults or operations could
// cause. The absence of a mark or of a violation is none.
bool HasTargetFailure(const Verdict& verdict);
// REQUIRES: HasTargetFailure.
TargetFailure TargetFailureOf(const JudgedRun& run);

Trial TrialOf(const JudgedRun& run, const TargetFailure& target);
std::string EncodeTrial(const Trial& trial);
// REQUIRES: EncodeTrial of the same build has made the bytes.
Trial DecodeTrial(Slice bytes);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_TRIAL_H_
