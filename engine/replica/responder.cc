#include "engine/replica/responder.h"

#include <utility>

#include "engine/replica/lock_waiters.h"

namespace wringer::replica {

using replication::Reply;
using replication::ReplyAfterApply;
using replication::Ticket;
using wire::ClientReply;
using wire::ClientRequest;
using wire::Outcome;

Ticket Responder::Open(NodeId from, const ClientRequest& request,
                       const Admission::AdmittedRequest& admitted) {
  Ticket ticket;
  OpenRequest& open = tickets_.Open(&ticket);
  open.from = from;
  open.client = request.command.client;
  open.seq = request.command.seq;
  open.op = request.command.op;
  open.attempt = request.attempt;
  open.kind = request.command.kind;
  open.key = request.command.key;
  if (wire::IsRead(open.kind) && open.kind != wire::OpKind::kGet) {
    open.encoded_read = request.command.value;
  }
  open.epoch = request.command.epoch;
  open.requested_write_level = request.write_level;
  open.admitted = admitted;
  open.keys_to_reserve = LockWaiters::KeysToReserve(request);
  return ticket;
}

bool Responder::JoinEarlierAttempt(NodeId from, const ClientRequest& request,
                                   Term term) {
  if (request.attempt <= 1) return false;
  OpenRequest* const first = tickets_.FindIf([&](const OpenRequest& open) {
    return open.seq == request.command.seq &&
           open.client == request.command.client && open.from == from &&
           open.entry_term == term;
  });
  if (first == nullptr) return false;
  std::vector<std::uint32_t>& joined = first->joined_attempts;
  const std::uint32_t last = joined.empty() ? first->attempt : joined.back();
  if (request.attempt <= last) return false;
  joined.push_back(request.attempt);
  return true;
}

void Responder::Respond(Ticket ticket, ClientReply reply) {
  OpenRequest* open = tickets_.Find(ticket);
  if (open == nullptr) return;
  reply.client = open->client;
  reply.seq = open->seq;
  reply.attempt = open->attempt;
  const NodeId to = open->from;
  admission_->OnResponded(
      open->admitted,
      reply.outcome == Outcome::kOk || reply.outcome == Outcome::kLocked);
  const std::vector<std::uint32_t> joined = std::move(open->joined_attempts);
  tickets_.Close(ticket);
  Send(to, reply);
  for (const std::uint32_t attempt : joined) {
    reply.attempt = attempt;
    Send(to, reply);
  }
}

void Responder::Respond(Ticket ticket, Outcome outcome, NodeId hint) {
  ClientReply reply;
  reply.outcome = outcome;
  reply.leader_hint = hint;
  Respond(ticket, std::move(reply));
}

void Responder::Refuse(NodeId from, const ClientRequest& request,
                       Outcome outcome, std::uint32_t boot, NodeId hint) {
  ClientReply reply;
  reply.client = request.command.client;
  reply.seq = request.command.seq;
  reply.attempt = request.attempt;
  reply.outcome = outcome;
  reply.boot_id = boot;
  reply.leader_hint = hint;
  Send(from, reply);
}

void Responder::FailAll() {
  waiters_.Clear();
  unapplied_tickets_.clear();
  while (tickets_.size() > 0) {
    const Ticket ticket = tickets_.OldestTicket();
    const bool read = wire::IsRead(tickets_.Find(ticket)->kind);
    Respond(ticket, read ? Outcome::kUnavailable : Outcome::kUnknown);
  }
}

void Responder::FailWaitersAfter(LogIndex index) {
  ReplyAfterApply waiter;
  while (waiters_.TakeAfter(index, &waiter)) {
    Respond(waiter.ticket, Outcome::kUnknown);
  }
}

void Responder::OnAppended(Ticket ticket, LogPosition at) {
  if (OpenRequest* open = tickets_.Find(ticket)) open->entry_term = at.term;
  const LogIndex index = at.index;
  // If `index` is used again, the log was truncated. Forget the lost entries.
  while (!unapplied_tickets_.empty() &&
         unapplied_tickets_.back().first >= index) {
    unapplied_tickets_.pop_back();
  }
  unapplied_tickets_.emplace_back(index, ticket);
}

void Responder::OnExecuted(LogPosition executed, const session::Result& result,
                           std::vector<Reply>* replies) {
  Ticket unclaimed;
  while (!unapplied_tickets_.empty() &&
         unapplied_tickets_.front().first <= executed.index) {
    const auto [index, ticket] = unapplied_tickets_.front();
    if (index == executed.index) unclaimed = ticket;
    unapplied_tickets_.pop_front();
  }
  ReplyAfterApply waiter;
  while (waiters_.TakeUpTo(executed.index, &waiter)) {
    if (waiter.position.index < executed.index) {
      // A replica snapshot replaced the state at this index, so the result of
      // the entry is not known.
      Respond(waiter.ticket, Outcome::kUnknown);
      continue;
    }
    if (waiter.position != executed) {
      // An entry of another leader was executed at this index.
      Respond(waiter.ticket, Outcome::kNotLeader);
      continue;
    }
    if (result.position != executed && result.outcome == Outcome::kOk) {
      ++counters_->retries_deduplicated;
    }
    replies->push_back({.ticket = waiter.ticket,
                        .reply = ReplyOf(result, waiter.delivered_level),
                        .promise = waiter.promise});
    if (waiter.ticket == unclaimed) unclaimed = Ticket{};
  }
  if (unclaimed == Ticket{}) return;
  if (OpenRequest* open = tickets_.Find(unclaimed)) {
    open->executed_position = executed;
    open->deferred_reply = ReplyOf(result, {});
  }
}

ClientReply Responder::TakeDeferredReply(const ReplyAfterApply& waiter) {
  ClientReply reply;
  reply.outcome = Outcome::kUnknown;
  OpenRequest* open = tickets_.Find(waiter.ticket);
  if (open == nullptr || open->executed_position != waiter.position)
    return reply;
  reply = std::move(open->deferred_reply);
  if (reply.outcome == Outcome::kOk) reply.write_level = waiter.delivered_level;
  return reply;
}

ClientReply Responder::ReplyOf(const session::Result& result,
                               const wire::WriteLevel& delivered) {
  ClientReply reply;
  reply.outcome = result.outcome;
  if (result.outcome != Outcome::kOk) return reply;
  reply.found = result.found;
  reply.cas_applied = result.cas_applied;
  reply.tag = result.tag;
  reply.value = result.value;
  reply.is_record = result.is_record;
  reply.write_level = delivered;
  reply.position = result.position;
  reply.token = {result.position.index, result.position.term.value()};
  return reply;
}

ClientReply Responder::ReplyOf(const ReadResult& response,
                               const wire::ReadLevel& delivered) {
  ClientReply reply;
  reply.found = response.found;
  reply.tag = response.tag;
  if (response.found) reply.value = response.value;
  reply.is_record = response.is_record;
  reply.read_level = delivered;
  reply.position = response.position;
  reply.token = {response.position.index, response.position.term.value()};
  return reply;
}

void Responder::Send(NodeId to, const ClientReply& reply) {
  if (to == kNoNode) return;
  if (local_handler_ && to == self_) return local_handler_(reply);
  body_.clear();
  wire::EncodeReply(reply, &body_);
  outbox_->Send(to, wire::FrameKind::kClientReply, body_);
}

}  // namespace wringer::replica
