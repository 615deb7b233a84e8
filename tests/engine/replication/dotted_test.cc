// Values that remember what they replace: whatever order copies meet in, they
// end equal, and no change is lost that another one did not know.
#include "engine/replication/dotted.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "tests/engine/replication/mutant_context.h"

namespace wringer::replication {
namespace {

using Strings = std::vector<std::string>;

// The stores of some regions. Times are given out as by one clock.
class Regions {
 public:
  explicit Regions(std::size_t count, bool typed = true)
      : stores_(count), typed_(typed) {}

  void Write(std::size_t region, const std::string& value,
             bool tombstone = false) {
    const NodeId node(static_cast<std::uint32_t>(region + 1));
    ++time_;
    VersionedValue next{{time_, node, OpId(time_)}, tombstone, value};
    stores_[region] = ApplyWrite(stores_[region], next, typed_);
  }
  void Send(std::size_t from, std::size_t to) {
    if (!stores_[from]) return;
    stores_[to] = stores_[to] ? MergeVersioned(*stores_[to], *stores_[from])
                              : *stores_[from];
  }
  void MeetAll() {
    for (std::size_t round = 0; round < 2; ++round) {
      for (std::size_t from = 0; from < stores_.size(); ++from) {
        for (std::size_t to = 0; to < stores_.size(); ++to) Send(from, to);
      }
    }
  }
  const VersionedValue& At(std::size_t region) const {
    return *stores_[region];
  }
  std::string Read(std::size_t region) const {
    return At(region).tombstone ? "deleted" : At(region).value;
  }

