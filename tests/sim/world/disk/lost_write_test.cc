// Lost writes: when reads notice them, and what repairs them.
#include <vector>

#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

class LostWrite : public testing::Test {
 protected:
  LostWrite() {
    d_.Install("/f", Fill('a', 3 * 4096));
    Lose(DiskOp::kLoseWrite);
  }
  void Lose(DiskOp op) {
    IoFault fault;
    fault.op = op;
    fault.path = "/f";
    id_ = d_.disk().AddFault(fault);
  }
  void Write(std::uint64_t offset, Slice bytes) {
    auto file = d_.Open("/f");
    ASSERT_TRUE(file->WriteAt(offset, bytes).ok());
    ASSERT_TRUE(file->DataSync().ok());
  }
  WriteLosses losses() const { return d_.disk().write_losses(id_); }

  mutable TestDisk d_;
  IoFaultId id_;
};

TEST_F(LostWrite, BecomesVisibleOnlyAfterAPowerLoss) {
  Write(4096, "new");
  EXPECT_TRUE(d_.disk().HasHiddenLosses());
  d_.Kill();
  EXPECT_TRUE(d_.disk().detectable_losses().empty());
  EXPECT_EQ(d_.Read("/f").substr(4096, 3), "new");
  d_.PowerLoss();
  EXPECT_FALSE(d_.disk().HasHiddenLosses());
  ASSERT_EQ(d_.disk().detectable_losses().size(), 1u);
  const DetectableLoss& seen = d_.disk().detectable_losses()[0];
  EXPECT_EQ(seen.path, "/f");
  EXPECT_EQ(seen.offset, 4096u);
  EXPECT_FALSE(seen.at_end_of_file);
  EXPECT_EQ(d_.Read("/f"), Fill('a', 3 * 4096));
  EXPECT_EQ(losses().lost, 1u);
  EXPECT_EQ(losses().unrepaired, 1u);
}

TEST_F(LostWrite, IsRepairedByALaterWriteToTheSamePage) {
  Write(4096, "new");
  EXPECT_EQ(losses().unrepaired, 1u);
  Write(4196, "newer");
  EXPECT_EQ(losses().lost, 1u);
  EXPECT_EQ(losses().unrepaired, 0u);
  d_.PowerLoss();
  EXPECT_TRUE(d_.disk().detectable_losses().empty());
  EXPECT_EQ(d_.Read("/f").substr(4096, 3), "new");
}

TEST_F(LostWrite, LostAppendLeavesZerosAtTheEndOfTheFile) {
  Write(3 * 4096, "appended");
  d_.PowerLoss();
  ASSERT_EQ(d_.disk().detectable_losses().size(), 1u);
  EXPECT_TRUE(d_.disk().detectable_losses()[0].at_end_of_file);
  EXPECT_EQ(d_.Read("/f"), Fill('a', 3 * 4096) + std::string(8, '\0'));
}

TEST_F(LostWrite, HasNoEffectIfThePageIsTruncatedAway) {
  Write(2 * 4096, "new");
  auto file = d_.Open("/f");
  ASSERT_TRUE(file->Truncate(4096).ok());
  ASSERT_TRUE(file->DataSync().ok());
  EXPECT_FALSE(d_.disk().HasHiddenLosses());
  EXPECT_EQ(d_.Read("/f"), Fill('a', 4096));
}

TEST_F(LostWrite, MisdirectedWriteIsReportedAtBothOffsets) {
  d_.disk().RemoveFault(id_);
  Lose(DiskOp::kMisdirect);
  Write(4096, Fill('b', 4096));
  EXPECT_EQ(losses().overwritten, 1u);
  ASSERT_EQ(d_.disk().detectable_losses().size(), 1u);
  EXPECT_NE(d_.disk().detectable_losses()[0].offset, 4096u);
  d_.PowerLoss();
  EXPECT_EQ(d_.disk().detectable_losses().size(), 2u);
}

}  // namespace
}  // namespace wringer::sim
