#include "sim/systems/kv/oracle/log/claim_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"

namespace wringer::sim {

using wire::WriteLevelKind;

std::size_t ClaimOracle::ClaimedCopies(const wire::WriteLevel& level,
                                       Term term) const {
  if (level.kind == WriteLevelKind::kCopies) return level.copies;
  if (level.kind != WriteLevelKind::kAll) return 0;
  // The primary may have counted the copies in any epoch since it appended the
  // entry. So use the smallest in-sync set of these epochs.
  std::size_t all = levels_.copies_for_all;
  for (auto it = in_sync_counts_.lower_bound(term); it != in_sync_counts_.end();
       ++it) {
    all = std::min(all, it->second);
  }
  return all;
}

// A config service that has lost data may use the number of an epoch again. So
// keep the smallest in-sync set that the epoch ever had.
void ClaimOracle::OnViewInstalled(const replica::ViewInstalled& installed) {
  const std::size_t size = installed.view->in_sync.size();
  const Term epoch(installed.view->epoch.value());
  std::size_t& least = in_sync_counts_.try_emplace(epoch, size).first->second;
  least = std::min(least, size);
}

void ClaimOracle::OnAppended(const replica::EntriesAppended& appended) {
  DurableLogTracker::OnAppended(appended);
  for (const replication::LogEntry& entry : *appended.entries) {
    if (entry.kind == replication::EntryKind::kConfig)
      levels_.copies_for_all = 0;
  }
}

void ClaimOracle::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  const Term term = answer.position.term;
  const std::size_t claimed =
      std::max(ClaimedCopies(answer.delivered_level, term),
               levels_.check_requested_level
                   ? ClaimedCopies(answer.requested_level, term)
                   : 0);
  if (claimed == 0) return;
  ++check_count_;
  findings_->MarkChecked(Rule::kClaim);
  if (CountCopies(answer.position) >= claimed) return;
  unverified_claims_.push_back({answer.node, answer.position, claimed});
}

void ClaimOracle::CheckUnverifiedClaims() {
  ReadAllDurablePositions();
  for (const Claim& claim : unverified_claims_) {
    const std::size_t copies = CountCopies(claim.entry);
    if (copies >= claim.copies) continue;
    findings_->Add(
        claim.node, "claim",
        absl::StrCat("acknowledged log entry ", claim.entry.index.value(),
                     " as stored on ", Pluralize(claim.copies, "replica"),
                     ", but only ", copies, " ever persisted it"),
        claim.entry.index);
  }
  unverified_claims_.clear();
}

}  // namespace wringer::sim
