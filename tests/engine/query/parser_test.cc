// The query language and its error messages.
#include "engine/query/parser.h"

#include <gtest/gtest.h>

#include "engine/query/condition.h"
#include "engine/txn/record.h"

namespace wringer::query {
namespace {

std::string InputErrorIn(Slice text) {
  const absl::StatusOr<Query> query = Parse(text);
  EXPECT_TRUE(absl::IsInvalidArgument(query.status())) << text;
  return std::string(query.status().message());
}

// The examples in docs/database/queries.md.
constexpr Slice kExamples[] = {
    "scan user:* limit 10",
    "scan user:* after 'user:7' limit 10",
    "scan [order:2026-01, order:2026-02) desc limit 5",
    "scan user:* where city = 'Oslo' fields age",
    "scan user:* where (age < 18 or age > 65) and not vip exists",
    "scan * where key starts 'tmp:' and value = ''",
    "count order:* where state in ('open', 'late')",
    "sum total order:* by customer",
    "max age user:* within 200ms",
    "explain count user:* where city = 'Oslo'"};

TEST(Parser, ExampleQueriesRoundTripThroughText) {
  for (const Slice text : kExamples) {
    const absl::StatusOr<Query> query = Parse(text);
    ASSERT_TRUE(query.ok()) << text << ": " << query.status();
    const absl::StatusOr<Query> again = Parse(ToText(*query));
    ASSERT_TRUE(again.ok()) << ToText(*query) << ": " << again.status();
    EXPECT_EQ(*again, *query) << ToText(*query);
  }
  EXPECT_EQ(ToText(*Parse("scan 'a b'* where a=1 or (b=2 and c=3) at "
                          "bounded( 50ms )")),
            "scan 'a b'* where a = 1 or b = 2 and c = 3 at "
            "bounded(50000000ns)");
  EXPECT_EQ(ToText(*Parse("count * where a < 5.10")), "count * where a < 5.10");
}

TEST(Parser, ParsesKeyRangesAsPrefixesOrIntervals) {
  EXPECT_EQ(Parse("count *")->keys, (shard::KeyRange{}));
  EXPECT_EQ(Parse("count k1*")->keys, (shard::KeyRange{"k1", "k2"}));
  EXPECT_EQ(Parse("count '\xff'*")->keys, (shard::KeyRange{"\xff", ""}));
  EXPECT_EQ(Parse("count [b, )")->keys, (shard::KeyRange{"b", ""}));
  EXPECT_EQ(Parse("count [, 'b''c')")->keys, (shard::KeyRange{"", "b'c"}));
}

TEST(Parser, AfterClauseNarrowsTheRangeInScanDirection) {
  EXPECT_EQ(KeysOf(*Parse("scan k* after k7")),
            (shard::KeyRange{std::string("k7\0", 3), "l"}));
  EXPECT_EQ(KeysOf(*Parse("scan k* desc after k7")),
            (shard::KeyRange{"k", "k7"}));
}

TEST(Parser, SyntaxErrorsIncludeAPositionAndASuggestion) {
  EXPECT_EQ(InputErrorIn("scan user:* wehre city = 'Oslo'"),
            "unknown keyword \"wehre\" at character 13: scan user:* >wehre< "
            "city = 'Oslo'; "
            "did you mean \"where\"?");
  EXPECT_EQ(InputErrorIn("scan user:* by city"),
            "\"by\" requires count, sum, min or max at character 13: scan "
            "user:* >by< city; "
            "remove it, or use another query type");
  EXPECT_EQ(
      InputErrorIn("scan user:* where city = Oslo"),
      "expected a number or a quoted string at character 26: scan user:* where "
      "city = >Oslo<; use 'Oslo'");
  EXPECT_EQ(InputErrorIn("count user:7"),
            "\"user:7\" is not a key range at character 7: count >user:7<; use "
            "* for all keys, "
            "user:* for a prefix, or [from, to)");
  EXPECT_EQ(InputErrorIn("count *\n where a = 'x"),
            "unterminated string at character 20: count *? where a = >'x<; "
            "close it with ', and escape quotes as ''");
  EXPECT_EQ(InputErrorIn("scan"),
            "expected a key range at end of input: scan><; use * for all keys, "
            "user:* for "
            "a prefix, or [from, to)");
  for (const Slice text :
       {"", "count", "cuont *", "sum *", "scan [b, a)", "scan * limit 0",
        "scan * limit 10001", "scan * limit 1 limit 2", "count * limit 1",
        "count * where", "count * where a", "count * where a = 1 and",
        "count * where a in ()", "count * where (a = 1", "count * within 5",
        "count * within 2h", "count * at quorum", "count #",
        "count * where a = 99999999999999999999"}) {
    InputErrorIn(text);
  }
  std::string deep = "count * where ";
  for (int i = 0; i < 10'000; ++i) deep += i % 2 == 0 ? "(" : "not ";
  EXPECT_NE(InputErrorIn(deep).find("nested too deeply"), std::string::npos);
}

TEST(Condition, ComparesNumbersAsNumbersAndTextsAsBytes) {
  const std::string record =
      txn::EncodeRecord({{"age", "9"}, {"city", "Oslo"}, {"zip", "0150"}});
  const Item person{
      .key = "user:7", .tag = OpId{1}, .is_record = true, .value = record};
  const Item text{
      .key = "k", .tag = OpId{1}, .is_record = false, .value = "10"};
  const auto holds = [](const Item& item, const std::string& where) {
    const auto query = Parse("count * where " + where);
    EXPECT_TRUE(query.ok()) << query.status();
    return Matches(query->select.where, item);
  };
  for (const char* where :
       {"age < 10", "age > '10'", "city = 'Oslo'", "city starts 'Os'",
        "age in (1, 9)", "city exists", "not vip exists", "not vip != 1",
        "key starts 'user:'", "zip = '0150'", "zip < 150", "not value exists",
        "age = 1 or age = 9 and city != 'Bergen'"}) {
    EXPECT_TRUE(holds(person, where)) << where;
  }
  for (const char* where : {"vip != 1", "vip < 1", "age < '10'", "zip = 150",
                            "age = 1 and age = 9 or vip exists"}) {
    EXPECT_FALSE(holds(person, where)) << where;
  }
  EXPECT_TRUE(holds(text, "value > 9 and not age exists"));
}

}  // namespace
}  // namespace wringer::query
