// Finds out why clients were not served in a part of a run, for example: no
// leader, full disks, evicted sessions, overload.
#ifndef WR_SIM_KV_EXPLAIN_WHY_UNSERVED_H_
#define WR_SIM_KV_EXPLAIN_WHY_UNSERVED_H_

#include <cstdint>
#include <string>
#include <vector>

#include "reports/stats/availability.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

// The text of a Reason if neither a cause nor another symptom is known.
inline constexpr char kNoReason[] = "no answer came in time";

struct Reason {
  enum class Kind : std::uint8_t {
    kNoSpace,
    kSessions,  // the cluster evicted the sessions of its clients
    kNoLeader,
    kNodesAway,  // needed nodes are down, paused or cut off
    kOverload,   // messages or writes wait for a busy node
    kBusyDisk,
    kRefused,  // for another reason, given in the error replies
    kNoAnswer,
  };
  Kind kind = Kind::kNoAnswer;
  // A phrase to insert into a sentence: "no node leads group 2".
  std::string text;
  // `text` names a fault or another cause, although `kind` only describes the
  // symptom.
  bool names_fault = false;
};

// REQUIRES: `stream` is one of `streams`.
Reason WhyUnserved(const Scenario& scenario, const RunResult& result,
                   const Streams& streams, const reports::ServedStream& stream,
                   const reports::Interval& time);

}  // namespace wringer::sim

#endif  // WR_SIM_KV_EXPLAIN_WHY_UNSERVED_H_
