#include "sim/world/fault/fault_plan.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "sim/world/fault/resolve.h"

namespace wringer::sim {

namespace {

// The id of one repetition ("strike") of a fault: "blip", "blip.2", "blip.3".
std::string IdOf(const std::string& id, std::uint32_t strike) {
  return strike == 1 ? id : absl::StrCat(id, ".", strike);
}

using RepeatCounts = std::map<std::string, std::uint32_t>;  // by id

// How many times each repeating fault fires. A fault that waits for a repeating
// fault repeats with it.
RepeatCounts RepeatCountsOf(const std::vector<FaultSpec>& timeline,
                            Nanos run_length) {
  RepeatCounts strikes;
  for (const FaultSpec& fault : timeline) {
    if (!fault.every) continue;
    const Nanos most =
        std::max<Nanos>(0, run_length - 1 - fault.trigger.at) / *fault.every +
        1;
    strikes[fault.id] = static_cast<std::uint32_t>(
        std::min<Nanos>(most, fault.times.value_or(kMaxRepeats)));
  }
  for (bool grew = !strikes.empty(); std::exchange(grew, false);) {
    for (const FaultSpec& fault : timeline) {
      const auto cause = strikes.find(fault.trigger.fault);
      if (cause == strikes.end()) continue;
      grew |= strikes.emplace(fault.id, cause->second).second;
    }
  }
  return strikes;
}

// Expands each repeating fault into one fault per repetition. A heal fault that
// names a repeating fault ends all repetitions.
std::vector<FaultSpec> ExpandRepetitions(const std::vector<FaultSpec>& timeline,
                                         Nanos run_length) {
  std::vector<FaultSpec> plan;
  const RepeatCounts strikes = RepeatCountsOf(timeline, run_length);
  const auto count_of = [&strikes](const std::string& id) {
    const auto found = strikes.find(id);
    return found == strikes.end() ? 1u : found->second;
  };
  for (const FaultSpec& fault : timeline) {
    for (std::uint32_t i = 1; i <= count_of(fault.id); ++i) {
      FaultSpec& one = plan.emplace_back(fault);
      one.id = IdOf(fault.id, i);
      if (fault.every) one.trigger.at += (i - 1) * *fault.every;
      if (strikes.contains(fault.trigger.fault)) {
        one.trigger.fault = IdOf(fault.trigger.fault, i);
      }
      one.every.reset();
      one.times.reset();
    }
  }
  for (FaultSpec& heal : plan) {
    const std::vector<std::string> named = heal.faults;
    for (const std::string& id : named) {
      for (std::uint32_t i = 2; i <= count_of(id); ++i) {
        heal.faults.push_back(IdOf(id, i));
      }
    }
  }
  return plan;
}

}  // namespace

std::vector<FaultSpec> BuildFaultPlan(const FaultsSpec& spec,
                                      const NemesisInput& input) {
  std::vector<FaultSpec> plan =
      ExpandRepetitions(spec.timeline, input.run_length);
  for (FaultSpec& fault : plan) {
    if (!fault.duration || fault.duration->low == fault.duration->high) {
      continue;
    }
    RandomDraw draw(FaultKey(input.seed, fault), PurposeId("fault.duration"));
    const Nanos length =
        draw.Between(fault.duration->low, fault.duration->high);
    fault.duration = NanosRange{length, length};
  }
  if (spec.random) {
    for (FaultSpec& fault : DrawFaults(*spec.random, input, plan)) {
      plan.push_back(std::move(fault));
    }
  }
  return plan;
}

std::vector<FaultSpec> PinnedPlan(const Ledger& ledger) {
  std::vector<FaultSpec> plan;
  for (const LedgerEntry& entry : ledger.entries()) plan.push_back(entry.fault);
  return plan;
}

}  // namespace wringer::sim
