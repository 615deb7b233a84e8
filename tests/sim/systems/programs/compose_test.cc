// From the JSON of `docker compose config` to a scenario that loads.
#include "sim/systems/programs/compose/compose.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/cpu/model.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

using Texts = std::vector<std::string>;

ComposeScenario Convert(Slice services) {
  const std::string json =
      absl::StrCat(R"({"name":"shop","services":{)", services, "}}");
  return ConvertCompose({json, json, "/home/me/shop"}).value();
}

std::vector<GuestSpec> GroupsOf(const ComposeScenario& converted) {
  const ParseResult parsed = ParseScenario(converted.toml, "compose.toml");
  EXPECT_TRUE(parsed.diagnostics.empty())
      << parsed.diagnostics.front().message << converted.toml;
  return ProgramsSpecOf(parsed.scenario.value()).guests;
}

TEST(ComposeImport, ConvertsServiceSettings) {
  const ComposeScenario converted = Convert(R"("db": {
      "image": "library/postgres:17", "container_name": "pg",
      "entrypoint": null, "command": ["sh", "-c", "echo $$HOME \"x\""],
      "environment": {"A": "1", "UNSET": null, "LINES": "a\nb"},
      "stop_signal": "SIGINT", "stop_grace_period": "1m0s",
      "user": "999:999", "working_dir": "/srv", "restart": "unless-stopped",
      "networks": {"default": {"aliases": ["sql"]}},
      "healthcheck": {"test": ["CMD", "pg_isready", "-d", "my db"]},
      "volumes": [{"type": "volume", "source": "data", "target": "/var/lib/db"},
                  {"type": "bind", "source": "/home/me/shop/init", "target": "/init", "read_only": true},
                  {"type": "bind", "source": "/home/me/shopping", "target": "/s", "read_only": true}]})");
  EXPECT_EQ(converted.unsupported, Texts{});
  EXPECT_EQ(converted.images.at("images/library-postgres-17.tar"),
            "library/postgres:17");
  const GuestSpec db = GroupsOf(converted).at(0);
  EXPECT_EQ(db.nodes, Texts{"db"});
  EXPECT_EQ(db.aliases, (Texts{"pg", "sql"}));
  EXPECT_EQ(db.entrypoint, std::nullopt);
  EXPECT_EQ(db.command, (Texts{"sh", "-c", "echo $HOME \"x\""}));
  EXPECT_EQ(db.environment, (Texts{"A=1", "LINES=a\nb"}));
  EXPECT_EQ(db.stop_signal, "SIGINT");
  EXPECT_EQ(db.stop_grace_period, 60 * kSecond);
  EXPECT_EQ(db.user, "999:999");
  EXPECT_EQ(db.workdir, "/srv");
  EXPECT_EQ(db.restart, RestartPolicy::kAlways);
  EXPECT_EQ(db.ready.command, "pg_isready -d 'my db'");
  EXPECT_EQ(db.volumes, Texts{"data:/var/lib/db"});
  EXPECT_EQ(db.mounts, (Texts{"init:/init", "/home/me/shopping:/s"}));
}

TEST(ComposeImport, ConvertsVolumesTmpfsSecretsAndConfigs) {
  const absl::StatusOr<ComposeScenario> converted =
      ConvertCompose({.json = R"({
      "secrets": {"key": {"file": "/p/key.txt"}}, "configs": {"conf": {"file": "/etc/c"}},
      "services": {
        "a": {"image": "a", "tmpfs": ["/run:size=1m", "/dev/shm"],
              "secrets": [{"source": "key"}, {"source": "key", "target": "other"}],
              "configs": [{"source": "conf"}, {"source": "conf", "target": "/etc/a.conf"}],
              "volumes": [{"type": "volume", "target": "/anonymous"},
                          {"type": "volume", "source": "v", "target": "/v", "read_only": true},
                          {"type": "bind", "source": "/p/state", "target": "/state"},
                          {"type": "tmpfs", "target": "/cache"}]},
        "b": {"image": "a",
              "volumes": [{"type": "bind", "source": "/p/state", "target": "/s", "read_only": true}]}}})",
                      .directory = "/p"});
  ASSERT_TRUE(converted.ok());
  EXPECT_EQ(converted->unsupported, Texts{});
  const std::vector<GuestSpec> groups = GroupsOf(*converted);
  EXPECT_EQ(groups.at(0).volumes,
            (Texts{"/anonymous", "v:/v:ro", "./state:/state"}));
  EXPECT_EQ(groups.at(0).mounts,
            (Texts{"key.txt:/run/secrets/key", "key.txt:/run/secrets/other",
                   "/etc/c:/conf", "/etc/c:/etc/a.conf"}));
  EXPECT_EQ(groups.at(0).tmpfs, (Texts{"/cache", "/run"}));
  EXPECT_EQ(groups.at(1).volumes, Texts{"./state:/s:ro"});
}

