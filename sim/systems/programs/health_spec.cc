#include "sim/systems/programs/health_spec.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/linux/guests.h"

namespace wringer::sim {
namespace {

// The defaults of HEALTHCHECK in the Dockerfile reference.
constexpr Nanos kDockerInterval = 30 * kSecond;
constexpr Nanos kDockerTimeout = 30 * kSecond;
constexpr Nanos kDockerStartInterval = 5 * kSecond;
constexpr std::uint32_t kDockerRetries = 3;

// Several attempts of a check without Docker's rules fit into the start limit.
constexpr Nanos kDefaultTimeout = 10 * kSecond;
constexpr Nanos kDefaultStartLimit = 60 * kSecond;

// An image's value gets the limits of the scenario's key.
Nanos EffectiveDuration(std::optional<Nanos> written, Nanos of_image,
                        Nanos fallback) {
  return written.value_or(
      of_image > 0 ? std::clamp(of_image, kMillisecond, kMaxStartTime)
                   : fallback);
}

Nanos TimeToBecomeUnhealthy(const HealthSpec& spec) {
  // The last attempt that does not count may end after the start period.
  return spec.start_period + spec.start_interval + spec.timeout +
         Nanos{spec.retries} * (*spec.interval + spec.timeout);
}

}  // namespace

absl::StatusOr<HealthSpec> HealthSpecOf(const Scenario& scenario, NodeId node,
                                        image::ImageHealthCheck of_image) {
  const GuestSpec& group = GuestOf(scenario, node);
  const ReadySpec& ready = group.ready;
  // Jobs and drivers often use a server's image without running its server.
  if (ready.healthcheck == false || RoleOf(group) == NodeRole::kJob ||
      RoleOf(group) == NodeRole::kDriver)
    of_image = {};
  const std::string inherited = CommandOfHealthTest(of_image.test);
  HealthSpec spec{
      .command = ready.command.empty()
                     ? inherited
                     : ExpandPlaceholders(scenario, node, ready.command),
      .from_image = ready.command.empty() && !inherited.empty(),
      .timeout = ready.timeout.value_or(kDefaultTimeout),
      .start_limit = ready.within.value_or(kDefaultStartLimit)};
  if (inherited.empty() && !SelectsDockerRules(ready)) return spec;
  if (spec.command.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "`ready` requires a health check for ", NodeName(node),
        ", but no HEALTHCHECK of an image applies to it", guest::kAdvicePrefix,
        "add `ready.command`, or remove the keys of the health check. "
        "Only a server gets its image's HEALTHCHECK, and Podman stores one "
        "only with `--format docker`"));
  }
  spec.timeout =
      EffectiveDuration(ready.timeout, of_image.timeout_ns, kDockerTimeout);
  spec.interval =
      EffectiveDuration(ready.interval, of_image.interval_ns, kDockerInterval);
  spec.start_period =
      EffectiveDuration(ready.start_period, of_image.start_period_ns, 0);
  spec.start_interval = EffectiveDuration(
      ready.start_interval, of_image.start_interval_ns, kDockerStartInterval);
  spec.retries = ready.retries.value_or(
      of_image.retries > 0 ? static_cast<std::uint32_t>(std::min<std::int64_t>(
                                 of_image.retries, kMaxHealthRetries))
                           : kDockerRetries);
  if (!ready.within) spec.start_limit += TimeToBecomeUnhealthy(spec);
  return spec;
}

}  // namespace wringer::sim
