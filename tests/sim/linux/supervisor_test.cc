// The supervisor with small programs and shell commands: what guests see, what
// faults do to them, and that runs repeat.
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/host/memory_map.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"
#include "tests/guest_requirements.h"
#include "tests/sim/linux/guest_cluster.h"
#include "tests/source_path.h"

namespace wringer::sim::guest {
namespace {

// On a machine that allows no guests, such as a default Docker container, ctest
// shows these tests as skipped. In .ci/run they fail.
class NeedsGuests : public testing::Environment {
  void SetUp() override {
    const absl::Status status = CheckGuestRequirements();
    if (status.ok()) return;
    std::puts(absl::StrCat("SKIPPED: ", status.message()).c_str());
    const char* required = std::getenv("WRINGER_REQUIRE_ALL_TOOLS");
    std::exit(required != nullptr && *required != '\0' ? 1 : 77);
  }
};
const auto* const kNeedsGuests =
    testing::AddGlobalTestEnvironment(new NeedsGuests);

const std::string kPrograms = kBuiltPrograms;

GuestOptions WithPrograms(GuestOptions options = {}) {
  options.host_directories = {std::filesystem::path(kPrograms).parent_path()};
  return options;
}

std::string Program(const std::string& name) {
  return absl::StrCat("exec '", kPrograms, "' ", name);
}

std::string OnRealKernel(const std::string& command) {
  const std::string script = absl::StrCat("d=$(mktemp -d); cd \"$d\"; (",
                                          command, ") 2>&1; rm -rf \"$d\"");
  FILE* pipe = ::popen(script.c_str(), "r");
  std::string output;
  for (int c; (c = std::fgetc(pipe)) != EOF;) output += char(c);
  ::pclose(pipe);
  return output;
}

// ----------------------------------------------------- like the real kernel

class LikeTheRealKernel : public testing::TestWithParam<const char*> {};

TEST_P(LikeTheRealKernel, OutputMatchesWithAndWithoutAuditing) {
  const std::string command = Program(GetParam());
  const std::string expected = OnRealKernel(command);
  ASSERT_TRUE(absl::EndsWith(expected, "done\n")) << expected;
  std::vector<std::uint64_t> digests;
  for (const bool audit : {false, true}) {
    GuestCluster cluster(1, {{}}, WithPrograms({.audit = audit}));
    EXPECT_EQ(cluster.Shell(kN1, command), expected);
    EXPECT_TRUE(cluster.guests().unsupported_features().empty());
    digests.push_back(cluster.guests().audit().digest());
  }
  EXPECT_EQ(digests[0], digests[1]);
  for (std::uint64_t seed = 2; seed <= 4; ++seed) {
    GuestCluster cluster(seed, {{}}, WithPrograms());
    EXPECT_EQ(cluster.Shell(kN1, command), expected) << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Guests, LikeTheRealKernel,
                         testing::Values("sockets", "signals", "timers",
                                         "files", "processes", "rdtsc",
                                         "options", "interfaces", "proc",
                                         "privileges", "spin_with_signals",
                                         "cpu", "aio"),
                         [](const auto& test) { return test.param; });

// The scripts in probes/ print the same on the real kernel and as a guest.
class PythonProbe : public testing::TestWithParam<const char*> {};

TEST_P(PythonProbe, PrintsTheSameAsOnTheRealKernel) {
  const std::string folder = SourcePath("tests/sim/linux/probes");
  const std::string command = absl::StrCat("/usr/bin/python3 -BS '", folder,
                                           "/", GetParam(), "_probe.py'");
  const std::string expected = OnRealKernel(command);
  ASSERT_TRUE(absl::EndsWith(expected, "done\n")) << expected;
  GuestCluster cluster(1, {{}}, {.host_directories = {folder}});
  EXPECT_EQ(cluster.Shell(kN1, command), expected);
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

INSTANTIATE_TEST_SUITE_P(Guests, PythonProbe,
                         testing::Values("aio", "blocking", "file", "ipc",
                                         "netlink", "process", "tcp", "udp"),
                         [](const auto& test) { return test.param; });

TEST(GuestCompatibility, DualStackSocketsBehaveAsOnTheRealKernel) {
  const std::string folder = SourcePath("tests/sim/linux/probes");
  const std::string command =
      absl::StrCat("/usr/bin/python3 -BS '", folder, "/dual_stack_probe.py'");
  const std::string expected = OnRealKernel(command);
  if (absl::StrContains(expected, "probe_socket: EAFNOSUPPORT")) {
    std::puts(
        "SKIPPED: this kernel has no IPv6; boot it without ipv6.disable=1");
    return;
  }
  ASSERT_TRUE(absl::EndsWith(expected, "done\n")) << expected;
  GuestCluster cluster(1, {{}}, {.host_directories = {folder}});
  EXPECT_EQ(cluster.Shell(kN1, command), expected);
}

// -------------------------------------------------------------- determinism

struct AuditedRun {
  std::string output;
  Audit audit;
};

AuditedRun RunAudited(std::uint64_t seed, const std::string& command,
                      GuestOptions options = WithPrograms()) {
  options.audit = true;
  GuestCluster cluster(seed, {{}}, options);
  return {cluster.Shell(kN1, command), cluster.guests().audit()};
}

TEST(GuestDeterminism, RandomnessAndSchedulingDependOnlyOnTheSeed) {
  const AuditedRun first = RunAudited(1, Program("entropy"));
  const AuditedRun again = RunAudited(1, Program("entropy"));
  EXPECT_EQ(first.output, again.output);
  EXPECT_EQ(first.audit.full_digest(), again.audit.full_digest());
  EXPECT_FALSE(FirstDifference(first.audit.calls(), again.audit.calls()));
  EXPECT_TRUE(absl::StrContains(first.output, "ab")) << first.output;
  EXPECT_TRUE(absl::StrContains(first.output, "ba")) << first.output;

  const AuditedRun other = RunAudited(2, Program("entropy"));
  EXPECT_NE(first.output, other.output);
  EXPECT_NE(first.audit.digest(), other.audit.digest());
}

TEST(GuestDeterminism, ReportsChangedHostFileAndFirstDifferentSyscall) {
  std::string folder = testing::TempDir() + "guest-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const std::string path = std::filesystem::canonical(folder) / "setting";
  const auto run = [&](Slice text) {
    EXPECT_TRUE(WriteText(path, text).ok());
    return RunAudited(
        1, "read line < " + path,
        {.host_directories = {std::filesystem::canonical(folder)}});
  };
  const AuditedRun first = run("old\n");
  const std::vector<HostFile> files = first.audit.HostFiles();
  EXPECT_TRUE(ChangedHostFiles(files).empty());
  EXPECT_TRUE(std::any_of(files.begin(), files.end(), [](const HostFile& file) {
    return file.path == std::filesystem::canonical("/bin/sh");
  }));
  const AuditedRun second = run("new\n");
  EXPECT_EQ(ChangedHostFiles(files), std::vector{path});
  std::filesystem::remove_all(folder);

  EXPECT_NE(first.audit.full_digest(), second.audit.full_digest());
  const auto difference =
      FirstDifference(first.audit.calls(), second.audit.calls());
  ASSERT_TRUE(difference);
  EXPECT_STREQ(difference->first->name, "read");
  EXPECT_TRUE(
      absl::StrContains(SyscallText(*difference->first), "n1 sh[2]  read("))
      << SyscallText(*difference->first);
  EXPECT_TRUE(absl::StrContains(SyscallText(*difference->second), "\"n"));
}

TEST(GuestDeterminism, SpinLoopIsDetectedAndPutToSleep) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  EXPECT_EQ(cluster.Shell(kN1, Program("spin")), "went on after: 0\ndone\n");
  EXPECT_GT(cluster.guests().stats().spin_loops, 0u);
}

TEST(GuestDeterminism, PreemptsALoopAtTheSamePointInEveryRun) {
  std::vector<const char*> names = {"spin-with-counter"};
  // On arm64, a statistic passes through a register, and so is state.
  if (cpu::kElfMachine == EM_X86_64) names.push_back("spin-with-statistic");
  for (const char* name : names) {
    const AuditedRun first = RunAudited(1, Program(name));
    EXPECT_TRUE(absl::EndsWith(first.output, "done\n")) << first.output;
    for (int i = 0; i < 2; ++i) {
      const AuditedRun again = RunAudited(1, Program(name));
      EXPECT_EQ(again.output, first.output);
      EXPECT_EQ(again.audit.full_digest(), first.audit.full_digest());
    }
  }
}

TEST(GuestDeterminism, PreemptsAnInterpreterThatWaitsForAnotherThread) {
  const std::string command = R"(python3 -S -c '
import threading, time
done = threading.Event()
threading.Timer(0.001, done.set).start()
while not done.is_set():
    max(1, 2, 3)
print(time.monotonic_ns())')";
  const AuditedRun first = RunAudited(1, command);
  EXPECT_FALSE(absl::StrContains(first.output, "exit")) << first.output;
  EXPECT_EQ(RunAudited(1, command).audit.full_digest(),
            first.audit.full_digest());
}

TEST(GuestPolling, EndlessPrintingIsThrottledUnlessTheThreadBlocks) {
  for (const bool blocks : {false, true}) {
    GuestCluster cluster(1, {{}});
    const std::string output =
        cluster.Shell(kN1, absl::StrCat(R"sh(/usr/bin/python3 -BSc "
import os, time
start = time.monotonic()
for count in range(15000):
    os.write(1, b'.')
    if count % 5000 == 0 and )sh",
                                        blocks ? 1 : 0, R"sh(: time.sleep(0.001)
print('slow' if time.monotonic() - start > 0.5 else 'fast')")sh"));
    EXPECT_TRUE(absl::StrContains(output, blocks ? "fast" : "slow"));
  }
}

// A second has room for a million syscalls.
TEST(GuestPolling, UnsuccessfulBusyPollingIsThrottled) {
  for (const char* attempt :
       {"select.select([idle], [], [], 0)", "idle.recv(1)", "full.send(b'x')",
        "select.select([idle], [], [], 0); idle.recv(1)"}) {
    GuestCluster cluster(1, {{}});
    EXPECT_EQ(cluster.Shell(kN1, absl::StrCat(R"sh(/usr/bin/python3 -BSc "
import select, socket, time
listener = socket.create_server(('127.0.0.1', 0))
idle, full = (socket.create_connection(listener.getsockname()) for _ in 'ab')
idle.setblocking(False)
full.setblocking(False)
while select.select([], [full], [], 0.1)[1]: full.send(bytes(1 << 20))
count, end = 0, time.monotonic() + 1
while time.monotonic() < end and count < 1000:
    count += 1
    try: )sh",
                                              attempt, R"sh(
    except BlockingIOError: pass
print(100 < count < 1000)")sh")),
              "True\n")
        << attempt;
  }
}

TEST(GuestDeterminism, NeverPreemptsALoopThatMakesProgress) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  EXPECT_EQ(cluster.Shell(kN1, Program("compute")),
            "sum: 18\nleft: 0\ncount: 200000000\ndone\n");
  EXPECT_EQ(cluster.guests().stats().spin_loops, 0u);
}

