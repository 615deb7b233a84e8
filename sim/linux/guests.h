// Unmodified Linux programs as nodes of a simulated world. They run on its
// clock, network and disks, and one seed gives one run. See README.md.
//
//   GuestNode redis{.runtime = &n1, .disk = disk.get(),
//                   .command = "redis-server --protected-mode no"};
//   auto guests = Guests::Create(&network, {redis}, {.on_line =
//   Print}).value(); absl::Status started = guests->Start(n1.id());
//   world.RunUntil(10 * kSecond);
//   guests->PowerLoss(n1.id(), {});
//
// Clients in the simulator reach guests through net/tcp_stream.h.
#ifndef WR_SIM_LINUX_GUESTS_H_
#define WR_SIM_LINUX_GUESTS_H_

#include <array>
#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/linux/audit.h"
#include "sim/linux/coverage.h"
#include "sim/linux/host/node_files.h"
#include "sim/linux/net/name_server.h"
#include "sim/linux/net/tcp_connection.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/disk/sim_disk.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim::guest {

class NetworkStack;  // net/network_stack.h

// Without an image, the working directory of guests, and their node's disk.
inline constexpr char kDataMountPoint[] = "/data";
// Contains GuestOptions::files.
inline constexpr char kFilesDirectory[] = "/files";
// See GuestOptions::on_record.
inline constexpr char kRecordDirectory[] = "/.wringer/exchange";
inline constexpr char kRecordFile[] = "/.wringer/exchange/sdk.jsonl";

struct GuestNode {
  // The node's clock and CPU. Guests boots and fences it; nobody else may.
  NodeRuntime* runtime = nullptr;
  // Null: kDataMountPoint is in memory, and empty at each start. A container
  // needs one. Several containers may have the same disk, and so share volumes.
  SimDisk* disk = nullptr;
  // All nodes can resolve this name; that of a container only while its
  // command runs. Empty: "n1", "c2" and so on.
  std::string host_name{};
  // Further names. Several nodes may share one.
  std::vector<std::string> aliases{};
  // Commands for /bin/sh. `setup` runs before `command` until it has once
  // succeeded, and again if the disk is empty. What it writes is synced. Both
  // may be empty.
  std::string setup{};
  std::string command{};
  // If not empty, this program runs without a shell, in place of `command`.
  std::vector<std::string> arguments{};
  // Unset: the node sees the host's files. If the image has no shell, commands
  // can only be a program and its quoted arguments.
  std::optional<Container> container{};
  // "NAME=value". It adds to, or replaces, PATH, HOME and TZ. The last value
  // of a name counts.
  std::vector<std::string> environment{};
  bool setup_is_done = false;  // the disk already has the result of `setup`
  int stop_signal = SIGTERM;   // see Guests::Terminate
};

// One start of a shell command, with all its child processes.
using CommandId = StrongInt<struct CommandIdTag>;

struct Command {
  enum class Role : std::uint8_t { kSetup, kMain, kExtra };
  CommandId id{};
  NodeId node{};
  Role role = Role::kMain;
};

struct OutputLine {
  Command command{};
  Nanos at = 0;  // World::now()
  bool is_stderr = false;
  std::string text{};  // without the newline
};

// The first process of a command has ended by itself. Its children go on.
struct CommandExit {
  Command command{};
  Nanos at = 0;
  int code = 0;  // 128 + the signal, if one has ended it
};

// The files that describe a process at one moment.
struct ProcessDump {
  std::string program{};     // "postgres"
  int pid = 0;               // as the node's guests see it
  std::string executable{};  // the path on the node
  std::string core_file{};
  std::string stacks_file{};  // the stacks of all threads, as text
};

// A guest process died of SIGSEGV, SIGABRT, SIGBUS, SIGILL or SIGFPE, or exited
// with an error from the handler of such a signal. Child processes are reported
// too, even if their parent carries on.
struct ProcessCrash {
  NodeId node{};
  Nanos at = 0;           // World::now()
  std::string program{};  // "postgres"
  int pid = 0;            // as the node's guests see it
  int signal = 0;
  // The top frames of the crashed thread, the innermost first: function names,
  // or "libc.so.6+0x8aeec" for a function without one.
  std::vector<std::string> stack{};
  std::vector<std::string> own_frames{};  // see OwnFrames
  // See GuestOptions::crash_directory.
  std::optional<absl::StatusOr<ProcessDump>> dump{};
  // A disk call on its node has failed while this process existed.
  bool after_disk_error = false;
};

