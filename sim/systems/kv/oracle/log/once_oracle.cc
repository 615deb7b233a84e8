#include "sim/systems/kv/oracle/log/once_oracle.h"

#include "absl/strings/str_cat.h"
#include "engine/wire/messages.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {

void OnceOracle::OnApplied(const replica::EntryApplied& applied) {
  if (applied.kind != replication::EntryKind::kCommand) return;
  const LineageOracle::EntryId place = lineage_->LastExecutedOf(applied.node);
  if (place == LineageOracle::kUnknown || !lineage_->ChangedData(place)) return;
  if (place >= entry_recorded_.size()) entry_recorded_.resize(place + 1);
  if (entry_recorded_[place]) return;
  wire::CommandView command;
  if (!wire::DecodeCommand(applied.payload, &command).ok()) return;
  if (command.kind == wire::OpKind::kExpire ||
      command.kind == wire::OpKind::kPurge) {
    return;  // no client requested it
  }
  findings_->MarkChecked(Rule::kOnce);
  std::vector<Effect>& effects = effects_[command.client];
  // Search from the end, because request numbers mostly ascend.
  auto same = effects.end();
  while (same != effects.begin() && std::prev(same)->seq >= command.seq) --same;
  if (same == effects.end() || same->seq != command.seq) ++requests_checked_;
  for (; same != effects.end() && same->seq == command.seq; ++same) {
    const LineageOracle::EntryId earlier = same->entry_id;
    if (!lineage_->IsDescendant(place, earlier)) continue;
    findings_->Add(
        applied.node, "once",
        absl::StrCat("applied request ", command.seq.value(),
                     " of a client session at ", PositionText(applied.position),
                     ", although it had already taken effect at entry ",
                     lineage_->IndexOf(earlier)),
        applied.position.index);
  }
  effects.insert(same, {command.seq, place});
  entry_recorded_[place] = true;
}

}  // namespace wringer::sim
