// Checks, for designs with a replicated log, that a reply to a write claims no
// more durable copies than exist.
//
//   claim  when a write is acknowledged, at least as many replicas as its
//          level names have held the log durably up to that write
//
// A replica counts if it ever held the entry (held_logs.h). A level that names
// a number of copies is checked against that number. `quorum` is checked only
// in designs that count copies for each write; with a consensus log it follows
// from the commit rule. `all` is not checked, because its set of replicas
// changes with the configuration.
#ifndef WR_SIM_ORACLE_LOG_CLAIM_ORACLE_H_
#define WR_SIM_ORACLE_LOG_CLAIM_ORACLE_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/oracle/log/held_logs.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

class ClaimOracle final : public Oracle, public WorldObserver {
 public:
  // `quorum`: the number of copies that the level `quorum` means; 0: do not
  // check that level.
  ClaimOracle(std::vector<NodeId> replicas, std::size_t quorum,
              HeldLogs::Look look, FindingLog* log)
      : quorum_(quorum),
        log_(log),
        logs_(std::move(replicas), std::move(look)) {}

  void OnAppended(const replica::EntriesAppended& appended) override {
    logs_.Appended(appended);
  }
  void OnPromise(const replica::PromisingMessageSent& promise) override;
  void OnInstalled(const replica::SnapshotInstalledAt& installed) override;
  void OnServing(const replica::ReplicaView& view) override;
  void OnWriteAnswered(const replica::WriteAnswered& answer) override;
  void AfterEvent(const EventRecord&) override {
    if (!doubtful_.empty()) CheckDoubtful();
  }

  std::uint64_t claims_checked() const { return checked_; }

 private:
  struct Claim {
    NodeId node;
    LogPosition entry;
    std::size_t copies = 0;
  };

  void CheckDoubtful();
  std::size_t Claimed(const wire::WriteLevel& level) const;

  const std::size_t quorum_;
  FindingLog* const log_;
  HeldLogs logs_;
  // Claims of the current event for which too few copies are known so far.
  std::vector<Claim> doubtful_;
  std::uint64_t checked_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_LOG_CLAIM_ORACLE_H_