// A process that is about to crash, or a server's process that is about to exit
// with an error or as the last of its command.
struct DyingProcess {
  NodeId node{};
  Nanos at = 0;  // as in a SiteEvent
  bool crashes = false;
  Nanos cpu_time = 0;  // simulated
  // Writes its stacks and its core file into a directory.
  absl::FunctionRef<absl::StatusOr<ProcessDump>(const std::string&)> dump;
};

// A syscall that the simulated disk has failed.
struct DiskError {
  NodeId node{};
  Slice call{};        // "fdatasync"
  std::string file{};  // as in a SiteEvent; empty if unknown
  int error = 0;       // EIO or ENOSPC
};

// A `write` to a file, device, pipe or Unix socket, other than the output of a
// command. It has not been made yet.
struct FileWrite {
  // Enough for a line of text, or for the top of a stack trace.
  static constexpr std::size_t kMaxBytes = 2048;
  NodeId node{};
  int pid = 0;    // as the node's guests see it
  Slice bytes{};  // the first kMaxBytes
};

// A moment at which a power loss is most likely to find a bug.
struct DiskTriggerEvent {
  enum class Kind : std::uint8_t { kSyncBegins, kRenamed };
  NodeId node{};
  Kind kind = Kind::kSyncBegins;
  std::string path{};  // on the disk: "/db/wal"; of a rename, the new one
};

// A syscall that reads, changes or syncs the node's disk, sends on a TCP or UDP
// socket, or prints. It has not been made yet.
struct SiteEvent {
  NodeId node{};
  Nanos at = 0;  // World::now() is earlier while the node's CPU is busy
  Slice call{};  // "fdatasync"
  // Relative to the disk, which is "."; of a rename, the old path. Or
  // kOutputFile. Or kSocketFile, followed by " on PORT" or " to PORT" if known.
  std::string file{};
  bool truncates = false;     // an open with O_TRUNC
  std::string text{};         // for kOutputFile: the start of what it prints
  std::uint64_t hold_id = 0;  // for Guests::ReleaseHeldThread
};
inline constexpr char kSocketFile[] = "socket";
inline constexpr char kOutputFile[] = "<output>";

// A syscall that a SiteEvent can have, and how it names its file.
struct SiteSyscall {
  enum class FileArgument : std::uint8_t {
    kDescriptor,  // the first argument
    kPath,        // the first argument
    kPathAt,      // the second argument, relative to the first
  };
  Slice name;
  FileArgument file_argument = FileArgument::kDescriptor;
  // Flags follow the path, and only O_CREAT or O_TRUNC make the call a site.
  bool is_open_call = false;
  // A site only for a file on the disk, not for a socket.
  bool is_read_call = false;
};
inline constexpr auto kSiteSyscalls = [] {
  using enum SiteSyscall::FileArgument;
  return std::to_array<SiteSyscall>({{.name = "read", .is_read_call = true},
                                     {.name = "readv", .is_read_call = true},
                                     {.name = "pread64", .is_read_call = true},
                                     {.name = "preadv", .is_read_call = true},
                                     {"write"},
                                     {"writev"},
                                     {"pwrite64"},
                                     {"pwritev"},
                                     {"pwritev2"},
                                     {"sendto"},
                                     {"sendmsg"},
                                     {"fsync"},
                                     {"fdatasync"},
                                     {"ftruncate"},
                                     {"fallocate"},
                                     {"truncate", kPath},
                                     {"open", kPath, true},
                                     {"openat", kPathAt, true},
                                     {"creat", kPath},
                                     {"rename", kPath},
                                     {"renameat", kPathAt},
                                     {"renameat2", kPathAt},
                                     {"link", kPath},
                                     {"linkat", kPathAt},
                                     {"unlink", kPath},
                                     {"unlinkat", kPathAt},
                                     {"mkdir", kPath},
                                     {"mkdirat", kPathAt},
                                     {"rmdir", kPath}});
}();

