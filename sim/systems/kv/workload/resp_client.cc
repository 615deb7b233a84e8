#include "sim/systems/kv/workload/resp_client.h"

#include <utility>

#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "engine/client/batches.h"

namespace wringer::sim {

using client::Completion;
using client::OpOutcome;
using resp::Reply;
using wire::OpKind;

namespace {

constexpr std::uint32_t kDisconnectPpm = 10'000;  // ppm, each time bytes arrive
constexpr std::uint32_t kTransactionPpm = 250'000;  // ppm: send as MULTI/EXEC
// ppm: all bytes arrive at once.
constexpr std::uint32_t kUnfragmentedPpm = 500'000;
constexpr Nanos kMaxFragmentGap = 300 * kMicrosecond;
// The client disconnects if a command has waited this long. The gateway
// executes commands one after the other, so without this limit a command behind
// hundreds of others could wait for minutes.
constexpr Nanos kCommandTimeout = 60 * kSecond;

// Numbers for operations of the gateway. They are larger than every id of the
// workload, and differ between clients.
OpId FirstGatewayOpId(NodeId self) {
  return OpId{std::uint64_t{1} << 62 | std::uint64_t{self.value()} << 32};
}

void AppendCommandFor(const client::Operation& operation, std::string* out) {
  switch (operation.kind) {
    case OpKind::kGet:
      return resp::AppendCommand({"GET", operation.key}, out);
    case OpKind::kPut:
      return resp::AppendCommand({"SET", operation.key, operation.value}, out);
    case OpKind::kDelete:
      return resp::AppendCommand({"DEL", operation.key}, out);
    // check_workload.cc refuses such scenarios.
    default:
      WR_CHECK(false);
  }
}

// The outcome of a write, according to its error reply.
OpOutcome OutcomeOfError(const std::string& error) {
  if (absl::StartsWith(error, "UNKNOWN ")) return OpOutcome::kUnknown;
  WR_CHECK_MSG(absl::StrContains(error, "not executed"), error);
  return OpOutcome::kFailed;
}

// True if DEL writes a tombstone even if it finds no value; see
// gateway/leaderless_run.h.
bool AlwaysDeletes(const gateway::GatewayOptions& options) {
  return options.leaderless &&
         options.read_level.kind != wire::ReadLevelKind::kStrong;
}

// Fills `result` from a reply that is not an error.
void ReadResult(const Reply& reply, const gateway::GatewayOptions& options,
                client::Operation* operation, wire::ClientReply* result) {
  switch (operation->kind) {
    case OpKind::kGet:
      WR_CHECK(reply.kind == Reply::Kind::kBulk ||
               reply.kind == Reply::Kind::kNull);
      result->found = reply.kind == Reply::Kind::kBulk;
      result->value = reply.text;
      return;
    case OpKind::kPut:
      WR_CHECK(reply.text == "OK");
      return;
    default:
      WR_CHECK(reply.kind == Reply::Kind::kInteger);
      if (reply.number == 1 || AlwaysDeletes(options)) return;
      // DEL found no value and wrote nothing. So it was a read.
      operation->kind = OpKind::kGet;
      result->found = false;
      if (options.leaderless) return;
      // Clear the position: the log entry may contain other writes, and the
      // order of this read among them is not known.
      result->read_level = {wire::ReadLevelKind::kStrong, 0};
      result->position = {};
  }
}

gateway::GatewayOptions OptionsOf(const client::ClientOptions& options,
                                  wire::WriteLevel write_level,
                                  wire::ReadLevel read_level) {
  gateway::GatewayOptions gateway;
  gateway.deadline = options.deadline;
  gateway.leaderless = options.leaderless;
  gateway.write_level = write_level;
  gateway.read_level = read_level;
  return gateway;
}

}  // namespace

RespClient::RespClient(const client::ShardedOptions& options, OpId first_txn,
                       wire::WriteLevel write_level, wire::ReadLevel read_level,
                       std::uint64_t large_value, env::Env* env,
                       client::CompletionSink* sink)
    : env_(env),
      sink_(sink),
      large_value_bytes_(large_value),
      client_(options, first_txn, env, this),
      gateway_(OptionsOf(options.client, write_level, read_level), env, this,
               this),
      random_(env->Stream(PurposeId("workload.resp"))),
      next_op_id_(FirstGatewayOpId(env->self)) {
  client_.ObserveParts([this](const Completion& part) {
    positions_.RecordCompletion(part, client_.Table().placement());
  });
  Connect();
}

// Completes all running operations, because a gateway task ends only when its
// operations have completed.
RespClient::~RespClient() {
  connection_.reset();
  for (const auto& [op, running] : running_) {
    Completion completion;
    completion.op = op;
    running.sink->OnOperationDone(completion);
  }
}

void RespClient::Submit(client::Operation operation) {
  operation.submitted_at = env_->clock->Monotonic();
  unsent_.push_back(std::move(operation));
  ContinueLater(0);
}

// ---- the connection ----

void RespClient::Connect() {
  submitting_connection_ = ++connection_count_;
  gateway::ReplySink* const sink = this;
  connection_.emplace(&gateway_, sink, "simulated");
  if (!random_.Chance(500'000)) return;
  resp::AppendCommand({"HELLO", "3"}, &requests_);
  awaited_replies_.push_back({ReplyKind::kAcknowledgement});
}

void RespClient::Disconnect() {
  connection_.reset();
  requests_.clear();
  replies_.clear();
  awaited_replies_.clear();
  executed_count_ = 0;
  std::deque<Command> lost;
  lost.swap(commands_);
  Connect();
  for (Command& command : lost) {
    Completion& done = command.completion;
    done = Completion();
    done.op_outcome = wire::IsRead(command.operation.kind)
                          ? OpOutcome::kFailed
                          : OpOutcome::kUnknown;
    done.reason = wire::Outcome::kUnknown;
    done.op = command.operation.op;
    done.submitted_at = command.operation.submitted_at;
    done.completed_at = env_->clock->Monotonic();
    done.operation = std::move(command.operation);
    sink_->OnCompleted(done);
  }
}

void RespClient::ContinueLater(Nanos pause) {
  if (timer_.value() != 0) return;
  timer_ = env_->fibers->ArmTimer(pause, this, 0);
}

void RespClient::OnTimer(std::uint64_t) {
  timer_ = env::TimerId{};
  if (!commands_.empty() &&
      ((breaks_connections_ && random_.Chance(kDisconnectPpm)) ||
       OldestCommandTimedOut())) {
    Disconnect();
  }
  SendUnsentCommands();
  DeliverFragment();
  if (!requests_.empty()) ContinueLater(random_.Between(0, kMaxFragmentGap));
}

void RespClient::SendUnsentCommands() {
  if (unsent_.empty()) return;
  std::size_t bytes = 0;
  std::uint64_t returned = 0;
  for (const client::Operation& op : unsent_) {
    bytes += op.value.size();
    if (op.kind == OpKind::kGet) returned += large_value_bytes_;
  }
  const bool transaction = unsent_.size() > 1 && !gateway_.options.leaderless &&
                           bytes < gateway::CommandRun::kMaxBytes &&
                           returned <= txn::kMaxReturnedBytes &&
                           random_.Chance(kTransactionPpm);
  if (transaction) {
    resp::AppendCommand({"MULTI"}, &requests_);
    awaited_replies_.push_back({ReplyKind::kAcknowledgement});
  }
  for (client::Operation& operation : unsent_) {
    AppendCommandFor(operation, &requests_);
    awaited_replies_.push_back(
        {transaction ? ReplyKind::kAcknowledgement : ReplyKind::kCommand});
    commands_.push_back({.operation = std::move(operation), .completion = {}});
  }
  if (transaction) {
    resp::AppendCommand({"EXEC"}, &requests_);
    awaited_replies_.push_back({ReplyKind::kTransaction, unsent_.size()});
  }
  unsent_.clear();
}

void RespClient::DeliverFragment() {
  if (requests_.empty()) return;
  const std::size_t size =
      random_.Chance(kUnfragmentedPpm)
          ? requests_.size()
          : std::size_t(random_.Between(1, std::int64_t(requests_.size())));
  const std::string piece = requests_.substr(0, size);
  requests_.erase(0, size);
  connection_->Feed(piece);
}

// ---- replies ----

void RespClient::OnReplies(bool last) {
  WR_CHECK_MSG(!last, replies_);  // the gateway found an error in our bytes
  Slice rest = replies_;
  Reply reply;
  while (!rest.empty()) {
    const absl::StatusOr<bool> whole = resp::TakeReply(&rest, &reply);
    WR_CHECK_MSG(whole.ok(), whole.status().ToString());
    if (!*whole) break;
    HandleReply(reply);
  }
  replies_.erase(0, replies_.size() - rest.size());
}

void RespClient::HandleReply(const Reply& reply) {
  WR_CHECK(!awaited_replies_.empty());
  const AwaitedReply awaited = awaited_replies_.front();
  awaited_replies_.pop_front();
  switch (awaited.kind) {
    case ReplyKind::kAcknowledgement:
      WR_CHECK_MSG(reply.kind != Reply::Kind::kError, reply.text);
      return;
    case ReplyKind::kCommand:
      return CompleteOldestCommand(reply);
    case ReplyKind::kTransaction:
      break;
  }
  const bool error = reply.kind == Reply::Kind::kError;
  WR_CHECK(error || reply.items.size() == awaited.commands);
  for (std::size_t i = 0; i < awaited.commands; ++i) {
    CompleteOldestCommand(error ? reply : reply.items[i]);
  }
}

void RespClient::CompleteOldestCommand(const Reply& reply) {
  Command command = std::move(commands_.front());
  commands_.pop_front();
  Completion& done = command.completion;
  if (executed_count_ > 0) {
    --executed_count_;
  } else {
    // The gateway did not begin the command, because one before it failed.
    WR_CHECK(gateway_.options.leaderless && reply.kind == Reply::Kind::kError);
    done.reason = wire::Outcome::kUnavailable;
  }
  if (reply.kind == Reply::Kind::kError) {
    const bool read = wire::IsRead(command.operation.kind);
    done.op_outcome = read ? OpOutcome::kFailed : OutcomeOfError(reply.text);
  } else {
    done.op_outcome = OpOutcome::kOk;
    ReadResult(reply, gateway_.options, &command.operation, &done.reply);
  }
  done.op = command.operation.op;
  done.submitted_at = command.operation.submitted_at;
  done.completed_at = env_->clock->Monotonic();
  done.operation = std::move(command.operation);
  sink_->OnCompleted(done);
  if (OldestCommandTimedOut()) ContinueLater(0);
}

bool RespClient::OldestCommandTimedOut() const {
  return !commands_.empty() &&
         env_->clock->Monotonic() - commands_.front().operation.submitted_at >
             kCommandTimeout;
}

// ---- operations of the gateway ----

OpId RespClient::ReserveOpIds(std::size_t count) {
  const OpId first = next_op_id_;
  next_op_id_ = OpId{first.value() + count};
  return first;
}

// Sets the tags of the writes to the ids of the workload's operations, so that
// histories and oracles can name them. The gateway executes commands in order,
// so `operation` belongs to the oldest commands that were not executed yet.
// Returns how many commands `operation` executes.
std::size_t RespClient::TagWithCommandIds(client::Operation* operation) const {
  const auto command = [this](std::size_t i) -> const client::Operation& {
    WR_CHECK(executed_count_ + i < commands_.size());
    return commands_[executed_count_ + i].operation;
  };
  if (operation->kind == OpKind::kPut || operation->kind == OpKind::kDelete) {
    operation->op = command(0).op;
  }
  if (operation->kind == OpKind::kRead) {
    txn::MultiRead read;
    WR_CHECK(txn::DecodeMultiRead(operation->value, &read).ok());
    return read.keys.size();
  }
  if (operation->kind != OpKind::kBatch) return 1;
  txn::Batch batch;
  WR_CHECK(txn::DecodeBatch(operation->value, &batch).ok());
  for (std::size_t i = 0; i < batch.ops.size(); ++i) {
    batch.ops[i].op = command(i).op;
  }
  operation->value.clear();
  txn::EncodeBatch(batch, &operation->value);
  return batch.ops.size();
}

void RespClient::Submit(std::uint64_t, client::Operation operation,
                        gateway::OperationSink* sink) {
  // After a failure, a leaderless gateway skips the remaining commands of the
  // gateway::CommandRun. Process their replies first, so that TagWithCommandIds
  // skips them too.
  if (gateway_.options.leaderless) OnReplies(/*last=*/false);
  operation.op = ReserveOpIds(1);
  const std::size_t commands = TagWithCommandIds(&operation);
  const bool added =
      running_
          .try_emplace(operation.op,
                       RunningOp{sink, submitting_connection_, commands})
          .second;
  WR_CHECK(added);
  client_.Submit(std::move(operation));
}

void RespClient::OnCompleted(Completion& completion) {
  const auto it = running_.find(completion.op);
  WR_CHECK(it != running_.end());
  const RunningOp running = it->second;
  running_.erase(it);
  if (running.connection == connection_count_)
    RecordExecution(completion, running.commands);
  submitting_connection_ = running.connection;
  running.sink->OnOperationDone(completion);
  submitting_connection_ = connection_count_;
}

void RespClient::RecordExecution(const Completion& completion,
                                 std::size_t commands) {
  std::vector<txn::OpResult> results;
  if (completion.op_outcome == OpOutcome::kOk &&
      completion.operation.kind == OpKind::kBatch) {
    results = client::BatchResultOf(completion)->results;
  } else if (completion.op_outcome == OpOutcome::kOk &&
             completion.operation.kind == OpKind::kRead) {
    // The gateway asks again for keys that did not fit into the answer.
    const auto read = client::ReadResultOf(completion);
    for (const txn::ReadItem& item : read->items) {
      results.push_back({.found = item.found, .tag = item.tag});
    }
    commands = results.size();
  }
  // A leaderless gateway reads a key before it deletes it. If the deletion
  // still follows, this read does not complete the command.
  const bool continues =
      completion.op_outcome == OpOutcome::kOk &&
      completion.operation.kind == OpKind::kGet &&
      (completion.reply.found || AlwaysDeletes(gateway_.options)) &&
      commands_[executed_count_].operation.kind == OpKind::kDelete;
  if (continues) return;
  for (std::size_t i = 0; i < commands; ++i) {
    WR_CHECK(executed_count_ < commands_.size());
    client::Operation& command = commands_[executed_count_].operation;
    Completion& done = commands_[executed_count_++].completion;
    done.reason = completion.reason;
    done.node = completion.node;
    done.group = completion.group;
    command.epoch = completion.operation.epoch;
    done.attempts = completion.attempts;
    done.client = completion.client;
    done.seq = completion.seq;
    done.reply = completion.reply;
    done.reply.value.clear();
    if (results.empty()) continue;
    if (done.group == GroupId{}) {  // several groups took part
      const KeyPositions::RequestPosition place =
          completion.operation.kind == OpKind::kRead
              ? positions_.Find(completion.op, KeyPositions::Access::kRead,
                                command.key)
              : positions_.Find(command.op, KeyPositions::Access::kWrite,
                                command.key);
      done.group = place.group;
      done.reply.token = {place.position.index, place.position.term.value()};
      command.epoch = place.routing_epoch;
    }
    SetOwnershipEpoch(command.key, completion.operation.epoch, &done.reply);
    // A put in a batch does not read. Its tag is its own id, as for a single
    // put.
    done.reply.tag = command.kind == OpKind::kPut ? command.op : results[i].tag;
    if (completion.operation.kind == OpKind::kRead) continue;
    // Record the order within the batch, because a read in it sees the writes
    // before it.
    done.position_in_multi = static_cast<std::uint32_t>(i + 1);
    if (command.kind != OpKind::kGet) continue;
    done.reply.read_level = {wire::ReadLevelKind::kStrong, 0};
  }
}

// Sets `reply->since` to the epoch in which the group became the owner of
// `key`. It may differ between the keys of a batch. If the key has moved after
// the batch was routed, that epoch is unknown, so the position is cleared.
void RespClient::SetOwnershipEpoch(Slice key, ShardEpoch routed,
                                   wire::ClientReply* reply) {
  if (reply->position.index == LogIndex()) return;
  reply->owned_since_epoch = client_.Table().FindUserKey(key).since_epoch;
  if (reply->owned_since_epoch <= routed) return;
  reply->owned_since_epoch = {};
  reply->position = {};
}

}  // namespace wringer::sim
