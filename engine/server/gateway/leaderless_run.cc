#include "engine/server/gateway/leaderless_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/client/batches.h"
#include "engine/server/gateway/reply_stream.h"

namespace wringer::gateway {

using client::Completion;
using client::OpOutcome;
using resp::CommandId;
using txn::Op;
using txn::OpResult;
using wire::OpKind;

namespace {

// Larger replies are given to the client in parts.
constexpr std::size_t kPartBytes = 1 << 20;

std::string NotSupported(Slice what, Slice why, Slice remedy) {
  return absl::StrCat("ERR ", what,
                      " is not supported by the replication model quorum: it ",
                      why, "; ", remedy, "a cluster with model = \"raft\"");
}

class LeaderlessRun final : public ClusterTask {
 public:
  LeaderlessRun(Gateway* gateway, const Caller& caller, CommandRun run)
      : ClusterTask(gateway, caller),
        run_(std::move(run)),
        replies_(&run_, caller.protocol, gateway->env->clock) {}

  // Begins the next operation, or ends the task if `run_` has no more.
  void Next() {
    for (; item_ < run_.items.size(); ++item_, op_ = 0, deleted_ = 0) {
      const std::vector<Op>& ops = run_.items[item_].request.ops;
      if (op_ == ops.size()) continue;
      const Op& op = ops[op_];
      if (op.kind == Op::Kind::kAdd) return Add(op);
      const bool puts =
          op.kind == Op::Kind::kPut || op.kind == Op::Kind::kPutWithExpiry;
      return puts ? Write(OpKind::kPut, op) : Read(op);
    }
    std::string rest;
    replies_.Write(&rest);
    Finish(rest);
  }

 private:
  const Op& CurrentOp() const { return run_.items[item_].request.ops[op_]; }

  void Read(const Op& op) {
    client::Operation operation;
    operation.kind = OpKind::kGet;
    operation.key = op.key;
    operation.read_level = caller_.read_level;
    Submit(std::move(operation));
  }

  void Add(const Op& op) {
    client::Operation operation = client::BatchOperation(
        op.op, {.expects = {}, .ops = {op}}, caller_.write_level);
    operation.key = op.key;
    Submit(std::move(operation));
  }

  void Write(OpKind kind, const Op& op) {
    client::Operation operation;
    operation.kind = kind;
    operation.key = op.key;
    operation.value = op.value;
    operation.write_level = caller_.write_level;
    if (op.kind == Op::Kind::kPutWithExpiry) {
      // There is no leader, so use the clock of this node.
      const Nanos now = op.expiry.from_now ? gateway_->env->clock->Wall() : 0;
      operation.time = op.expiry.time + now / kMillisecond;
    }
    Submit(std::move(operation));
  }

  void OnOperationDone(Completion& completion) override {
    // A client that has disconnected does not expect its other commands to be
    // executed.
    if (abandoned()) return Finish({});
    if (completion.op_outcome != OpOutcome::kOk) return Fail(completion);
    const OpKind kind = completion.operation.kind;
    if (kind == OpKind::kGet) {
      wire::ClientReply& reply = completion.reply;
      // Only a strong read proves that there is nothing to delete. A weaker
      // read may miss a value that another replica has.
      const bool strong =
          caller_.read_level.kind == wire::ReadLevelKind::kStrong;
      if (CurrentOp().kind == Op::Kind::kDelete && (reply.found || !strong)) {
        had_value_ = reply.found;
        return Write(OpKind::kDelete, CurrentOp());
      }
      held_ += reply.value.size();
      if (run_.items[item_].request.command->id == CommandId::kVersions) {
        ShowVersions(reply);
      } else {
        OpResult result;
        result.found = reply.found;
        result.is_record = reply.is_record;
        result.number = std::int64_t(reply.value.size());
        result.value = std::move(reply.value);
        replies_.Add(std::move(result));
      }
    } else if (kind == OpKind::kBatch) {
      auto result = client::BatchResultOf(completion);
      if (!result.ok() || result->results.size() != 1) return Fail(completion);
      replies_.Add(std::move(result->results.front()));
    } else {
      OpResult result;
      result.found = kind == OpKind::kDelete && had_value_;
      replies_.Add(std::move(result));
      if (kind == OpKind::kDelete) ++deleted_;
    }
    ++op_;
    if (held_ < kPartBytes) return Next();
    held_ = 0;
    std::string part;
    replies_.Write(&part);
    if (DeliverPartialReplies(part)) Next();
  }

