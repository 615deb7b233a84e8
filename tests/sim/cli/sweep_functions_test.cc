// Tests how a sweep reports the functions that it has reached.
#include "sim/campaign/report/sweep_functions.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace wringer::cli {
namespace {

// `seed` has reached the first `reached` functions of the package.
sim::PackageTally PackageWith(std::uint32_t reached, std::uint64_t functions,
                              std::uint64_t seed = 1) {
  sim::PackageTally package{functions, {}};
  for (std::uint32_t i = 0; i < reached; ++i) package.first_seeds[i] = seed;
  return package;
}

TEST(SweepFunctions, WithoutProgramsThereIsNoText) {
  EXPECT_EQ(FunctionsText(sim::Tally(), /*verbose=*/true), "");
}

TEST(SweepFunctions, OwnPackagesWithMostUnreachedFunctionsComeFirst) {
  sim::Tally tally;
  tally.programs["/usr/bin/db"] = {{"a.io/db/log", PackageWith(9, 10)},
                                   {"a.io/db/snapshot", PackageWith(1, 8, 26)},
                                   {"net/http", PackageWith(5, 2000, 3)}};
  EXPECT_EQ(FunctionsText(tally, /*verbose=*/false),
            " code     db: 15 of 2,018 functions reached; nothing new after "
            "seed 0x1a\n"
            "               1 of 8      a.io/db/snapshot\n"
            "               9 of 10     a.io/db/log\n");
}

TEST(SweepFunctions, ACProgramHasOnlyATotal) {
  sim::Tally tally;
  tally.programs["/usr/bin/db"] = {{"", PackageWith(2, 4)}};
  EXPECT_EQ(FunctionsText(tally, /*verbose=*/true),
            " code     db: 2 of 4 functions reached; nothing new after seed "
            "0x1\n");
}

TEST(SweepFunctions, ALongListIsCutUnlessVerbose) {
  sim::Tally tally;
  for (std::uint64_t i = 1; i <= 8; ++i) {
    tally.programs["/db"][absl::StrCat("part", i)] = PackageWith(0, i);
  }
  const std::string text = FunctionsText(tally, /*verbose=*/false);
  EXPECT_TRUE(
      absl::EndsWith(text, "part4\n          -v lists 3 more packages\n"))
      << text;
  EXPECT_TRUE(
      absl::EndsWith(FunctionsText(tally, /*verbose=*/true), "part1\n"));
}

TEST(SweepFunctions, JsonHasEveryPackage) {
  sim::Tally tally;
  tally.programs["/db"] = {{"", PackageWith(1, 2)},
                           {"std", PackageWith(3, 4, 7)}};
  std::string text;
  reports::JsonWriter json(&text);
  WriteFunctions(tally, &json);
  EXPECT_EQ(text, R"({"/db":{"functions":6,"reached":4,"last_new_seed":"0x7",)"
                  R"("packages":{"":{"functions":2,"reached":1},)"
                  R"("std":{"functions":4,"reached":3}}}})");
}

}  // namespace
}  // namespace wringer::cli