TEST(GuestDeterminism, ReportsThreadAndFunctionOfAnEndlessLoop) {
  GuestCluster cluster(
      1, {{}}, WithPrograms({.max_cpu_without_syscall = 100 * kMillisecond}));
  EXPECT_EQ(cluster.Shell(kN1, Program("count")), "exit 137\n");
  const std::vector<UnsupportedFeature> reported =
      cluster.guests().unsupported_features();
  ASSERT_EQ(reported.size(), 1u);
  for (const char* part :
       {"n1, thread 2 \"guest_programs\"", "::CountForever in /"}) {
    EXPECT_TRUE(absl::StrContains(reported[0].what, part)) << reported[0].what;
  }
}

TEST(GuestDeterminism, ReportsUnsupportedSyscalls) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  EXPECT_EQ(cluster.Shell(kN1, Program("queue")), "msgget: ENOSYS\ndone\n");
  const std::vector<UnsupportedFeature> expected = {
      {"guest_programs", "msgget", 1}};
  EXPECT_EQ(cluster.guests().unsupported_features(), expected);
}

TEST(GuestDeterminism, DiskTracksChangesMadeThroughAbsoluteSymlinks) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(
      cluster.Shell(kN1,
                    "mkdir d; ln -s /data/d link; ln -s /../data/link /tmp/l; "
                    "mkdir link/e; : > /tmp/l/e/f; mv /proc/self/cwd/link/e/f "
                    "/tmp/l/../g"),
      "");
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
  cluster.guests().Kill(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "find d g"), "d\nd/e\ng\n");
}

