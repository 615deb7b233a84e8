#include "sim/cli/reproduce/node_lines.h"

#include "absl/strings/str_cat.h"
#include "reports/render/style.h"

namespace wringer::cli {

std::vector<NodeId> NodesOf(const sim::Scenario& scenario) {
  std::vector<NodeId> nodes;
  for (std::uint32_t n = 1; n <= scenario.cluster.nodes; ++n) {
    nodes.push_back(NodeId(n));
  }
  if (scenario.cluster.config_service == sim::ConfigServiceKind::kRaft) {
    for (std::uint32_t n = 1; n <= scenario.cluster.config_nodes; ++n) {
      nodes.push_back(NodeId(kConfigNodeBase + n));
    }
  }
  return nodes;
}

std::string NodeLine(NodeId node, const sim::NodeAccess& nodes) {
  return absl::StrCat("  ", reports::PadRight(NodeName(node), 4), "  ",
                      nodes.describe(node), "\n");
}

}  // namespace wringer::cli