// A thread is at the entry of a function, and has not executed any of it.
struct FunctionEntry {
  NodeId node{};
  Nanos at = 0;               // as in a SiteEvent
  Slice function{};           // demangled, without parameters
  std::uint64_t hold_id = 0;  // for Guests::ReleaseHeldThread
};

struct GuestOptions {
  // Guests see /usr, /etc, /opt and the like, and these directories of the host
  // at their guest paths. They cannot change any of them. A directory of the
  // project also appears at its real path, which programs may have compiled in.
  std::vector<std::string> host_directories{};
  HostView host_view{};
  // The texts of files that all guests find in kFilesDirectory, read-only, by
  // name.
  StringMap<std::string> files{};
  // Traps every syscall, and keeps a record of it. The run stays the same.
  bool audit = false;
  // A thread that uses this much real CPU time without a syscall is killed,
  // and reported as unsupported.
  Nanos max_cpu_without_syscall = 30 * kSecond;
  bool parks_go_monitor = false;  // see kernel/go_monitor.h
  TcpBehavior tcp{};
  // Each call is an event of the world that belongs to no node, so these may
  // call any function of Guests.
  std::function<void(const OutputLine&)> on_line{};
  std::function<void(const CommandExit&)> on_exit{};
  // If set, kRecordFile exists, and this gets each JSON object that a process
  // writes to it. Processes cannot overwrite each other, even if they truncate
  // the file.
  std::function<void(const OutputLine&)> on_record{};
  // If the crash ends a command, this is called before `on_exit`.
  std::function<void(const ProcessCrash&)> on_crash{};
  // The thread that has made the call waits until this has returned.
  std::function<void(const DiskTriggerEvent&)> on_disk_trigger{};
  // Unlike the others, this is called during a turn of the node, and may call
  // no function of Guests. If it returns true, the thread waits for
  // ReleaseHeldThread while all others go on. It is not called during `setup`.
  // Slows a run by about 10 %.
  std::function<bool(const SiteEvent&)> on_site{};
  // These three may call no function of Guests either, and do not change the
  // run.
  std::function<void(const FileWrite&)> on_write{};
  std::function<void(const DiskError&)> on_disk_error{};
  std::function<void(const DyingProcess&)> on_dying{};

  // The next three apply to servers: the processes of GuestNode::command on
  // nodes with a disk.
  //
  // Gets the functions that are reached in their executables, except in
  // interpreters and small stripped tools. The run stays the same. It must
  // outlive the Guests.
  FunctionCoverage* coverage = nullptr;
  // Selects functions of their executables and libraries. It is asked when code
  // is loaded and again at each entry, until it returns false.
  std::function<bool(Slice function)> watches_function{};
  // Like `on_site`, for each entry into such a function.
  std::function<bool(const FunctionEntry&)> on_function{};

  // If set, the first crash of each program on each node is dumped there.
  std::string crash_directory{};
  // Polled during turns. Once it returns true, the guests run briefly so that
  // Guests::DescribeBusyThread can sample them. Then they stop permanently, and
  // `on_out_of_time` is called, also during a turn.
  std::function<bool()> out_of_time{};
  std::function<void()> on_out_of_time{};
};

// Something that a guest did and the supervisor cannot simulate. A run with
// one of these must not pass.
struct UnsupportedFeature {
  std::string program{};  // "redis-server"
  std::string what{};     // "semop", "futex operation 6"
  std::uint64_t count = 0;
  bool operator==(const UnsupportedFeature&) const = default;
};

// A request of a guest that failed because of the simulation or the sandbox.
// Programs often have a fallback, so a refusal alone does not fail a run.
struct RefusedRequest {
  std::string program{};  // "mongod"
  std::string what{};     // "io_uring_setup", "write to /var/lib/mongodb"
  int error = 0;          // the errno that the program got
  std::uint64_t count = 0;
};

// In an error message, this introduces the final line, which says what to do.
inline constexpr char kAdvicePrefix[] = "\n  = help: ";

// Ends the advice about a program or directory that the host lacks.
inline constexpr char kInstallHint[] =
    "If the scenario begins with `# Install:` comments, run those commands in "
    "its directory";

