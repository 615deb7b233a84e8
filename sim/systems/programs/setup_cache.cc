#include "sim/systems/programs/setup_cache.h"

#include <memory>

#include "sim/harness/assertions.h"
#include "sim/linux/deployment/sanitizer_reports.h"
#include "sim/systems/programs/drivers/antithesis.h"
#include "sim/world/machine/machine.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kSetupSeed = 1;
// About 50 ms of CPU time. The limit must not depend on the host's speed.
constexpr std::uint64_t kMinSyscalls = 3000;
constexpr Nanos kTimeLimit = 60 * kSecond;
// So that no file or certificate seems to come from the future.
constexpr Nanos kClockOffset = -3600 * kSecond;
// A swarm with many options would otherwise keep a disk for each combination.
constexpr std::size_t kMaxEntries = 64;

std::optional<FinishedSetup> RunSetup(const SetupInputs& inputs) {
  WorldOptions world_options;
  world_options.seed = kSetupSeed;
  World world(world_options);
  NetworkOptions links;
  links.clients = 0;
  links.servers.clear();
  for (std::uint32_t i = 1; i <= inputs.host_names.size(); ++i) {
    links.servers.push_back(NodeId(i));
  }
  SimNetwork network(&world, links);
  const auto uses_network = [&] { return network.stats().messages > 0; };
  std::vector<std::unique_ptr<Machine>> machines;
  std::vector<guest::GuestNode> nodes;
  for (const NodeId id : links.servers) {
    Machine& machine = *machines.emplace_back(std::make_unique<Machine>(
        MachineContext{&world, &network}, id, DiskOptions{}));
    machine.runtime().SetWallOffset(inputs.wall_offset + kClockOffset);
    nodes.push_back({.runtime = &machine.runtime(),
                     .disk = &machine.disk(),
                     .host_name = inputs.host_names[id.value() - 1].front(),
                     .aliases = inputs.host_names[id.value() - 1],
                     .setup = inputs.command,
                     .container = inputs.container,
                     .environment = inputs.environment});
    nodes.back().aliases.erase(nodes.back().aliases.begin());
  }
  std::optional<int> exit_code;
  bool has_findings = false;
  guest::GuestOptions options{.host_directories = inputs.host_directories,
                              .host_view = inputs.view,
                              .files = inputs.files,
                              .audit = inputs.audit};
  options.on_exit = [&](const auto& exit) { exit_code = exit.code; };
  options.on_crash = [&](const auto&) { has_findings = true; };
  options.on_line = [&](const auto& line) {
    has_findings |=
        FindAssertion(line.text) || ParseSanitizerHeadline(line.text);
  };
  options.on_write = [&](const auto& write) {
    has_findings |= HasSanitizerReport(write.bytes);
  };
  options.on_record = [&](const auto& record) {
    has_findings |= MentionsSdkAssertion(record.text);
  };
  auto guests = guest::Guests::Create(&network, nodes, std::move(options));
  if (!guests.ok() || !(*guests)->Start(inputs.node).ok()) return std::nullopt;
  while (!exit_code && !uses_network() && world.now() < kTimeLimit &&
         world.RunOne()) {
  }
  if (exit_code != 0 || uses_network() || has_findings ||
      !(*guests)->unsupported_features().empty() ||
      (*guests)->stats().syscalls < kMinSyscalls) {
    return std::nullopt;
  }
  FinishedSetup setup{machines[inputs.node.value() - 1]->disk().VisibleImage(),
                      (*guests)->audit()};
  // The files that a volume starts with are not the work of the setup.
  if (machines[inputs.node.value() - 1]->disk().stats().writes == 0)
    return std::nullopt;
  return setup;
}

}  // namespace

const FinishedSetup* SetupCache::Get(const SetupInputs& inputs) {
  auto found = std::ranges::find(
      entries_, inputs, [](const auto& one) -> auto& { return one.first; });
  if (found == entries_.end()) {
    if (entries_.size() == kMaxEntries) entries_.erase(entries_.begin());
    found = entries_.emplace(entries_.end(), inputs, RunSetup(inputs));
  }
  return found->second ? &*found->second : nullptr;
}

}  // namespace wringer::sim
