#include "sim/systems/kv/oracle/log/lineage_oracle.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "engine/txn/batch.h"
#include "engine/wire/messages.h"

namespace wringer::sim {

LineageOracle::EntryId LineageOracle::Ancestor(EntryId place,
                                               std::uint64_t index) const {
  while (place != kUnknown && IndexOf(place) > index) {
    place = entries_[place].parent;
  }
  return place != kUnknown && IndexOf(place) == index ? place : kUnknown;
}

LineageOracle::EntryId LineageOracle::UniqueEntryAt(std::uint64_t index) const {
  const EntryId first = FirstEntryAt(index);
  const bool one = first != 0 && entries_[first].next_at_same_index == 0;
  return one ? first : kUnknown;
}

void LineageOracle::OnApplied(const replica::EntryApplied& applied) {
  if (applied.node == witness_) return;
  const std::uint64_t index = applied.position.index.value();
  const auto term = static_cast<std::uint32_t>(applied.position.term.value());
  std::optional<EntryId>& standing = last_executed_[applied.node];
  // A replica that restarted executes again the entries that its disk had not
  // stored yet.
  EntryId parent = Ancestor(standing.value_or(0), index - 1);
  if (parent == kUnknown) parent = UniqueEntryAt(index - 1);
  for (EntryId here = FirstEntryAt(index); here != 0;
       here = entries_[here].next_at_same_index) {
    const Entry& entry = entries_[here];
    if (entry.parent == parent && entry.term == term &&
        entry.state_digest == applied.state_digest) {
      standing = here;
      return;
    }
  }
  if (index >= first_entry_by_index_.size())
    first_entry_by_index_.resize(index + 1);
  entries_.push_back({.parent = parent,
                      .next_at_same_index = first_entry_by_index_[index],
                      .index = static_cast<std::uint32_t>(index),
                      .term = term,
                      .state_digest = applied.state_digest,
                      .first_op = ops_.size()});
  standing = static_cast<EntryId>(entries_.size() - 1);
  AddOps(*standing, applied);
  first_entry_by_index_[index] = *standing;
}

void LineageOracle::AddOps(EntryId place,
                           const replica::EntryApplied& applied) {
  wire::CommandView command;
  if (applied.kind != replication::EntryKind::kCommand) return;
  if (!wire::DecodeCommand(applied.payload, &command).ok()) return;
  txn::Batch batch;
  const bool is_batch = command.kind == wire::OpKind::kBatch &&
                        txn::DecodeBatch(command.value, &batch).ok();
  if (!is_batch) ops_.emplace_back(place, command.op);
  for (const txn::Op& op : batch.ops) ops_.emplace_back(place, op.op);
}

void LineageOracle::OnSnapshotInstalled(
    const replica::SnapshotInstallFinished& installed) {
  if (installed.node == witness_) return;
  SetReplicaState(installed.node, installed.position, installed.state_digest);
}

// A replica may have died after it stored a snapshot and before it reported the
// installation. So check at each boot which entry its state belongs to.
void LineageOracle::OnServing(const replica::ReplicaView& view) {
  const std::optional<EntryId> standing = last_executed_[view.id];
  if (!standing.has_value()) return;
  const EntryId known = Ancestor(*standing, view.applied.index.value());
  if (known != kUnknown && IsAt(known, view.applied, view.state_digest)) return;
  SetReplicaState(view.id, view.applied, view.state_digest);
}

void LineageOracle::SetReplicaState(NodeId node, LogPosition at,
                                    std::uint64_t state_digest) {
  std::optional<EntryId>& standing = last_executed_[node];
  standing = at.index.value() == 0 ? 0 : kUnknown;
  for (EntryId here = FirstEntryAt(at.index.value()); here != 0;
       here = entries_[here].next_at_same_index) {
    if (IsAt(here, at, state_digest)) standing = here;
  }
}

bool LineageOracle::IsAt(EntryId place, LogPosition at,
                         std::uint64_t state_digest) const {
  const Entry& entry = entries_[place];
  return entry.term == at.term.value() && entry.state_digest == state_digest;
}

void LineageOracle::OnDeath(const NodeCrashEvent& death) {
  if (death.disk_wiped) last_executed_[death.node] = 0;
}

void LineageOracle::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  const std::uint64_t index = answer.position.index.value();
  if (index == 0) return;
  const EntryId place = Ancestor(LastExecutedOf(answer.node), index);
  if (place == kUnknown) return;
  auto op = ops_.begin() + std::ptrdiff_t(entries_[place].first_op);
  if (op == ops_.end() || op->first != place) {
    acknowledged_.emplace_back(answer.version.op, place);
  }
  for (; op != ops_.end() && op->first == place; ++op) {
    acknowledged_.emplace_back(op->second, place);
  }
}

