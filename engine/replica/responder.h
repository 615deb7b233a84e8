// Tracks client requests from arrival to answer, and sends the replies. Each
// open request has a ticket, which is its id inside the replica.
//
// Every ticket is answered exactly once. A ticket that waits for the entry at
// (term, index) gets the result of exactly that entry. The term matters: if an
// entry of another term is executed at that index, the ticket's entry can never
// take effect, and the response is kNotLeader.
#ifndef WR_ENGINE_REPLICA_RESPONDER_H_
#define WR_ENGINE_REPLICA_RESPONDER_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/links/outbox.h"
#include "engine/replica/tickets.h"
#include "engine/session/result.h"

namespace wringer::replica {

class Responder {
 public:
  Responder(Outbox* outbox, ReplicaCounters* counters, Admission* admission)
      : outbox_(outbox), counters_(counters), admission_(admission) {}

  // Replies to requests that this node made itself go to `hook`, not to the
  // bus.
  void set_local_handler(NodeId self,
                         std::function<void(const wire::ClientReply&)> hook) {
    self_ = self;
    local_handler_ = std::move(hook);
  }

  // A request from kNoNode gets no reply.
  replication::Ticket Open(NodeId from, const wire::ClientRequest& request,
                           const Admission::AdmittedRequest& admitted = {});
  // If an earlier attempt of the write `request` waits in the log, with an
  // entry of `term`, lets `request` share its response and returns true.
  // Another entry would only add load: it cannot be executed before the first
  // one.
  bool JoinEarlierAttempt(NodeId from, const wire::ClientRequest& request,
                          Term term);
  OpenRequest* Find(replication::Ticket ticket) {
    return tickets_.Find(ticket);
  }
  std::size_t open_requests() const { return tickets_.size(); }
  replication::Ticket oldest_ticket() const { return tickets_.OldestTicket(); }

  // Answers and closes the ticket. Does nothing if it was answered before.
  void Respond(replication::Ticket ticket, wire::ClientReply reply);
  void Respond(replication::Ticket ticket, wire::Outcome outcome,
               NodeId hint = kNoNode);
  // Answers a request that has no ticket. If `outcome` is kWrongBootId, the
  // response includes `boot`, the number of this node's current boot.
  void Refuse(NodeId from, const wire::ClientRequest& request,
              wire::Outcome outcome, std::uint32_t boot = 0,
              NodeId hint = kNoNode);
  // Answers all tickets with kUnknown, or kUnavailable for reads. Call it when
  // this replica will never learn their outcome.
  void FailAll();
  // Answers the tickets that wait for an entry after `index` with kUnknown.
  // Call it when a snapshot or a new leader has removed these entries from the
  // log.
  void FailWaitersAfter(LogIndex index);

  // Call when the model has appended the request of `ticket` to its log.
  void OnAppended(replication::Ticket ticket, LogPosition at);
  void AwaitApply(replication::ReplyAfterApply waiter) {
    waiters_.Add(std::move(waiter));
  }
  bool IsAwaited(LogPosition position) const {
    return waiters_.Contains(position);
  }
  // Call when the entry at `executed` has produced `result`. Appends to
  // `*replies` the replies for the tickets that waited for this entry; the
  // caller sends them when their promises hold. Tickets that waited for another
  // entry at this index are answered immediately.
  void OnExecuted(LogPosition executed, const session::Result& result,
                  std::vector<replication::Reply>* replies);
  // Returns the reply for a write whose entry was executed before the model
  // allowed the reply (for example, more replicas had to store the entry
  // first). The result comes from the ticket, because the session may have
  // dropped it. The reply is kUnknown if this replica has not executed the
  // waiter's entry.
  wire::ClientReply TakeDeferredReply(
      const replication::ReplyAfterApply& waiter);
  static wire::ClientReply ReplyOf(const ReadResult& response,
                                   const wire::ReadLevel& delivered);

 private:
  static wire::ClientReply ReplyOf(const session::Result& result,
                                   const wire::WriteLevel& delivered);
  void Send(NodeId to, const wire::ClientReply& reply);

  Outbox* const outbox_;
  ReplicaCounters* const counters_;
  Admission* const admission_;
  NodeId self_;
  std::function<void(const wire::ClientReply&)> local_handler_;
  Tickets tickets_;
  ApplyWaiters waiters_;
  // The tickets of the entries that are not executed yet, sorted by index.
  FlatQueue<std::pair<LogIndex, replication::Ticket>> unapplied_tickets_;
  std::string body_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_RESPONDER_H_
