// The list of nodes of a deployment. It begins with the nodes of the scenario;
// then `add`, `replace` and `remove` change it. Stored in FOLDER/nodes.toml:
//
//   nodes   = "n1 n2 n3 n4"    all that have a directory and a process
//   joining = "n4"             is being added
//   leaving = "n3"             is being removed
//   next    = "n5"             the next new node
//
// A change is written to this file before it starts, and again when it is
// complete. So an interrupted command continues when it is repeated. Node
// numbers are never reused, because the other nodes may still rely on promises
// of a removed node.
#ifndef WR_ENGINE_SERVER_DEPLOY_ROSTER_H_
#define WR_ENGINE_SERVER_DEPLOY_ROSTER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::deploy {

struct Roster {
  std::vector<std::uint32_t> nodes;  // ascending
  std::uint32_t joining = 0;         // 0: none
  std::uint32_t leaving = 0;         // 0: none
  std::uint32_t next_node_number = 1;

  bool changing() const { return joining != 0 || leaving != 0; }
  // The nodes that vote when the change is complete.
  std::vector<std::uint32_t> Voters() const;
  bool operator==(const Roster&) const = default;
};

Roster FirstRoster(std::uint32_t nodes);
std::string RosterText(const Roster& roster);
// Returns kDataLoss, with the line number, if `text` is malformed.
absl::StatusOr<Roster> ReadRoster(Slice text);

// Loads the roster of the deployment in `folder`. If nodes.toml is missing,
// uses the members in the node.toml files in `folder`, and returns kDataLoss if
// they differ. If there is no such file, the roster is n1 to n`nodes`.
absl::StatusOr<Roster> LoadRoster(const std::string& folder,
                                  std::uint32_t nodes);
// The file is on disk when this returns.
absl::Status SaveRoster(const std::string& folder, const Roster& roster);

// What `add`, `replace` and `remove` ask for.
struct RosterChange {
  bool adds_node = false;
  std::uint32_t node_to_remove = 0;  // 0: none
};

// Why a command was refused, and what the user can do.
struct Refusal {
  std::string what;
  std::string remedy;
};

// The command that continues the unfinished change, such as "replace FILE n3".
std::string ResumeCommand(const Roster& roster, Slice file);

// Records the start of the change in `*roster`, unless it has started already.
// Removing the node that an unfinished `add` adds cancels that `add`. Returns a
// refusal if the change is not possible.
std::optional<Refusal> BeginRosterChange(const RosterChange& change,
                                         Roster* roster);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_ROSTER_H_
