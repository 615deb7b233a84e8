#include "engine/server/gateway/key_tasks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/slice.h"
#include "engine/client/batches.h"
#include "engine/server/gateway/reply_stream.h"
#include "engine/server/resp/writer.h"
#include "engine/txn/decimal.h"
#include "engine/txn/record.h"

namespace wringer::gateway {
namespace {

using client::Completion;
using txn::Batch;
using txn::Expect;
using txn::Op;
using txn::ReadItem;

constexpr int kMaxTries = 100;
constexpr char kTooLarge[] =
    "ERR transaction too large: RENAME copies values, at most 3 MiB in all";
constexpr char kTooMuchWork[] =
    "ERR transaction too large: with RENAME, its commands may work on at most "
    "64 MiB of values";
constexpr char kContentionError[] =
    "TRYAGAIN not executed: too many conflicting writes to these keys";

class KeyTask : public ClusterTask {
 protected:
  using ClusterTask::ClusterTask;

  // Uses the default read level, not the one of the connection, because a write
  // must not depend on old data.
  void Read(const txn::MultiRead& read) {
    writes_ = false;
    Submit(client::ReadOperation({}, read, gateway_->options.read_level));
  }
  void Write(const Batch& batch) {
    writes_ = true;
    Submit(client::BatchOperation({}, batch, caller_.write_level));
  }
  int protocol() const { return caller_.protocol; }
  std::int64_t WallMs() const {
    return gateway_->env->clock->Wall() / kMillisecond;
  }
  OpId ReserveOpId() { return gateway_->cluster->ReserveOpIds(1); }

  virtual void OnRead(txn::MultiReadResult result) = 0;
  virtual void OnWritten(const txn::BatchResult& result) = 0;
  virtual void OnFailed(const Completion& completion) {
    FinishWithFailure(completion);
  }

 private:
  void OnOperationDone(Completion& completion) override {
    if (abandoned()) return Finish({});
    if (completion.op_outcome != client::OpOutcome::kOk)
      return OnFailed(completion);
    if (writes_) {
      const auto result = client::BatchResultOf(completion);
      WR_CHECK(result.ok());
      return OnWritten(*result);
    }
    auto result = client::ReadResultOf(completion);
    WR_CHECK(result.ok());
    OnRead(*std::move(result));
  }

  bool writes_ = false;  // the current operation is a write
};

// Executes a run (commands that take effect together, see run.h) that contains
// RENAME or RENAMENX. No log operation can copy a value, and the two keys may
// even be in different groups. So this task reads the values, translates each
// RENAME into a delete and a put, and executes the run on the condition that
// none of these values has changed. MSETNX inside MULTI is decided in the same
// way, because its condition must not stop the other commands.
class PlannedRun final : public KeyTask {
 public:
  PlannedRun(Gateway* gateway, const Caller& caller, CommandRun run)
      : KeyTask(gateway, caller), run_(std::move(run)) {
    StringSet keys;
    for (const CommandRun::Item& item : run_.items) {
      for (const Op& op : item.request.ops) {
        const bool returns_old = op.returns_old || op.kind == Op::Kind::kGet ||
                                 op.kind == Op::Kind::kAddDecimal;
        if (returns_old || Moves(item) || PutsIfAbsent(item))
          keys.insert(op.key);
      }
    }
    keys_.assign(keys.begin(), keys.end());
  }

  void OnValuesRead() {
    tags_.clear();
    state_.clear();
    read_ = 0;
    Read({.keys = keys_});
  }

 private:
  static bool Moves(const CommandRun::Item& item) {
    return item.request.command != nullptr &&
           IsRename(item.request.command->id);
  }
  static bool PutsIfAbsent(const CommandRun::Item& item) {
    return item.request.command != nullptr &&
           item.request.requires_absent_keys();
  }

