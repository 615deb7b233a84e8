// Host names, roles and paths in scenarios of programs.
#include <gtest/gtest.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

ParseResult ParsePrograms(Slice text) {
  return ParseScenario(
      absl::StrCat("format = 1\nsystem = 'programs'\nname = 'test'\n", text),
      "test.toml");
}

Scenario Valid(Slice text) {
  ParseResult parsed = ParsePrograms(text);
  EXPECT_TRUE(parsed.diagnostics.empty()) << parsed.diagnostics.front().message;
  return std::move(parsed.scenario).value();
}

TEST(HostNames, NumericNamesKeepTheirNodeIds) {
  const Scenario scenario = Valid(R"(
      guests = [{nodes = ["db", "n3"], run = "a"}, {nodes = ["n1", "api", "n01"], run = "b"}])");
  EXPECT_EQ(HostNames(scenario),
            (std::vector<std::string>{"n1", "db", "n3", "api", "n01"}));
  EXPECT_EQ(scenario.cluster.nodes, 5u);
  EXPECT_EQ(GuestOf(scenario, NodeNamed(scenario, "api")).run, "b");
  EXPECT_EQ(NodeNamed(scenario, "n2"), kNoNode);
  EXPECT_EQ(
      ExpandPlaceholders(scenario, NodeId(4), "{node} {number} {ip} ${node}"),
      "api 4 10.0.0.4 ${node}");
}

TEST(HostNames, ResolveInFaultsRegardlessOfDefinitionOrder) {
  constexpr Slice kText = R"(
      faults.timeline = [{at = "1s", do = "crash", node = "db", for = "1s"}]
      guests = [{nodes = ["api", "db"], run = "a"}])";
  EXPECT_EQ(Valid(kText).faults.timeline[0].nodes,
            std::vector{Target::Node(NodeId(2))});
  ParseOptions options;
  options.settings = {"guests.0.nodes=['db', 'web']"};
  const ParseResult changed =
      ParseScenario(DumpScenario(Valid(kText)), "test.toml", options);
  EXPECT_EQ(changed.scenario.value().faults.timeline[0].nodes,
            std::vector{Target::Node(NodeId(1))});
}

TEST(HostNames, DumpUsesTheNamesOfItsOwnScenario) {
  const auto named = [](Slice name) {
    return Valid(absl::StrCat(
        "guests = [{nodes = ['", name, "'], run = 'a'}]\n",
        "faults.timeline = [{at = '1s', do = 'pause', for = '1s', node = '",
        name, "'}]"));
  };
  const Scenario db = named("db");
  const Scenario numbered = named("n1");
  EXPECT_EQ(NodeName(NodeId(1)), "n1");
  EXPECT_EQ(ParseNodeName("db"), kNoNode);
  const std::string text = DumpScenario(db);
  EXPECT_TRUE(absl::StrContains(text, "node = \"db\"")) << text;
  EXPECT_TRUE(absl::StrContains(DumpScenario(numbered), "node = \"n1\""));
  EXPECT_EQ(ParseScenario(text, "dump").scenario, db);
}

TEST(GuestSettings, DefaultRoleIsServerOnlyIfThereIsAProgram) {
  const Scenario scenario = Valid(R"(guests = [
      {nodes = ["a"], run = "a"}, {nodes = ["b"], image = "b.tar"}, {nodes = ["c"]},
      {nodes = ["d"], image = "d.tar", role = "driver"}, {nodes = ["e"], role = "server"}])");
  std::vector<NodeRole> roles;
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests)
    roles.push_back(RoleOf(group));
  using enum NodeRole;
  EXPECT_EQ(roles, (std::vector{kServer, kServer, kDriver, kDriver, kServer}));
}

TEST(GuestSettings, EveryKeyRoundTripsThroughDump) {
  const Scenario scenario = Valid(R"(
      [[guests]]
      nodes = ["db"]
      aliases = ["sql"]
      image = "db.tar:17"
      image_digest = "sha256:1"
      entrypoint = []
      command = ["a \"b\"", ""]
      user = "1:2"
      workdir = "/srv"
      volumes = ["/db", "name:/a:ro"]
      tmpfs = ["/run"]
      mounts = ["a:b:/c"]
      restart = "on-failure"
      ready = {command = "first\nsecond", interval = "2s", retries = 5}
      [[commands]]
      name = "load"
      at = "0s"
      node = "db"
      run = "a"
      copies = 3
      timeout = "90s")");
  EXPECT_EQ(ParseScenario(DumpScenario(scenario), "dump").scenario, scenario);
}

