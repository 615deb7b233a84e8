// Random queries on groups that change while they are read. The results are
// compared with those of a simple loop over one state of each group.
#include "engine/query/run.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/query/page_scan.h"
#include "engine/query/parser.h"
#include "engine/txn/record.h"

namespace wringer::query {
namespace {

using shard::Placement;
using State = std::map<std::string, std::string>;  // records

// Three groups. The first one has the last keys, too.
shard::Table TableOf(Placement placement) {
  const auto cut = [placement](const char* key, std::uint32_t slot) {
    return placement == Placement::kHash ? shard::FirstOfSlot(slot) : key;
  };
  shard::Table table({cut("k3", 4000), cut("k6", 8000), cut("k8", 12000)});
  table = *shard::Table::FromRows(table.rows(), placement);
  table.Assign(cut("k8", 12000), GroupId{2}, ShardEpoch{1});
  return table;
}

// Groups that keep their earlier states, but sometimes drop one.
class Groups {
 public:
  explicit Groups(RandomStream* random, Placement placement = Placement::kRange)
      : random_(random), table(TableOf(placement)) {
    for (const shard::Row& row : table.rows()) states[row.group].emplace_back();
    for (int i = 0; i < 60; ++i) Write();
  }

  void Write() {
    const std::string key = absl::StrCat("k", random_->Below(100));
    const GroupId group = table.FindUserKey(key).group;
    const std::string stored = shard::RoutingKey(table.placement(), key);
    State next = states[group].back();
    if (random_->Below(4) == 0) {
      next.erase(stored);
    } else {
      next[stored] =
          txn::EncodeRecord({{"a", absl::StrCat(random_->Below(9))},
                             {"n", absl::StrCat(random_->Below(99))}});
    }
    states[group].push_back(std::move(next));
  }

  PageResult PageFor(const PageRequest& question, LogPosition* at) {
    Page page;
    std::string bytes;
    EncodePage(question.page, &bytes);
    EXPECT_TRUE(DecodePage(bytes, &page).ok());
    EXPECT_EQ(page, question.page);
    const std::vector<State>& all = states[question.group];
    const bool first = page.read_position.index == LogIndex{};
    *at =
        first ? LogPosition{Term{1}, LogIndex{all.size()}} : page.read_position;
    if (!first && random_->Below(20) == 0) {
      ++forgotten;
      return {.status = PageResult::Status::kViewExpired};
    }
    std::vector<std::pair<std::string, std::string>> wanted;
    for (const auto& [key, value] : all[at->index.value() - 1]) {
      for (const shard::KeyRange& range : page.keys) {
        if (range.Contains(key)) wanted.emplace_back(key, value);
      }
    }
    if (ReadsBackward(page.select, page.placement)) {
      std::reverse(wanted.begin(), wanted.end());
    }
    PageScan scan(page);
    for (const auto& [key, value] : wanted) {
      if (!scan.AddItem({key, OpId{1}, true, value})) return scan.Finish();
    }
    PageResult result = scan.Finish();
    bytes.clear();
    EncodePageResult(result, &bytes);
    PageResult decoded;
    EXPECT_TRUE(DecodePageResult(bytes, &decoded).ok());
    EXPECT_EQ(decoded, result);
    return decoded;
  }

  // The state that the answer says it has read, in one map.
  State StateOf(const QueryResult& answer) {
    State state;
    for (const GroupResult& group : answer.groups) {
      for (const auto& one :
           states[group.group][group.read_position.index.value() - 1]) {
        state.emplace(shard::UserKey(table.placement(), one.first), one.second);
      }
    }
    return state;
  }

 private:
  RandomStream* const random_;