TEST(GuestDeterminism, ProcFilesAreTheSameInEveryRun) {
  const std::string command =
      "sleep 1 | cat & cat /proc/[0-9]*/stat /proc/self/status /proc/self/maps "
      "/proc/stat /proc/uptime /proc/sys/kernel/random/*id; "
      "ls -l /proc/$!/fd/0";
  const AuditedRun first = RunAudited(1, command);
  EXPECT_FALSE(absl::StrContains(first.output, "exit")) << first.output;
  EXPECT_EQ(RunAudited(1, command).output, first.output);
}

// ------------------------------------------------------------ compatibility

TEST(GuestCompatibility, EverySyscallAndLimitationIsDocumented) {
  const SyscallTable table = MakeSyscallTable();
  const auto is_explained = [](const SupportStatus& support) {
    return support.level == SupportStatus::Level::kSupported ||
           *support.note != '\0';
  };
  for (const long number : KnownSyscalls()) {
    const std::optional<SupportStatus> support = table.SupportOf(number);
    EXPECT_TRUE(support && is_explained(*support)) << SyscallName(number);
  }
  for (const SyscallTable::Feature& feature : table.features()) {
    EXPECT_TRUE(is_explained(feature.support)) << feature.name;
  }
}

// The page is that of x86-64, which has all syscalls of arm64.
#if defined(__x86_64__)
TEST(GuestCompatibility, DocumentationMatchesTheSyscallTable) {
  const std::string path = SourcePath("docs/reference/compatibility.md");
  const std::string page = CompatibilityPage(MakeSyscallTable());
  if (std::getenv("WRINGER_UPDATE_GOLDEN") != nullptr) {
    ASSERT_EQ(WriteText(path, page), absl::OkStatus());
  }
  EXPECT_EQ(ReadText(path), page);
}
#endif

TEST(GuestCompatibility, RejectedSyscallsAreLoggedWithoutFailingTheRun) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  cluster.Shell(kN1, Program("refusals"));
  std::vector<std::string> refused;
  for (const RefusedRequest& refusal : cluster.guests().refusals(kN1)) {
    EXPECT_EQ(refusal.program, "guest_programs");
    refused.push_back(absl::StrCat(refusal.what, " ", refusal.error));
    if (refused.size() == 8) break;
  }
  const std::vector<std::string> expected = {
      "write to /var/lib 30",    "write to /proc/sys/vm/swappiness 13",
      "/proc/PID/sched 2",       "io_uring_setup 38",
      "IPv6 address 99",         "ioctl 0x1234 25",
      "message flag MSG_OOB 95", "socket option 9999 at level 6 92"};
  EXPECT_EQ(refused, expected);
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

