// Queries from end to end: what they cost, and what they see while clients
// write, replicas die and time runs out.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/client/query_runner.h"
#include "engine/query/parser.h"
#include "tests/engine/replica/test_cluster.h"

namespace wringer::replica {
namespace {

// Runs queries through the cluster's client, and calls a function of the test
// after each page.
class Asker final : private client::GroupAccess {
 public:
  explicit Asker(TestCluster* cluster, std::uint32_t examine = 10'000)
      : cluster_(cluster), examine_(examine) {}

  absl::StatusOr<query::QueryResult> Ask(Slice text) {
    client::QueryRunner runner(
        *query::Parse(text),
        {.level = {wire::ReadLevelKind::kStrong, 0}, .max_examined = examine_},
        cluster_->client_env(), this);
    std::optional<absl::StatusOr<query::QueryResult>> answer;
    runner.Start(kOp,
                 [&answer](absl::StatusOr<query::QueryResult> result,
                           wire::ReadLevel) { answer = std::move(result); });
    while (!answer) {
      EXPECT_TRUE(cluster_->RunUntil(
          [&] { return answer || cluster_->done.contains(kOp); }));
      if (answer) break;
      client::Completion page = cluster_->done.extract(kOp).mapped();
      if (after_page) after_page();
      runner.OnCompleted(page);
    }
    return *std::move(answer);
  }

  std::function<void()> after_page;

 private:
  static constexpr OpId kOp{7'000'000};

  const shard::Table& Table() override { return table_; }
  void SubmitTo(GroupId, client::Operation operation) override {
    cluster_->client().Submit(std::move(operation));
  }

  TestCluster* const cluster_;
  const std::uint32_t examine_;
  const shard::Table table_;
};

// k00000 = 0, k00001 = 1, ...
std::string KeyOf(int i) { return absl::StrCat("k", 100'000 + i); }

void Fill(TestCluster* cluster, int keys) {
  for (int i = 0; i < keys;) {
    txn::Batch batch;
    for (int n = 0; n < 500 && i < keys; ++n, ++i) {
      batch.ops.push_back({.kind = txn::Op::Kind::kPut,
                           .op = OpId{1'000'000 + std::uint64_t(i)},
                           .key = KeyOf(i),
                           .value = absl::StrCat(i % 100)});
    }
    ASSERT_EQ(cluster->Batch(batch).op_outcome, client::OpOutcome::kOk);
  }
}

TestClusterOptions Raft() { return {.model = "raft", .nodes = 3}; }

TEST(Query, FilterPushdownUsesFarLessTrafficThanReadingEveryKey) {
  TestCluster cluster(Raft());
  cluster.BootAll();
  constexpr int kKeys = 2000;
  Fill(&cluster, kKeys);
  const auto messages = [&] { return cluster.network().stats().messages; };
  const auto bytes = [&] { return cluster.network().stats().bytes; };

  std::uint64_t before = messages();
  std::uint64_t bytes_before = bytes();
  int found = 0;
  for (int i = 0; i < kKeys; ++i) {
    found += std::stoi(cluster.Get(KeyOf(i)).reply.value) > 89 ? 1 : 0;
  }
  const std::uint64_t read_messages = messages() - before;
  const std::uint64_t read_bytes = bytes() - bytes_before;

  before = messages();
  bytes_before = bytes();
  const auto answer = Asker(&cluster).Ask("scan k* where value > 89");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(answer->rows.size(), std::size_t(found));
  EXPECT_EQ(found, 200);
  EXPECT_LE((messages() - before) * 20, read_messages);
  EXPECT_LE((bytes() - bytes_before) * 10, read_bytes);
  RecordProperty("messages",
                 absl::StrCat(messages() - before, " of ", read_messages));
}

TEST(Query, DescendingScanWithLimitReadsOnlyTheLastRows) {
  for (const char* engine : {"lsm", "btree"}) {
    TestClusterOptions options = Raft();
    options.adjust = [engine](ReplicaOptions* node) {
      node->engine.engine = engine;
    };
    TestCluster cluster(options);
    cluster.BootAll();
    constexpr int kKeys = 2000;
    Fill(&cluster, kKeys);
    // With small pages, the scan continues backwards page by page.
    for (const std::uint32_t examine : {10'000u, 3u}) {
      const auto answer = Asker(&cluster, examine)
                              .Ask("scan k* where value != '98' desc limit 10");
      ASSERT_TRUE(answer.ok()) << answer.status();
      ASSERT_EQ(answer->rows.size(), 10u);
      int next = kKeys - 1;
      for (const query::Row& row : answer->rows) {
        if (next % 100 == 98) --next;
        EXPECT_EQ(row.key, KeyOf(next--));
      }
      EXPECT_EQ(answer->continue_after, answer->rows.back().key);
      EXPECT_LE(answer->examined, 12u);
    }
  }
}

TEST(Query, AllPagesReadTheSameSnapshot) {
  TestCluster cluster(Raft());
  cluster.BootAll();
  Fill(&cluster, 100);
  Asker asker(&cluster, /*examine=*/30);
  int pages = 0;
  asker.after_page = [&] {
    ++pages;
    for (int i = 0; i < 100; i += 9) cluster.Put(KeyOf(i), "1000");
    cluster.Delete(KeyOf(99));
  };
  const auto answer = asker.Ask("sum value k*");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(pages, 4);
  EXPECT_EQ(answer->aggregates[0].sum, query::Number(99 * 100 / 2));
  EXPECT_EQ(answer->aggregates[0].count, 100u);
}

// SQLite cannot reuse its write-ahead log while a read view is open.
TEST(Query, ReadViewIsReleasedAfterTheLastPage) {
  using Status = query::PageResult::Status;
  TestCluster cluster({});
  cluster.BootAll();
  Fill(&cluster, 100);
  query::Page page;
  page.keys = {{"k", "l"}};
  page.select.verb = query::Verb::kScan;
  page.select.limit = 10;
  page.time_limit = 60 * kSecond;
  const auto ask = [&](LogPosition at, std::uint32_t examine) {
    page.read_position = at;
    page.max_examined = examine;
    std::string bytes;
    query::EncodePage(page, &bytes);
    const OpId op = cluster.Start(wire::OpKind::kQuery, "", bytes);
    cluster.RunUntil([&] { return cluster.done.contains(op); });
    const wire::ClientReply reply = cluster.done.at(op).reply;
    query::PageResult result;
    EXPECT_TRUE(query::DecodePageResult(reply.value, &result).ok());
    page.read_position = reply.position;
    return result.status;
  };
  // The first page has enough rows. Without the write, the newest state would
  // still be the one that was read.
  ASSERT_EQ(ask({}, 50), Status::kDone);
  cluster.Put("a", "1");
  EXPECT_EQ(ask(page.read_position, 50), Status::kViewExpired);

  // Two queries share a view, and each has enough rows after its second page.
  ASSERT_EQ(ask({}, 5), Status::kDone);
  ASSERT_EQ(ask({}, 5), Status::kDone);
  cluster.Put("a", "2");
  EXPECT_EQ(ask(page.read_position, 50), Status::kDone);
  EXPECT_EQ(ask(page.read_position, 50), Status::kDone);
  EXPECT_EQ(ask(page.read_position, 50), Status::kViewExpired);
}

// The state is kept by the replica that answered, and dies with it.
TEST(Query, RestartsWhenItsReplicaCrashes) {
  TestCluster cluster(Raft());
  cluster.BootAll();
  Fill(&cluster, 100);
  Asker asker(&cluster, /*examine=*/30);
  int pages = 0;
  asker.after_page = [&] {
    if (++pages != 2) return;
    cluster.Put(KeyOf(0), "1000");
    for (std::uint32_t n = 1; n <= 3; ++n) {
      if (cluster.node(NodeId{n}).Inspect().replication->role ==
          replication::Role::kLeader) {
        return cluster.Kill(NodeId{n});
      }
    }
  };
  const auto answer = asker.Ask("sum value k*");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_GT(pages, 4);
  EXPECT_EQ(answer->aggregates[0].sum, query::Number(99 * 100 / 2 + 1000));
}

TEST(Query, FailsWhenItsDeadlineIsExceeded) {
  TestCluster cluster({});
  cluster.BootAll();
  Fill(&cluster, 100);
  Asker asker(&cluster, /*examine=*/10);
  asker.after_page = [&] { cluster.Run(60 * kMillisecond); };
  const auto answer = asker.Ask("count * within 100ms");
  EXPECT_TRUE(absl::IsDeadlineExceeded(answer.status())) << answer.status();
}

TEST(Query, LongScanDoesNotBlockOtherRequests) {
  TestCluster cluster({});
  cluster.BootAll();
  Fill(&cluster, 5000);
  query::Page page;
  page.keys = {{"k", "l"}};
  page.select.verb = query::Verb::kCount;
  std::string bytes;
  query::EncodePage(page, &bytes);
  const OpId scan = cluster.Start(wire::OpKind::kQuery, "", bytes);
  const OpId get = cluster.Start(wire::OpKind::kGet, KeyOf(1));
  cluster.RunUntil([&] { return cluster.done.contains(get); });
  EXPECT_FALSE(cluster.done.contains(scan));
  cluster.RunUntil([&] { return cluster.done.contains(scan); });
  EXPECT_EQ(cluster.done.at(scan).op_outcome, client::OpOutcome::kOk);
}

}  // namespace
}  // namespace wringer::replica
