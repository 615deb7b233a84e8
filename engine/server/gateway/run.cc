#include "engine/server/gateway/run.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/client/batches.h"
#include "engine/server/gateway/leaderless_run.h"
#include "engine/server/gateway/reply_stream.h"
#include "engine/txn/participant.h"

namespace wringer::gateway {

using client::Completion;
using client::OpOutcome;
using txn::Op;
using txn::OpResult;
using wire::OpKind;

bool CommandRun::CanAdd(resp::Access access, bool alone) const {
  if (items.empty()) return true;
  if (sealed || commands >= kMaxItems || bytes >= kMaxBytes) {
    return false;
  }
  if (access == resp::Access::kConnection) return true;
  return !alone && has_writes == (access == resp::Access::kWrite);
}

void CommandRun::Add(int protocol, Request request) {
  ++commands;
  ops += request.ops.size();
  bytes += request.bytes;
  has_writes |= request.writes();
  needs_read_phase |= IsRename(request.command->id) ||
                      (transaction && request.requires_absent_keys());
  // A write that returns a value is the last command of this `CommandRun`
  // (run.h), because that one value may reach the batch's limit for returned
  // bytes. (MULTI ignores `sealed`.)
  const bool returns_old =
      request.writes() && (request.ops.front().returns_old ||
                           request.ops.front().kind == Op::Kind::kGet);
  sealed |= request.requires_absent_keys() || returns_old;
  // A batch that writes more than txn::kMaxWrittenBytes is refused as a whole.
  // A short command such as APPEND may write a value of the maximum size, so
  // end the run before such commands can reach that limit.
  for (const Op& op : request.ops) {
    rewriting_ops += op.kind != Op::Kind::kPut &&
                     op.kind != Op::Kind::kDelete && !txn::OnlyReads(op);
  }
  sealed |= rewriting_ops >= txn::kMaxWrittenBytes / txn::kMaxValueBytes - 8;
  items.push_back(
      {.protocol = protocol, .request = std::move(request), .reply = {}});
}

void CommandRun::AddPut(OpId op, Slice key, Slice value) {
  if (items.back().put_count == 0) {
    items.push_back({.protocol = 2, .request = {}, .reply = {}});
  }
  ++items.back().put_count;
  txn::AppendBlindPut(op, key, value, &items.back().encoded_puts);
  ++commands;
  ++ops;
  constexpr std::size_t kPutBytes = 24;  // kind, number and lengths
  bytes += key.size() + value.size() + kPutBytes;
}

void CommandRun::AddReply(std::string reply) {
  ++commands;
  bytes += reply.size();
  items.push_back({.protocol = 2, .request = {}, .reply = std::move(reply)});
}

std::string FailureText(const Gateway& gateway, const Completion& completion) {
  const Nanos deadline = gateway.options.deadline;
  const std::string waited = deadline % kSecond == 0
                                 ? absl::StrCat(deadline / kSecond, " s")
                                 : absl::StrCat(deadline / kMillisecond, " ms");
  if (completion.op_outcome == OpOutcome::kUnknown &&
      !WR_MUTANT(kRespUnknownIsFailure)) {
    return absl::StrCat("UNKNOWN it may have taken effect: no response for ",
                        waited);
  }
  switch (completion.reason) {
    case wire::Outcome::kNoSpace:
      return "MISCONF not executed: a disk of the cluster is almost full; "
             "deletions and reads still work";
    case wire::Outcome::kOverloaded:
      return "TRYAGAIN not executed: the cluster is overloaded";
    case wire::Outcome::kLocked:
      return absl::StrCat(
          "TRYAGAIN not executed: transactions have locked a key for ", waited,
          wire::IsRead(completion.operation.kind)
              ? "; after LEVELS READ local, reads do not wait for locks"
              : "");
    case wire::Outcome::kUnsupported:
      return "ERR not executed: too large (a transaction that writes may read "
             "1 MiB of values, write 64 MiB and process about 1 GiB), or not "
             "supported by this cluster; during an upgrade, new commands wait "
             "until all nodes run the new version";
    default:
      return absl::StrCat("TRYAGAIN not executed: no leader for ", waited);
  }
}

void ClusterTask::Refuse(Slice error) {
  std::string reply;
  resp::Writer(caller_.protocol, &reply).Error(error);
  Finish(reply);
}

void ClusterTask::FinishWithFailure(const Completion& completion) {
  GatewayStats& stats = gateway_->stats;
  ++(completion.op_outcome == OpOutcome::kUnknown ? stats.unknown_outcomes
                                                  : stats.failed_commands);
  Refuse(FailureText(*gateway_, completion));
}

namespace {

// Limits for the keys of one read, because the read is one message and a
// replica answers it without yielding.
constexpr std::size_t kMaxKeysPerRead = 16 << 10;
constexpr std::size_t kMaxKeyBytesPerRead = 3 << 20;

class RunTask final : public ClusterTask {
 public:
  RunTask(Gateway* gateway, const Caller& caller, CommandRun run)
      : ClusterTask(gateway, caller),
        run_(std::move(run)),
        replies_(&run_, caller.protocol, gateway->env->clock) {}

