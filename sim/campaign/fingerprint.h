// A fingerprint identifies the kind of a failure. As far as possible, it is
// equal for all runs that show the same bug and differs between bugs.
//
// The fingerprint is made of the violation, the rule that was broken first, and
// what sim/triage/signature.h knows about the cause. It never contains times,
// node numbers, keys, seeds or line numbers, because these differ between runs
// and between builds.
#ifndef WR_SIM_CAMPAIGN_FINGERPRINT_H_
#define WR_SIM_CAMPAIGN_FINGERPRINT_H_

#include <string>

#include "engine/base/slice.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {

struct FailureSignature {
  std::string violation;       // "safety/lost-ack"
  std::string rule;            // "oracle promise", "check linearizable"
  std::string role;            // empty if no node is to blame
  std::string phase;           // empty if the phase does not matter
  std::string message{};       // "panic: nil map"; may be empty
  std::string circumstance{};  // "fault at file wal/#.log"; may be empty
};

// Six hex digits.
std::string FingerprintOf(const FailureSignature& signature);

// The part of a crash message that is equal for all runs that show the same
// bug: for a failed check its file and condition, without line number and
// values.
//   "engine/wal/writer.cc:88: check failed: a <= b: 7 > 5 at n2"
//   -> "engine/wal/writer.cc a <= b"
std::string CrashRule(Slice last_words);

// The failure of a worker that crashed, hung or used too much memory.
struct WorkerFailure {
  FailureSignature signature;
  std::string summary;  // one line
};
WorkerFailure DeathOf(const JobResult& result);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_FINGERPRINT_H_
