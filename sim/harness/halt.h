// A node has stopped serving by its own decision, or one of its processes has
// crashed.
#ifndef WR_SIM_HARNESS_HALT_H_
#define WR_SIM_HARNESS_HALT_H_

#include <string>

#include "engine/base/types.h"

namespace wringer::sim {

struct Halt {
  NodeId node;
  Nanos at = 0;  // since the load began
  // One line. After a crash, a line "  at FUNCTION" follows for each of the top
  // stack frames.
  std::string why{};
  // Its data is intact, but has entries that the other replicas have lost.
  bool diverged = false;
  bool disk_was_full = false;  // at this time or earlier
  // A process died of a signal such as SIGSEGV, or of memory corruption. Unlike
  // an exit or an abort, that is never a deliberate reaction to a damaged disk.
  bool faulted = false;
  // With `faulted`: a sanitizer has found an error. The process may still run.
  bool is_sanitizer_report = false;
  // It is known that none of the node's disk calls has failed since its program
  // started. Errors of an earlier process do not explain this halt.
  bool disk_calls_succeeded = false;
  // It also occurs in a rerun without the disk faults that would waive it.
  bool remains_without_faults = false;

  std::string text() const { return NodeName(node) + ": " + why; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_HALT_H_
