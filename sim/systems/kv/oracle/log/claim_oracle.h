// Checks, for designs with a replicated log, that a reply to a write claims no
// more durable copies than exist.
//
//   claim  if the level of an acknowledged write means n copies, then at least
//          n replicas have held the log durably up to that write
//
// A replica counts if it ever held the entry (durable_log_tracker.h). A level
// that names a number of copies is checked against that number. The level
// `quorum` is left to majority_oracle.h. With primary-backup, `copies_for_all`
// means the in-sync set. With Raft, `copies_for_all` means all voters, and is
// checked only until the members of the group change (for example, after a
// replica has lost its disk).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_CLAIM_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_CLAIM_ORACLE_H_

#include <map>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/log/durable_log_tracker.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class ClaimOracle final : public DurableLogTracker, public WorldObserver {
 public:
  struct Levels {
    // The number of copies that `copies_for_all` means at first; 0: do not
    // check it.
    std::size_t copies_for_all = 0;
    // True: also check the level that the client asked for, because this
    // design must not answer with a lower one.
    bool check_requested_level = false;
  };
  ClaimOracle(std::vector<NodeId> replicas, Levels levels,
              const ReplicaProbe* probe, FindingLog* log)
      : DurableLogTracker(std::move(replicas), probe),
        levels_(levels),
        findings_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnViewInstalled(const replica::ViewInstalled& installed) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void AfterEvent(const EventRecord&) override {
    if (!unverified_claims_.empty()) CheckUnverifiedClaims();
  }

 private:
  struct Claim {
    NodeId node;
    LogPosition entry;
    std::size_t copies = 0;
  };

  void CheckUnverifiedClaims();
  std::size_t ClaimedCopies(const wire::WriteLevel& level, Term term) const;

  Levels levels_;
  std::map<Term, std::size_t> in_sync_counts_;  // size of the set, by epoch
  FindingLog* const findings_;
  // Claims of the current event for which too few copies are known so far.
  std::vector<Claim> unverified_claims_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_CLAIM_ORACLE_H_
