#include "sim/systems/kv/oracle/fence_oracle.h"

#include "absl/strings/str_cat.h"

namespace wringer::sim {

void FenceOracle::OnPromise(const replica::PromiseSent& sent) {
  const LogPosition& at = sent.promise->log;
  if (!guarantees_.one_leader || !sent.is_reply || at.index == LogIndex())
    return;
  const auto [it, first] = acknowledged_by_.emplace(at.term, sent.node);
  if (first || it->second == sent.node) return;
  findings_->Add(sent.node, "fence",
                 absl::StrCat("acknowledged a write in epoch ", at.term.value(),
                              ", in which ", NodeName(it->second),
                              " had already acknowledged writes"),
                 at.index);
}

void FenceOracle::OnRoleChanged(const replica::RoleChanged& role) {
  Term& acting = current_epochs_[role.node];
  if (role.term < acting) {
    findings_->Add(
        role.node, "fence",
        absl::StrCat("went back to epoch ", role.term.value(),
                     " after it had adopted epoch ", acting.value()));
  }
  acting = role.term;
  if (role.role != replication::Role::kLeader || !guarantees_.one_leader)
    return;
  const auto it = primary_by_epoch_.find(role.term);
  if (it == primary_by_epoch_.end()) return;
  findings_->MarkChecked(Rule::kGrant);
  if (it->second == role.node) return;
  findings_->Add(role.node, "grant",
                 absl::StrCat("is primary in epoch ", role.term.value(),
                              ", which was granted to ", NodeName(it->second)));
}

void FenceOracle::OnViewInstalled(const replica::ViewInstalled& installed) {
  primary_by_epoch_.emplace(Term(installed.view->epoch.value()),
                            installed.view->primary);
}

}  // namespace wringer::sim
