// Why clients were not served in a part of a run, as far as the run shows it:
// no leader, full disks, forgotten sessions, overload.
#ifndef WR_SIM_VERDICT_WHY_UNSERVED_H_
#define WR_SIM_VERDICT_WHY_UNSERVED_H_

#include <cstdint>
#include <string>

#include "reports/stats/availability.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

struct Reason {
  enum class Kind : std::uint8_t {
    kNoSpace,
    kSessions,  // the cluster has forgotten the sessions of its clients
    kNoLeader,
    kNodesAway,  // down, paused or cut off, and the operations need them
    kOverload,   // messages or writes wait for a busy node
    kBusyDisk,
    kRefused,  // for another reason, given in the error replies
    kNoAnswer,
  };
  Kind kind = Kind::kNoAnswer;
  // The middle of a sentence: "no node leads group 2".
  std::string text;
};

// Whether a leader got more writes in this time than it could commit.
bool HadBacklog(const RunResult& result, const reports::Interval& time);

// REQUIRES: `stream` is one of `streams`.
Reason WhyUnserved(const Scenario& scenario, const RunResult& result,
                   const Streams& streams, const reports::ServedStream& stream,
                   const reports::Interval& time);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_WHY_UNSERVED_H_
