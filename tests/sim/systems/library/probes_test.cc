// Probes and generated faults with a real system, which is C++ code because its
// runs are cheap.
#include "sim/campaign/sweep/probes.h"

#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/system/fixed_keys.h"
#include "sim/systems/library/simulated.h"
#include "sim/systems/library/wringer.h"

namespace wringer::probes_test {
namespace {

using sim::swarm::kLastProbe;
using sim::swarm::Site;

// n1 sends ticks. A node that has missed many rewrites its state in place, so
// the bug needs one fault to reach that code, and another inside it.
void Replica(Node& node) {
  DiskFile state = node.Open("state");
  auto& initialized = node.Shared<std::set<NodeId>>();
  if (!initialized.contains(node.id())) {
    state.Append("x");
    state.Sync();
    initialized.insert(node.id());
  }
  node.Always(!state.ReadAll().empty(), "the state survives");
  for (; node.id() == NodeId(1); node.Sleep(20 * kMillisecond)) {
    for (const NodeId other : node.servers()) {
      if (other != node.id()) node.Send(other, "tick");
    }
  }
  for (node.Receive();;) {
    const Nanos since = node.Now();
    node.Receive();
    if (node.Now() - since < 300 * kMillisecond) continue;
    node.Log("catching up with the leader");
    state.Truncate(0);
    state.Append("x");
    state.Sync();
  }
}

// Registers a system, and parses a scenario for it.
class Fuzzed {
 public:
  explicit Fuzzed(Simulation::Parts parts, Slice text = "")
      : parts_(std::move(parts)),
        system_(&parts_),
        known_(&system_, sim::SystemRegistration::kDefault),
        base_(sim::ParseScenario(text, "scenario",
                                 {.settings = {"format=1", "name=test"}})
                  .scenario.value()) {}

  const sim::Scenario& base() const { return base_; }
  sim::Probes NewProbes() const { return {&base_, {.enabled = true}}; }

