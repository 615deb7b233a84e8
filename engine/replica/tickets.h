// The client requests that a node has not answered yet, and those among them
// that wait for a log entry to be executed. A ticket is the id of such a
// request.
#ifndef WR_ENGINE_REPLICA_TICKETS_H_
#define WR_ENGINE_REPLICA_TICKETS_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/replica/admission.h"
#include "engine/replication/replicator.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

struct OpenRequest {
  NodeId from;  // where the response goes
  ClientId client;
  RequestSeq seq;
  OpId op;
  std::uint32_t attempt = 0;
  // Later attempts that get the same response (Responder::JoinEarlierAttempt),
  // ascending.
  std::vector<std::uint32_t> joined_attempts;
  Term entry_term;  // the term of its log entry; 0 if it has none
  wire::OpKind kind = wire::OpKind::kGet;
  std::string key;
  std::string encoded_read;  // kRead, kQuery, kMeasure: the encoded request
  ShardEpoch epoch;          // epoch of the client's shard table
  wire::WriteLevel requested_write_level;
  Admission::AdmittedRequest admitted;
  // The keys to reserve for the request if it meets a lock (lock_waiters.h).
  std::vector<std::string> keys_to_reserve;
  // Reads: the level that the reply claims, and whether the model must confirm
  // the read before the reply is sent.
  wire::ReadLevel delivered_read_level;
  bool needs_confirmation = false;
  // A reply that may not be sent yet. For a read, the model must still confirm
  // it. For a write, the entry at `executed_position` must still reach more
  // replicas.
  wire::ClientReply deferred_reply;
  LogPosition executed_position;
};

class Tickets {
 public:
  // Opens a ticket. The caller fills in the request.
  OpenRequest& Open(replication::Ticket* ticket) {
    *ticket = next_;
    ++next_;
    return open_.try_emplace(open_.end(), *ticket)->second;
  }
  // Null if the ticket was answered.
  OpenRequest* Find(replication::Ticket ticket) {
    const auto it = open_.find(ticket);
    return it == open_.end() ? nullptr : &it->second;
  }
  // The oldest open request that `is` accepts; null if there is none.
  template <typename Predicate>
  OpenRequest* FindIf(Predicate is) {
    for (auto& [ticket, open] : open_) {
      if (is(open)) return &open;
    }
    return nullptr;
  }
  void Close(replication::Ticket ticket) { open_.erase(ticket); }
  std::size_t size() const { return open_.size(); }
  // The oldest open ticket; 0 if there is none.
  replication::Ticket OldestTicket() const {
    return open_.empty() ? replication::Ticket{} : open_.begin()->first;
  }

 private:
  replication::Ticket next_{1};
  std::map<replication::Ticket, OpenRequest> open_;
};

// Replies that wait for the execution of a log entry, sorted by log index.
class ApplyWaiters {
 public:
  void Add(replication::ReplyAfterApply waiter) {
    auto place = waiting_.end();
    while (place != waiting_.begin() &&
           std::prev(place)->position.index > waiter.position.index) {
      --place;
    }
    waiting_.insert(place, std::move(waiter));
  }
  // Takes the first reply that waits for an index up to `index`. False if there
  // is none.
  bool TakeUpTo(LogIndex index, replication::ReplyAfterApply* waiter) {
    if (waiting_.empty() || waiting_.front().position.index > index)
      return false;
    *waiter = std::move(waiting_.front());
    waiting_.pop_front();
    return true;
  }
  // Takes the last reply that waits for an index after `index`. False if there
  // is none.
  bool TakeAfter(LogIndex index, replication::ReplyAfterApply* waiter) {
    if (waiting_.empty() || waiting_.back().position.index <= index)
      return false;
    *waiter = std::move(waiting_.back());
    waiting_.pop_back();
    return true;
  }
  bool Contains(LogPosition position) const {
    for (const replication::ReplyAfterApply& waiter : waiting_) {
      if (waiter.position == position) return true;
    }
    return false;
  }
  void Clear() { waiting_.clear(); }

 private:
  FlatQueue<replication::ReplyAfterApply> waiting_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_TICKETS_H_
