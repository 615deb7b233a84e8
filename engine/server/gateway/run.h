// A `CommandRun` is a sequence of Redis commands of one connection that take
// effect together. Comments call it a run; it is unrelated to a run of the
// simulator.
//
// If a run writes, or depends on keys that must not have changed (WATCH), it is
// one batch or one put: it is executed completely and exactly once, or not at
// all. Any other run is one read request, and its values are from one point in
// time. There are two exceptions: a read of several groups at a level other
// than `strong`, and a read that is too large for one message.
//
// A transaction (MULTI) is a run as well. A leaderless cluster guarantees less:
// see leaderless_run.h.
//
// A reply that is already known, like that of PING between two writes, keeps
// its place in the run.
#ifndef WR_ENGINE_SERVER_GATEWAY_RUN_H_
#define WR_ENGINE_SERVER_GATEWAY_RUN_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/server/gateway/gateway.h"
#include "engine/server/gateway/request.h"
#include "engine/server/gateway/task.h"

namespace wringer::gateway {

struct CommandRun {
  // Once a run has reached one of these limits, further commands wait for the
  // next run. The limits do not apply to transactions.
  static constexpr std::size_t kMaxItems = 128;
  static constexpr std::size_t kMaxBytes = 256 << 10;

  struct Item {
    int protocol = 2;
    Request request;  // if its command is null, `reply` is already known
    std::string reply;
    // If `put_count` > 0, this item is that many SETs without options, in
    // `encoded_puts`, and `request` is unused. Pipelined SETs are the most
    // common load, so this avoids one object per command.
    std::size_t put_count = 0;
    std::string encoded_puts{};
  };

  // True if a command with this `access` may join the run. kConnection stands
  // for a command whose reply is already known. Set `alone` for MSETNX: it
  // writes only if none of its keys exists, and that condition would stop the
  // other commands too.
  bool CanAdd(resp::Access access, bool alone) const;
  void Add(int protocol, Request request);
  // Adds a SET without options. REQUIRES: `has_writes` is true.
  void AddPut(OpId op, Slice key, Slice value);
  void AddReply(std::string reply);
  bool empty() const { return items.empty(); }

  std::vector<Item> items;
  // Conditions from WATCH: the transaction executes only if all of them hold.
  std::vector<txn::Expect> watch_conditions{};
  std::size_t commands = 0;
  std::size_t ops = 0;
  std::size_t bytes = 0;
  std::size_t rewriting_ops = 0;  // operations like APPEND that rewrite a value
  bool has_writes = false;
  bool needs_read_phase = false;  // execute it with StartPlannedRun
  bool sealed = false;            // takes no more commands
  bool transaction = false;       // MULTI: all replies form one array

  // About how many bytes of memory the run holds.
  std::size_t memory_bytes() const {
    return bytes + ops * sizeof(txn::Op) + items.size() * sizeof(Item);
  }
};

// Executes a run. REQUIRES: it has an operation, or watched keys.
Task* StartRun(Gateway* gateway, const Caller& caller, CommandRun run);

// Fast paths for a GET, or a SET without options, that arrived alone. These are
// the most common load, so they avoid building a `CommandRun`.
Task* StartGet(Gateway* gateway, const Caller& caller, Slice key);
Task* StartSet(Gateway* gateway, const Caller& caller, Slice key, Slice value);
// Writes the reply to GET.
void WriteGetReply(const LocalValue& got, resp::Writer& out);

// Returns the error reply for a command that got no result. Clients retry after
// errors such as TRYAGAIN, so only commands that were certainly not executed
// get such an error.
std::string FailureText(const Gateway& gateway,
                        const client::Completion& completion);

// A task that sends operations to the cluster, and gets their results.
class ClusterTask : public Task, protected OperationSink {
 public:
  ClusterTask(Gateway* gateway, const Caller& caller)
      : Task(caller.owner), gateway_(gateway), caller_(caller) {}

 protected:
  void Submit(client::Operation&& operation) {
    gateway_->cluster->Submit(caller_.lane_hint, std::move(operation), this);
  }
  // Ends the task with an error reply.
  void Refuse(Slice error);
  // Counts an operation that got no result, and ends the task with its error.
  void FinishWithFailure(const client::Completion& completion);

  Gateway* const gateway_;
  const Caller caller_;
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_RUN_H_
