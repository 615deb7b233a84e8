#include "sim/campaign/report/sweep_functions.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sim/explain/report/program.h"

namespace wringer::sim {
namespace {

using Packages = std::map<std::string, PackageTally>;

struct Totals {
  std::uint64_t functions = 0;
  std::uint64_t reached = 0;
  std::uint64_t last_new_seed = 0;  // no higher seed reached anything new
};

Totals TotalsOf(const Packages& packages) {
  Totals totals;
  for (const auto& [name, package] : packages) {
    totals.functions += package.function_count;
    totals.reached += package.first_seeds.size();
    for (const auto& [function, seed] : package.first_seeds) {
      totals.last_new_seed = std::max(totals.last_new_seed, seed);
    }
  }
  return totals;
}

// Most packages of a Go program are libraries, and its own usually have its
// name in their path. Those with the most unreached functions come first.
std::vector<const Packages::value_type*> OwnPackages(const std::string& program,
                                                     const Packages& packages) {
  std::vector<const Packages::value_type*> own, named;
  for (const auto& one : packages) {
    if (one.first.empty()) continue;
    named.push_back(&one);
    if (absl::StrContains(one.first, program)) own.push_back(&one);
  }
  if (own.empty()) own = named;
  std::ranges::stable_sort(own, std::greater<>(), [](const auto* one) {
    return one->second.function_count - one->second.first_seeds.size();
  });
  return own;
}

}  // namespace

std::vector<std::string> FunctionLines(const Tally& tally, bool verbose) {
  std::vector<std::string> lines;
  for (const auto& [path, packages] : tally.programs) {
    const std::string program = path.substr(path.rfind('/') + 1);
    const Totals totals = TotalsOf(packages);
    lines.push_back(absl::StrCat(program, ": ", CountText(totals.reached),
                                 " of ", CountText(totals.functions),
                                 " functions reached; nothing new after seed ",
                                 SeedText(totals.last_new_seed)));
    if (!verbose) continue;
    for (const auto* own : OwnPackages(program, packages)) {
      const auto& [name, package] = *own;
      lines.push_back(absl::StrFormat("%6s of %-6s %s",
                                      CountText(package.first_seeds.size()),
                                      CountText(package.function_count), name));
    }
  }
  return lines;
}

void WriteFunctions(const Tally& tally, reports::JsonWriter* json) {
  json->Object();
  for (const auto& [path, packages] : tally.programs) {
    const Totals totals = TotalsOf(packages);
    json->Key(path).Object().Field("functions", totals.functions);
    json->Field("reached", totals.reached);
    json->Field("last_new_seed", SeedText(totals.last_new_seed));
    json->Key("packages").Object();
    for (const auto& [name, package] : packages) {
      json->Key(name).Object().Field("functions", package.function_count);
      json->Field("reached", std::uint64_t{package.first_seeds.size()}).End();
    }
    json->End().End();
  }
  json->End();
}

}  // namespace wringer::sim
