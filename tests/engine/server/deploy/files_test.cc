// The files and programs of a deployment.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <thread>

#include "engine/posix/address.h"
#include "engine/posix/small_files.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/deployment_spec.h"
#include "engine/server/deploy/node_state.h"
#include "engine/server/deploy/tasks.h"
#include "tests/engine/posix/temporary_folder.h"

namespace wringer::deploy {
namespace {

using posix::ReadFile;
using posix::ReplaceFile;

TEST(TextFile, IsReplacedAtomicallyWithOwnerOnlyPermissions) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/node.toml";
  EXPECT_FALSE(ReadFile(path).ok());
  ASSERT_TRUE(ReplaceFile(path, "old").ok());
  ASSERT_TRUE(ReplaceFile(path, "password = \"x\"\n").ok());
  EXPECT_EQ(*ReadFile(path), "password = \"x\"\n");
  struct stat file{};
  ASSERT_EQ(::stat(path.c_str(), &file), 0);
  EXPECT_EQ(file.st_mode & 0777, 0600u);
  EXPECT_FALSE(ReadFile(path + ".tmp").ok());
}

TEST(TextFile, InheritsTheDirectoryOwnerAndDoesNotFollowSymlinks) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/node.toml";
  // Only root can give a directory away.
  const uid_t owner = ::geteuid() == 0 ? 65534 : ::geteuid();
  ASSERT_EQ(::chown(folder.path().c_str(), owner, ::getegid()), 0);
  ASSERT_EQ(::symlink("other", (path + ".tmp").c_str()), 0);
  ASSERT_TRUE(ReplaceFile(path, "text").ok());
  struct stat file{};
  ASSERT_EQ(::stat(path.c_str(), &file), 0);
  EXPECT_EQ(file.st_uid, owner);
  EXPECT_FALSE(ReadFile(folder.path() + "/other").ok());
}

TEST(TextFile, WriteErrorIncludesThePath) {
  const absl::Status refused = ReplaceFile("/proc/no/such", "x");
  EXPECT_NE(refused.message().find("cannot write /proc/no/such"),
            std::string::npos);
}

TEST(Subprocess, ReturnsStdoutAndExitCode) {
  const posix::ProcessResult ended = posix::RunProgram(
      {.argv = {"sh", "-c", "pwd; exit 3"}, .working_dir = "/"});
  EXPECT_EQ(ended.stdout_text, "/\n");
  EXPECT_EQ(ended.exit_code, 3);
  EXPECT_FALSE(ended.ok());
  EXPECT_EQ(posix::RunProgram({.argv = {"no-such-program"}}).exit_code, 127);
}

// The main thread of the child ends first, so its command line is empty while
// another thread keeps the lock. Every exit has such a moment, but a short one.
TEST(PidOf, WaitsUntilAnExitingNodeHasReleasedItsLock) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/lock";
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_NAME, "wringerd");
    ::flock(::open(path.c_str(), O_RDWR | O_CREAT, 0600), LOCK_EX);
    std::ofstream(path) << ::getpid() << "\n";
    std::thread([] {
      ::poll(nullptr, 0, 300);
      ::_exit(0);
    }).detach();
    ::syscall(SYS_exit, 0);
  }
  const std::string command = "/proc/" + std::to_string(child) + "/cmdline";
  while (!ReadFile(command).value_or("").empty()) ::poll(nullptr, 0, 1);
  while (PidOf(folder.path()) != 0) {
  }
  const int lock = ::open(path.c_str(), O_RDWR);
  EXPECT_EQ(::flock(lock, LOCK_EX | LOCK_NB), 0);
  ::close(lock);
  ::waitpid(child, nullptr, 0);
}

TEST(Addresses, PortIncreasesWithTheNodeNumber) {
  EXPECT_EQ(AddressOfNode("127.0.0.1:6379", 1), "127.0.0.1:6379");
  EXPECT_EQ(AddressOfNode("127.0.0.1:6379", 3), "127.0.0.1:6381");
  EXPECT_EQ(AddressOfNode("127.0.0.1:65535", 2), "");
  EXPECT_EQ(AddressOfNode("9379", 1), "");
}