  void Start() {
    if (!run_.has_writes && run_.watch_conditions.empty()) return Read();
    if (run_.ops == 0) return Write();
    const Op& first = FirstOp();
    // A plain put needs no batch around it, so even the longest value fits.
    const bool plain = run_.ops == 1 && run_.watch_conditions.empty() &&
                       first.is_plain_put() && !needs_absence();
    plain ? Put(first) : Write();
  }

 private:
  const Op& FirstOp() const {
    for (const CommandRun::Item& item : run_.items) {
      if (!item.request.ops.empty()) return item.request.ops.front();
    }
    WR_CHECK(false);
  }

  bool needs_absence() const {
    for (const CommandRun::Item& item : run_.items) {
      if (item.request.command != nullptr &&
          item.request.requires_absent_keys()) {
        return true;
      }
    }
    return false;
  }

  void Submit(client::Operation operation) {
    kind_ = operation.kind;
    ClusterTask::Submit(std::move(operation));
  }

  void Put(const Op& put) {
    client::Operation operation;
    operation.kind = OpKind::kPut;
    operation.key = put.key;
    operation.value = put.value;
    operation.write_level = caller_.write_level;
    Submit(std::move(operation));
  }

  void Write() {
    client::Operation operation;
    operation.kind = OpKind::kBatch;
    operation.write_level = caller_.write_level;
    operation.value.reserve(run_.bytes);
    txn::BeginBatch(Expects(), run_.ops, &operation.value);
    for (CommandRun::Item& item : run_.items) {
      operation.value += item.encoded_puts;
      for (Op& op : item.request.ops) {
        op.op = gateway_->cluster->ReserveOpIds(1);
        op.is_blind_write = op.is_plain_put();
        if (txn::NeedsTime(op)) operation.time = 0;
        txn::AppendOp(op, &operation.value);
      }
    }
    Submit(std::move(operation));
  }

  std::vector<txn::Expect> Expects() const {
    std::vector<txn::Expect> expects = run_.watch_conditions;
    if (!needs_absence()) return expects;
    for (const CommandRun::Item& item : run_.items) {
      for (const Op& op : item.request.ops) {
        expects.push_back({txn::Expect::Kind::kAbsent, op.key});
      }
    }
    return expects;
  }

  // Reads the keys that have no result yet.
  void Read() {
    const wire::ReadLevel level = caller_.read_level;
    if (run_.ops == 1 && FirstOp().kind != Op::Kind::kGetExpiry) {
      client::Operation operation;
      operation.kind = OpKind::kGet;
      operation.key = FirstOp().key;
      operation.read_level = level;
      return Submit(std::move(operation));
    }
    Submit(client::ReadOperation({}, NextKeys(), level));
  }

  txn::MultiRead NextKeys() const {
    txn::MultiRead read;
    std::size_t place = 0;
    std::size_t bytes = 0;
    for (const CommandRun::Item& item : run_.items) {
      for (const Op& op : item.request.ops) {
        if (place++ < done_) continue;
        bytes += op.key.size();
        const bool full =
            read.keys.size() == kMaxKeysPerRead || bytes > kMaxKeyBytesPerRead;
        if (full) return read;
        read.keys.push_back(op.key);
      }
    }
    return read;
  }

  // Returns the operation that the next result belongs to.
  const Op& NextOp() {
    while (done_ - before_item_ >= run_.items[item_].request.ops.size()) {
      before_item_ += run_.items[item_++].request.ops.size();
      WR_CHECK(item_ < run_.items.size());
    }
    return run_.items[item_].request.ops[done_ - before_item_];
  }

  void AddRead(bool found, bool is_record, std::string value,
               std::int64_t expires = 0) {
    if (!run_.has_writes)
      ++(found ? gateway_->stats.hits : gateway_->stats.misses);
    OpResult result;
    result.found = found;
    result.is_record = is_record;
    result.number = NextOp().kind == Op::Kind::kGetExpiry
                        ? expires
                        : std::int64_t(value.size());
    result.value = std::move(value);
    replies_.Add(std::move(result));
    ++done_;
  }

