#include "sim/systems/kv/oracle/log/admission_oracle.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {

void AdmissionOracle::OnWriteAcknowledged(
    const replica::WriteAcknowledged& answer) {
  acknowledged_ = std::max(acknowledged_, answer.position);
}

void AdmissionOracle::OnViewInstalled(const replica::ViewInstalled& installed) {
  // Every member of the config group reports each epoch. Use the first report.
  if (installed.view->epoch <= view_.epoch) return;
  const replication::ClusterView before = std::move(view_);
  view_ = *installed.view;
  if (view_.primary == kNoNode || view_.primary != before.primary) return;
  for (const NodeId node : view_.in_sync) {
    const bool was_in = absl::c_binary_search(before.in_sync, node);
    if (!was_in) CheckAdmitted(node, view_.epoch);
  }
}

void AdmissionOracle::CheckAdmitted(NodeId backup, Epoch epoch) {
  ++check_count_;
  findings_->MarkChecked(Rule::kAdmission);
  if (Holds(backup, acknowledged_)) return;
  ReadDurablePosition(backup);
  if (Holds(backup, acknowledged_)) return;
  findings_->Add(
      backup, "admission",
      absl::StrCat("is in sync as of epoch ", epoch.value(),
                   " but never persisted ", PositionText(acknowledged_),
                   ", which was already acknowledged"),
      acknowledged_.index);
}

}  // namespace wringer::sim
