#include "sim/systems/kv/oracle/election/majority_oracle.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {

void MajorityOracle::OnRoleChanged(const replica::RoleChanged& role) {
  if (role.role != replication::Role::kLeader) {
    leaders_.erase(role.node);
    return;
  }
  // Entries that were committed before the election were counted by an earlier
  // leader.
  const auto [it, fresh] = leaders_.try_emplace(role.node);
  const replication::Status* const status = probe_->StatusOf(role.node);
  if (fresh && status != nullptr) it->second.commit = status->commit;
}

void MajorityOracle::AfterLeaderEvent(NodeId node,
                                      const replication::Status* status) {
  const auto it = leaders_.find(node);
  if (it == leaders_.end()) return;
  std::deque<Append>& open = it->second.uncommitted_appends;
  const LogIndex last = status->last_log.index;
  if (witness_ != kNoNode && (open.empty() || open.back().last < last)) {
    open.push_back({last, world_->scenario_now(), WitnessNeededCount()});
  }
  if (status->commit <= it->second.commit) return;
  Check(node, *status, &it->second);
  it->second.commit = status->commit;
}

void MajorityOracle::Check(NodeId node, const replication::Status& status,
                           Leader* leader) {
  ++check_count_;
  findings_->MarkChecked(Rule::kMajority);
  const LogIndex index = status.commit;
  const LogPosition entry{TermAt(node, index), index};
  Voters& voters = leader->voters;
  Voters before;
  if (voters.current.empty() || voters.version != status.voters_version) {
    before = std::exchange(
        voters, {status.voters_version, status.voters, status.voters_next});
  }
  const auto counted = [&] {
    return MajorityHolds(voters, entry) || MajorityHolds(before, entry);
  };
  ReadDurablePosition(node);  // a leader sends no acknowledgement to itself
  if (!counted()) ReadAllDurablePositions();
  if (counted()) {
    if (witness_ != kNoNode) CheckWitness(node, entry, leader);
    return;
  }
  std::string holders;
  for (const auto* set : {&voters.current, &voters.next}) {
    for (const NodeId voter : *set) {
      if (!Holds(voter, entry)) continue;
      absl::StrAppend(&holders, holders.empty() ? "" : ", ", NodeName(voter));
    }
  }
  findings_->Add(
      node, "majority",
      absl::StrCat("committed ", PositionText(entry), ", which ",
                   holders.empty() ? "no voter" : "only " + holders,
                   " ever stored durably (",
                   Pluralize(voters.current.size(), "voter"),
                   voters.next.empty()
                       ? ""
                       : absl::StrCat(", changing to ", voters.next.size()),
                   ")"),
      index);
}

void MajorityOracle::CheckWitness(NodeId node, LogPosition entry,
                                  Leader* leader) {
  constexpr Nanos kNew = 20 * kMillisecond;
  std::deque<Append>& open = leader->uncommitted_appends;
  while (!open.empty() && open.front().last < entry.index) open.pop_front();
  if (open.empty() || WitnessNeededCount() > open.front().witness_needed_count)
    return;
  if (world_->scenario_now() - open.front().at > kNew) return;
  ReadAllDurablePositions();
  const LogPosition before{TermAt(node, leader->commit), leader->commit};
  std::size_t holders = 0;
  for (const NodeId voter : leader->voters.current) {
    if (voter == witness_) continue;
    if (Holds(voter, entry)) {
      ++holders;
    } else if (!Holds(voter, before)) {
      return;
    }
  }
  if (holders >= leader->voters.current.size() / 2 + 1) return;
  findings_->Add(
      node, "majority",
      absl::StrCat("committed log entry ", entry.index.value(),
                   " with the vote of the witness ", NodeName(witness_),
                   " although no other voter was lagging: only ", holders,
                   holders == 1 ? " node has" : " nodes have", " its data"),
      entry.index);
}

bool MajorityOracle::MajorityHolds(const Voters& voters,
                                   LogPosition entry) const {
  if (voters.current.empty()) return false;
  for (const auto* set : {&voters.current, &voters.next}) {
    const auto held = absl::c_count_if(
        *set, [&](NodeId voter) { return Holds(voter, entry); });
    if (!set->empty() && std::size_t(held) < set->size() / 2 + 1) return false;
  }
  return true;
}

}  // namespace wringer::sim
