#include "engine/server/daemon/export_summary.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/server/hex.h"

namespace wringer::daemon {
namespace {

// Returns null if the line is corrupt.
ExportedGroup* ReadGroup(Slice line, ExportedGroups* groups) {
  const std::vector<Slice> words = absl::StrSplit(line, ' ');
  std::array<std::uint64_t, 6> n{};
  if (words.size() != n.size()) return nullptr;
  for (std::size_t i = 0; i < n.size(); ++i) {
    if (!absl::SimpleAtoi(words[i], &n[i])) return nullptr;
  }
  ExportedGroup& group = (*groups)[GroupId{std::uint32_t(n[0])}];
  group = {.keys = n[3], .offset = n[4], .bytes = n[5]};
  group.applied.term = Term{n[1]};
  group.applied.index = LogIndex{n[2]};
  return &group;
}

bool ReadVote(Slice line, ExportedGroup* group) {
  const std::vector<Slice> words = absl::StrSplit(line, ' ');
  std::uint64_t txn = 0;
  if (words.size() != 3 || !absl::SimpleAtoi(words[0], &txn) ||
      !std::all_of(words[2].begin(), words[2].end(), absl::ascii_isxdigit)) {
    return false;
  }
  YesVote& vote = group->votes[OpId{txn}];
  vote.commands = FromHex(words[2]);
  for (const Slice word : absl::StrSplit(words[1], ',', absl::SkipEmpty())) {
    std::uint32_t id = 0;
    if (!absl::SimpleAtoi(word, &id)) return false;
    vote.groups.emplace_back(id);
  }
  return true;
}

}  // namespace

std::string IndexLines(const IndexCommands& indexes) {
  std::string text;
  for (const std::string& order : indexes) {
    absl::StrAppend(&text, "index = ", absl::CEscape(order), "\n");
  }
  return text;
}

IndexCommands ReadIndexLines(Slice text) {
  IndexCommands indexes;
  for (Slice line : absl::StrSplit(text, '\n')) {
    std::string order;
    if (absl::ConsumePrefix(&line, "index = ") &&
        absl::CUnescape(line, &order)) {
      indexes.insert(order);
    }
  }
  return indexes;
}

std::string CommittedWrites(const ExportedGroups& groups) {
  std::string commands;
  for (const auto& [id, group] : groups) {
    for (const auto& vote : group.votes) {
      const auto voted_yes = [&](GroupId other) {
        return groups.contains(other) &&
               groups.at(other).votes.contains(vote.first);
      };
      const std::vector<GroupId>& all = vote.second.groups;
      if (std::all_of(all.begin(), all.end(), voted_yes)) {
        commands += vote.second.commands;
      }
    }
  }
  return commands;
}

std::string GroupLines(const ExportedGroups& groups) {
  std::string text;
  for (const auto& [id, group] : groups) {
    absl::StrAppend(&text, "group = ", id.value(), " ",
                    group.applied.term.value(), " ",
                    group.applied.index.value(), " ", group.keys, " ",
                    group.offset, " ", group.bytes, "\n");
    if (group.may_lack_entries) text += "incomplete = true\n";
    for (const auto& [txn, vote] : group.votes) {
      absl::StrAppend(&text, "vote = ", txn.value(), " ");
      for (const GroupId other : vote.groups) {
        absl::StrAppend(&text, text.back() == ' ' ? "" : ",", other.value());
      }
      absl::StrAppend(&text, " ", absl::BytesToHexString(vote.commands), "\n");
    }
  }
  return text;
}

std::optional<ExportedGroups> ReadGroupLines(Slice text) {
  ExportedGroups groups;
  ExportedGroup* group = nullptr;
  for (Slice line : absl::StrSplit(text, '\n')) {
    if (absl::ConsumePrefix(&line, "group = ")) {
      group = ReadGroup(line, &groups);
      if (group == nullptr) return {};
    } else if (absl::ConsumePrefix(&line, "vote = ")) {
      if (group == nullptr || !ReadVote(line, group)) return {};
    } else if (line == "incomplete = true" && group != nullptr) {
      group->may_lack_entries = true;
    }
  }
  return groups;
}

}  // namespace wringer::daemon