TEST(GuestCompatibility, RejectsFileLeasesAndDnotifyWithoutFailingTheRun) {
  GuestCluster cluster(1, {{}});
  for (const std::string command : {"F_SETLEASE", "F_NOTIFY"}) {
    cluster.Shell(kN1,
                  "/usr/bin/python3 -BSc 'import fcntl; fcntl.fcntl(0, fcntl." +
                      command + ", 0)'");
    const std::vector<RefusedRequest> refusals = cluster.guests().refusals(kN1);
    EXPECT_EQ(std::ranges::count(refusals, "fcntl with " + command,
                                 &RefusedRequest::what),
              1);
  }
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

TEST(GuestCompatibility, UnixSocketRejectsReceiveLowWaterMark) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(cluster.Shell(kN1, R"(/usr/bin/python3 -BSc '
from socket import *
for mark in 1, 2:
    try: print(socket(AF_UNIX).setsockopt(SOL_SOCKET, SO_RCVLOWAT, mark))
    except OSError as error: print(error.strerror)')"),
            "None\nProtocol not available\n");
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

// This is no probe, because root may do it on the real kernel.
TEST(GuestCompatibility, TheNiceValueCannotBeLowered) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(cluster.Shell(kN1, "nice; nice -n 5 nice -n -2 nice 2>/dev/null"),
            "0\n5\n");
}

// This is no probe, because the host's file system may lack these modes.
TEST(GuestCompatibility, FallocateSupportsZeroRangeButNotCollapse) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(
      cluster.Shell(kN1,
                    "printf abcdef > f; fallocate -z -o 1 -l 2 f; "
                    "fallocate -z -o 5 -l 3 f; fallocate -z -n -o 7 -l 9 f; "
                    "fallocate -c -l 4096 f 2>/dev/null || echo refused; "
                    "tr '\\0' . < f; echo"),
      "refused\na..de...\n");
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

TEST(GuestCompatibility, DirectIoMustBeAlignedAsOnExt4) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  const std::string output = cluster.Shell(kN1, Program("direct"));
  if (output == "O_DIRECT: EINVAL\ndone\n") return;
  EXPECT_EQ(output,
            "O_DIRECT: 0\nshort: EINVAL\nwhole: 512\nat an odd offset: EINVAL\n"
            "done\n");
}

TEST(GuestCompatibility, MergesAdjacentMemoryMappings) {
  const std::vector<Mapping> mappings = ParseMemoryMap(
      "1000-2000 r-xp 00000000 fe:00 12   /usr/bin/a b\n"
      "2000-3000 r-xp 00001000 fe:00 12   /usr/bin/a b\n"
      "3000-4000 r-xp 00005000 fe:00 12   /usr/bin/a b\n"
      "4000-5000 rw-p 00000000 00:00 0 \n"
      "5000-6000 rw-p 00000000 00:00 0 \n"
      "6000-7000 ---p 00000000 00:00 0 \n");
  std::vector<std::string> rows;
  for (const Mapping& mapping : mappings) {
    rows.push_back(absl::StrCat(absl::Hex(mapping.low), "-",
                                absl::Hex(mapping.high), " ",
                                mapping.protection(), " ", mapping.path));
  }
  const std::vector<std::string> expected = {"1000-3000 5 /usr/bin/a b",
                                             "3000-4000 5 /usr/bin/a b",
                                             "4000-6000 3 ", "6000-7000 0 "};
  EXPECT_EQ(rows, expected);
}

// ----------------------------------------------------------- failed starts

std::string ExplainStartOf(const std::string& command, Slice advice = "") {
  GuestCluster cluster(1, {{.command = command}});
  cluster.Finish(cluster.guests().MainCommand(kN1));
  cluster.guests().Kill(kN1);
  return cluster.guests().ExplainFailedStart(kN1, advice);
}

TEST(GuestFailedStart, ShowsPanicOutputSignalAndRejectedSyscalls) {
  const std::string text = ExplainStartOf(
      "echo starting; cat /sys/missing; mkdir /var/lib; echo panic: no disk; "
      "seq -f 'frame %g' 50; kill -ABRT $$");
  for (const char* part : {"output:\n    panic: no disk\n    frame 1\n",
                           "sh (process 2) died of signal 6",
                           "/sys/missing: No such file or directory (cat)",
                           "write to /var/lib: Read-only file system (mkdir)",
                           "help: guests can write only to /data"}) {
    EXPECT_TRUE(absl::StrContains(text, part)) << part << text;
  }
}

TEST(GuestFailedStart, GivesHintsForMissingLibrariesAndRelativePaths) {
  for (const auto& [command, advice] :
       {std::pair("echo 'db: error while loading shared libraries: libx.so'",
                  "help: a shared library is missing"),
        std::pair("exec ./server", "help: ./server is relative to the node's"),
        std::pair("exec /usr/bin/no-such-server", "is not installed")}) {
    const std::string text = ExplainStartOf(command);
    EXPECT_TRUE(absl::StrContains(text, advice)) << text;
  }
  // A server's own "not found" is not about a program.
  EXPECT_FALSE(absl::StrContains(
      ExplainStartOf("echo 'db: loading: snapshot: not found'"), "help:"));
}

