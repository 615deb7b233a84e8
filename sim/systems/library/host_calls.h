// Stops a node that uses the host instead of the simulated world.
//
// The program defines the C library's functions of host_calls.def itself, so
// calls from the C++ standard library and other shared libraries arrive here,
// too. Outside a node they are forwarded. The cost per event is zero.
//
// Inside a node, such a call is a failed check (engine/base/check.h) that names
// the replacement. It cannot return an error, because the caller might retry
// forever, and it cannot throw, because most callers are noexcept. These uses
// are allowed: stdout, stderr and the time zone files, locks that are free, and
// whatever a shared library that provides malloc does. The wall clock, which
// loggers read, returns the node's simulated time.
#ifndef WR_SIM_SYSTEMS_LIBRARY_HOST_CALLS_H_
#define WR_SIM_SYSTEMS_LIBRARY_HOST_CALLS_H_

#include "engine/env/clock.h"

namespace wringer::sim {

// While it exists, guards the thread that created it.
class HostCallGuard {
 public:
  class Nodes {
   public:
    virtual ~Nodes() = default;
    // The clock of the node whose code runs now. Null if there is none, or if
    // that code may use the host. Must not allocate, lock or yield.
    virtual const env::Clock* GuardedNodeClock() = 0;
  };

  // `nodes` must outlive the guard.
  explicit HostCallGuard(Nodes* nodes);
  ~HostCallGuard();
  HostCallGuard(const HostCallGuard&) = delete;
  HostCallGuard& operator=(const HostCallGuard&) = delete;

  // Nodes::GuardedNodeClock for all guards of this thread.
  static const env::Clock* GuardedNodeClock();

 private:
  Nodes* const nodes_;
  HostCallGuard* next_;  // several runs may exist at once
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_LIBRARY_HOST_CALLS_H_
