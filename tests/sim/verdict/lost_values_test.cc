#include "sim/verdict/lost_values.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using reports::OpKind;
using Fate = LostValue::Fate;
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

// Thirty writes, one after the other, and then thirty reads. Writes 20 and 21
// are lost.
class LostValuesTest : public testing::Test {
 protected:
  static constexpr reports::Tag kMaxTag = 60;

  void Wrote(const std::string& path, Slice bytes) {
    result_.stored_values.NoteWrite(NodeId{1}, 0, path, bytes, kMaxTag);
  }
  void Stop(const Files& before, const Files& after,
            std::vector<std::string> lost_writes = {}) {
    for (const auto& [path, bytes] : before) Wrote(path, bytes);
    result_.stored_values.NoteStop({NodeId{1}, kSecond, kMaxTag,
                                    ImageOf(before), ImageOf(after),
                                    std::move(lost_writes)});
  }
  std::vector<std::string> Causes(std::size_t servers = 1, bool one_key = false,
                                  std::size_t lost = 2) {
    reports::History& history = result_.history = {};
    for (std::uint64_t i = 1; i <= kMaxTag; ++i) {
      reports::Operation op;
      op.op_id = i;
      op.kind = i <= 30 ? OpKind::kPut : OpKind::kGet;
      op.key = history.InternKey(one_key ? "k" : std::to_string(i));
      history.Complete(history.Call(op, {2 * i, 0}),
                       i > 21 ? later_writes_ : reports::Outcome::kOk,
                       {2 * i + 1, 0});
    }
    reports::CheckResult check{
        .lost_writes = {{19, reports::kNoOp}, {20, reports::kNoOp}}};
    check.lost_writes.resize(lost);
    std::vector<std::string> causes;
    for (const LostValue& value :
         TraceLostValues(result_, {&check, 1}, servers))
      causes.push_back(absl::StrCat(
          FateName(value.fate),
          value.fate == Fate::kKeptFirst  ? " first"
          : value.fate == Fate::kKeptLast ? " last"
                                          : "",
          " ", value.file, value.on_all_servers ? "" : ", not everywhere"));
    return causes;
  }

  RunResult result_;
  reports::Outcome later_writes_ = reports::Outcome::kOk;  // after write 21
};

constexpr char kKept[] = "kept /log";

TEST_F(LostValuesTest, BlamesUnsyncedDataBeforeTheLostValue) {
  Stop({{"/3.log", "v19 v20 v21"}}, {{"/3.log", "    v20 v21"}}, {"/3.log"});
  EXPECT_EQ(Causes(), Texts{"unsynced /3.log"});
}

TEST_F(LostValuesTest, DoesNotBlameUnsyncedDataAfterTheLostValue) {
  Stop({{"/log", "v19 v20 v21 v22"}}, {{"/log", "v19 v20 v21"}}, {"/log"});
  EXPECT_EQ(Causes(), Texts{kKept});
}

TEST_F(LostValuesTest, DoesNotBlameDroppedCopyIfAnotherSurvives) {
  Stop({{"/db", "v20"}, {"/log", "v19 v20 v21"}},
       {{"/db", ""}, {"/log", "v19 v20 v21"}}, {"/db"});
  EXPECT_EQ(Causes(), Texts{kKept});
}

TEST_F(LostValuesTest, FindsValueThatIsFollowedByADigit) {
  Stop({{"/log", "v19 v207 v217"}}, {{"/log", "v19 v207 v217"}});
  EXPECT_EQ(Causes(), Texts{kKept});
}

TEST_F(LostValuesTest, ReportsThatLostValueWasFirstInItsFile) {
  Stop({{"/log", "v20 v22"}}, {{"/log", "v20 v22"}});
  EXPECT_EQ(Causes(/*servers=*/1, /*one_key=*/false, /*lost=*/1),
            Texts{"kept first /log"});
}

