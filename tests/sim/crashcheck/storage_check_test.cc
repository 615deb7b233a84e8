// Engines pass the crash check, engines with planted bugs do not, and the case
// that shows a bug can be repeated alone.
#include "sim/crashcheck/storage_check.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "engine/base/marks.h"
#include "engine/storage/factory.h"
#include "sim/crashcheck/storage_workload.h"

namespace wringer::sim {
namespace {

StorageCheckOptions OptionsOf(const std::string& engine, bool journal = true) {
  StorageCheckOptions options;
  options.engine = TinyEngineOptions(engine, journal);
  options.operations = 8;
  options.states_per_point = 12;
  return options;
}

std::string TextOf(const StorageViolation& violation) {
  std::string text = violation.what + " at " + ToText(violation.path);
  for (const std::string& operation : violation.operations) {
    text += "\n  " + operation;
  }
  for (const CrashDescription& crash : violation.crashes) {
    text += "\npower loss " + crash.when;
    for (const std::string& piece : crash.lost) text += "\n  lost " + piece;
    for (const std::string& piece : crash.survived) text += "\n  kept " + piece;
  }
  return text;
}

class CrashCheck : public testing::TestWithParam<std::string> {};

TEST_P(CrashCheck, EngineRecoversCorrectlyFromEveryCrashState) {
  for (const bool journal : {true, false}) {
    const auto result = CheckStorage(OptionsOf(GetParam(), journal));
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_FALSE(result->violation) << TextOf(*result->violation);
    EXPECT_GE(result->count.crash_points, 8u);
    EXPECT_GT(result->count.recovery_points, 0u);
    EXPECT_GT(result->count.states, 20u);
  }
}

TEST_P(CrashCheck, EngineRecoversCorrectlyOnARawDevice) {
  StorageCheckOptions options = OptionsOf(GetParam());
  options.file_system = "raw";
  options.max_nested_crashes = 0;
  const auto result = CheckStorage(options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_FALSE(result->violation) << TextOf(*result->violation);
  EXPECT_GT(result->count.states, 10u);
}

INSTANTIATE_TEST_SUITE_P(Engines, CrashCheck,
                         testing::ValuesIn(storage::StorageEngineNames()),
                         [](const auto& engine) { return engine.param; });

struct Planted {
  Mutant mutant;
  const char* piece;  // the bug shows if this is lost or survives
  bool survives;
};

class PlantedBug : public testing::TestWithParam<Planted> {};

TEST_P(PlantedBug, IsDetectedAndReproducible) {
  StorageCheckOptions options = OptionsOf("lsm");
  options.operations = 20;
  options.max_nested_crashes = 0;
  options.mutants = {GetParam().mutant};
  const auto result = CheckStorage(options);
  ASSERT_TRUE(result.ok()) << result.status();
  ASSERT_TRUE(result->violation);
  const StorageViolation& found = *result->violation;
  ASSERT_EQ(found.crashes.size(), 1u);
  const CrashDescription& crash = found.crashes.front();
  bool told = false;
  for (const auto& piece : GetParam().survives ? crash.survived : crash.lost) {
    told = told || absl::StrContains(piece, GetParam().piece);
  }
  EXPECT_TRUE(told) << TextOf(found);

  options.only_case = found.path;
  const auto again = CheckStorage(options);
  ASSERT_TRUE(again.ok()) << again.status();
  ASSERT_TRUE(again->violation);
  EXPECT_EQ(again->violation->what, found.what);
  EXPECT_EQ(again->violation->path, found.path);
  EXPECT_EQ(again->count.states, 1u);
}

INSTANTIATE_TEST_SUITE_P(
    Journal, PlantedBug,
    testing::Values(Planted{Mutant::kWalAckBeforeSync, "bytes", false},
                    Planted{Mutant::kWalNoDirectorySync, "new name", false},
                    Planted{Mutant::kLsmRemovesTooEarly, "table-", true}),
    [](const auto& planted) {
      return std::string(Info(planted.param.mutant).name);
    });

// The first power loss tears the end of the journal. With the bug, the next
// records follow the torn bytes, and the recovery after the second power loss
// cannot read them.
TEST(CrashCheckPaths, FindsBugThatNeedsTwoPowerLosses) {
  StorageCheckOptions options = OptionsOf("lsm");
  options.operations = 24;
  options.mutants = {Mutant::kWalAppendAfterTornTail};
  const auto result = CheckStorage(options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_TRUE(result->unreached_mutants.empty());
  ASSERT_TRUE(result->violation);
  EXPECT_EQ(result->violation->crashes.size(), 2u)
      << TextOf(*result->violation);

  options.only_case = result->violation->path;
  const auto again = CheckStorage(options);
  ASSERT_TRUE(again.ok()) << again.status();
  ASSERT_TRUE(again->violation);
  EXPECT_EQ(again->violation->what, result->violation->what);
}

TEST(CrashCheckPaths, ReportsOnlyThePowerLossesNeededToFail) {
  StorageCheckOptions options = OptionsOf("lsm");
  options.operations = 20;
  options.mutants = {Mutant::kLsmManifestBeforeTable};
  const auto result = CheckStorage(options);
  ASSERT_TRUE(result.ok()) << result.status();
  ASSERT_TRUE(result->violation);
  EXPECT_EQ(result->violation->path.size(), 1u) << TextOf(*result->violation);
  EXPECT_EQ(result->violation->crashes.size(), 1u);
}

TEST(CrashPath, RoundTripsThroughText) {
  const CrashPath path = {{17, 5}, {3, 1}};
  EXPECT_EQ(ToText(path), "17.5/3.1");
  EXPECT_EQ(ParseCrashPath("17.5/3.1"), path);
  for (const char* text : {"", "17", "17.5/", "a.b", "1.2.3"}) {
    EXPECT_FALSE(ParseCrashPath(text)) << text;
  }
}

TEST(CrashCheckOptions, RejectsUnknownCrashPointAndFileSystem) {
  StorageCheckOptions options = OptionsOf("memory");
  options.only_case = {{9999, 1}};
  EXPECT_TRUE(absl::IsNotFound(CheckStorage(options).status()));
  options.only_case = {};
  options.file_system = "ext5";
  EXPECT_TRUE(absl::IsInvalidArgument(CheckStorage(options).status()));
}

}  // namespace
}  // namespace wringer::sim
