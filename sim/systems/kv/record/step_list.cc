#include "sim/systems/kv/record/step_list.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {

void StepList::Add(Nanos at, NodeId node, std::string action,
                   std::string detail) {
  // Only recent steps are joined, and only they are ever shown.
  constexpr std::size_t kKept = 32;
  for (auto step = steps_.rbegin(); step != steps_.rend(); ++step) {
    if (step->action != action || step->detail != detail) continue;
    if (absl::c_linear_search(step->nodes, node)) break;
    return step->nodes.push_back(node);
  }
  if (steps_.size() == kKept) steps_.erase(steps_.begin());
  steps_.push_back({at, {node}, std::move(action), std::move(detail)});
}

std::vector<NodeStep> StepList::Last(std::size_t most) const {
  std::vector<NodeStep> out;
  for (std::size_t i = steps_.size() - std::min(most, steps_.size());
       i < steps_.size(); ++i) {
    const auto& [at, nodes, action, detail] = steps_[i];
    std::string more = detail;
    for (std::size_t n = 1; n < nodes.size(); ++n) {
      absl::StrAppend(&more,
                      n > 1            ? ", "
                      : detail.empty() ? "Followed by "
                                       : " Followed by ",
                      NodeName(nodes[n]), n + 1 == nodes.size() ? "." : "");
    }
    out.push_back({at, nodes[0],
                   absl::StrCat(NodeName(nodes[0]), " ", action, "."), more});
  }
  return out;
}

}  // namespace wringer::sim
