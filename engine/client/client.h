// A client of the cluster. It keeps sessions, retries requests, follows
// redirects, and decides whether an operation succeeded. Uses only handlers and
// timers, no fiber.
//
//  1. One operation is one request. Every attempt carries the same client id
//     and sequence number, so that the session table executes it only once.
//     (A request without an open attempt may get a new number: see
//     AssignNewSeq.)
//  2. An attempt is open from when it is sent until a response to this attempt
//     says that it was not executed and never will be.
//  3. The result is ok if any attempt succeeded, failed if the client gave up
//     and no attempt is open, and unknown if it gave up while an attempt is
//     open. A read has no effect, so a read without a response has failed.
//  4. Without sessions, a write with an open attempt is never sent again: the
//     cluster could execute it twice. Each attempt carries the boot number of
//     the target node, so the node rejects a late copy after it restarts.
//  5. Every response has a token: the version of the state that it came from.
//     The client merges all tokens and sends the result with every request.
//     So a read of level `session` never returns an older state, and a
//     leaderless coordinator gives each write a higher version than the last.
//  6. An attempt says how long the client waits for it, so that the node can
//     drop or refuse it (engine/replica/admission.h). Requests that use or
//     release locks, or move shards, do not, because others wait for them. So
//     a transaction is refused before it holds locks, and not halfway.
//  7. An attempt that the retry budget does not allow is withheld. It counts
//     toward max_attempts and is never open. The client goes on as if the node
//     had repeated its last behavior: a refusal for overload, or no response.
//  8. A step of a transaction is repeated at the same node as soon as it takes
//     much longer than usual, because its keys stay locked while it waits. So
//     is an Operation::urgent. This attempt does not count toward max_attempts,
//     and the timeout runs on.
//  9. A request for locks waits for at most half of its deadline. Otherwise an
//     overloaded key would go only to transactions without time to commit.
// 10. If the connection breaks, the attempt stays open, but the client does not
//     wait for its timeout. It looks for another node during the rest of that
//     time, and these attempts do not count toward max_attempts.
// 11. Neither does a prompt refusal of a node that cannot serve, such as a
//     follower: up to two for each node, and then one every 20 ms. router.h
//     chooses the next node.
//
// The client opens a session before the first operation, and again, with a new
// client id, when the cluster does not know the session any more. Sequence
// numbers continue through all sessions of a client. Operations wait for the
// session, and fail if their deadline passes before they were sent. An
// operation that was refused because its session was evicted is sent again in
// the new session, but only if it has no open attempt.
#ifndef WR_ENGINE_CLIENT_CLIENT_H_
#define WR_ENGINE_CLIENT_CLIENT_H_

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/client/operation.h"
#include "engine/client/options.h"
#include "engine/client/retry_budget.h"
#include "engine/client/router.h"
#include "engine/env/env.h"
#include "engine/wire/messages.h"

namespace wringer::client {

class Client final : public env::MessageReceiver, private env::TimerTarget {
 public:
  // REQUIRES: Validate(options) is ok. `env` and `sink` must outlive the
  // client.
  Client(const ClientOptions& options, env::Env* env, CompletionSink* sink);

  // Registers as receiver of the bus and opens the first session.
  void Start();
  // The sink is never called from inside Submit. Operations submitted before
  // Start() are queued until Start().
  void Submit(Operation operation);

  // Ends the operations for which `moved` is true, as if the group had answered
  // kWrongShard. The outcome of a write with an open attempt is unknown.
  void CancelMoved(absl::FunctionRef<bool(const Operation&)> moved);

  // Replaces options.nodes, when a node has joined or left the cluster.
  void SetNodes(std::vector<NodeId> nodes);

  void OnMessage(NodeId from, Slice bytes) override;
  void OnDisconnected(NodeId node) override;

  std::size_t outstanding() const { return pending_.size() + queued_.size(); }
  ClientId session() const { return client_id_; }

 private:
  // A request that is being executed. Invariant: the timer is armed, either for
  // the timeout of the current attempt or for the pause before the next one.
  struct PendingRequest {
    Operation operation;
    ClientId client;  // the session in which it is executed
    Nanos submitted_at = 0;
    std::uint32_t attempts = 0;
    // Attempts that were not sent (rule 7).
    std::uint32_t withheld_attempts = 0;
    std::uint32_t redirects = 0;
    std::uint32_t lock_refusals = 0;  // attempts refused because of a lock
    std::uint32_t target_boot = 0;    // boot number in the latest attempt
    // Attempts that were refused with kWrongBootId.
    std::uint32_t boot_mismatches = 0;
    NodeId target;                      // node of the latest attempt
    Nanos sent_at = 0;                  // when it was sent
    std::uint32_t prompt_refusals = 0;  // rule 11
    std::uint32_t repeats = 0;          // attempts before a timeout (rule 8)
    bool repeat_due = false;            // the timer is set for a repeat
    // Rule 10: when the broken attempt would have timed out (0: none broke),
    // and the attempts that were sent before then.
    Nanos failover_until = 0;
    std::uint32_t failover_attempts = 0;
    Router::NodeSearch search;
    // Attempts that may have been executed or may still be.
    absl::InlinedVector<std::uint32_t, 4> open_attempts;
    bool in_backoff = false;  // pausing before the next attempt
    // Why the latest attempt was withheld; kNone if it was sent.
    RetryBudget::NodeCondition withhold_reason =
        RetryBudget::NodeCondition::kNone;
    wire::Outcome last_refusal = wire::Outcome::kUnknown;
    env::TimerId timer;
  };
  using Requests = std::map<RequestSeq, PendingRequest>;

