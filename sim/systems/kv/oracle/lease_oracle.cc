#include "sim/systems/kv/oracle/lease_oracle.h"

#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/world/core/rounded_time.h"

namespace wringer::sim {
namespace {

// A node that confuses its clocks may hold a lease for decades.
std::string RemainingText(Nanos left) {
  constexpr Nanos kYear = kSecond * 60 * 60 * 24 * 365;
  return left > kYear ? "more than a year" : "another " + RoundedTime(left);
}

}  // namespace

void LeaseOracle::OnViewInstalled(const replica::ViewInstalled& installed) {
  const replication::ClusterView& view = *installed.view;
  if (view.epoch <= newest_epoch_) return;
  newest_epoch_ = view.epoch;
  if (view.primary == kNoNode) return;
  for (const NodeId holder : holders_) {
    const bool may = leases_are_shared_
                         ? absl::c_binary_search(view.in_sync, holder)
                         : holder == view.primary;
    const Nanos left = may ? 0 : probe_->LeaseLeft(holder);
    if (left <= 0) continue;
    findings_->Add(
        installed.node, "lease",
        absl::StrCat(
            leases_are_shared_ ? "changed the chain of " : "appointed ",
            NodeName(view.primary), " while ", NodeName(holder),
            " holds a lease for ", RemainingText(left)));
  }
}

void LeaseOracle::OnClockDrift(std::int64_t ppm) {
  if (std::abs(ppm) <= drift_bound_) return;
  clocks_within_bound_ = false;
  findings_->TurnOff({Rule::kLease}, Waiver::kBeyondDesign);
  holders_.clear();
}

void LeaseOracle::AfterEvent(const EventRecord& event) {
  if (!clocks_within_bound_ || !IsReplica(event.node)) return;
  if (probe_->LeaseLeft(event.node) <= 0) {
    holders_.erase(event.node);
    return;
  }
  ++check_count_;
  findings_->MarkChecked(Rule::kLease);
  holders_.insert(event.node);
  if (holders_.size() < 2 || leases_are_shared_) return;
  for (auto it = holders_.begin(); it != holders_.end();) {
    const NodeId other = *it;
    if (other == event.node) {
      ++it;
      continue;
    }
    const Nanos left = probe_->LeaseLeft(other);
    if (left <= 0) {
      it = holders_.erase(it);
      continue;
    }
    findings_->Add(event.node, "lease",
                   absl::StrCat("holds a lease while ", NodeName(other),
                                " holds one for ", RemainingText(left)));
    ++it;
  }
}

}  // namespace wringer::sim
