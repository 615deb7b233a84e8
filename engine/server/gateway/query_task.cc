#include "engine/server/gateway/query_task.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/client/index_runner.h"
#include "engine/client/query_runner.h"
#include "engine/query/parser.h"
#include "engine/query/run.h"
#include "engine/server/resp/writer.h"
#include "engine/txn/record.h"

namespace wringer::gateway {
namespace {

using query::Aggregate;
using query::QueryResult;
using query::Verb;

class GroupTask;

// Sends the requests of a task. A request cannot be cancelled, so this object
// deletes itself only when the task and all its requests have ended.
class RequestSender final : public client::GroupAccess, private OperationSink {
 public:
  RequestSender(Gateway* gateway, std::uint64_t lane_hint, GroupTask* task)
      : gateway_(gateway), lane_hint_(lane_hint), task_(task) {}

  const shard::Table& Table() override {
    return gateway_->cluster->Table(lane_hint_);
  }
  std::vector<GroupId> Groups() override { return gateway_->cluster->Groups(); }
  void SubmitTo(GroupId group, client::Operation operation) override {
    ++open_;
    gateway_->cluster->SubmitTo(lane_hint_, group, std::move(operation), this);
  }
  // Call when the task has ended.
  void Leave() {
    task_ = nullptr;
    if (open_ == 0) delete this;
  }

 private:
  ~RequestSender() override = default;
  void OnOperationDone(client::Completion& completion) override;

  Gateway* const gateway_;
  const std::uint64_t lane_hint_;
  GroupTask* task_;
  std::size_t open_ = 0;
};

// A task that asks each group for its part.
class GroupTask : public Task {
 public:
  ~GroupTask() override { pages_->Leave(); }
  virtual void OnPart(client::Completion& completion) = 0;

 protected:
  GroupTask(Gateway* gateway, const Caller& caller)
      : Task(caller.owner),
        gateway_(gateway),
        protocol_(caller.protocol),
        pages_(new RequestSender(gateway, caller.lane_hint, this)) {}

  Gateway* const gateway_;
  const int protocol_;
  RequestSender* const pages_;
};

void WriteRow(const query::Row& row, resp::Writer& out) {
  out.Array(2);
  out.Bulk(row.key);
  if (!row.is_record) return out.Bulk(row.value);
  const txn::Fields fields = txn::DecodeRecord(row.value);
  out.Map(fields.size());
  for (const auto& [name, value] : fields) {
    out.Bulk(name);
    out.Bulk(value);
  }
}

void WriteAggregate(Verb verb, const Aggregate& total, resp::Writer& out) {
  if (verb == Verb::kCount) return out.Integer(std::int64_t(total.count));
  if (verb == Verb::kSum) {
    // RESP2 has no numbers with decimals.
    return total.sum.billionths() == 0 ? out.Integer(total.sum.integer_part())
                                       : out.Bulk(query::ToText(total.sum));
  }
  total.count > 0 ? out.Bulk(total.extreme) : out.Null();
}

void WriteQueryResult(const QueryResult& answer, bool by, resp::Writer& out) {
  if (!answer.plan.empty()) {
    out.Array(answer.plan.size());
    for (const std::string& line : answer.plan) out.Bulk(line);
  } else if (answer.verb == Verb::kScan) {
    out.Array(2);
    answer.continue_after ? out.Bulk(*answer.continue_after) : out.Null();
    out.Array(answer.rows.size());
    for (const query::Row& row : answer.rows) WriteRow(row, out);
  } else if (!by) {
    WriteAggregate(answer.verb, answer.aggregates.front(), out);
  } else {
    out.Array(answer.aggregates.size());
    for (const Aggregate& total : answer.aggregates) {
      out.Array(2);
      total.group_by_value ? out.Bulk(*total.group_by_value) : out.Null();
      WriteAggregate(answer.verb, total, out);
    }
  }
}

std::string ErrorText(const absl::Status& status) {
  const Slice word = absl::IsDeadlineExceeded(status) ? "TIMEOUT"
                     : absl::IsUnavailable(status)    ? "TRYAGAIN"
                                                      : "ERR query:";
  return absl::StrCat(word, " ", status.message());
}

std::string ReplyTo(const absl::StatusOr<QueryResult>& answer, bool by,
                    int protocol) {
  std::string reply;
  resp::Writer out(protocol, &reply);
  if (answer.ok()) {
    WriteQueryResult(*answer, by, out);
  } else {
    out.Error(ErrorText(answer.status()));
  }
  return reply;
}

class QueryTask final : public GroupTask {
 public:
  QueryTask(Gateway* gateway, const Caller& caller, const query::Query& query)
      : GroupTask(gateway, caller),
        by_(query.select.group_by.has_value()),
        runner_(query,
                {.level = caller.read_level,
                 .deadline = gateway->options.deadline,
                 .pin_level = gateway->options.write_level},
                gateway->env, pages_) {}

  void Start() {
    runner_.Start(
        gateway_->cluster->ReserveOpIds(1),
        [this](const absl::StatusOr<QueryResult>& answer, wire::ReadLevel) {
          if (!answer.ok()) ++gateway_->stats.failed_commands;
          Finish(ReplyTo(answer, by_, protocol_));
        });
  }

  void OnPart(client::Completion& completion) override {
    if (!abandoned()) return runner_.OnCompleted(completion);
    runner_.Cancel();
    Finish({});
  }

 private:
  const bool by_;
  client::QueryRunner runner_;
};

// Executes an index command (query::IndexCommand).
class IndexTask final : public GroupTask {
 public:
  IndexTask(Gateway* gateway, const Caller& caller,
            const query::IndexCommand& order)
      : GroupTask(gateway, caller),
        runner_(order, caller.write_level, pages_) {}

  void Start() {
    runner_.Start(gateway_->cluster->ReserveOpIds(1),
                  [this](const absl::StatusOr<std::vector<std::string>>& all) {
                    std::string reply;
                    resp::Writer out(protocol_, &reply);
                    if (all.ok()) {
                      out.Array(all->size());
                      for (const std::string& line : *all) out.Bulk(line);
                    } else {
                      out.Error(ErrorText(all.status()));
                    }
                    Finish(reply);
                  });
  }

  // Continues until the index is complete, even if the client disconnects.
  void OnPart(client::Completion& completion) override {
    runner_.OnCompleted(completion);
  }

 private:
  client::IndexRunner runner_;
};

void RequestSender::OnOperationDone(client::Completion& completion) {
  --open_;
  if (task_ != nullptr) return task_->OnPart(completion);
  if (open_ == 0) delete this;
}

}  // namespace

Task* StartQuery(Gateway* gateway, const Caller& caller, Slice text,
                 std::string* reply) {
  if (query::IsIndexCommand(text)) {
    const auto order = query::ParseIndexCommand(text);
    if (!order.ok()) {
      *reply = ReplyTo(order.status(), false, caller.protocol);
      return nullptr;
    }
    auto* const task = new IndexTask(gateway, caller, *order);
    task->Start();
    return task;
  }
  const absl::StatusOr<query::Query> query = query::Parse(text);
  if (!query.ok()) {
    *reply = ReplyTo(query.status(), false, caller.protocol);
    return nullptr;
  }
  query::Execution run(*query, gateway->cluster->Table(caller.lane_hint));
  if (run.done()) {  // no group needs to be asked
    *reply = ReplyTo(run.Finish(), query->select.group_by.has_value(),
                     caller.protocol);
    return nullptr;
  }
  auto* const task = new QueryTask(gateway, caller, *query);
  task->Start();
  return task;
}

}  // namespace wringer::gateway