TEST(GuestFailedStart, GivesAHintForEachCommonCause) {
  for (const auto& [command, advice] :
       {std::pair("touch db; exec ./db", "help: ./db is not executable"),
        std::pair("mkdir /var/lib/db", "help: guests can write only to /data"),
        std::pair("exec bash -c ': < /dev/tcp/example.com/80'",
                  "help: there is no internet"),
        std::pair("exec bash -c ': < /dev/tcp/::1/80' 2> /dev/null",
                  "help: nodes have no IPv6 addresses"),
        std::pair("echo starting; cat /sys/missing 2> /dev/null",
                  "after this refusal: /sys/missing. If cat depends on it")}) {
    const std::string text = ExplainStartOf(command);
    EXPECT_TRUE(absl::StrContains(text, advice)) << command << text;
  }
}

TEST(GuestFailedStart, GivesNoHintIfTheCauseIsUnknown) {
  for (const char* command :
       {"exit 1", "mkdir /data/a/b /tmp/a/b", "cat /sys/missing; echo bad key",
        "touch db; chmod 0 db; echo > db"}) {
    const std::string text = ExplainStartOf(command);
    EXPECT_FALSE(absl::StrContains(text, "help:")) << command << text;
  }
}

TEST(GuestFailedStart, CustomHintOverridesOnlyUncertainHints) {
  EXPECT_TRUE(absl::EndsWith(ExplainStartOf("mkdir /var/db", "mine"), "mine"));
  EXPECT_TRUE(absl::StrContains(ExplainStartOf("no-such-server", "mine"),
                                "help: no-such-server is not installed"));
}

TEST(GuestFailedStart, PrefersErrorLogLinesOverInformationalOnes) {
  const std::string text = ExplainStartOf(
      "echo loaded libsigsegv; echo '[Note] restore failed'; "
      "echo 'ERROR: 1064 bad syntax'; seq 20");
  EXPECT_TRUE(absl::StrContains(text, "output:\n    ERROR: 1064")) << text;
}

TEST(GuestFailedStart, ReportsSparseFileThatExceedsDiskCapacity) {
  const std::string text = ExplainStartOf("truncate -s 2G log; touch lock");
  for (const char* part :
       {"allocation beyond the node's disk capacity: No space left",
        "raise `disk.capacity`"}) {
    EXPECT_TRUE(absl::StrContains(text, part)) << part << text;
  }
}

TEST(GuestFailedStart, RestartClearsEarlierDiagnostics) {
  GuestCluster cluster(1, {{}});
  cluster.Shell(kN1, "cat /sys/missing");
  cluster.guests().Kill(kN1);
  EXPECT_NE(cluster.guests().ExplainFailedStart(kN1, ""), "");
  cluster.Start(kN1);
  EXPECT_EQ(cluster.guests().ExplainFailedStart(kN1, ""), "");
}

TEST(GuestFailedStart, ExplainsWhyAProgramWasNotFound) {
  const std::string absent = ExplainStartOf("exec no-such-server");
  EXPECT_TRUE(
      absl::StrContains(absent, "help: no-such-server is not installed"))
      << absent;

  std::string folder = "/tmp/guest-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  ASSERT_TRUE(WriteText(folder + "/server", "").ok());
  const std::string hidden = ExplainStartOf("exec " + folder + "/server");
  std::filesystem::remove_all(folder);
  EXPECT_TRUE(absl::EndsWith(hidden, "Add \"" + folder + "\" to `folders`"))
      << hidden;
}

// ------------------------------------------------------------- the machine

TEST(GuestMachine, HasItsOwnHostnameUserAndClock) {
  GuestCluster cluster(
      1, {{.host_name = "db", .environment = {"A=b", "HOME=/data"}}, {}});
  EXPECT_EQ(cluster.Shell(kN1, "uname -n; id -un; pwd; echo $A $HOME; nproc"),
            "db\nguest\n/data\nb /data\n1\n");
  EXPECT_EQ(cluster.Shell(kN2, "getent ahostsv4 db | head -n 1 | cut -c 1-8"),
            "10.0.0.1\n");
  EXPECT_EQ(cluster.Shell(kN1, "sleep 90; date +%FT%T; touch a; date -r a +%T"),
            "2024-01-01T00:01:30\n00:01:30\n");
  EXPECT_EQ(cluster.lines.back().at / kSecond, 90);
  cluster.world().node(kN1)->StepWall(3600 * kSecond);
  EXPECT_EQ(cluster.Shell(kN1, "date +%T"), "01:01:30\n");
  // A clock that runs 25 % too fast shortens a sleep.
  cluster.world().node(kN1)->SetDrift(250'000'000);
  cluster.Shell(kN1, "sleep 10");
  EXPECT_EQ(cluster.world().now() / kSecond, 98);
}

TEST(GuestMachine, CannotWriteHostFilesOrLeakProcesses) {
  {
    GuestCluster cluster(1, {{.command = "sleep 1000 & sleep 1000"}},
                         WithPrograms());
    for (const std::string& path : {std::string("/usr/x"), std::string("/x"),
                                    std::string("/etc/hosts"), kPrograms}) {
      const std::string output = cluster.Shell(kN1, "echo >> " + path);
      EXPECT_TRUE(absl::StrContains(output, "Read-only")) << output;
    }
    EXPECT_EQ(cluster.Shell(kN1, "cat /proc/self/sched /proc/kmsg 2>/tmp/e"),
              "exit 1\n");
  }
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG | __WALL), -1);
}

