#include "sim/campaign/known_failures.h"

#include <tuple>
#include <vector>

#include "gtest/gtest.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

Signature AssertionSignature(const std::string& name) {
  return {.rule = "safety/always", .name = name};
}

// Each letter is a false assertion. "a" and "b" are known, "c" may accompany
// "b", and "w" is waived.
RunRecord Classified(Slice letters) {
  const KnownFailure known[] = {{"a.toml", {"", {}, {AssertionSignature("a")}}},
                                {"b.toml",
                                 {"",
                                  {},
                                  {AssertionSignature("b"),
                                   {"liveness/halt"},
                                   AssertionSignature("c")}}}};
  Verdict verdict;
  verdict.expected = "safety/lost-ack";
  verdict.expected_seen = !letters.empty();
  for (const char name : letters) {
    verdict.violations.push_back({{Rule::kAlways,
                                   RuleStatus::kViolated,
                                   {},
                                   Invariant{Rule::kAlways, {name}}},
                                  "safety/always",
                                  name == 'w'});
  }
  RunRecord record;
  ClassifyFailure(verdict, known, &record);
  return record;
}

TEST(ClassifyFailure, RunIsKnownIfAllViolationsMatchKnownFailures) {
  const RunRecord record = Classified("abaw");
  EXPECT_EQ(record.verdict, RunVerdict::kKnownFailure);
  EXPECT_EQ(record.known, (std::vector<std::string>{"a.toml", "b.toml"}));
}

TEST(ClassifyFailure, UsesFirstUnknownViolationAsTheSignature) {
  const RunRecord record = Classified("axbyxy");
  EXPECT_EQ(record.verdict, RunVerdict::kFailed);
  EXPECT_EQ(record.signature, AssertionSignature("x"));
  EXPECT_EQ(record.also, std::vector{AssertionSignature("y")});
  EXPECT_TRUE(record.known.empty());
  EXPECT_EQ(Classified("").signature.rule, kViolationNotSeen);
}

TEST(ClassifyFailure, CompanionIsKnownOnlyBesideTheKeptFailure) {
  constexpr Slice kLetters = "cabx";
  for (unsigned subset = 1; subset < 1u << kLetters.size(); ++subset) {
    std::string letters;
    for (std::size_t i = 0; i < kLetters.size(); ++i) {
      if ((subset >> i) % 2 == 1) letters += kLetters[i];
    }
    const bool is_new = letters.contains('x') ||
                        (letters.contains('c') && !letters.contains('b'));
    EXPECT_EQ(Classified(letters).verdict,
              is_new ? RunVerdict::kFailed : RunVerdict::kKnownFailure)
        << letters;
  }
}

// The expected values are from exact sums of the binomial distribution.
TEST(ExceedsRate, IsTrueWhenBinomialTailIsBelowOneInAThousand) {
  const std::tuple<std::uint64_t, std::uint64_t, Ppm> kLeastCounts[] = {
      {10, 10, 500'000},     // 0.00098; one fewer: 0.01074
      {2, 10, 1'000},        // 0.00004; one fewer: 0.00996
      {8, 100, 20'000},      // 0.00093; one fewer: 0.00406
      {28, 100, 150'000},    // 0.00061; one fewer: 0.00138
      {131, 1000, 100'000},  // 0.00097; one fewer: 0.00134
  };
  for (const auto& [least, runs, rate] : kLeastCounts) {
    for (std::uint64_t count = 0; count <= runs; ++count)
      EXPECT_EQ(ExceedsRate(count, runs, rate), count >= least)
          << count << " of " << runs;
  }
  EXPECT_TRUE(ExceedsRate(1, 1000, 0));
  EXPECT_FALSE(ExceedsRate(1000, 1000, 1'000'000));
  // 3.0 and 3.2 standard deviations; the limit is 3.09.
  EXPECT_FALSE(ExceedsRate(50'015'000, 100'000'000, 500'000));
  EXPECT_TRUE(ExceedsRate(50'016'000, 100'000'000, 500'000));
}

TEST(MaxRateOf, IsTheUpperConfidenceLimitInWholePercent) {
  EXPECT_EQ(MaxRateOf(1, 1), Ppm{1'000'000});
  EXPECT_EQ(MaxRateOf(1, 10), Ppm{630'000});
  EXPECT_EQ(MaxRateOf(3, 100), Ppm{130'000});
  EXPECT_EQ(MaxRateOf(50, 100), Ppm{660'000});
  EXPECT_EQ(MaxRateOf(1, 1000), Ppm{10'000});
}

}  // namespace
}  // namespace wringer::sim
