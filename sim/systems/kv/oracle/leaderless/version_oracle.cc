#include "sim/systems/kv/oracle/leaderless/version_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/world/core/rounded_time.h"

namespace wringer::sim {

void VersionOracle::OnStoreChanged(const replica::StoreChanged& change) {
  if (change.value == nullptr) return;
  if (change.space != replication::StoreSpace::kData) return;
  Clock& clock = clocks_[change.node];
  clock.max_seen = std::max(clock.max_seen, change.value->version.time);
}

void VersionOracle::AfterEvent(NodeId node, const replication::Status* status) {
  if (status == nullptr) return;
  Clock& clock = clocks_[node];
  if (status->last_issued_time != clock.last_issued_time) {
    ++check_count_;
    findings_->MarkChecked(Rule::kVersion);
    clock.last_issued_time = status->last_issued_time;
    if (clock.last_issued_time <= clock.max_before_event) {
      findings_->Add(node, "version",
                     absl::StrCat("assigned a write a version ",
                                  RoundedTime(Nanos(clock.max_before_event -
                                                    clock.last_issued_time)),
                                  " older than one it had already seen"));
    }
    clock.max_seen = std::max(clock.max_seen, clock.last_issued_time);
  }
  clock.max_before_event = clock.max_seen;
}

void VersionOracle::OnDeath(const NodeCrashEvent& death) {
  Clock& clock = clocks_[death.node];
  clock.last_issued_time = 0;
  if (death.disk_wiped ||
      (death.MayHaveLostUnsyncedData() && !guarantees_.synced)) {
    clock = Clock();
  }
}

}  // namespace wringer::sim
