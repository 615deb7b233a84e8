// Frames that a node sends for itself, not for one of its replicas.
#ifndef WR_ENGINE_NODE_NODE_FRAMES_H_
#define WR_ENGINE_NODE_NODE_FRAMES_H_

#include <cstdint>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/wire/messages.h"

namespace wringer::node {

// `group` is the group that the frame is about.
void SendToNode(env::Env* env, std::uint64_t cluster, GroupId group, NodeId to,
                wire::FrameKind kind, Slice body);

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_NODE_FRAMES_H_