// A crash dump gives the program's path on the node to the host's debugger.
TEST(GuestMachine, HostDirectoryInATemporaryDirectoryKeepsItsPath) {
  for (const std::string parent : {"/tmp", "/var/tmp"}) {
    std::string folder = parent + "/guest-XXXXXX";
    ASSERT_NE(::mkdtemp(folder.data()), nullptr);
    GuestOptions options;
    options.host_directories = {folder};
    GuestCluster cluster(1, {{}}, options);
    EXPECT_EQ(cluster.Shell(kN1, "cd " + folder + " && : > ../new && pwd -P"),
              folder + "\n");
    std::filesystem::remove(folder);
  }
}

TEST(GuestMachine, DescribesItsOwnNetworkInterface) {
  GuestCluster cluster(1, {{}, {}});
  EXPECT_EQ(cluster.Shell(kN2, "hostname -I; cat /sys/class/net/eth0/address"),
            "10.0.0.2 \n02:42:0a:00:00:02\n");
}

// On arm64, AT_HWCAP2 announces the instructions for random numbers.
TEST(GuestMachine, HasNoOptionalCpuFeatures) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(cluster.Shell(kN1,
                          "python3 -BSc 'import ctypes; "
                          "print(ctypes.CDLL(None).getauxval(26))'"),
            "0\n");
}

TEST(GuestMachine, HasUniqueMachineIdThatSurvivesPowerLoss) {
  GuestCluster cluster(1, {{}, {}});
  const std::string command = "cat /etc/machine-id 2>/dev/null || hostname";
  const std::string first = cluster.Shell(kN1, command);
  EXPECT_NE(cluster.Shell(kN2, command), first);
  cluster.guests().PowerLoss(kN1, {});
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, command), first);
  EXPECT_EQ(cluster.Shell(kN1, "stat -c %U /usr /data"), "root\nguest\n");
}

TEST(GuestMachine, CpuTimeCountsSystemCallsButNotSleeping) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(cluster.Shell(kN1, R"(python3 -S -c '
import os, time
start = time.process_time_ns()
time.sleep(5)
for _ in range(1000): os.getppid()
print((time.process_time_ns() - start) // 1000000)')"),
            "1\n");
}

TEST(GuestMachine, ProcessIdsAndTheBootIdSurviveAKillButNotAPowerLoss) {
  GuestCluster cluster(1, {{}});
  const auto boot_id = [&] {
    return cluster.Shell(kN1, "exec cat /proc/sys/kernel/random/boot_id");
  };
  EXPECT_EQ(cluster.Shell(kN1, "echo $$"), "2\n");
  const std::string first_boot = boot_id();
  cluster.guests().Kill(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "echo $$"), "4\n");
  EXPECT_EQ(boot_id(), first_boot);
  cluster.guests().PowerLoss(kN1, {});
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "echo $$"), "2\n");
  EXPECT_NE(boot_id(), first_boot);
}

TEST(GuestMachine, ResolvesNamesOnAHostWithoutEtcHosts) {
  const std::string output = AsPlainUser([]() -> std::string {
    const std::string user = absl::StrCat("0 ", ::geteuid(), " 1");
    const std::string group = absl::StrCat("0 ", ::getegid(), " 1");
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
        !WriteText("/proc/self/setgroups", "deny", 0).ok() ||
        !WriteText("/proc/self/uid_map", user, 0).ok() ||
        !WriteText("/proc/self/gid_map", group, 0).ok() ||
        ::mount("none", "/etc", "tmpfs", 0, nullptr) != 0 ||
        !WriteText("/etc/setting", "kept\n").ok()) {
      return "cannot replace /etc";
    }
    GuestCluster cluster(1, {{}});
    return cluster.Shell(
        kN1, "getent ahostsv4 n1 | head -n 1 | cut -c 1-8; cat /etc/setting");
  });
  EXPECT_EQ(output, "10.0.0.1\nkept\n");
}

TEST(GuestMachine, TerminatesWhenTheSupervisorIsKilled) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  AsPlainUser([] {
    GuestCluster cluster(1, {{.command = "sleep 1000 & sleep 1000"}});
    cluster.RunFor(kSecond);
    ::raise(SIGKILL);
    return "";
  });
  // Process 1 of the node ends last, and is now our child.
  int status = 0;
  EXPECT_GT(::wait(&status), 0);
  EXPECT_EQ(status, SIGKILL);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
}

TEST(GuestMachine, ExplainsHowToEnableUserNamespaces) {
  EXPECT_EQ(CheckHostCanRunGuests(), absl::OkStatus());
  const std::string message = AsPlainUser([] {
    // A user without a mapping in this namespace may make no further one.
    ::unshare(CLONE_NEWUSER);
    return std::string(CheckHostCanRunGuests().message());
  });
  EXPECT_TRUE(absl::StartsWith(message, "cannot create namespaces")) << message;
  EXPECT_TRUE(absl::StrContains(message, "In Docker")) << message;
}

