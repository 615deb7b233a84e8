// A system whose nodes are programs of this machine. Its runs depend on more
// than build, scenario and seed, so the commands check more.
//
// Such a System also derives from this class.
#ifndef WR_SIM_HARNESS_SYSTEM_RUNS_ON_HOST_H_
#define WR_SIM_HARNESS_SYSTEM_RUNS_ON_HOST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/harness/system/system.h"

namespace wringer::sim {

// The word of the trace lines (env::Component::kNode) that say when a
// connection begins or ends.
inline constexpr char kConnectionWord[] = "node.tcp";
// The contents of a packet (env::Component::kNetwork): "to n1: GET k1\x0d".
inline constexpr char kPayloadWord[] = "msg.data";
// A syscall that changes a file (env::Component::kDisk): "fsync wal/1.log". A
// completed rename gets a second line: "rename to wal/2.log".
inline constexpr char kFileCallWord[] = "disk.call";

struct CallComparison {
  std::uint64_t calls = 0;   // of the first run
  std::uint64_t digest = 0;  // of their arguments, results and data
  // Indented lines that show the first call that differs; empty if none does.
  std::string difference{};
};

class RunsOnHost {
 public:
  // Makes a run record all system calls. Its digest stays the same.
  virtual void RecordCalls(RunOptions* options) const = 0;
  // REQUIRES: both runs have recorded their calls.
  virtual CallComparison CompareCalls(const RunResult& first,
                                      const RunResult& second) const = 0;

  // Makes a run write the log and the final disk of each node into `folder`,
  // which it creates or empties.
  virtual void KeepNodesIn(const std::string& folder,
                           RunOptions* options) const = 0;

  // Writes into the capsule what the run has used of this machine. Reads all
  // those files.
  virtual void NoteHost(const RunResult& result, Scenario* capsule) const = 0;
  // One sentence for each of these things that is different here and now.
  virtual std::vector<std::string> HostChanges(
      const Scenario& capsule) const = 0;

 protected:
  ~RunsOnHost() = default;
};

// Null if the runs of the scenario do not depend on the machine.
inline const RunsOnHost* HostSystemOf(const Scenario& scenario) {
  return dynamic_cast<const RunsOnHost*>(&SystemOf(scenario));
}

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_RUNS_ON_HOST_H_
