#include "sim/systems/programs/spec/programs_spec.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "engine/settings/shell_quoted.h"
#include "sim/linux/net/packet.h"
#include "sim/scenario/names.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

std::string ExpandOptionsAndVariant(const Scenario& scenario, Slice text) {
  return absl::StrReplaceAll(ExpandOptions(scenario, text),
                             {{"{variant}", ProgramsSpecOf(scenario).variant}});
}

bool HasFixedProjectPath(const Scenario& scenario) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  std::vector<std::string> paths;
  if (spec.client) paths = spec.client->folders;
  for (const GuestSpec& group : spec.guests) {
    paths.insert(paths.end(), group.folders.begin(), group.folders.end());
    for (const std::string& mount : group.mounts) {
      paths.push_back(mount.substr(0, mount.rfind(':')));
    }
    for (const std::string& text : group.volumes) {
      const std::optional<VolumeSpec> volume = ParseVolume(text);
      if (volume && volume->is_host_path()) paths.push_back(volume->source);
    }
  }
  bool shows_project = false;
  for (const std::string& written : paths) {
    const std::string path = ExpandOptionsAndVariant(scenario, written);
    if (path.starts_with('/')) continue;
    if (absl::StrContains("/" + path + "/", "/../")) return false;
    shows_project = true;
  }
  return shows_project;
}

std::string GuestProjectPath(const Scenario& scenario) {
  return HasFixedProjectPath(scenario) ? guest::kProjectDirectory
                                       : ProjectDirectory(scenario);
}

std::uint32_t NumberOf(NodeId party) {
  return party.value() - (IsClient(party) ? kClientNodeBase : 0);
}

// 3 for "n3"; 0 if the name does not have that form.
std::uint32_t NumberInName(Slice name) {
  std::uint32_t number = 0;
  const bool numbered = absl::ConsumePrefix(&name, "n") &&
                        absl::SimpleAtoi(name, &number) &&
                        name == absl::StrCat(number);
  return numbered && IsReplica(NodeId(number)) ? number : 0;
}

// The texts of a group in which placeholders are replaced.
std::vector<std::string> ExpandableTextsOf(const GuestSpec& group) {
  std::vector<std::string> texts = group.environment;
  texts.insert(texts.end(), {group.setup, group.run, group.ready.command});
  for (const auto* words : {&group.entrypoint, &group.command}) {
    if (*words) absl::c_copy(**words, std::back_inserter(texts));
  }
  return texts;
}

// True if `text` has `address`, other than as a part of a longer one.
bool HasAddress(Slice text, Slice address) {
  const auto is_digit = [text](std::size_t at) {
    return at < text.size() &&
           absl::ascii_isdigit(static_cast<unsigned char>(text[at]));
  };
  for (std::size_t at = text.find(address); at != Slice::npos;
       at = text.find(address, at + 1)) {
    if (!is_digit(at - 1) && !is_digit(at + address.size())) return true;
  }
  return false;
}

}  // namespace

std::optional<VolumeSpec> ParseVolume(Slice text) {
  VolumeSpec volume;
  volume.read_only = absl::ConsumeSuffix(&text, ":ro");
  if (!volume.read_only) absl::ConsumeSuffix(&text, ":rw");
  if (const std::size_t colon = text.rfind(':'); colon != Slice::npos) {
    if (colon == 0) return std::nullopt;
    volume.source = std::string(text.substr(0, colon));
    text.remove_prefix(colon + 1);
  }
  volume.target = std::string(text);
  if (!volume.target.starts_with('/') ||
      (!volume.is_host_path() && absl::StrContains(volume.source, '/'))) {
    return std::nullopt;
  }
  return volume;
}

bool CanBeMountPoint(Slice path) {
  for (const Slice own :
       {"/proc", "/sys", "/dev", "/files", "/.wringer", "/.host"}) {
    if (guest::IsAtOrUnder(path, own)) return false;
  }
  return !path.empty() && path != "/";
}

bool UsesPlaceholder(Slice command, Slice placeholder) {
  return absl::StrContains(absl::StrReplaceAll(command, {{"${", ""}}),
                           placeholder);
}

NodeRole RoleOf(const GuestSpec& group) {
  return group.role.value_or(group.run.empty() && group.image.empty()
                                 ? NodeRole::kDriver
                                 : NodeRole::kServer);
}

