#include "sim/systems/programs/bundles.h"

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/settings/codecs.h"
#include "sim/linux/deployment/guest_deployment.h"
#include "sim/linux/image/cache.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/programs/containers.h"
#include "sim/triage/capsule.h"
#include "sim/triage/rerun.h"

namespace wringer::sim {

absl::StatusOr<RunResult> RepeatCapsule(const Scenario& capsule, bool audit) {
  WR_ASSIGN_OR_RETURN(const DigestTrail trail, DigestTrailOf(*capsule.capsule));
  RunOptions options;
  options.seed = *capsule.seed;
  if (audit) HostSystemOf(capsule)->RecordSyscalls(&options);
  WR_ASSIGN_OR_RETURN(FinishedRun run, RunOnce(capsule, options));
  if (FirstDifference(trail, run.result, /*partial=*/false)) {
    return absl::AbortedError("the run does not match the capsule");
  }
  return std::move(run.result);
}

absl::StatusOr<image::BundleContents> PackFailure(const std::string& path,
                                                  Scenario* capsule,
                                                  const RunResult& result) {
  HostSystemOf(*capsule)->RecordHostInfo(result, capsule);
  ImageStore store;
  std::vector<image::Image> images;
  for (const GuestSpec& group : ProgramsSpecOf(*capsule).guests) {
    if (group.image.empty()) continue;
    WR_ASSIGN_OR_RETURN(const image::Image* const image,
                        store.Get(*capsule, group));
    images.push_back(*image);
  }
  Scenario packed = *capsule;
  packed.system_data.As<ProgramsSpec>().bundle = {ProjectDirectory(*capsule),
                                                  ""};
  return image::WriteBundle(
      path, DumpScenario(packed),
      result.system_results.As<GuestRunResult>().audit.host_usage(), images);
}

absl::StatusOr<Scenario> UnpackFailure(const std::string& path) {
  WR_ASSIGN_OR_RETURN(
      const std::string directory,
      image::UnpackBundle(path, image::DefaultCacheDirectory()));
  WR_ASSIGN_OR_RETURN(const std::string text,
                      ReadWholeFile(directory + "/capsule.toml"));
  ParseOptions options;
  options.settings = {"bundle.directory=" + settings::Quoted(directory)};
  ParseResult parsed = ParseScenario(text, "capsule.toml", options);
  if (!parsed.scenario || !parsed.scenario->capsule || !parsed.scenario->seed) {
    return absl::InvalidArgumentError(
        absl::StrCat("this version cannot read its capsule",
                     parsed.diagnostics.empty()
                         ? ""
                         : ": " + parsed.diagnostics.front().message));
  }
  return *std::move(parsed.scenario);
}

}  // namespace wringer::sim
