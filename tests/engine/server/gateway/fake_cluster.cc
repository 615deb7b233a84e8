#include "tests/engine/server/gateway/fake_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/query/page_scan.h"

namespace wringer::gateway {

using wire::OpKind;

void FakeCluster::Submit(std::uint64_t, client::Operation operation,
                         OperationSink* sink) {
  operation.op = ReserveOpIds(1);
  read_level = operation.read_level;
  write_level = operation.write_level;
  waiting_.emplace_back(std::move(operation), sink);
}

OpId FakeCluster::ReserveOpIds(std::size_t count) {
  return OpId{std::exchange(next_, next_ + count)};
}

bool FakeCluster::Step(client::OpOutcome op_outcome) {
  if (waiting_.empty()) return false;
  const auto [operation, sink] = std::move(waiting_.front());
  waiting_.pop_front();
  client::Completion completion;
  completion.op = operation.op;
  completion.op_outcome = op_outcome;
  completion.reason = wire::Outcome::kUnavailable;
  completion.operation = operation;
  if (op_outcome == client::OpOutcome::kOk)
    Execute(operation, &completion.reply);
  sink->OnOperationDone(completion);
  return true;
}

void FakeCluster::Execute(const client::Operation& operation,
                          wire::ClientReply* reply) {
  executed.push_back(operation.kind);
  const auto find = [this](Slice key) -> absl::StatusOr<txn::Version> {
    const auto it = data.find(std::string(key));
    return it == data.end() ? txn::Version{} : it->second;
  };
  if (operation.kind == OpKind::kGet) {
    const txn::Version held = *find(operation.key);
    reply->found = held.value.has_value();
    reply->value = held.value.value_or("");
    reply->is_record = held.is_record;
    reply->sibling_values = others;
  } else if (operation.kind == OpKind::kPut) {
    data[operation.key] = {operation.op, operation.value};
  } else if (operation.kind == OpKind::kDelete) {
    data[operation.key] = {operation.op};
  } else if (operation.kind == OpKind::kRead) {
    txn::MultiRead read;
    ASSERT_TRUE(txn::DecodeMultiRead(operation.value, &read).ok());
    txn::EncodeMultiReadResult(Read(read), &reply->value);
  } else if (operation.kind == OpKind::kQuery) {
    query::Page page;
    ASSERT_TRUE(query::DecodePage(operation.value, &page).ok());
    query::EncodePageResult(Read(page), &reply->value);
  } else {
    ASSERT_EQ(operation.kind, OpKind::kBatch);
    txn::Batch batch;
    ASSERT_TRUE(txn::DecodeBatch(operation.value, &batch).ok());
    if (operation.time) batch.now = FakeClock().now / kMillisecond;
    const absl::StatusOr<txn::BatchResult> result = txn::Execute(
        batch, find, [this](Slice key, const txn::Version& version) {
          data[std::string(key)] = version;
        });
    txn::EncodeBatchResult(*result, &reply->value);
  }
}

txn::MultiReadResult FakeCluster::Read(const txn::MultiRead& read) const {
  txn::MultiReadResult result;
  for (const std::string& key : read.keys) {
    if (result.items.size() == max_items) return result;
    const auto it = data.find(key);
    const bool found = it != data.end() && it->second.value.has_value();
    result.items.push_back(
        {.found = found,
         .tag = it != data.end() ? it->second.tag : OpId{},
         .value = found ? *it->second.value : "",
         .is_record = found && it->second.is_record,
         .expires_at_ms = found ? it->second.expires_at_ms : 0});
  }
  if (!read.keys.empty()) return result;
  for (auto it = data.lower_bound(read.begin); it != data.end(); ++it) {
    if (!read.end.empty() && it->first >= read.end) break;
    if (!it->second.value.has_value()) continue;
    if (result.items.size() == std::min<std::size_t>(read.limit, max_items)) {
      result.has_more = true;
      result.next_key = it->first;
      break;
    }
    result.items.push_back({.key = it->first,
                            .found = true,
                            .tag = it->second.tag,
                            .value = *it->second.value,
                            .is_record = it->second.is_record});
  }
  return result;
}

query::PageResult FakeCluster::Read(const query::Page& page) const {
  std::vector<query::Item> wanted;
  for (const auto& [key, held] : data) {
    if (!held.value || !page.keys.front().Contains(key)) continue;
    wanted.push_back({key, held.tag, held.is_record, *held.value});
  }
  if (query::ReadsBackward(page.select, page.placement)) {
    std::reverse(wanted.begin(), wanted.end());
  }
  query::PageScan scan(page);
  for (const query::Item& item : wanted) {
    if (!scan.AddItem(item)) break;
  }
  return scan.Finish();
}

namespace {

env::Env EnvOf(FakeClock* clock) {
  env::Env env;
  env.clock = clock;
  return env;
}

}  // namespace

FakeClient::FakeClient(GatewayOptions options, bool is_operator)
    : env_(EnvOf(&clock)),
      gateway_(std::move(options), &env_, this, &cluster),
      connection(&gateway_, this, "test", is_operator) {
  gateway_.accounts = &accounts;
}

std::string FakeClient::ChangeMembers(std::vector<NodeId> voters,
                                      std::vector<NodeId> learners) {
  order = "voters";
  for (const NodeId node : voters) absl::StrAppend(&order, " ", node.value());
  for (const NodeId node : learners)
    absl::StrAppend(&order, " +", node.value());
  return refusal;
}

void FakeClient::OnWebRequest(Slice from) { web_request = std::string(from); }

std::string FakeClient::TransferLeadership(NodeId to) {
  order = absl::StrCat("leader ", to.value());
  return refusal;
}

std::string FakeClient::Ask(const std::vector<std::string>& words) {
  replies.clear();
  connection.Feed(Encode(words));
  while (cluster.Step()) {
  }
  return replies;
}

std::string Encode(const std::vector<std::string>& words) {
  std::string bytes = absl::StrCat("*", words.size(), "\r\n");
  for (const std::string& word : words) {
    absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  }
  return bytes;
}

}  // namespace wringer::gateway