 public:
  shard::Table table;
  std::map<GroupId, std::vector<State>> states;
  int forgotten = 0;
};

QueryResult Ask(Groups* groups, const Query& query, RandomStream* random) {
  Execution run(query, groups->table, 1 + std::uint32_t(random->Below(12)));
  std::vector<PageRequest> open;
  while (!run.done()) {
    for (PageRequest& question : run.TakeRequests()) {
      open.push_back(std::move(question));
    }
    const std::size_t next = random->Below(open.size());
    const PageRequest question = open[next];
    open.erase(open.begin() + std::ptrdiff_t(next));
    LogPosition at;
    PageResult result = groups->PageFor(question, &at);
    groups->Write();
    run.OnPage(question.group, NodeId{1}, at, std::move(result));
  }
  absl::StatusOr<QueryResult> answer = run.Finish();
  EXPECT_TRUE(answer.ok()) << answer.status();
  return *std::move(answer);
}

std::vector<std::string> KeysIn(const QueryResult& answer) {
  std::vector<std::string> keys;
  for (const Row& row : answer.rows) keys.push_back(row.key);
  return keys;
}

// All keys for which the query returns a row, in the order of the rows.
std::vector<std::string> Naive(const State& state, const Query& query) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : state) {
    if (KeysOf(query).Contains(key) &&
        Matches(query.select.where, {key, OpId{1}, true, value})) {
      keys.push_back(key);
    }
  }
  if (query.select.descending) std::reverse(keys.begin(), keys.end());
  return keys;
}

class RunTest : public testing::TestWithParam<Placement> {};

INSTANTIATE_TEST_SUITE_P(Placements, RunTest,
                         testing::Values(Placement::kRange, Placement::kHash),
                         [](const auto& test) {
                           return test.param == Placement::kHash ? "Hash"
                                                                 : "Range";
                         });

TEST_P(RunTest, ScanReadsOneSnapshotPerGroup) {
  RandomStream random(20261219);
  Groups groups(&random, GetParam());
  for (int round = 0; round < 1000; ++round) {
    std::string text = absl::StrCat(
        "scan ", random.Below(2) == 0 ? "*" : "k1*",
        random.Below(2) == 0 ? " where a < 5" : "",
        random.Below(2) == 0 ? " desc" : "",
        random.Below(3) == 0 ? absl::StrCat(" after k", random.Below(99)) : "",
        " limit ", 1 + random.Below(40));
    const Query query = *Parse(text);
    const QueryResult answer = Ask(&groups, query, &random);
    std::vector<std::string> wanted = Naive(groups.StateOf(answer), query);
    const bool more = wanted.size() > query.select.limit;
    if (more) wanted.resize(query.select.limit);
    ASSERT_EQ(KeysIn(answer), wanted) << text;
    ASSERT_EQ(answer.continue_after.has_value(), more) << text;
    ASSERT_EQ(answer.continue_after.value_or(""), more ? wanted.back() : "")
        << text;
  }
  EXPECT_GT(groups.forgotten, 100);
}

TEST(Aggregation, LargeGroupByValuesExceedTheSizeLimit) {
  const Query query = *Parse("count * by value");
  Aggregator totals(query.select);
  for (const char c : {'a', 'b', 'c', 'd', 'd', 'e'}) {
    EXPECT_FALSE(totals.exceeds_limits());
    totals.Add(
        Aggregate{.group_by_value = std::string(1 << 20, c), .count = 1});
  }
  EXPECT_TRUE(totals.exceeds_limits());
}

TEST(Aggregation, MaxOfEqualNumbersIsIndependentOfInputOrder) {
  const Query query = *Parse("max n *");
  for (const bool swapped : {false, true}) {
    Aggregator totals(query.select);
    totals.Add(Aggregate{.count = 1, .extreme = swapped ? "1" : "1.0"});
    totals.Add(Aggregate{.count = 1, .extreme = swapped ? "1.0" : "1"});
    EXPECT_EQ(totals.Take()[0].extreme, "1");
  }
}

TEST_P(RunTest, SumsAreMergedAcrossShards) {
  RandomStream random(7);
  Groups groups(&random, GetParam());
  for (int round = 0; round < 500; ++round) {
    const QueryResult answer =
        Ask(&groups, *Parse("sum n * where n > 9 by a"), &random);
    std::map<std::string, std::int64_t> sums;
    for (const auto& [key, value] : groups.StateOf(answer)) {
      const txn::Fields fields = txn::DecodeRecord(value);
      const int n = std::stoi(fields.at("n"));
      if (n > 9) sums[fields.at("a")] += n;
    }
    ASSERT_EQ(answer.aggregates.size(), sums.size());
    for (const Aggregate& total : answer.aggregates) {
      ASSERT_EQ(total.sum, Number(sums.at(*total.group_by_value)));
    }
  }
  EXPECT_EQ(Ask(&groups, *Parse("count [x, y)"), &random).aggregates[0].count,
            0u);
}

