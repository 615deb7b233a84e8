#include "sim/world/core/trace.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace wringer::sim {
namespace {

using env::Component;

class TraceTest : public testing::Test {
 protected:
  void Listen(TraceFilter filter) {
    hub_.Listen(std::move(filter), [this](const TraceLine& line) {
      lines_.push_back(TraceText(line));
    });
  }
  World world_{WorldOptions{}};
  TraceHub hub_{&world_};
  NodeTrace* n1_ = hub_.ForNode(NodeId{1});
  NodeTrace* n2_ = hub_.ForNode(NodeId{2});
  std::vector<std::string> lines_;
};

TEST_F(TraceTest, IsDisabledByDefault) {
  EXPECT_FALSE(n1_->enabled(Component::kNode));
  n1_->Log(Component::kNode, "boot", "");
  EXPECT_TRUE(lines_.empty());
}

TEST_F(TraceTest, ALineStartsWithTimeNodeAndComponent) {
  Listen({});
  world_.RunUntil(0);
  n2_->Log(Component::kReplication, "pb.promote", "epoch 3, from n1");
  EXPECT_EQ(lines_, (std::vector<std::string>{
                        "0.000000000 n2   replication pb.promote  epoch 3, "
                        "from n1"}));
}

TEST_F(TraceTest, FiltersByNodeAndByComponent) {
  Listen({.nodes = {NodeId{2}}, .components = {Component::kReplication}});
  EXPECT_FALSE(n1_->enabled(Component::kReplication));
  EXPECT_TRUE(n2_->enabled(Component::kReplication));
  EXPECT_FALSE(n2_->enabled(Component::kDisk));
  EXPECT_FALSE(hub_.ForNode(NodeId{3})->enabled(Component::kReplication));
}

TEST_F(TraceTest, TracingCanBeTurnedOff) {
  Listen({});
  EXPECT_TRUE(n1_->enabled(Component::kDisk));
  hub_.StopListening();
  EXPECT_FALSE(n1_->enabled(Component::kDisk));
}

TEST_F(TraceTest, ReturnsTheSameTracerForTheSameNode) {
  EXPECT_EQ(hub_.ForNode(NodeId{1}), n1_);
}

TEST_F(TraceTest, ComponentsAreFoundByName) {
  Component component = Component::kNode;
  EXPECT_TRUE(FindComponent("disk", &component));
  EXPECT_EQ(component, Component::kDisk);
  EXPECT_FALSE(FindComponent("dusk", &component));
}

}  // namespace
}  // namespace wringer::sim
