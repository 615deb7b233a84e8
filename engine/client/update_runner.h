// Transactions that read first, and then decide what to write.
//
//   UpdateRunner updates(options, env, groups);
//   updates.Run(op, {"a", "b"},
//               [](const std::vector<txn::Version>& read) {
//                 return std::vector<txn::Op>{...};  // what to write
//               },
//               [](const UpdateResult& result) { ... });
//
// The write is a transaction (txn_client.h) that checks that the keys are
// unchanged. If one has changed or is locked, the update is retried from the
// start, until the deadline. The isolation level decides which keys are checked
// and how they are read:
//
//   serializable    checks all keys read; each may be read at a different time.
//                   If nothing is written, reads all keys at one moment
//   snapshot        checks the keys written; reads all keys at one moment
//   read committed  checks no keys; reads from any replica
//
// To get the values of one moment from several groups, the keys are read until
// two reads in a row agree. All keys then had these values between the two
// reads. Every version has its own tag, so every change is detected.
//
// The first attempt locks nothing between reading and writing. Later ones lock
// the keys when they read them (engine/replica/locks/lock_queue.h). So
// conflicting updates run one after the other, instead of making each other
// restart.
#ifndef WR_ENGINE_CLIENT_UPDATE_RUNNER_H_
#define WR_ENGINE_CLIENT_UPDATE_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "engine/client/txn_client.h"
#include "engine/txn/isolation.h"

namespace wringer::client {

struct UpdateOptions {
  TxnOptions txn;
  txn::Isolation isolation = txn::Isolation::kSerializable;
  // The read level for `serializable` and `snapshot`. It must be a level that
  // returns the newest state.
  wire::ReadLevel read_level;
};

struct UpdateResult {
  // As in TxnResult. Never kUnknown if there was nothing to write.
  OpOutcome op_outcome = OpOutcome::kUnknown;
  wire::Outcome reason = wire::Outcome::kOk;
  std::vector<txn::Version> read_versions{};  // in the order of the keys
  std::vector<txn::Op> writes{};              // of the last attempt
  // One for each write: the tag of the version that it replaced. Empty unless
  // op_outcome is kOk.
  std::vector<OpId> replaced_tags{};
  std::uint32_t group_count = 0;
  std::uint32_t attempts = 0;
  NodeId node{};
};

class UpdateRunner final : private env::TimerTarget {
 public:
  // Returns the writes for the versions that were read. Called after each read,
  // so possibly several times in one attempt. It may write only keys that were
  // read. `UpdateRunner` sets the tags.
  using ComputeWritesFn =
      std::function<std::vector<txn::Op>(const std::vector<txn::Version>&)>;
  using Done = absl::AnyInvocable<void(UpdateResult result)>;

  // `env` and `groups` must outlive this object.
  UpdateRunner(const UpdateOptions& options, env::Env* env,
               GroupAccess* groups);
  ~UpdateRunner() override;

  // `op` becomes the version tag of all written values. `done` is called once,
  // in a later event.
  // REQUIRES: `keys` is not empty and has no duplicates.
  void Run(OpId op, std::vector<std::string> keys, ComputeWritesFn decide,
           Done done);
  // Reads without writing. At level `strong`, all values are from one moment.
  // If the values of one group do not fit into one answer, the read fails. Its
  // reason is then kOk, because no node has refused it.
  void Read(OpId op, std::vector<std::string> keys, wire::ReadLevel level,
            Done done);
  // Handles the completion if this object sent the operation. Returns true for
  // every batch, transaction step or multi-key read that was sent with
  // SubmitTo, even by other code.
  bool HandleCompletion(const Completion& completion);
  TxnClient& transactions() { return transactions_; }
  const TxnClient& transactions() const { return transactions_; }

 private:
  struct Update {
    OpId op;
    std::vector<std::string> keys;
    ComputeWritesFn compute_writes;
    Done done;
    txn::Isolation isolation;
    wire::ReadLevel level;
    bool may_lock = false;
    TxnLocks locks{};
    Nanos started_at = 0;
    UpdateResult result{};
    // Tags of the previous read, if any.
    std::vector<OpId> previous_read_tags{};
    std::size_t missing_responses = 0;  // answers that are missing
    bool read_failed = false;           // a group failed in the current read
    env::TimerId timer{};
  };
  struct PendingRead {
    std::uint64_t update_id = 0;
    std::vector<std::size_t> key_indexes;  // indexes into Update::keys
  };

  void OnTimer(std::uint64_t cookie) override;
  void Begin(Update begun);
  void ReadKeys(std::uint64_t id);
  void OnRead(const PendingRead& asked, const Completion& completion);
  void OnAllRead(std::uint64_t id);
  void Commit(std::uint64_t id);
  void OnCommitted(std::uint64_t id, TxnResult committed);
  void ReadAgain(std::uint64_t id);
  void Finish(std::uint64_t id, OpOutcome op_outcome);

  const UpdateOptions options_;
  env::Env* const env_;
  GroupAccess* const groups_;
  TxnClient transactions_;
  std::uint64_t last_update_id_ = 0;
  std::uint64_t last_read_id_ = 0;
  std::map<std::uint64_t, Update> updates_;
  std::map<std::uint64_t, PendingRead> pending_reads_;  // by cookie
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_UPDATE_RUNNER_H_
