#include "sim/systems/kv/record/key_story.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/replication/dotted.h"
#include "reports/history/describe.h"
#include "sim/systems/kv/workload/script_ids.h"

namespace wringer::sim {
namespace {

using reports::DurationText;
using reports::VersionText;

std::string ValuesOf(const replication::VersionedValue& held) {
  std::vector<std::string> values;
  if (!held.dots.empty()) {
    for (const replication::Version& one :
         replication::RegisterVersions(held)) {
      values.push_back(VersionText(one.op.value()));
    }
  }
  if (values.empty()) return VersionText(held.version.op.value());
  return absl::StrJoin(values, " and ");
}

}  // namespace

bool KeyStory::IsPartOfStory(Nanos now, const Copy& copy) const {
  return now >= question_.from &&
         (question_.writes.empty() ||
          absl::c_linear_search(question_.writes, copy.version.op.value()));
}

void KeyStory::OnStoreChanged(Nanos now, const replica::StoreChanged& change) {
  if (change.key != Slice(question_.key)) return;
  const bool hint = change.space == replication::StoreSpace::kHint;
  const std::pair place(change.node, hint ? change.owner : change.node);
  const auto old = copies_.find(place);
  if (change.value == nullptr) {
    if (old == copies_.end()) return;
    Remove(now, change, old->second);
    copies_.erase(old);
    return;
  }
  if (IsProbe(change.value->version.op)) return;
  const Copy copy{change.value->version, change.value->tombstone,
                  ValuesOf(*change.value), now};
  // A boot reports every key again.
  if (old != copies_.end() && old->second.values == copy.values) return;
  const reports::Tag tag = copy.version.op.value();
  if (copy.tombstone) deleted_at_.try_emplace(tag, now);
  if (tag == question_.stale_write || tag == question_.missed_write) {
    versions_[tag] = copy.version;
  }
  if (IsPartOfStory(now, copy)) {
    steps_.Add(
        now, change.node,
        absl::StrCat(hint ? "keeps " : "stores ",
                     copy.tombstone ? "the tombstone " : "", copy.values,
                     " of ", change.key,
                     hint ? " as a hint for " + NodeName(change.owner) : ""),
        old == copies_.end()
            ? ""
            : absl::StrCat("Previous value: ", old->second.values, "."));
  }
  copies_[place] = copy;
}

void KeyStory::Remove(Nanos now, const replica::StoreChanged& change,
                      const Copy& copy) {
  if (!IsPartOfStory(now, copy)) return;
  if (change.space == replication::StoreSpace::kHint) {
    return steps_.Add(
        now, change.node,
        absl::StrCat("removes the hint for key ", change.key, " to ",
                     NodeName(change.owner)),
        absl::StrCat("The hint was kept for ", DurationText(now - copy.since),
                     " (hint_ttl = ", DurationText(options_.hint_ttl), ")."));
  }
  if (!copy.tombstone) {
    return steps_.Add(
        now, change.node,
        absl::StrCat("removes ", copy.values, " of ", change.key));
  }
  const Nanos deleted =
      deleted_at_.try_emplace(copy.version.op.value(), copy.since)
          .first->second;
  const std::string age =
      absl::StrCat(DurationText(now - deleted),
                   " old (gc_grace = ", DurationText(options_.gc_grace), ")");
  steps_.Add(
      now, change.node,
      absl::StrCat("purges the tombstone ", copy.values, " of ", change.key),
      absl::StrCat("The tombstone was ", age, "."));
  if (copy.version.op.value() != question_.missed_write) return;
  for (const auto& [place, other] : copies_) {
    if (other.version.op.value() != question_.stale_write || other.tombstone)
      continue;
    purge_text_ = absl::StrCat(
        NodeName(change.node), " purged the tombstone of ", change.key,
        " when it was ", age, ", while ", NodeName(place.first), " still held ",
        other.values, ". The deleted value was resurrected.");
  }
}

void KeyStory::OnWriteAcknowledged(const replica::WriteAcknowledged& answer) {
  if (answer.version.op.value() != question_.missed_write) return;
  versions_[question_.missed_write] = answer.version;
}

void KeyStory::OnWiped(NodeId node) {
  std::erase_if(copies_,
                [node](const auto& copy) { return copy.first.first == node; });
}

std::string KeyStory::ClockText() const {
  const auto older = versions_.find(question_.stale_write);
  const auto newer = versions_.find(question_.missed_write);
  if (options_.versions != replication::VersionScheme::kLastWriterWins ||
      older == versions_.end() || newer == versions_.end() ||
      newer->second.time >= older->second.time) {
    return "";
  }
  return absl::StrCat(
      VersionText(newer->first), " was written after ",
      VersionText(older->first), ", but its timestamp, from the clock of ",
      NodeName(newer->second.node), ", is ",
      DurationText(Nanos(older->second.time - newer->second.time)),
      " earlier than the timestamp from ", NodeName(older->second.node),
      ". So last-writer-wins kept ", VersionText(older->first), ".");
}

void KeyStory::AddTo(NodeNarrative* account) const {
  constexpr std::size_t kShown = 8;
  for (const NodeStep& step : steps_.Last(kShown)) {
    account->steps.push_back(step);
  }
  const std::string clocks = ClockText();
  if (account->explanation.empty())
    account->explanation = clocks.empty() ? purge_text_ : clocks;
}

}  // namespace wringer::sim
