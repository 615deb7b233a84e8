#include "engine/server/deploy/roster.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/base/types.h"
#include "engine/posix/small_files.h"
#include "engine/server/deploy/node_state.h"

namespace wringer::deploy {
namespace {

std::string RosterPath(const std::string& folder) {
  return folder + "/nodes.toml";
}

std::string FormatNode(std::uint32_t node) {
  return node == 0 ? "" : absl::StrCat("n", node);
}

std::string FormatNodes(const std::vector<std::uint32_t>& nodes) {
  return absl::StrJoin(nodes, " ", [](std::string* out, std::uint32_t node) {
    absl::StrAppend(out, "n", node);
  });
}

// Reads "n1 n2". Ignores addresses after the names, as in "n1=127.0.0.1:7379".
bool ReadNames(Slice text, std::vector<std::uint32_t>* nodes) {
  for (const Slice word : absl::StrSplit(text, ' ', absl::SkipWhitespace())) {
    const Slice name = word.substr(0, word.find('='));
    std::uint32_t node = 0;
    if (name.size() < 2 || name[0] != 'n' ||
        !absl::SimpleAtoi(name.substr(1), &node) || !IsReplica(NodeId(node))) {
      return false;
    }
    nodes->push_back(node);
  }
  std::sort(nodes->begin(), nodes->end());
  return true;
}

bool Has(const Roster& roster, std::uint32_t node) {
  return std::find(roster.nodes.begin(), roster.nodes.end(), node) !=
         roster.nodes.end();
}

bool IsValid(const Roster& roster) {
  const auto known = [&roster](std::uint32_t node) {
    return node == 0 || Has(roster, node);
  };
  return !roster.nodes.empty() &&
         roster.next_node_number > roster.nodes.back() &&
         known(roster.joining) && known(roster.leaving);
}

}  // namespace

std::vector<std::uint32_t> Roster::Voters() const {
  std::vector<std::uint32_t> voters = nodes;
  std::erase(voters, leaving);
  return voters;
}

Roster FirstRoster(std::uint32_t nodes) {
  Roster roster;
  while (roster.next_node_number <= nodes)
    roster.nodes.push_back(roster.next_node_number++);
  return roster;
}

std::string RosterText(const Roster& roster) {
  return absl::StrCat(
      "# The nodes of this deployment. `wringer deploy` writes this file.\n"
      "nodes   = \"",
      FormatNodes(roster.nodes), "\"\njoining = \"", FormatNode(roster.joining),
      "\"\nleaving = \"", FormatNode(roster.leaving), "\"\nnext    = \"",
      FormatNode(roster.next_node_number), "\"\n");
}

absl::StatusOr<Roster> ReadRoster(Slice text) {
  Roster roster;
  roster.next_node_number = 0;
  int number = 0;
  for (const Slice line : absl::StrSplit(text, '\n')) {
    ++number;
    if (line.empty() || line[0] == '#') continue;
    const std::vector<Slice> parts = absl::StrSplit(line, '"');
    const Slice key =
        absl::StripAsciiWhitespace(parts[0].substr(0, parts[0].find('=')));
    std::vector<std::uint32_t> nodes;
    bool valid = parts.size() == 3 && ReadNames(parts[1], &nodes);
    std::uint32_t* const one = key == "joining"   ? &roster.joining
                               : key == "leaving" ? &roster.leaving
                               : key == "next"    ? &roster.next_node_number
                                                  : nullptr;
    if (one != nullptr) {
      valid = valid && nodes.size() <= 1;
      if (valid && !nodes.empty()) *one = nodes[0];
    } else if (key == "nodes") {
      roster.nodes = nodes;
    } else {
      valid = false;
    }
    if (!valid) {
      return absl::DataLossError(absl::StrCat("line ", number, " is invalid"));
    }
  }
  if (IsValid(roster)) return roster;
  return absl::DataLossError("the lines contradict each other");
}

absl::StatusOr<Roster> LoadRoster(const std::string& folder,
                                  std::uint32_t nodes) {
  const absl::StatusOr<std::string> text = posix::ReadFile(RosterPath(folder));
  if (text.ok()) {
    absl::StatusOr<Roster> roster = ReadRoster(*text);
    if (roster.ok()) return roster;
    return absl::DataLossError(
        absl::StrCat(RosterPath(folder), ": ", roster.status().message()));
  }
  constexpr std::uint32_t kHighestNumber = 999;
  std::optional<Roster> found;
  for (std::uint32_t node = 1; node <= kHighestNumber; ++node) {
    const auto options = ReadOptions(absl::StrCat(folder, "/n", node));
    Roster roster;
    if (!options || !ReadNames(options->members, &roster.nodes) ||
        roster.nodes.empty()) {
      continue;
    }
    roster.next_node_number = roster.nodes.back() + 1;
    // The directory of a removed node has an old list.
    if (found && *found != roster) {
      return absl::DataLossError(absl::StrCat(
          RosterPath(folder),
          " is missing, and the nodes list different members. "
          "It needs lines like nodes = \"n2 n3 n4\" and next = \"n5\""));
    }
    found = roster;
  }
  return found.value_or(FirstRoster(nodes));
}

absl::Status SaveRoster(const std::string& folder, const Roster& roster) {
  const std::string text = RosterText(roster);
  const absl::StatusOr<std::string> old = posix::ReadFile(RosterPath(folder));
  if (old.ok() && *old == text) return absl::OkStatus();
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(folder));
  return posix::ReplaceFile(RosterPath(folder), text);
}

std::string ResumeCommand(const Roster& roster, Slice file) {
  if (roster.leaving == 0) return absl::StrCat("add ", file);
  return absl::StrCat(roster.joining == 0 ? "remove " : "replace ", file, " ",
                      FormatNode(roster.leaving));
}

std::optional<Refusal> BeginRosterChange(const RosterChange& change,
                                         Roster* roster) {
  if (roster->changing()) {
    if (change.adds_node == (roster->joining != 0) &&
        change.node_to_remove == roster->leaving) {
      return {};
    }
    if (!change.adds_node && change.node_to_remove == roster->joining &&
        roster->leaving == 0) {
      // Cancel the addition: the joining node now leaves.
      roster->leaving = std::exchange(roster->joining, 0);
      return {};
    }
    return Refusal{
        absl::StrCat("`", ResumeCommand(*roster, "FILE"), "` is not complete"),
        "repeat that command first"};
  }
  if (change.node_to_remove != 0 && !Has(*roster, change.node_to_remove)) {
    return Refusal{absl::StrCat("unknown node n", change.node_to_remove),
                   absl::StrCat("the nodes are ", FormatNodes(roster->nodes))};
  }
  if (!change.adds_node && roster->nodes.size() == 1) {
    return Refusal{
        absl::StrCat(FormatNodes(roster->nodes), " is the only node"),
        "`replace` moves its data to a new node, `down` stops it"};
  }
  if (change.adds_node) {
    if (!IsReplica(NodeId(roster->next_node_number))) {
      return Refusal{"no node numbers are left",
                     "create a new deployment in another directory"};
    }
    roster->joining = roster->next_node_number++;
    roster->nodes.push_back(roster->joining);
  }
  roster->leaving = change.node_to_remove;
  return {};
}

}  // namespace wringer::deploy
