#include "sim/scenario/check/load_changes.h"

#include "absl/strings/str_cat.h"

namespace wringer::sim {

void CheckLoadChanges(const Scenario& scenario,
                      DiagnosticsByPath* diagnostics) {
  const std::vector<LoadChange>& changes = scenario.workload.changes;
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const LoadChange& change = changes[i];
    const std::string path = absl::StrCat("workload.changes.", i);
    if (change.times && !change.every) {
      diagnostics->Error(path + ".times", "`times` needs `every`",
                         "add every = \"10s\"");
    }
    if (change.every && !change.duration) {
      diagnostics->Error(path + ".every", "`every` needs `for`",
                         "add for = \"2s\"");
    }
  }
}

}  // namespace wringer::sim
