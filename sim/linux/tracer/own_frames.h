// Selects the frames of a stack that identify a crash on every machine.
#ifndef WR_SIM_LINUX_TRACER_OWN_FRAMES_H_
#define WR_SIM_LINUX_TRACER_OWN_FRAMES_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::sim {

// Keeps the innermost three frames of the program itself. It leaves out the
// runtime libraries of C and C++, unnamed places in other libraries of the
// host, which move with each update, and the callers of main.
class OwnFrames {
 public:
  // `is_deliberate`: an abort or a sanitizer's report. Its innermost frames
  // only report the error, so those of a statically linked runtime are left out
  // as well.
  explicit OwnFrames(bool is_deliberate) : skips_runtime_(is_deliberate) {}

  // Call it with each frame, the innermost first. `function` is demangled, and
  // empty if it has no name. `file` is the path of the executable or library,
  // and empty if it is not known. `name` stands for the frame in names().
  void Add(Slice function, Slice file, Slice name);

  const std::vector<std::string>& names() const { return names_; }

 private:
  bool skips_runtime_;
  std::vector<std::string> names_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_OWN_FRAMES_H_