TEST_F(LostValuesTest, ReportsThatLostValueWasLastAtAnyCrash) {
  Stop({{"/log", "v19 v20"}}, {{"/log", "v19 v20"}});
  Stop({{"/log", "v19 v20 v22"}}, {{"/log", "v19 v20 v22"}});
  EXPECT_EQ(Causes(/*servers=*/1, /*one_key=*/false, /*lost=*/1),
            Texts{"kept last /log"});
}

TEST_F(LostValuesTest, BlamesTheFirstFileThatHeldTheValue) {
  Wrote("/log", "v20 v21");
  Stop({{"/db", "v20 v21"}, {"/log", "v20 v21"}}, {}, {"/db", "/log"});
  EXPECT_EQ(Causes(), Texts{"unsynced /log"});
  EXPECT_EQ(Causes(/*servers=*/3), Texts{"unsynced /log, not everywhere"});
  const auto value = TraceLostValue(
      result_, {.kind = reports::FindingKind::kLostAck, .missed_write = 20}, 1);
  ASSERT_TRUE(value.has_value());
  EXPECT_EQ(value->Text(),
            "v21 was at byte 4 of /log. The crash discarded unsynced data at "
            "or before that offset. The crash also dropped the value from "
            "/db");
}

TEST_F(LostValuesTest, ACompactionMayDiscardOverwrittenValues) {
  Wrote("/log", "v20 v21");
  Stop({{"/db", "v30"}}, {{"/db", "v30"}});
  EXPECT_EQ(Causes(/*servers=*/1, /*one_key=*/true), Texts{});
  EXPECT_EQ(Causes(), Texts{"omitted /log"});
}

TEST_F(LostValuesTest, IgnoresCopiesInTemporaryFiles) {
  Stop({{"/log", "v20 v21"}, {"/snap.tmp", "v20 v21"}},
       {{"/log", ""}, {"/snap.tmp", "v20 v21"}}, {"/log"});
  EXPECT_EQ(Causes(), Texts{"unsynced /log"});
}

TEST_F(LostValuesTest, DoesNotBlameLossIfAPendingWriteMayOverwrite) {
  later_writes_ = reports::Outcome::kUnknown;
  Wrote("/log", "v20 v21");
  Stop({{"/db", "v30"}}, {{"/db", "v30"}});
  EXPECT_EQ(Causes(/*servers=*/1, /*one_key=*/true), Texts{});
}

TEST_F(LostValuesTest, EmptyDiskIsReportedAsRemovedData) {
  Wrote("/log", "v20 v21 v22");
  Stop({}, {});
  EXPECT_EQ(Causes(), Texts{"removed /log"});
}

TEST_F(LostValuesTest, ReportsWriteThatNeverReachedAFile) {
  Stop({{"/log", "v19 v22"}}, {{"/log", "v19 v22"}});
  EXPECT_EQ(Causes(), Texts{"skipped "});
}

TEST_F(LostValuesTest, ReportsValueRemovedDuringRecovery) {
  Stop({{"/log", "v20 v21"}}, {{"/log", "v20 v21"}});
  Stop({{"/log", "v22"}}, {{"/log", "v22"}});
  EXPECT_EQ(Causes(), Texts{"removed-later /log"});
}

TEST_F(LostValuesTest, GivesNoCauseIfValuesAreEncodedOnDisk) {
  Stop({{"/log", "djE5 djIw"}}, {{"/log", "djE5"}}, {"/log"});
  EXPECT_EQ(Causes(), Texts{});
  // By chance, such bytes have the tags of writes and of reads alike.
  Wrote("/log", "v12 v47");
  EXPECT_EQ(Causes(), Texts{});
}

TEST_F(LostValuesTest, GivesNoCauseIfOnlyOneReplicaLacksTheValue) {
  Stop({{"/log", "v19"}}, {{"/log", "v19"}});
  EXPECT_EQ(Causes(/*servers=*/3), Texts{});
  EXPECT_EQ(Causes(), Texts{"not-written "});
}

}  // namespace
}  // namespace wringer::sim
