// What the supervisor finds out about guests: stacks, core files, coverage,
// function entries, busy threads and CPU time.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/kernel/syscall_table.h"
#include "sim/linux/tracer/host_io.h"
#include "tests/sim/linux/guest_cluster.h"

namespace wringer::sim::guest {
namespace {

// The debuggee as the server of n1.
class Debuggee : public GuestCluster {
 public:
  Debuggee(const std::string& arguments, GuestOptions options)
      : GuestCluster(1,
                     {{.command = absl::StrCat("exec '", kBuiltDebuggee, "' ",
                                               arguments)}},
                     WithFolder(std::move(options))) {}

  std::string Output() { return Finish(guests().MainCommand(kN1)); }

 private:
  static GuestOptions WithFolder(GuestOptions options) {
    options.host_directories = {
        std::filesystem::path(kBuiltDebuggee).parent_path()};
    return options;
  }
};

std::string ScratchDirectory() {
  return absl::StrCat(testing::TempDir(), "wringer-debugging-", ::getpid());
}

// ------------------------------------------------------------------ crashes

std::vector<ProcessCrash> CrashesOf(const std::string& how,
                                    const std::string& directory = "") {
  std::vector<ProcessCrash> crashes;
  Debuggee("crash " + how,
           {.on_crash = [&](const auto& crash) { crashes.push_back(crash); },
            .crash_directory = directory})
      .Output();
  return crashes;
}

TEST(Crashes, StackTraceStartsAtTheFaultingFunction) {
  for (const auto& [how, top] :
       {std::pair("plain", "crash::Dereference crash::HandleRequest main"),
        {"handler", "crash::Dereference crash::HandleRequest main"},
        {"abort", "abort crash::GiveUp crash::HandleRequest main"},
        {"overflow", "crash::Recurse crash::Recurse"},
        {"call", "0x0 crash::CallNull crash::HandleRequest main"}}) {
    const std::vector<ProcessCrash> crashes = CrashesOf(how);
    ASSERT_EQ(crashes.size(), 1u) << how;
    const std::string stack = absl::StrJoin(crashes[0].stack, " ");
    EXPECT_TRUE(absl::StartsWith(stack, top)) << how << ": " << stack;
    EXPECT_FALSE(crashes[0].dump.has_value());
  }
}

TEST(Crashes, CaughtSignalProducesNoCoreDump) {
  EXPECT_TRUE(CrashesOf("caught", ScratchDirectory()).empty());
  EXPECT_FALSE(std::filesystem::exists(ScratchDirectory()));
}

TEST(Crashes, ErrorExitFromSegfaultHandlerCountsAsACrash) {
  const ProcessCrash crash = CrashesOf("exit", ScratchDirectory()).at(0);
  EXPECT_EQ(crash.signal, SIGSEGV);
  EXPECT_EQ(crash.stack.at(0), "crash::Dereference");
  EXPECT_TRUE(crash.dump.value().ok());
  std::filesystem::remove_all(ScratchDirectory());
}

TEST(Crashes, DumpContainsStacksOfAllThreads) {
  const ProcessDump dump =
      CrashesOf("handler", ScratchDirectory()).at(0).dump.value().value();
  const std::string stacks = ReadText(dump.stacks_file);
  for (const char* part : {"crashed: Segmentation fault", "crash::RaiseAgain",
                           "<signal handler called>",
                           "blocked in clock_nanosleep", "crash::Sleeper"}) {
    EXPECT_TRUE(absl::StrContains(stacks, part)) << part << "\n" << stacks;
  }
  EXPECT_TRUE(std::filesystem::equivalent(dump.executable, kBuiltDebuggee));
  EXPECT_TRUE(ReadText(dump.core_file).starts_with("\177ELF"));
  std::filesystem::remove_all(ScratchDirectory());
}

TEST(Crashes, ADumpThatCannotBeWrittenIsAnError) {
  EXPECT_FALSE(CrashesOf("plain", "/proc/none").at(0).dump.value().ok());
}

TEST(CoreDumps, DumpingALiveProcessDoesNotChangeTheRun) {
  std::vector<std::uint64_t> digests;
  for (const bool dumps : {false, true}) {
    Debuggee cluster("race", {.audit = true});
    cluster.RunFor(5 * kMillisecond);
    if (dumps) {
      EXPECT_EQ(cluster.guests().DumpProcesses(kN1, ScratchDirectory())->size(),
                1u);
    }
    EXPECT_EQ(cluster.Output(), "steps: 10\nsteps: 10\ndone\n");
    digests.push_back(cluster.guests().audit().full_digest());
  }
  EXPECT_EQ(digests[0], digests[1]);
  std::filesystem::remove_all(ScratchDirectory());
}

// -------------------------------------------------------------- breakpoints

TEST(Breakpoints, AreInvisibleToGuestPrograms) {
  const std::string expected =
      "all blocked: blocked, default\n"
      "ignored: unblocked, ignored\n"
      "handler: blocked, handled\n"
      "in the handler: blocked, handled\n"
      "in the handler: blocked, handled\n"
      "at the end: unblocked, handled\n"
      "done\n";
  FunctionCoverage coverage;
  int entries = 0;
  const GuestOptions variants[] = {
      {},
      {.coverage = &coverage},
      {.watches_function =
           [](Slice name) { return absl::StrContains(name, "FirstEntry"); },
       .on_function = [&](const FunctionEntry&) { return ++entries == 0; }}};
  std::vector<std::uint64_t> digests;
  for (const GuestOptions& options : variants) {
    Debuggee cluster("traps", options);
    EXPECT_EQ(cluster.Output(), expected);
    digests.push_back(cluster.guests().audit().digest());
    EXPECT_EQ(digests.back(), digests.front());
  }
  EXPECT_EQ(entries, 3);
  EXPECT_EQ(coverage.size(), 1u);
}

TEST(Coverage, LaterRunsReportOnlyNewlyReachedFunctions) {
  FunctionCoverage coverage;
  const auto run = [&](const char* mode, const char* output) {
    EXPECT_EQ(Debuggee(mode, {.coverage = &coverage}).Output(), output);
    EXPECT_EQ(coverage.size(), 1u);  // the shell does not count
    return coverage.begin()->second.TakeNewlyReached();
  };
  auto first = run("", "done\n");
  EXPECT_GE(first["work"].function_count, 6u);
  EXPECT_TRUE(first["work"].reached_functions.empty());
  EXPECT_FALSE(first[""].reached_functions.empty());
  // Fork, and InChild in another process.
  auto second = run("fork", "child: 7\nchild: 7\ndone\n");
  EXPECT_EQ(second["work"].reached_functions.size(), 2u);
  EXPECT_FALSE(second.contains("crash"));
  EXPECT_TRUE(run("fork", "child: 7\nchild: 7\ndone\n").empty());
}

TEST(Coverage, ProgramStartedViaSymlinkIsNamedAfterTheLink) {
  FunctionCoverage coverage;
  const std::filesystem::path program = kBuiltDebuggee;
  GuestCluster cluster(
      1, {{.command = "ln -s '" + program.string() + "' server; ./server"}},
      {.host_directories = {program.parent_path()}, .coverage = &coverage});
  cluster.RunFor(kSecond);
  ASSERT_EQ(coverage.size(), 1u);
  EXPECT_TRUE(coverage.begin()->first.ends_with("/server"));
}

TEST(Coverage, CountsServerProcessesButNotOtherCommands) {
  FunctionCoverage coverage;
  Debuggee cluster("", {.coverage = &coverage});
  cluster.Output();
  coverage.begin()->second.TakeNewlyReached();
  cluster.Shell(kN1, absl::StrCat("'", kBuiltDebuggee, "' fork"));
  EXPECT_TRUE(coverage.begin()->second.TakeNewlyReached().empty());
}

TEST(FunctionBreakpoints, CanSuspendAThreadAtFunctionEntry) {
  int entries = 0;
  std::uint64_t ticket = 0;
  Debuggee cluster("race", {.watches_function =
                                [](Slice name) { return name == "work::Step"; },
                            .on_function =
                                [&](const FunctionEntry& entry) {
                                  if (++entries == 4) ticket = entry.hold_id;
                                  return entries == 4;
                                }});
  cluster.RunFor(kSecond);
  cluster.guests().ReleaseHeldThread(kN1, ticket);
  EXPECT_EQ(cluster.Output(), "steps: 3\nsteps: 10\ndone\n");
  EXPECT_EQ(entries, 10);
}

TEST(FunctionBreakpoints, WorkOnLibraryFunctionsAndSymbolAliases) {
  std::vector<std::string> names;
  Debuggee cluster(
      "fork", {.watches_function = [](Slice name) { return name == "__fork"; },
               .on_function =
                   [&](const FunctionEntry& entry) {
                     names.emplace_back(entry.function);
                     return false;
                   }});
  EXPECT_EQ(cluster.Output(), "child: 7\nchild: 7\ndone\n");
  EXPECT_EQ(names, std::vector<std::string>(2, "__fork"));
}

TEST(FunctionBreakpoints, PollingAWatchedFunctionDoesNotStarveThreads) {
  Debuggee cluster("poll",
                   {.watches_function =
                        [](Slice name) { return name == "work::IsFinished"; },
                    .on_function = [](const FunctionEntry&) { return false; }});
  EXPECT_EQ(cluster.Output(), "done\n");
}

TEST(FaultSites, EveryInjectableSyscallIsReportedWithItsFile) {
  // An invalid last argument does not matter, because sites precede the call.
  std::string script = R"(exec python3 -S -c '
import ctypes, os
call = ctypes.CDLL(None).syscall
os.mkdir("d", dir_fd=os.open(".", 0))
file, directory = os.open("d/f", os.O_CREAT | os.O_RDWR), os.open("d", 0)
os.mkdir("/tmp/elsewhere")
)";
  std::string later;
  StringSet expected = {"mkdirat d", "write <output>printed"}, seen;
  for (const long number : KnownSyscalls()) {
    const auto site = std::ranges::find(
        kSiteSyscalls, Slice(SyscallName(number)), &SiteSyscall::name);
    if (site == kSiteSyscalls.end()) continue;
    using enum SiteSyscall::FileArgument;
    // Those with a descriptor come first, while the file still has its name.
    absl::StrAppend(site->file_argument == kDescriptor ? &script : &later,
                    "call(", number, ", ",
                    site->file_argument == kDescriptor ? "file, 0, 0, 0, 0, 0"
                    : site->file_argument == kPath
                        ? "b\"d/f\", os.O_TRUNC, 0"
                        : "directory, b\"f\", os.O_TRUNC, 0, 0",
                    ")\n");
    expected.insert(absl::StrCat(site->name, " d/f"));
  }
  script += later + "os.write(1, b\"printed\")'";
  GuestCluster cluster(
      1, {{.command = script}}, {.on_site = [&](const SiteEvent& site) {
        seen.insert(absl::StrCat(site.call, " ", site.file, site.text));
        return false;
      }});
  EXPECT_EQ(cluster.Finish(cluster.guests().MainCommand(kN1)), "printed\n");
  EXPECT_EQ(seen, expected);
  if (cpu::kElfMachine == EM_X86_64) {  // it has them all
    EXPECT_EQ(seen.size(), kSiteSyscalls.size() + 2);
  }
}

// ---------------------------------------------------------------- real time

TEST(BusyThreads, AreReportedWithTheirStackOnTimeout) {
  for (const auto& [mode, caller] :
       {std::pair("compute", "main"), {"retry", "work::RetryForever < main"}}) {
    bool is_late = false;
    int stops = 0;
    // The time runs out in the loop, so that no sample is of the start-up.
    Debuggee cluster(mode, {.watches_function =
                                [&](Slice name) {
                                  return !is_late && name == "work::Compute";
                                },
                            .on_function =
                                [&](const FunctionEntry&) {
                                  is_late = true;
                                  return false;
                                },
                            .out_of_time = [&] { return is_late; },
                            .on_out_of_time = [&] { ++stops; }});
    cluster.RunFor(kSecond);
    EXPECT_EQ(stops, 1);
    const std::string text = cluster.guests().DescribeBusyThread();
    EXPECT_TRUE(absl::StartsWith(
        text, "n1, thread 2 \"guest_debuggee\", function work::Compute in "))
        << text;
    EXPECT_TRUE(absl::StrContains(text, absl::StrCat("called from ", caller)))
        << text;
  }
}

Nanos CpuTimeOfChildren() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  return usage.ru_utime.tv_sec * kSecond +
         usage.ru_utime.tv_usec * kMicrosecond;
}

// The compute limit is CPU time, so the load of the machine does not matter.
TEST(CpuTime, GuestCpuTimeIsCountedAsChildProcessTime) {
  constexpr Nanos kLimit = 300 * kMillisecond;
  const Nanos before = CpuTimeOfChildren();
  EXPECT_EQ(Debuggee("compute", {.max_cpu_without_syscall = kLimit}).Output(),
            "exit 137\n");
  EXPECT_GE(CpuTimeOfChildren() - before, kLimit);
}

// Process 1 must wait for them, because ignoring SIGCHLD would lose their time.
TEST(CpuTime, OrphanedProcessesAreReaped) {
  GuestCluster cluster(1, {{}});
  EXPECT_EQ(cluster.Shell(kN1,
                          "sh -c 'sleep 1 & echo $! > pid'; "
                          "kill -0 $(cat pid) && echo alive; sleep 2; "
                          "kill -0 $(cat pid) 2>/dev/null || echo gone"),
            "alive\ngone\n");
}

}  // namespace
}  // namespace wringer::sim::guest
