// Which acknowledged writes no store has in the end.
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

using replication::StoreSpace;
using replication::Version;
using replication::VersionedValue;

const Version kOlder{5, NodeId(1), OpId(50)};
const Version kNewer{9, NodeId(1), OpId(90)};

class StoreMirrorTest : public testing::Test {
 protected:
  StoreMirrorTest()
      : mirror_([](Slice) { return std::vector{NodeId(1), NodeId(2)}; }) {}

  void Holds(std::uint32_t node, Version version, bool tombstone = false) {
    const VersionedValue held{version, tombstone, "v"};
    Change(node, &held);
  }
  void Removes(std::uint32_t node) { Change(node, nullptr); }
  void Acks(Version version) {
    mirror_.OnWriteAcknowledged({.node = NodeId(1),
                                 .key = "k",
                                 .version = version,
                                 .position = {},
                                 .requested_level = {},
                                 .delivered_level = {}});
  }
  std::vector<OpId> Lost() const {
    return mirror_.LostWrites({NodeId(1), NodeId(2)});
  }

  StoreMirror mirror_;

 private:
  void Change(std::uint32_t node, const VersionedValue* held) {
    mirror_.OnStoreChanged({.node = NodeId(node),
                            .space = StoreSpace::kData,
                            .owner = {},
                            .key = "k",
                            .value = held});
  }
};

TEST_F(StoreMirrorTest, WriteIsLostIfNoReplicaStoresIt) {
  Holds(1, kOlder);
  Holds(2, kOlder);
  Acks(kOlder);
  Holds(1, kNewer);
  Acks(kNewer);
  EXPECT_TRUE(Lost().empty());
  mirror_.OnBoot(NodeId(1), Incarnation{});  // it finds the old version
  Holds(1, kOlder);
  EXPECT_EQ(Lost(), std::vector{OpId(90)});
}

TEST_F(StoreMirrorTest, OverwrittenWriteIsNotLost) {
  Acks(kOlder);
  Holds(2, kNewer);
  EXPECT_TRUE(Lost().empty());
}

TEST_F(StoreMirrorTest, ADeletionIsNotLostWhenItsTombstoneIsRemoved) {
  Holds(1, kNewer, /*tombstone=*/true);
  Acks(kOlder);
  Acks(kNewer);
  Removes(1);
  EXPECT_TRUE(Lost().empty());
}

TEST_F(StoreMirrorTest, CountsOnlyUpdatesToANewerVersion) {
  Holds(1, kOlder);
  Holds(1, kOlder);
  EXPECT_EQ(mirror_.version_advances(), 1);
  Holds(1, kNewer);
  EXPECT_EQ(mirror_.version_advances(), 2);
}

}  // namespace
}  // namespace wringer::sim
