#include "sim/systems/kv/workload/expiry_reader.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/client/batches.h"

namespace wringer::sim {
namespace {

// This bit turns the id of a transaction into that of the read which follows.
constexpr std::uint64_t kReadAgain = std::uint64_t{1} << 58;
// ExpiryReader::Write numbers its put and its gets in these bits.
constexpr int kStepShift = 55;
constexpr std::uint64_t kTtlWriteOneIn = 4;

bool IsStrong(const wire::ReadLevel& level) {
  return level.kind == wire::ReadLevelKind::kStrong;
}

}  // namespace

ExpiryReader::ExpiryReader(const Options& options, env::Env* env,
                           client::ShardedClient* client, SendRequest ask,
                           Recorder* recorder)
    : options_(options),
      env_(env),
      client_(client),
      send_request_(std::move(ask)),
      recorder_(recorder),
      random_(env->Stream(PurposeId("workload.expiry"))) {}

void ExpiryReader::OnWritten(OpId writer, std::string key, Nanos ttl) {
  if (stopped_) return;
  const ReadPath last =
      options_.reads_through_log ? ReadPath::kBatch : ReadPath::kQuery;
  const auto path = ReadPath(random_.Between(0, std::int64_t(last)));
  const std::array<Nanos, 3> delays = DrawDelays(ttl);
  const OpId op(kReadAgain | writer.value());
  pending_[op] = {
      .read = {.path = path, .client = options_.client, .key = std::move(key)},
      .timer =
          env_->fibers->ArmTimer(delays[random_.Below(3)], this, op.value())};
}

std::array<Nanos, 3> ExpiryReader::DrawDelays(Nanos ttl) {
  return {random_.Between(0, ttl), ttl + random_.Between(1, 8) * kMillisecond,
          ttl + random_.Between(8, 200) * kMillisecond};
}

// The first get may repair a replica that has missed the put, and the later
// ones then read that copy.
void ExpiryReader::Write(OpId put, Nanos ttl) {
  if (stopped_ || random_.Below(kTtlWriteOneIn) != 0) return;
  std::uint64_t step = 0;
  const auto next_id = [&] {
    return OpId(kReadAgain | step++ << kStepShift | put.value());
  };
  client::Operation operation;
  operation.op = next_id();
  operation.kind = wire::OpKind::kPut;
  operation.key = absl::StrCat("ttl/", put.value());
  operation.value = "x";
  operation.write_level = options_.write_level;
  operation.time = (env_->clock->Wall() + ttl) / kMillisecond;
  pending_[operation.op] = {.is_put = true};
  for (const Nanos delay : DrawDelays(ttl)) {
    const OpId op = next_id();
    pending_[op] = {.read = {.client = options_.client,
                             .key = operation.key,
                             .expires_at = recorder_->Now().ns + ttl},
                    .timer = env_->fibers->ArmTimer(delay, this, op.value())};
  }
  client_->Submit(std::move(operation));
}

void ExpiryReader::Stop() {
  stopped_ = true;
  std::erase_if(pending_, [this](const auto& one) {
    const env::TimerId timer = one.second.timer;
    if (timer.value() != 0) env_->fibers->CancelTimer(timer);
    return timer.value() != 0;
  });
}

void ExpiryReader::OnTimer(std::uint64_t cookie) {
  const OpId op(cookie);
  PendingOp& pending = pending_.at(op);
  pending.timer = {};
  ExpiryRead& read = pending.read;
  read.called = recorder_->Now();
  if (read.path == ReadPath::kQuery) return Query(op, read.key);
  if (read.path == ReadPath::kRange || read.path == ReadPath::kBatch) {
    return SendToGroup(op, read);
  }
  client::Operation operation;
  operation.op = op;
  operation.key = read.key;
  operation.read_level = options_.read_level;
  operation.write_level = options_.write_level;
  if (read.path == ReadPath::kCas) {
    operation.kind = wire::OpKind::kCas;
    operation.expected_tag = op;  // no version has it, so nothing is written
  }
  client_->Submit(std::move(operation));
}

void ExpiryReader::Query(OpId op, const std::string& key) {
  query::Query query;
  query.keys = {key, key + '\0'};
  send_request_(
      query, op,
      [this, op](const absl::StatusOr<query::QueryResult>& answer,
                 wire::ReadLevel given) {
        if (!answer.ok() || (answer->rows.empty() && answer->continue_after)) {
          pending_.erase(op);
          return;
        }
        const bool found = !answer->rows.empty();
        Finish(op, found, found ? answer->rows.front().tag : OpId{},
               IsStrong(given));
      });
}

void ExpiryReader::SendToGroup(OpId op, const ExpiryRead& read) {
  const shard::Table& table = client_->Table();
  const std::string key = shard::RoutingKey(table.placement(), read.key);
  client::Operation operation;
  if (read.path == ReadPath::kRange) {
    operation = client::ReadOperation(
        op, {.keys = {}, .begin = key, .end = key + '\0'}, options_.read_level);
  } else {
    operation = client::BatchOperation(
        op,
        {.expects = {},
         .ops = {{.kind = txn::Op::Kind::kGet, .op = op, .key = key}}},
        options_.write_level);
  }
  operation.epoch = table.epoch();
  client_->SubmitTo(table.Find(key).group, std::move(operation));
}

bool ExpiryReader::HandleCompletion(const client::Completion& completion) {
  const OpId op = completion.op;
  const auto found = pending_.find(op);
  if (found == pending_.end()) return false;
  const ReadPath path = found->second.read.path;
  if (path == ReadPath::kQuery) return false;  // its QueryRunner takes it
  const wire::ClientReply& reply = completion.reply;
  if (completion.op_outcome != client::OpOutcome::kOk || found->second.is_put) {
    pending_.erase(found);
  } else if (path == ReadPath::kRange) {
    const std::vector<txn::ReadItem> items =
        client::ReadResultOf(completion).value().items;
    Finish(op, !items.empty(), items.empty() ? OpId{} : items.front().tag,
           IsStrong(reply.read_level));
  } else if (path == ReadPath::kBatch) {
    const txn::OpResult result =
        client::BatchResultOf(completion).value().results.at(0);
    Finish(op, result.found, result.tag, /*strong=*/true);
  } else {
    Finish(op, reply.found, reply.tag,
           path == ReadPath::kCas || IsStrong(reply.read_level));
  }
  return true;
}

void ExpiryReader::Finish(OpId op, bool found, OpId tag, bool strong) {
  ExpiryRead read = std::move(pending_.extract(op).mapped().read);
  read.returned = recorder_->Now();
  read.strong = strong;
  if (found || !IsAbsentTag(tag)) {
    read.observed =
        found ? ExpiryRead::Observed::kValue : ExpiryRead::Observed::kExpired;
    read.version = wire::TagBeforeExpiry(tag).value();
  }
  recorder_->AddExpiryRead(std::move(read));
}

}  // namespace wringer::sim
