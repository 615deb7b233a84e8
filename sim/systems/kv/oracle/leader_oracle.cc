#include "sim/systems/kv/oracle/leader_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

void LeaderOracle::OnRoleChanged(const replica::RoleChanged& role) {
  Replica& replica = replicas_[role.node];
  replica.leads = role.role == replication::Role::kLeader;
  if (!replica.leads) return;
  if (guarantees_.one_leader) {
    findings_->MarkChecked(Rule::kOneLeader);
    const auto [it, first] = leaders_.emplace(role.term, role.node);
    if (!first && it->second != role.node) {
      findings_->Add(
          role.node, "one-leader",
          absl::StrCat("is leader in term ", role.term.value(), ", in which ",
                       NodeName(it->second), " was already leader"));
    }
  }
  if (role.term < replica.max_led_term) {
    findings_->Add(role.node, "fence",
                   absl::StrCat("is leader in term ", role.term.value(),
                                " after being leader in term ",
                                replica.max_led_term.value()));
  }
  replica.term = role.term;
  replica.meta_version = role.meta;
  // Without `one_leader` a replica picks its own term. Then OnPromise updates
  // `max_led_term`, when the replica first makes a promise as leader.
  if (guarantees_.one_leader) {
    replica.max_led_term = std::max(replica.max_led_term, role.term);
  }
}

void LeaderOracle::OnPromise(const replica::PromiseSent& sent) {
  Replica& replica = replicas_[sent.node];
  if (!replica.leads) return;
  // A promise that the node made earlier, as a backup, may become durable and
  // be sent only now. Such a promise does not count as an act of the leader.
  const replication::Promise& promise = *sent.promise;
  const bool as_leader = promise.meta >= replica.meta_version ||
                         promise.log.term == replica.term ||
                         promise.written.term == replica.term;
  if (!as_leader) return;
  replica.max_led_term = std::max(replica.max_led_term, replica.term);
  replica.max_promised_term = std::max(replica.max_promised_term, replica.term);
}

void LeaderOracle::OnDeath(const NodeCrashEvent& death) {
  Replica& replica = replicas_[death.node];
  replica.leads = false;
  if (!guarantees_.stores_term_first)
    replica.max_led_term = replica.max_promised_term;
  if (death.disk_wiped || (death.power_lost && !guarantees_.synced)) {
    OnDiskCorrupted(death.node);
  }
}

}  // namespace wringer::sim
