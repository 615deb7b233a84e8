// Tests Design::CanServe in both directions, on small clusters with lasting
// faults: a design serves when it has the nodes that it asks for, and does not
// when one of them is missing.
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/harness/runner.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/system_schema.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

struct Subject {
  std::string name;
  std::string replication;
  std::string levels;
  std::string cluster = "nodes = 3";
};

void PrintTo(const Subject& subject, std::ostream* out) {
  *out << subject.name;
}

std::string PrimaryBackup(Slice options) {
  return absl::StrCat("model = 'primary_backup', primary_backup = {", options,
                      "}");
}
std::string Quorum(Slice options) {
  return absl::StrCat("model = 'quorum', quorum = {", options, "}");
}

std::vector<Subject> Subjects() {
  const std::string raft = "model = 'raft'";
  const std::string strong = "read = 'strong'";
  const std::string quorum = "read = 'quorum'";
  std::vector<Subject> all = {
      {"single", "model = 'single'", strong, "nodes = 1"},
      {"raft", raft, strong},
      {"raft_4", raft, "read = 'lease'", "nodes = 4"},
      {"raft_all", raft, "write = 'all'"},
      {"raft_witness", raft + ", raft = { witness = true }", strong},
      {"abd", Quorum("versions = 'abd'"), strong},
      {"abd_r3", Quorum("versions = 'abd', w = 1, r = 3"), strong},
      {"lww_w1", Quorum("versions = 'lww', w = 1, r = 2"), quorum},
      {"lww_w3", Quorum("versions = 'lww', w = 3, r = 1"), quorum},
      {"lww_local", Quorum("versions = 'lww', w = 1"), "read = 'local'"},
      {"lww_any", Quorum("versions = 'lww'"), quorum + ", write = 'any'"},
      {"siblings", Quorum("versions = 'keep', w = 1, r = 2"), quorum},
      {"lww_4", Quorum("versions = 'lww'"), quorum, "nodes = 4"},
      {"sloppy", Quorum("versions = 'lww', sloppy = true"), quorum,
       "nodes = 4"},
      {"regions", Quorum("versions = 'lww', scope = 'region'"), quorum},
      {"chain_shrink", PrimaryBackup("topology = 'chain', degrade = 'shrink'"),
       ""},
      {"craq_block", PrimaryBackup("topology = 'craq', degrade = 'block'"), ""},
      {"semi_all", PrimaryBackup("ack = 'semi-sync', degrade = 'block'"),
       "write = 'all'"},
      {"semi_k3", PrimaryBackup("ack = 'semi-sync', degrade = 'block'"),
       "write = 'k(3)'"},
  };
  for (const std::string failover : {"fenced", "unfenced", "none"}) {
    for (const std::string ack : {"sync", "semi-sync", "async"}) {
      for (const std::string degrade : {"block", "async", "shrink"}) {
        for (const std::string read : {"strong", "lease", "leader"}) {
          const bool needs_service = degrade == "shrink" || read == "lease";
          if (needs_service && failover != "fenced") continue;
          all.push_back(
              {absl::StrJoin({failover, ack.substr(0, 4), degrade, read}, "_"),
               PrimaryBackup(absl::StrCat("failover = '", failover,
                                          "', ack = '", ack, "', degrade = '",
                                          degrade, "'")),
               absl::StrCat("read = '", read, "'")});
        }
      }
    }
  }
  return all;
}

constexpr Nanos kFaultsBegin = 1 * kSecond;
constexpr reports::Interval kJudged{12 * kSecond, 18 * kSecond};

struct Service {
  bool required = false;
  bool served = false;
};

