#include "sim/systems/kv/design/expectation.h"

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/design/design.h"

namespace wringer::sim {

std::string ExpectationNames(const Scenario& scenario) {
  std::string text;
  for (const Expectation* row : DesignOf(scenario).ExpectationsOf(scenario)) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", row->design);
  }
  return text;
}

std::uint8_t AllowedViolations(const Scenario& scenario,
                               const std::vector<FaultKind>& kinds) {
  std::uint8_t allowed = kNothing;
  for (const Expectation* row : DesignOf(scenario).ExpectationsOf(scenario)) {
    allowed |= row->allowed_violations[std::size_t(FaultClass::kNone)];
    for (const FaultKind kind : kinds) {
      const FaultClass fault_class = InfoOf(kind).fault_class;
      const bool withstood = fault_class == FaultClass::kClocks &&
                             row->tolerates_clock_fault != nullptr &&
                             row->tolerates_clock_fault(scenario, kind);
      if (!withstood)
        allowed |= row->allowed_violations[std::size_t(fault_class)];
    }
  }
  return allowed;
}

std::uint8_t WrittenGuarantees(const Scenario& scenario) {
  const ExpectSpec& expect = scenario.expect;
  const ScenarioSource& source = scenario.source;
  std::uint8_t written = kNothing;
  if (expect.lost_acks) written |= kDur;
  if (expect.consistency == Consistency::kLinearizable ||
      expect.consistency == Consistency::kRegular || expect.isolation ||
      expect.staleness) {
    written |= kLin;
  }
  if (expect.sessions != SessionGuarantees{}) written |= kSessions;
  if (expect.consistency == Consistency::kEventual ||
      expect.serves != ServiceExpectation::kWithoutFaults ||
      (expect.survives && source.IsWritten("expect.survives")) ||
      (expect.recovers_under_load &&
       source.IsWritten("expect.recovers_under_load"))) {
    written |= kConv;
  }
  return written;
}

}  // namespace wringer::sim
