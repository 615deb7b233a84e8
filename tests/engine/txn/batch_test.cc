#include "engine/txn/batch.h"

#include <gtest/gtest.h>

#include <charconv>
#include <limits>
#include <map>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/txn/multi_read.h"
#include "engine/txn/record.h"

namespace wringer::txn {
namespace {

using Status = OpResult::Status;
using Store = std::map<std::string, Version>;

// Executes on `store`, and counts how often each key is read and written.
struct Executor {
  explicit Executor(Store* s) : store(s) {}
  BatchResult operator()(const Batch& batch) {
    absl::StatusOr<BatchResult> result = Execute(
        batch,
        [this](Slice key) -> absl::StatusOr<Version> {
          ++reads[std::string(key)];
          EXPECT_TRUE(writes.empty());
          const auto it = store->find(std::string(key));
          return it == store->end() ? Version{} : it->second;
        },
        [this](Slice key, const Version& version) {
          ++writes[std::string(key)];
          (*store)[std::string(key)] = version;
        });
    EXPECT_TRUE(result.ok());
    return *result;
  }
  Store* store;
  std::map<std::string, int> reads;
  std::map<std::string, int> writes;
};

Op Make(Op::Kind kind, std::uint64_t id, const std::string& key,
        const std::string& value = "", std::int64_t number = 0) {
  return {.kind = kind,
          .op = OpId{id},
          .key = key,
          .value = value,
          .number = number};
}

TEST(Batch, EachOperationSeesTheEffectsOfEarlierOnes) {
  Store store;
  Executor run(&store);
  const BatchResult result = run({.expects = {},
                                  .ops = {Make(Op::Kind::kPut, 1, "k", "4"),
                                          Make(Op::Kind::kAdd, 2, "k", "", 3),
                                          Make(Op::Kind::kAppend, 3, "k", "0"),
                                          Make(Op::Kind::kGet, 4, "k")}});
  ASSERT_EQ(result.results.size(), 4u);
  EXPECT_FALSE(result.results[0].found);
  EXPECT_EQ(result.results[1].number, 7);
  EXPECT_EQ(result.results[1].tag, OpId{1});
  EXPECT_EQ(result.results[2].number, 2);
  EXPECT_EQ(result.results[3].value, "70");
  EXPECT_EQ(result.results[3].tag, OpId{3});
  EXPECT_EQ(store["k"], (Version{OpId{3}, "70"}));
  EXPECT_EQ(run.reads["k"], 1);
  EXPECT_EQ(run.writes["k"], 1);
}

TEST(Batch, TotalBytesWrittenAreLimited) {
  Batch batch;
  for (std::uint64_t i = 0; i <= kMaxWrittenBytes / kMaxValueBytes; ++i) {
    batch.ops.push_back(Make(Op::Kind::kPutPart, i + 1, std::to_string(i), "x",
                             kMaxValueBytes - 1));
  }
  Store store;
  EXPECT_TRUE(Executor(&store)(batch).too_large);
  EXPECT_TRUE(store.empty());
  batch.format = 2;  // an old log must give the same result as before
  EXPECT_FALSE(Executor(&store)(batch).too_large);
  // The limit does not hold for values that are read or deleted.
  batch.format = kNewestFormat;
  for (const Op::Kind kind : {Op::Kind::kLength, Op::Kind::kDelete}) {
    for (Op& op : batch.ops) op.kind = kind;
    EXPECT_TRUE(Executor(&store)(batch).results.back().found);
  }
}

// Executes `first`, and then `repeated` for `times` times.
bool IsTooLarge(Store store, std::vector<Op> first,
                const std::vector<Op>& repeated, int times,
                Format format = kNewestFormat) {
  Batch batch{.expects = {}, .ops = std::move(first), .format = format};
  for (int i = 0; i < times; ++i) {
    batch.ops.insert(batch.ops.end(), repeated.begin(), repeated.end());
  }
  return Executor(&store)(batch).too_large;
}

TEST(Batch, TotalBytesProcessedAreLimited) {
  Store store;
  std::vector<Op> read_all;
  for (std::size_t i = 0; i <= kMaxWrittenBytes / kMaxValueBytes; ++i) {
    store[std::to_string(i)].value = std::string(kMaxValueBytes, 'x');
    read_all.push_back(Make(Op::Kind::kLength, 1, std::to_string(i)));
  }
  // The batch keeps the first value in memory, but not the last one.
  EXPECT_FALSE(IsTooLarge(store, read_all, {read_all.front()}, 1100));
  EXPECT_TRUE(IsTooLarge(store, read_all, {read_all.back()}, 1100));
  const Op add = Make(Op::Kind::kAddDecimal, 1, "0", "1");
  EXPECT_FALSE(IsTooLarge(store, {}, {add}, 128));  // a whole pipeline fits
  EXPECT_TRUE(IsTooLarge(store, {}, {add}, 129));
  // An old log must give the same result as before.
  EXPECT_FALSE(IsTooLarge(store, {}, {add}, 129, /*format=*/4));
  const Op fill = Make(Op::Kind::kPutPart, 1, "k", "x", kMaxValueBytes - 1);
  EXPECT_TRUE(
      IsTooLarge({}, {}, {fill, Make(Op::Kind::kDelete, 2, "k")}, 1100));
}

TEST(Batch, CacheOfDecodedRecordsIsBounded) {
  Fields fields;
  for (int i = 0; i < 999; ++i) fields[std::to_string(i)] = "x";
  Store store;
  std::vector<Op> add;
  for (int i = 0; i <= 256; ++i) {
    store[std::to_string(i)] = {OpId{1}, EncodeRecord(fields), true};
    add.push_back(Make(Op::Kind::kAddField, 2, std::to_string(i), "", 1));
    add.back().fields = {{"n"}};
  }
  // Each operation on the last record decodes it again, which counts as work.
  EXPECT_FALSE(IsTooLarge(store, add, {add[255]}, 2200));
  EXPECT_TRUE(IsTooLarge(store, add, {add[256]}, 2200));
  Store other = store;
  other["256"].value = EncodeRecord({{"long", std::string(900'000, 'x')}});
  EXPECT_FALSE(IsTooLarge(other, add, {add[256]}, 2200));
  add.push_back(add.back());
  Executor{&store}({.expects = {}, .ops = add});
  EXPECT_EQ(DecodeRecord(store["256"].value.value()).at("n"), "2");
}

TEST(Batch, ABlindPutReadsNothing) {
  Store store{{"k", {OpId{1}, "old"}}};
  Executor run(&store);
  Op put = Make(Op::Kind::kPut, 2, "k", "4");
  put.is_blind_write = true;
  const BatchResult result =
      run({.expects = {}, .ops = {put, Make(Op::Kind::kAdd, 3, "k", "", 3)}});
  EXPECT_EQ(result.results[0], OpResult());
  EXPECT_EQ(result.results[1].number, 7);
  EXPECT_EQ(result.results[1].tag, OpId{2});
  EXPECT_TRUE(run.reads.empty());
  EXPECT_EQ(store["k"], (Version{OpId{3}, "7"}));
}

TEST(Batch, FailedPreconditionIsReportedAndNothingIsWritten) {
  Store store{{"a", {OpId{5}, "x"}}, {"gone", {OpId{6}, std::nullopt}}};
  const Store before = store;
  const std::vector<Op> ops = {Make(Op::Kind::kPut, 9, "a", "y")};
  const Batch batch{.expects = {{Expect::Kind::kTag, "a", OpId{5}},
                                {Expect::Kind::kTag, "gone", OpId{6}},
                                {Expect::Kind::kAbsent, "gone"},
                                {Expect::Kind::kPresent, "gone"}},
                    .ops = ops};
  const BatchResult result = Executor(&store)(batch);
  EXPECT_EQ(result.failed_expect_index, 3u);
  EXPECT_TRUE(result.results.empty());
  EXPECT_EQ(store, before);
  Batch holds = batch;
  holds.expects.pop_back();
  EXPECT_FALSE(Executor(&store)(holds).failed_expect_index.has_value());
  EXPECT_EQ(store["a"].value, "y");
}

TEST(Batch, InvalidOperationFailsWithoutAffectingTheOthers) {
  const std::string most =
      absl::StrCat(std::numeric_limits<std::int64_t>::max());
  Store store{{"text", {OpId{1}, "abc"}},
              {"padded", {OpId{1}, "07"}},
              {"most", {OpId{1}, most}},
              {"long", {OpId{1}, std::string(kMaxValueBytes, 'x')}}};
  const BatchResult result = Executor(&store)(
      {.expects = {},
       .ops = {Make(Op::Kind::kAdd, 2, "text", "", 1),
               Make(Op::Kind::kAdd, 3, "padded", "", 1),
               Make(Op::Kind::kAdd, 4, "most", "", 1),
               Make(Op::Kind::kAppend, 5, "long", "y"),
               Make(Op::Kind::kGet, 6, "long"), Make(Op::Kind::kGet, 7, "text"),
               Make(Op::Kind::kPut, 8, "new", "v")},
       .format = 3});  // later formats refuse a batch that returns too much
  const std::vector<Status> wanted = {Status::kNotANumber, Status::kNotANumber,
                                      Status::kOverflow,   Status::kTooLong,
                                      Status::kDone,       Status::kTooLong,
                                      Status::kDone};
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    EXPECT_EQ(result.results[i].status, wanted[i]) << i;
  }
  EXPECT_EQ(store["text"].tag, OpId{1});
  EXPECT_EQ(store["most"].value, most);
  EXPECT_EQ(store["new"].value, "v");
}

TEST(Batch, DeleteIsNotAppliedIfItsResultIsTooLargeToReturn) {
  Store store{{"a", {OpId{1}, std::string(kMaxReturnedBytes, 'x')}},
              {"b", {OpId{2}, "y"}}};
  std::vector<Op> ops = {Make(Op::Kind::kDelete, 3, "a"),
                         Make(Op::Kind::kDelete, 4, "b")};
  for (Op& op : ops) op.returns_old = true;
  EXPECT_TRUE(Executor{&store}({.expects = {}, .ops = ops}).too_large);
  EXPECT_TRUE(store["a"].value.has_value());
  // Format 3 executes the other operations.
  const BatchResult result =
      Executor{&store}({.expects = {}, .ops = std::move(ops), .format = 3});
  EXPECT_EQ(result.results[0].status, Status::kDone);
  EXPECT_FALSE(store["a"].value.has_value());
  EXPECT_EQ(result.results[1].status, Status::kTooLong);
  EXPECT_EQ(store["b"].value, "y");
}

// ---- against a simple model ----

// Executes one operation after the other, directly on the map.
OpResult Naive(const Op& op, Store* store) {
  Version& held = (*store)[op.key];
  OpResult result{.found = held.value.has_value(), .tag = held.tag};
  const std::string now = held.value.value_or("");
  std::int64_t number = 0;
  if (op.returns_old || op.kind == Op::Kind::kGet) result.value = now;
  if (op.when == Op::When::kAbsent && result.found) return result;
  if (op.when == Op::When::kPresent && !result.found) return result;
  switch (op.kind) {
    case Op::Kind::kGet:
      return result;
    case Op::Kind::kLength:
      result.number = static_cast<std::int64_t>(now.size());
      return result;
    case Op::Kind::kPut:
      held.value = op.value;
      break;
    case Op::Kind::kDelete:
      held.value.reset();
      break;
    case Op::Kind::kAdd:
      if (result.found) {
        const auto [end, error] =
            std::from_chars(now.data(), now.data() + now.size(), number);
        if (error != std::errc() || end != now.data() + now.size() ||
            absl::StrCat(number) != now) {
          result.status = Status::kNotANumber;
          return result;
        }
      }
      result.number = number + op.number;
      held.value = absl::StrCat(result.number);
      break;
    case Op::Kind::kAppend:
      held.value = now + op.value;
      result.number = static_cast<std::int64_t>(held.value->size());
      break;
    default:
      ADD_FAILURE() << "records have a model of their own";
  }
  held.tag = op.op;
  return result;
}

TEST(Batch, RandomOperationsMatchAReferenceMap) {
  RandomStream random(20261219);
  Store store;
  Store model;
  std::uint64_t id = 0;
  for (int round = 0; round < 3000; ++round) {
    Batch batch;
    for (std::uint64_t n = random.Below(8); n > 0; --n) {
      const std::string value =
          random.Below(4) == 0 ? "x" : absl::StrCat(1 + random.Below(9));
      Op op = Make(Op::Kind(random.Below(6)), ++id,
                   absl::StrCat("k", random.Below(5)), value,
                   std::int64_t(random.Below(20)) - 10);
      op.when = Op::When(random.Below(3));
      op.returns_old = random.Below(3) == 0;
      batch.ops.push_back(op);
    }
    std::string bytes;
    EncodeBatch(batch, &bytes);
    Batch decoded;
    ASSERT_TRUE(DecodeBatch(bytes, &decoded).ok());
    const BatchResult result = Executor(&store)(decoded);
    ASSERT_EQ(result.results.size(), batch.ops.size());
    for (std::size_t i = 0; i < batch.ops.size(); ++i) {
      ASSERT_EQ(result.results[i], Naive(batch.ops[i], &model)) << round;
    }
    std::erase_if(model,
                  [](const auto& item) { return item.second.tag == OpId{}; });
    ASSERT_EQ(store, model) << round;
  }
}

// Compares the fields of one key with a map, also after other commands on the
// key.
TEST(Batch, RandomFieldOperationsMatchAReferenceMap) {
  RandomStream random(5);
  Store store;
  std::map<std::string, std::string> model;
  for (int round = 0; round < 3000; ++round) {
    const std::string name = absl::StrCat("f", random.Below(5));
    const std::string value = absl::StrCat(random.Below(9));
    Op op = Make(Op::Kind(6 + random.Below(3)), 1 + std::uint64_t(round), "k");
    op.fields = {{name}};
    std::int64_t wanted = 0;
    if (op.kind == Op::Kind::kSetFields) {
      op.fields[0].value = value;
      wanted = model.insert_or_assign(name, value).second ? 1 : 0;
    } else if (op.kind == Op::Kind::kDropFields) {
      wanted = std::int64_t(model.erase(name));
    } else {
      op.number = 3;
      wanted = (model.contains(name) ? std::stoi(model[name]) : 0) + 3;
      model[name] = absl::StrCat(wanted);
    }
    const BatchResult result = Executor(&store)({.expects = {}, .ops = {op}});
    ASSERT_EQ(result.results[0].status, Status::kDone);
    ASSERT_EQ(result.results[0].number, wanted) << round;
    ASSERT_EQ(store["k"].value.has_value(), !model.empty());
    if (model.empty()) continue;
    const Fields held = DecodeRecord(*store["k"].value);
    ASSERT_TRUE(
        std::equal(held.begin(), held.end(), model.begin(), model.end()));
  }
}

// A batch keeps a record decoded between its operations, which must not show.
TEST(Batch, BatchedAndSeparateExecutionGiveEqualResults) {
  using Kind = Op::Kind;
  constexpr Kind kKinds[] = {
      Kind::kSetFields, Kind::kSetNewFields, Kind::kDropFields,
      Kind::kAddField,  Kind::kLength,       Kind::kGet,
      Kind::kDelete,    Kind::kAppend,       Kind::kSetFields};
  RandomStream random(9);
  Store together;
  Store apart;
  for (int round = 0; round < 500; ++round) {
    Batch batch;
    std::vector<OpResult> wanted;
    for (std::uint64_t i = 1; i <= 12; ++i) {
      Op op = Make(kKinds[random.Below(std::size(kKinds))], i, "k", "x", 1);
      for (int field = 0; field < 2; ++field) {
        op.fields.push_back(
            {absl::StrCat("f", random.Below(3)),
             std::string(random.Below(2) * 127 + random.Below(3), '1')});
      }
      batch.ops.push_back(op);
      wanted.push_back(
          Executor(&apart)({.expects = {}, .ops = {op}}).results[0]);
    }
    ASSERT_EQ(Executor(&together)(batch).results, wanted);
    ASSERT_EQ(together["k"].value, apart["k"].value);
    ASSERT_EQ(together["k"].tag, apart["k"].tag);
  }
}

TEST(Batch, MixingStringAndRecordOperationsIsAWrongTypeError) {
  Store store{{"s", {OpId{1}, "7"}}};
  Op set = Make(Op::Kind::kSetFields, 2, "s");
  set.fields = {{"f", "v"}};
  Op fresh = set;
  fresh.key = "r";
  const BatchResult result = Executor(&store)(
      {.expects = {}, .ops = {set, fresh, Make(Op::Kind::kAdd, 3, "r")}});
  EXPECT_EQ(result.results[0].status, Status::kWrongType);
  EXPECT_EQ(result.results[1].status, Status::kDone);
  EXPECT_EQ(result.results[2].status, Status::kWrongType);
  EXPECT_EQ(store["s"].value, "7");
  EXPECT_TRUE(store["r"].is_record);
}

// ---- times ----

TEST(Batch, UpdateKeepsTheTtlAndPutClearsIt) {
  Store store;
  const auto end_after = [&](Op op) {
    Executor{&store}({.expects = {}, .ops = {std::move(op)}, .now = 1000});
    return store["k"].expires_at_ms;
  };
  Op put = Make(Op::Kind::kPutWithExpiry, 1, "k", "5");
  put.expiry = {.time = 50, .from_now = true};
  EXPECT_EQ(end_after(put), 1050);
  EXPECT_EQ(end_after(Make(Op::Kind::kAdd, 2, "k", "", 3)), 1050);
  EXPECT_EQ(end_after(Make(Op::Kind::kAppend, 3, "k", "x")), 1050);
  EXPECT_EQ(end_after(Make(Op::Kind::kPutWithExpiry, 4, "k", "KEEPTTL")), 1050);
  EXPECT_EQ(end_after(Make(Op::Kind::kPut, 5, "k", "new")), 0);
  put.expiry = {.time = 1000};
  EXPECT_EQ(end_after(put), 0);
  EXPECT_FALSE(store["k"].value.has_value());  // it had ended already
}

TEST(Batch, TtlIsSetOnlyIfItsConditionHolds) {
  Store store;
  const auto expire = [&](Op::Expiry end) {
    Op op = Make(Op::Kind::kExpire, 9, "k");
    op.expiry = end;
    return Executor{&store}({.expects = {}, .ops = {op}, .now = 1000})
        .results[0]
        .number;
  };
  EXPECT_EQ(expire({.time = 2000}), 0);  // there is no value
  store["k"] = {.tag = OpId{1}, .value = "v"};
  EXPECT_EQ(expire({.time = 2000, .if_has_expiry = true}), 0);
  EXPECT_EQ(expire({.time = 2000, .if_later = true}), 0);
  EXPECT_EQ(expire({}), 0);  // it has no end to lose
  EXPECT_EQ(expire({.time = 2000, .if_no_expiry = true}), 1);
  EXPECT_EQ(expire({.time = 3000, .if_no_expiry = true}), 0);
  EXPECT_EQ(expire({.time = 3000, .if_earlier = true}), 0);
  EXPECT_EQ(expire({.time = 3000, .if_later = true}), 1);
  EXPECT_EQ(store["k"].expires_at_ms, 3000);
  EXPECT_EQ(expire({}), 1);
  EXPECT_EQ(store["k"].expires_at_ms, 0);
  EXPECT_EQ(expire({.time = 0, .from_now = true}), 1);
  EXPECT_FALSE(store["k"].value.has_value());
}

// ---- bytes ----

TEST(Batch, SupportsPartialOverwriteAndDecimalIncrement) {
  Store store;
  store["k"] = {.tag = OpId{1}, .value = "hello", .expires_at_ms = 77};
  Executor run(&store);
  const BatchResult result =
      run({.expects = {},
           .ops = {Make(Op::Kind::kPutPart, 2, "k", "you", 7),
                   Make(Op::Kind::kPutPart, 3, "k", "", 50),
                   Make(Op::Kind::kPutPart, 4, "k", "x", kMaxValueBytes),
                   Make(Op::Kind::kPutPart, 5, "new", "", 3),
                   Make(Op::Kind::kAddDecimal, 6, "n", "10.25"),
                   Make(Op::Kind::kAddDecimal, 7, "n", "-0.05"),
                   Make(Op::Kind::kAddDecimal, 8, "k", "1")}});
  EXPECT_EQ(store["k"].value, std::string("hello\0\0you", 10));
  EXPECT_EQ(store["k"].expires_at_ms, 77);
  EXPECT_EQ(result.results[1].number, 10);
  EXPECT_EQ(result.results[2].status, Status::kTooLong);
  EXPECT_FALSE(store.contains("new"));
  EXPECT_EQ(result.results[5].value, "10.2");
  EXPECT_EQ(store["n"].value, "10.2");
  EXPECT_EQ(result.results[6].status, Status::kNotANumber);
}

TEST(Batch, SetNewFieldsDoesNotOverwriteExistingFields) {
  Store store;
  Executor run(&store);
  Op set = Make(Op::Kind::kSetNewFields, 1, "h");
  set.fields = {{.name = "a", .value = "1"}};
  Op again = Make(Op::Kind::kSetNewFields, 2, "h");
  again.fields = {{.name = "a", .value = "2"}, {.name = "b", .value = "2"}};
  const BatchResult result = run({.expects = {}, .ops = {set, again, set}});
  EXPECT_EQ(result.results[0].number, 1);
  EXPECT_EQ(result.results[1].number, 1);
  EXPECT_EQ(result.results[2].number, 0);
  EXPECT_EQ(FindField(*store["h"].value, "a"), "1");
  EXPECT_EQ(FindField(*store["h"].value, "b"), "2");
  EXPECT_EQ(store["h"].tag, OpId{2});
}

TEST(BatchCodec, OldFormatRejectsNewOperationKinds) {
  Op fields = Make(Op::Kind::kSetNewFields, 1, "h");
  fields.fields = {{.name = "a", .value = "1"}};
  for (const Op& op : {Make(Op::Kind::kPutPart, 2, "k", "you", 7),
                       Make(Op::Kind::kAddDecimal, 6, "n", "10.25"), fields}) {
    const Batch batch{.expects = {}, .ops = {op}};
    std::string bytes;
    EncodeBatch(batch, &bytes);
    Batch decoded;
    EXPECT_FALSE(DecodeBatch(bytes, &decoded, kFirstFormat).ok());
    ASSERT_TRUE(DecodeBatch(bytes, &decoded).ok());
    EXPECT_EQ(decoded, batch);
  }
}

TEST(BatchCodec, MutatedInputThatDecodesAlsoRoundTrips) {
  Batch batch{.expects = {{Expect::Kind::kTag, "k", OpId{300}},
                          {Expect::Kind::kAbsent, "l"}},
              .ops = {}};
  for (int kind = 0; kind <= int(Op::Kind::kGetExpiry); ++kind) {
    Op op = Make(Op::Kind(kind), 7, "key");
    if (op.kind == Op::Kind::kAdd) op.number = -5;
    op.when = Op::When(kind % 3);
    op.returns_old = kind % 2 == 1;
    if (op.kind == Op::Kind::kPut) op.value = "value";
    if (op.kind >= Op::Kind::kSetFields && op.kind <= Op::Kind::kAddField) {
      op.fields = {{"name"}};
    }
    if (op.kind == Op::Kind::kDelete) op.match = {Op::Match::Kind::kEqual, "v"};
    if (NeedsTime(op))
      op.expiry = {.time = -3, .from_now = true, .if_later = true};
    batch.ops.push_back(op);
  }
  std::string bytes;
  EncodeBatch(batch, &bytes);
  Batch decoded;
  ASSERT_TRUE(DecodeBatch(bytes, &decoded).ok());
  EXPECT_EQ(decoded, batch);
  EXPECT_FALSE(DecodeBatch(bytes, &decoded, 5).ok());  // it has no matches
  RandomStream random(7);
  for (int round = 0; round < 20000; ++round) {
    std::string bad = bytes;
    for (std::uint64_t n = 1 + random.Below(3); n > 0; --n) {
      bad[random.Below(bad.size())] = static_cast<char>(random.Below(256));
    }
    bad.resize(random.Below(bad.size() + 2));
    if (!DecodeBatch(bad, &decoded).ok()) continue;
    std::string again;
    EncodeBatch(decoded, &again);
    Batch twice;
    ASSERT_TRUE(DecodeBatch(again, &twice).ok());
    ASSERT_EQ(twice, decoded);
  }
}

TEST(BatchCodec, BlindPutsAreDecodedWithoutCopying) {
  Op put = Make(Op::Kind::kPut, 7, "key", "value");
  put.is_blind_write = true;
  Batch batch{.expects = {}, .ops = {put, put}};
  std::string bytes;
  EncodeBatch(batch, &bytes);
  std::vector<BlindPut> puts;
  ASSERT_TRUE(DecodeBlindPuts(bytes, &puts));
  ASSERT_EQ(puts.size(), 2u);
  EXPECT_EQ(puts[1].op, OpId{7});
  EXPECT_EQ(puts[1].key, "key");
  EXPECT_EQ(puts[1].value, "value");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeBlindPuts(Slice(bytes).substr(0, size), &puts));
  }
  Batch decoded;
  ASSERT_TRUE(DecodeBatch(bytes, &decoded).ok());
  EXPECT_EQ(decoded, batch);
  // Any other operation or an expectation needs the general way.
  for (const bool expects : {false, true}) {
    Batch other = batch;
    if (expects) {
      other.expects.push_back({Expect::Kind::kAbsent, "key"});
    } else {
      other.ops[1].is_blind_write = false;
    }
    bytes.clear();
    EncodeBatch(other, &bytes);
    EXPECT_FALSE(DecodeBlindPuts(bytes, &puts));
  }
}

TEST(BatchCodec, ResultsRoundTrip) {
  const BatchResult result{
      .failed_expect_index = std::nullopt,
      .results = {{Status::kDone, true, OpId{1}, "value", 0},
                  {Status::kOverflow, false, OpId{}, "", -7}}};
  std::string bytes;
  EncodeBatchResult(result, &bytes);
  BatchResult decoded;
  ASSERT_TRUE(DecodeBatchResult(bytes, &decoded).ok());
  EXPECT_EQ(decoded, result);
  const MultiReadResult read{
      .items = {{"k", true, OpId{4}, "v"}, {"", false, OpId{}, ""}},
      .has_more = true,
      .next_key = "l"};
  bytes.clear();
  EncodeMultiReadResult(read, &bytes);
  MultiReadResult read_again;
  ASSERT_TRUE(DecodeMultiReadResult(bytes, &read_again).ok());
  EXPECT_EQ(read_again, read);
  bytes.pop_back();
  EXPECT_FALSE(DecodeMultiReadResult(bytes, &read_again).ok());
}

TEST(BatchCodec, AKeyThatIsTooLongIsRefused) {
  std::string bytes;
  EncodeBatch(
      {.expects = {},
       .ops = {Make(Op::Kind::kGet, 1, std::string(kMaxKeyBytes + 1, 'k'))}},
      &bytes);
  Batch decoded;
  EXPECT_TRUE(absl::IsInvalidArgument(DecodeBatch(bytes, &decoded)));
}

}  // namespace
}  // namespace wringer::txn
