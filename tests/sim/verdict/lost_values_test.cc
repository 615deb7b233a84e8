#include "sim/verdict/lost_values.h"

#include <map>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using reports::OpKind;
using Files = std::map<std::string, std::string>;
using Texts = std::vector<std::string>;

DurableImage ImageOf(const Files& files) {
  DurableImage image;
  for (const auto& [path, bytes] : files) {
    PageTable pages;
    if (!bytes.empty()) pages.Write(0, bytes);
    image.AddFile(path, image.AddContents(pages));
  }
  return image;
}

// Thirty writes, one after the other. Writes 20 and 21 are lost.
class LostValuesTest : public testing::Test {
 protected:
  void Stop(const Files& before, const Files& after,
            std::vector<std::string> lost_writes = {}) {
    result_.disks_at_stops.push_back({NodeId{1}, kSecond, ImageOf(before),
                                      ImageOf(after), std::move(lost_writes)});
  }
  std::vector<std::string> Causes(std::size_t servers = 1,
                                  bool one_key = false) {
    reports::History& history = result_.history = {};
    for (std::uint64_t i = 1; i <= 30; ++i) {
      reports::Operation op;
      op.op_id = i;
      op.kind = OpKind::kPut;
      op.key = history.InternKey(one_key ? "k" : std::to_string(i));
      history.Complete(history.Call(op, {2 * i, 0}), reports::Outcome::kOk,
                       {2 * i + 1, 0});
    }
    const reports::CheckResult check{
        .lost_writes = {{19, reports::kNoOp}, {20, reports::kNoOp}}};
    std::vector<std::string> causes;
    for (const LostValue& value :
         TraceLostValues(result_, {&check, 1}, servers))
      causes.push_back(value.Cause());
    return causes;
  }

  RunResult result_;
};

TEST_F(LostValuesTest, AValueBehindAGapWasDroppedWithIt) {
  Stop({{"/3.log", "v19 v20 v21"}}, {{"/3.log", "    v20 v21"}}, {"/3.log"});
  EXPECT_EQ(Causes(), Texts{"a crash dropped unsynced writes to #.log"});
}

TEST_F(LostValuesTest, ALaterWriteThatWasDroppedIsNotBlamed) {
  Stop({{"/log", "v20 v21 v22"}}, {{"/log", "v20 v21"}}, {"/log"});
  EXPECT_EQ(Causes(), Texts{"the value was still in log after the crash"});
}

TEST_F(LostValuesTest, ADroppedCopyIsNotBlamedIfAnotherSurvives) {
  Stop({{"/db", "v20"}, {"/log", "v20 v21"}},
       {{"/db", ""}, {"/log", "v20 v21"}}, {"/db"});
  EXPECT_EQ(Causes(), Texts{"the value was still in log after the crash"});
}

TEST_F(LostValuesTest, ADigitAfterTheValueDoesNotHideIt) {
  Stop({{"/log", "v207 v217"}}, {{"/log", "v207 v217"}});
  EXPECT_EQ(Causes(), Texts{"the value was still in log after the crash"});
}

TEST_F(LostValuesTest, AnUnfinishedSnapshotIsNotBlamedBesideTheLog) {
  Stop({{"/db", "v20"}, {"/log", "v20 v21"}}, {}, {"/db", "/log"});
  EXPECT_EQ(Causes(), Texts{"a crash dropped unsynced writes to log"});
  EXPECT_EQ(
      Causes(/*servers=*/3),
      Texts{"a crash dropped unsynced writes to log, but not on every server"});
}

TEST_F(LostValuesTest, ACompactionMayDiscardOverwrittenValues) {
  Stop({{"/db", "v30"}}, {{"/db", "v30"}});
  EXPECT_EQ(Causes(/*servers=*/1, /*one_key=*/true), Texts{});
  EXPECT_EQ(Causes(),
            Texts{"the files had later values, but not that of the write"});
}

TEST_F(LostValuesTest, ASecondCrashShowsWhatRecoveryRemoved) {
  Stop({{"/log", "v20 v21"}}, {{"/log", "v20 v21"}});
  Stop({{"/log", "v22"}}, {{"/log", "v22"}});
  EXPECT_EQ(Causes(),
            Texts{"the value was removed from log between two crashes"});
}

TEST_F(LostValuesTest, EncodedValuesGiveNoResult) {
  Stop({{"/log", "djE5 djIw"}}, {{"/log", "djE5"}}, {"/log"});
  EXPECT_EQ(Causes(), Texts{});
}

TEST_F(LostValuesTest, OneNodeOfAClusterNeedNotHaveTheValue) {
  Stop({{"/log", "v19"}}, {{"/log", "v19"}});
  EXPECT_EQ(Causes(/*servers=*/3), Texts{});
  EXPECT_EQ(Causes(), Texts{"the value had not been written to a file yet"});
}

}  // namespace
}  // namespace wringer::sim
