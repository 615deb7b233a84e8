// Which write a read is attributed to, if the store knows no versions.
#include "sim/harness/workloads/call_recorder.h"

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using reports::OpIndex;
using reports::OpKind;

class RecordedCalls : public testing::Test {
 protected:
  OpIndex Begin(OpKind kind) {
    return calls_.Begin(NodeId(kClientNodeBase + 1), kind, "k");
  }
  reports::Tag TagOfRead(Slice value) {
    const OpIndex read = Begin(OpKind::kGet);
    calls_.EndRead(read, kNoNode, value);
    return history_.op(read).observed_tag;
  }

  World world_{WorldOptions{}};
  reports::History history_;
  CallRecorder calls_{&world_, &history_, /*max_value_size=*/4096};
};

TEST_F(RecordedCalls, PendingDeleteExplainsAReadOfAMissingValue) {
  calls_.EndAsAbandoned(Begin(OpKind::kDelete));
  const OpIndex pending = Begin(OpKind::kDelete);
  calls_.EndAsFailed(Begin(OpKind::kDelete), kNoNode, "refused");
  EXPECT_EQ(TagOfRead(""), history_.op(pending).op_id);
}

TEST_F(RecordedCalls, PaddedValuesVaryInSizeAndIdentifyTheirWrite) {
  std::size_t small = 0;
  std::size_t large = 0;
  for (int i = 0; i < 100; ++i) {
    const OpIndex put = Begin(OpKind::kPut);
    const std::string value = calls_.ValueOf(put);
    EXPECT_LE(value.size(), 4096u);
    const reports::Tag observed = TagOfRead(value);
    EXPECT_EQ(observed, history_.op(put).op_id);
    small += value.size() < 64;
    large += value.size() > 2048;
  }
  EXPECT_GT(small, 10u);
  EXPECT_GT(large, 10u);
}

}  // namespace
}  // namespace wringer::sim
