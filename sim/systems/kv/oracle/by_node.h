// A value for each node, in a vector that grows to the greatest node number.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_BY_NODE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_BY_NODE_H_

#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"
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
  absl::Span<T> values() { return absl::MakeSpan(values_); }
  absl::Span<const T> values() const { return values_; }

 private:
  // Oracles read these values in each event. With few nodes, the CPU can load a
  // value without first waiting for a pointer.
  absl::InlinedVector<T, 8> values_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_BY_NODE_H_