TEST(Addresses, PublicAddressUsesTheRemoteHostOfTheNode) {
  DeploymentSpec spec;
  spec.hosts = "10.0.0.1 ann@10.0.0.2";
  EXPECT_EQ(PublicAddressOf(spec, "127.0.0.1:6379", 2), "10.0.0.2:6380");
  EXPECT_EQ(PublicAddressOf(spec, "127.0.0.1:6379", 3), "");
}

TEST(Subprocess, ReadsStdinFromAStringOrAFile) {
  const TemporaryFolder folder;
  const std::string path = folder.path() + "/out";
  EXPECT_TRUE(posix::RunProgram({.argv = {"cat"},
                                 .capture_stdout = false,
                                 .stdin_text = "a text",
                                 .stdout_file = path})
                  .ok());
  EXPECT_EQ(
      posix::RunProgram({.argv = {"cat"}, .stdin_file = path}).stdout_text,
      "a text");
}

TEST(DeployTasks, PortCheckDetectsABracketedAddressInUse) {
  posix::Address address = *posix::ResolveAddress("127.0.0.1:0");
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(::bind(fd, posix::AsSockaddr(address), address.size), 0);
  ASSERT_EQ(::listen(fd, 1), 0);
  ASSERT_EQ(::getsockname(fd, posix::AsSockaddr(&address), &address.size), 0);
  // Written like an IPv6 address, because some machines have no IPv6.
  std::string text = "[" + posix::AddressText(address);
  text.insert(text.rfind(':'), "]");
  EXPECT_EQ(*DoTask({"ports", text}, "", ""), text);
  ::close(fd);
  EXPECT_EQ(*DoTask({"ports", text}, "", ""), "");
}

TEST(DeployTasks, NodeStateRoundTrips) {
  NodeState state;
  state.formatted = state.has_served = true;
  state.name = "n2";
  state.pid = 17;
  state.options.storage.engine = "btree";
  state.options.members = "n1=10.0.0.1:7379 n2=10.0.0.2:7380";
  state.metrics = {{"applied_index{group=\"2\"}", 5},
                   {"applied_index{group=\"3\"}", 6},
                   {"leader{group=\"2\"}", 1},
                   {"leader{group=\"3\"}", 2},
                   {"role{group=\"3\",role=\"leader\"}", 1}};
  const NodeState same = DecodeState(EncodeState(state));
  EXPECT_EQ(same.name, "n2");
  EXPECT_EQ(same.pid, 17);
  EXPECT_TRUE(same.formatted && same.has_served && !same.hangs);
  EXPECT_EQ(same.metrics, state.metrics);
  EXPECT_EQ(same.options, state.options);
  EXPECT_EQ(same.total_applied(), 11u);
  EXPECT_EQ(same.Groups(), (std::vector<std::string>{"2", "3"}));
  EXPECT_TRUE(same.Leads("3") && !same.leads_first_group());
}

TEST(DeployTasks, NewDataDirectoryGetsTheSecretOfAnExistingNode) {
  const TemporaryFolder folder;
  ASSERT_TRUE(ReplaceFile(folder.path() + "/node.id", "\1\2\n").ok());
  ASSERT_TRUE(ReplaceFile(folder.path() + "/secret", "s\n").ok());
  const auto pattern = DoTask({"pattern", folder.path()}, "", "");
  ASSERT_TRUE(pattern.ok());
  // A wringerd that shows what it was given.
  const std::string made = folder.path() + "/n2";
  const std::string program = folder.path() + "/program";
  ASSERT_TRUE(ReplaceFile(program, "#!/bin/sh\ncat $9/secret >$3/got\n").ok());
  ASSERT_EQ(::chmod(program.c_str(), 0700), 0);
  ASSERT_TRUE(
      DoTask({"format", made, "2", "lost"}, *pattern + "x = 1\n", program)
          .ok());
  EXPECT_EQ(*ReadFile(made + "/node.toml"), "x = 1\n");
  EXPECT_EQ(*ReadFile(made + "/got"), "s\n");
  EXPECT_FALSE(DoTask({"no-such-task", made}, "", "").ok());
}

}  // namespace
}  // namespace wringer::deploy
