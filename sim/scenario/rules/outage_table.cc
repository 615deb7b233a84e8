#include "sim/scenario/rules/outage_table.h"

#include <algorithm>
#include <bit>
#include <iterator>

namespace wringer::sim {
namespace {

// clang-format off
constexpr OutageRow kOutageRows[] = {
    {kStuckInFairWorld, 0, OutageOutcome::kViolation, Rule::kAvailable},
    {kRemainsWithoutFaults, 0, OutageOutcome::kViolation, Rule::kAvailable},
    {kOutageHasWaiver | kOutageIsTotal, kOutageLastsToEnd, OutageOutcome::kWaived, Rule::kAvailable},
    {kOutageHasWaiver, 0, OutageOutcome::kWaived},
    {kOtherOutageIsStuck, 0, OutageOutcome::kIgnored},
    // Without a fair world, the run itself decides on a total outage.
    {kControlIsUnsteady, kTestedInFairWorld, OutageOutcome::kUnsteady},
    {0, kOutageIsTotal | kTestedInFairWorld | kWorseThanControl, OutageOutcome::kIgnored},
    {kOutageIsTotal | kOutageLastsToEnd | kRunHasFaults, kTestedInFairWorld, OutageOutcome::kViolation},
    {kOutageIsTotal | kOutageFollowsFault, kTestedInFairWorld, OutageOutcome::kViolation, Rule::kRecoversInTime},
    {kOutageIsTotal, kTestedInFairWorld, OutageOutcome::kViolation, Rule::kAvailable},
    {0, kTestedInFairWorld, OutageOutcome::kViolation},
    // The outage ends in a fair world.
    {kMustRecoverUnderLoad, kOutageIsTotal | kWorseThanControl, OutageOutcome::kIgnored},
    {0, kMustRecoverUnderLoad, OutageOutcome::kSlow},
    {0, kOutagePersists, OutageOutcome::kSlow},
    {kControlIsUnsteady, 0, OutageOutcome::kSlow},
    {kControlIsOverloaded | kDesignShedsLoad, 0, OutageOutcome::kSlow},
    {kOutageIsTotal | kControlIsOverloaded, 0, OutageOutcome::kUndecided},
    {0, 0, OutageOutcome::kViolation},
};

struct FactTexts {
  const char* present;
  const char* absent = "";
};

// In the order of the bits.
constexpr FactTexts kOutageFactTexts[] = {
    {"the outage is total", "the service is only degraded"},
    {"it has a waiver"},
    {"it lasts to the end of the run", "it ends"},
    {"it began with a fault that has ended"},
    {"", "it ends within four recovery times after the last fault or load burst"},
    {"the run has faults"},
    {"recovery under load is required", "recovery under load is not required"},
    {"the design sheds load"},
    {"", "there is no fair world"},
    {"it continues in a fair world"},
    {"another outage continues in a fair world"},
    {"it remains without the faults that would waive it"},
    {"", "it is no worse than the control run"},
    {"calls fail too irregularly for a comparison"},
    {"the control run cannot carry the load"},
};
// clang-format on
static_assert(std::size(kOutageFactTexts) == kOutageFactCount);

}  // namespace

std::span<const OutageRow> OutageTable() { return kOutageRows; }

const OutageRow& DecideOutage(OutageFactSet facts) {
  return *std::ranges::find_if(kOutageRows, [facts](const OutageRow& row) {
    return (facts & row.present) == row.present && (facts & row.absent) == 0;
  });
}

Slice OutageFactText(OutageFact fact, bool present) {
  const FactTexts& texts =
      kOutageFactTexts[std::countr_zero(OutageFactSet{fact})];
  return present ? texts.present : texts.absent;
}

}  // namespace wringer::sim
