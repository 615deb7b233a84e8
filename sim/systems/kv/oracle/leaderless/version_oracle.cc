#include "sim/systems/kv/oracle/leaderless/version_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/world/core/rounded_time.h"

namespace wringer::sim {

void VersionOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.held == nullptr) return;
  if (change.space != replication::StoreSpace::kData) return;
  Clock& clock = clocks_[change.node];
  clock.heard = std::max(clock.heard, change.held->version.time);
}

void VersionOracle::AfterEvent(NodeId node, const replication::Status* status) {
  if (status == nullptr) return;
  Clock& clock = clocks_[node];
  if (status->numbered != clock.numbered) {
    ++checked_;
    log_->Checked(Rule::kVersion);
    clock.numbered = status->numbered;
    if (clock.numbered <= clock.known) {
      log_->Add(node, "version",
                absl::StrCat("assigned a write a version ",
                             RoundedTime(Nanos(clock.known - clock.numbered)),
                             " older than one it had already seen"));
    }
    clock.heard = std::max(clock.heard, clock.numbered);
  }
  clock.known = clock.heard;
}

void VersionOracle::OnDeath(const DeathNotice& death) {
  Clock& clock = clocks_[death.node];
  clock.numbered = 0;
  if (death.disk_wiped || (death.MayLackUnsynced() && !promises_.synced)) {
    clock = Clock();
  }
}

}  // namespace wringer::sim
