#include "sim/systems/programs/spec/programs_spec.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/linux/net/packet.h"
#include "sim/scenario/names.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

std::string CurrentFolder() {
  std::error_code error;
  return std::filesystem::current_path(error);
}

std::uint32_t NumberOf(NodeId party) {
  return party.value() - (IsClient(party) ? kClientNodeBase : 0);
}

}  // namespace

bool CanPinClients(const Scenario& scenario) {
  const auto& client = Programs(scenario).client;
  return client && (client->protocol != "command" ||
                    client->run.find("{servers}") != std::string::npos);
}

bool KnowsLeader(const Scenario& scenario) {
  return absl::c_any_of(Programs(scenario).guests, [](const GuestSpec& guest) {
    return !guest.leader_says.empty();
  });
}

const GuestSpec& GuestOf(const Scenario& scenario, NodeId node) {
  return *absl::c_find_if(
      Programs(scenario).guests, [node](const GuestSpec& spec) {
        return absl::c_linear_search(spec.nodes, NodeName(node));
      });
}

std::vector<NodeId> ServersFor(const Scenario& scenario, NodeId party) {
  std::vector<NodeId> servers;
  if (const auto& client = Programs(scenario).client) {
    for (const std::string& name : client->nodes) {
      servers.push_back(ParseNodeName(name));
    }
  }
  if (servers.empty()) servers = ReplicasOf(scenario);
  if (IsClient(party)) {
    const std::size_t first = (NumberOf(party) - 1) % servers.size();
    std::ranges::rotate(servers, servers.begin() + std::ptrdiff_t(first));
  }
  return servers;
}

std::string WithOptions(const Scenario& scenario, Slice text) {
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const OptionSpec& option : Programs(scenario).options) {
    const std::string name = absl::StrCat("{", option.name, "}");
    replacements.emplace_back(name,
                              option.value.value_or(option.values.front()));
    replacements.emplace_back("$" + name, "$" + name);
  }
  return absl::StrReplaceAll(text, replacements);
}

std::string Filled(const Scenario& scenario, NodeId party, Slice text,
                   const std::vector<NodeId>& servers) {
  std::vector<std::string> names;
  for (const NodeId server :
       servers.empty() ? ServersFor(scenario, party) : servers) {
    names.push_back(NodeName(server));
  }
  const std::pair<std::string, std::string> values[] = {
      {"{node}", NodeName(party)},
      {"{number}", absl::StrCat(NumberOf(party))},
      {"{ip}", guest::AddressText(guest::AddressOf(party))},
      {"{servers}", absl::StrJoin(names, " ")},
      {"{variant}", Programs(scenario).variant},
      {"{here}", CurrentFolder()}};
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const auto& [name, value] : values) {
    replacements.emplace_back(name, value);
    replacements.emplace_back("$" + name, "$" + name);
  }
  return absl::StrReplaceAll(WithOptions(scenario, text), replacements);
}

}  // namespace wringer::sim
