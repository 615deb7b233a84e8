// The one table that decides what an outage means. Its input is what a run and
// its reruns have shown about the outage (sim/harness/liveness/outage_facts.h).
// docs/reference/rules.md prints it.
#ifndef WR_SIM_SCENARIO_RULES_OUTAGE_TABLE_H_
#define WR_SIM_SCENARIO_RULES_OUTAGE_TABLE_H_

#include <cstdint>
#include <span>

#include "engine/base/slice.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {

// The bits of OutageFactSet.
enum OutageFact : std::uint16_t {
  // ---- observed in the run ----
  kOutageIsTotal = 1 << 0,  // otherwise the service was degraded
  kOutageHasWaiver = 1 << 1,
  kOutageLastsToEnd = 1 << 2,
  kOutageFollowsFault = 1 << 3,
  kOutagePersists = 1 << 4,
  kRunHasFaults = 1 << 5,
  // ---- from the scenario ----
  kMustRecoverUnderLoad = 1 << 6,
  kDesignShedsLoad = 1 << 7,
  // ---- shown by reruns ----
  kTestedInFairWorld = 1 << 8,
  kStuckInFairWorld = 1 << 9,
  kOtherOutageIsStuck = 1 << 10,
  kRemainsWithoutFaults = 1 << 11,
  kWorseThanControl = 1 << 12,
  kControlIsUnsteady = 1 << 13,
  kControlIsOverloaded = 1 << 14,
};
inline constexpr int kOutageFactCount = 15;
using OutageFactSet = std::uint16_t;

enum class OutageOutcome : std::uint8_t {
  kViolation,
  kWaived,
  kUnsteady,   // waived by Waiver::kUnsteady
  kSlow,       // poor performance, which only a limit of [expect] judges
  kUndecided,  // the load is too high
  kIgnored,    // not confirmed, or explained by another outage
};

struct OutageRow {
  OutageFactSet present = 0;
  OutageFactSet absent = 0;
  OutageOutcome outcome;
  Rule rule = Rule::kMetastable;
};

// The first row that matches decides. The last one matches everything.
std::span<const OutageRow> OutageTable();
const OutageRow& DecideOutage(OutageFactSet facts);

// For the reference: "the outage lasts to the end of the run".
Slice OutageFactText(OutageFact fact, bool present);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_RULES_OUTAGE_TABLE_H_
