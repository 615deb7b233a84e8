// Applies the restart policies of [[guests]], as a container runtime does: when
// a node's program exits, its remaining processes are killed, and it starts
// again after a delay that grows from 100 ms to 1 s. The node stays up.
//
// A program in a crash loop is not restarted, so its exit fails the run. It is
// in one if it has exited three times in a row since the last fault ended,
// each time within 10 s, and the recovery time has passed. As for Docker's
// backoff, the exit code does not matter. A wrapper script that restarts a
// server hides its exits, so there the closings of its port count.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_PROGRAM_RESTARTS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_PROGRAM_RESTARTS_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "sim/harness/black_box/black_box.h"
#include "sim/harness/black_box/deferred_calls.h"
#include "sim/linux/guests.h"

namespace wringer::sim {

class ProgramRestarts {
 public:
  // `status` gets the error if a process cannot be created. All arguments must
  // outlive this object.
  ProgramRestarts(const Testbed* testbed, BlackBox* run, guest::Guests* guests,
                  DeferredCalls* deferred, absl::Status* status,
                  std::function<void(NodeId)> on_restart)
      : testbed_(*testbed),
        black_box_(*run),
        guests_(*guests),
        deferred_(*deferred),
        status_(*status),
        on_restart_(std::move(on_restart)) {}

  // Call it when a node's own program has exited by itself. Returns true if it
  // will be restarted. `last_shutdown` is the world's latest time at which any
  // node was shutting down, which may be after the end of its fault, or was
  // stopped by the harness.
  bool OnExit(const guest::CommandExit& exit, const std::string& last_output,
              Nanos last_shutdown);
  // Call it when a node has stopped listening on its port while no fault was
  // active, although its own program still runs.
  void OnPortClosed(NodeId node, std::uint16_t port, Nanos last_shutdown);
  // If the node's program waits for its restart, or a wrapper keeps restarting
  // it, returns why:
  // "exited with code 1 after printing: ...". Otherwise returns "".
  std::string PendingFailure(NodeId node) const;

  // Runs the world until each program that has exited since the last fault has
  // stayed up for 10 s, or is in a crash loop. Returns false if there was none.
  bool AwaitStablePrograms() const;
  // For each node whose program has exited, how often and how.
  std::map<NodeId, std::string> Summaries() const;

 private:
  struct Program {
    guest::CommandId exited_command{};
    Nanos restarted_at = 0;
    Nanos delay = 0;
    std::string last_exit{};  // "exited with code 1 after printing: ..."
    std::uint64_t exits = 0;
    // The failures since the number of fault changes reached `fault_changes`.
    int failures_without_fault = 0;
    std::uint64_t fault_changes = 0;
    bool in_crash_loop = false;
  };

  bool IsWaiting(NodeId node, const Program& program) const;
  // Counts a failure. Returns true if the program is in a crash loop.
  bool CountFailure(Program* program, Nanos last_shutdown) const;

  const Testbed& testbed_;
  BlackBox& black_box_;
  guest::Guests& guests_;
  DeferredCalls& deferred_;
  absl::Status& status_;
  const std::function<void(NodeId)> on_restart_;
  std::map<NodeId, Program> programs_;
  std::map<NodeId, Program> wrapped_servers_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_PROGRAM_RESTARTS_H_
