// Tests campaigns whose runs are made by several parts.
#include <filesystem>
#include <map>

#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

TEST(CampaignPart, SeedsAreSplitEvenlyWithoutOverlap) {
  for (const std::uint64_t count : {1u, 2u, 3u, 64u}) {
    std::map<std::uint64_t, int> sizes;
    for (const char* scenario : {"a.toml", "b.toml"}) {
      for (std::uint64_t seed = 1; seed <= 10 * count; ++seed) {
        int owners = 0;
        for (std::uint64_t k = 1; k <= count; ++k) {
          if (!Part{k, count}.ContainsRun(scenario, seed)) continue;
          ++owners;
          ++sizes[k];
        }
        EXPECT_EQ(owners, 1) << scenario << " " << seed << " of " << count;
      }
    }
    for (const auto& [k, size] : sizes) EXPECT_EQ(size, 20) << k;
  }
}

TEST(CampaignPart, ParsesIndexAndCountAndRejectsInvalidText) {
  const auto part = ParsePart("3/8");
  ASSERT_TRUE(part.ok()) << part.status();
  EXPECT_EQ(part->Name(), "3-of-8");
  for (const char* wrong :
       {"", "3", "0/8", "9/8", "-1/8", "1/0", "a/b", "1/2/3"}) {
    EXPECT_FALSE(ParsePart(wrong).ok()) << wrong;
  }
}

class DividedCampaign : public testing::Test {
 protected:
  DividedCampaign() : results_(*ResultsDir::Create(scratch_.path(), "t")) {}

  // Makes a part, or its first runs, as a process of its own would.
  void Make(const Part& part, std::uint64_t runs = 60) {
    const auto joined = ResultsDir::OpenForPart(results_.path(), part);
    ASSERT_TRUE(joined.ok()) << joined.status();
    CampaignOptions options = TwoWorkers();
    options.part = part;
    options.max_runs = runs;
    Campaign campaign(options, &plan_, &*joined, Passes);
    ASSERT_TRUE(campaign.Resume(false).ok());
    ASSERT_TRUE(campaign.Run(kIgnore, kGoOn).ok());
    if (runs < 60) return;
    ASSERT_TRUE(campaign.MarkPartComplete().ok());
  }

  const Scratch scratch_;
  const ResultsDir results_;
  const SeedPlan plan_ = OneScenario(1, 60);
};

TEST_F(DividedCampaign, TheCollectorCountsEachRunOnce) {
  Campaign collector(TwoWorkers(), &plan_, &results_, Passes);
  ASSERT_TRUE(collector.Resume(false).ok());
  Make({1, 3});
  ASSERT_TRUE(collector.LoadNewRecords(kIgnore).ok());
  EXPECT_EQ(collector.tally().runs, 20u);
  Make({2, 3}, 30);  // killed after half of its runs
  Make({2, 3});
  Make({3, 3});
  // A process that was believed to be dead has made the third part as well.
  for (const std::string& path : results_.RecordFiles()) {
    const std::string copy =
        std::filesystem::path(path).filename().string() + ".again.jsonl";
    std::filesystem::copy_file(path, results_.File("parts/" + copy));
  }
  ASSERT_TRUE(collector.LoadNewRecords(kIgnore).ok());
  collector.FindLostRuns();
  EXPECT_EQ(collector.tally().runs, 60u);
  EXPECT_EQ(collector.resumed_runs(), 0u);
  EXPECT_TRUE(collector.lost_runs().empty());
  EXPECT_TRUE(std::filesystem::exists(results_.CompletionMarkerPath({3, 3})));
}

TEST_F(DividedCampaign, CollectorReportsRunsWithoutRecordsAsLost) {
  Make({1, 2});
  Campaign collector(TwoWorkers(), &plan_, &results_, Passes);
  ASSERT_TRUE(collector.Resume(false).ok());
  collector.FindLostRuns();
  EXPECT_EQ(collector.lost_runs().size(), 30u);
}

}  // namespace
}  // namespace wringer::sim
