#include "sim/systems/kv/workload/sim_client.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "engine/client/batches.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {
namespace {

// The first of a range of transaction ids that is unique to this client and
// this incarnation.
OpId FirstTxnOf(NodeId client, Incarnation incarnation) {
  constexpr int kClientShift = 36;
  constexpr int kLifeShift = 24;
  return OpId{std::uint64_t{1} << 61 |
              std::uint64_t{client.value()} << kClientShift |
              std::uint64_t{incarnation.value()} << kLifeShift};
}

// This bit marks the id of the read in a read-modify-write.
constexpr std::uint64_t kReadFirst = std::uint64_t{1} << 59;

constexpr std::uint64_t kNextCallTimer = 0;
constexpr std::uint64_t kCreateIndexTimer = 1;

// The id of all operations that create the index.
constexpr OpId kIndexOp{std::uint64_t{1} << 60};
constexpr char kIndexPrefix[] = "k";

client::ShardedOptions ShardedOptionsOf(const SimClientOptions& options) {
  return {.client = options.client,
          .groups = options.groups,
          .directory_nodes = options.directory,
          .initial_shards = options.initial_shards,
          .next_op = nullptr,
          .refresh_interval = options.refresh_interval};
}

}  // namespace

SimClient::SimClient(const SimClientOptions& options, env::Env* env,
                     OpSource* source, Recorder* recorder)
    : options_(options),
      env_(env),
      source_(source),
      recorder_(recorder),
      client_(ShardedOptionsOf(options), env, this) {
  if (options.through == ClientPath::kLibrary) return;
  client::CompletionSink* const sink = this;
  resp_client_ = std::make_unique<RespClient>(
      ShardedOptionsOf(options),
      FirstTxnOf(env->self, options.client.incarnation), options.write_level,
      options.read_level, source->spec().max_value_size.value_or(0), env, sink);
}

void SimClient::Start(Nanos elapsed) {
  scenario_start_ = env_->clock->Monotonic() - elapsed;
  resp_client_ != nullptr ? resp_client_->Start() : client_.Start();
  if (options_.index_at > 0) {  // at once, if the client starts after that time
    env_->fibers->ArmTimer(std::max<Nanos>(0, options_.index_at - elapsed),
                           this, kCreateIndexTimer);
  }
  ScheduleNextCall();
}

void SimClient::StartScript(std::vector<PlannedOp> script, std::size_t window,
                            std::function<void()> on_done) {
  WR_CHECK(window > 0 && resp_client_ == nullptr);
  scripted_ = true;
  script_ = std::move(script);
  max_in_flight_ = window;
  on_done_ = std::move(on_done);
  client_.Start();
  CallScripted();
}

void SimClient::Stop() {
  stopped_ = true;
  env_->fibers->CancelTimer(timer_);
  if (expiry_reader_ != nullptr) expiry_reader_->Stop();
}

void SimClient::BeginFairLoad() {
  max_calls_.reset();
  if (resp_client_ != nullptr) resp_client_->KeepConnections();
  if (std::exchange(timer_armed_, false)) env_->fibers->CancelTimer(timer_);
  if (options_.open_loop || in_flight_ == 0) ScheduleNextCall();
}

void SimClient::ScheduleNextCall() {
  if (stopped_) return;
  if (max_calls_ && next_ordinal_ >= *max_calls_) return;
  if (!source_->HasOperation(options_.number, next_ordinal_)) return;
  const Nanos elapsed = env_->clock->Monotonic() - scenario_start_;
  // A Redis (RESP) client may send several operations at once, which skips the
  // pauses between them. With an open pace, add these pauses now, so that the
  // rate stays the same.
  std::uint64_t ordinal = next_ordinal_;
  while (resp_client_ != nullptr && options_.open_loop && ordinal > 1 &&
         source_->IsPipelinedWithPrevious(options_.number, ordinal - 1)) {
    --ordinal;
  }
  Nanos pause = 0;
  for (; ordinal <= next_ordinal_ && pause < LoadCurve::kForever; ++ordinal) {
    pause += source_->PauseBefore(options_.number, ordinal, elapsed + pause);
  }
  last_due_time_ = elapsed + pause;
  source_->RecordDueTime(options_.number, last_due_time_);
  timer_ = env_->fibers->ArmTimer(pause, this, kNextCallTimer);
  timer_armed_ = true;
}

void SimClient::OnTimer(std::uint64_t cookie) {
  if (cookie == kCreateIndexTimer) return CreateIndex();
  timer_armed_ = false;
  CallNext();
  if (options_.open_loop) ScheduleNextCall();
}

