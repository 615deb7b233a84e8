// The trace of a run: one line per event that helps to understand the run.
//
//   if (trace->on(Component::kReplication)) {
//     trace->Log(Component::kReplication, "raft.commit", absl::StrCat(...));
//   }
//
// Tracing must not change the run: the engine behaves the same, and the digest
// is the same, whether the trace is on or off.
#ifndef WR_ENGINE_ENV_TRACE_H_
#define WR_ENGINE_ENV_TRACE_H_

#include <cstdint>

#include "engine/base/slice.h"

namespace wringer::env {

enum class Component : std::uint8_t {
  kClient,
  kNode,
  kReplication,
  kLog,  // WAL, log store, meta cell
  kStorage,
  kDisk,
  kNetwork,
  kMembership,
  kFault,
  kCount,
};
// Returns "client", "node", "replication", ..., as used in `--log
// n2,replication`.
Slice ComponentName(Component component);

class Trace {
 public:
  virtual ~Trace() = default;
  // Whether the trace of `component` is on. Do not build a text if it is off.
  bool enabled(Component component) const {
    return (enabled_mask_ & Bit(component)) != 0;
  }
  // `word` is the kind of event, as "subject.verb" ("msg.send", "raft.commit").
  virtual void Log(Component component, Slice word, Slice detail) = 0;

  static constexpr std::uint32_t Bit(Component component) {
    return 1u << unsigned(component);
  }

  // A Bit for each component that is traced.
 protected:
  std::uint32_t enabled_mask_ = 0;
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_TRACE_H_
