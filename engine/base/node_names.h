// Host names, such as "db", in place of "n1".
//
// Reports, traces and scenario files all name nodes through NodeName, so the
// names belong to the process: they are those of the scenario that it last
// read, wrote, ran or judged (sim/scenario/named_nodes.h). They are only
// text, and no decision of a run depends on them.
#ifndef WR_ENGINE_BASE_NODE_NAMES_H_
#define WR_ENGINE_BASE_NODE_NAMES_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer {

// Makes NodeName return `names[i]` for node i + 1. An empty list restores the
// numbered names. Not thread-safe, unless the names stay the same.
void SetNodeNames(std::vector<std::string> names);

// Returns the node that SetNodeNames has given this name, or kNoNode.
NodeId FindNamedNode(Slice name);

}  // namespace wringer

#endif  // WR_ENGINE_BASE_NODE_NAMES_H_
