#include "sim/oracle/log/claim_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

using wire::WriteLevelKind;

std::size_t ClaimOracle::Claimed(const wire::WriteLevel& level) const {
  switch (level.kind) {
    case WriteLevelKind::kCopies:
      return level.copies;
    case WriteLevelKind::kQuorum:
      return levels_.quorum;
    case WriteLevelKind::kAll:
      return levels_.all;
    default:
      return 0;
  }
}

void ClaimOracle::OnAppended(const replica::EntriesAppended& appended) {
  HeldLogs::OnAppended(appended);
  for (const replication::LogEntry& entry : *appended.entries) {
    if (entry.kind == replication::EntryKind::kConfig) levels_.all = 0;
  }
}

void ClaimOracle::OnWriteAnswered(const replica::WriteAnswered& answer) {
  const std::size_t claimed = std::max(
      Claimed(answer.given), levels_.as_asked ? Claimed(answer.asked) : 0);
  if (claimed == 0) return;
  ++checked_;
  if (Copies(answer.position) >= claimed) return;
  doubtful_.push_back({answer.node, answer.position, claimed});
}

void ClaimOracle::CheckDoubtful() {
  LookAround();
  for (const Claim& claim : doubtful_) {
    const std::size_t copies = Copies(claim.entry);
    if (copies >= claim.copies) continue;
    log_->Add(claim.node, "claim",
              absl::StrCat("acknowledged log entry ", claim.entry.index.value(),
                           " as held by ", claim.copies, " replicas, and ",
                           copies, " ever held it durably"),
              claim.entry.index);
  }
  doubtful_.clear();
}

}  // namespace wringer::sim
