#include "sim/crashcheck/program/program_check.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/check_states.h"
#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/explain.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/crashcheck/program/home.h"
#include "sim/crashcheck/program/missing_sync.h"
#include "sim/crashcheck/program/real_witness.h"
#include "sim/crashcheck/program/smallest_loss.h"
#include "sim/crashcheck/program/state_folder.h"
#include "sim/crashcheck/program/verifier.h"
#include "sim/crashcheck/tracer/host_io.h"
#include "sim/crashcheck/tracer/sandbox.h"
#include "sim/crashcheck/tracer/script_lines.h"
#include "sim/crashcheck/tracer/stack_reader.h"
#include "sim/crashcheck/tracer/tracer.h"

namespace wringer::sim {
namespace {

using Clock = std::chrono::steady_clock;

// At most this many kinds of failure are explained; the others are only
// counted.
constexpr std::size_t kExplained = 5;
// The maximum number of states that are checked to test an added sync.
constexpr std::size_t kCureStates = 150;
constexpr int kCureRounds = 3;  // syncs that may be missing for one failure
// Limits for the extra tests: recoveries in which the power fails again, runs
// in which calls fail, and checked states for each of them.
constexpr std::size_t kRecoveries = 8;
constexpr std::size_t kFailingRuns = 32;
constexpr std::size_t kFurtherStates = 24;
constexpr std::size_t kStepsShown = 12;
// A check may take this many times as long as the check of the undamaged
// folder.
constexpr int kSlower = 10;
// A folder with more pages than this is written once, and each check writes
// only its differences: see VerifierOptions::base_folder.
constexpr std::uint64_t kLargeFolderPages = 16 << 10;
// The target number of states per file system if time is limited.
constexpr std::size_t kStatesWanted = 6000;

std::uint64_t PagesOf(const DurableImage& state) {
  std::uint64_t pages = 0;
  for (const PageTable& bytes : state.contents()) pages += bytes.pages_held();
  return pages;
}

std::int64_t CpuMicroseconds() {
  timespec now{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return now.tv_sec * std::int64_t{1'000'000} + now.tv_nsec / 1000;
}

std::string LastLine(int file) {
  const off_t size = ::lseek(file, 0, SEEK_END);
  std::string text(std::size_t(std::min<off_t>(size, 400)), '\0');
  const ssize_t n =
      ::pread(file, text.data(), text.size(), size - off_t(text.size()));
  text.resize(std::size_t(std::max<ssize_t>(n, 0)));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

absl::Status CommandStatus(Slice option, int code, const std::string& said) {
  if (code == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(option, " ended with exit code ", code,
                   said.empty() ? "" : absl::StrCat(": ", said)));
}

std::string NotFinished(int seconds) {
  return absl::StrCat("not finished after ", seconds, " s (--verify-limit)");
}

// Waits until the process ends. Returns false on timeout.
bool EndsWithin(pid_t process, int seconds) {
  pollfd end{int(::syscall(SYS_pidfd_open, process, 0)), POLLIN, 0};
  const timespec limit{seconds, 0};
  const bool ended = ::ppoll(&end, 1, &limit, nullptr) != 0;
  ::close(end.fd);
  return ended;
}

// One recorded run, the disk states that a power loss could leave during it,
// and the results of checking them.
struct TestedRun {
  Recording recording;
  Promises promises;
  CrashPoints points;
  StateVerdicts verdicts;
  std::string during;  // ProgramFinding::during
  std::string advice;  // ProgramFinding::advice
};

// A promise is a line that the program appends to the file $WRINGER_ACKS.
// Returns the contents of this file after each promise. If `ended_well` is
// true, first adds the program's exit to `recording` as the promise "done".
Promises PromisesOf(bool ended_well, Recording* recording,
                    Promises promises = Promises()) {
  constexpr auto kPromise = FileOperation::Kind::kPromise;
  auto& all = recording->operations;
  if (ended_well) {
    FileOperation& done = all.emplace_back();
    done.kind = kPromise;
    done.data = "done";
  }
  for (const FileOperation& op : all) {
    if (op.kind == kPromise) promises.Add(op.data);
  }
  return promises;
}

std::vector<ProgramStep> StepsBefore(const Recording& recording,
                                     const SmallestLoss& loss) {
  std::set<std::size_t> shown(loss.lost.begin(), loss.lost.end());
  const std::set<std::size_t> lost = shown;
  for (std::size_t i = loss.operation;
       i > recording.setup && shown.size() < kStepsShown;) {
    const FileOperation& op = recording.operations[--i];
    // Skip kCreate: the file has no name yet. A later operation names it.
    if (op.kind != FileOperation::Kind::kCreate) shown.insert(i);
  }
  std::vector<ProgramStep> steps;
  for (const std::size_t i : shown) {
    steps.push_back({DescribeWithOrigin(recording, recording.operations[i]),
                     lost.contains(i)});
  }
  return steps;
}

// Returns the numbers below `count` in the order in which an extra test tries
// them: the first one of each kind, then the rest. The rest is shuffled,
// because a fixed step could always hit the same part of the program's loop.
std::vector<std::size_t> EachKindFirst(
    std::size_t count, const std::function<std::string(std::size_t)>& kind_of) {
  std::set<std::uint64_t> kinds;
  std::vector<std::size_t> firsts;
  std::vector<std::size_t> others;
  for (std::size_t i = 0; i < count; ++i) {
    const bool is_new = kinds.insert(Hash64(KindOfMessage(kind_of(i)))).second;
    (is_new ? firsts : others).push_back(i);
  }
  absl::c_sort(others, [](std::uint64_t a, std::uint64_t b) {
    return a * 0x9e3779b97f4a7c15u < b * 0x9e3779b97f4a7c15u;
  });
  firsts.insert(firsts.end(), others.begin(), others.end());
  return firsts;
}

class ProgramCheck {
 public:
  ProgramCheck(const ProgramCheckOptions& options,
               const std::function<void(const ProgramCheckResult&)>& progress)
      : options_(options), progress_(progress) {}

  absl::StatusOr<ProgramCheckResult> Run() {
    WR_ASSIGN_OR_RETURN(home_, Home::Make());
    environment_ = home_->Environment(options_.from);
    WR_RETURN_IF_ERROR(SetUp());
    WR_RETURN_IF_ERROR(TraceRun());
    WR_RETURN_IF_ERROR(FindStates());

    VerifierOptions verify;
    verify.command = options_.verify;
    verify.home = home_->path();
    verify.environment = environment_;
    verify.seconds_max = options_.verify_seconds;
    verify.host_network = options_.host_network;
    if (PagesOf(run_.points.first) > kLargeFolderPages) {
      verify.base =
          WithTimes(run_.recording, run_.recording.setup, run_.points.first);
      verify.base_folder = home_->base();
      ::mkdir(verify.base_folder.c_str(), 0755);
      WR_RETURN_IF_ERROR(WriteState(verify.base, verify.base_folder));
    }
    verifier_ = std::make_unique<Verifier>(verify);
    WR_RETURN_IF_ERROR(CheckUndamaged());
    WR_RETURN_IF_ERROR(CheckCrashes());
    WR_RETURN_IF_ERROR(Explain(run_));
    WR_RETURN_IF_ERROR(CheckTimes(/*old=*/true));
    WR_RETURN_IF_ERROR(CheckTimes(/*old=*/false));
    if (options_.also_recovery) {
      WR_RETURN_IF_ERROR(ForEachGood(&ProgramCheck::CheckRecovery));
    }
    if (options_.also_again && CanRepeat()) {
      WR_RETURN_IF_ERROR(ForEachGood(&ProgramCheck::CheckRepeat));
    }
    if (options_.also_full) {
      if (std::ranges::any_of(run_.recording.operations,
                              &FileOperation::moved_in)) {
        result_.unfollowed.push_back(
            "failing writes and syncs of a file that was moved in. Create it "
            "in $WRINGER_DIR");
      }
      WR_RETURN_IF_ERROR(CheckFailing(FailingCalls::Kind::kDiskFull));
      WR_RETURN_IF_ERROR(CheckFailing(FailingCalls::Kind::kSyncFails));
    }
    for (const std::string& file_system : options_.real) {
      WR_RETURN_IF_ERROR(AskRealFileSystem(file_system));
    }
    // Show findings that need no power loss first, because programs are killed
    // more often than computers lose power.
    absl::c_stable_sort(result_.findings,
                        [](const ProgramFinding& a, const ProgramFinding& b) {
                          return a.needs_power_loss < b.needs_power_loss;
                        });
    return std::move(result_);
  }

 private:
  CrashPointOptions Search() const {
    CrashPointOptions search;
    search.profiles = options_.profiles;
    search.tear_bytes = options_.tear_bytes;
    search.states_per_point = options_.states_per_point;
    // If time is limited, try fewer states at each crash point of a long run.
    // Otherwise the last crash points would get no states at all.
    const std::size_t operations =
        run_.recording.operations.size() - run_.recording.setup;
    if (options_.seconds > 0 && operations > 0) {
      search.states_per_point = std::clamp<std::size_t>(
          kStatesWanted / operations, 6,
          std::max<std::size_t>(6, options_.states_per_point));
    }
    return search;
  }

  absl::Status FindStates() {
    CrashPointOptions search = Search();
    if (options_.seconds == 0) search.work_max = 0;
    const std::int64_t start = CpuMicroseconds();
    WR_ASSIGN_OR_RETURN(run_.points, FindCrashPoints(run_.recording, search));
    result_.search_us = CpuMicroseconds() - start;
    result_.points = run_.points.points;
    result_.states = run_.points.crashes.size();
    result_.sampled = run_.points.sampled;
    result_.left_out = run_.points.left_out;
    return CheckRecording(run_);
  }

  // Compares the replay of `run` with the folder, and adds to the result what
  // the tracer or the virtual disk could not follow.
  absl::Status CheckRecording(const TestedRun& run) {
    const std::string difference =
        DifferenceFrom(run.points.last, home_->folder());
    if (!difference.empty()) return absl::DataLossError(difference);
    std::vector<std::string> unfollowed = run.recording.unfollowed;
    if (!run.points.widened_sync.empty()) {
      unfollowed.push_back(absl::StrCat(
          "the ", run.points.widened_sync,
          " (msync or O_SYNC): the file also had a new size, so the test took "
          "its other bytes as synced, although they may be lost. Call fsync "
          "after the size changes"));
    }
    for (std::string& what : unfollowed) {
      const auto is_same = [&](const std::string& known) {
        return absl::StartsWith(known, what);
      };
      if (absl::c_any_of(result_.unfollowed, is_same)) continue;
      if (!run.during.empty()) absl::StrAppend(&what, " (", run.during, ")");
      result_.unfollowed.push_back(std::move(what));
    }
    return absl::OkStatus();
  }

  std::int64_t Elapsed() const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() -
                                                                 started_)
        .count();
  }

  ShellCommand InFolder(const std::string& command) const {
    return {command, home_->folder(), environment_, options_.host_network};
  }

  // Runs a command in the folder as it is now, without the tracer.
  // It is killed after `seconds`; 0: never.
  absl::Status RunPlainly(Slice option, const std::string& command,
                          int seconds) {
    SandboxOptions sandbox{InFolder(command)};
    sandbox.output = ::memfd_create("output", MFD_CLOEXEC);
    WR_ASSIGN_OR_RETURN(const pid_t process, StartInSandbox(sandbox));
    const bool late = seconds > 0 && !EndsWithin(process, seconds);
    if (late) KillSandbox(process);
    int status = 0;
    ::waitpid(process, &status, 0);
    const std::string said =
        late ? NotFinished(seconds) : LastLine(sandbox.output);
    ::close(sandbox.output);
    return CommandStatus(option, WIFEXITED(status) ? WEXITSTATUS(status) : 1,
                         said);
  }

  absl::Status SetUp() {
    if (options_.setup.empty()) return absl::OkStatus();
    const absl::Status done = RunPlainly("--setup", options_.setup, 0);
    WriteAcks("");  // discard the promises that the setup command wrote
    return done;
  }

  // Runs a command under the tracer, in the folder as it is now. `said`: its
  // last line of output.
  absl::Status Trace(const std::string& command, const FailingCalls& failing,
                     Recording* recording, std::string* said) {
    TraceOptions trace{InFolder(command)};
    trace.acks = home_->acks();
    for (auto& variable : WriteLineModules(home_->path() + "/lines")) {
      trace.environment.push_back(std::move(variable));
    }
    trace.output = ::memfd_create("output", MFD_CLOEXEC);
    if (command == options_.run) trace.printed_acks = options_.printed_acks;
    trace.failing = failing;
    // A program may try for ever to write to a full disk.
    const bool fails = failing.kind != FailingCalls::Kind::kNone;
    trace.seconds_max = fails ? options_.verify_seconds : seconds_max_;
    const absl::Status traced = TraceProgram(trace, recording);
    *said = recording->timed_out ? NotFinished(trace.seconds_max)
                                 : LastLine(trace.output);
    ::close(trace.output);
    return traced;
  }

  // Raises the timeout of later commands to kSlower times the duration of the
  // command that began at `start` and has just ended.
  void AllowTimeSince(Clock::time_point start) {
    const auto allowed = std::chrono::duration_cast<std::chrono::seconds>(
        kSlower * (Clock::now() - start));
    seconds_max_ =
        std::max({seconds_max_, options_.verify_seconds, int(allowed.count())});
  }

  absl::Status TraceRun() {
    constexpr auto kPromise = FileOperation::Kind::kPromise;
    Recording& recording = run_.recording;
    std::string said;
    const Clock::time_point start = Clock::now();
    WR_RETURN_IF_ERROR(Trace(options_.run, {}, &recording, &said));
    AllowTimeSince(start);
    if (recording.asynchronous) {
      absl::StrAppend(&said, said.empty() ? "" : ". ",
                      "It asked for asynchronous I/O (io_uring or io_submit), "
                      "which is refused because it cannot be traced. Switch it "
                      "off, if the program has an option for that");
    }
    WR_RETURN_IF_ERROR(CommandStatus("--run", recording.exit_code, said));
    const auto& all = recording.operations;
    for (std::size_t i = recording.setup; i < all.size(); ++i) {
      result_.promises += all[i].kind == kPromise;
      result_.syncs += all[i].is_sync();
    }
    result_.operations =
        all.size() - recording.setup - result_.promises - result_.syncs;
    result_.asynchronous = recording.asynchronous;
    result_.mapped_writes = recording.mapped_writes;
    result_.outside = WrittenOutside(recording);
    if (result_.operations == 0) {
      return absl::FailedPreconditionError(absl::StrCat(
          "--run changed nothing in its folder, $WRINGER_DIR",
          result_.outside.empty()
              ? ""
              : absl::StrCat(", but it wrote ", result_.outside,
                             ". Make it use the folder, for instance with "
                             "HOME=$WRINGER_DIR")));
    }
    if (result_.promises == 0 && !options_.printed_acks.empty()) {
      return absl::FailedPreconditionError(
          "--ack matches no complete line that --run printed");
    }
    run_.promises = PromisesOf(result_.promises == 0, &recording);
    return absl::OkStatus();
  }

  // Returns the first file that was written outside the folder and still
  // exists. Ignores files in `home_` and Python's cache.
  std::string WrittenOutside(const Recording& recording) const {
    for (const std::string& path : recording.outside) {
      if (!absl::StartsWith(path, home_->path()) &&
          !absl::StrContains(path, "__pycache__") &&
          ::access(path.c_str(), F_OK) == 0) {
        return path;
      }
    }
    return "";
  }

  absl::Status CheckUndamaged() {
    for (int i = 0; i < 2; ++i) {
      const Clock::time_point start = Clock::now();
      WR_ASSIGN_OR_RETURN(
          const CheckOutcome verdict,
          verifier_->Check(
              WithTimes(run_.recording, run_.recording.operations.size(),
                        run_.points.last),
              run_.promises[run_.promises.count()]));
      // Raise the timeout, so that a slow check is not mistaken for a hang.
      const auto took = std::chrono::duration_cast<std::chrono::seconds>(
          Clock::now() - start);
      verifier_->AllowSeconds(kSlower * int(took.count()));
      AllowTimeSince(start);
      if (verdict.good) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "--verify fails although no power was lost: ", verdict.message));
    }
    WR_ASSIGN_OR_RETURN(const CheckOutcome verdict,
                        verifier_->Check(run_.points.first, run_.promises[0]));
    if (verdict.good) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "--verify fails on the folder as it was before --run: ",
        verdict.message,
        ". It may ask only for what $WRINGER_ACKS lists; or let --setup make "
        "the first version"));
  }

  absl::Status CheckCrashes() {
    started_ = Clock::now();
    const auto is_over = [this] {
      return options_.seconds > 0 && Elapsed() > 1000 * options_.seconds;
    };
    const auto note = [this](const StateVerdicts& verdicts) {
      result_.verified = verdicts.verified;
      result_.failed = verdicts.failed;
      result_.flaky = verdicts.flaky;
      if (progress_) progress_(result_);
    };
    WR_ASSIGN_OR_RETURN(
        run_.verdicts,
        CheckStates(run_.recording, run_.points.crashes, run_.promises,
                    verifier_.get(), is_over, note));
    result_.milliseconds = Elapsed();
    return absl::OkStatus();
  }

  absl::Status Explain(TestedRun& run) {
    if (!run.verdicts.failures.empty()) FindSourceLines(&run.recording);
    std::vector<const FailedStates*> failures;
    for (const auto& [kind, failure] : run.verdicts.failures) {
      failures.push_back(&failure);
    }
    absl::c_stable_sort(failures,
                        [](const FailedStates* a, const FailedStates* b) {
                          return a->crashes.size() > b->crashes.size();
                        });
    result_.explains = true;
    explained_ = std::clamp<std::size_t>(failures.size(), 1, kExplained);
    for (const FailedStates* failure : failures) {
      if (progress_) progress_(result_);
      ProgramFinding finding =
          FindingOf(*failure, run.points.crashes, run.verdicts);
      finding.during = run.during;
      if (result_.findings.size() < kExplained) {
        WR_RETURN_IF_ERROR(ExplainOne(run, *failure, &finding));
      }
      result_.findings.push_back(std::move(finding));
    }
    return absl::OkStatus();
  }

  // A finding with the message and the counts, but without an explanation.
  ProgramFinding FindingOf(const FailedStates& failure,
                           const std::vector<ProgramCrash>& crashes,
                           const StateVerdicts& verdicts) const {
    ProgramFinding finding;
    finding.message = failure.message;
    finding.states = failure.crashes.size();
    finding.checked = verdicts.verified;
    finding.by_profile.resize(options_.profiles.size());
    for (const std::size_t i : failure.crashes) {
      for (std::size_t p = 0; p < options_.profiles.size(); ++p) {
        finding.by_profile[p] += crashes[i].file_systems >> p & 1;
      }
    }
    return finding;
  }

  SavedCase CaseOf(DurableImage state, std::string promises) const {
    return {std::move(state), std::move(promises),      options_.verify,
            options_.from,    verifier_->seconds_max(), options_.host_network};
  }

  absl::Status ExplainOne(const TestedRun& run, const FailedStates& failure,
                          ProgramFinding* finding) {
    const ProgramCrash& crash = run.points.crashes[failure.crashes.front()];
    LossReducer reducer(run.recording, run.promises, options_.tear_bytes,
                        verifier_.get(), OverAfterPart(2 * explained_));
    WR_ASSIGN_OR_RETURN(
        SmallestLoss loss,
        reducer.Reduce(crash, options_.profiles[crash.file_system],
                       failure.message));
    finding->message = loss.message;
    finding->needs_power_loss = !loss.lost.empty();
    if (loss.operation > run.recording.setup) {
      finding->when = DescribeWithOrigin(
          run.recording, run.recording.operations[loss.operation - 1]);
    }
    finding->lost = loss.story.lost;
    finding->kept = loss.story.kept;
    finding->steps = StepsBefore(run.recording, loss);
    finding->saved = CaseOf(loss.state, run.promises[loss.promises]);
    finding->advice = run.advice;
    if (!run.advice.empty()) return absl::OkStatus();
    return TestCure(run, loss, finding);
  }

  // Replays the recording with the sync that seems to be missing. If some
  // states still fail, searches them for another missing sync.
  absl::Status TestCure(const TestedRun& run, SmallestLoss loss,
                        ProgramFinding* finding) {
    TestedSync& cure = finding->cure;
    Recording repaired = run.recording;
    const std::function<bool()> is_over = OverAfterPart(4 * explained_);
    for (int round = 0; round < kCureRounds; ++round) {
      std::optional<MissingSync> sync = ProposeSync(repaired, loss);
      if (!sync || absl::StrContains(cure.what, sync->what)) break;
      repaired = std::move(sync->recording);
      absl::StrAppend(&cure.what, cure.what.empty() ? "" : "; ", sync->what);
      WR_ASSIGN_OR_RETURN(CrashPoints points,
                          FindCrashPoints(repaired, Search()));
      if (points.crashes.size() > kCureStates) {
        points.crashes.resize(kCureStates);
      }
      WR_ASSIGN_OR_RETURN(const StateVerdicts verdicts,
                          CheckStates(repaired, points.crashes, run.promises,
                                      verifier_.get(), is_over, {}));
      cure.checked = verdicts.verified;
      const auto same = verdicts.failures.find(KindOfMessage(finding->message));
      cure.still_fail =
          same == verdicts.failures.end() ? 0 : same->second.crashes.size();
      cure.other_fail = verdicts.failed - cure.still_fail;
      if (cure.still_fail == 0 || is_over()) break;
      const ProgramCrash& crash = points.crashes[same->second.crashes.front()];
      LossReducer reducer(repaired, run.promises, options_.tear_bytes,
                          verifier_.get(), is_over);
      WR_ASSIGN_OR_RETURN(
          loss, reducer.Reduce(crash, options_.profiles[crash.file_system],
                               finding->message));
    }
    return absl::OkStatus();
  }

  // Returns a function that becomes true when 1/`part` of the time limit for
  // all checks has passed, counted from now.
  std::function<bool()> OverAfterPart(std::size_t part) const {
    const std::int64_t until =
        Elapsed() + 1000 * options_.seconds / std::int64_t(part);
    return [this, until] { return options_.seconds > 0 && Elapsed() > until; };
  }

  // Finds programs that take a modification time as proof of the bytes. Tests
  // new bytes with `old` times, or else old bytes with new times.
  absl::Status CheckTimes(bool old) {
    const std::set<std::size_t> failed = Failed();
    const OldTimes old_times(run_.recording, options_.profiles);
    std::vector<ProgramCrash> crashes;
    for (std::size_t i = 0;
         i < run_.verdicts.verified && crashes.size() < kFurtherStates; ++i) {
      if (failed.contains(i)) continue;
      const ProgramCrash& passed = run_.points.crashes[i];
      if (auto crash = old ? old_times.Apply(passed)
                           : WithNextTime(run_.recording, passed)) {
        crashes.push_back(*std::move(crash));
      }
    }
    WR_ASSIGN_OR_RETURN(const StateVerdicts verdicts,
                        CheckStates(run_.recording, crashes, run_.promises,
                                    verifier_.get(), OverAfterPart(8), {}));
    result_.time_states += verdicts.verified;
    result_.flaky += verdicts.flaky;
    for (const auto& [kind, failure] : verdicts.failures) {
      ProgramFinding finding = FindingOf(failure, crashes, verdicts);
      const ProgramCrash& crash = crashes[failure.crashes.front()];
      finding.during =
          old ? "with old modification times" : "with a new modification time";
      finding.lost = {
          old ? "the new modification time of overwritten files"
              : "the bytes of a write, but not its modification time"};
      finding.advice =
          absl::StrCat("compare contents or a version number, not times: ",
                       old ? "new bytes can reach the disk before their time, "
                             "and fdatasync does not save the time"
                           : "a new time can reach the disk before the bytes");
      finding.saved =
          CaseOf(WithTimes(run_.recording, crash.operation, crash.state),
                 run_.promises[crash.promises]);
      result_.findings.push_back(std::move(finding));
    }
    return absl::OkStatus();
  }

  // The indexes of the first run's states that failed the check.
  std::set<std::size_t> Failed() const {
    std::set<std::size_t> failed;
    for (const auto& [kind, failure] : run_.verdicts.failures) {
      failed.insert(failure.crashes.begin(), failure.crashes.end());
    }
    return failed;
  }

  // Runs the extra test `test` on some of the states that passed the check.
  absl::Status ForEachGood(absl::Status (ProgramCheck::*test)(
      const ProgramCrash&, std::size_t* done)) {
    const std::vector<ProgramCrash>& crashes = run_.points.crashes;
    const std::set<std::size_t> failed = Failed();
    const std::function<bool()> is_over = OverAfterPart(4);
    std::size_t done = 0;
    const auto names = [&](std::size_t i) -> std::string {
      if (failed.contains(i)) return "";
      const DurableImage& state = crashes[i].state;
      return absl::StrCat(absl::StrJoin(state.directories(), " "), " ",
                          absl::StrJoin(state.Files(), " "));
    };
    for (const std::size_t i : EachKindFirst(run_.verdicts.verified, names)) {
      if (done == kRecoveries || is_over()) break;
      if (failed.contains(i)) continue;
      WR_RETURN_IF_ERROR((this->*test)(crashes[i], &done));
    }
    return absl::OkStatus();
  }

  absl::Status Restore(const ProgramCrash& crash) {
    EmptyFolder(home_->folder());
    WriteAcks(run_.promises[crash.promises]);
    return WriteState(WithTimes(run_.recording, crash.operation, crash.state),
                      home_->folder());
  }

  // Returns true if `run` works a second time when no power was lost. If not,
  // `run` is not required to work after a power loss either.
  bool CanRepeat() {
    ProgramCrash undamaged;
    undamaged.operation = run_.recording.operations.size();
    undamaged.promises = run_.promises.count();
    undamaged.state = run_.points.last;
    absl::Status done = Restore(undamaged);
    if (done.ok())
      done = RunPlainly("the second --run", options_.run, seconds_max_);
    result_.not_repeated = std::string(done.message());
    return done.ok();
  }

  // Recovers the program, runs it again, and cuts the power in this second run.
  absl::Status CheckRepeat(const ProgramCrash& crash, std::size_t* done) {
    WR_RETURN_IF_ERROR(Restore(crash));
    const absl::Status recovered =
        RunPlainly("--verify", options_.verify, seconds_max_);
    if (!recovered.ok()) return absl::OkStatus();  // flaky: it passed earlier
    WriteAcks("");
    TestedRun repeat;
    repeat.during = "when it runs again after an earlier power loss";
    std::string said;
    WR_RETURN_IF_ERROR(Trace(options_.run, {}, &repeat.recording, &said));
    const bool well = repeat.recording.exit_code == 0;
    *done += well || repeat.recording.timed_out;
    if (!well) return NoteBrokenRepeat(crash, said);
    ++result_.repeats;
    repeat.promises = PromisesOf(result_.promises == 0, &repeat.recording);
    return CheckRun(&repeat);
  }

  absl::Status NoteBrokenRepeat(const ProgramCrash& crash,
                                const std::string& said) {
    ProgramFinding finding;
    finding.message = absl::StrCat("--run does not work any more: ", said);
    for (const ProgramFinding& known : result_.findings) {
      if (KindOfMessage(known.message) == KindOfMessage(finding.message)) {
        return absl::OkStatus();
      }
    }
    finding.during = "and a recovery";
    finding.states = finding.checked = 1;
    finding.by_profile.resize(options_.profiles.size());
    finding.by_profile[crash.file_system] = 1;
    finding.needs_power_loss = crash.lost > 0;
    finding.saved = {
        WithTimes(run_.recording, crash.operation, crash.state),
        run_.promises[crash.promises],
        absl::StrCat("(", options_.verify, ") && (", options_.run, ")"),
        options_.from,
        seconds_max_,
        options_.host_network};
    result_.findings.push_back(std::move(finding));
    return absl::OkStatus();
  }

  // Cuts the power a second time, while the check recovers the program.
  absl::Status CheckRecovery(const ProgramCrash& crash, std::size_t* done) {
    WR_RETURN_IF_ERROR(Restore(crash));
    const std::string promised = run_.promises[crash.promises];
    TestedRun recovery;
    recovery.during = "while it recovers from an earlier power loss";
    std::string said;
    WR_RETURN_IF_ERROR(Trace(options_.verify, {}, &recovery.recording, &said));
    // If the recovery changes no file, a second power loss has no effect.
    if (recovery.recording.operations.size() == recovery.recording.setup) {
      return absl::OkStatus();
    }
    ++*done;
    ++result_.recoveries;
    // The verify command may write more data and append its own promises to the
    // earlier ones.
    recovery.promises =
        PromisesOf(false, &recovery.recording, Promises(promised));
    return CheckRun(&recovery);
  }

  // Returns the operation of the original run that would fail first if call
  // number `from` failed; null if there is none. `from` counts the calls that
  // need space if `full` is true, and otherwise the syncs.
  const FileOperation* FirstToFail(bool full, std::size_t from) const {
    const Recording& recording = run_.recording;
    const auto& all = recording.operations;
    const auto found = std::find_if(
        all.begin() + std::ptrdiff_t((full ? recording.space_calls
                                           : recording.sync_calls)[from]),
        all.end(), [full](const FileOperation& op) {
          // Skip kCreate: the file has no name yet. A later operation names it.
          return full ? op.kind != FileOperation::Kind::kCreate : op.is_sync();
        });
    return found == all.end() ? nullptr : &*found;
  }

  // Reruns the program with a disk that becomes full, or with one failing sync.
  // All promised data must still be there afterwards.
  absl::Status CheckFailing(FailingCalls::Kind kind) {
    const bool full = kind == FailingCalls::Kind::kDiskFull;
    const std::size_t calls =
        (full ? run_.recording.space_calls : run_.recording.sync_calls).size();
    const auto describe = [&](std::size_t call) {
      const FileOperation* op = FirstToFail(full, call);
      return op == nullptr ? "call" : Describe(*op);
    };
    std::vector<std::size_t> order = EachKindFirst(calls, describe);
    order.resize(std::min(calls, kFailingRuns));
    const std::function<bool()> is_over = OverAfterPart(4);
    for (const std::size_t from : order) {
      if (is_over()) break;
      EmptyFolder(home_->folder());
      WR_RETURN_IF_ERROR(SetUp());
      TestedRun run;
      const FileOperation* first = FirstToFail(full, from);
      const std::string what = describe(from);
      run.during =
          full ? absl::StrCat("with a disk that is full from the ", what, " on")
               : absl::StrCat("if only sync number ", from + 1, " fails (",
                              what, ")");
      run.advice =
          full ? "check the result of each call, and promise only what was "
                 "written"
          : first != nullptr && first->kind == FileOperation::Kind::kSyncAll
              ? "use fsync, or syncfs and its result: sync() does not report "
                "that bytes were lost"
              : "stop when a sync fails, or write everything again: the next "
                "sync succeeds without the lost bytes";
      std::string said;
      WR_RETURN_IF_ERROR(
          Trace(options_.run, {kind, from}, &run.recording, &said));
      ++result_.failing_runs;
      // If the program makes no explicit promises, exit code 0 counts as a
      // promise.
      const bool well = run.recording.exit_code == 0 && result_.promises == 0;
      run.promises = PromisesOf(well, &run.recording);
      WR_RETURN_IF_ERROR(CheckRun(&run));
    }
    return absl::OkStatus();
  }

  absl::Status CheckRun(TestedRun* run) {
    WR_ASSIGN_OR_RETURN(run->points, FindCrashPoints(run->recording, Search()));
    WR_RETURN_IF_ERROR(CheckRecording(*run));
    if (run->points.crashes.size() > kFurtherStates) {
      run->points.crashes.resize(kFurtherStates);
    }
    WR_ASSIGN_OR_RETURN(run->verdicts,
                        CheckStates(run->recording, run->points.crashes,
                                    run->promises, verifier_.get(), {}, {}));
    result_.further_states += run->verdicts.verified;
    result_.flaky += run->verdicts.flaky;
    // Do not report a known failure again, unless it needs different advice.
    for (const ProgramFinding& finding : result_.findings) {
      if (!finding.advice.empty() && finding.advice != run->advice) continue;
      run->verdicts.failures.erase(KindOfMessage(finding.message));
    }
    return Explain(*run);
  }

  void WriteAcks(const std::string& promises) {
    WriteText(home_->acks(), promises, O_TRUNC).IgnoreError();
  }

  absl::Status AskRealFileSystem(const std::string& file_system) {
    EmptyFolder(home_->folder());
    TraceOptions run{InFolder(options_.run)};
    run.acks = home_->acks();
    run.printed_acks = options_.printed_acks;
    WR_ASSIGN_OR_RETURN(const std::vector<RealCrash> crashes,
                        CutRealPower(file_system, options_.setup, run));
    RealResult real;
    real.file_system = file_system;
    real.crashes = crashes.size();
    for (const RealCrash& crash : crashes) {
      WR_ASSIGN_OR_RETURN(const CheckOutcome verdict,
                          verifier_->Check(crash.state, crash.promises));
      if (verdict.good) continue;
      if (real.failed++ == 0) real.message = verdict.message;
      const std::string kind = KindOfMessage(verdict.message);
      for (ProgramFinding& finding : result_.findings) {
        if (KindOfMessage(finding.message) != kind) continue;
        std::vector<std::string>& seen = finding.seen_on;
        if (seen.empty() || seen.back() != file_system) {
          seen.push_back(file_system);
        }
      }
    }
    result_.real.push_back(std::move(real));
    return absl::OkStatus();
  }

  const ProgramCheckOptions& options_;
  const std::function<void(const ProgramCheckResult&)>& progress_;
  std::unique_ptr<Home> home_;
  std::vector<std::pair<std::string, std::string>> environment_;
  TestedRun run_;
  std::unique_ptr<Verifier> verifier_;
  Clock::time_point started_ = Clock::now();
  std::size_t explained_ = 1;  // failures that share the time for explaining
  int seconds_max_ = 0;  // for a command; 0 during the first run: no limit
  ProgramCheckResult result_;
};

}  // namespace

absl::StatusOr<ProgramCheckResult> CheckProgram(
    const ProgramCheckOptions& options,
    const std::function<void(const ProgramCheckResult&)>& progress) {
  return ProgramCheck(options, progress).Run();
}

}  // namespace wringer::sim
