// Writes a scenario for a Compose application. It reads the output of
// `docker compose config --format json`, in which variables, merges and short
// forms are already resolved.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_COMPOSE_COMPOSE_H_
#define WR_SIM_SYSTEMS_PROGRAMS_COMPOSE_COMPOSE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::sim {

enum class HostPathKind : std::uint8_t {
  kOrdinary,
  kMissing,
  kSpecial,  // it shows the kernel, devices or sockets of the host
};

struct ComposeSource {
  Slice json{};
  // The file as the user wrote it. A value that is there does not come from the
  // environment.
  Slice original_text{};
  std::string directory{};  // in which the scenario will run
  // Including those of inactive profiles, which the JSON lacks.
  std::vector<std::string> all_services{};
  std::string start_date{};  // "2031-05-17"; empty: the default
  // The values of the environment variables with which Compose has run.
  std::vector<std::string> environment{};
  // Inspects the source of a bind mount.
  std::function<HostPathKind(const std::string&)> host_path_kind =
      [](const std::string&) { return HostPathKind::kOrdinary; };
};

struct ComposeScenario {
  std::string toml;
  // "api: cap_add: not supported". The scenario repeats them as comments.
  std::vector<std::string> unsupported;
  // "api: STRIPE_KEY": what comes from the environment, and may be a secret.
  std::vector<std::string> secrets;
  // The image of each archive that the scenario names, by path.
  StringMap<std::string> images;
  // The host paths in `mounts`, which must exist, and those in `volumes`.
  StringSet mount_sources;
  StringSet volume_sources;
};

// Fails if the JSON has no services, or if they depend on each other in a
// cycle.
absl::StatusOr<ComposeScenario> ConvertCompose(const ComposeSource& source);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_COMPOSE_COMPOSE_H_
