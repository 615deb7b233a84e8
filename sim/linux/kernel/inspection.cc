#include "sim/linux/kernel/inspection.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "reports/history/utf8.h"
#include "sim/linux/host/core_file.h"
#include "sim/linux/host/unwinder.h"
#include "sim/linux/kernel/kernel.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/own_frames.h"

namespace wringer::sim::guest {
namespace {

constexpr std::size_t kCrashFrames = 8;
constexpr std::size_t kSamples = 9;
constexpr int kMaxSamplerPolls = 2000;
constexpr Nanos kSampleInterval = kMillisecond;

std::vector<Frame> StackOf(const Thread& thread) {
  return Unwinder(thread.kernel.sandbox(), thread.tracee,
                  &thread.kernel.shared_state().symbols)
      .Stack(thread.tracee);
}

// "thread 7 \"worker\"".
std::string NameOf(const Thread& thread) {
  return absl::StrCat(
      "thread ", thread.id, " \"",
      absl::StripAsciiWhitespace(ReadText(thread.tracee.ProcPath("comm"))),
      "\"");
}

std::string NodeOf(const Thread& thread) {
  return NodeName(thread.kernel.runtime()->id());
}

std::string Describe(const Thread& thread, const std::vector<Frame>& stack) {
  // The outer frames say whose work a library function is doing.
  constexpr std::size_t kInnerCallers = 3, kOuterCallers = 5;
  const Frame& top = stack.front();
  std::string text = absl::StrCat(NodeOf(thread), ", ", NameOf(thread),
                                  ", function ", top.Name());
  if (!top.file.empty()) absl::StrAppend(&text, " in ", top.file);
  std::vector<std::string> callers;
  for (std::size_t i = 1; i < stack.size(); ++i) {
    if (i <= kInnerCallers || i + kOuterCallers >= stack.size()) {
      callers.push_back(stack[i].Name());
    } else if (i == kInnerCallers + 1) {
      callers.push_back("...");
    }
  }
  if (callers.empty()) return text;
  return absl::StrCat(text, ", called from ", absl::StrJoin(callers, " < "));
}

std::string StateOf(const Thread& thread) {
  if (thread.hold_id != 0) return "paused by a fault";
  const bool blocked = thread.state == Thread::State::kBlocked;
  if (!thread.in_syscall) return blocked ? "in a busy-wait loop" : "runnable";
  return absl::StrCat(blocked ? "blocked in " : "runnable, in ",
                      SyscallName(thread.call.number));
}

// All threads of the process, beginning with `first`.
std::vector<const Thread*> ThreadsStartingWith(const Thread& first) {
  std::vector<const Thread*> threads = {&first};
  for (const auto& thread : first.process.threads) {
    if (thread.get() != &first) threads.push_back(thread.get());
  }
  return threads;
}

std::string StacksText(const std::vector<const Thread*>& threads,
                       bool crashed) {
  const Thread& first = *threads.front();
  std::string text = absl::StrCat(NodeOf(first), ": ", first.process.program,
                                  " (process ", first.process.id, ")\n");
  Unwinder unwinder(first.kernel.sandbox(), first.tracee,
                    &first.kernel.shared_state().symbols);
  for (const Thread* thread : threads) {
    absl::StrAppend(
        &text, "\n", NameOf(*thread), ": ",
        crashed && thread == &first
            ? absl::StrCat("crashed: ", ::strsignal(first.last_signal))
            : StateOf(*thread),
        "\n");
    int number = 0;
    for (const Frame& frame : unwinder.Stack(thread->tracee)) {
      if (frame.interrupted) text += "  <signal handler called>\n";
      absl::StrAppendFormat(&text, "  #%-3d%s", number++, frame.Name());
      if (!frame.file.empty()) {
        absl::StrAppendFormat(&text, "  (%s+0x%x)", frame.file, frame.offset);
      }
      text += "\n";
    }
  }
  return text;
}

// A program chooses its own name, which may have slashes.
std::string FileNameOf(std::string program) {
  std::ranges::replace_if(
      program,
      [](unsigned char c) { return c == '/' || !absl::ascii_isgraph(c); }, '_');
  return program;
}

void NotifyProcessDying(const Thread& thread, bool crashes) {
  const auto& on_dying = thread.kernel.shared_state().on_dying;
  if (!on_dying) return;
  const auto dump = [&](const std::string& directory) {
    return DumpProcess(thread, crashes, directory);
  };
  const NodeRuntime& runtime = *thread.kernel.runtime();
  on_dying({runtime.id(), runtime.busy_until(), crashes,
            thread.process.cpu_time, dump});
}

void RecordCrash(const Thread& thread, const std::vector<Frame>& stack) {
  ProcessCrash& crash = thread.process.crash;
  crash.signal = thread.last_signal;
  OwnFrames own(/*is_deliberate=*/crash.signal == SIGABRT);
  for (const Frame& frame : FramesOfCrash(stack)) {
    if (crash.stack.size() < kCrashFrames) crash.stack.push_back(frame.Name());
    own.Add(frame.function, frame.file, frame.Name());
  }
  crash.own_frames = own.names();
  SharedKernelState& run = thread.kernel.shared_state();
  if (!run.crash_directory.empty() &&
      run.dumped_programs
          .emplace(thread.kernel.runtime()->id(), thread.process.program)
          .second) {
    crash.dump = DumpProcess(thread, /*crashed=*/true, run.crash_directory);
  }
  NotifyProcessDying(thread, /*crashes=*/true);
}

}  // namespace

std::string DescribeThread(const Thread& thread) {
  return Describe(thread, StackOf(thread));
}

std::string BlockedStackText(const Thread& thread) {
  constexpr Slice kIdleCalls[] = {"poll",  "select", "accept",
                                  "wait4", "waitid", "rt_sig"};
  if (thread.state != Thread::State::kBlocked || !thread.in_syscall) return "";
  const Slice call = SyscallName(thread.call.number);
  const auto matches = [call](Slice part) {
    return absl::StrContains(call, part);
  };
  if (absl::c_any_of(kIdleCalls, matches)) return "";
  std::vector<std::string> frames;
  for (const Frame& frame : StackOf(thread)) {
    frames.push_back(frame.Name());
    if (frames.size() == kCrashFrames || frame.function == "main") break;
  }
  return absl::StrJoin(frames, " < ");
}

std::string StacksOfProcess(const Thread& first) {
  return StacksText(ThreadsStartingWith(first), /*crashed=*/false);
}

absl::StatusOr<ProcessDump> DumpProcess(const Thread& first, bool crashed,
                                        const std::string& directory) {
  const Process& process = first.process;
  const std::vector<const Thread*> threads = ThreadsStartingWith(first);
  CoreProcess core{process.id,
                   process.program,
                   {},
                   crashed && first.tracee.stop() == Tracee::Stop::kSignal};
  for (const Thread* one : threads) {
    core.threads.push_back({one->id, &one->tracee});
  }
  const std::string stem = absl::StrCat(directory, "/", NodeOf(first), ".",
                                        FileNameOf(process.program), ".",
                                        process.id, crashed ? ".crash" : "");
  const ProcessDump dump{.program = process.program,
                         .pid = process.id,
                         .executable = LinkTarget(first.tracee.ProcPath("exe")),
                         .core_file = stem + ".core",
                         .stacks_file = stem + ".stacks"};
  std::error_code error;  // the writes report what went wrong
  std::filesystem::create_directories(directory, error);
  WR_RETURN_IF_ERROR(WriteText(
      dump.stacks_file, reports::PrintableLines(StacksText(threads, crashed))));
  WR_RETURN_IF_ERROR(WriteCoreFile(dump.core_file, core));
  return dump;
}

bool IsCrashSignal(int signal) {
  return signal == SIGSEGV || signal == SIGABRT || signal == SIGBUS ||
         signal == SIGILL || signal == SIGFPE;
}

void NoteCrash(Thread& thread) {
  const int signal = thread.tracee.signal();
  thread.last_signal = signal;
  if (!IsCrashSignal(signal)) return;
  // Runtimes such as the JVM catch SIGSEGV on purpose.
  const ThreadStatus status = thread.tracee.Status();
  if (((status.caught | status.ignored) & SignalBit(signal)) != 0) return;
  RecordCrash(thread, StackOf(thread));
}

void NoteExit(const Thread& thread) {
  const Process& process = thread.process;
  const bool fails = (thread.arg(0) & 0xff) != 0;
  if (fails && IsCrashSignal(thread.last_signal)) {
    const std::vector<Frame> stack = StackOf(thread);
    if (std::ranges::any_of(stack, &Frame::interrupted))
      return RecordCrash(thread, stack);
  }
  if (process.is_server && (fails || process.command))
    NotifyProcessDying(thread, /*crashes=*/false);
}

void BusyThreadSampler::Poll(Thread& thread) {
  Tracee& tracee = thread.tracee;
  ++polls_;
  if (tracee.Await(kSampleInterval) != Tracee::Stop::kRunning ||
      tracee.Interrupt() != Tracee::Stop::kTrap) {
    return;
  }
  // On a busy host, the thread may not even have returned from its syscall.
  const std::uint64_t before = tracee.registers().pc() - sizeof cpu::kSyscall;
  if (tracee.Read<cpu::SyscallCode>(before) == cpu::kSyscall) return;
  const std::vector<Frame> stack = StackOf(thread);
  // Go's runtime works on stacks of its own, which do not lead to the cause.
  const bool is_go_runtime = std::ranges::all_of(stack, [](const Frame& frame) {
    return frame.function.starts_with("runtime.");
  });
  if (is_go_runtime) {
    fallback_description_ = guest::Describe(thread, stack);
    return;
  }
  samples_.push_back(
      {absl::StrCat(
           NodeOf(thread), " ", thread.process.id, " ",
           stack[stack.size() - std::min<std::size_t>(stack.size(), 2)].Name()),
       guest::Describe(thread, stack)});
}

bool BusyThreadSampler::done() const {
  return samples_.size() >= kSamples || polls_ >= kMaxSamplerPolls;
}

std::string BusyThreadSampler::Describe() const {
  const auto typical =
      std::ranges::max_element(samples_, {}, [this](const Sample& sample) {
        return std::pair(
            std::ranges::count(samples_, sample.activity, &Sample::activity),
            std::ranges::count(samples_, sample.text, &Sample::text));
      });
  return typical == samples_.end() ? fallback_description_ : typical->text;
}

}  // namespace wringer::sim::guest