  struct QueuedOperation {
    Operation operation;
    Nanos submitted_at = 0;
    // As in PendingRequest. They are 0, except after Requeue.
    std::uint32_t attempts = 0;
    std::uint32_t lock_refusals = 0;
  };

  void OnTimer(std::uint64_t cookie) override;
  // Pauses for `pause` before the first attempt; 0: no pause.
  void OpenSession(Nanos pause);
  void OnSessionOpened(bool ok);
  void OnSessionUnknown(Requests::iterator it);
  // Puts the operation back into the queue, to be sent in the next session.
  void Requeue(Requests::iterator it);
  void Launch(QueuedOperation&& queued, Nanos pause);
  // Returns true if `operation` can be sent now. Most operations must wait for
  // the session, which only a leader can open; some reads need no session.
  bool MayLaunch(const Operation& operation) const;
  // Returns true if `operation` may bypass the queue and max_outstanding.
  bool MayBypassQueue(const Operation& operation) const;
  // The number of pending requests that have met a lock.
  std::size_t CountLockWaiters() const;
  void LaunchQueued();
  // Launches the queued reads that do not need an open session.
  void LaunchSessionlessReads();
  // Fails the queued operations whose deadline has passed, and arms a timer for
  // the next deadline.
  void ExpireQueued();
  void FailQueued(QueuedOperation queued, wire::Outcome reason);
  void ArmQueueTimer();
  // How long an operation may stay in the queue.
  Nanos QueueTimeout() const;
  // Sends the next attempt to request.target, or withholds it.
  void StartAttempt(RequestSeq seq, PendingRequest& request);
  void SendAttempt(RequestSeq seq, PendingRequest& request);
  // Sends an attempt that ends after `wait`, and sets the timer.
  void Transmit(RequestSeq seq, PendingRequest& request, Nanos wait);
  void RepeatAttempt(RequestSeq seq, PendingRequest& request);
  // A probe has the sequence number 0. It uses the key of `operation`.
  void SendDueProbes(const Operation& operation);
  void SendRequest(NodeId node, Nanos timeout);  // sends `request_`
  void OnWithheldAttemptEnd(Requests::iterator it);
  // How long to wait for the response to the next attempt.
  Nanos AttemptTimeout(const PendingRequest& request) const;
  // The boot number to put into a request to `node`; 0 if unknown or not
  // needed.
  std::uint32_t BootOf(NodeId node, wire::OpKind kind) const;
  void OnReply(NodeId from, wire::ClientReply reply);
  void OnRefused(Requests::iterator it, NodeId from,
                 const wire::ClientReply& reply);
  void RetryAfterRefusal(Requests::iterator it, NodeId from,
                         const wire::ClientReply& reply);
  // `expected`: the node had already failed to respond.
  void OnConnectionBroken(Requests::iterator it, bool expected);
  bool IsFailingOver(const PendingRequest& request) const;
  // Sends the request to the same node again, after a short pause.
  void AwaitUnlock(Requests::iterator it);
  Requests::iterator AssignNewSeq(Requests::iterator it);
  // Sends the write again, with the node's current boot number.
  void ResendWithNewBoot(Requests::iterator it);
  // Sends the request again to `next`, immediately if `prompt`, else after a
  // pause. Gives up after max_attempts. If rule 4 forbids sending it again,
  // waits for a late response.
  void Retry(Requests::iterator it, NodeId next, bool prompt);
  bool MaySendAgain(const PendingRequest& request) const;
  bool HasAttemptsLeft(const PendingRequest& request) const;
  // The time until the client gives up: at the deadline, or earlier if rule 4
  // forbids another attempt.
  Nanos TimeLeft(const PendingRequest& request) const;
  void GiveUp(Requests::iterator it);
  void Finish(Requests::iterator it, OpOutcome op_outcome, NodeId node,
              wire::ClientReply* reply);
  void RearmTimer(RequestSeq seq, PendingRequest& request, Nanos after);
  Nanos Backoff(std::uint32_t attempts);
  // The pause before the next attempt of `request`.
  Nanos RetryPause(const PendingRequest& request);
  // Returns the highest sequence number up to which all requests were answered
  // or given up.
  RequestSeq AcknowledgedSeq() const;

  ClientOptions options_;  // only `nodes` changes
  env::Env* const env_;
  CompletionSink* const sink_;
  RandomStream backoff_random_;
  Router router_;
  RetryBudget budget_;
  std::uint32_t probes_sent_ = 0;
  Nanos write_latency_ = 0;  // a moving average; 0: unknown

  ClientId client_id_;
  std::uint32_t session_generation_ = 0;  // number of client ids used so far
  bool registered_ = false;
  bool session_deferred_ = false;  // see ClientOptions::session_on_demand
  RequestSeq next_seq_{1};
  wire::SessionToken own_token_;
  wire::SessionToken& token_;  // own_token_, or one of options_.shared_tokens
  // After a shard has moved to this group, its `session` reads are sent as
  // `strong` until one `strong` read succeeds. Then the epoch of the move is
  // added here.
  std::set<ShardEpoch> seen_move_epochs_;
  // Used only without sessions: the boot number of each node. A node reports it
  // when it refuses this client's first write with kWrongBootId.
  std::map<NodeId, std::uint32_t> boot_by_node_;

  Requests pending_;  // includes registrations of sessions
  std::deque<QueuedOperation> queued_;
  env::TimerId queue_timer_;
  wire::ClientRequest request_;  // reused to avoid allocations, like body_
  std::string body_;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_CLIENT_H_