 private:
  std::vector<std::optional<VersionedValue>> stores_;
  const bool typed_;
  std::uint64_t time_ = 0;
};

txn::Op Add(std::int64_t number) {
  return {.kind = txn::Op::Kind::kAdd, .key = "k", .number = number};
}
txn::Op OfSet(txn::Op::Kind kind, const std::string& element) {
  return {.kind = kind, .key = "k", .fields = {{.name = element}}};
}

TEST(DottedVersions, IncrementAddsToACounter) {
  txn::OpResult result;
  EXPECT_EQ(ApplyCrdtChange({}, Add(2), &result), "2");
  const VersionedValue five{{1, NodeId(1), OpId(1)}, false, "5"};
  EXPECT_EQ(ApplyCrdtChange(five, Add(-7), &result), "-2");
  EXPECT_EQ(result.number, -2);
  const VersionedValue deleted{{1, NodeId(1), OpId(1)}, true, ""};
  EXPECT_EQ(ApplyCrdtChange(deleted, Add(1), &result), "1");
}

TEST(DottedVersions, SetOperationsAddAndRemoveElements) {
  using Kind = txn::Op::Kind;
  txn::OpResult result;
  EXPECT_EQ(ApplyCrdtChange({}, OfSet(Kind::kSetFields, "b"), &result), "{b}");
  EXPECT_EQ(result.number, 1);
  const VersionedValue held{{1, NodeId(1), OpId(1)}, false, "{a,b}"};
  EXPECT_EQ(ApplyCrdtChange(held, OfSet(Kind::kDropFields, "a"), &result),
            "{b}");
  EXPECT_EQ(ApplyCrdtChange(held, OfSet(Kind::kSetFields, "c"), &result),
            "{a,b,c}");
}

TEST(DottedVersions, WrongTypeAndOverflowAreRejected) {
  using Status = txn::OpResult::Status;
  const VersionedValue text{{1, NodeId(1), OpId(1)}, false, "hello"};
  txn::OpResult result;
  EXPECT_EQ(ApplyCrdtChange(text, Add(1), &result), std::nullopt);
  EXPECT_EQ(result.status, Status::kNotANumber);
  result = {};
  EXPECT_EQ(
      ApplyCrdtChange(text, OfSet(txn::Op::Kind::kSetFields, "a"), &result),
      std::nullopt);
  EXPECT_EQ(result.status, Status::kWrongType);
  const VersionedValue large{
      {1, NodeId(1), OpId(1)}, false, "999999999999999999"};
  EXPECT_EQ(ApplyCrdtChange(large, Add(1), &result), std::nullopt);
  EXPECT_EQ(result.status, Status::kOverflow);
}

TEST(DottedVersions, OnlyASingleUnconditionalOperationIsACrdtUpdate) {
  const auto encoded = [](std::vector<txn::Op> ops) {
    std::string bytes;
    txn::EncodeBatch({.expects = {}, .ops = std::move(ops)}, &bytes);
    return bytes;
  };
  txn::Op add = Add(1);
  add.key = "k";
  EXPECT_TRUE(ParseCrdtChange(encoded({add})).has_value());
  EXPECT_FALSE(ParseCrdtChange(encoded({add, add})).has_value());
  txn::Op conditional = add;
  conditional.when = txn::Op::When::kAbsent;
  EXPECT_FALSE(ParseCrdtChange(encoded({conditional})).has_value());
  txn::Op comma = OfSet(txn::Op::Kind::kSetFields, "a,b");
  comma.key = "k";
  EXPECT_FALSE(ParseCrdtChange(encoded({comma})).has_value());
  EXPECT_FALSE(ParseCrdtChange("no batch").has_value());
}

TEST(DottedVersions, ConcurrentValuesAreKeptUntilAWriteReplacesThem) {
  Regions regions(2, /*typed=*/false);
  regions.Write(0, "a");
  regions.Write(1, "b");
  regions.MeetAll();
  EXPECT_EQ(regions.Read(0), "b");
  EXPECT_EQ(SiblingValues(regions.At(0)), Strings{"a"});
  EXPECT_EQ(regions.At(0), regions.At(1));
  regions.Write(0, "c");
  regions.MeetAll();
  EXPECT_EQ(regions.Read(1), "c");
  EXPECT_EQ(SiblingValues(regions.At(1)), Strings{});
}

TEST(DottedVersions, SetRemoveAffectsOnlyObservedAdds) {
  Regions regions(3);
  regions.Write(0, "{x}");
  regions.Send(0, 2);
  regions.Write(1, "{x}");
  regions.Send(0, 1);
  regions.Write(1, "{x,y}");
  regions.Write(2, "{z}");  // it has not seen the insertion of region 1
  regions.MeetAll();
  EXPECT_EQ(regions.Read(0), "{x,y,z}");
}

TEST(DottedVersions, ConcurrentCounterOrSetIsListedAsASibling) {
  for (const char* hidden : {"7", "{x}"}) {
    Regions regions(2);
    regions.Write(0, hidden);
    regions.Write(1, "new");
    regions.MeetAll();
    EXPECT_EQ(regions.Read(0), "new");
    EXPECT_EQ(SiblingValues(regions.At(0)), Strings{hidden});
  }
}

TEST(DottedVersions, WriteReplacesCausallyEarlierValues) {
  Regions regions(2, /*typed=*/false);
  regions.Write(0, "a");
  regions.Send(0, 1);
  regions.Write(1, "b");
  regions.Send(1, 0);
  EXPECT_EQ(regions.Read(0), "b");
  EXPECT_EQ(SiblingValues(regions.At(0)), Strings{});
  const std::map<NodeId, std::uint64_t> both = {{NodeId{1}, 1}, {NodeId{2}, 2}};
  EXPECT_EQ(VersionVectorOf(regions.At(0)), both);
}

#ifdef WR_MUTANTS_ENABLED
TEST(DottedVersions, PlantedBugThatDropsCausalContextLeavesSiblings) {
  const MutantContext context(Mutant::kDotsForgetContext);
  Regions regions(2, /*typed=*/false);
  regions.Write(0, "a");
  regions.Send(0, 1);
  regions.Write(1, "b");
  regions.Send(1, 0);
  EXPECT_EQ(SiblingValues(regions.At(0)), Strings{"a"});
}
#endif

TEST(DottedVersions, ConcurrentCounterUpdatesAreSummed) {
  Regions regions(3);
  regions.Write(0, "5");
  regions.MeetAll();
  regions.Write(0, "7");   // + 2
  regions.Write(1, "4");   // - 1
  regions.Write(1, "14");  // + 10
  regions.MeetAll();
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(regions.Read(i), "16");
}

TEST(DottedVersions, ConcurrentSetAddsAndRemovesAreMerged) {
  Regions regions(2);
  regions.Write(0, "{a,b}");
  regions.MeetAll();
  regions.Write(0, "{a,b,c}");
  regions.Write(1, "{b}");
  regions.MeetAll();
  EXPECT_EQ(regions.Read(0), "{b,c}");
  EXPECT_EQ(regions.Read(1), "{b,c}");
  regions.Write(0, "{}");
  regions.MeetAll();
  EXPECT_EQ(regions.Read(1), "{}");
}

TEST(DottedVersions, NonSetValueInBracesIsStoredVerbatim) {
  Regions regions(1);
  for (const char* value : {R"({"name":"Ann","age":31,"tags":[1,1,1,2]})",
                            "{b,a}", "{a,a}", "{,a}", "{a,}", "{,}", "{"}) {
    regions.Write(0, value);
    EXPECT_EQ(regions.Read(0), value);
  }
}

// Takes minutes if MergeVersioned compares every part with every other part.
TEST(DottedVersions, LargeSetsAreMergedQuickly) {
  std::string elements;
  for (int i = 100'000; i < 300'000; ++i) absl::StrAppend(&elements, i, ",");
  Regions regions(2);
  regions.Write(0, absl::StrCat("{", elements, "a}"));
  regions.Send(0, 1);
  regions.Write(1, absl::StrCat("{", elements, "b}"));
  regions.Send(1, 0);
  EXPECT_TRUE(regions.At(0) == regions.At(1));
}

TEST(DottedVersions, SetAddFromANodeWithALaggingClockIsKept) {
  const auto write = [](const std::optional<VersionedValue>& held,
                        std::uint64_t time, std::uint32_t node,
                        const char* value) {
    return ApplyWrite(held, {{time, NodeId(node), OpId(time)}, false, value},
                      /*typed=*/true);
  };
  const VersionedValue both = write(write({}, 9, 1, "{a}"), 2, 2, "{a,b}");
  EXPECT_EQ(MergeVersioned(both, write(both, 1, 3, "{a,b,c}")).value,
            "{a,b,c}");
}

// What was added concurrently survives a deletion.
TEST(DottedVersions, DeleteKeepsConcurrentSetAdds) {
  Regions regions(2);
  regions.Write(0, "{a}");
  regions.MeetAll();
  regions.Write(0, "{a,b}");
  regions.Write(1, "", /*tombstone=*/true);
  regions.MeetAll();
  EXPECT_EQ(regions.Read(0), "{b}");
  regions.Write(0, "", /*tombstone=*/true);
  regions.MeetAll();
  EXPECT_EQ(regions.Read(1), "deleted");
}

// Random changes in three regions. Counters must end at the sum of what was
// added, and all regions must agree, whatever order the copies meet in.
TEST(DottedVersions, RandomCounterUpdatesAreAppliedExactlyOnce) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    RandomStream random(seed, PurposeId("dotted_test"));
    Regions regions(3);
    std::int64_t expected = 0;
    regions.Write(0, "0");
    regions.MeetAll();
    for (int step = 0; step < 40; ++step) {
      const std::size_t region = random.Below(3);
      if (random.Below(2) == 0) {
        regions.Send(region, random.Below(3));
        continue;
      }
      const std::int64_t add = random.Between(-9, 9);
      const std::int64_t now = std::stoll(regions.Read(region));
      regions.Write(region, absl::StrCat(now + add));
      expected += add;
    }
    regions.MeetAll();
    for (std::size_t i = 0; i < 3; ++i) {
      ASSERT_EQ(regions.Read(i), absl::StrCat(expected)) << "seed " << seed;
      ASSERT_EQ(regions.At(i), regions.At(0)) << "seed " << seed;
    }
  }
}

TEST(DottedVersions, MergeIsCommutativeAssociativeAndIdempotent) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    RandomStream random(seed, PurposeId("dotted_test.order"));
    Regions regions(3);
    const Strings values = {"x", "{a}", "{a,b}", "{b}", "3", "12", "y"};
    for (int step = 0; step < 12; ++step) {
      const std::size_t region = random.Below(3);
      const bool gone = random.Below(8) == 0;
      regions.Write(region, gone ? "" : values[random.Below(values.size())],
                    gone);
      regions.Send(region, random.Below(3));
    }
    for (std::size_t i = 0; i < 3; ++i) regions.Write(i, "{c}");
    const VersionedValue& a = regions.At(0);
    const VersionedValue& b = regions.At(1);
    const VersionedValue& c = regions.At(2);
    ASSERT_EQ(MergeVersioned(a, b), MergeVersioned(b, a)) << "seed " << seed;
    ASSERT_EQ(MergeVersioned(MergeVersioned(a, b), c),
              MergeVersioned(a, MergeVersioned(b, c)))
        << "seed " << seed;
    ASSERT_EQ(MergeVersioned(MergeVersioned(a, b), b), MergeVersioned(a, b))
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace wringer::replication