TEST(ComposeImport, OrdersServicesByTheirDependencies) {
  const ComposeScenario converted = Convert(R"(
      "api": {"build": {"context": "."}, "deploy": {"replicas": 2, "resources": {}},
              "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
      "db": {"image": "db", "entrypoint": [], "command": ["serve"]},
      "migrate": {"image": "db", "restart": "always",
                  "depends_on": {"db": {"condition": "service_healthy"}}})");
  const std::vector<GuestSpec> groups = GroupsOf(converted);
  ASSERT_EQ(groups.size(), 3u);
  EXPECT_EQ(groups[0].entrypoint, Texts{});
  EXPECT_EQ(RoleOf(groups[1]), NodeRole::kJob);
  EXPECT_EQ(groups[1].restart, RestartPolicy::kOnFailure);
  EXPECT_EQ(groups[2].nodes, (Texts{"api-1", "api-2"}));
  EXPECT_EQ(groups[2].aliases, Texts{"api"});
  EXPECT_EQ(groups[2].image, "images/shop-api.tar");
  EXPECT_EQ(converted.images.size(), 2u);
}

TEST(ComposeImport, WaitsOnlyAsDependsOnConditionsRequire) {
  const ComposeScenario converted = Convert(R"(
      "db": {"image": "a", "healthcheck": {"test": ["CMD", "up"]}},
      "api": {"image": "a", "depends_on": {"db": {"condition": "service_healthy"}},
              "healthcheck": {"test": ["CMD", "up"], "start_period": "1m30s", "start_interval": "1s",
                              "interval": "2s", "timeout": "500ms", "retries": 4}},
      "web": {"image": "a", "depends_on": {"api": {"condition": "service_started"}}},
      "idle": {"image": "a", "scale": 0},
      "other": {"image": "a", "depends_on": {"idle": {}}})");
  const std::vector<GuestSpec> groups = GroupsOf(converted);
  ASSERT_EQ(groups.size(), 4u);
  EXPECT_EQ(groups[1].depends_on, Texts{"db"});
  EXPECT_EQ(groups[1].ready.timeout, 500 * kMillisecond);
  EXPECT_EQ(groups[1].ready.interval, 2 * kSecond);
  EXPECT_EQ(groups[1].ready.retries, 4u);
  EXPECT_EQ(groups[1].ready.start_period, 90 * kSecond);
  EXPECT_EQ(groups[1].ready.start_interval, kSecond);
  EXPECT_EQ(groups[2].depends_on, Texts{"db"});
  EXPECT_EQ(groups[3].depends_on, Texts{});
}

TEST(ComposeImport, UnsetHealthCheckFieldsDefaultToTheImage) {
  const auto ready = [](Slice check, Slice condition = "service_started") {
    const std::vector<GuestSpec> groups = GroupsOf(Convert(absl::StrCat(
        R"("a": {"image": "a", "healthcheck": )", check,
        R"(}, "b": {"image": "a", "depends_on": {"a": {"condition": ")",
        condition, R"("}}})")));
    EXPECT_EQ(groups.at(1).depends_on.empty(), condition == "service_started");
    return groups.at(0).ready;
  };
  ReadySpec expected;
  EXPECT_EQ(ready("null"), expected);
  expected.healthcheck = false;
  EXPECT_EQ(ready(R"({"test": ["NONE"], "retries": 2})"), expected);
  EXPECT_EQ(ready(R"({"test": ["CMD", "up"], "disable": true})"), expected);
  expected.healthcheck = true;
  EXPECT_EQ(ready("null", "service_healthy"), expected);
  expected.command = "up";
  EXPECT_EQ(ready(R"({"test": ["CMD", "up"]})"), expected);
  expected = {};
  expected.interval = kSecond;
  EXPECT_EQ(ready(R"({"interval": "1s", "timeout": "0s"})"), expected);
}

