// Tests campaigns with invented runs: workers that die, and resumed campaigns.
#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>

#include "tests/sim/campaign/campaign_fixture.h"

namespace wringer::sim {
namespace {

struct Received {
  std::map<std::uint64_t, RunRecord> by_seed;
  Campaign::OnRecord on_record() {
    return [this](const RunRecord& record, bool) {
      EXPECT_TRUE(by_seed.emplace(record.seed, record).second)
          << "seed " << record.seed << " was told twice";
    };
  }
};

std::map<std::uint64_t, RunRecord> Recorded(const ResultsDir& results) {
  std::map<std::uint64_t, RunRecord> records;
  for (const std::string& part : results.RecordFiles()) {
    const auto scan = ReadRecords(part, [&](const RunRecord& record) {
      EXPECT_TRUE(records.emplace(record.seed, record).second)
          << "seed " << record.seed << " was received twice";
    });
    EXPECT_TRUE(scan.ok()) << scan.status();
  }
  return records;
}

TEST(Campaign, EveryRunIsReportedAndRecordedOnce) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  ASSERT_TRUE(results.ok()) << results.status();
  const SeedPlan plan = OneScenario(1, 50);
  Campaign campaign(TwoWorkers(), &plan, &*results, Passes);
  Received received;
  ASSERT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
  EXPECT_EQ(received.by_seed.size(), 50u);
  EXPECT_EQ(Recorded(*results), received.by_seed);
  EXPECT_EQ(campaign.tally().runs, 50u);
}

TEST(Campaign, TimeBudgetEndsEarlyOnlyIfNoRunHasAVerdict) {
  const SeedPlan plan = OneScenario(1, 100);
  CampaignOptions options = TwoWorkers();
  options.pool.workers = 1;
  options.time_budget_ns = 3600 * kSecond;
  const auto runs = [&](std::uint64_t seed_with_verdict) {
    Campaign campaign(options, &plan, nullptr,
                      [=](const PlannedScenario& scenario, std::uint64_t seed) {
                        RunRecord record = Passes(scenario, seed);
                        if (seed != seed_with_verdict)
                          record.verdict = RunVerdict::kInconclusive;
                        return record;
                      });
    Received received;
    EXPECT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
    return campaign.tally().runs;
  };
  EXPECT_LT(runs(0), 50u);
  EXPECT_EQ(runs(30), 100u);
}

TEST(Campaign, WorkersInheritResultsOfCompletedProbeRuns) {
  PlannedScenario planned;
  planned.path = "invented.toml";
  planned.has_probes = true;
  const SeedPlan plan({planned}, 1, 12);
  std::uint64_t learned = 0;
  Campaign campaign(TwoWorkers(), &plan, nullptr,
                    [&learned](const PlannedScenario&, std::uint64_t) {
                      RunRecord record;
                      record.events = learned;
                      return record;
                    });
  Received received;
  campaign.set_on_probes_done([&](std::uint64_t last_probe) {
    learned = received.by_seed.size();
    EXPECT_EQ(learned, last_probe);
  });
  ASSERT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
  ASSERT_EQ(received.by_seed.size(), 12u);
  for (const auto& [seed, record] : received.by_seed)
    EXPECT_EQ(record.events, swarm::LastProbeFor(seed)) << seed;
}

TEST(Campaign, ReportsCrashHangAndOutOfMemoryWithTheirSeeds) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  const SeedPlan plan = OneScenario(1, 8);
  CampaignOptions options = TwoWorkers();
  // The test waits for the hang, so the limit is short. But the other job must
  // fill its memory within that time, even on a busy machine.
  options.pool.job_timeout_ns = 6'000'000'000;
  options.pool.max_worker_bytes = std::uint64_t{200} << 20;
  Campaign campaign(options, &plan, &*results,
                    [](const PlannedScenario& scenario, std::uint64_t seed) {
                      if (seed == 2) {
                        std::fputs("engine/x.cc:7: check failed: a < b: 3\n",
                                   stderr);
                        ::abort();
                      }
                      std::vector<std::string> hoard;
                      while (seed == 4) ::pause();
                      while (seed == 6) {
                        hoard.push_back(std::string(8 << 20, 'x'));
                        ::usleep(2000);
                      }
                      return Passes(scenario, seed);
                    });
  Received received;
  ASSERT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
  ASSERT_EQ(received.by_seed.size(), 8u);
  EXPECT_EQ(received.by_seed[2].signature.rule, "engine/crash");
  EXPECT_EQ(received.by_seed[2].signature.log, "engine/x.cc a < b");
  EXPECT_EQ(received.by_seed[4].signature.rule, "engine/hang");
  EXPECT_EQ(received.by_seed[6].signature.rule, "engine/memory");
  EXPECT_GT(received.by_seed[4].cpu_ns, 0);
  EXPECT_GT(received.by_seed[6].cpu_ns, 0);
  EXPECT_EQ(campaign.tally().passed(), 5u);
  EXPECT_EQ(Recorded(*results), received.by_seed);
}

