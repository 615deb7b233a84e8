// What test drivers report: JUnit files, Antithesis assertions and operations.
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/systems/programs/drivers/antithesis.h"
#include "sim/systems/programs/drivers/junit.h"
#include "sim/systems/programs/drivers/operation_log.h"

namespace wringer::sim {
namespace {

TEST(JUnit, ParsesReportsOfCommonTestRunners) {
  const auto tests = ParseJUnit(R"(<?xml version="1.0" encoding="utf-8"?>
    <testsuites><testsuite name="outer"><testsuite name="inner">
      <testcase classname="test_shop" name="passes[a&amp;b]"/>
      <testcase classname="test_shop" name="fails">
        <failure message="assert [7] == []&#10;  Left has more">a trace</failure>
        <error message="in teardown"/>
      </testcase>
      <testcase classname="cart adds" name="cart adds">
        <failure><![CDATA[Expected <2>]]> but got 3</failure>
        <system-out>noise</system-out>
      </testcase>
      <testcase name="errs"><error message="refused"/></testcase>
      <testcase name="skipped"><skipped/></testcase>
      <testcase name="flaky"><flakyFailure message="once"/></testcase>
    </testsuite></testsuite></testsuites>)");
  ASSERT_TRUE(tests.ok()) << tests.status();
  EXPECT_EQ(*tests,
            (std::vector<JUnitTest>{
                {"test_shop.passes[a&b]"},
                {"test_shop.fails", false, "assert [7] == [] Left has more"},
                {"cart adds", false, "Expected <2> but got 3"},
                {"errs", false, "refused"},
                {"flaky"}}));
}

TEST(JUnit, ReportsSuiteErrorsAndSkipsDisabledTests) {
  const auto tests =
      ParseJUnit(R"(<testsuite name="setup"><error message="no database"/>
      <testcase name="DISABLED_a" status="notrun"/></testsuite>)");
  ASSERT_EQ(tests->size(), 1u);
  EXPECT_EQ(tests->front().name, "setup");
  EXPECT_FALSE(tests->front().passed);
  EXPECT_EQ(tests->front().message, "no database");
}

TEST(JUnit, ATruncatedFileIsAnError) {
  const std::string xml = R"(<testsuite><testcase name="a"/></testsuite>)";
  for (std::size_t size = 0; size < xml.size(); ++size) {
    EXPECT_FALSE(ParseJUnit(xml.substr(0, size)).ok()) << size;
  }
}

// "always+" is an `always` assertion that holds.
std::string Translate(Slice type, bool hit, bool must_hit, bool condition) {
  const auto flag = [](bool value) { return value ? "true" : "false"; };
  const auto all = ParseSdkRecord(
      absl::StrCat(R"({"antithesis_assert":{"message":"m","assert_type":")",
                   type, R"(","hit":)", flag(hit), R"(,"must_hit":)",
                   flag(must_hit), R"(,"condition":)", flag(condition), "}}"));
  std::string text;
  for (const SdkAssertion& one : all.value()) {
    absl::StrAppend(&text, one.rule == Rule::kAlways ? "always" : "sometimes",
                    one.holds ? "+" : "-");
  }
  return text;
}

TEST(Antithesis, TranslatesEachKindOfAssertion) {
  // Always, and AlwaysOrUnreachable.
  EXPECT_EQ(Translate("always", false, true, false), "sometimes-");
  EXPECT_EQ(Translate("always", true, true, true), "always+sometimes+");
  EXPECT_EQ(Translate("always", true, true, false), "always-sometimes+");
  EXPECT_EQ(Translate("always", false, false, false), "");
  EXPECT_EQ(Translate("always", true, false, false), "always-");
  // Sometimes.
  EXPECT_EQ(Translate("sometimes", false, true, true), "sometimes-");
  EXPECT_EQ(Translate("sometimes", true, true, false), "sometimes-");
  EXPECT_EQ(Translate("sometimes", true, true, true), "sometimes+");
  // Reachable, and Unreachable.
  EXPECT_EQ(Translate("reachability", false, true, true), "sometimes-");
  EXPECT_EQ(Translate("reachability", true, true, true), "sometimes+");
  EXPECT_EQ(Translate("reachability", false, false, false), "always+");
  EXPECT_EQ(Translate("reachability", true, false, false), "always-");
}

TEST(Antithesis, RejectsMalformedAssertionsAndIgnoresOtherRecords) {
  for (const Slice other : {R"({"antithesis_setup":{"status":"complete"}})",
                            R"({"antithesis_guidance":{"guidance_data":NaN}})",
                            R"({"event":{"about":"antithesis_assert"}})"}) {
    EXPECT_TRUE(ParseSdkRecord(other).value().empty()) << other;
  }
  constexpr Slice kStart =
      R"({"antithesis_assert":{"hit":true,"must_hit":true,)";
  for (const Slice rest :
       {R"("condition":"false","id":"a","assert_type":"always"}})",
        R"("condition":false,"assert_type":"always"}})",
        R"("condition":false,"id":"a","assert_type":"never"}})",
        R"("condition":false)"}) {
    EXPECT_FALSE(ParseSdkRecord(absl::StrCat(kStart, rest)).ok()) << rest;
  }
}

