// Helpers for campaigns with invented runs, which may crash or hang on
// purpose.
#ifndef WR_TESTS_SIM_CAMPAIGN_CAMPAIGN_FIXTURE_H_
#define WR_TESTS_SIM_CAMPAIGN_CAMPAIGN_FIXTURE_H_

#include <unistd.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/campaign/campaign.h"

namespace wringer::sim {

inline RunRecord SampleRecord(std::uint64_t seed) {
  RunRecord record;
  record.scenario = "scenarios/a \"quoted\".toml";
  record.identity = "0123456789abcdef";
  record.seed = seed;
  record.build = "0.1.0 test";
  record.verdict = RunVerdict::kFailed;
  record.signature = {"liveness/halt", 1,   "SIGABRT", "a < b",
                      "panic: c",      "d", "e"};
  record.also = {{.rule = "safety/lost-ack", .fate = "kept"}};
  record.known = {"kept/a.toml"};
  record.severity = 3;
  record.assertions = {{"always: c", 1}};
  record.violated = {"always: c"};
  record.summary = "line one\nline two";
  record.model = "raft";
  record.coverage = {2800, 2700};
  record.untested = "faults: none fired";
  record.checks = {{"linearizable", 1}, {"converges", 0}};
  record.digest = 0xfedcba9876543210;
  record.events = 51010;
  record.operations = 2862;
  record.operations_ok = 2803;
  record.simulated_ns = 6'050'000'000;
  record.faults = {{"crash", {3, 2, 1, 1}}, {"link", {1, 1, 0, 0}}};
  record.reached = {{"db", "fsync", "wal/*", 7, 2}};
  record.marks = {{"wal.torn_tail", 3}};
  record.mutants = {{"wal_ack_before_sync", 0}};
  record.real_ns = 297;
  record.cpu_ns = 59;
  record.worker = 1;
  return record;
}

// A temporary directory for one test, removed at the end.
class Scratch {
 public:
  Scratch() {
    const auto* test = testing::UnitTest::GetInstance()->current_test_info();
    path_ = std::filesystem::temp_directory_path() /
            absl::StrCat("wringer-", test->name(), "-", ::getpid());
    std::filesystem::create_directories(path_);
  }
  ~Scratch() { std::filesystem::remove_all(path_); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  std::string path(const std::string& name = "") const {
    return name.empty() ? path_.string() : (path_ / name).string();
  }

 private:
  std::filesystem::path path_;
};

inline SeedPlan OneScenario(std::uint64_t first, std::uint64_t last) {
  PlannedScenario planned;
  planned.path = "invented.toml";
  planned.identity = "1111111111111111";
  std::vector<PlannedScenario> scenarios;
  scenarios.push_back(std::move(planned));
  return SeedPlan(std::move(scenarios), first, last);
}

inline CampaignOptions TwoWorkers() {
  CampaignOptions options;
  options.pool.workers = 2;
  options.build = "test";
  return options;
}

// A run without a failure.
inline RunRecord Passes(const PlannedScenario&, std::uint64_t seed) {
  RunRecord record;
  record.digest = seed * 3;
  record.events = 10;
  record.operations = 1;
  return record;
}

inline const Campaign::OnRecord kIgnore = [](const RunRecord&, bool) {};
inline const WorkerPool::TickCallback kGoOn = [] { return true; };

}  // namespace wringer::sim

#endif  // WR_TESTS_SIM_CAMPAIGN_CAMPAIGN_FIXTURE_H_
