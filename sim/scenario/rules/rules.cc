#include "sim/scenario/rules/rules.h"

namespace wringer::sim {
namespace {

constexpr RuleInfo kRules[] = {
#define WR_RULE(name, its_kind, ...) {RuleKind::its_kind, __VA_ARGS__},
#include "sim/scenario/rules/rules.def"
#undef WR_RULE
};

constexpr WaiverInfo kWaivers[] = {
#define WR_WAIVER(name, ...) {__VA_ARGS__},
#include "sim/scenario/rules/waivers.def"
#undef WR_WAIVER
};

}  // namespace

const RuleInfo& Info(Rule rule) { return kRules[std::size_t(rule)]; }

const WaiverInfo& Info(Waiver waiver) { return kWaivers[std::size_t(waiver)]; }

Slice ShortName(Rule rule) {
  const Slice id = Info(rule).id;
  return id.substr(id.find('/') + 1);
}

std::optional<Rule> FindRule(RuleKind kind, Slice name) {
  for (std::size_t i = 0; i < kRuleCount; ++i) {
    if (kRules[i].kind == kind && ShortName(Rule(i)) == name) return Rule(i);
  }
  return std::nullopt;
}

}  // namespace wringer::sim
