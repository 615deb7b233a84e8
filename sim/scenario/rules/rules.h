// The two tables from which every verdict is made: the rules that a run must
// keep (rules.def), and the reasons for which a rule need not hold
// (waivers.def). docs/reference/rules.md explains them to users.
#ifndef WR_SIM_SCENARIO_RULES_RULES_H_
#define WR_SIM_SCENARIO_RULES_RULES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"

namespace wringer::sim {

enum class Rule : std::uint8_t {
#define WR_RULE(name, ...) name,
#include "sim/scenario/rules/rules.def"
#undef WR_RULE
};
inline constexpr std::size_t kRuleCount = 0
#define WR_RULE(...) +1
#include "sim/scenario/rules/rules.def"
#undef WR_RULE
    ;

// What provides the evidence for a rule.
enum class RuleKind : std::uint8_t {
  kChecker,      // the history, after the run
  kOracle,       // the state of the nodes, during the run
  kInvariant,    // the system's own statements
  kSanitizer,    // the instrumentation of a program
  kDefect,       // the simulator's own interfaces
  kLiveness,     // the experiments of sim/harness
  kExpectation,  // a limit in [expect]
  kValidity,     // whether the run tested anything
};

struct RuleInfo {
  RuleKind kind;
  // "safety/election". A checker reports its violations under the more exact
  // names of their anomalies, such as "safety/stale-read".
  Slice id;
  Slice guarantee;  // "a new leader has every committed entry"
  // A headline for a violation; may be empty.
  Slice violation_headline{};
  // The mistake of the node that an oracle blames, to follow the node's name.
  // Empty if a violation is a consequence and not a cause.
  Slice cause{};
};
const RuleInfo& Info(Rule rule);
// The id without its class: "election".
Slice ShortName(Rule rule);
// Finds a rule by its kind and ShortName.
std::optional<Rule> FindRule(RuleKind kind, Slice name);

enum class Waiver : std::uint8_t {
#define WR_WAIVER(name, ...) name,
#include "sim/scenario/rules/waivers.def"
#undef WR_WAIVER
};

struct WaiverInfo {
  Slice id;      // "no-majority"
  Slice reason;  // "the remaining nodes cannot form a majority"
};
const WaiverInfo& Info(Waiver waiver);

// A waiver with its particulars. Only reports read `detail`.
struct DetailedWaiver {
  Waiver waiver;
  std::string detail{};  // "n1, n2 lost stored data, so ..."; may be empty

  // `detail`, or else the reason in the table.
  std::string text() const {
    return detail.empty() ? std::string(Info(waiver).reason) : detail;
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_RULES_RULES_H_
