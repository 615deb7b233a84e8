// Chooses the one violation of a run that a report explains. The headline, the
// story and the search for causes are all about it.
#ifndef WR_SIM_EXPLAIN_INCIDENT_H_
#define WR_SIM_EXPLAIN_INCIDENT_H_

#include <optional>
#include <string>

#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// The pointers are into the verdict and the result of the run.
struct Incident {
  std::string id;  // "safety/lost-ack"
  // Null if the verdict does not list it, because the design allows it.
  const Violation* violation = nullptr;
  // What clients saw of it, or of its consequences; may be null.
  const reports::Finding* finding = nullptr;
  const Finding* of_oracle = nullptr;    // set if an oracle found it
  const Invariant* invariant = nullptr;  // set if it is a broken invariant
  // When it was seen, since the load began. For an outage, this is its end.
  Nanos at = 0;
  // When the outage or the slow period began, if the incident is one.
  std::optional<Nanos> waited_from{};
  // What became of the write that `finding` is about, if it was lost.
  std::optional<LostValue> lost_value{};
};

// Prefers a violation that fails the run, then the expected one, then lost
// writes that the design allows. Of several, it prefers one that a client saw.
// Nullopt if the run has none that a fault could cause.
std::optional<Incident> IncidentOf(const JudgedRun& run);

// The incident of the first violation with this id; nullopt as above.
std::optional<Incident> IncidentOf(const JudgedRun& run, Slice id);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_INCIDENT_H_