TEST_P(RunTest, MinMaxAndCountAreMergedAcrossShards) {
  RandomStream random(8);
  Groups groups(&random, GetParam());
  for (int round = 0; round < 600; ++round) {
    const char* const verbs[] = {"min n", "max n", "count"};
    const std::string text = absl::StrCat(verbs[round % 3], " * where n < ",
                                          random.Below(99), " by a");
    const Query query = *Parse(text);
    const QueryResult answer = Ask(&groups, query, &random);
    const State state = groups.StateOf(answer);
    std::map<std::string, std::vector<int>> numbers;
    for (const std::string& key : Naive(state, query)) {
      const txn::Fields fields = txn::DecodeRecord(state.at(key));
      numbers[fields.at("a")].push_back(std::stoi(fields.at("n")));
    }
    ASSERT_EQ(answer.aggregates.size(), numbers.size()) << text;
    for (const Aggregate& total : answer.aggregates) {
      std::vector<int>& all = numbers.at(*total.group_by_value);
      std::sort(all.begin(), all.end());
      const std::string extremes[] = {absl::StrCat(all.front()),
                                      absl::StrCat(all.back()), ""};
      ASSERT_EQ(total.extreme, extremes[round % 3]) << text;
      ASSERT_EQ(total.count, all.size()) << text;
    }
  }
}

TEST(QueryExecution, ResultSizeLimitAppliesAcrossAllShards) {
  query::Execution run(*Parse("scan *"), shard::Table({"k3"}));
  for (const PageRequest& question : run.TakeRequests()) {
    PageResult result;
    Row& row = result.rows.emplace_back();
    row.key = question.group == GroupId{3} ? "k4" : "k1";
    row.value.assign(kMaxResponseBytes * 3 / 4, 'x');
    run.OnPage(question.group, NodeId{1}, {Term{1}, LogIndex{1}}, result);
  }
  const QueryResult answer = *run.Finish();
  EXPECT_EQ(KeysIn(answer), std::vector<std::string>{"k1"});
  EXPECT_EQ(answer.continue_after, "k1");
}

TEST(QueryExecution, ExplainReturnsThePlanWithoutReadingRows) {
  const shard::Table table({"k3"});
  query::Execution run(
      *Parse("explain scan k* where a = 1 fields a, n limit 7"), table);
  for (const PageRequest& question : run.TakeRequests()) {
    EXPECT_EQ(question.page.max_examined, 0u);
    run.OnPage(question.group, NodeId{1}, {Term{1}, LogIndex{1}},
               {.index_name = question.group == GroupId{3} ? "by_a" : ""});
  }
  ASSERT_TRUE(run.done());
  EXPECT_EQ(run.Finish()->plan,
            (std::vector<std::string>{
                "read      \"k\" .. \"l\" of groups 2, 3, in parallel",
                "index     by_a in group 3", "filter    at the groups: a = 1",
                "return    a, n, at most 7 rows",
                "isolation one snapshot per group; groups may be read at "
                "different times"}));
}

TEST(QueryExecution, ExplainShowsThatHashPlacementScansAllShards) {
  const shard::Table table = TableOf(Placement::kHash);
  query::Execution run(*Parse("explain count k1*"), table);
  const std::vector<std::string> plan = run.Finish()->plan;
  ASSERT_GE(plan.size(), 2u);
  EXPECT_EQ(plan[0],
            "read      \"k1\" .. \"k2\" of groups 2, 3, 4, in parallel");
  EXPECT_EQ(plan[1], "          hash placement: each group scans all its keys");
}

}  // namespace
}  // namespace wringer::query
