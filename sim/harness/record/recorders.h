// Creates the observers that record a rerun for its report. The default
// observers see only the simulated world. A white-box system overrides them
// with ones that inspect its nodes.
#ifndef WR_SIM_HARNESS_RECORD_RECORDERS_H_
#define WR_SIM_HARNESS_RECORD_RECORDERS_H_

#include <memory>
#include <vector>

#include "sim/harness/record/causal_path.h"
#include "sim/harness/record/copy_recorder.h"
#include "sim/harness/record/scene_recorder.h"
#include "sim/harness/record/story_recorder.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

class RecorderFactory {
 public:
  virtual ~RecorderFactory() = default;

  virtual std::unique_ptr<SceneRecorder> NewSceneRecorder(
      const Scenario&, const SceneRecorder::Options& options) const {
    return std::make_unique<SceneRecorder>(options);
  }
  virtual std::unique_ptr<CausalPath> NewCausalPath(
      const CausalPathQuery& question) const {
    return std::make_unique<CausalPath>(question);
  }
  virtual std::unique_ptr<StoryRecorder> NewStoryRecorder(
      const Scenario&, const StoryQuery&) const {
    return std::make_unique<StoryRecorder>();
  }
  // Tracks the copies of these log entries on these nodes.
  virtual std::unique_ptr<WriteCopyRecorder> NewWriteCopyRecorder(
      const std::vector<WriteCopyRecorder::Entry>&,
      const std::vector<NodeId>&) const {
    return std::make_unique<WriteCopyRecorder>();
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RECORD_RECORDERS_H_