void SimClient::CallNext() {
  if (stopped_) return;
  const bool after_load = last_due_time_ >= options_.load_length;
  Call(source_->Make(options_.number, next_ordinal_++, after_load));
  while (resp_client_ != nullptr && NextIsPipelined()) {
    source_->RecordDueTime(options_.number, last_due_time_);
    Call(source_->Make(options_.number, next_ordinal_++, after_load));
  }
}

bool SimClient::NextIsPipelined() const {
  if (max_calls_ && next_ordinal_ >= *max_calls_) {
    return false;
  }
  return source_->HasOperation(options_.number, next_ordinal_) &&
         source_->IsPipelinedWithPrevious(options_.number, next_ordinal_);
}

void SimClient::CallScripted() {
  while (!stopped_ && in_flight_ < max_in_flight_ &&
         script_next_ < script_.size()) {
    Call(std::move(script_[script_next_++]));
  }
}

namespace {

// A record is written whole, by a batch of one operation.
client::Operation MakeRecordPut(const PlannedOp& op, wire::WriteLevel level) {
  return client::BatchOperation(op.id,
                                {.expects = {},
                                 .ops = {{.kind = txn::Op::Kind::kPut,
                                          .op = op.id,
                                          .key = op.key,
                                          .value = op.value,
                                          .is_record = true}}},
                                level);
}

}  // namespace

void SimClient::Call(PlannedOp op) {
  if (op.kind == wire::OpKind::kQuery) return CallScan(op);
  if (op.kind == wire::OpKind::kTxn) return CallTxn(std::move(op));
  client::Operation operation;
  operation.op = op.id;
  operation.kind = op.kind;
  operation.key = op.key;
  operation.expected_tag = op.expected_tag;
  operation.write_level = options_.write_level;
  operation.read_level = options_.read_level;
  operation.value = op.value;
  if (op.is_record) {
    operation = MakeRecordPut(op, options_.write_level);
    operation.key = op.key;  // decides which shard gets the batch
  }
  if (op.merge && options_.cluster_merges) {
    operation = client::BatchOperation(
        op.id, {.expects = {}, .ops = {MergeOpOf(*op.merge, op.id)}},
        options_.write_level);
    operation.key = op.key;
  }
  const OpId id = op.id;
  const bool expiring = options_.put_ttl > 0 && !scripted_ &&
                        op.kind == wire::OpKind::kPut &&
                        last_due_time_ < options_.load_length;
  recorder_->RecordCall(options_.number, op, operation);
  key_number_by_op_.emplace(op.id.value(), op.key_number);
  ++in_flight_;
  if (env_->trace->enabled(env::Component::kClient)) {
    env_->trace->Log(env::Component::kClient, "op.invoke", op.key);
  }
  if (op.merge && !options_.cluster_merges) {
    operation.op = OpId(kReadFirst | op.id.value());
    operation.kind = wire::OpKind::kGet;
    operation.value.clear();
    pending_merges_.emplace(operation.op, std::move(op));
  }
  if (resp_client_ != nullptr)
    return resp_client_->Submit(std::move(operation));
  client_.Submit(std::move(operation));
  if (expiring) expiry_reader().Write(id, options_.put_ttl);
}

// ---- queries ----

void SimClient::StartQuery(const query::Query& query, OpId op,
                           std::uint32_t examine,
                           client::QueryRunner::Done done) {
  client::GroupAccess* const groups = this;
  auto& runner = queries_[op];
  WR_CHECK(runner == nullptr);
  runner = std::make_unique<client::QueryRunner>(
      query,
      client::QueryOptions{.level = options_.read_level,
                           .deadline = options_.client.deadline,
                           .pin_level = options_.client.session_open_level,
                           .max_examined = examine},
      env_, groups);
  runner->Start(op, [this, op, done = std::move(done)](
                        absl::StatusOr<query::QueryResult> answer,
                        wire::ReadLevel given) mutable {
    const auto ended = queries_.extract(op);  // keeps the runner alive
    done(std::move(answer), given);
  });
}

void SimClient::SendRequest(const query::Query& query, OpId op,
                            client::QueryRunner::Done done) {
  if (!query.explain || !client_.sharded()) {
    return StartQuery(query, op, query::kMaxExamined, std::move(done));
  }
  // Refresh the shard table first: EXPLAIN contacts no group, so it would not
  // detect an outdated table.
  client_.directory().Refresh(
      /*called=*/0,
      [this, query, op, done = std::move(done)](const absl::Status&) mutable {
        StartQuery(query, op, query::kMaxExamined, std::move(done));
      });
}