TEST(Campaign, ExternallyKilledWorkerDoesNotFailTheRun) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  const SeedPlan plan = OneScenario(1, 10);
  const std::string once = scratch.path("once");
  Campaign campaign(TwoWorkers(), &plan, &*results,
                    [&](const PlannedScenario& scenario, std::uint64_t seed) {
                      if (seed == 5 && !std::filesystem::exists(once)) {
                        std::ofstream(once) << "x";
                        ::kill(::getpid(), SIGKILL);
                      }
                      return Passes(scenario, seed);
                    });
  Received received;
  ASSERT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
  EXPECT_EQ(received.by_seed.size(), 10u);
  EXPECT_EQ(campaign.tally().failed, 0u);
  EXPECT_TRUE(campaign.lost_runs().empty());
}

TEST(Campaign, RunIsReportedAsLostIfItsWorkerIsKilledTwice) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  const SeedPlan plan = OneScenario(1, 10);
  Campaign campaign(TwoWorkers(), &plan, &*results,
                    [](const PlannedScenario& scenario, std::uint64_t seed) {
                      if (seed == 5) ::kill(::getpid(), SIGKILL);
                      return Passes(scenario, seed);
                    });
  Received received;
  ASSERT_TRUE(campaign.Run(received.on_record(), kGoOn).ok());
  EXPECT_EQ(received.by_seed.size(), 9u);
  EXPECT_EQ(campaign.lost_runs(), (std::vector<PlannedRun>{{0, 5}}));
  EXPECT_EQ(Recorded(*results).count(5), 0u);
}

TEST(Campaign, ResumeExecutesOnlyMissingRunsAndKeepsTotals) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  const SeedPlan plan = OneScenario(1, 40);
  CampaignOptions first = TwoWorkers();
  first.max_runs = 15;
  Campaign begun(first, &plan, &*results, Passes);
  ASSERT_TRUE(begun.Run(kIgnore, kGoOn).ok());
  ASSERT_EQ(begun.tally().runs, 15u);
  std::ofstream(results->RecordPath(0), std::ios::app) << "{\"torn";

  Campaign resumed(TwoWorkers(), &plan, &*results, Passes);
  ASSERT_TRUE(resumed.Resume(false).ok());
  EXPECT_EQ(resumed.resumed_runs(), 15u);
  EXPECT_EQ(resumed.corrupt_lines(), 1u);
  Received received;
  ASSERT_TRUE(resumed.Run(received.on_record(), kGoOn).ok());
  EXPECT_EQ(received.by_seed.size(), 25u);
  EXPECT_EQ(Recorded(*results).size(), 40u);
  EXPECT_EQ(resumed.tally().runs, 40u);
}

TEST(Campaign, RefusesToResumeWithADifferentBuildUnlessForced) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  const SeedPlan plan = OneScenario(1, 4);
  Campaign begun(TwoWorkers(), &plan, &*results, Passes);
  ASSERT_TRUE(begun.Run(kIgnore, kGoOn).ok());
  CampaignOptions other = TwoWorkers();
  other.build = "other";
  Campaign resumed(other, &plan, &*results, Passes);
  EXPECT_EQ(resumed.Resume(false).code(),
            absl::StatusCode::kFailedPrecondition);
  Campaign forced(other, &plan, &*results, Passes);
  EXPECT_TRUE(forced.Resume(true).ok());
}

TEST(Campaign, FailsIfResultsCannotBeWritten) {
  const Scratch scratch;
  const auto results = ResultsDir::Create(scratch.path(), "t");
  std::filesystem::remove_all(results->File("parts"));
  const SeedPlan plan = OneScenario(1, 4);
  Campaign campaign(TwoWorkers(), &plan, &*results, Passes);
  EXPECT_FALSE(campaign.Run(kIgnore, kGoOn).ok());
}

}  // namespace
}  // namespace wringer::sim