struct GuestStats {
  std::uint64_t syscalls = 0;
  // How often a thread was put to sleep in a loop that waits for another
  // thread without a syscall.
  std::uint64_t spin_loops = 0;
};

// Returns OK if this machine can run guests. Otherwise the message says why
// not, and what to do. Starts and ends one process.
absl::Status CheckHostCanRunGuests();

// No function yields. All must be called on the thread that called Create, and
// PowerOff and the destructor not on a fiber. While a Guests object exists,
// that thread stays on one CPU and has SIGCHLD blocked.
class Guests {
 public:
  // The nodes are down at first. REQUIRES: they are parties of `network`; it,
  // the runtimes and the disks outlive the result. kInvalidArgument for a bad
  // host directory or host name.
  static absl::StatusOr<std::unique_ptr<Guests>> Create(
      SimNetwork* network, std::vector<GuestNode> nodes, GuestOptions options);
  // Ends all guests. No process, mount or file is left.
  virtual ~Guests() = default;

  // ---- the life of a node ----
  // Powers the node on if it is off, and starts its setup or its command on the
  // files that its disk has now. Fails as CheckHostCanRunGuests does. REQUIRES:
  // !Up.
  virtual absl::Status Start(NodeId node) = 0;
  // Like Start, but runs no command, so that a person can look at the disk.
  virtual absl::Status StartIdle(NodeId node) = 0;
  // True from Start until Kill or PowerOff, even if the command has exited.
  virtual bool IsUp(NodeId node) const = 0;
  // Kills all processes. The machine stays on: peers get FIN or RST, and the
  // page cache survives. REQUIRES: Up.
  virtual void Kill(NodeId node) = 0;
  // Call it when the world will run no further. From then on, `on_line` gets
  // the unfinished lines of killed processes at once, instead of from an event.
  // Returns the lines whose events have not happened yet.
  virtual std::vector<OutputLine> EndRun() = 0;
  // The machine stops at once, and peers are not told. `crash` is called with
  // the node's disk, if it has one, and must call its PowerLoss, OsCrash or
  // Wipe. If nodes share the disk, it must do nothing for all but the last.
  virtual void PowerOff(NodeId node,
                        absl::FunctionRef<void(SimDisk&)> crash) = 0;
  CrashReport PowerLoss(NodeId node, const CrashOptions& options) {
    CrashReport report;
    PowerOff(node, [&](SimDisk& disk) { report = disk.PowerLoss(options); });
    return report;
  }
  // Discards what a container has written outside its volumes. REQUIRES: !Up.
  virtual void ResetRoot(NodeId node) = 0;
  // Gives a server a new address, and returns it. Returns nothing if a guest
  // has contacted the old one without looking up its name, and so would not
  // find the new one. REQUIRES: !Up.
  virtual std::optional<std::string> ChangeAddress(NodeId node) = 0;
  // Makes everything that the node's guests have written so far durable, as if
  // the node had been installed long ago. Takes no simulated time, and does
  // nothing if the node is down or has no disk.
  virtual void SyncDisk(NodeId node) = 0;
  // Like SIGSTOP and SIGCONT for all processes: clocks and TCP go on. REQUIRES:
  // Up.
  virtual void Pause(NodeId node) = 0;
  virtual void Resume(NodeId node) = 0;
  virtual bool IsPaused(NodeId node) const = 0;
  // Resumes the thread of a SiteEvent or FunctionEntry. Does nothing if it has
  // died.
  virtual void ReleaseHeldThread(NodeId node, std::uint64_t ticket) = 0;
  // Sends the node's stop signal: in a container to the entry point, as Docker
  // does, and elsewhere to all processes, as systemd does. REQUIRES: Up.
  virtual void Terminate(NodeId node) = 0;
  // Kills one process of the node's own command, which `key` selects among
  // those whose name `matches`; the first one only if there is no other.
  // Returns "postgres (process 7)", or "" if none matches. REQUIRES: Up.
  virtual std::string KillProcess(NodeId node,
                                  absl::FunctionRef<bool(Slice)> matches,
                                  std::uint64_t key) = 0;
  // What the DNS server of each node knows now.
  virtual std::vector<HostRecord> DnsRecords() const = 0;
  // True if a guest accepts TCP connections on this port of the node.
  virtual bool IsListening(NodeId node, std::uint16_t port) const = 0;
  // How often the node has stopped listening there. REQUIRES: it is up.
  virtual std::uint64_t CountClosings(NodeId node,
                                      std::uint16_t port) const = 0;
  // Resets the node's TCP connections with others, and returns their number.
  virtual std::size_t ResetConnections(NodeId node) = 0;

