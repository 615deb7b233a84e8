// The trace of a run: the log lines of all nodes that pass a filter. Each line
// starts with the time and the node name.
//
// One TraceHub per world decides which lines are kept; every node has its own
// NodeTrace. When tracing is off, `on()` costs one memory read and callers
// build no text. Tracing does not affect the run: it schedules no event, draws
// no random number and does not change the digest.
//
//   1.204500000 n2  replication  pb.promote  epoch 3, from n1
#ifndef WR_SIM_WORLD_CORE_TRACE_H_
#define WR_SIM_WORLD_CORE_TRACE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "engine/env/trace.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

struct TraceLine {
  Nanos at = 0;
  NodeId node{};  // kNoNode: the world itself
  env::Component component = env::Component::kNode;
  Slice event_name{};
  Slice detail{};
  // True if the line is from the boot or preload before the scenario's clock
  // starts. `at` then counts from the boot.
  bool in_preload = false;
};
// Formats the line for display, without a newline.
std::string TraceText(const TraceLine& line);

// Selects the lines to keep. An empty list selects all nodes, or all
// components.
struct TraceFilter {
  std::vector<NodeId> nodes{};
  std::vector<env::Component> components{};
};
// Finds the component that a `--log` word names ("replication"). False if there
// is none.
bool FindComponent(Slice name, env::Component* component);

class TraceHub;

class NodeTrace final : public env::Trace {
 public:
  void Log(env::Component component, Slice word, Slice detail) override;

 private:
  friend class TraceHub;
  NodeTrace(TraceHub* hub, NodeId node) : hub_(hub), node_(node) {}

  TraceHub* hub_;
  NodeId node_;
};

class TraceHub {
 public:
  // A Sink must not schedule events, draw random numbers or change the run.
  using Sink = std::function<void(const TraceLine& line)>;

  explicit TraceHub(const World* world) : world_(world) {}
  TraceHub(const TraceHub&) = delete;
  TraceHub& operator=(const TraceHub&) = delete;

  // Returns the trace of `node` (kNoNode: of the world), creating it on the
  // first call. It lives as long as the hub, even if the node restarts.
  NodeTrace* ForNode(NodeId node);

  // Lines that pass `filter` go to `sink` from now on.
  void Listen(TraceFilter filter, Sink sink);
  void StopListening();

 private:
  friend class NodeTrace;
  std::uint32_t MaskFor(NodeId node) const;

  const World* world_;
  TraceFilter filter_;
  Sink sink_;
  std::vector<std::unique_ptr<NodeTrace>> node_traces_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_TRACE_H_
