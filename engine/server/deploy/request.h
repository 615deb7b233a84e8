// The manager of a deployment: creates, starts, changes and rescues the real
// nodes of one cluster. `wringer deploy` parses the command line into a Request
// and prints the results.
#ifndef WR_ENGINE_SERVER_DEPLOY_REQUEST_H_
#define WR_ENGINE_SERVER_DEPLOY_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/server/deploy/processes.h"

namespace wringer::deploy {

// How long commands wait for a leader, at least: see TimeoutWithElections.
inline constexpr int kElectionSeconds = 10;

enum class Outcome : std::uint8_t {
  kDone,
  kRefused,    // nothing was done
  kUnhealthy,  // done, but some nodes are unhealthy; or not finished
  kFailed,     // an error on this machine or on that of a node
};

struct Request {
  std::string name;  // the cluster's name, for printed results
  DeploymentSpec spec;
  std::uint32_t initial_node_count = 0;  // initial number of nodes
  daemon::NodeFile settings;             // common to all nodes
  Deployment deployment;
  // Indexes of the named nodes; default: all.
  std::vector<std::size_t> selected_nodes;
  Roster roster;
  std::optional<RosterChange> change;  // for add, replace and remove
  bool dry_run = false;                // dry run: only print the change
  bool is_importing = false;           // Up starts nodes that refuse clients
  // For restore: the backup directories, in order. For backup: the new
  // directory, followed by the earlier backup if only the changes since then
  // are wanted.
  std::vector<std::string> backups;
  std::string users{};  // the file `users` for the nodes that Up creates
  // For rotate: "secret", "certificates" or "authority".
  std::string rotation_target{};

  std::string program;  // "wringer", for the commands in messages
  std::string file;     // the deployment file and the user's --set flags
  std::function<void(Slice line)> print_progress;  // progress and results
  // Prints what the command waits for.
  std::function<void(Slice line)> print_warning;
  std::function<void(Slice what, Slice remedy)> print_error;  // prints an error

  std::string CommandFor(Slice verb) const;  // "wringer deploy up FILE"
  void PrintError(Slice what, Slice remedy = Slice()) const;
  // These report an error and return the outcome for the command.
  Outcome Refuse(Slice what, Slice remedy) const;
  Outcome Fail(const absl::Status& status) const;
};

// Replaces the passwords in `request->spec` and in the options of its nodes by
// their hashes, so that no password reaches a node. The hashes are the same in
// every call. REQUIRES: CheckSettings has accepted the nodes.
absl::Status HashPasswords(Request* request);

// The limit for a wait that may include elections: `seconds`, or more if the
// election timeout is long.
int TimeoutWithElections(const Request& request, int seconds);

// How many of `nodes` may fail while the others serve and have all data.
std::size_t ToleratedFailures(const Request& request, std::size_t nodes);
// How many nodes may lose their directories while the others have all data.
std::size_t ToleratedDataLosses(const Request& request);

// Returns the steps that `up` must take, and any reasons to refuse.
Plan PlanOf(const Request& request, const std::vector<NodeState>& states);

// A line that tells the user how to kill and restart a hanging node.
std::string KillInstructions(const Request& request, const DeployedNode& node,
                             int pid);

Outcome Up(const Request& request);
Outcome Restart(const Request& request);
Outcome Down(const Request& request);
Outcome Rescue(const Request& request);
Outcome Rotate(const Request& request);
// REQUIRES: request.backups is not empty.
Outcome BackUp(const Request& request);
Outcome Restore(const Request& request);
// The commands add, replace and remove. REQUIRES: request.change is set.
Outcome ChangeNodes(const Request& request);

// Reports an error and returns true if a node is being added or removed.
bool RejectWhileChanging(const Request& request);

// Reports the plan's refusals. Returns true if there are any.
bool RejectPlan(const Request& request, const Plan& plan);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_ORDER_H_