void SimClient::CallScan(const PlannedOp& op) {
  query::Query scan;
  if (op.is_count_query) {
    scan.select.verb = query::Verb::kCount;
    scan.keys = shard::RangeOfPrefix(op.key.substr(0, op.key.size() - 1));
  } else {
    scan.select.limit = op.row_limit;
    scan.select.descending = op.descending;
    // A query uses the index only if all its keys have the index's prefix.
    if (!op.color.empty() && absl::StartsWith(op.key, kIndexPrefix)) {
      scan.keys = shard::RangeOfPrefix(kIndexPrefix);
    }
    if (op.descending) {
      scan.keys.end = op.key + '\0';
    } else {
      scan.keys.begin = op.key;
    }
  }
  if (!op.color.empty()) {
    scan.select.where = {.kind = query::Condition::Kind::kEqual,
                         .left = {.field = "color"},
                         .literals = {{.text = op.color}}};
  }
  recorder_->RecordScanCall(options_.number, op, scan, options_.read_level);
  ++in_flight_;
  StartQuery(scan, op.id, op.keys_per_page,
             [this, op](const absl::StatusOr<query::QueryResult>& answer,
                        wire::ReadLevel given) {
               --in_flight_;
               recorder_->RecordScanReturn(op, answer, given);
               AfterReturn();
             });
}

void SimClient::CreateIndex() {
  if (stopped_) return;
  client::GroupAccess* const groups = this;
  const query::IndexCommand order{
      .kind = query::IndexCommand::Kind::kCreate,
      .spec = {.name = "by_color", .prefix = kIndexPrefix, .field = "color"}};
  index_runner_ = std::make_unique<client::IndexRunner>(
      order, options_.client.session_open_level, groups);
  index_runner_->Start(kIndexOp, [this](const auto&) {
    const auto ended = std::move(index_runner_);  // keeps the runner alive
  });
}

namespace {

std::vector<txn::Version> VersionsIn(const query::QueryResult& answer,
                                     const std::vector<std::string>& keys) {
  std::vector<txn::Version> versions;
  for (const std::string& key : keys) {
    txn::Version& version = versions.emplace_back();
    const auto row = absl::c_find_if(
        answer.rows, [&key](const query::Row& one) { return one.key == key; });
    if (row == answer.rows.end()) continue;
    version.tag = row->tag;
    version.value = row->value;
  }
  return versions;
}

}  // namespace

void SimClient::CallTxn(PlannedOp op) {
  if (updates_ == nullptr) {
    client::GroupAccess* const groups = this;
    const client::TxnOptions txn{
        .write_level = options_.client.session_open_level,
        .vote_level = options_.client.session_open_level,
        .deadline = options_.client.deadline,
        .txn_id_base = FirstTxnOf(env_->self, options_.client.incarnation)};
    updates_ = std::make_unique<client::UpdateRunner>(
        client::UpdateOptions{.txn = txn,
                              .isolation = options_.isolation,
                              .read_level = {wire::ReadLevelKind::kStrong, 0}},
        env_, groups);
  }
  if (op.txn.kind == ScriptKind::kLock) {
    const std::optional<HeldLock> held = std::exchange(lock_, std::nullopt);
    TxnSource::PlanLock(held ? &*held : nullptr, env_->clock->Wall(), &op.txn);
  }
  recorder_->RecordTxnCall(options_.number, op);
  ++in_flight_;
  if (op.txn.by_query) return CallAudit(op);
  const OpId id = op.id;
  std::vector<std::string> keys = op.txn.keys;
  const auto planned = std::make_shared<const PlannedOp>(std::move(op));
  updates_->Run(
      id, std::move(keys),
      [planned](const std::vector<txn::Version>& read) {
        return DecideWrites(planned->txn, read, planned->id);
      },
      [this, planned](const client::UpdateResult& result) {
        --in_flight_;
        recorder_->RecordTxnReturn(*planned, options_.isolation, result);
        if (result.op_outcome == client::OpOutcome::kOk) {
          if (auto taken = LockTaken(planned->txn, result.writes))
            lock_ = taken;
          ScheduleExpiryRead(*planned, result);
        }
        AfterReturn();
      });
}

void SimClient::ScheduleExpiryRead(const PlannedOp& op,
                                   const client::UpdateResult& result) {
  if (stopped_ || op.txn.ttl == 0 || result.writes.empty()) return;
  expiry_reader().OnWritten(op.id, result.writes.front().key, op.txn.ttl);
}

