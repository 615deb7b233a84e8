// Describes the failure of a run, or a crash of the engine, as one value. A
// shrunk run must have the same failure. Capsules store it, and the directories
// of findings are named after it.
#ifndef WR_SIM_EXPLAIN_FAILURE_H_
#define WR_SIM_EXPLAIN_FAILURE_H_

#include <cstdint>
#include <string>

#include "sim/triage/capsule.h"
#include "sim/triage/prober.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/judged_run.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

// The failure id for an expected violation that did not occur.
inline constexpr Slice kNotSeen = "expectation/not-seen";

struct Failure {
  std::string id;  // "safety/lost-ack", "engine/crash"; empty: none
  // Six hex digits that identify the kind of failure. They are equal for all
  // runs that break the same rule for the same reason.
  std::string fingerprint;
  std::string summary;  // one line
  // Like `fingerprint`, but without the circumstances, which shrinking may
  // change: a shrunk run must keep only this.
  std::string symptom{};
  bool stuck = false;  // true if the run has the violation liveness/stuck
  // True if the failure is about progress, not about wrong data: for example,
  // the cluster did not recover or did not serve.
  bool liveness() const { return id.rfind("liveness/", 0) == 0; }
  // True if the run missed a limit, a mark or a violation that its [expect]
  // table asks for.
  bool missed_limit() const {
    return id.starts_with("expectation/") || id == "safety/late-convergence" ||
           id == "liveness/slow-convergence";
  }
  bool happened() const { return !id.empty(); }
};

// The failure of a run that ended. A violation that the scenario expects is
// also returned as the failure, unless an unexpected one fails the run.
Failure FailureOf(const JudgedRun& run);
// The same without the summary, which takes time to make.
Failure FailureOf(const Verdict& verdict);
// The failure of a worker process that died, hung or used too much memory.
Failure FailureOf(const JobResult& death);

// The finding of the failure; null if it did not come from a history check.
const reports::Finding* FindingOf(const Verdict& verdict,
                                  const Failure& failure);
// When the failure was seen, on the clock of the scenario; -1 if it was seen
// only after the load.
Nanos SeenAt(const RunResult& result, const Verdict& verdict,
             const Failure& failure);

// Whether the run shows the failure `wanted`, and which part of the run shows
// it.
ProbeResult ProbeResultOf(const RunResult& result, const Verdict& verdict,
                          const Failure& wanted);

CapsuleVerdict CapsuleVerdictOf(const JudgedRun& run);

// Returns a directory name such as "lost-ack-k17-7f3a9c".
std::string FindingName(const Verdict& verdict, const Failure& failure);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_FAILURE_H_
