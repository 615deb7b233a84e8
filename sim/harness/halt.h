// A node has stopped serving by its own decision, or one of its processes has
// crashed.
#ifndef WR_SIM_HARNESS_HALT_H_
#define WR_SIM_HARNESS_HALT_H_

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

// How a process has ended.
struct ProcessExit {
  struct Code {
    int value = 0;
    bool operator==(const Code&) const = default;
  };
  struct Signal {
    std::string name;  // "SIGSEGV"
    bool operator==(const Signal&) const = default;
  };
  std::string program;  // as the subject of a sentence: "postgres", "`setup`"
  std::variant<Code, Signal> status;

  // "the program exited with code 1", "postgres died of SIGSEGV".
  std::string Text() const;
  bool operator==(const ProcessExit&) const = default;
};

// All texts are printable.
struct Halt {
  NodeId node;
  Nanos at = 0;  // since the load began
  // Unset if no process has ended: a replica refuses to go on, or a sanitizer
  // has reported an error.
  std::optional<ProcessExit> exit{};
  // One line of the system's output: the reason why it stops, or else the last
  // line that the process printed. May be empty.
  std::string message{};
  // True in the second case. That line may be about anything.
  bool message_is_last_output = false;
  // The templates of its last lines, oldest first, if the node had never
  // printed them before and no stack trace follows them. At most three.
  std::vector<std::string> last_words{};
  std::vector<std::string> stack{};  // the top frames, the innermost first
  // Those of the program itself, which identify the crash: at most three.
  std::vector<std::string> own_frames{};
  // The templates (see LogTemplate) of what the node has printed since its last
  // start.
  std::vector<std::string> log_templates{};
  // Its data is intact, but has entries that the other replicas have lost.
  bool data_diverged = false;
  bool disk_was_full = false;  // at this time or earlier
  // A process died of a signal such as SIGSEGV, or of memory corruption. Unlike
  // an exit or an abort, that is never a deliberate reaction to a damaged disk.
  bool crashed = false;
  // With `crashed`: a sanitizer has found an error. The process may still run.
  bool is_sanitizer_report = false;
  // It is known that none of the node's disk calls has failed since its program
  // started. Errors of an earlier process do not explain this halt.
  bool disk_calls_succeeded = false;
  // It also occurs in a rerun without the disk faults that would waive it.
  bool remains_without_faults = false;

  // One line: "the program exited with code 1 after printing: disk full".
  std::string Reason() const;
  // The node and the reason, and a line "  at FUNCTION" for each frame.
  std::string Text() const;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_HALT_H_