TEST(GuestSettings, RejectsConflictingKeys) {
  const auto command = [](Slice keys) {
    return absl::StrCat("run = 'a'\n[[commands]]\nname = 'c'\nnode = 'db'\n",
                        keys);
  };
  for (const auto& [keys, error] : std::vector<std::pair<std::string, Slice>>{
           {"run = 'a'\nrole = 'driver'", "a driver runs only"},
           {"image = 'a'\nrole = 'driver'\ncommand = ['a']",
            "a driver runs only"},
           {"run = 'a'\nrole = 'job'\nrestart = 'always'",
            "a job is ready when"},
           {"run = 'a'\nrole = 'job'\nready = {port = 1}",
            "a job is ready when"},
           {"run = 'a'\n[[guests]]\nnodes = ['j']\nrole = 'job'",
            "has no program"},
           {"run = 'a'\nready = {port = 1, interval = '1s'}",
            "requires a health check"},
           {"image = 'a'\nready = {healthcheck = false, retries = 1}",
            "requires a health check"},
           {"run = 'a'\nrestart = 'unless-stopped'", "restart policy"},
           {"image = 'a'\nrun = 'a'\nentrypoint = []", "`run` replaces"},
           {"run = 'a'\nmounts = ['a:/b']", "requires an image"},
           {"image = 'a'\nmounts = [':/b']", "invalid mount"},
           {"image = 'a'\nmounts = ['a:']", "invalid mount"},
           {"run = 'a'\n[[options]]\nname = 'a b'\nvalues = ['1']",
            "option name"},
           {"run = 'a'\n[[options]]\nname = 'a'\nvalues = []", "no values"},
           {"run = 'a'\n[[files]]\nname = '../a'\ntext = 'a'", "file name"},
           {"run = 'a'\n[client]\nprotocol = 'redis'", "`port` is missing"},
           {"run = 'a'\n[client]\nprotocol = 'redis'\nport = 1\nnodes = ['x']",
            "unknown node"},
           {command("at = 'end'"), "`run` is missing"},
           {command("at = 'end'\nrun = 'a'\nevery = '1s'"), "`every` requires"},
           {command("at = '1h'\nrun = 'a'"), "past the end"},
           {command("at = 'end'\nrun = 'a'\ncopies = 2"), "one at a time"},
           {command("at = 'random'\nrun = 'a {reports}'"),
            "would not count"}}) {
    const ParseResult parsed =
        ParsePrograms("[[guests]]\nnodes = ['db']\n" + keys);
    ASSERT_FALSE(parsed.scenario) << keys;
    EXPECT_TRUE(absl::StrContains(parsed.diagnostics.front().message, error))
        << parsed.diagnostics.front().message;
  }
}

TEST(ProjectPath, IsFixedIfTheScenarioMountsProjectFiles) {
  const std::string real = std::filesystem::current_path();
  const auto here = [](Slice keys) {
    const Scenario scenario = Valid(absl::StrCat(
        "variant = '/opt/etcd'\n[[guests]]\nnodes = ['db']\nimage = 'a'\n",
        keys));
    return ExpandPlaceholders(scenario, NodeId(1), "{here}");
  };
  EXPECT_EQ(here("folders = ['{here}/app', '/opt/tools']"), "/project");
  EXPECT_EQ(here("folders = ['app']"), "/project");
  EXPECT_EQ(here("mounts = ['.:/app']"), "/project");
  EXPECT_EQ(here("folders = ['{here}/a..b']"), "/project");
  EXPECT_EQ(here(""), real);
  EXPECT_EQ(here("folders = ['{variant}']"), real);
  EXPECT_EQ(here("folders = ['app', '{here}/../lib']"), real);
}

TEST(ProjectPath, BundleResolvesPathsFromItsOriginalLocation) {
  const Scenario scenario = Valid(R"(
      bundle = {here = "/ci/shop", directory = "/cache/b"}
      guests = [{nodes = ["db"], run = "a", folders = ["../lib/"]}])");
  const std::string path = GuestPathOf(scenario, "../lib/");
  EXPECT_EQ(path, "/ci/lib");
  EXPECT_EQ(HostViewOf(scenario).PathForMessages(path), "/cache/b/root/ci/lib");
}

}  // namespace
}  // namespace wringer::sim
