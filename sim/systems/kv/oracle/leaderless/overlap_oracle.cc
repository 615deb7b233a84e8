#include "sim/systems/kv/oracle/leaderless/overlap_oracle.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim {

OverlapOracle::Copies& OverlapOracle::CopiesOf(Slice key) {
  const auto at = keys_.find(key);
  if (at != keys_.end()) return at->second;
  Copies& copies = keys_[std::string(key)];
  for (const NodeId owner : mirror_->Owners(key)) {
    copies.held.push_back({.owner = owner, .version = {}});
  }
  return copies;
}

void OverlapOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.space != replication::StoreSpace::kData) return;
  if (change.value != nullptr) {
    Version& known = versions_[change.value->version.op];
    known = std::max(known, change.value->version);
  }
  Copies& copies = CopiesOf(change.key);
  for (Copy& copy : copies.held) {
    if (copy.owner != change.node) continue;
    const Copy before = copy;
    const bool removed = change.value == nullptr;
    copy.version = removed ? Version() : change.value->version;
    copy.tombstone = !removed && change.value->tombstone;
    if (removed) copies.purge_events.push_back(world_->events_run());
    if (removed && before.tombstone) CheckTombstoneAge(change, before);
    const bool back = removed ? !before.tombstone && before.version != Version()
                              : copy.version < before.version;
    findings_->MarkChecked(Rule::kStore);
    if (!back) continue;
    findings_->AddAbout(
        {change.key}, change.node, "store",
        absl::StrCat(removed ? "removed \"" : "stored an older version of \"",
                     change.key, "\", although its disk had lost no data"));
  }
  UpdateMinReadable(&copies);
}

Nanos OverlapOracle::UpdateMaxWallTime(NodeId node) {
  const Nanos now = world_->node(node)->Wall();
  Nanos& latest = max_wall_time_.try_emplace(node, now).first->second;
  latest = std::max(latest, now);
  return latest;
}

// The clock may have been set back since the node decided to remove the
// tombstone. So the age is measured at the latest time that the clock showed.
void OverlapOracle::CheckTombstoneAge(const replica::StoreChanged& removal,
                                      const Copy& tombstone) {
  if (world_->node(removal.node) == nullptr) return;
  const Nanos age = UpdateMaxWallTime(removal.node) -
                    static_cast<Nanos>(tombstone.version.time);
  const bool forever = tombstone_lifetime_ == 0;
  if (!forever && age >= tombstone_lifetime_) return;
  const std::string must =
      forever ? "forever"
              : absl::StrCat("for ", tombstone_lifetime_ / kMillisecond, " ms");
  findings_->AddAbout(
      {removal.key}, removal.node, "store",
      absl::StrCat("purged the tombstone of \"", removal.key, "\" after ",
                   age / kMillisecond, " ms, but must keep it ", must,
                   ": a stale replica may resurrect the value"));
}

void OverlapOracle::ForgetCopiesOn(NodeId node) {
  for (auto& [key, copies] : keys_) {
    for (Copy& copy : copies.held) {
      if (copy.owner == node) copy = {.owner = node, .version = {}};
    }
    UpdateMinReadable(&copies);
  }
}

// A read asks r of n owners, so it sees the r-th oldest copy or a newer one.
void OverlapOracle::UpdateMinReadable(Copies* copies) const {
  absl::InlinedVector<Version, 8> versions;
  for (const Copy& copy : copies->held) versions.push_back(copy.version);
  const std::size_t asked =
      std::clamp<std::size_t>(guarantees_.r, 1, versions.size());
  const auto min_readable = versions.begin() + std::ptrdiff_t(asked - 1);
  std::nth_element(versions.begin(), min_readable, versions.end());
  const Version last = copies->min_readable.empty()
                           ? Version()
                           : copies->min_readable.back().version;
  if (*min_readable != last)
    copies->min_readable.push_back({world_->events_run(), *min_readable});
}

void OverlapOracle::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  std::vector<VersionSince>& newest = CopiesOf(answer.key).acknowledged;
  if (!newest.empty() && answer.version <= newest.back().version) return;
  newest.push_back({world_->events_run(), answer.version});
}

OverlapOracle::Version OverlapOracle::VersionOf(OpId op) const {
  const auto known = versions_.find(op);
  return known == versions_.end() ? Version() : known->second;
}

OverlapOracle::Version OverlapOracle::VersionAt(
    const std::vector<VersionSince>& values, std::uint64_t at) {
  const auto after = absl::c_upper_bound(
      values, at, [](std::uint64_t event, const VersionSince& s) {
        return event < s.event;
      });
  return after == values.begin() ? Version() : std::prev(after)->version;
}

OverlapOracle::Version OverlapOracle::OldestVersionBetween(
    const std::vector<VersionSince>& values, std::uint64_t from,
    std::uint64_t to) {
  Version least = VersionAt(values, from);
  auto next = absl::c_upper_bound(
      values, from, [](std::uint64_t event, const VersionSince& s) {
        return event < s.event;
      });
  for (; next != values.end() && next->event <= to; ++next) {
    least = std::min(least, next->version);
  }
  return least;
}

bool OverlapOracle::JudgeRead(const Response& read) {
  const Copies& copies = CopiesOf(read.key);
  // The read may have asked one owner before a tombstone arrived there, and
  // another after it had removed that tombstone. Such a read is not judged.
  const auto removal =
      absl::c_lower_bound(copies.purge_events, read.call_event);
  if (removal != copies.purge_events.end() && *removal <= read.response_event)
    return false;
  findings_->MarkChecked(Rule::kOverlap);
  const Version min_readable = OldestVersionBetween(
      copies.min_readable, read.call_event, read.response_event);
  if (VersionOf(read.observed_write) < min_readable) {
    const std::size_t owners = copies.held.size();
    const std::string holders =
        owners == 1 ? "its only owner"
        : guarantees_.r <= 1
            ? absl::StrCat("all ", owners, " owners")
            : absl::StrCat("at least ",
                           owners + 1 - std::min(owners, guarantees_.r),
                           " of its ", owners, " owners");
    findings_->AddAt(
        read.at, read.responder, "overlap",
        absl::StrCat(
            "served a read of \"", read.key, "\" with ",
            read.observed_write == OpId() ? "no value" : "a stale version",
            ", although ", holders, " held a newer version"),
        {}, {read.key});
  }
  return min_readable >= VersionAt(copies.acknowledged, read.call_event);
}

bool OverlapOracle::JudgeWrite(const Response& write) const {
  const auto copies = keys_.find(write.key);
  if (copies == keys_.end()) return false;
  const Version version = VersionOf(write.op);
  if (version < VersionAt(copies->second.acknowledged, write.call_event))
    return false;
  const std::vector<Copy>& held = copies->second.held;
  return !copies->second.purge_events.empty() ||
         absl::c_any_of(
             held, [&](const Copy& copy) { return copy.version >= version; });
}

}  // namespace wringer::sim
