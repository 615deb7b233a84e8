// Which index a query uses, and the texts and bytes of orders. That an index
// finds all records is tested in tests/engine/replica/index_test.cc.
#include "engine/query/index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/query/condition.h"
#include "engine/query/parser.h"
#include "engine/txn/record.h"

namespace wringer::query {
namespace {

TEST(Index, IndexKeysSortInValueOrder) {
  // Numbers by value, then texts by their bytes.
  const std::vector<std::string> values = {"-9223372036854775808",
                                           "-7.5",
                                           "-7",
                                           "-0.000000001",
                                           "0",
                                           "0.5",
                                           "7",
                                           "10",
                                           "9223372036854775807",
                                           "",
                                           std::string("\0", 1),
                                           "07",
                                           "Oslo",
                                           "Oslo 2",
                                           "a"};
  std::vector<std::string> key_ranges;
  for (const std::string& value : values) {
    key_ranges.push_back(IndexKeyOfValue(value) + "key");
    EXPECT_EQ(RecordKeyOf(key_ranges.back()), "key") << value;
  }
  EXPECT_TRUE(std::is_sorted(key_ranges.begin(), key_ranges.end()));
  EXPECT_EQ(IndexKeyOfValue("7"), IndexKeyOfValue("7.0"));
  EXPECT_EQ(RecordKeyOf("\1short"), "");
  EXPECT_EQ(RecordKeyOf("\2no end"), "");
}

// The name of the index that helps with a query, or nothing.
std::string Chosen(const std::string& text, LogIndex at = LogIndex{10}) {
  const std::vector<Index> indexes = {
      {.spec = {.name = "age", .prefix = "user:", .field = "age"},
       .completed_at = LogIndex{5}},
      {.spec = {.name = "city", .prefix = "user:", .field = "city"},
       .completed_at = LogIndex{5}},
      {.spec = {.name = "new", .prefix = "", .field = "mail"}}};
  const auto query = Parse(text);
  EXPECT_TRUE(query.ok()) << query.status();
  const auto use = ChooseIndex(
      indexes, {.keys = {KeysOf(*query)}, .select = query->select}, at);
  return use ? use->name : "";
}

TEST(Index, IsChosenOnlyForConditionsThatEveryResultRowMustMeet) {
  EXPECT_EQ(Chosen("scan user:* where age = 7"), "age");
  EXPECT_EQ(Chosen("scan user:7* where age > 7 and age < 9"), "age");
  EXPECT_EQ(Chosen("scan user:* where age > 7 and city = 'Oslo'"), "city");
  EXPECT_EQ(Chosen("count user:* where city in ('Oslo', 'Bergen')"), "city");
  for (const char* text :
       {"scan user:*", "scan * where age = 7", "scan user* where age = 7",
        "scan user:* where age = 7 or city = 'Oslo'",
        "scan user:* where not age = 7", "scan user:* where age != 7",
        "scan user:* where age exists", "scan user:* where value = 'age'",
        "scan user:* where mail = 'a'"}) {
    EXPECT_EQ(Chosen(text), "") << text;
  }
  // It was not complete in the state that is read.
  EXPECT_EQ(Chosen("scan user:* where age = 7", LogIndex{4}), "");
}

TEST(Index, HighPrecisionNumberMatchesExactlyOneIndexRange) {
  const std::vector<Index> indexes = {
      {.spec = {.name = "n", .prefix = "", .field = "n"},
       .completed_at = LogIndex{1}}};
  const std::pair<const char*, const char*> cases[] = {
      {"10.3333333333", "n > 5"},
      {"9.3333333333", "n > 2 and n < 10"},
      {"-9.3333333333", "n <= -1"},
      {"-7.5000000000", "n = -7.5"},
      {"-0.0000000000", "n = 0"},
      {"7.0000000000", "n in (7, 7.0, '7.0000000000')"}};
  for (const auto& [value, where] : cases) {
    const Query query = *Parse(absl::StrCat("scan * where ", where));
    const std::string record = txn::EncodeRecord({{"n", value}});
    EXPECT_TRUE(Matches(
        query.select.where,
        {.key = "k", .tag = OpId{1}, .is_record = true, .value = record}))
        << where;
    const auto use =
        ChooseIndex(indexes, {.keys = {KeysOf(query)}, .select = query.select},
                    LogIndex{1});
    const std::string place = IndexKeyOfValue(value) + "k";
    const auto has_it = [&](const auto& r) {
      return r.begin <= place && place < r.end;
    };
    EXPECT_EQ(std::ranges::count_if(use.value().key_ranges, has_it), 1)
        << where;
  }
}

TEST(Index, ParsesCreateDropAndListStatements) {
  EXPECT_FALSE(IsIndexCommand("scan * limit 1"));
  EXPECT_TRUE(IsIndexCommand("drop\tindex a"));
  ASSERT_TRUE(IsIndexCommand(" create index by_city on user:* field city"));
  const auto create = ParseIndexCommand("create index i on user:* field 'a b'");
  ASSERT_TRUE(create.ok()) << create.status();
  EXPECT_EQ(
      *create,
      (IndexCommand{.kind = IndexCommand::Kind::kCreate,
                    .spec = {.name = "i", .prefix = "user:", .field = "a b"}}));
  EXPECT_EQ(ParseIndexCommand("create index i on * field a")->spec.prefix, "");
  EXPECT_EQ(ParseIndexCommand("drop index i")->kind, IndexCommand::Kind::kDrop);
  EXPECT_EQ(ParseIndexCommand("indexes")->kind, IndexCommand::Kind::kList);
  for (const char* text :
       {"create", "create index", "create index i", "create index i on k",
        "create index i on k* field", "create index i on k* field a b",
        "drop index", "drop i", "indexes all"}) {
    const auto order = ParseIndexCommand(text);
    EXPECT_TRUE(absl::IsInvalidArgument(order.status())) << text;
  }
  EXPECT_FALSE(
      ParseIndexCommand(absl::StrCat("drop index ", std::string(65, 'i')))
          .ok());
}

TEST(Index, CommandsAndResponsesRoundTrip) {
  const IndexCommand order{.kind = IndexCommand::Kind::kCreate,
                           .spec = {.name = "i",
                                    .prefix = "p",
                                    .field = "f",
                                    .placement = shard::Placement::kHash}};
  IndexCommand read;
  const std::string bytes = EncodeIndexCommand(order);
  ASSERT_TRUE(DecodeIndexCommand(bytes, &read).ok());
  EXPECT_EQ(read, order);
  const IndexResult answer{
      .status = IndexResult::Status::kSpecConflict,
      .indexes = {
          {.spec = order.spec, .completed_at = {}, .build_cursor = "k7"}}};
  IndexResult told;
  const std::string answered = EncodeIndexResult(answer);
  ASSERT_TRUE(DecodeIndexResult(answered, &told).ok());
  EXPECT_EQ(told, answer);
  for (std::size_t size = 0; size < answered.size(); ++size) {
    EXPECT_FALSE(DecodeIndexResult(answered.substr(0, size), &told).ok());
    if (size >= bytes.size()) continue;
    EXPECT_FALSE(DecodeIndexCommand(bytes.substr(0, size), &read).ok());
  }
}

}  // namespace
}  // namespace wringer::query
