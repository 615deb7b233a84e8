#include "sim/systems/kv/oracle/log/kept_log_oracle.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

void KeptLogOracle::OnBoot(NodeId node, Incarnation) {
  Replica& replica = replicas_[node];
  replica.booting = true;
  replica.short_of_space = false;
}

void KeptLogOracle::AfterEvent(NodeId node, const Log& log) {
  Replica& replica = replicas_[node];
  replica.short_of_space |= log.short_of_space;
  const bool booted = std::exchange(replica.booting, false);
  const LogIndex before = std::exchange(replica.base, log.base);
  if (log.base <= before || log.base == replica.snapshot_end) return;
  // Recovery restarts a log that ends before the state, so it is then empty.
  const bool repaired =
      booted && (replica.corrupt || !synced_ || log.bytes == 0);
  if (repaired || replica.short_of_space) return;
  ++check_count_;
  findings_->MarkChecked(Rule::kKeptLog);
  if (log.bytes >= keep_log_bytes_) return;
  findings_->Add(
      node, "kept-log",
      absl::StrCat("dropped its log up to entry ", log.base.value(),
                   " and kept ", log.bytes, " bytes, but keep_log is ",
                   keep_log_bytes_, " bytes and its disk is not full"));
}

}  // namespace wringer::sim
