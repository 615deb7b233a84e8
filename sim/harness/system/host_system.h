// A system whose nodes are programs of this machine. Its runs depend on more
// than build, scenario and seed, so the commands check more.
//
// Such a System also derives from this class.
#ifndef WR_SIM_HARNESS_SYSTEM_HOST_SYSTEM_H_
#define WR_SIM_HARNESS_SYSTEM_HOST_SYSTEM_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/harness/system/system.h"

namespace wringer::sim {

// The event name of the trace lines (env::Component::kNode) that say when a
// connection begins or ends.
inline constexpr char kConnectionTraceEvent[] = "node.tcp";
// The contents of a packet (env::Component::kNetwork): "to n1: GET k1\x0d".
inline constexpr char kPayloadTraceEvent[] = "msg.data";
// A syscall that changes a file (env::Component::kDisk): "fsync wal/1.log". A
// completed rename gets a second line: "rename to wal/2.log".
inline constexpr char kFileSyscallTraceEvent[] = "disk.call";
// May end such a line.
inline constexpr char kTruncateSuffix[] = " with O_TRUNC";
// A syscall that the disk has failed (env::Component::kDisk): "fsync wal/1.log
// failed with EIO".
inline constexpr char kFileErrorTraceEvent[] = "disk.error";
// The title of the remark (System::Remarks) that names the thread which was
// computing when the run reached its limit of real time.
inline constexpr char kBusyThreadRemark[] = "busy thread";

struct SyscallComparison {
  std::uint64_t calls = 0;   // of the first run
  std::uint64_t digest = 0;  // of their arguments, results and data
  // Indented lines that show the first call that differs; empty if none does.
  std::string difference{};
};

// A process whose stacks and core file have been written.
struct DumpedProcess {
  std::string program{};     // "postgres"
  int pid = 0;               // as its node sees it
  std::string executable{};  // the path on its node
  std::string core_file{};
  std::string stacks_file{};
};

struct StoppedNode {
  NodeId id{};
  int host_pid = 0;  // of a process in the node's namespaces
  std::vector<std::string> environment{};
  // A process that has just died comes first; otherwise the busiest one.
  std::vector<DumpedProcess> processes{};
  bool down = false;  // only its disk can be inspected
};

struct StoppedRun {
  std::string time_description{};  // "at 1.2 s (event 4711)"
  std::string halt_description{};  // Halt::Text(), if that has stopped the run
  // The chosen nodes that are up; if there is none, the first that is down.
  std::vector<StoppedNode> nodes{};
};

// Options for debugging a run. None of them changes the run before it stops.
struct DebugOptions {
  std::string syscall_file{};  // gets all syscalls, one on each line
  std::string pcap_file{};     // gets all TCP and UDP packets
  NodeId node{};  // if set, only its syscalls, halts and processes count

  // If set, it is called once while the processes still exist, and the run ends
  // afterwards. That happens after `stop_event`, at RunOptions::until or at the
  // end of the run, whichever comes first.
  std::function<void(const StoppedRun&)> on_stop{};
  std::uint64_t stop_event = 0;  // 0: none
  bool stops_at_halt = false;    // also stop when a server crashes or exits
  // If positive, halts before this time of the load do not count.
  Nanos ignore_halts_before = 0;
  std::string dump_directory{};  // for the files of StoppedRun
};

// The functions of one package or namespace of a program.
struct PackageCoverage {
  std::string program{};  // the path of the executable
  std::string package{};  // empty for functions without one
  std::uint32_t function_count = 0;
  // Numbers below `function_count`.
  std::vector<std::uint32_t> reached_functions{};
};

class HostSystem {
 public:
  // Makes a run record all syscalls. Its digest stays the same.
  virtual void RecordSyscalls(RunOptions* options) const = 0;
  // REQUIRES: both runs have recorded their calls.
  virtual SyscallComparison CompareSyscalls(const RunResult& first,
                                            const RunResult& second) const = 0;

  virtual void EnableDebugging(DebugOptions debug,
                               RunOptions* options) const = 0;

  // Makes a run note in `memory` which functions its servers reach. Its digest
  // stays the same. Runs should share one `memory`, which starts empty, because
  // only the first entry into a function costs time.
  virtual void MeasureCoverage(SystemData* memory,
                               RunOptions* options) const = 0;
  // Returns the packages and functions that were noted since the last call.
  virtual std::vector<PackageCoverage> TakeNewCoverage(
      SystemData* memory) const = 0;

  // Makes a run write the log and the final disk of each node into `directory`,
  // which it creates or empties; also the stacks and core files of crashes.
  virtual void SaveNodesTo(const std::string& directory,
                           RunOptions* options) const = 0;

  // The user's directory for files that can be made again; may be empty.
  virtual std::string CacheDirectory() const = 0;

  // Records in the capsule the machine and the host files that the run has
  // used. Reads all those files.
  virtual void RecordHostInfo(const RunResult& result,
                              Scenario* capsule) const = 0;
  // Undoes RecordHostInfo, for a scenario that is to test later builds.
  virtual void RemoveHostInfo(Scenario* capsule) const {
    capsule->host.reset();
  }
  // One sentence for each recorded property that differs on this machine.
  virtual std::vector<std::string> HostChanges(
      const Scenario& capsule) const = 0;
  // The real files and directories of this machine that a run would let its
  // programs read, sorted. Runs nothing.
  virtual std::vector<std::string> ExposedPaths(
      const Scenario& scenario) const = 0;

 protected:
  ~HostSystem() = default;
};

// Null if the runs of the scenario do not depend on the machine.
inline const HostSystem* HostSystemOf(const Scenario& scenario) {
  return dynamic_cast<const HostSystem*>(&SystemOf(scenario));
}

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_HOST_SYSTEM_H_
