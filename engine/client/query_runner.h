// Executes one query on the groups of a cluster: requests the keys of each
// group, page by page, and combines the responses (engine/query/run.h).
//
// If a shard moves during the query, its former group refuses the request. Then
// the query starts again with the newest shard table, until its deadline. That
// is safe, because a query changes nothing. A snapshot query must read all
// groups at one point in time; it also starts again if that fails.
//
// A group refuses a query while a transaction has locked one of its keys. If
// the lock stays, the query starts again and blocks the writers of that group
// with a pin, as a snapshot query does for all groups.
//
// QueryRunner never yields: it uses only handlers and timers.
#ifndef WR_ENGINE_CLIENT_QUERY_RUNNER_H_
#define WR_ENGINE_CLIENT_QUERY_RUNNER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/client/operation.h"
#include "engine/env/env.h"
#include "engine/query/query.h"
#include "engine/query/run.h"
#include "engine/shard/table.h"
#include "engine/txn/pin.h"

namespace wringer::client {

// How the runner reaches the groups.
class GroupAccess {
 public:
  virtual ~GroupAccess() = default;
  // The newest shard table. Valid until the next call.
  virtual const shard::Table& Table() = 0;
  // Returns all groups, even those that own no keys. May return an empty list
  // if Table() already names all groups.
  virtual std::vector<GroupId> Groups() { return {}; }
  // Sends `operation` to `group`. The implementation must pass the completion
  // to the runner in a later event.
  virtual void SubmitTo(GroupId group, Operation operation) = 0;
};

struct QueryOptions {
  wire::ReadLevel level;         // default if the query sets none
  Nanos deadline = 3 * kSecond;  // default if the query sets none
  // Write level for pins, which must survive the loss of a leader.
  wire::WriteLevel pin_level{wire::WriteLevelKind::kQuorum, 0};
  // Limit of keys that one page reads.
  std::uint32_t max_examined = query::kMaxExamined;
};

class QueryRunner final : private env::TimerTarget {
 public:
  // `given`: the weakest read level that any group has delivered.
  using Done = absl::AnyInvocable<void(
      absl::StatusOr<query::QueryResult> response, wire::ReadLevel given)>;

  // `env` and `groups` must outlive the runner.
  QueryRunner(query::Query query, const QueryOptions& options, env::Env* env,
              GroupAccess* groups);

  // All operations of the query use the id `op`, which must not be used
  // elsewhere. `done` is called once, in a later event, and may delete the
  // runner. If the query failed, the status is
  //   kDeadlineExceeded   the time of the query has passed
  //   kUnavailable        a group does not answer
  //   kUnimplemented      the model has no queries at this read level
  //   kInvalidArgument    too many results, a sum overflows, or a response is
  //                       malformed
  void Start(OpId op, Done done);
  void OnCompleted(Completion& completion);
  // Stops the query and releases its pin. `done` is never called.
  void Cancel();
  // True if the locks of transactions have made the query start again.
  bool hit_locks() const { return !locked_groups_.empty(); }

 private:
  enum Timer : std::uint64_t { kDeadline, kPause };

  void OnTimer(std::uint64_t cookie) override;
  void BeginRound();
  // The groups whose writers must be blocked (engine/txn/pin.h) until they have
  // answered the first page.
  std::vector<GroupId> GroupsToPin() const;
  void SendPinSteps();
  void OnPinStepResponse(const Completion& completion);
  void Restart();
  // Sends the next requests, or ends the query if there are none.
  void Advance();
  void OnRefused(const Completion& completion);
  void Finish(absl::StatusOr<query::QueryResult> response);
  absl::Status DeadlineError() const;
  Nanos TimeLeft() const;

  const query::Query query_;
  const QueryOptions options_;
  env::Env* const env_;
  GroupAccess* const groups_;
  OpId op_;
  Done done_;
  Nanos started_at_ = 0;
  wire::ReadLevel delivered_level_;
  std::unique_ptr<query::Execution> run_;  // null in the pause before a restart
  std::uint32_t round_ = 0;  // counts starts, to drop old responses
  std::optional<txn::Pin> pin_;
  // Groups that have refused because of locks.
  std::set<GroupId> locked_groups_;
  // Pinned groups whose first page is missing.
  std::set<GroupId> unread_pinned_groups_;
  // The first round that may pin `locked_groups_`.
  std::uint32_t first_pin_round_ = 0;
  env::TimerId deadline_timer_;
  env::TimerId pause_timer_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_QUERY_RUNNER_H_