class RequiredServiceTest : public testing::TestWithParam<Subject> {
 protected:
  void SetUp() override {
    const Subject& design = GetParam();
    const std::string text = absl::StrCat(
        "format = 1\nname = 'needs'\nrun.length = '24s'\ncluster = {",
        design.cluster, "}\nreplication = {", design.replication,
        "}\nworkload = { clients = 2, pace = 'open 20/s', timeout = '700ms', "
        "mix = { get = 1, put = 1 }, keys = { count = 16 }, levels = {",
        design.levels, "} }\n");
    const ParseResult parsed = ParseScenario(text, design.name);
    ASSERT_TRUE(parsed.ok()) << Render(parsed.diagnostics);
    scenario_ = *parsed.scenario;
    nodes_ = ConfigNodesOf(scenario_);
    for (std::uint32_t i = 1; i <= scenario_.cluster.nodes; ++i)
      nodes_.emplace_back(i);
  }

  // The nodes with a bit in `set` fail for the rest of the run.
  std::vector<FaultSpec> Faults(unsigned set, FaultKind kind) const {
    std::vector<FaultSpec> faults;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if ((set >> i & 1) == 0) continue;
      const Target node = Target::Node(nodes_[i]);
      FaultSpec fault = At(NodeName(nodes_[i]), kind, kFaultsBegin, {node});
      // The scripted config service has no process that could crash.
      if (kind == FaultKind::kPartition || IsConfigNode(nodes_[i])) {
        fault.kind = FaultKind::kPartition;
        fault.nodes.clear();
        fault.partition.sides = {{node}, {}};
        for (const NodeId other : nodes_) {
          if (other != nodes_[i])
            fault.partition.sides[1].push_back(Target::Node(other));
        }
      }
      faults.push_back(fault);
    }
    return faults;
  }

  std::map<RequestKind, Service> Run(
      const std::vector<FaultSpec>& faults) const {
    RunOptions options;
    options.seed = 1;
    Runner runner(&scenario_, &options, &faults);
    ServiceRequirement required;
    const auto ask = [&] {
      required = runner.deployment().RequiredService(
          {.now = scenario_.run.length, .changed = true});
    };
    EXPECT_TRUE(runner.RunProbe(ask).ok());
    CallsByStream calls =
        runner.deployment().workload().Calls().ByStreamSince(kJudged.from_ns);
    std::map<RequestKind, Service> all;
    for (const RequestKind request : {RequestKind::kPut, RequestKind::kGet}) {
      const reports::Tally tally = calls[{0, request}].TallyCompleted(kJudged);
      all[request] = {!required.WaiverOf({0, request}),
                      tally.ok > 0 && 10 * tally.ok >= 9 * tally.all};
    }
    return all;
  }

  static std::string Names(const std::vector<FaultSpec>& faults) {
    std::string names = "without";
    for (const FaultSpec& fault : faults) names += " " + fault.id;
    return names;
  }

  Scenario scenario_;
  std::vector<NodeId> nodes_;
};

TEST_P(RequiredServiceTest, PredictedAvailabilityMatchesAfterCrashes) {
  for (unsigned set = 0; set < 1u << nodes_.size(); ++set) {
    const std::vector<FaultSpec> faults = Faults(set, FaultKind::kCrash);
    std::map<RequestKind, Service> service = Run(faults);
    const Service writes = service[RequestKind::kPut];
    const Service reads = service[RequestKind::kGet];
    EXPECT_EQ(writes.required, writes.served) << "writes " << Names(faults);
    // Reads may succeed for as long as the failing writes leave room for them.
    if (writes.served || reads.required) {
      EXPECT_EQ(reads.required, reads.served) << "reads " << Names(faults);
    }
  }
}

// Nodes that are cut off may serve some clients, too.
TEST_P(RequiredServiceTest, PredictedAvailabilityHoldsInPartitions) {
  for (unsigned set = 1; set < 1u << nodes_.size() && nodes_.size() > 1;
       ++set) {
    const std::vector<FaultSpec> faults = Faults(set, FaultKind::kPartition);
    for (const auto& [request, service] : Run(faults)) {
      EXPECT_TRUE(service.served || !service.required)
          << (request == RequestKind::kGet ? "reads " : "writes ")
          << Names(faults);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Designs, RequiredServiceTest,
                         testing::ValuesIn(Subjects()),
                         [](const auto& one) { return one.param.name; });

}  // namespace
}  // namespace wringer::sim
