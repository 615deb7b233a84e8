// Collects the steps of a story. Replicas do the same things one after the
// other, so a step names the first node, and its detail names the others.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_STEP_LIST_H_
#define WR_SIM_SYSTEMS_KV_RECORD_STEP_LIST_H_

#include <string>
#include <vector>

#include "sim/harness/record/story_recorder.h"

namespace wringer::sim {

class StepList {
 public:
  // `action` follows the name of the node: "applies entry 17".
  void Add(Nanos at, NodeId node, std::string action, std::string detail = "");
  // The last `most` steps, in the order in which they were added.
  std::vector<NodeStep> Last(std::size_t most) const;

 private:
  struct Step {
    Nanos at = 0;
    std::vector<NodeId> nodes;
    std::string action;
    std::string detail;
  };
  std::vector<Step> steps_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_STEP_LIST_H_
