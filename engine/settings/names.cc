#include "engine/settings/names.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "engine/base/node_names.h"

namespace wringer::settings {
namespace {

// Reports write "Primary-backup", "power loss" and "B-tree" for the names
// primary_backup, power-loss and btree.
std::string WithoutCaseAndSeparators(Slice name) {
  std::string letters = absl::AsciiStrToLower(name);
  std::erase_if(letters, [](char c) { return absl::StrContains("-_ ", c); });
  return letters;
}

// Choices for which reports use another word than files do.
constexpr std::pair<Slice, Slice> kPrintedNames[] = {
    {"primary", "leader"},
    {"primaries", "leaders"},
    {"old primary", "old-leader"},
    {"backup", "follower"},
    {"backups", "followers"},
    {"strict serializable", "serializable"},
    {"snapshot isolation", "snapshot"},
    {"quorum replication", "quorum"},
    {"a single node", "single"}};

}  // namespace

std::optional<std::size_t> EnumNames::Find(Slice name) const {
  auto found = std::ranges::find(choices, name, &EnumName::name);
  if (found != choices.end()) return std::size_t(found - choices.begin());
  const std::string plain = WithoutCaseAndSeparators(name);
  found = std::ranges::find(choices, plain, [](const EnumName& choice) {
    return WithoutCaseAndSeparators(choice.name);
  });
  for (const auto& [printed, written] : kPrintedNames) {
    if (found == choices.end() && WithoutCaseAndSeparators(printed) == plain)
      found = std::ranges::find(choices, written, &EnumName::name);
  }
  if (found == choices.end()) return std::nullopt;
  return std::size_t(found - choices.begin());
}

std::vector<Slice> EnumNames::ImplementedNames() const {
  std::vector<Slice> out;
  for (const EnumName& choice : choices) {
    if (choice.implemented) out.push_back(choice.name);
  }
  absl::c_sort(out);
  return out;
}

std::vector<Slice> EnumNames::All() const {
  std::vector<Slice> out;
  for (const EnumName& choice : choices) out.push_back(choice.name);
  return out;
}

NodeId ParseNodeName(Slice name) {
  if (const NodeId named = FindNamedNode(name); named != kNoNode) return named;
  if (name.size() < 2 || name.size() > 6) return kNoNode;
  const std::uint32_t base = name[0] == 'm'   ? kConfigNodeBase
                             : name[0] == 'c' ? kClientNodeBase
                                              : 0;
  std::uint32_t number = 0;
  if (!absl::SimpleAtoi(name.substr(1), &number) || number == 0) return kNoNode;
  const NodeId id{base + number};
  const bool right_class = base == 0                 ? IsReplica(id)
                           : base == kConfigNodeBase ? IsConfigNode(id)
                                                     : IsClient(id);
  return right_class && NodeName(id) == name ? id : kNoNode;  // no "n01"
}

}  // namespace wringer::settings