std::vector<std::string> HostNames(const Scenario& scenario) {
  std::vector<std::string> names;
  std::vector<Slice> unnumbered;
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests) {
    for (const std::string& name : group.nodes) {
      const std::size_t number = NumberInName(name);
      if (number == 0) {
        unnumbered.push_back(name);
        continue;
      }
      names.resize(std::max(names.size(), number));
      names[number - 1] = name;
    }
  }
  for (const Slice name : unnumbered) {
    const auto gap = absl::c_find(names, "");
    (gap == names.end() ? names.emplace_back() : *gap) = std::string(name);
  }
  return names;
}

NodeId NodeNamed(const Scenario& scenario, Slice name) {
  const std::vector<std::string> names = HostNames(scenario);
  const auto found = absl::c_find(names, name);
  return found == names.end() || name.empty()
             ? kNoNode
             : NodeId(std::uint32_t(found - names.begin()) + 1);
}

std::vector<NodeId> NodesWithNameOrAlias(const Scenario& scenario, Slice name) {
  std::vector<NodeId> nodes;
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests) {
    for (const std::string& node : group.nodes) {
      if (node == name || absl::c_linear_search(group.aliases, name))
        nodes.push_back(NodeNamed(scenario, node));
    }
  }
  return nodes;
}

bool HasReadyCondition(const GuestSpec& group) {
  const ReadySpec& ready = group.ready;
  return ready.port != 0 || !ready.says.empty() || !ready.command.empty() ||
         ready.healthcheck == true;
}

bool SelectsDockerRules(const ReadySpec& ready) {
  return ready.healthcheck == true || ready.interval || ready.retries ||
         ready.start_period || ready.start_interval;
}

std::string CommandOfHealthTest(const std::vector<std::string>& test) {
  if (test.empty() || (test[0] != "CMD" && test[0] != "CMD-SHELL")) return "";
  std::vector<std::string> words(test.begin() + 1, test.end());
  if (test[0] == "CMD") {
    for (std::string& word : words) word = ShellQuoted(word);
  }
  return absl::StrJoin(words, " ");
}

std::optional<int> ParseSignal(Slice text) {
  constexpr Slice kNames[] = {
      "HUP",  "INT",    "QUIT", "ILL",   "TRAP", "ABRT", "BUS",  "FPE",
      "KILL", "USR1",   "SEGV", "USR2",  "PIPE", "ALRM", "TERM", "STKFLT",
      "CHLD", "CONT",   "STOP", "TSTP",  "TTIN", "TTOU", "URG",  "XCPU",
      "XFSZ", "VTALRM", "PROF", "WINCH", "IO",   "PWR",  "SYS"};
  constexpr int kFirstRealTime = 34;
  constexpr int kLast = 64;
  const std::string upper = absl::AsciiStrToUpper(text);
  Slice name = absl::StripPrefix(upper, "SIG");
  if (const Slice* found = std::ranges::find(kNames, name);
      found != std::end(kNames)) {
    return int(found - kNames) + 1;
  }
  const int base = absl::ConsumePrefix(&name, "RTMIN")   ? kFirstRealTime
                   : absl::ConsumePrefix(&name, "RTMAX") ? kLast
                                                         : 0;
  int offset = 0;
  if (!name.empty() && !absl::SimpleAtoi(name, &offset)) return std::nullopt;
  if (offset <= -base || offset > kLast - base) return std::nullopt;
  return base + offset;
}

std::optional<Nanos> ParseStartDate(Slice text) {
  absl::CivilDay day;
  if (!absl::ParseCivilTime(text, &day) || day.year() < 1971 ||
      day.year() > 2090) {
    return std::nullopt;
  }
  return (day - absl::CivilDay(1970, 1, 1)) * 86'400 * kSecond;
}

bool CanPinClients(const Scenario& scenario) {
  const auto& client = ProgramsSpecOf(scenario).client;
  return client &&
         (client->protocol != "command" || client->run.contains("{servers}"));
}

bool KnowsLeader(const Scenario& scenario) {
  return absl::c_any_of(
      ProgramsSpecOf(scenario).guests,
      [](const GuestSpec& guest) { return !guest.leader_says.empty(); });
}

