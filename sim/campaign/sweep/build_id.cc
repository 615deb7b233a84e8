#include "sim/campaign/sweep/build_id.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/hash.h"
#include "sim/explain/report/program.h"
#include "sim/triage/files.h"

namespace wringer::sim {

std::string BuildId() {
  static const std::string id = [] {
    // Includes a hash of the executable, because the source tree may have been
    // edited since the commit.
    const auto executable = ReadFile("/proc/self/exe");
    const std::uint64_t hash = executable.ok() ? Hash64(*executable) : 0;
    const BuildInfo& build = GetBuildInfo();
    return absl::StrCat(build.version, " ", build.commit, " ", build.compiler,
                        " #", absl::StrFormat("%08x", hash & 0xffffffff));
  }();
  return id;
}

}  // namespace wringer::sim
