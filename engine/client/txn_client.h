// Executes transactions: batches (engine/txn/batch.h) on keys of any groups.
//
//   TxnClient transactions(options, env, groups);
//   transactions.Execute(op, batch, [](const TxnResult& result) { ... });
//   ... OnCompleted(completion):
//     if (transactions.HandleCompletion(completion)) return;
//
// If all keys are in one group, the batch is one entry of its log. Otherwise
// each group gets its part of the batch, and votes (engine/txn/coordinator.h).
// Without conflicts, the caller gets the response after one round of
// replication, as with one group. Afterwards the client sends the decision to
// the groups.
//
// The first attempt is optimistic. If a key is locked by another transaction,
// or its shard moves, the client tries again until the deadline. It then first
// waits for the locks of its keys (engine/replica/locks/lock_queue.h). Each
// transaction seems to take effect at one moment between its call and its
// response (strict serializability).
//
// This class never yields: it uses only handlers and timers.
#ifndef WR_ENGINE_CLIENT_TXN_CLIENT_H_
#define WR_ENGINE_CLIENT_TXN_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/base/random.h"
#include "engine/client/operation.h"
#include "engine/client/query_runner.h"
#include "engine/env/env.h"
#include "engine/txn/batch.h"
#include "engine/txn/coordinator.h"
#include "engine/txn/lock_request.h"

namespace wringer::client {

struct TxnOptions {
  wire::WriteLevel write_level;  // for batches in one group
  // Write level for votes, which must survive the loss of a leader.
  wire::WriteLevel vote_level;
  Nanos deadline = 3 * kSecond;
  // Transactions get the numbers after this one. No other client may use them.
  OpId txn_id_base;
};

struct TxnResult {
  // kOk: executed, or refused because an expectation does not hold.
  OpOutcome op_outcome = OpOutcome::kUnknown;
  wire::Outcome reason = wire::Outcome::kOk;  // why op_outcome is not kOk
  // The result, as if all keys were in one group.
  txn::BatchResult batch{};
  std::uint32_t group_count = 0;  // number of groups that took part
  std::uint32_t attempts = 0;     // number of times it was started
  NodeId node{};                  // node that answered last; 0 if none did
  bool may_restart = false;       // ExecuteOnce: another attempt may succeed
};

// A transaction's place in the queues for locks, through all its attempts.
struct TxnLocks {
  txn::Age age{};
  OpId txn{};  // the number of the current attempt; 0 in the first one
  // The groups that were asked for locks, each with one of its keys.
  std::map<GroupId, std::string> key_by_asked_group{};
};

class TxnClient final : private env::TimerTarget {
 public:
  using Done = absl::AnyInvocable<void(TxnResult result)>;

  // `env` and `groups` must outlive the client.
  TxnClient(const TxnOptions& options, env::Env* env, GroupAccess* groups);
  ~TxnClient() override;

  // `batch` contains user keys, and `op` must not be used elsewhere. `done` is
  // called once, in a later event. REQUIRES: the batch is not empty.
  // `level` replaces both write levels of the options for the batch or its
  // parts, so it must not be weaker than they are.
  void Execute(OpId op, txn::Batch batch, Done done,
               std::optional<wire::WriteLevel> level = {});
  // Like Execute, but makes only one attempt. For a caller that must read again
  // before the next one; it owns `locks`, and uses the following functions.
  void ExecuteOnce(txn::Batch batch, const TxnLocks& locks, Done done);
  // Returns the locks of the transaction `op`, which begins now.
  TxnLocks NewLocks(OpId op) const;
  // Begins the attempt after the `attempts`-th, which failed for `reason`.
  // Returns how long to wait before it asks for the locks.
  Nanos Restart(TxnLocks& locks, std::uint32_t attempts, wire::Outcome reason);
  // Returns the operation that asks `group` for the locks of the routing keys.
  static Operation LockOperation(txn::LockRequest::Kind kind, TxnLocks& locks,
                                 GroupId group, std::vector<std::string> keys);
  // Call when the transaction has ended. If it has committed, `groups` is the
  // number of groups that took part, and otherwise 0.
  void Unlock(TxnLocks locks, std::size_t groups);

