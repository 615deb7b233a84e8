// Real commands on states of the virtual disk, and the tracer on real
// directories.
#include "sim/crashcheck/program/verifier.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/crashcheck/program/check_states.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/crashcheck/program/saved_case.h"
#include "sim/crashcheck/program/work_directory.h"
#include "sim/linux/tracer/printed_acks.h"
#include "sim/linux/tracer/state_directory.h"
#include "sim/linux/tracer/tracer.h"
#include "tests/source_path.h"

namespace wringer::sim {
namespace {

using OpKind = FileOperation::Kind;

class RealCommands : public testing::Test {
 protected:
  void SetUp() override { home_ = WorkDirectory::Make().value(); }

  // `said`: the output of the command.
  Recording Trace(const std::string& command, SyscallFaultPlan failing = {},
                  std::string* said = nullptr) {
    TraceOptions options;
    options.command = command;
    options.directory = home_->directory();
    options.acks_path = home_->acks();
    options.environment = home_->Environment("/");
    options.fault_plan = failing;
    options.timeout_seconds = seconds_max_;
    const int output = ::memfd_create("output", MFD_CLOEXEC);
    options.output_fd = output;
    Recording recording;
    const absl::Status traced = TraceProgram(options, &recording);
    EXPECT_TRUE(traced.ok()) << traced;
    if (said != nullptr) {
      said->resize(4096);
      said->resize(std::size_t(::pread(output, said->data(), 4096, 0)));
    }
    ::close(output);
    return recording;
  }
  static std::vector<OpKind> KindsOf(const Recording& recording) {
    std::vector<OpKind> kinds;
    for (std::size_t i = recording.setup_operations;
         i < recording.operations.size(); ++i) {
      kinds.push_back(recording.operations[i].kind);
    }
    return kinds;
  }
  static DurableImage Replayed(const Recording& recording) {
    auto replay = Replay::Start(recording, "ext4-ordered").value();
    EXPECT_TRUE(replay->RunUntil(recording.operations.size()).ok());
    return replay->disk().VisibleImage();
  }
  Verifier Checks(const std::string& command, int seconds = 30) {
    VerifierOptions options;
    options.command = command;
    options.work_directory = home_->path();
    options.environment = home_->Environment("/");
    options.timeout_seconds = seconds;
    return Verifier(options);
  }