TEST(ComposeImport, RecoveryTimeCoversTheLongestStartPeriod) {
  const auto settle = [](Slice start_period) {
    const ComposeScenario converted = Convert(absl::StrCat(
        R"("a": {"image": "a", "healthcheck": {"test": ["CMD", "up"], "start_period": ")",
        start_period, R"("}},
           "b": {"image": "a", "healthcheck": {"test": ["CMD", "up"], "start_period": "5s"}})"));
    return ParseScenario(converted.toml, "compose.toml")
        .scenario.value()
        .run.settle;
  };
  EXPECT_EQ(settle("1m30s"), 90 * kSecond);
  EXPECT_EQ(settle("2s"), 10 * kSecond);
}

TEST(ComposeImport, ParsesSignalNamesLikeDocker) {
  for (const Slice name : {"SIGQUIT", "quit", "3"})
    EXPECT_EQ(ParseSignal(name), 3) << name;
  EXPECT_EQ(ParseSignal("SIGWINCH"), 28);
  EXPECT_EQ(ParseSignal("SIGRTMIN+3"), 37);
  for (const Slice name : {"", "SIG", "0", "65", "RTMAX+1", "SIGNAL"})
    EXPECT_EQ(ParseSignal(name), std::nullopt) << name;
}

TEST(ComposeImport, RenamesReservedServiceNamesAndKeepsAnAlias) {
  for (const std::string name : {"leader", "config", "c1", "n7"}) {
    const GuestSpec group =
        GroupsOf(Convert("\"" + name + R"(": {"image": "a"})")).at(0);
    EXPECT_EQ(group.nodes, Texts{name + "-1"});
    EXPECT_EQ(group.aliases, Texts{name});
  }
}

TEST(ComposeImport, ReportsEveryUnsupportedSetting) {
  const ComposeScenario converted = Convert(R"(
      "a": {"image": "a", "cap_add": ["NET_ADMIN"], "a_future_key\nname = 1": true,
            "secrets": [{"source": "key"}], "ports": [{"target": 80}], "restart": "on-failure:3",
            "deploy": {"resources": {"limits": {"memory": "1"}}},
            "networks": {"front": {"ipv4_address": "10.1.0.2"}},
            "healthcheck": {"test": ["CMD-SHELL", "a || b"], "retries": 3},
            "volumes": [{"type": "volume", "source": "shared", "target": "/one"},
                        {"type": "bind", "source": "/sys", "target": "/sys"},
                        {"type": "bind", "source": "/home/me/shop", "target": "/three"}]},
      "b": {"image": "a", "networks": {"back": null}, "hostname": "bee",
            "healthcheck": {"disable": true},
            "volumes": [{"type": "volume", "source": "shared", "target": "/four"}]},
      "c": {"image": "a", "scale": 0},
      "d": {"image": "a", "depends_on": {"b": {"condition": "service_healthy"}}})");
  const std::string all = absl::StrJoin(converted.unsupported, "\n");
  for (const Slice part :
       {"a: cap_add", "a: a_future_key", "a: secrets", "a: ports", "a: restart",
        "a: deploy.resources", "a: networks.ipv4_address", "/sys: skipped",
        "/three: mounted read-only", "b: hostname", "b: healthcheck",
        "c: skipped", "one network"}) {
    EXPECT_TRUE(absl::StrContains(all, part)) << part << " in\n" << all;
    EXPECT_TRUE(absl::StrContains(converted.toml, part)) << part;
  }
  const GuestSpec a = GroupsOf(converted).at(0);
  EXPECT_EQ(a.ready.command, "a || b");
  EXPECT_EQ(a.mounts, Texts{".:/three"});
}

TEST(ComposeImport, BindMountsOfAWritablePathBecomeVolumes) {
  const ComposeScenario converted = Convert(R"(
      "writer": {"image": "a", "volumes": [{"type": "bind", "source": "/srv/d", "target": "/d"}]},
      "inner": {"image": "a", "volumes": [
          {"type": "bind", "source": "/srv/d/out", "target": "/in", "read_only": true},
          {"type": "bind", "source": "/srv/data", "target": "/apart", "read_only": true}]},
      "outer": {"image": "a", "volumes": [
          {"type": "bind", "source": "/srv", "target": "/all", "read_only": true},
          {"type": "bind", "source": "/srv", "target": "/hidden", "read_only": true},
          {"type": "volume", "target": "/hidden/d"}]})");
  EXPECT_EQ(converted.unsupported, Texts{});
  const std::vector<GuestSpec> groups = GroupsOf(converted);
  EXPECT_EQ(groups.at(1).volumes, Texts{"/srv/d/out:/in:ro"});
  EXPECT_EQ(groups.at(1).mounts, Texts{"/srv/data:/apart"});
  EXPECT_EQ(groups.at(2).volumes, (Texts{"/hidden/d", "/srv/d:/all/d:ro"}));
  EXPECT_EQ(groups.at(2).mounts, (Texts{"/srv:/all", "/srv:/hidden"}));
}

TEST(ComposeImport, WritableProjectSubdirectoriesAreSharedVolumes) {
  const std::vector<GuestSpec> groups = GroupsOf(Convert(R"(
      "web": {"image": "a", "volumes": [{"type": "bind", "source": "/home/me/shop", "target": "/code"}]},
      "db": {"image": "a", "volumes": [{"type": "bind", "source": "/home/me/shop/out", "target": "/out"}]})"));
  EXPECT_EQ(groups.at(0).mounts, Texts{".:/code"});
  EXPECT_EQ(groups.at(0).volumes, Texts{"./out:/code/out"});
}

TEST(ComposeImport, FlagsValuesFromTheEnvironmentAsSecrets) {
  const auto converted = ConvertCompose(
      {.json = R"({"services": {"db": {"image": "a",
          "command": ["mysql", "-phunter2x", "--port=3306"],
          "environment": {"S": "sk_live_1", "SHELL": "/bin/bash",
                          "PASSWORD": "from-dot-env"}}}})",
       .original_text = "mysql -p${PW} --port=${P} S SHELL: /bin/bash",
       .environment = {"hunter2x", "3306", "sk_live_1", "/bin/bash"}});
  EXPECT_EQ(converted->secrets, (Texts{"db: command", "db: S"}));
}

TEST(ComposeImport, WarnsAboutProfilesPlatformsAndPlaceholders) {
  const auto converted = ConvertCompose(
      {.json = R"({"services": {"a": {"image": "a", "platform": "linux/s390x",
                   "environment": {"F": "log-{node}", "G": "$${ip}"}}}})",
       .all_services = {"a", "test"}});
  EXPECT_EQ(
      converted->unsupported,
      (Texts{"a: F: Wringer replaces the text {node}",
             std::string("a: platform: the image must be for linux/") +
                 guest::cpu::kImageArchitecture,
             "test: skipped, because its profile is not in COMPOSE_PROFILES"}));
}

TEST(ComposeImport, RejectsMalformedFilesAndDependencyCycles) {
  for (
      const Slice json :
      {"services:", "{}", R"({"services":[1]})",
       R"({"services":{"a":{"depends_on":{"b":{}}},"b":{"depends_on":{"a":{}}}}})"}) {
    EXPECT_FALSE(ConvertCompose({json}).ok()) << json;
  }
}

}  // namespace
}  // namespace wringer::sim