  void OnOperationDone(Completion& completion) override {
    // The client has closed the connection.
    if (abandoned()) return Finish({});
    if (completion.op_outcome != OpOutcome::kOk) return Fail(completion);
    if (kind_ == OpKind::kGet || kind_ == OpKind::kPut) {
      wire::ClientReply& reply = completion.reply;
      AddRead(reply.found, reply.is_record, std::move(reply.value));
    } else if (kind_ == OpKind::kBatch) {
      absl::StatusOr<txn::BatchResult> result =
          client::BatchResultOf(completion);
      WR_CHECK(result.ok());
      if (run_.transaction && result->failed_expect_index.has_value()) {
        return Finish(caller_.protocol == 2 ? "*-1\r\n" : "_\r\n");
      }
      if (result->results.empty()) replies_.MarkAllSkipped();
      for (OpResult& one : result->results) replies_.Add(std::move(one));
    } else {
      absl::StatusOr<txn::MultiReadResult> result =
          client::ReadResultOf(completion);
      WR_CHECK(result.ok());
      WR_CHECK(!result->items.empty());
      for (txn::ReadItem& item : result->items) {
        AddRead(item.found, item.is_record, std::move(item.value),
                item.expires_at_ms);
      }
      if (done_ < run_.ops) {
        std::string part;
        replies_.Write(&part);
        if (DeliverPartialReplies(part)) Read();
        return;
      }
    }
    std::string rest;
    replies_.Write(&rest);
    Finish(rest);
  }

  void OnResume() override { Read(); }

  void Fail(const Completion& completion) {
    if (replies_.mid_reply()) return AbortConnection();
    GatewayStats& stats = gateway_->stats;
    const std::string text = FailureText(*gateway_, completion);
    std::string replies;
    const std::size_t errors = replies_.Fail(text, text, &replies);
    (completion.op_outcome == OpOutcome::kUnknown ? stats.unknown_outcomes
                                                  : stats.failed_commands) +=
        errors;
    Finish(replies);
  }

  CommandRun run_;
  ReplyStream replies_;
  OpKind kind_ = OpKind::kGet;   // of the current operation
  std::size_t done_ = 0;         // keys that were read
  std::size_t item_ = 0;         // where NextOp searches
  std::size_t before_item_ = 0;  // operations of the items before `item_`
};

class OneKeyTask final : public ClusterTask {
 public:
  using ClusterTask::ClusterTask;

  void Start(client::Operation operation) {
    operation.write_level = caller_.write_level;
    operation.read_level = caller_.read_level;
    reads_ = operation.kind == wire::OpKind::kGet;
    Submit(std::move(operation));
  }

 private:
  void OnOperationDone(client::Completion& done) override {
    if (abandoned()) return Finish({});
    if (done.op_outcome != OpOutcome::kOk) return FinishWithFailure(done);
    if (!reads_) return Finish("+OK\r\n");
    ++(done.reply.found ? gateway_->stats.hits : gateway_->stats.misses);
    std::string reply;
    resp::Writer out(caller_.protocol, &reply);
    WriteGetReply({done.reply.found, done.reply.is_record, done.reply.value},
                  out);
    Finish(reply);
  }

  bool reads_ = false;
};

Task* StartSingleKeyTask(Gateway* gateway, const Caller& caller,
                         wire::OpKind kind, Slice key, Slice value) {
  client::Operation operation;
  operation.kind = kind;
  operation.key.assign(key.data(), key.size());
  operation.value.assign(value.data(), value.size());
  auto* const task = new OneKeyTask(gateway, caller);
  task->Start(std::move(operation));
  return task;
}

}  // namespace

void WriteGetReply(const LocalValue& got, resp::Writer& out) {
  if (!got.found) return out.Null();
  got.is_record ? out.Error(kWrongType) : out.Bulk(got.value);
}

Task* StartGet(Gateway* gateway, const Caller& caller, Slice key) {
  return StartSingleKeyTask(gateway, caller, wire::OpKind::kGet, key, Slice());
}

Task* StartSet(Gateway* gateway, const Caller& caller, Slice key, Slice value) {
  return StartSingleKeyTask(gateway, caller, wire::OpKind::kPut, key, value);
}

Task* StartRun(Gateway* gateway, const Caller& caller, CommandRun run) {
  if (gateway->options.leaderless) {
    return StartLeaderlessRun(gateway, caller, std::move(run));
  }
  auto* const task = new RunTask(gateway, caller, std::move(run));
  task->Start();
  return task;
}

}  // namespace wringer::gateway