  // Ends a transaction whose coordinator seems to be gone, and calls `done`
  // when all its groups know the outcome. `committed`: the transaction is known
  // to be committed.
  void ResolveOrphan(OpId txn, const std::vector<GroupId>& groups,
                     bool committed, absl::AnyInvocable<void()> done);
  // Tells `group`, after a short delay, that it may delete its record of `txn`.
  void Forget(GroupId group, OpId txn);

  // Handles the completion if this object sent the operation. Returns true for
  // every kBatch or kTxn operation and every request for locks only that was
  // addressed to a group (GroupAccess::SubmitTo), even if other code sent it.
  bool HandleCompletion(const Completion& completion);

  // Number of transactions that are undecided, or whose decision has not yet
  // reached all their groups.
  std::size_t open_transactions() const { return runs_.size(); }

 private:
  struct PartPosition {
    GroupId group;
    std::size_t index_in_part = 0;  // position in the part of that group
  };
  struct RunningTxn {
    OpId op;
    txn::Batch batch{};
    std::optional<wire::WriteLevel> level{};
    Done done{};  // empty once the caller has its response
    absl::AnyInvocable<void()> ended{};
    Nanos started_at = 0;
    TxnResult result{};
    TxnLocks locks{};
    bool single_attempt = false;  // see ExecuteOnce
    // Groups that have not answered a lock request.
    std::size_t pending_lock_requests = 0;
    bool lock_failed = false;
    // Where the expectations and operations of `batch` were sent.
    std::vector<PartPosition> expect_positions{};
    std::vector<PartPosition> op_positions{};
    // Null if one group has all keys.
    std::unique_ptr<txn::Coordinator> coordinator{};
    env::TimerId timer{};
    bool restart_pending = false;  // the timer will start a new attempt
    std::uint32_t timeouts = 0;    // how often requests got no response
  };
  using RunningTxns = std::map<std::uint64_t, RunningTxn>;
  struct SentRequest {
    std::uint64_t run_id = 0;
    GroupId group;
  };

  void OnTimer(std::uint64_t cookie) override;
  void Lock(std::uint64_t id, RunningTxn& run);
  void OnLocked(std::uint64_t id, RunningTxn& run,
                const Completion& completion);
  void Begin(std::uint64_t id, RunningTxn& run);
  txn::Coordinator::Parts SplitByGroup(RunningTxn& run) const;
  void SendBatch(std::uint64_t id, GroupId group, const txn::Batch& batch);
  void SendSteps(std::uint64_t id, RunningTxn& run);
  void Submit(std::uint64_t run, GroupId group, Operation operation);
  void OnBatch(std::uint64_t id, RunningTxn& run, const Completion& completion);
  void OnStep(std::uint64_t id, RunningTxn& run, GroupId group,
              const Completion& completion);
  // Reports the outcome to the caller, or retries the transaction.
  void FinishOrRetry(std::uint64_t id, RunningTxn& run);
  void RestartTransaction(std::uint64_t id, RunningTxn& run,
                          wire::Outcome reason);
  void NotifyCaller(RunningTxn& run, OpOutcome op_outcome);
  void CollectResults(RunningTxn& run) const;
  void SendForgets();

  const TxnOptions options_;
  env::Env* const env_;
  GroupAccess* const groups_;
  RandomStream backoff_random_;
  OpId last_txn_;
  std::uint64_t last_run_id_ = 0;
  std::uint64_t last_cookie_ = 0;
  RunningTxns runs_;
  std::map<std::uint64_t, SentRequest> sent_requests_;  // by cookie
  // Transactions that groups may forget. One message names many of them.
  std::map<GroupId, std::vector<OpId>> pending_forgets_;
  env::TimerId forget_timer_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_TXN_CLIENT_H_