const GuestSpec& GuestOf(const Scenario& scenario, NodeId node) {
  const std::string name = HostNames(scenario)[node.value() - 1];
  return *absl::c_find_if(ProgramsSpecOf(scenario).guests,
                          [&](const GuestSpec& spec) {
                            return absl::c_linear_search(spec.nodes, name);
                          });
}

std::vector<NodeId> ServersFor(const Scenario& scenario, NodeId party) {
  std::vector<NodeId> servers;
  if (const auto& client = ProgramsSpecOf(scenario).client) {
    for (const std::string& name : client->nodes) {
      servers.push_back(NodeNamed(scenario, name));
    }
  }
  if (servers.empty()) servers = ReplicasOf(scenario);
  if (IsClient(party)) {
    const std::size_t first = (NumberOf(party) - 1) % servers.size();
    std::ranges::rotate(servers, servers.begin() + std::ptrdiff_t(first));
  }
  return servers;
}

bool UsesAddressOf(const Scenario& scenario, NodeId node) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  const std::string address = guest::AddressText(guest::AddressOf(node));
  const auto mentions = [&](Slice text, bool on_node) {
    return HasAddress(on_node ? ExpandPlaceholders(scenario, node, text)
                              : ExpandOptionsAndVariant(scenario, text),
                      address);
  };
  bool used = false;
  for (const GuestSpec& group : spec.guests) {
    for (const std::string& text : ExpandableTextsOf(group))
      used |= mentions(text, &group == &GuestOf(scenario, node));
  }
  for (const CommandSpec& command : spec.commands) {
    const NodeId named = NodeNamed(scenario, command.node);
    used |= mentions(command.run, named == node || named == kNoNode);
  }
  for (const FileSpec& file : spec.files) used |= mentions(file.text, false);
  if (!spec.client) return used;
  return used ||
         (spec.client->protocol == "command"
              ? mentions(spec.client->run, false)
              : absl::c_linear_search(ServersFor(scenario, node), node));
}

std::string ExpandOptions(const Scenario& scenario, Slice text) {
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const OptionSpec& option : ProgramsSpecOf(scenario).options) {
    const std::string name = absl::StrCat("{", option.name, "}");
    if (option.values.empty()) continue;  // the checks report it
    replacements.emplace_back(name,
                              option.value.value_or(option.values.front()));
    replacements.emplace_back("$" + name, "$" + name);
  }
  return absl::StrReplaceAll(text, replacements);
}

std::string ProjectDirectory(const Scenario& scenario) {
  if (const auto& bundle = ProgramsSpecOf(scenario).bundle) return bundle->here;
  std::error_code error;
  return std::filesystem::current_path(error);
}

guest::HostView HostViewOf(const Scenario& scenario) {
  const auto& bundle = ProgramsSpecOf(scenario).bundle;
  return {.project_directory =
              HasFixedProjectPath(scenario) ? ProjectDirectory(scenario) : "",
          .root = bundle ? bundle->directory + "/root" : ""};
}

std::string GuestPathOf(const Scenario& scenario, Slice path) {
  std::string full = (std::filesystem::path(GuestProjectPath(scenario)) /
                      ExpandPlaceholders(scenario, NodeId(1), path))
                         .lexically_normal();
  if (full.size() > 1 && full.ends_with('/')) full.pop_back();
  return full;
}

std::string ExpandPlaceholders(const Scenario& scenario, NodeId party,
                               Slice text, const std::vector<NodeId>& servers) {
  std::vector<std::string> names;
  for (const NodeId server :
       servers.empty() ? ServersFor(scenario, party) : servers) {
    names.push_back(NodeName(server));
  }
  const std::string values[] = {NodeName(party),
                                absl::StrCat(NumberOf(party)),
                                guest::AddressText(guest::AddressOf(party)),
                                absl::StrJoin(names, " "),
                                ProgramsSpecOf(scenario).variant,
                                GuestProjectPath(scenario)};
  static_assert(std::size(values) == std::size(kPlaceholders));
  std::vector<std::pair<std::string, std::string>> replacements;
  for (std::size_t i = 0; i < std::size(values); ++i) {
    const std::string name = kPlaceholders[i];
    replacements.emplace_back(name, values[i]);
    replacements.emplace_back("$" + name, "$" + name);
  }
  return absl::StrReplaceAll(ExpandOptions(scenario, text), replacements);
}

}  // namespace wringer::sim
