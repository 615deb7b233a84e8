// Nodes whose root is an image, the fixed path of the project, and what the
// supervisor offers to test drivers.
#include <gtest/gtest.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/tracer/host_io.h"
#include "tests/sim/linux/guest_cluster.h"

namespace wringer::sim::guest {
namespace {

class WithFiles : public testing::Test {
 protected:
  WithFiles() { EXPECT_NE(::mkdtemp(top_.data()), nullptr); }
  ~WithFiles() override { std::filesystem::remove_all(top_); }

  void Write(const std::string& name, Slice text = "") {
    const std::filesystem::path path = top_ + name;
    std::filesystem::create_directories(path.parent_path());
    EXPECT_TRUE(WriteText(path, text).ok());
  }

  // A node whose image is the directory `name`, with the program `probe`.
  GuestNode Contained(const std::string& name = "/image") {
    std::filesystem::create_directories(top_ + name + "/bin");
    std::filesystem::copy_file(kBuiltContained, top_ + name + "/bin/probe",
                               std::filesystem::copy_options::skip_existing);
    return {.container =
                Container{.root = top_ + name, .volumes = {{"/var/db"}}}};
  }

  std::string top_ = "/tmp/wringer-files-XXXXXX";
};

using Containers = WithFiles;
using HostPaths = WithFiles;

TEST_F(Containers, SetuidAndSetgidFollowLinuxRules) {
  GuestCluster cluster(1, {Contained()});
  EXPECT_EQ(cluster.Shell(kN1, "probe users"),
            "seteuid: ok, users 0 5 0, groups 0 0 0\n"
            "setgid: Operation not permitted, users 0 5 0, groups 0 0 0\n"
            "seteuid: ok, users 0 0 0, groups 0 0 0\n"
            "setregid: ok, users 0 0 0, groups 7 8 8\n"
            "setgid: ok, users 0 0 0, groups 6 6 6\n"
            "setuid: ok, users 5 5 5, groups 6 6 6\n"
            "setuid: Operation not permitted, users 5 5 5, groups 6 6 6\n"
            "setreuid: Operation not permitted, users 5 5 5, groups 6 6 6\n"
            "start: ok, users 5 5 5, groups 6 6 6\n");
  EXPECT_EQ(cluster.Shell(kN1, "probe peer"), "peer 70 71\n");
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

TEST_F(Containers, NodeWithoutAnImageRunsAsTheDefaultUser) {
  GuestNode contained = Contained();
  contained.container->user = 70;
  contained.container->group = 71;
  GuestCluster cluster(1, {contained, {}}, {.host_directories = {top_}});
  EXPECT_EQ(cluster.Shell(kN1, "probe ids"),
            "start: ok, users 70 70 70, groups 71 71 71\n");
  EXPECT_EQ(cluster.Shell(kN2, top_ + "/image/bin/probe ids"),
            "start: ok, users 1000 1000 1000, groups 1000 1000 1000\n");
}

TEST_F(Containers, RunWithoutRootPrivileges) {
  std::filesystem::permissions(top_, std::filesystem::perms::all);
  std::filesystem::copy_file(kBuiltContained, top_ + "/probe");
  const auto run = [&] {
    Write("/mine/file");
    std::filesystem::copy_file(top_ + "/probe", top_ + "/mine/probe");
    GuestCluster cluster(1, {{.container = Container{.root = top_ + "/mine",
                                                     .volumes = {{"/data"}}}}});
    return cluster.Shell(kN1, "/probe change /file");
  };
  EXPECT_TRUE(absl::StartsWith(AsPlainUser(run), "write: 1, chown: 0\n"));
}

TEST_F(Containers, AChangedFileKeepsItsInodeAndGetsASimulatedTime) {
  Write("/image/etc/motd", "hello");
  GuestCluster cluster(1, {Contained()});
  const auto expected = [](int size) {
    return absl::StrCat("write: 1, chown: 0\nsame inode: 1, owner 0, size ",
                        size,
                        ", modified in 2024\nchown of a missing file: -1\n");
  };
  EXPECT_EQ(cluster.Shell(kN1, "probe change /etc/motd"), expected(6));
  EXPECT_EQ(cluster.Shell(kN1, "probe change /etc/motd"), expected(7));
  cluster.guests().Kill(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "probe change /etc/motd"), expected(8));
  cluster.guests().Kill(kN1);
  cluster.guests().ResetRoot(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "probe change /etc/motd"), expected(6));
  EXPECT_EQ(ReadText(top_ + "/image/etc/motd"), "hello");
}

TEST_F(Containers, RemovingFilesDuringReaddirSkipsNoEntries) {
  for (int i = 0; i < 50; ++i) Write(absl::StrCat("/image/many/", i));
  GuestCluster cluster(1, {Contained()});
  EXPECT_EQ(cluster.Shell(kN1, "probe empty /many"),
            "too small: -1\nremoved 50, and 48 bytes are left\n");
}

TEST_F(Containers, DirectoryListingsDoNotDependOnCreationOrder) {
  for (int i = 0; i < 300; ++i) {
    Write(absl::StrCat("/up/many/", i), "x");
    Write(absl::StrCat("/down/many/", 299 - i), "x");
    Write(absl::StrCat("/down/many/a long name that makes the directory grow ",
                       i));
  }
  for (int i = 0; i < 300; ++i) {
    std::filesystem::remove(absl::StrCat(
        top_, "/down/many/a long name that makes the directory grow ", i));
  }
  GuestCluster cluster(1, {Contained("/up"), Contained("/down"), {}},
                       {.host_directories = {top_}});
  const std::string listing = cluster.Shell(kN1, "probe list /many");
  EXPECT_TRUE(absl::StartsWith(listing, ". 1 4096 8\n.. 1 4096 8\n"))
      << listing;
  EXPECT_TRUE(absl::StrContains(listing, "\n299 1 1 8\n"));
  EXPECT_EQ(cluster.Shell(kN2, "probe list /many"), listing);
  EXPECT_EQ(
      cluster.Shell(NodeId(3),
                    absl::StrCat("cd ", top_, "; up/bin/probe list down/many")),
      listing);
}

TEST_F(Containers, RunSimpleCommandsInImagesWithoutAShell) {
  GuestNode node = Contained();
  node.arguments = {"probe", "echo", "$HOME", "a b", ""};
  GuestCluster cluster(1, {node});
  EXPECT_EQ(cluster.Finish(cluster.guests().MainCommand(kN1)),
            "[$HOME][a b][]\n");
  EXPECT_EQ(
      cluster.Shell(kN1, "exec probe echo 'a \"$b' \"c'd\" e\\ f '' \\\n g"),
      "[a \"$b][c'd][e f][][g]\n");
  for (const char* command : {"probe; probe", "probe echo $HOME",
                              "probe echo \"$HOME\"", "probe 'open"}) {
    EXPECT_TRUE(absl::StartsWith(cluster.Shell(kN1, command),
                                 "cannot execute \"/bin/sh\""))
        << command;
  }
  EXPECT_TRUE(absl::StartsWith(cluster.Shell(kN1, "absent"),
                               "cannot execute \"absent\""));
}

TEST_F(HostPaths, OnlyContainerMountsCountAsHostFiles) {
  Write("/shop/app/code");
  Write("/image/own/file");
  GuestNode node = Contained();
  node.container->mounts = {{"/project/app", "/srv"}};
  GuestCluster cluster(
      1, {node},
      {.host_view = {.project_directory = top_ + "/shop"}, .audit = true});
  cluster.Shell(kN1, "probe list /own");
  cluster.Shell(kN1, "probe list /srv");
  cluster.Shell(kN1, "probe change /srv/absent");
  const HostUsage& use = cluster.guests().audit().host_usage();
  EXPECT_EQ(use.exposed_paths, StringSet{"/project/app"});
  EXPECT_EQ(use.listed_directories, StringSet{"/project/app"});
  EXPECT_EQ(use.missing_paths, StringSet{"/project/app/absent"});
  EXPECT_EQ(use.opened_files, StringSet{});
  EXPECT_TRUE(use.looked_up_paths.contains("/project/app/code"));
  EXPECT_FALSE(use.looked_up_paths.contains("/own"));
}

TEST_F(HostPaths, ProjectPathInGuestIsIndependentOfHostLocation) {
  std::vector<std::uint64_t> digests;
  for (const std::string place : {"/ci", "/home/colleague/src/shop"}) {
    Write(place + "/app/settings", "1\n");
    Write(place + "/secret");
    GuestCluster cluster(
        1, {{}},
        {.host_directories = {"/project/app"}, .host_view = {top_ + place}});
    EXPECT_EQ(
        cluster.Shell(kN1, "cd /project/app; pwd -P; cat settings; ls .."),
        "/project/app\n1\napp\n");
    digests.push_back(cluster.guests().audit().digest());
    EXPECT_EQ(
        cluster.Shell(kN1, absl::StrCat("cat ", top_, place, "/app/settings")),
        "1\n");
  }
  EXPECT_EQ(digests[0], digests[1]);
}

TEST_F(HostPaths, DetectsChangedFilesInAnotherProjectCopy) {
  Write("/first/app/same", "1");
  Write("/first/app/changed", "1");
  Write("/second/app/same", "1");
  Write("/second/app/changed", "2");
  GuestCluster cluster(
      1, {{}},
      {.host_directories = {"/project/app"}, .host_view = {top_ + "/first"}});
  cluster.Shell(kN1, "cat /project/app/*");
  const std::vector<HostFile> files = cluster.guests().audit().HostFiles();
  EXPECT_EQ(ChangedHostFiles(files, {top_ + "/first"}),
            std::vector<std::string>{});
  EXPECT_EQ(ChangedHostFiles(files, {top_ + "/second"}),
            std::vector<std::string>{"/project/app/changed"});
}

TEST(DriverSupport, KillingACommandKillsOnlyItsDescendants) {
  GuestCluster cluster(1, {{.command = "sleep 2; echo main"}});
  Guests& guests = cluster.guests();
  const CommandId victim = *guests.RunCommand(
      kN1, "(setsid sh -c 'sleep 1; echo orphan' &); sleep 1; echo parent");
  cluster.RunFor(kSecond / 2);
  guests.KillCommand(kN1, victim);
  EXPECT_EQ(cluster.Finish(guests.MainCommand(kN1)), "main\n");
  EXPECT_EQ(cluster.OutputOf(victim), "");
  EXPECT_EQ(cluster.exits.at(victim).code, 137);
}

TEST(DriverSupport, RestartingTheMainProcessKeepsTempFiles) {
  GuestCluster cluster(
      1, {{.setup = "echo setup > log",
           .command = "echo start >> /tmp/starts; cat log /tmp/starts"}});
  Guests& guests = cluster.guests();
  const CommandId first = guests.MainCommand(kN1);
  EXPECT_EQ(cluster.Finish(first), "setup\nstart\n");
  ASSERT_TRUE(guests.RestartMain(kN1).ok());
  EXPECT_NE(guests.MainCommand(kN1), first);
  EXPECT_EQ(cluster.Finish(guests.MainCommand(kN1)), "setup\nstart\nstart\n");
}

TEST(DriverSupport, ReportCollectionReadsOnlyRegularFiles) {
  GuestCluster cluster(1, {{}});
  Guests& guests = cluster.guests();
  const std::string directory = guests.NewDirectory(kN1);
  EXPECT_NE(guests.NewDirectory(kN1), directory);
  cluster.Shell(
      kN1,
      "cd " + directory +
          "; echo 1 > a; ln -s /etc/passwd b; mkfifo c; mkdir d; echo 2 > d/e");
  EXPECT_EQ(guests.ReadDirectory(kN1, directory),
            (StringMap<std::string>{
                {"a", "1\n"}, {"b", ""}, {"c", ""}, {"d/e", "2\n"}}));
  guests.Kill(kN1);
  EXPECT_TRUE(guests.ReadDirectory(kN1, directory).empty());
  cluster.Start(kN1);
  EXPECT_TRUE(guests.ReadDirectory(kN1, directory).empty());
}

TEST(DriverSupport, SplitsRecordStreamIntoJsonObjects) {
  std::vector<std::string> records;
  GuestOptions options;
  options.on_record = [&](const OutputLine& record) {
    records.push_back(record.text);
  };
  GuestCluster cluster(1, {{}}, options);
  cluster.Shell(kN1, absl::StrCat("exec > ", kRecordFile, R"(
      printf '{"a":'; printf '{"b":1}}{"c":2}\n\n'
      printf '%s' '{"brace":"}\"{\\"}'
      printf '{\n  "pretty": 1\n}\n{"broken\n{"next":1}')"));
  EXPECT_EQ(records,
            (std::vector<std::string>{
                R"({"a":{"b":1}})", R"({"c":2})", R"({"brace":"}\"{\\"})",
                "{\n  \"pretty\": 1\n}", "{\"broken\n", R"({"next":1})"}));
}

TEST(DriverSupport, HostAliasesResolveAndLastEnvVariableWins) {
  GuestCluster cluster(1, {{.host_name = "db_1", .aliases = {"db", "sql"}},
                           {.environment = {"A=1", "HOME=/data", "A=2"}}});
  EXPECT_EQ(cluster.Shell(kN2, "grep sql /etc/hosts"),
            "10.0.0.1 db_1 db sql\n");
  EXPECT_EQ(
      cluster.Shell(
          kN2, "tr '\\0' '\\n' < /proc/$$/environ | grep -e ^A= -e ^HOME="),
      "HOME=/data\nA=2\n");
}

}  // namespace
}  // namespace wringer::sim::guest
