#include "sim/systems/kv/oracle/log/log_oracle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {

void LogOracle::OnAppended(const replica::EntriesAppended& appended) {
  if (!enabled_ || appended.node == witness_) return;
  Term before = appended.previous_term;
  for (const replication::LogEntry& entry : *appended.entries) {
    Check(appended.node, entry, before);
    before = entry.term;
  }
}

void LogOracle::OnDeath(const NodeCrashEvent& death) {
  for (auto& seen : entries_by_index_) {
    const auto gone = [&](const SeenEntry& s) {
      return s.node == death.node && !s.replicated;
    };
    seen.erase(std::remove_if(seen.begin(), seen.end(), gone), seen.end());
  }
}

void LogOracle::OnEntriesLost(Term term) {
  for (auto& seen : entries_by_index_) {
    const auto gone = [term](const SeenEntry& s) { return s.term == term; };
    seen.erase(std::remove_if(seen.begin(), seen.end(), gone), seen.end());
  }
}

void LogOracle::Check(NodeId node, const replication::LogEntry& entry,
                      Term before) {
  WR_CHECK(entry.index.value() > 0);
  ++check_count_;
  findings_->MarkChecked(Rule::kLogMatching);
  const auto place = std::size_t{entry.index.value() - 1};
  if (place >= entries_by_index_.size()) entries_by_index_.resize(place + 1);
  const std::uint64_t hash = Hash64(entry.payload, std::uint64_t(entry.kind));
  for (SeenEntry& seen : entries_by_index_[place]) {
    if (seen.term != entry.term) continue;
    if (reused_terms_.contains(entry.term)) return;
    const auto text = [&](Slice what) {
      return absl::StrCat("appended ", PositionText(entry.position()), " with ",
                          what, " than ", NodeName(seen.node));
    };
    if (seen.hash != hash) {
      findings_->Add(node, "log-matching", text("different contents"),
                     entry.index);
    } else if (seen.previous_term != Term() && before != Term() &&
               seen.previous_term != before) {
      findings_->Add(node, "log-matching", text("a different previous term"),
                     entry.index);
    }
    if (seen.previous_term == Term()) seen.previous_term = before;
    seen.replicated |= seen.node != node;
    return;
  }
  entries_by_index_[place].push_back({.term = entry.term,
                                      .previous_term = before,
                                      .hash = hash,
                                      .node = node});
}

}  // namespace wringer::sim
