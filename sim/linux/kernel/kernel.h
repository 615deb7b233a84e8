// The part of an operating system that the supervisor supplies for one node,
// from one start to the next kill: scheduling, process lifetimes, and wake-ups
// for signals. The real kernel keeps memory, descriptors and files.
//
// One thread of all nodes runs at a time. Its turn is one event of the node. It
// lasts until the thread blocks, or ends by chance at a syscall. Every
// trapped call is charged to the node's CPU.
#ifndef WR_SIM_LINUX_KERNEL_KERNEL_H_
#define WR_SIM_LINUX_KERNEL_KERNEL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "sim/linux/guests.h"
#include "sim/linux/host/elf_file.h"
#include "sim/linux/host/random_device.h"
#include "sim/linux/host/sandbox.h"
#include "sim/linux/kernel/inspection.h"
#include "sim/linux/kernel/start_log.h"
#include "sim/linux/kernel/thread.h"
#include "sim/linux/kernel/virtual_file.h"
#include "sim/linux/net/network_stack.h"

namespace wringer::sim::guest {

class Kernel;
class SpinDetector;  // host/spin_detector.h

// What the kernels of all nodes share.
struct SharedKernelState {
  SyscallTable syscalls;
  SyscallTable container_syscalls;  // for nodes with an image
  bool audited = false;
  Nanos max_cpu_without_syscall = 0;
  bool parks_go_monitor = false;
  Audit audit;
  GuestStats stats;
  // Counts, by program and what it did.
  std::map<std::pair<std::string, std::string>, std::uint64_t>
      unsupported_counts;
  RandomDevicePatcher random_device_patcher;
  // Called during a turn.
  std::function<void(OutputLine)> on_line;
  std::function<void(OutputLine)> on_record;
  std::function<void(CommandExit)> on_exit;
  std::function<void(ProcessCrash)> on_crash;
  std::function<bool(const SiteEvent&)> on_site;  // may be empty
  std::uint64_t last_hold_id = 0;

  // As in GuestOptions.
  FunctionCoverage* coverage = nullptr;
  std::function<bool(Slice)> watches_function;
  std::function<bool(const FunctionEntry&)> on_function;
  std::function<void(const FileWrite&)> on_write;
  std::function<void(const DiskError&)> on_disk_error;
  std::function<void(const DyingProcess&)> on_dying;
  std::string crash_directory;
  std::function<bool()> out_of_time;
  std::function<void()> on_out_of_time;

  std::vector<Kernel*> kernels;  // in the order of their creation
  SymbolCache symbols;
  // Programs that crashed.
  std::set<std::pair<NodeId, std::string>> dumped_programs;
  std::optional<BusyThreadSampler> sampler;  // once the run is out of time
};

// The times that guests have set with utimensat or chmod.
struct ExplicitFileTimes {
  std::optional<timespec> accessed;
  // Not for files on the disk, whose time is in the DataDirectory.
  std::optional<timespec> modified;
  std::optional<timespec> changed;
};

class Kernel {
 public:
  // `data` may be null, or also belong to other kernels. `key` seeds all random
  // choices. `run`, `network` and `log` must outlive the kernel.
  Kernel(SharedKernelState* run, NetworkStack* network, StartLog* log,
         std::unique_ptr<Sandbox> sandbox, std::shared_ptr<DataDirectory> data,
         std::uint64_t key);
  // Kills all processes, and closes their sockets.
  ~Kernel();
  Kernel(const Kernel&) = delete;
  Kernel& operator=(const Kernel&) = delete;

  // ---- commands.cc ----
  // From now on, input for the command is kept.
  void ExpectCommand(CommandId command) { inputs_.try_emplace(command); }
  // A program without a slash is searched in the PATH of `environment`.
  absl::Status Launch(const Command& command,
                      const std::vector<std::string>& arguments,
                      const std::vector<std::string>& environment);
  void WriteInput(CommandId command, Slice bytes, bool close);
  void KillCommand(CommandId command);
  // Creates kRecordFile, and passes what guests write to
  // SharedKernelState::on_record.
  absl::Status OpenRecordFile();

  void set_paused(bool paused);
  bool paused() const { return paused_; }

  // ---- for handlers ----
  SharedKernelState& shared_state() const { return shared_state_; }
  NodeRuntime* runtime() const { return network_.runtime(); }
  NetworkStack& network() const { return network_; }
  StartLog& start_log() const { return start_log_; }
  Sandbox& sandbox() const { return *sandbox_; }
  // Also attributes the following disk operations to this node.
  DataDirectory* data_directory() const {
    if (data_directory_ != nullptr) data_directory_->SetCurrentNode(runtime());
    return data_directory_.get();
  }
  GuestClock& clocks() { return clock_; }
  VirtualFiles& virtual_files() { return virtual_files_; }
  Nanos started_at() const { return started_at_; }  // on the wall clock
  Nanos cpu_time() const { return cpu_time_; }      // of all processes
  std::string RandomBytes(std::size_t n);
  // Returns an inode number for the file that is the same in every run.
  std::uint64_t InodeNumber(const FileKey& key);
  std::map<FileKey, ExplicitFileTimes>& explicit_times() {
    return explicit_times_;
  }
  void ReportUnsupported(const Process& process, Slice what);

