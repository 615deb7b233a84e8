#include "sim/scenario/rules/outage_table.h"

#include <gtest/gtest.h>

#include <bit>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tests/sim/scenario/testing.h"

namespace wringer::sim {
namespace {

constexpr unsigned kOutageCases = 1u << kOutageFactCount;

bool FailsRun(OutageFactSet facts) {
  return DecideOutage(facts).outcome == OutageOutcome::kViolation;
}

bool AllowsPass(OutageFactSet facts) {
  return !FailsRun(facts) &&
         DecideOutage(facts).outcome != OutageOutcome::kUndecided;
}

TEST(OutageTable, EveryRowDecidesSomeCombination) {
  std::set<const OutageRow*> used;
  for (unsigned facts = 0; facts < kOutageCases; ++facts)
    used.insert(&DecideOutage(OutageFactSet(facts)));
  EXPECT_EQ(used.size(), OutageTable().size());
}

TEST(OutageTable, NothingExcusesAnOutageThatARerunConfirms) {
  for (unsigned facts = 0; facts < kOutageCases; ++facts) {
    ASSERT_TRUE(FailsRun(OutageFactSet(facts | kStuckInFairWorld)));
    ASSERT_TRUE(FailsRun(OutageFactSet(facts | kRemainsWithoutFaults)));
  }
}

// Another outage that is stuck fails the run in its place.
TEST(OutageTable, TotalOutageNeedsAWaiverOrARerunToPass) {
  constexpr unsigned kExcuses = kOutageHasWaiver | kTestedInFairWorld |
                                kOtherOutageIsStuck | kControlIsUnsteady;
  for (unsigned facts = 0; facts < kOutageCases; ++facts)
    ASSERT_TRUE(FailsRun(OutageFactSet((facts & ~kExcuses) | kOutageIsTotal)));
}

TEST(OutageTable, WorseObservationNeverTurnsAFailureIntoAPass) {
  for (unsigned facts = 0; facts < kOutageCases; ++facts) {
    if (AllowsPass(OutageFactSet(facts))) continue;
    for (const OutageFact worse :
         {kOutageIsTotal, kOutageLastsToEnd, kOutagePersists, kRunHasFaults,
          kMustRecoverUnderLoad, kWorseThanControl})
      ASSERT_FALSE(AllowsPass(OutageFactSet(facts | worse))) << facts;
  }
}

std::string OutcomeText(const OutageRow& row) {
  switch (row.outcome) {
    case OutageOutcome::kViolation:
      return absl::StrCat("Fails with `", Info(row.rule).id, "`");
    case OutageOutcome::kWaived:
      return absl::StrCat("Waives `", Info(row.rule).id, "`");
    case OutageOutcome::kUnsteady:
      return "Waived as `unsteady`";
    case OutageOutcome::kSlow:
      return "Slow, which passes";
    case OutageOutcome::kUndecided:
      return "Inconclusive";
    case OutageOutcome::kIgnored:
      break;
  }
  return "Not reported";
}

TEST(OutageTable, ReferencePrintsIt) {
  std::string table = "| If | Result |\n|---|---|\n";
  for (const OutageRow& row : OutageTable()) {
    std::vector<Slice> parts;
    for (unsigned bit = 1; bit < kOutageCases; bit <<= 1) {
      if (((row.present | row.absent) & bit) == 0) continue;
      parts.push_back(
          OutageFactText(OutageFact(bit), (row.present & bit) != 0));
      ASSERT_FALSE(parts.back().empty()) << bit;
    }
    std::string when = parts.empty() ? "otherwise" : absl::StrJoin(parts, "; ");
    when[0] = absl::ascii_toupper(static_cast<unsigned char>(when[0]));
    absl::StrAppend(&table, "| ", when, " | ", OutcomeText(row), " |\n");
  }
  EXPECT_NE(ReadText(SourcePath("docs/reference/rules.md")).find(table + "\n"),
            std::string::npos)
      << table;
}

}  // namespace

}  // namespace wringer::sim