TEST(GuestMachine, RejectsInvalidHostDirectoriesAndHostnames) {
  for (const char* folder : {"/", "/proc/sys", "/var/tmp", "/no/such/folder"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        Guests::Create(nullptr, {}, {.host_directories = {folder}}).status()));
  }
  EXPECT_TRUE(absl::IsInvalidArgument(
      Guests::Create(nullptr, {{.host_name = "a b"}}, {}).status()));
}

// ----------------------------------------------------------------- commands

TEST(GuestCommands, ReadStdinWriteOutputAndReportExitCode) {
  GuestCluster cluster(
      1, {{.setup = "sleep 1",
           .command = "while read a; do echo \"got $a\"; done; printf end >&2; "
                      "exit 7"}});
  Guests& guests = cluster.guests();
  const CommandId main = guests.MainCommand(kN1);
  guests.WriteLine(main, "one");
  cluster.RunFor(5 * kSecond);
  guests.WriteLine(main, "two");
  guests.CloseInput(main);
  EXPECT_EQ(cluster.Finish(main), "got one\ngot two\nend\nexit 7\n");
  EXPECT_EQ(cluster.lines[0].at / kSecond, 1);
  EXPECT_EQ(cluster.lines[1].at / kSecond, 5);
  EXPECT_TRUE(cluster.lines[2].is_stderr);

  const CommandId counter = guests.RunCommand(kN1, "wc -c").value();
  guests.WriteLine(counter, std::string(1'000'000, 'x'));
  guests.CloseInput(counter);
  EXPECT_EQ(cluster.Finish(counter), "1000001\n");
}

TEST(GuestCommands, SetupIsDurableAndRerunsOnlyAfterADiskWipe) {
  GuestCluster cluster(1, {{.setup = "date +%T >> a", .command = "cat a"}});
  Guests& guests = cluster.guests();
  EXPECT_EQ(cluster.Finish(guests.MainCommand(kN1)), "00:00:00\n");
  guests.PowerLoss(kN1, {.keep_ppm = 0});
  cluster.RunFor(kSecond);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Finish(guests.MainCommand(kN1)), "00:00:00\n");
  guests.PowerOff(kN1, [](SimDisk& disk) { disk.Wipe(); });
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Finish(guests.MainCommand(kN1)), "00:00:01\n");
}

TEST(GuestCommands, FailedSetupPreventsTheMainCommand) {
  GuestCluster cluster(1, {{.setup = "exit 3", .command = "echo runs"}});
  cluster.RunFor(kSecond);
  ASSERT_EQ(cluster.exits.size(), 1u);
  EXPECT_EQ(cluster.exits.begin()->second.command.role, Command::Role::kSetup);
  EXPECT_EQ(cluster.exits.begin()->second.code, 3);
  EXPECT_TRUE(cluster.lines.empty());
}

TEST(GuestCommands, ReportsUncaughtCrashSignalsOfAllProcesses) {
  std::vector<std::string> crashes;
  GuestCluster cluster(
      1, {{}, {}}, WithPrograms({.on_crash = [&](const ProcessCrash& crash) {
        crashes.push_back(absl::StrCat(NodeName(crash.node), " ", crash.program,
                                       "[", crash.pid, "] ", crash.signal));
      }}));
  // The shell survives its children. A caught SIGSEGV and SIGTERM are not
  // crashes.
  cluster.Shell(kN2,
                "for s in SEGV ABRT BUS ILL FPE TERM KILL; do "
                "sh -c \"kill -$s \\$\\$\"; done; "
                "trap : SEGV; kill -SEGV $$");
  const std::vector<std::string> expected = {
      "n2 sh[3] 11", "n2 sh[4] 6", "n2 sh[5] 7", "n2 sh[6] 4", "n2 sh[7] 8"};
  EXPECT_EQ(crashes, expected);

  // One child of this program aborts in its second thread.
  crashes.clear();
  cluster.Shell(kN1, Program("processes"));
  ASSERT_EQ(crashes.size(), 1u);
  EXPECT_TRUE(absl::StartsWith(crashes[0], "n1 guest_programs["));
  EXPECT_TRUE(absl::EndsWith(crashes[0], "] 6"));
}

// ------------------------------------------------------------------- faults

TEST(GuestFaults, PausedNodeRunsNoProcessUntilResumed) {
  GuestCluster cluster(1, {{.command = "sleep 2; date +%T"}});
  cluster.RunFor(kSecond);
  cluster.guests().Pause(kN1);
  cluster.RunFor(9 * kSecond);
  EXPECT_TRUE(cluster.lines.empty());
  cluster.guests().Resume(kN1);
  EXPECT_EQ(cluster.Finish(cluster.guests().MainCommand(kN1)), "00:00:10\n");
}

TEST(GuestFaults, UnsyncedDataSurvivesKillButNotPowerLoss) {
  GuestCluster cluster(1, {{}});
  cluster.Shell(kN1, "echo a > synced; sync synced .; echo b > unsynced");
  cluster.guests().Kill(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "cat *"), "a\nb\n");
  EXPECT_GT(cluster.guests().PowerLoss(kN1, {.keep_ppm = 0}).bytes_lost, 0u);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "cat *"), "a\n");

  // The disk writes old changes back by itself.
  cluster.Shell(kN1, "echo c > waited; sleep 60");
  cluster.guests().PowerLoss(kN1, {.keep_ppm = 0});
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "cat *"), "a\nc\n");
}