  void OnRead(txn::MultiReadResult result) override {
    WR_CHECK(!result.items.empty());
    for (ReadItem& item : result.items) {
      const std::string& key = keys_[tags_.size()];
      read_ += item.value.size();
      tags_.push_back({Expect::Kind::kTag, key, item.tag});
      state_[key] = client::VersionOf(std::move(item));
    }
    if (read_ > 2 * kMaxBatchBytes) return Refuse(kTooLarge);
    if (tags_.size() < keys_.size()) {
      return Read({.keys = {keys_.begin() + std::ptrdiff_t(tags_.size()),
                            keys_.end()}});
    }
    Plan();
  }

  void Plan() {
    plan_ = run_;
    now_ = WallMs();
    returned_ = copied_ = 0;
    pending_.clear();
    std::size_t bytes = run_.bytes;
    Batch batch{.expects = run_.watch_conditions, .ops = {}};
    batch.expects.insert(batch.expects.end(), tags_.begin(), tags_.end());
    for (CommandRun::Item& item : plan_.items) {
      if (Moves(item)) bytes += Move(&item);
      if (PutsIfAbsent(item)) SkipIfPresent(&item);
      if (bytes > RequestLimits().command_bytes) return Refuse(kTooLarge);
      for (Op& op : item.request.ops) {
        PredictEffect(op);
        if (copied_ > txn::kMaxWrittenBytes) return Refuse(kTooMuchWork);
        op.op = ReserveOpId();
        batch.ops.push_back(op);
      }
    }
    ApplyPending();
    if (returned_ > txn::kMaxReturnedBytes) return Refuse(kReplyTooLargeError);
    if (!run_.transaction && batch.ops.empty()) return Done({});
    Write(batch);
  }

  // Replaces an MSETNX by its reply, if one of its keys has a value.
  void SkipIfPresent(CommandRun::Item* item) {
    ApplyPending();
    const std::vector<Op>& puts = item->request.ops;
    const bool present = std::any_of(
        puts.begin(), puts.end(),
        [&](const Op& op) { return state_[op.key].value.has_value(); });
    if (!present) return;
    item->request = {};
    resp::Writer(item->protocol, &item->reply).Integer(0);
  }

  // Replaces a RENAME by a delete and a put. Returns the size of the value.
  std::size_t Move(CommandRun::Item* item) {
    ApplyPending();
    const bool if_free =
        item->request.command->id == resp::CommandId::kRenamenx;
    const std::vector<Op> keys = std::exchange(item->request.ops, {});
    const std::string& from = keys[0].key;
    const std::string& to = keys[1].key;
    const txn::Version& moved = state_[from];
    const bool stays = from == to || (if_free && state_[to].value.has_value());
    if (!moved.value || stays) {
      item->request.command = nullptr;
      resp::Writer out(item->protocol, &item->reply);
      !moved.value ? out.Error("ERR no such key")
      : if_free    ? out.Integer(0)
                   : out.Simple("OK");
      return 0;
    }
    item->request.ops = {{.kind = Op::Kind::kDelete, .key = from},
                         {.kind = Op::Kind::kPut,
                          .key = to,
                          .value = *moved.value,
                          .is_record = moved.is_record}};
    if (moved.expires_at_ms != 0) {
      item->request.ops.push_back({.kind = Op::Kind::kExpire,
                                   .key = to,
                                   .expiry = ExpiryOf(from, moved)});
    }
    return moved.value->size();
  }

  // The expiry time for the renamed key. If this run has set it as a duration,
  // return that duration: the leader's clock must decide when it begins.
  Op::Expiry ExpiryOf(const std::string& key,
                      const txn::Version& version) const {
    const auto given = delivered_.find(key);
    if (given != delivered_.end() &&
        now_ + given->second == version.expires_at_ms) {
      return {.time = given->second, .from_now = true};
    }
    return {.time = version.expires_at_ms};
  }

