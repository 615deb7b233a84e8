#include "sim/harness/stored_values.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"

namespace wringer::sim {

using reports::kNeverNs;
using reports::Tag;

void ForEachValue(Slice bytes, Tag max_tag,
                  absl::FunctionRef<void(Tag, std::size_t)> found) {
  for (std::size_t at = bytes.find('v'); at != Slice::npos;
       at = bytes.find('v', at + 1)) {
    Tag tag = 0;
    for (const char c : bytes.substr(at + 1)) {
      if (!absl::ascii_isdigit(std::uint8_t(c))) break;
      const Tag longer = 10 * tag + Tag(c - '0');
      if (longer == 0 || longer > max_tag) break;
      tag = longer;
    }
    if (tag >= kMinTraceableTag) found(tag, at);
  }
}

void StoredValues::NoteWrite(NodeId node, Nanos at, const std::string& path,
                             Slice bytes, Tag max_tag) {
  std::vector<FirstWrite>& writes = first_writes_[node];
  ForEachValue(bytes, max_tag, [&](Tag tag, std::size_t) {
    if (tag >= writes.size()) writes.resize(tag + 1);
    if (writes[tag].at != kNeverNs) return;
    if (files_.empty() || files_.back() != path) files_.push_back(path);
    writes[tag] = {at, files_.size() - 1};
  });
}

void StoredValues::NoteRemoval(NodeId node, Nanos at, const std::string& path) {
  removals_[{node, path}].push_back(at);
}

// Images share their pages with the disk, but keep the overwritten ones alive.
void StoredValues::NoteStop(DiskAtStop stop) {
  constexpr std::size_t kMaxStops = 48;
  stops_.push_back(std::move(stop));
  if (stops_.size() > kMaxStops) stops_.pop_front();
}

const std::string* StoredValues::FirstFileWithValue(NodeId node, Tag tag,
                                                    Nanos until) const {
  const auto writes = first_writes_.find(node);
  if (writes == first_writes_.end() || tag >= writes->second.size())
    return nullptr;
  const FirstWrite& first = writes->second[tag];
  return first.at != kNeverNs && first.at <= until ? &files_[first.file]
                                                   : nullptr;
}

std::optional<Nanos> StoredValues::RemovalOfFirstFile(NodeId node, Tag tag,
                                                      Nanos until) const {
  const std::string* const file = FirstFileWithValue(node, tag, until);
  if (file == nullptr) return std::nullopt;
  const auto times = removals_.find({node, *file});
  if (times == removals_.end()) return std::nullopt;
  const auto next =
      absl::c_lower_bound(times->second, first_writes_.at(node)[tag].at);
  if (next == times->second.end() || *next > until) return std::nullopt;
  return *next;
}

bool StoredValues::WrittenByAnyNode(Tag tag) const {
  return absl::c_any_of(first_writes_, [&](const auto& writes) {
    return FirstFileWithValue(writes.first, tag, kNeverNs) != nullptr;
  });
}

}  // namespace wringer::sim