 private:
  const Simulation::Parts parts_;
  const sim::LibrarySystem system_;
  const sim::SystemRegistration known_;
  const sim::Scenario base_;
};

Simulation::Parts Servers(std::uint32_t count, Simulation::Body body) {
  Simulation::Parts parts;
  parts.name = "test";
  parts.servers = count;
  parts.server = std::move(body);
  return parts;
}

sim::RunRecord RunSeed(sim::Probes* probes, std::uint64_t seed) {
  const sim::Scenario run = probes->Generate(seed).scenario.value();
  sim::RunRecord record =
      sim::RunAndJudge({.scenario = run, .seed = seed, .replay_command = ""});
  probes->RecordReachedSites(seed, record);
  return record;
}

bool Reaches(const sim::RunRecord& record, Slice call) {
  return absl::c_any_of(record.reached,
                        [call](const Site& site) { return site.call == call; });
}

TEST(ProbeRuns, FuzzerInjectsFaultsIntoRecoveryCode) {
  const Fuzzed fuzzed(Servers(3, Replica));
  sim::Probes probes = fuzzed.NewProbes();
  const sim::RunRecord calm = RunSeed(&probes, 1);
  EXPECT_TRUE(Reaches(calm, "fsync"));
  EXPECT_FALSE(Reaches(calm, "ftruncate") || Reaches(calm, "log"));
  std::set<std::string> hit;
  int failed = 0;
  for (std::uint64_t seed = 2; seed <= 60; ++seed) {
    const sim::RunRecord record = RunSeed(&probes, seed);
    failed += record.verdict == sim::RunVerdict::kFailed;
    for (const auto& [site, faults] : record.sites) {
      if (faults > 0) hit.insert(site);
    }
  }
  EXPECT_TRUE(hit.contains("ftruncate state"));
  EXPECT_TRUE(hit.contains("log catching up with the leader"));
  EXPECT_GT(failed, 0);
}

TEST(ProbeRuns, SeedGivesSameScenarioAloneAndInASweep) {
  const Fuzzed fuzzed(Servers(3, Replica));
  sim::Probes of_sweep = fuzzed.NewProbes();
  for (std::uint64_t seed = 1; seed <= kLastProbe; ++seed)
    RunSeed(&of_sweep, seed);
  sim::Probes alone = fuzzed.NewProbes();
  for (const std::uint64_t seed : {100u, 101u, 102u, 6u})
    EXPECT_TRUE(alone.Generate(seed).scenario ==
                of_sweep.Generate(seed).scenario);
}

TEST(ProbeRuns, CrashingProbeRunDoesNotAffectLaterSeeds) {
  const auto body = [](Node& node) {
    if (std::exchange(node.Shared<bool>(), true)) std::abort();
    node.Open("file");
  };
  const Fuzzed fuzzed(Servers(1, body));
  EXPECT_TRUE(fuzzed.NewProbes().Generate(100).ok());
}

// GenerateRun would hide an invalid draw by drawing again.
TEST(ProbeRuns, EveryGeneratedScenarioRoundTrips) {
  const std::vector<Site> sites = {{"", "fsync", "state", 90, 2},
                                   {"", "open", "wal-*", 3, 3},
                                   {"", "log", "became \"leader\"", 5, 0}};
  for (const std::uint32_t nodes : {1u, 2u, 3u}) {
    Simulation::Parts parts = Servers(nodes, Replica);
    parts.clients = 2;
    parts.handles_disk_errors = true;
    const Fuzzed fuzzed(parts);
    const sim::FixedKeys fixed(&fuzzed.base());
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
      sim::Scenario drawn =
          sim::SystemOf(fuzzed.base())
              .DrawSwarm(fixed, seed,
                         {.beyond_tolerance = seed % 2 == 0, .sites = &sites})
              .scenario;
      const sim::ParseResult read =
          sim::ParseScenario(sim::DumpScenario(drawn), "dump");
      ASSERT_TRUE(read.ok()) << settings::Render(read.diagnostics);
      EXPECT_TRUE(read.scenario->faults == drawn.faults) << "seed " << seed;
    }
  }
}

TEST(ProbeRuns, DiskErrorsAreInjectedOnlyIfOptedIn) {
  const auto body = [](Node& node) {
    DiskFile file = node.Open("log");
    for (;; node.Sleep(20 * kMillisecond)) {
      file.Append("x");
      file.Sync();
      node.Always(true, "it runs");
    }
  };
  Simulation simulation("s");
  simulation.Servers(1, body);
  EXPECT_EQ(simulation.FirstFailure(30, "run.length = '1s'"), "");
  EXPECT_TRUE(absl::StrContains(
      simulation.HandlesDiskErrors().FirstFailure(30, "run.length = '1s'"),
      "engine/exception"));
}

TEST(Starvation, WarnsIfSystemWasDownForMostOfTheRun) {
  Simulation::Parts parts = Servers(1, [](Node& node) {
    for (;;) node.Send(node.Receive().from, "");
  });
  parts.clients = 1;
  parts.client = [](Node& node) {
    for (;; node.Sleep(20 * kMillisecond)) {
      Operation get = node.BeginGet("k");
      node.Send(NodeId(1), "");
      if (node.Receive(50 * kMillisecond)) get.Read("");
    }
  };
  const auto caveats = [&parts](const std::string& at) {
    const Fuzzed fuzzed(parts,
                        "run.length = '2s'\nfaults.timeline = [{ at = '" + at +
                            "', do = 'crash', node = 'n1', for = '1900ms', "
                            "optional = true }]");
    return sim::RunAndJudge(
               {.scenario = fuzzed.base(), .seed = 1, .replay_command = ""})
        .caveats;
  };
  EXPECT_EQ(caveats("50ms"), std::vector<std::string>{sim::kStarvedText});
  EXPECT_TRUE(caveats("1s").empty());
}

}  // namespace
}  // namespace wringer::probes_test