class OperationLogTest : public testing::Test {
 protected:
  OperationLogTest() {
    calls_.set_on_write_acked([this](NodeId) { ++acknowledged_; });
  }

  // Returns the error, or "".
  std::string Add(Slice type, Slice members, std::uint64_t source = 1) {
    const std::string line = absl::StrCat(
        R"({"type":")", type, "\"", members.empty() ? "" : ",", members, "}");
    return std::string(log_.Add(source, line, reports::Phase::kLoad).message());
  }

  World world_{WorldOptions{}};
  reports::History history_;
  CallRecorder calls_{&world_, &history_, /*max_value_size=*/0};
  OperationLog log_{&calls_};
  int acknowledged_ = 0;
};

TEST_F(OperationLogTest, FindsLoggedOperationAnywhereInALine) {
  EXPECT_EQ(FindLoggedOperation(R"(12:00 INFO WRINGER {"a":1})"),
            Slice(R"({"a":1})"));
  EXPECT_EQ(FindLoggedOperation(R"({"level":"info"})"), std::nullopt);
  EXPECT_EQ(FindLoggedOperation("WRINGER always true it holds"), std::nullopt);
}

TEST_F(OperationLogTest, PairsInvocationsWithCompletionsByProcess) {
  EXPECT_EQ(Add("invoke", R"("process":1,"op":"enqueue","value":1)"), "");
  EXPECT_EQ(Add("invoke", R"("process":"1","op":"enqueue","value":2)"), "");
  EXPECT_EQ(Add("invoke", R"("process":1,"op":"enqueue","value":3)", 2), "");
  EXPECT_EQ(Add("fail", R"("process":1)", 2), "");
  EXPECT_EQ(Add("unknown", R"("process":"1")"), "");
  EXPECT_EQ(Add("ok", R"("process":1)"), "");
  const auto& calls = history_.exchanges();
  ASSERT_EQ(calls.size(), 3u);
  EXPECT_EQ(calls[0].request, R"({"type":"enqueue","element":1})");
  EXPECT_EQ(calls[0].outcome, reports::Outcome::kOk);
  EXPECT_EQ(calls[1].outcome, reports::Outcome::kUnknown);
  EXPECT_EQ(calls[2].outcome, reports::Outcome::kFail);
  EXPECT_EQ(calls[2].client, 3u);
  EXPECT_EQ(acknowledged_, 1);
}

TEST_F(OperationLogTest, MatchesReadValueToTheWriteOfTheSameKey) {
  for (const Slice key : {"a", "b"}) {
    Add("invoke",
        absl::StrCat(R"("op":"put","value":{"x":1,"y":2},"key":")", key, "\""));
    Add("ok", "");
  }
  // "v1" is how the recorder itself names the first write.
  for (const Slice value : {R"({"y":2,"x":1})", "null", R"("v1")"}) {
    Add("invoke", R"("op":"get","key":"b")");
    Add("ok", absl::StrCat(R"("value":)", value));
  }
  const auto& ops = history_.ops();
  ASSERT_EQ(ops.size(), 5u);
  EXPECT_EQ(ops[2].observed_tag, ops[1].op_id);
  EXPECT_FALSE(ops[3].found);
  EXPECT_GT(ops[4].observed_tag, ops[4].op_id);
}

TEST_F(OperationLogTest, ReportsErrorsInMalformedLogLines) {
  struct Mistake {
    Slice invocation;
    Slice completion;
    Slice error;
  };
  std::uint64_t source = 0;
  for (const Mistake& mistake : std::vector<Mistake>{
           {R"("op":"put","value":1)", "", "requires \"key\""},
           {R"("op":"push")", "", "Add a [model]"},
           {R"("op":"put","key":"k")", "", "anything but null"},
           {R"("op":"cas","key":"k","value":1)", "", "requires \"expected\""},
           {R"("op":"get","key":7)", "", "a string"},
           {R"("op":"get","key":"k")", "", "the value that was read"},
           {R"("op":"set-add","value":"x")", "", "an integer"},
           {R"("op":"set-read")", R"("value":[1,"2"])", "a list of integers"},
           {R"("op":"set-read","key":"second")", "", "only one set"},
           {R"("op":"counter-read")", R"("value":1.5)", "an integer"},
           {R"("op":"dequeue")", "", "an integer or null"},
           {R"("op":"acquire","key":"l")", "", "requires \"owner\""},
           {R"("op":"acquire","key":"l","owner":1)", "", "true or false"}}) {
    std::string error = Add("invoke", mistake.invocation, ++source);
    if (error.empty()) error = Add("ok", mistake.completion, source);
    EXPECT_TRUE(absl::StrContains(error, mistake.error))
        << mistake.invocation << error;
  }
  EXPECT_TRUE(absl::StrContains(Add("ok", "", 0), "no operation in flight"));
  EXPECT_TRUE(absl::StrContains(Add("info", "", 0), "\"type\" must be"));
  EXPECT_EQ(Add("invoke", R"("op":"dequeue")", 0), "");
  EXPECT_TRUE(
      absl::StrContains(Add("invoke", R"("op":"dequeue")", 0), "already has"));
}

}  // namespace
}  // namespace wringer::sim