  // The node's network stack, for simulated clients that run on the node. Null
  // while the node has no power; each power-on makes a new stack.
  virtual NetworkStack* NetworkStackOf(NodeId node) = 0;

  // ---- commands ----
  // Starts one more command beside the node's own. REQUIRES: Up.
  virtual absl::StatusOr<CommandId> RunCommand(NodeId node, Slice command) = 0;
  // The node's own command since the last Start. Its id is known, and takes
  // input, while the setup still runs. REQUIRES: Up.
  virtual CommandId MainCommand(NodeId node) const = 0;
  // Kills the command and all processes that descend from it. `on_exit` is
  // called if its first process was alive. REQUIRES: Up.
  virtual void KillCommand(NodeId node, CommandId command) = 0;
  // Starts the node's own command again, with a new id. The files in memory
  // stay. REQUIRES: Up, and that command has ended.
  virtual absl::Status RestartMain(NodeId node) = 0;
  // Creates an empty directory in memory, and returns its path on the node.
  // REQUIRES: Up.
  virtual std::string NewDirectory(NodeId node) = 0;
  // Replaces the file `name` in kRecordDirectory. REQUIRES: Up.
  virtual void PutFile(NodeId node, Slice name, Slice text) = 0;
  // Returns the files below such a directory or kRecordDirectory, by relative
  // path; none if the node has been killed since. Links appear as empty files.
  virtual StringMap<std::string> ReadDirectory(
      NodeId node, const std::string& directory) const = 0;
  // Adds `line` and a newline to the command's standard input, without a limit.
  // Both do nothing if the command has ended.
  virtual void WriteLine(CommandId command, Slice line) = 0;
  virtual void CloseInput(CommandId command) = 0;

  // ---- what the run has done so far ----
  virtual std::vector<UnsupportedFeature> unsupported_features()
      const = 0;  // sorted
  // What was refused on the node since its last Start, the most recent first.
  virtual std::vector<RefusedRequest> refusals(NodeId node) const = 0;
  // Returns text to append to the message that a node has not started: the
  // head of a crash in its output, a fatal signal, the refusals, and advice
  // after kAdvicePrefix if there is any. Each line begins with a newline and is
  // indented. It covers the time since the last Start, and works after a Kill.
  // The caller's `advice` may be empty. It replaces guesses, but not advice
  // about a program that could not be executed.
  virtual std::string ExplainFailedStart(NodeId node, Slice advice) const = 0;
  // After GuestOptions::out_of_time: the node, thread, function and callers of
  // a thread that was computing; "" if none was. Computing takes no simulated
  // time, so this explains a run that makes no progress. The text depends on
  // the host.
  virtual std::string DescribeBusyThread() const = 0;
  virtual GuestStats stats() const = 0;
  virtual const Audit& audit() const = 0;

  // ---- debugging; call these between events. REQUIRES: Up ----
  // Dumps each process of the node into `directory`. Those that have used the
  // most simulated CPU time come first. The run stays the same.
  virtual absl::StatusOr<std::vector<ProcessDump>> DumpProcesses(
      NodeId node, const std::string& directory) const = 0;
  // The stacks of all threads of the node, as text.
  virtual std::string ThreadStacks(NodeId node) const = 0;
  // For each process with one thread, unless that waits for a connection, an
  // event or a child: "pause < rotate_log < main".
  virtual std::vector<std::string> BlockedProcesses(NodeId node) const = 0;
  // The host's id of a process that is in the node's namespaces, for setns.
  virtual int HostPid(NodeId node) const = 0;
  // The variables that the node's commands get, as "NAME=value".
  virtual std::vector<std::string> Environment(NodeId node) const = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_GUESTS_H_
