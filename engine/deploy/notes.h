// What the managing machine remembers about a deployment between two commands,
// apart from the roster.
#ifndef WR_ENGINE_DEPLOY_NOTES_H_
#define WR_ENGINE_DEPLOY_NOTES_H_

#include <optional>
#include <string>
#include <vector>

#include "engine/deploy/order.h"

namespace wringer::deploy {

// Returns false if another process has locked the deployment in `folder`. The
// lock ends with this process.
bool LockDeployment(const std::string& folder);

// Remembers that a node on another machine has served, if `state` says so.
void NoteServed(const Order& order, const NodeState& state);
// Returns a refusal if a node has served. A new, empty cluster would then hide
// that the data is missing.
std::optional<Refusal> CheckNeverServed(const Order& order);

// `rescue` and `restore` leave no usable cluster if they are interrupted. So
// they first write a note that lists the backups to restore. The list is empty
// while `rescue` still collects the data.
absl::Status NoteUnfinished(const Order& order,
                            const std::vector<std::string>& backups);
void NoteFinished(const Order& order);
bool IsRescuing(const Order& order);
// Reports an error and returns true if there is such a note.
bool ComplainAboutUnfinished(const Order& order);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_NOTES_H_
