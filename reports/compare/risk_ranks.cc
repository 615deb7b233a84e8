#include "reports/compare/risk_ranks.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/compare/answer.h"

namespace wringer::reports {
namespace {

// The figures of a year are rough, so only a large factor counts.
constexpr double kFarMore = 10;
constexpr double kSlightDowntimeSeconds = 300;
constexpr double kSlightLossesAYear = 1e-4;

bool HasFarMoreDowntime(const ComparedCell& a, const ComparedCell& b) {
  return a.year && b.year &&
         a.year->outage_seconds > kFarMore * b.year->outage_seconds &&
         a.year->outage_seconds >
             b.year->outage_seconds + kSlightDowntimeSeconds;
}

bool LosesFarMoreOften(const ComparedCell& a, const ComparedCell& b) {
  return a.year && b.year && a.year->disk_losses > kSlightLossesAYear &&
         a.year->disk_losses > kFarMore * b.year->disk_losses;
}

bool DependsMoreOnOperators(const ComparedCell& a, const ComparedCell& b) {
  return a.operator_may_lose && !b.operator_may_lose &&
         !HasFarMoreDowntime(b, a);
}

// `why` becomes the risk of a design that is worse and has no other risk.
template <typename IsWorse>
void AddRank(IsWorse is_worse, Slice why, std::vector<ComparedCell>* cells) {
  for (ComparedCell& cell : *cells) {
    const auto better = absl::c_count_if(*cells, [&](const auto& other) {
      return other.load == cell.load && is_worse(cell, other);
    });
    cell.risk_ranks.push_back(static_cast<std::uint32_t>(better));
    if (better > 0 && cell.risk.empty()) cell.risk = std::string(why);
  }
}

}  // namespace

void AddRiskRanks(Comparison* comparison) {
  std::vector<ComparedCell>* const cells = &comparison->cells;
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    const auto violates = [i](const ComparedCell& a, const ComparedCell& b) {
      return RunsWith(a, i, GuaranteeState::kViolated) > 0 &&
             RunsWith(b, i, GuaranteeState::kViolated) == 0 &&
             RunsWith(b, i, GuaranteeState::kHolds) > 0;
    };
    AddRank(violates, absl::StrCat("violated ", Guarantees()[i].title), cells);
  }
  AddRank(HasFarMoreDowntime, "has far more downtime per year", cells);
  AddRank(LosesFarMoreOften, "loses data far more often", cells);
  AddRank(DependsMoreOnOperators, "", cells);
}

}  // namespace wringer::reports