  // Applies `op` to the local copy `state_`, so that later commands see its
  // effect. Consecutive operations on fields of one hash are applied together,
  // so that the hash is decoded only once.
  void PredictEffect(const Op& op) {
    if (!state_.contains(op.key)) return;
    const bool joins = !pending_.empty() && pending_.back().key == op.key &&
                       !pending_.back().fields.empty() && !op.fields.empty();
    if (!joins) {
      ApplyPending();
      const std::optional<std::string>& value = state_[op.key].value;
      // SETRANGE fills the value up to its offset.
      const std::size_t filled =
          op.kind == Op::Kind::kPutPart
              ? std::min<std::size_t>(std::size_t(op.number),
                                      txn::kMaxValueBytes)
              : 0;
      copied_ += std::max(filled, value ? value->size() : 0);
    }
    if (op.expiry.from_now) delivered_[op.key] = op.expiry.time;
    pending_.push_back(op);
  }

  void ApplyPending() {
    const absl::StatusOr<txn::BatchResult> done = txn::Execute(
        {.expects = {}, .ops = std::exchange(pending_, {}), .now = now_},
        [this](Slice key) -> absl::StatusOr<txn::Version> {
          return state_.find(key)->second;
        },
        [this](Slice key, const txn::Version& version) {
          state_.find(key)->second = version;
        });
    WR_CHECK(done.ok());
    // These operations all work on one key, so `too_large` can only mean that
    // they return too many bytes.
    if (done->too_large) returned_ += txn::kMaxReturnedBytes + 1;
    for (const txn::OpResult& one : done->results)
      returned_ += one.value.size();
  }

  void OnWritten(const txn::BatchResult& result) override {
    if (!result.failed_expect_index) return Done(result.results);
    if (*result.failed_expect_index < run_.watch_conditions.size()) {
      return Finish(protocol() == 2 ? "*-1\r\n" : "_\r\n");
    }
    if (++tries_ < kMaxTries) return OnValuesRead();
    Refuse(kContentionError);
  }

  void Done(const std::vector<txn::OpResult>& results) {
    ReplyStream replies(&plan_, protocol(), gateway_->env->clock);
    for (const txn::OpResult& result : results) replies.Add(result);
    std::string text;
    replies.Write(&text);
    Finish(text);
  }

  const CommandRun run_;
  std::vector<std::string> keys_;  // keys to read, sorted
  std::vector<Expect> tags_;       // versions of the keys read so far
  std::size_t read_ = 0;           // bytes of values read so far
  // The translated run, and the state that it is expected to produce.
  CommandRun plan_;
  StringMap<txn::Version> state_;
  StringMap<std::int64_t> delivered_;  // times to live, in ms
  std::vector<Op> pending_;            // not yet applied to `state_`
  std::int64_t now_ = 0;
  std::size_t returned_ = 0;
  // Bytes of values that `PredictEffect` has processed.
  std::size_t copied_ = 0;
  int tries_ = 0;
};

// SETRANGE, INCRBYFLOAT, HSETNX: reads a value, and replaces it if no other
// client has changed it since.
class Update final : public KeyTask {
 public:
  Update(Gateway* gateway, const Caller& caller, resp::CommandId command,
         std::vector<std::string> words)
      : KeyTask(gateway, caller), command_(command), words_(std::move(words)) {}

  void OnValuesRead() { Read({.keys = {words_[1]}}); }

 private:
  void OnRead(txn::MultiReadResult result) override {
    WR_CHECK(result.items.size() == 1);
    const ReadItem& item = result.items[0];
    const bool wants_record = command_ == resp::CommandId::kHsetnx;
    if (item.found && item.is_record != wants_record) {
      return Refuse(kWrongType);
    }
    // kPutWithExpiry without an expiry time keeps the key's time to live.
    Op op{.kind = Op::Kind::kPutWithExpiry,
          .op = ReserveOpId(),
          .key = words_[1]};
    const bool changes = wants_record ? SetNew(item, &op)
                         : command_ == resp::CommandId::kSetrange
                             ? SetRange(item, &op)
                             : AddDecimal(item, &op);
    if (!changes) return;
    Write({.expects = {{Expect::Kind::kTag, words_[1], item.tag}},
           .ops = {std::move(op)}});
  }

