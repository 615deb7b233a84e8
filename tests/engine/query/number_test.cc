#include "engine/query/number.h"

#include <gtest/gtest.h>

#include <string>

#include "engine/query/condition.h"
#include "engine/query/parser.h"
#include "engine/query/totals.h"

namespace wringer::query {
namespace {

TEST(Number, ReadsDecimalsExactly) {
  for (const char* text :
       {"0", "7", "-7", "19.99", "-0.25", "0.000000001", "9223372036854775807",
        "-9223372036854775808", "-9223372036854775807.999999999"}) {
    const std::optional<Number> number = AsNumber(text);
    ASSERT_TRUE(number.has_value()) << text;
    EXPECT_EQ(ToText(*number), text);
  }
  EXPECT_EQ(AsNumber("5.00"), Number(5));
  EXPECT_LT(AsNumber("-1.5"), AsNumber("-1"));
  EXPECT_GT(AsNumber("100.5"), AsNumber("50"));
}

TEST(Number, NonCanonicalAndOutOfRangeStringsAreNotNumbers) {
  for (const char* text :
       {"", "-", ".", "07", "+7", "1e3", "1.", ".5", "-.5", "1.2.3", "--1",
        "1.-2", "1 ", "0x1", "07.5", "0.0000000001", "9223372036854775808"}) {
    EXPECT_FALSE(AsNumber(text).has_value()) << text;
  }
}

TEST(Decimal, ComparesAnyNumberOfDecimalsByValue) {
  const char* const ascending[] = {
      "-10.00000000001", "-10", "-9.99999999999",      "-0.0000000002",
      "-0.0000000001",   "0",   "0.0000000001",        "0.00000000011",
      "0.000000001",     "0.3", "0.30000000000000004", "5",
      "10.3333333333"};
  for (const auto& a : ascending) {
    for (const auto& b : ascending) {
      EXPECT_EQ(Compare(a, b), (&a > &b) - (&a < &b)) << a << " " << b;
    }
  }
  EXPECT_EQ(Compare("-0.0000000000", "0"), 0);
  for (const char* text : {"1.", "07.0000000001", "0.0000000001e3", "a.b"}) {
    EXPECT_FALSE(AsDecimal(text).has_value()) << text;
  }
}

TEST(Decimal, SumRoundsToNineDecimalPlaces) {
  const Selection select = Parse("sum value *")->select;
  Aggregator totals(select);
  for (const char* value : {"0.30000000000000004", "0.7999999999999999",
                            "0.9999999999", "-0.09999999999999998", "text"}) {
    totals.Add(
        Item{.key = "k", .tag = OpId{1}, .is_record = false, .value = value});
  }
  const Aggregate total = totals.Take().front();
  EXPECT_EQ(ToText(total.sum), "2");
  EXPECT_EQ(total.non_numeric_count, 1u);
}

TEST(Number, SumOverflowIsRejected) {
  Number sum = *AsNumber("9223372036854775806.5");
  EXPECT_TRUE(sum.Add(*AsNumber("1.25")));
  EXPECT_EQ(ToText(sum), "9223372036854775807.75");
  EXPECT_FALSE(sum.Add(*AsNumber("0.25")));
  EXPECT_EQ(ToText(sum), "9223372036854775807.75");
}

TEST(Number, VeryLongDecimalIsNotParsedAsANumber) {
  EXPECT_TRUE(AsDecimal("1." + std::string(1074, '0')).has_value());
  EXPECT_FALSE(AsDecimal("1." + std::string(2000, '0')).has_value());
}

}  // namespace
}  // namespace wringer::query