  // ---- scheduler.cc ----
  void NoteDiskError(Slice call, std::string file, int error);
  // Does nothing unless the thread is blocked.
  void Wake(Thread& thread);
  void WakeAll(WakeEvent change);
  void ReleaseHeldThread(std::uint64_t ticket);  // see GuestOptions::on_site
  // Call it outside a turn when a descriptor may have become ready.
  void ScheduleTurn();

  // ---- processes.cc ----
  // In the order of their creation.
  const std::vector<std::unique_ptr<Process>>& processes() const {
    return processes_;
  }
  // The id of the latest process or thread; 0 if there was none.
  int last_pid() const { return last_pid_; }
  Thread& AddProcess(const Tracee& tracee, Process* parent);
  Thread& AddThread(const Tracee& tracee, Process& process);
  // Forgets a thread whose real thread is gone. The object stays valid until
  // the end of the turn.
  void RetireThread(Thread& thread);
  // Sends a signal from the supervisor.
  void Signal(Process& process, int signal);
  void SignalThread(Thread& thread, int signal);
  // Call it after a real signal was sent. `thread`: its id; 0: any.
  void NoteSignal(Process& process, int thread = 0);
  // Wakes up to `most` waiters on `address`, and returns their number.
  int WakeFutex(const Process& process, std::uint64_t address, bool shared,
                int most, std::uint32_t bits = ~0u);
  // Call it after a thread has ended. The real kernel marks the robust mutexes
  // that the thread held, but does not know their waiters.
  void WakeWaitersOfDeadOwners();

 private:
  struct CommandInput {
    Descriptor writer;
    Descriptor reader;
    std::string pending_bytes;
    bool close_when_drained = false;
  };

  const SyscallTable& syscall_table() const {
    return sandbox_->container() != nullptr ? shared_state_.container_syscalls
                                            : shared_state_.syscalls;
  }
  // The others that use the same disk. Their guests may wait for a lock, a FIFO
  // or a Unix socket of ours.
  std::vector<Kernel*> KernelsSharingDisk() const;
  void OnWallClockSet();
  void WakeLocalThreads(WakeEvent change);
  void RunTurn();
  void PollDescriptors();
  void NoteIoSignals();
  void RunThread(Thread& thread);
  // Returns true if the thread now waits before its call.
  bool HoldAtSite(Thread& thread);
  // Charges CPU time to the node, the thread and its process.
  void ChargeCpuTime(Thread& thread, Nanos cost);
  // Both return false if the thread's turn is over.
  bool HandleSyscall(Thread& thread);
  bool RunUntilSyscall(Thread& thread);
  // These also return false if the thread's turn is over. `entries` counts
  // watched function entries since the last trapped call.
  bool HandleSignalStop(Thread& thread, int* entries);
  bool PassBreakpoint(Thread& thread, const Breakpoint& breakpoint,
                      int* entries);
  bool CheckRunningThread(Thread& thread, SpinDetector* watch);
  // Lets the thread run, and waits for a moment.
  void Resume(Thread& thread, int signal = 0);
  bool IsOutOfTime();
  void Block(Thread& thread, Nanos deadline);
  void Deschedule(Thread& thread, Nanos time);
  void AuditSyscall(const Thread& thread, std::int64_t result);
  void WritePendingInputs();
  // Reaps all threads of a dying process, and wakes its waiters.
  void ReapProcess(Process& process);
  void NotifyProcessExit(Process& process);

  SharedKernelState& shared_state_;
  NetworkStack& network_;
  StartLog& start_log_;
  const std::unique_ptr<Sandbox> sandbox_;
  std::shared_ptr<DataDirectory> data_directory_;
  GuestClock clock_;
  const Nanos started_at_;
  RandomStream schedule_random_;
  RandomStream entropy_;
  VirtualFiles virtual_files_;
  std::map<FileKey, std::uint64_t> inode_numbers_;
  std::map<FileKey, ExplicitFileTimes> explicit_times_;
  std::map<CommandId, CommandInput> inputs_;

  std::vector<std::unique_ptr<Process>> processes_;
  std::vector<Thread*> runnable_;
  std::vector<std::unique_ptr<Process>> ended_processes_;
  std::vector<std::unique_ptr<Thread>> ended_threads_;
  Nanos cpu_time_ = 0;
  int last_pid_ = 0;
  EventId next_turn_event_;
  bool in_turn_ = false;
  bool paused_ = false;
  bool stopping_ = false;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_KERNEL_H_
