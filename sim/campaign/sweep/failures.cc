#include "sim/campaign/sweep/failures.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

// A label for each file of the plan, which a shell takes as one word. It does
// not depend on the runs, so it stays the same when the sweep is resumed.
std::map<std::string, std::string> FileLabelsOf(const SeedPlan& plan) {
  std::map<std::string, std::string> labels;
  std::set<std::string> taken;
  for (const PlannedScenario& planned : plan.scenarios()) {
    if (labels.contains(planned.file())) continue;
    std::string stem =
        planned.is_kept()
            ? "kept"
            : std::filesystem::path(planned.file()).stem().string();
    std::ranges::replace_if(
        stem, [](unsigned char c) { return !absl::ascii_isalnum(c); }, '-');
    std::string label = stem;
    for (int number = 2; !taken.insert(label).second; ++number)
      label = absl::StrCat(stem, "-", number);
    labels[planned.file()] = label;
  }
  return labels;
}

}  // namespace

std::map<std::string, FailureBucket> FailuresOf(const SeedPlan& plan,
                                                const Tally& tally) {
  const std::map<std::string, std::string> labels = FileLabelsOf(plan);
  std::map<std::string, FailureBucket> failures;
  for (const auto& [name, bucket] : tally.buckets) {
    std::map<std::string, FailureBucket> by_file;
    for (const auto& [path, runs] : bucket.scenarios)
      by_file[plan.Find(path)->file()].Add(bucket.signature, path, runs);
    for (auto& [file, part] : by_file) {
      failures.emplace(
          by_file.size() == 1 ? name : absl::StrCat(name, "-", labels.at(file)),
          std::move(part));
    }
  }
  return failures;
}

}  // namespace wringer::sim