  std::unique_ptr<WorkDirectory> home_;
  int seconds_max_ = 0;  // of Trace
};

TEST_F(RealCommands, RecordsFileOperationsInOrder) {
  const Recording recording =
      Trace("echo x > f; sync f; mv f g; echo done >> $WRINGER_ACKS; rm g");
  EXPECT_EQ(KindsOf(recording),
            (std::vector<OpKind>{OpKind::kCreate, OpKind::kLink, OpKind::kWrite,
                                 OpKind::kSync, OpKind::kRename, OpKind::kAck,
                                 OpKind::kRemove}));
  EXPECT_EQ(recording.exit_code, 0);
  EXPECT_TRUE(recording.untracked_actions.empty());
}

TEST_F(RealCommands, PreexistingFilesCountAsSynced) {
  std::ofstream(home_->directory() + "/old") << "bytes";
  const Recording recording = Trace("echo more >> old");
  EXPECT_EQ(KindsOf(recording), std::vector<OpKind>{OpKind::kWrite});
  auto replay = Replay::Start(recording, "ext4-ordered").value();
  ASSERT_TRUE(replay->RunUntil(recording.setup_operations).ok());
  EXPECT_EQ(replay->disk().SyncedImage().Read("/old").value(), "bytes");
  EXPECT_EQ(DescribeStateDifference(Replayed(recording), home_->directory()),
            "");
}

TEST_F(RealCommands, FilesOutsideTheDirectoryAreNotRecorded) {
  EXPECT_TRUE(KindsOf(Trace("echo x > ../outside; rm ../outside")).empty());
}

TEST_F(RealCommands, ReportsDifferencesBetweenReplayAndDirectory) {
  const DurableImage state = Replayed(Trace("echo x > f; mkdir d"));
  const std::string directory = home_->directory();
  EXPECT_EQ(DescribeStateDifference(state, directory), "");
  std::ofstream(directory + "/f") << "y\n";
  EXPECT_TRUE(absl::StartsWith(DescribeStateDifference(state, directory),
                               "/f has 2 bytes"));
  std::filesystem::remove(directory + "/f");
  EXPECT_EQ(DescribeStateDifference(state, directory),
            "/f exists only in the replay");
  std::ofstream(directory + "/new") << "";
  EXPECT_EQ(DescribeStateDifference(state, directory),
            "/new exists, but not in the replay");
}

TEST_F(RealCommands, InjectsSyscallErrorsFromTheGivenIndex) {
  const std::string command = "echo 1 > a; echo 2 > b; sync a; true";
  const Recording full =
      Trace(command, {SyscallFaultPlan::Kind::kDiskFull, /*from=*/3});
  // Each file is made and written.
  EXPECT_EQ(full.allocating_syscalls.size(), 4u);
  EXPECT_EQ(Replayed(full).Read("/a").value(), "1\n");
  EXPECT_EQ(Replayed(full).Read("/b").value(), "");
  const Recording failed_to_start =
      Trace(command, {SyscallFaultPlan::Kind::kSyncFails, /*from=*/0});
  EXPECT_EQ(failed_to_start.sync_syscalls.size(), 1u);
  for (const OpKind kind : KindsOf(failed_to_start))
    EXPECT_NE(kind, OpKind::kSync);
}

// Many processes keep the tracer busy, so the signal rarely finds it waiting.
TEST_F(RealCommands, KillsProgramThatRetriesForever) {
  seconds_max_ = 1;
  const Recording recording = Trace(
      "for i in 1 2 3 4 5 6; do until true > f; do :; done 2>&- & done; wait",
      {SyscallFaultPlan::Kind::kDiskFull, 0});
  EXPECT_TRUE(recording.timed_out);
  EXPECT_NE(recording.exit_code, 0);
}

std::string Failures(const std::string& what) {
  // The Python on PATH may be a wrapper that writes files, such as pyenv's.
  return absl::StrCat("PATH=/usr/bin:$PATH python3 -S ",
                      SourcePath("tests/testdata/programs/failures.py"), " ",
                      what);
}

// As on a full XFS; ext4 lets programs make files until a directory has no
// room.
TEST_F(RealCommands, FileCreationFailsOnAFullDisk) {
  std::ofstream(home_->directory() + "/f") << "f";
  std::ofstream(home_->directory() + "/g") << "g";
  std::string said;
  Trace(Failures("names"), {SyscallFaultPlan::Kind::kDiskFull, 0}, &said);
  EXPECT_EQ(said,
            "write ENOSPC\ncreate ENOSPC\nopen ok\nunnamed ENOSPC\n"
            "mkdir ENOSPC\nsymlink ENOSPC\nlink ok\nrename ok\n"
            "ENOSPC after 19 links\nlong name ENOSPC\nreplace ok\n"
            "unlink ok\n");
}

// What Linux 6.18 said on ext4 when its device could not write.
TEST_F(RealCommands, WritebackErrorIsReportedOncePerDescriptor) {
  for (const bool all : {false, true}) {
    SCOPED_TRACE(all);
    ClearDirectory(home_->directory());
    std::ofstream(home_->directory() + "/b") << "b";
    std::string said;
    const Recording recording =
        Trace(Failures(all ? "syncfs" : "sync"),
              {SyscallFaultPlan::Kind::kSyncFails, /*from=*/1}, &said);
    EXPECT_EQ(said,
              absl::StrCat(
                  all ? "sync EIO\nsyncfs b ok\n" : "sync ok\nsyncfs b EIO\n",
                  "syncfs b ok\nsyncfs a EIO\nsyncfs, opened later ok\n"
                  "fsync a EIO\nfsync a ok\n"
                  "fsync a, another descriptor EIO\n"
                  "fsync a, opened later ok\nfsync b ok\n"));
    EXPECT_EQ(Replayed(recording).Read("/a").value(), "lost");
    auto replay = Replay::Start(recording, "ext4-ordered").value();
    ASSERT_TRUE(replay->RunUntil(recording.operations.size()).ok());
    EXPECT_EQ(replay->disk().SyncedImage().Read("/a").value(),
              std::string(4, '\0'));
  }
}

TEST_F(RealCommands, VerifierSeesCrashStateAndAcknowledgements) {
  const DurableImage state = Replayed(Trace("echo x > f; chmod 600 f"));
  ClearDirectory(home_->directory());
  Verifier verifier = Checks(
      "test \"$(cat f)\" = x && test \"$(stat -c %a f)\" = 600 && "
      "test \"$(cat $WRINGER_ACKS)\" = saved && test $PWD = $WRINGER_DIR");
  EXPECT_TRUE(verifier.Check(state, "saved\n")->passed);
  EXPECT_FALSE(verifier.Check(state, "other\n")->passed);
}

TEST_F(RealCommands, TracksWhichFilesTheVerifierReads) {
  const DurableImage state = Replayed(Trace(
      "mkdir d e; for f in a b c d/x e/y; do echo 1 > $f; done; ln -s e link"));
  Verifier verifier = Checks(
      "cat a link/y; test -s b; test -e missing; echo d/*; cat $WRINGER_ACKS");
  ASSERT_TRUE(verifier.Check(state, "")->passed);
  const ReadSet& reads = verifier.reads();
  ASSERT_FALSE(reads.may_read_everything());
  EXPECT_TRUE(reads.DependsOnBytes("/a") && reads.DependsOnBytes("/e/y"));
  EXPECT_TRUE(reads.DependsOnStatus("/b") && !reads.DependsOnBytes("/b"));
  EXPECT_TRUE(reads.DependsOnStatus("/link") &&
              reads.DependsOnStatus("/missing"));
  EXPECT_TRUE(reads.DependsOnName("/d/any") && !reads.DependsOnBytes("/d/x"));
  EXPECT_FALSE(reads.DependsOnName("/c"));
  EXPECT_TRUE(reads.outside_files().contains(home_->acks()));
  Verifier moves = Checks("mv d f");
  ASSERT_TRUE(moves.Check(state, "")->passed);
  EXPECT_TRUE(moves.reads().may_read_everything());
}

TEST_F(RealCommands, OverlayMountPresentsTheSameCrashState) {
  const std::string directory = home_->directory();
  std::filesystem::create_directories(directory + "/d/e");
  std::ofstream(directory + "/same") << "same";
  std::ofstream(directory + "/changed") << "old";
  std::ofstream(directory + "/d/removed") << "x";
  std::filesystem::create_hard_link(directory + "/same", directory + "/linked");
  const Recording recording =
      Trace("echo new > changed; rm -r d; echo y > d; ln same third; mkdir f");
  const DurableImage state = Replayed(recording);
  VerifierOptions options;
  options.command =
      "test -f d && test $(cat changed) = new && test same -ef third && "
      "test -d f && mv f g && echo z >> same && test $(ls | wc -l) = 6";
  options.work_directory = home_->path();
  options.environment = home_->Environment("/");
  options.base_directory = home_->base();
  auto replay = Replay::Start(recording, "ext4-ordered").value();
  ASSERT_TRUE(replay->RunUntil(recording.setup_operations).ok());
  options.base = replay->disk().VisibleImage();
  std::filesystem::create_directory(options.base_directory);
  ASSERT_TRUE(WriteState(options.base, options.base_directory).ok());
  for (int i = 0; i < 2; ++i) {  // the first check leaves no trace
    const CheckOutcome verdict = Verifier(options).Check(state, "").value();
    EXPECT_TRUE(verdict.passed) << verdict.message;
  }
  EXPECT_EQ(DescribeStateDifference(options.base, options.base_directory), "");
  // The same changes, without an overlay.
  ASSERT_TRUE(WriteState(state, options.base_directory, options.base).ok());
  EXPECT_EQ(DescribeStateDifference(state, options.base_directory), "");
}

TEST_F(RealCommands, ReplayedFileHasTheMtimeOfItsLastWrite) {
  std::ofstream(home_->directory() + "/old") << "1";
  const Recording recording = Trace(
      "touch -d @1000 old; echo 2 > new; touch -d @2000 new; echo 3 > old");
  const DurableImage state = WithModificationTimes(
      recording, recording.operations.size(), Replayed(recording));
  // As `make` sees it, old must be built again.
  EXPECT_TRUE(Checks("test old -nt new").Check(state, "")->passed);
  EXPECT_TRUE(Checks("test $(stat -c %Y new) = 2000").Check(state, "")->passed);
}

TEST_F(RealCommands, CachesVerdictByCrashStateAndAcks) {
  const DurableImage state = Replayed(Trace("echo x > f"));
  const DurableImage other = Replayed(Trace("echo y > f"));
  Verifier verifier = Checks("true");
  EXPECT_EQ(verifier.CachedOutcome(state, "1\n"), nullptr);
  verifier.CacheOutcome(state, "1\n", {.passed = false, .message = "lost"});
  ASSERT_NE(verifier.CachedOutcome(state, "1\n"), nullptr);
  EXPECT_EQ(verifier.CachedOutcome(state, "1\n")->message, "lost");
  EXPECT_EQ(verifier.CachedOutcome(state, "2\n"), nullptr);
  EXPECT_EQ(verifier.CachedOutcome(other, "1\n"), nullptr);
}

TEST_F(RealCommands, ExtractsAcknowledgementsFromProgramOutput) {
  const std::string output = home_->path() + "/output";
  const int file = ::open(output.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const auto printed =
      PrintedAckCollector::Make("^saved ([0-9]+)", file, home_->acks()).value();
  std::ofstream(output) << "saved 12 of 20\nloaded 13\nsaved 1";
  printed->CopyNewAcks();
  std::ofstream(output, std::ios::app) << "4\n";
  printed->CopyNewAcks();
  ::close(file);
  std::ifstream acks(home_->acks());
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(acks), {}), "12\n14\n");
  EXPECT_FALSE(PrintedAckCollector::Make("(", file, home_->acks()).ok());
}

TEST_F(RealCommands, ExtractsErrorMessageFromVerifierOutput) {
  const DurableImage state = Replayed(Trace("echo x > f"));
  EXPECT_EQ(
      Checks("echo; echo first; echo second; exit 1").Check(state, "")->message,
      "first");
  EXPECT_EQ(Checks("echo 'Traceback (most recent call last):'; seq 400; "
                   "echo 'KeyError: 7'; exit 1")
                .Check(state, "")
                ->message,
            "KeyError: 7");
  EXPECT_EQ(Checks("exit 7").Check(state, "")->message, "exit code 7");
  const CheckOutcome late =
      Checks("sleep 60", /*seconds=*/1).Check(state, "").value();
  EXPECT_FALSE(late.passed);
  EXPECT_EQ(late.message, "timed out after 1 s (--verify-limit)");
}

TEST_F(RealCommands, SavedCrashStateReproducesTheFailure) {
  SavedCase saved;
  const Recording recording = Trace("echo x > f; ln -s f l; mkdir -p d/e");
  saved.state = WithModificationTimes(recording, recording.operations.size(),
                                      Replayed(recording));
  saved.acknowledgements = "1\n";
  saved.verify_command = "cat f; exit 1";
  const std::string directory = home_->path() + "/saved";
  EXPECT_FALSE(IsSavedCase(directory));
  ASSERT_TRUE(SaveCase(saved, "what went wrong", directory).ok());
  ASSERT_TRUE(IsSavedCase(directory));
  const SavedCase loaded = LoadCase(directory).value();
  EXPECT_EQ(loaded.state.Digest(), saved.state.Digest());
  EXPECT_EQ(loaded.acknowledgements, saved.acknowledgements);
  EXPECT_EQ(RunCase(loaded)->message, "x");
  EXPECT_FALSE(LoadCase(home_->directory()).ok());
}

TEST_F(RealCommands, VerifierExitCode125IsNotASandboxError) {
  const CheckOutcome failed =
      Checks("echo lost; exit 125").Check({}, "").value();
  EXPECT_FALSE(failed.passed);
  EXPECT_FALSE(failed.failed_to_start);
  VerifierOptions homeless;
  homeless.command = "true";
  homeless.work_directory = home_->path() + "/missing";
  EXPECT_TRUE(Verifier(homeless).Check({}, "")->failed_to_start);
}

TEST(SandboxDirectories, AreCleanedUpAfterTheirProcessIsKilled) {
  const auto home = WorkDirectory::Make().value();
  const std::string abandoned = home->path() + "-abandoned";
  std::filesystem::create_directory(abandoned);
  std::ofstream(abandoned + "/lock") << "";
  const auto next = WorkDirectory::Make().value();
  EXPECT_FALSE(std::filesystem::exists(abandoned));
  EXPECT_TRUE(std::filesystem::exists(home->directory()));
}

TEST(VerifierMessages, AreGroupedIgnoringNumbers) {
  EXPECT_EQ(MessagePattern("key 17 of 200 is lost"),
            MessagePattern("key 3 of 9 is lost"));
  EXPECT_NE(MessagePattern("key 3 is lost"),
            MessagePattern("key 3 is damaged"));
}

}  // namespace
}  // namespace wringer::sim
