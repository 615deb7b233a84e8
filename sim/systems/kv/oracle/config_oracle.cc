#include "sim/systems/kv/oracle/config_oracle.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

using Nodes = std::vector<NodeId>;

}  // namespace

// In the worst case, each majority contains all nodes that are only in its own
// set, and takes the rest from the common nodes. So the majorities always
// overlap if together they need more common nodes than exist.
bool MajoritiesIntersect(const Nodes& a, const Nodes& b) {
  std::size_t common = 0;
  for (const NodeId node : a)
    common += absl::c_binary_search(b, node) ? 1U : 0U;
  const auto needed = [common](const Nodes& set) {
    const std::size_t majority = set.size() / 2 + 1;
    const std::size_t own = set.size() - common;
    return majority > own ? majority - own : 0;
  };
  return needed(a) + needed(b) > common;
}

void ConfigOracle::OnViewInstalled(const replica::ViewInstalled& installed) {
  const replication::ClusterView& view = *installed.view;
  const auto [it, first] = views_.emplace(view.epoch, view);
  if (!first) {
    if (it->second == view) return;
    if (view.epoch <= maybe_forgotten_epoch_) {
      if (!findings_before_regrant_)
        findings_before_regrant_ = findings_->findings().size();
      return;
    }
    findings_->Add(
        installed.node, "view",
        absl::StrCat("installed a view of epoch ", view.epoch.value(),
                     " that differs from the one installed before"));
    return;
  }
  findings_->MarkChecked(Rule::kView);
  const bool sealed = view.primary == kNoNode;
  if ((!sealed && !absl::c_binary_search(view.in_sync, view.primary)) ||
      !absl::c_includes(view.members, view.in_sync)) {
    findings_->Add(
        installed.node, "view",
        absl::StrCat("installed epoch ", view.epoch.value(),
                     ", in which the primary is not in sync, or an in-sync "
                     "node is not a member"));
  }
  if (it == views_.begin() || std::prev(it)->first <= maybe_forgotten_epoch_)
    return;
  CheckViewChange(installed.node, std::prev(it)->second, view);
}

void ConfigOracle::CheckViewChange(NodeId node,
                                   const replication::ClusterView& before,
                                   const replication::ClusterView& view) {
  // Epochs are divided into rounds of kEpochsPerRound. The config service jumps
  // to the first epoch of a new round after an operator has promoted a node, or
  // when it has used up the first half of a round (config_state.h).
  const bool jumps = view.epoch > before.epoch &&
                     view.epoch.value() % replication::kEpochsPerRound == 0;
  if (view.epoch != before.epoch.next() && !jumps) {
    findings_->Add(
        node, "view",
        absl::StrCat("installed epoch ", view.epoch.value(),
                     " directly after epoch ", before.epoch.value()));
    return;
  }
  if (view.min_primary_log < before.min_primary_log) {
    findings_->Add(
        node, "view",
        absl::StrCat(
            "installed epoch ", view.epoch.value(),
            ", which lowers the log position that the next primary must have"));
  }
  if (view.primary == kNoNode) {
    if (before.primary == kNoNode || view.in_sync != before.in_sync) {
      findings_->Add(
          node, "view",
          absl::StrCat("installed epoch ", view.epoch.value(),
                       ", which is sealed twice, or changes the in-sync "
                       "set while sealed"));
    }
    return;
  }
  // After a restore, nobody is in sync, so the service may appoint any member.
  if (view.primary == before.primary || before.in_sync.empty()) return;
  if (!absl::c_binary_search(before.in_sync, view.primary)) {
    findings_->Add(node, "view",
                   absl::StrCat("installed epoch ", view.epoch.value(),
                                ", whose primary ", NodeName(view.primary),
                                " was not in sync in the previous epoch"));
  } else if (!absl::c_includes(before.in_sync, view.in_sync)) {
    findings_->Add(
        node, "view",
        absl::StrCat("installed epoch ", view.epoch.value(),
                     ", which both changes the primary and adds a node "
                     "to the in-sync set"));
  }
}

bool ConfigOracle::QuorumsIntersect(const Voters& a, const Voters& b) {
  // A joint decision needs a majority of both `current` and `next`. So it is
  // enough if the majorities of one set of `a` and one set of `b` overlap.
  for (const Nodes* left : {&a.current, &a.next}) {
    for (const Nodes* right : {&b.current, &b.next}) {
      if (left->empty() || right->empty()) continue;
      if (MajoritiesIntersect(*left, *right)) return true;
    }
  }
  return false;
}

void ConfigOracle::SetLeads(NodeId node, bool leads) {
  leaders_[node].leads = leads;
  if (!leads) leaders_[node].last_voters.term = Term();
}

void ConfigOracle::CheckLeader(NodeId node, const replication::Status& status,
                               Leader* leader) {
  Voters& seen = leader->last_voters;
  if (seen.term == status.term && seen.version == status.voters_version) return;
  Voters now{status.term, status.voters_version, status.voters,
             status.voters_next};
  // Changes of the voters are log entries, and a leader removes no entries in
  // its term. So `now` is the next configuration after `seen`.
  if (seen.term == now.term && !QuorumsIntersect(seen, now)) {
    findings_->Add(
        node, "quorum",
        absl::StrCat("changed the voters in term ", now.term.value(),
                     " so that old and new majorities may not overlap"));
  }
  seen = std::move(now);
}

}  // namespace wringer::sim
