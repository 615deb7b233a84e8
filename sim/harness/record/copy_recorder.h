// Records data that the HTML report needs and that a RunResult does not
// contain: when each disk held the writes that the stories are about, and the
// background work of the nodes. It watches a second execution of the run,
// because the stories are known only after the first.
#ifndef WR_SIM_HARNESS_RECORD_COPY_RECORDER_H_
#define WR_SIM_HARNESS_RECORD_COPY_RECORDER_H_

#include <vector>

#include "engine/base/group.h"
#include "reports/report/run_report.h"
#include "sim/harness/run_observer.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

// This class sees nothing inside the nodes; a system may derive one that does.
class WriteCopyRecorder : public RunObserver {
 public:
  static constexpr std::size_t kMaxBackgroundTasks = 4'000;

  // The log entry of the write that the story with the index `story_index`
  // explains.
  struct Entry {
    std::size_t story_index = 0;
    GroupId group;
    LogPosition position;
  };

  // RunOptions::trace_sink must call this for every storage trace line.
  virtual void OnTrace(const TraceLine&) {}

  // Returns one copy for each node of the entry's group, in the order of
  // `nodes`. Returns an empty list if the copies are unknown. Call this after
  // the end of the run.
  virtual std::vector<reports::ReportWriteCopy> CopiesOf(
      std::size_t /*story*/) const {
    return {};
  }
  // Call this once, after the end of the run.
  virtual std::vector<reports::ReportBackgroundJob> TakeBackgroundTasks() {
    return {};
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RECORD_COPY_RECORDER_H_