  // These functions prepare the operation, and the reply to send if it is
  // executed. They return false if they have already answered the command.
  bool SetNew(const ReadItem& item, Op* op) {
    const bool has = item.found && txn::FindField(item.value, words_[2]);
    resp::Writer(protocol(), &reply_).Integer(has ? 0 : 1);
    if (has) return SendReply();
    op->kind = Op::Kind::kSetFields;
    op->fields = {{.name = words_[2], .value = words_[3]}};
    return true;
  }

  bool SetRange(const ReadItem& item, Op* op) {
    const std::string& part = words_[3];
    const auto offset = std::size_t(*ParseInteger(words_[2]));
    std::string value = item.value;
    if (!part.empty()) {
      if (offset > txn::kMaxValueBytes ||
          offset + part.size() > txn::kMaxValueBytes) {
        Refuse("ERR string exceeds maximum allowed size (1 MiB)");
        return false;
      }
      value.resize(std::max(value.size(), offset + part.size()));
      value.replace(offset, part.size(), part);
    }
    resp::Writer(protocol(), &reply_).Integer(std::int64_t(value.size()));
    if (part.empty()) return SendReply();
    op->value = std::move(value);
    return true;
  }

  bool AddDecimal(const ReadItem& item, Op* op) {
    const std::optional<std::string> sum = txn::SumOfDecimals(
        item.found ? Slice(item.value) : Slice("0"), words_[2]);
    if (!sum) {
      Refuse("ERR value is not a valid float");
      return false;
    }
    resp::Writer(protocol(), &reply_).Bulk(*sum);
    op->value = *sum;
    return true;
  }

  bool SendReply() {
    const std::string reply = std::move(reply_);
    Finish(reply);
    return false;
  }

  void OnWritten(const txn::BatchResult& result) override {
    if (result.failed_expect_index) {
      reply_.clear();
      return ++tries_ < kMaxTries ? OnValuesRead() : Refuse(kContentionError);
    }
    if (result.results[0].status != txn::OpResult::Status::kDone) {
      return Refuse("ERR a hash has at most 1000 fields, and 1 MiB in all");
    }
    SendReply();
  }

  const resp::CommandId command_;
  const std::vector<std::string> words_;
  std::string reply_;
  int tries_ = 0;
};

class Flush final : public KeyTask {
 public:
  Flush(Gateway* gateway, const Caller& caller) : KeyTask(gateway, caller) {}

  void OnValuesRead() {
    constexpr std::uint32_t kStep = 500;
    Read({.keys = {}, .begin = next_, .limit = kStep});
  }

 private:
  void OnRead(txn::MultiReadResult result) override {
    more_ = result.has_more;
    next_ = std::move(result.next_key);
    if (result.items.empty()) return Continue();
    Batch batch;
    for (ReadItem& item : result.items) {
      batch.ops.push_back({.kind = Op::Kind::kDelete,
                           .op = ReserveOpId(),
                           .key = std::move(item.key),
                           .when = Op::When::kPresent});
    }
    Write(batch);
  }

  void OnWritten(const txn::BatchResult&) override {
    deleted_ = true;
    Continue();
  }

  void OnFailed(const Completion& completion) override {
    if (!deleted_) return FinishWithFailure(completion);
    ++gateway_->stats.unknown_outcomes;
    Refuse("UNKNOWN only some keys were deleted: repeat the command");
  }

  void Continue() {
    if (more_) return OnValuesRead();
    Finish("+OK\r\n");
  }

  std::string next_;
  bool more_ = false;
  bool deleted_ = false;  // an earlier step has deleted keys
};

}  // namespace

Task* StartPlannedRun(Gateway* gateway, const Caller& caller, CommandRun run) {
  auto* const task = new PlannedRun(gateway, caller, std::move(run));
  task->OnValuesRead();
  return task;
}

Task* StartUpdate(Gateway* gateway, const Caller& caller,
                  resp::CommandId command, std::vector<std::string> words) {
  auto* const task = new Update(gateway, caller, command, std::move(words));
  task->OnValuesRead();
  return task;
}

Task* StartFlush(Gateway* gateway, const Caller& caller) {
  auto* const task = new Flush(gateway, caller);
  task->OnValuesRead();
  return task;
}

}  // namespace wringer::gateway
