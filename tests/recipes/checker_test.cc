// A toy checker, added by the recipe of EXTENDING.md, judges histories.
#include "gtest/gtest.h"
#include "reports/check/check_history.h"
#include "tests/reports/history_builder.h"

namespace wringer::reports {
namespace {

TEST(Recipes, ExampleCheckerAcceptsAndRejectsHistories) {
  CheckOptions options;
  options.checks = options.guaranteed = {Check::kToy};
  HistoryBuilder good;
  good.Get("k", good.TagOf(good.Put("k", 1, 2)), 3, 4);
  EXPECT_EQ(OverallStatus(CheckHistory(good.history, options)),
            CheckStatus::kHolds);
  HistoryBuilder bad;
  bad.Put("k", 1, 2);
  bad.Put("k", 3, 4);
  const std::vector<CheckResult> results = CheckHistory(bad.history, options);
  EXPECT_EQ(OverallStatus(results), CheckStatus::kViolated);
  EXPECT_EQ(FirstFinding(results)->kind, FindingKind::kLostUpdate);
}

}  // namespace
}  // namespace wringer::reports
