// Encodes a list of nodes: its length, then the ids.
#ifndef WR_ENGINE_BASE_NODE_LIST_H_
#define WR_ENGINE_BASE_NODE_LIST_H_

#include <vector>

#include "engine/base/coding.h"
#include "engine/base/types.h"

namespace wringer {

inline void EncodeNodes(const std::vector<NodeId>& nodes, Writer& w) {
  w.Varint(nodes.size());
  for (const NodeId node : nodes) w.Id(node);
}

inline std::vector<NodeId> DecodeNodes(Reader& r) {
  std::vector<NodeId> nodes(r.Count(1));
  for (NodeId& node : nodes) node = r.As<NodeId>();
  return nodes;
}

}  // namespace wringer

#endif  // WR_ENGINE_BASE_NODE_LIST_H_
