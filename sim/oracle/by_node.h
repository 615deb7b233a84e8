// A value for each node, in a vector that grows to the greatest node number.
#ifndef WR_SIM_ORACLE_BY_NODE_H_
#define WR_SIM_ORACLE_BY_NODE_H_

#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

template <typename T>
class ByNode {
 public:
  // Creates the value if it is missing. That may move the other values.
  T& operator[](NodeId node) {
    if (node.value() >= values_.size()) [[unlikely]] {
      values_.resize(node.value() + 1);
    }
    return values_[node.value()];
  }
  // Null if the vector has not grown to this node yet.
  T* Find(NodeId node) {
    return node.value() < values_.size() ? &values_[node.value()] : nullptr;
  }
  const T* Find(NodeId node) const {
    return node.value() < values_.size() ? &values_[node.value()] : nullptr;
  }
  // The index is the node number.
  std::vector<T>& values() { return values_; }
  const std::vector<T>& values() const { return values_; }

 private:
  std::vector<T> values_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_BY_NODE_H_