TEST(GuestFaults, SyncDiskMakesEarlierWritesDurable) {
  GuestCluster cluster(1, {{}});
  cluster.Shell(kN1, "echo a > before");
  cluster.guests().SyncDisk(kN1);
  cluster.Shell(kN1, "echo b > later");
  cluster.guests().PowerLoss(kN1, {.keep_ppm = 0});
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, "cat *"), "a\n");
}

TEST(GuestFaults, AnAioWriteIsDurableOnlyOnceItHasCompleted) {
  for (const std::string moment : {"submitted: 1", "durable: 4"}) {
    GuestCluster cluster(1, {{}}, WithPrograms());
    cluster.Shell(kN1, "echo old > log; sync");
    ASSERT_TRUE(cluster.guests().RunCommand(kN1, Program("aio-log")).ok());
    while (cluster.lines.empty() || cluster.lines.back().text != moment) {
      ASSERT_TRUE(cluster.world().RunOne());
    }
    cluster.guests().PowerLoss(kN1, {.keep_ppm = 0});
    cluster.Start(kN1);
    EXPECT_EQ(cluster.Shell(kN1, "cat log"),
              moment == "durable: 4" ? "new\n" : "old\n");
  }
}

TEST(GuestFaults, AioWriteReportsDiskErrors) {
  for (const DiskOp op : {DiskOp::kWrite, DiskOp::kSync}) {
    GuestCluster cluster(1, {{}}, WithPrograms());
    cluster.Shell(kN1, "echo old > log; sync");
    IoFault fault;
    fault.op = op;
    cluster.disk(kN1).AddFault(fault);
    EXPECT_EQ(cluster.Shell(kN1, Program("aio-log")),
              "io_setup: 0\nsubmitted: 1\ndurable: EIO\nio_destroy: 0\ndone\n");
  }
}

TEST(GuestFaults, PowerLossCanBeTriggeredAtFsyncOrRename) {
  for (const auto kind : {DiskTriggerEvent::Kind::kSyncBegins,
                          DiskTriggerEvent::Kind::kRenamed}) {
    std::string path;
    GuestCluster cluster(
        1, {{}}, {.on_disk_trigger = [&](const DiskTriggerEvent& moment) {
          if (moment.kind != kind) return;
          path = moment.path;
          cluster.guests().PowerLoss(kN1, {.keep_ppm = 0});
        }});
    EXPECT_EQ(cluster.Shell(kN1, "echo x > a; sync a; mv a b; echo saved"),
              "no exit\n");
    cluster.Start(kN1);
    const bool in_sync = kind == DiskTriggerEvent::Kind::kSyncBegins;
    EXPECT_EQ(path, in_sync ? "/a" : "/b");
    EXPECT_EQ(cluster.Shell(kN1, "ls"), in_sync ? "" : "a\n");
  }
}

TEST(GuestFaults, FilesAreUnchangedAfterKillAndRestart) {
  GuestCluster cluster(1, {{}}, WithPrograms());
  cluster.Shell(kN1, Program("files"));
  const std::string list =
      "find . -type f -printf '%p %m %n\\n' -exec cksum {} \\; | sort; ls -F";
  const std::string before = cluster.Shell(kN1, list);
  cluster.guests().Kill(kN1);
  cluster.Start(kN1);
  EXPECT_EQ(cluster.Shell(kN1, list), before);
  EXPECT_TRUE(absl::StrContains(before, "./d/b 640 2")) << before;
}

TEST(GuestFaults, DiskErrorsPropagateToTheProgram) {
  GuestCluster cluster(1, {{}});
  SimDisk& disk = cluster.disk(kN1);
  cluster.Shell(kN1, "echo abc > a; sync");
  const auto fails_with = [&](const char* command, const char* error) {
    const std::string output = cluster.Shell(kN1, command);
    EXPECT_TRUE(absl::StrContains(output, error)) << command << ": " << output;
  };
  for (const auto& [op, command] :
       {std::pair(DiskOp::kRead, "cat a"),
        std::pair(DiskOp::kWrite, "/bin/echo x >> a"),
        std::pair(DiskOp::kMetadata, "mv a b"),
        std::pair(DiskOp::kSync, "echo x > c; sync c")}) {
    IoFault fault;
    fault.op = op;
    const IoFaultId id = disk.AddFault(fault);
    fails_with(command, "Input/output error");
    disk.RemoveFault(id);
  }
  disk.SetFull();
  fails_with("head -c 9000 /dev/zero >> c", "No space left");
  fails_with("mkdir d", "No space left");
  disk.SetNotFull();
  EXPECT_EQ(cluster.Shell(kN1, "cat a"), "abc\n");
  ASSERT_TRUE(disk.FlipBits("/a", 0, 1, IoFaultId(99)).effective);
  EXPECT_EQ(cluster.Shell(kN1, "head a"), "`bc\n");

  const Nanos until = cluster.world().now() + 20 * kSecond;
  disk.StallUntil(until);
  cluster.Shell(kN1, "echo x >> a; sync a");
  EXPECT_GE(cluster.world().now(), until);
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
}

}  // namespace
}  // namespace wringer::sim::guest