LineageOracle::SurvivingBranch LineageOracle::SurvivingBranchOf(
    const Survivors& survivors) const {
  SurvivingBranch line{.kept = std::vector<bool>(entries_.size())};
  for (const auto& [node, applied] : survivors) {
    if (applied.value() == 0) continue;
    EntryId place = Ancestor(LastExecutedOf(node), applied.value());
    if (place != kUnknown && IndexOf(place) > IndexOf(line.last)) {
      line.last = place;
    }
    std::uint64_t least = applied.value() + 1;
    while (place != kUnknown && place != 0) {
      line.kept[place] = true;
      least = IndexOf(place);
      place = entries_[place].parent;
    }
    if (place == kUnknown) line.known_from = std::max(line.known_from, least);
  }
  return line;
}

absl::flat_hash_map<OpId, bool> LineageOracle::SurvivalByOp(
    const Survivors& survivors) const {
  const SurvivingBranch line = SurvivingBranchOf(survivors);
  absl::flat_hash_map<OpId, bool> result;
  result.reserve(acknowledged_.size());
  for (const auto& [write, place] : acknowledged_) {
    if (IndexOf(place) < line.known_from) continue;
    bool& is_kept = result[write];
    is_kept = is_kept || line.kept[place];
  }
  return result;
}

// One pass is enough, because an entry comes after its parent in entries_.
std::vector<LineageOracle::EntryId> LineageOracle::ForkPointsOf(
    const SurvivingBranch& line) const {
  std::vector<EntryId> forks(entries_.size());
  for (EntryId place = 1; place < entries_.size(); ++place) {
    const EntryId parent = entries_[place].parent;
    forks[place] = line.kept[place]     ? place
                   : parent == kUnknown ? kUnknown
                                        : forks[parent];
  }
  return forks;
}

std::vector<Term> LineageOracle::TermsOf(const SurvivingBranch& line) const {
  std::set<Term> terms;
  for (EntryId place = 1; place < entries_.size(); ++place) {
    if (line.kept[place]) terms.emplace(entries_[place].term);
  }
  return {terms.begin(), terms.end()};
}

std::optional<LineageOracle::Forks> LineageOracle::ForksFrom(
    const Survivors& survivors) const {
  const SurvivingBranch line = SurvivingBranchOf(survivors);
  if (line.known_from > 0) return std::nullopt;
  Forks result{.dropped = {}, .surviving_terms = TermsOf(line)};
  const auto kept = [&line](const auto& op) { return line.kept[op.first]; };
  if (std::ranges::all_of(ops_, kept)) return result;
  std::vector<EntryId> by_index(IndexOf(line.last) + std::size_t{2});
  for (EntryId at = line.last; at != 0; at = entries_[at].parent) {
    by_index[IndexOf(at)] = at;
  }
  // Replicas that are tuned like the server keep no digest. Any of their
  // entries may have changed the data.
  const bool has_digests = std::ranges::any_of(
      entries_, [](const Entry& entry) { return entry.state_digest != 0; });
  const auto may_change = [&](EntryId place) {
    return !has_digests || ChangedData(place);
  };
  absl::flat_hash_set<OpId> done;
  absl::flat_hash_map<OpId, std::uint32_t> effects;  // index of the first one
  for (const auto& [place, op] : ops_) {
    if (!line.kept[place]) continue;
    done.insert(op);
    if (may_change(place)) effects.try_emplace(op, IndexOf(place));
  }
  const std::vector<EntryId> forks = ForkPointsOf(line);
  for (const auto& [place, op] : ops_) {
    if (line.kept[place]) continue;
    const Entry& entry = entries_[place];
    const std::size_t next =
        forks[place] == kUnknown ? 0 : IndexOf(forks[place]) + std::size_t{1};
    const EntryId other = next < by_index.size() ? by_index[next] : 0;
    const auto effect = effects.find(op);
    result.dropped.push_back(
        {.op = op,
         .entry = {Term(entry.term), LogIndex(entry.index)},
         .replacing_term = Term(entries_[other].term),
         .was_duplicate = done.contains(op) && !may_change(place),
         .reapplied_after_fork =
             effect != effects.end() && effect->second >= next});
  }
  return result;
}

}  // namespace wringer::sim
