#include "sim/cli/run/trace_options.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "reports/history/utf8.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::cli {
namespace {

std::vector<NodeId> TracedNodesOf(const sim::Scenario& scenario) {
  std::vector<NodeId> nodes = sim::ReplicasOf(scenario);
  for (const NodeId node : sim::ConfigNodesOf(scenario)) nodes.push_back(node);
  // One more client reads every key at the end.
  for (std::uint32_t i = 1; i <= scenario.workload.clients + 1; ++i) {
    nodes.push_back(NodeId(kClientNodeBase + i));
  }
  return nodes;
}

// Writes nodes as ranges: "n1 to n3, m1, c1 to c9".
std::string RangesOf(const std::vector<NodeId>& nodes) {
  std::string text;
  for (std::size_t first = 0, next; first < nodes.size(); first = next) {
    next = first + 1;
    while (next < nodes.size() &&
           nodes[next].value() == nodes[next - 1].value() + 1) {
      ++next;
    }
    absl::StrAppend(&text, first == 0 ? "" : ", ", NodeName(nodes[first]));
    if (next - first > 1) {
      absl::StrAppend(&text, " to ", NodeName(nodes[next - 1]));
    }
  }
  return text;
}

bool ParseFilter(const std::vector<std::string>& words,
                 const std::vector<NodeId>& nodes, sim::TraceFilter* filter) {
  for (const std::string& word : words) {
    if (word == "all") continue;
    env::Component component = env::Component::kNode;
    if (sim::FindComponent(word, &component)) {
      filter->components.push_back(component);
    } else if (const NodeId node = sim::ParseNodeName(word); node != kNoNode) {
      if (!absl::c_linear_search(nodes, node)) {
        PrintError(absl::StrCat("--log: unknown node \"", word, "\""),
                   absl::StrCat("this scenario has ", RangesOf(nodes)));
        return false;
      }
      filter->nodes.push_back(node);
    } else {
      std::vector<Slice> known = {"all"};
      for (int i = 0; i < int(env::Component::kCount); ++i) {
        known.push_back(env::ComponentName(env::Component(i)));
      }
      PrintError(
          absl::StrCat("--log: unknown node or component \"", word, "\""),
          DidYouMean(
              word, known,
              "nodes are n1, m1, c1...; components are " + CommaList(known)));
      return false;
    }
  }
  return true;
}

}  // namespace

bool AddTraceOptions(const CommonOptions& common, const RunOptionsCli& options,
                     const sim::Scenario& scenario, sim::RunOptions* run) {
  if (!ParseFilter(options.log_filter, TracedNodesOf(scenario),
                   &run->trace_filter)) {
    return false;
  }
  const bool window = options.log_from || options.log_to;
  if (options.log_filter.empty() && !window) return true;
  const Nanos from = options.log_from.value_or(0);
  const Nanos to = options.log_to.value_or(INT64_MAX);
  const auto print = common.json ? PrintStderr : PrintStdout;
  run->trace_sink = [window, from, to, print](const sim::TraceLine& line) {
    if ((window && line.in_preload) || line.at < from || line.at > to) return;
    print(reports::PrintableText(sim::TraceText(line)) + "\n");
  };
  return true;
}

}  // namespace wringer::cli