ExpiryReader& SimClient::expiry_reader() {
  if (expiry_reader_ == nullptr) {
    expiry_reader_ = std::make_unique<ExpiryReader>(
        ExpiryReader::Options{.client = options_.number,
                              .read_level = options_.read_level,
                              .write_level = options_.client.session_open_level,
                              .reads_through_log = options_.log_hides_expired},
        env_, &client_,
        [this](const query::Query& query, OpId id,
               client::QueryRunner::Done done) {
          SendRequest(query, id, std::move(done));
        },
        recorder_);
  }
  return *expiry_reader_;
}

// Reads all accounts with a snapshot query, and records it as a transaction.
void SimClient::CallAudit(const PlannedOp& op) {
  query::Query all;
  all.snapshot = true;
  StartQuery(all, op.id, query::kMaxExamined,
             [this, op](const absl::StatusOr<query::QueryResult>& answer,
                        wire::ReadLevel) {
               client::UpdateResult result{
                   .op_outcome = client::OpOutcome::kFailed,
                   .reason = wire::Outcome::kUnavailable,
                   .attempts = 1};
               if (answer.ok() && !answer->continue_after) {
                 result.op_outcome = client::OpOutcome::kOk;
                 result.group_count = std::uint32_t(answer->groups.size());
                 result.read_versions = VersionsIn(*answer, op.txn.keys);
                 recorder_->RecordTxnQuery(op, *answer);
               }
               --in_flight_;
               recorder_->RecordTxnReturn(op, options_.isolation, result);
               AfterReturn();
             });
}

void SimClient::WriteModifiedValue(const PlannedOp& op,
                                   client::Completion& read) {
  client::Operation write = std::move(read.operation);
  write.op = op.id;
  write.kind = wire::OpKind::kPut;
  if (read.op_outcome != client::OpOutcome::kOk) {  // the write is skipped
    read.op = op.id;
    read.operation = std::move(write);
    return OnCompleted(read);
  }
  write.submitted_at = 0;
  write.value = ApplyMergePlan(*op.merge, read.reply.value);
  if (IsSetKey(op.key)) {
    had_element_[op.id] = HasElement(*op.merge, read.reply.value);
  }
  client_.Submit(std::move(write));
}

// For a change of a set, the history needs to know whether the set had the
// element (merge_plan.h).
void SimClient::RecordElementPresence(client::Completion& completion) {
  if (const auto had = had_element_.extract(completion.op); !had.empty()) {
    completion.reply.found = had.mapped();
  } else if (completion.op_outcome == client::OpOutcome::kOk) {
    const auto result = client::BatchResultOf(completion);
    WR_CHECK(result.ok() && result->results.size() == 1);
    const bool changed = result->results.front().number > 0;
    completion.reply.found = changed == PlanMerge(completion.op).removes;
  }
}

void SimClient::OnCompleted(client::Completion& completion) {
  if (expiry_reader_ != nullptr && expiry_reader_->HandleCompletion(completion))
    return;
  if (completion.operation.addressed_to_group) {
    const auto query = queries_.find(completion.op);
    if (query != queries_.end()) return query->second->OnCompleted(completion);
    if (completion.op == kIndexOp) {
      if (index_runner_ != nullptr) index_runner_->OnCompleted(completion);
    } else if (updates_ != nullptr) {
      recorder_->RecordTxnStep(completion, Table().placement());
      updates_->HandleCompletion(completion);
    }
    return;
  }
  if (const auto change = pending_merges_.extract(completion.op);
      !change.empty()) {
    return WriteModifiedValue(change.mapped(), completion);
  }
  WR_CHECK(in_flight_ > 0);
  --in_flight_;
  if (IsSetKey(completion.operation.key)) RecordElementPresence(completion);
  recorder_->RecordReturn(completion);
  const auto it = key_number_by_op_.find(completion.op.value());
  WR_CHECK(it != key_number_by_op_.end());
  if (completion.op_outcome == client::OpOutcome::kOk) {
    source_->RecordSeenVersion(it->second, completion.reply.tag);
  }
  key_number_by_op_.erase(it);
  if (env_->trace->enabled(env::Component::kClient)) {
    env_->trace->Log(env::Component::kClient, "op.return",
                     client::OpOutcomeName(completion.op_outcome));
  }
  AfterReturn();
}

void SimClient::AfterReturn() {
  if (scripted_) {
    CallScripted();
    if (in_flight_ == 0 && script_next_ == script_.size() && on_done_) {
      std::exchange(on_done_, nullptr)();
    }
    return;
  }
  if (!options_.open_loop && in_flight_ == 0) ScheduleNextCall();
}

}  // namespace wringer::sim