  void OnResume() override { Next(); }

  // Replies with the newest value and the values written concurrently with it.
  void ShowVersions(const wire::ClientReply& reply) {
    CommandRun::Item& item = run_.items[item_];
    resp::Writer out(item.protocol, &item.reply);
    out.Array(reply.sibling_values.size() + (reply.found ? 1 : 0));
    if (reply.found) out.Bulk(reply.value);
    for (const std::string& other : reply.sibling_values) out.Bulk(other);
    item.request.command = nullptr;  // the reply is known
  }

  std::string TextOf(const Completion& completion) const {
    if (deleted_ > 0) {
      return absl::StrCat("UNKNOWN only ", deleted_,
                          " of the keys are known to be deleted: too few nodes "
                          "responded for the others");
    }
    if (completion.reason == wire::Outcome::kUnsupported &&
        completion.operation.kind == OpKind::kPut &&
        completion.operation.time) {
      return "ERR not executed: a time to live is not supported with versions "
             "= "
             "\"keep\" or \"merge\"";
    }
    if (completion.reason == wire::Outcome::kNoSpace ||
        completion.reason == wire::Outcome::kOverloaded ||
        completion.reason == wire::Outcome::kUnsupported) {
      return FailureText(*gateway_, completion);
    }
    return completion.op_outcome == OpOutcome::kUnknown
               ? "UNKNOWN it may have taken effect: too few nodes responded"
               : "TRYAGAIN not executed: too few nodes responded";
  }

  // Answers the current command, and those after it, with errors.
  void Fail(const Completion& completion) {
    if (replies_.mid_reply()) return AbortConnection();
    const std::string text = TextOf(completion);
    std::string replies;
    const std::size_t errors = replies_.Fail(
        text, "TRYAGAIN not executed: an earlier command got no response",
        &replies);
    GatewayStats& stats = gateway_->stats;
    ++(text.starts_with("UNKNOWN") ? stats.unknown_outcomes
                                   : stats.failed_commands);
    stats.failed_commands += errors - 1;
    Finish(replies);
  }

  CommandRun run_;
  ReplyStream replies_;
  std::size_t item_ = 0;     // the current command
  std::size_t op_ = 0;       // its current operation
  std::size_t deleted_ = 0;  // keys deleted by the current command
  std::size_t held_ = 0;     // bytes of values not yet sent
  bool had_value_ = false;   // the key being deleted had a value
};

}  // namespace

std::string LeaderlessError(const Request& request, bool merges) {
  const Op& op = request.ops.front();
  const bool plain = op.when == Op::When::kAlways && !op.returns_old &&
                     !op.has_match_condition();
  const bool deletes = op.kind == Op::Kind::kDelete && !op.returns_old &&
                       !op.has_match_condition();
  const std::string name = absl::StrCat("'", request.command->name, "'");
  if (op.kind == Op::Kind::kAdd && plain && merges) return {};
  if (op.kind == Op::Kind::kGetExpiry) {
    return NotSupported(name, "does not return expiry times", "use ");
  }
  const bool puts =
      op.kind == Op::Kind::kPut ||
      (op.kind == Op::Kind::kPutWithExpiry && op.expiry != Op::Expiry());
  if (!request.writes() || deletes) return {};
  if (!puts || !plain || request.requires_absent_keys()) {
    const bool set = request.command->id == resp::CommandId::kSet;
    return NotSupported(op.has_match_condition() ? name + " with a comparison"
                        : set ? name + " with NX, XX, GET or KEEPTTL"
                              : name,
                        "cannot read and write a key atomically", "use ");
  }
  if (request.ops.size() == 1) return {};
  return NotSupported(name + " of several keys",
                      "cannot write several keys atomically",
                      "send a SET for each key, or use ");
}

std::string LeaderlessRangeError(const resp::CommandInfo& command) {
  return NotSupported(absl::StrCat("'", command.name, "'"),
                      "reads one key at a time", "use ");
}

std::string LeaderlessTxnError() {
  return NotSupported("MULTI with more than one operation",
                      "cannot execute several operations atomically",
                      "send them without MULTI, or use ");
}

Task* StartLeaderlessRun(Gateway* gateway, const Caller& caller,
                         CommandRun run) {
  auto* const task = new LeaderlessRun(gateway, caller, std::move(run));
  task->Next();
  return task;
}

}  // namespace wringer::gateway
