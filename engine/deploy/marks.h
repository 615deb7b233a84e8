// What the managing machine remembers about a deployment between two commands,
// apart from the roster.
#ifndef WR_ENGINE_DEPLOY_MARKS_H_
#define WR_ENGINE_DEPLOY_MARKS_H_

#include <optional>
#include <string>

#include "engine/deploy/order.h"

namespace wringer::deploy {

// Returns false if another process has locked the deployment in `folder`. The
// lock ends with this process.
bool LockDeployment(const std::string& folder);

// Remembers that a node on another machine has served, if `state` says so.
void NoteServed(const Order& order, const NodeState& state);
// Refuses to create an empty cluster if a node has served.
std::optional<Refusal> CheckNeverServed(const Order& order);

// `rescue` and `restore` leave no usable cluster if they are interrupted. So
// they first note the command that continues them, such as "rescue FILE". An
// empty `command` removes the note.
absl::Status NoteUnfinished(const Order& order, const std::string& command);
// Returns the noted command, or "".
std::string Unfinished(const Order& order);
// Reports an error and returns true if a command is noted.
bool ComplainAboutUnfinished(const Order& order);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_MARKS_H_
