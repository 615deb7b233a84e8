// Inspects guests for debugging: stacks, core files, and samples of busy
// threads. The results depend on the host's files, and never affect the guests.
#ifndef WR_SIM_LINUX_KERNEL_INSPECTION_H_
#define WR_SIM_LINUX_KERNEL_INSPECTION_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/linux/guests.h"

namespace wringer::sim::guest {

struct Thread;

// "n1, thread 7 \"worker\", function Wait in /usr/bin/db, called from Run <
// main". REQUIRES: the thread is stopped.
std::string DescribeThread(const Thread& thread);

// The top frames of a blocked thread: "pause < rotate_log < main". Empty if it
// is not blocked, or waits as an idle server does.
std::string BlockedStackText(const Thread& thread);

// The stacks of all threads of the process of `first`, as text.
std::string StacksOfProcess(const Thread& first);

// Writes the stacks and the core file of the process of `first` into
// `directory`, which it creates. `first` is shown first. If `crashed`, it is
// stopped before a fatal signal, or exits from its handler.
absl::StatusOr<ProcessDump> DumpProcess(const Thread& first, bool crashed,
                                        const std::string& directory);

// Call it before a signal is delivered. If that will kill the process as a
// crash, sets Process::crash.
void NoteCrash(Thread& thread);
bool IsCrashSignal(int signal);
// Call it before exit_group. An error exit from the handler of a crash signal
// is a crash too.
void NoteExit(const Thread& thread);

// Finds out where guests compute once a run is out of real time. A thread that
// makes a syscall now and then is mostly stopped at one, so the run goes on for
// a moment, and threads are interrupted at regular intervals.
class BusyThreadSampler {
 public:
  // Waits briefly for the thread to stop by itself, and takes a sample if it
  // does not. REQUIRES: the thread is running. It is stopped afterwards.
  void Poll(Thread& thread);
  bool done() const;
  // DescribeThread for a typical sample; "" if there is none.
  std::string Describe() const;

 private:
  struct Sample {
    std::string activity;  // the process and its outermost frames
    std::string text;
  };
  std::vector<Sample> samples_;
  std::string fallback_description_;  // a sample that says less than those
  int polls_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_INSPECTION_H_
