// Finds voters that vote too early after their disk was lost.
//
// A voter that loses its disk forgets which log entries it had acknowledged.
// It may vote again only once its log holds all of them that are committed, or
// once every candidate must hold them. Two votes given earlier can lose an
// acknowledged write (openraft's FAQ, "wipe the data of one node"; Michael et
// al., "Recovering Shared Objects Without Stable Storage", DISC 2017).
//
// The oracle remembers the log that the node had acknowledged when its disk
// was lost, by the terms of its entries. Whenever the node is willing to vote
// later, the oracle compares this with the part of that log that is committed
// by then. One such vote is not yet a majority, so this oracle reports bugs
// that other checks would see only if that election really happened in the run.
//
// promise_oracle.h cannot check this, because a wiped disk voids all promises.
#ifndef WR_SIM_ORACLE_ELECTION_AMNESIA_ORACLE_H_
#define WR_SIM_ORACLE_ELECTION_AMNESIA_ORACLE_H_

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/oracle/log/term_runs.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

class AmnesiaOracle final : public Oracle, public StatusWatcher {
 public:
  // The shortest log that the node would vote for now; nothing if it is down
  // or votes for no candidate.
  using VotesFrom = std::function<std::optional<LogPosition>(NodeId)>;

  AmnesiaOracle(const OraclePromises& promises, VotesFrom votes_from,
                FindingLog* log)
      : holds_(promises.synced && promises.applied_is_final),
        votes_from_(std::move(votes_from)),
        log_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnInstalled(const replica::SnapshotInstalledAt& installed) override;
  void OnPromise(const replica::PromisingMessageSent& sent) override;
  void OnApplied(const replica::EntryApplied& applied) override;
  void OnDeath(const DeathNotice& death) override;
  // The damaged disk may have lost entries before the wipe, so stop tracking
  // it.
  void OnDiskDamaged(NodeId node) override { now_.erase(node); }
  void AfterEvent(NodeId node, const replication::Status*) override {
    if (waits()) CheckVotes(node);
  }

  // Whether a node has lost its disk and its votes must still be checked.
  bool waits() const { return !lost_.empty(); }
  // Number of checked votes of nodes that had lost a disk.
  std::uint64_t checked() const { return checked_; }

 private:
  void CheckVotes(NodeId node);

  struct Memory {
    TermRuns log;       // as appended
    LogIndex promised;  // end of the part that it acknowledged
  };

  const bool holds_;
  const VotesFrom votes_from_;
  FindingLog* const log_;
  std::map<NodeId, Memory> now_;
  // Logs of nodes whose disk was lost, up to what they had acknowledged.
  std::map<NodeId, std::vector<TermRuns>> lost_;
  TermRuns committed_;
  std::uint64_t checked_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_ELECTION_AMNESIA_ORACLE_H_
