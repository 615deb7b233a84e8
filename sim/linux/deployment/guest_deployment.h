// The base of every deployment whose servers are unmodified programs. It
// starts, kills and pauses them, and turns their output, exits and crashes into
// facts of the run. A subclass says what to run, and how clients reach it.
#ifndef WR_SIM_LINUX_DEPLOYMENT_GUEST_DEPLOYMENT_H_
#define WR_SIM_LINUX_DEPLOYMENT_GUEST_DEPLOYMENT_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/harness/black_box/black_box.h"
#include "sim/harness/black_box/deferred_calls.h"
#include "sim/harness/system/host_system.h"
#include "sim/linux/deployment/guest_debugger.h"
#include "sim/linux/deployment/node_output.h"
#include "sim/linux/deployment/sanitizer_reports.h"
#include "sim/linux/guests.h"

namespace wringer::sim {

// Stored in RunOptions::system_options. None of these changes the run.
struct GuestRunOptions {
  bool audit = false;  // record every syscall
  // A directory for logs and final disks; empty: none.
  std::string output_directory;
  DebugOptions debug;
  guest::FunctionCoverage* coverage = nullptr;
};

// Stored in RunResult::system_results.
struct GuestRunResult {
  guest::Audit audit;
  std::vector<std::pair<std::string, std::string>> remarks;
  SystemData subclass_results;  // of the subclass
};

class GuestDeployment : public BlackBox {
 public:
  bool Up(NodeId node) const override;
  bool Paused(NodeId node) const override;
  void Terminate(NodeId node) override;
  std::string KillProcess(NodeId node, Slice pattern,
                          std::uint64_t key) override;
  bool AwaitsRestart() const override;
  std::uint64_t ResetConnections(NodeId node) override {
    return guests_->ResetConnections(node);
  }
  // Fails if a program made a syscall that the supervisor cannot simulate, or
  // if Abort was called.
  absl::Status Report() override;

 protected:
  explicit GuestDeployment(Testbed* testbed);

  // Call it once, after CreateMachines. Sets the callbacks in `options`. Fails
  // if this machine cannot run guests.
  absl::Status CreateGuests(std::vector<guest::GuestNode> nodes,
                            guest::GuestOptions options);

  // Returns true if the line is a part of a protocol rather than of the log.
  virtual bool ConsumeProtocolLine(const guest::OutputLine& line) = 0;
  virtual void OnLogLine(const guest::OutputLine& line) = 0;
  // Called for the end of any command. A server halts when its main command
  // ends.
  virtual void OnExit(const guest::CommandExit& exit);
  // True if a running server's own command has ended, and no fault asked it to.
  bool IsUnexpectedExit(const guest::CommandExit& exit) const;
  // Records such an exit as a halt, and returns that. The node stays up.
  Halt RecordExit(const guest::CommandExit& exit);
  bool IsShuttingDown(NodeId node) const {
    return shutting_down_nodes_.contains(node);
  }
  bool IsAnyNodeShuttingDown() const { return !shutting_down_nodes_.empty(); }
  // Call it when a node's program starts again without a restart of the node.
  void ResetProcessState(NodeId node);

  // True if the node's program has done its work, and must not run again after
  // a power loss.
  virtual bool HasFinished(NodeId) const { return false; }
  // The other servers that use the disk of `node`.
  std::vector<NodeId> ServersSharingDisk(NodeId node) const;

  void StartServer(Machine* host) override;
  NodeCrashReport StopServer(Machine* host, CrashType death,
                             const PowerLossChoice& choice) override;
  void SetPaused(Machine* host, bool paused) override;

  // Ends the run without a verdict, unless `status` is OK.
  void Abort(const absl::Status& status) { status_.Update(status); }
  absl::Status* status() { return &status_; }
  const absl::Status& status() const { return status_; }
  guest::Guests& guests() const { return *guests_; }
  NodeOutput& output(NodeId node) { return output_[node]; }
  // The latest time that a server's own command ended by itself, if any.
  const std::optional<Halt>& last_exit() const { return last_exit_; }
  void ClearLastExit() { last_exit_.reset(); }
  GuestRunResult& guest_result() {
    return testbed().result.system_results.As<GuestRunResult>();
  }

 private:
  void WatchForTriggers(guest::GuestOptions* options);
  void OnLine(const guest::OutputLine& line);
  bool OnFunctionEntry(const guest::FunctionEntry& entry);
  void OnCrash(const guest::ProcessCrash& crash);
  void OnSanitizerReport(NodeId node,
                         const std::optional<SanitizerReport>& report);
  void OnWrite(const guest::FileWrite& write);
  void OnDiskError(const guest::DiskError& error);
  void LogLastLines(const std::vector<guest::OutputLine>& lines);
  void AddRemarks();
  Halt HaltOf(NodeId node, ProcessExit exit);
  void AddHalt(Halt halt);
  void SaveNodeFiles();
  void StopDiskPeers(NodeId node, CrashType death);

  const GuestRunOptions& run_options_;
  std::map<NodeId, NodeOutput> output_;
  std::map<NodeId, SanitizerReader> output_sanitizer_readers_;  // of the output
  // For the processes that are writing a report to a file, by node and id.
  std::map<std::pair<NodeId, int>, SanitizerReader> report_file_readers_;
  DeferredCalls deferred_calls_{&world()};
  std::unique_ptr<guest::Guests> guests_;
  std::optional<GuestDebugger> debugger_;
  // The patterns of function triggers that match no function of a program yet.
  StringSet unmatched_function_patterns_;
  std::set<NodeId> shutting_down_nodes_;    // their programs may exit
  std::set<NodeId> nodes_with_disk_error_;  // since their programs started
  std::set<std::tuple<std::string, bool, bool>> known_halts_;  // see AddHalt
  // Nodes that are down only because another one on their disk is.
  std::set<NodeId> stopped_disk_peers_;
  bool is_stopping_disk_peers_ = false;
  // SimDisk::mount_number at each start.
  std::map<NodeId, std::uint64_t> mount_id_at_start_;
  std::optional<Halt> last_exit_;
  bool has_unexpected_crash_ = false;  // and the scenario does not allow it
  absl::Status status_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_GUEST_DEPLOYMENT_H_
