#include "engine/replica/links/config_link.h"

#include <gtest/gtest.h>

#include "engine/replication/factory.h"
#include "tests/engine/replica/parts_fixture.h"

namespace wringer::replica {
namespace {

// After the loss of its disk, a node counts its boots from 1 again. So the
// answer to its former process has the right incarnation and a plausible time.
TEST(ConfigLink, IgnoresALeaseRequestedByAnEarlierProcess) {
  fakes::TestNode node(nullptr);
  node.Run([&] { node.env()->fibers->Sleep(kSecond); }, kSecond);
  ReplicaOptions options;
  options.replication.model = "primary_backup";
  options.replication.self = NodeId{1};
  options.replication.members = {NodeId{1}, NodeId{2}};
  options.config_nodes = {NodeId{9}};
  const auto model = *replication::NewReplicator(options.replication);
  Outbox outbox(options, node.env());
  outbox.set_incarnation(Incarnation{1});
  RecordingHost host;
  ConfigLink link(options, node.env(), &outbox, /*log=*/nullptr, model.get(),
                  &host);
  const std::vector<NodeId>& all = options.replication.members;
  std::string reply;
  config_service::EncodeConfigReply(
      {.view = {Epoch{1}, NodeId{1}, all, all},
       .lease =
           config_service::LeaseGrant{Incarnation{1},
                                      node.env()->clock->Monotonic(), kSecond}},
      &reply);
  ASSERT_TRUE(link.OnReply(NodeId{9}, reply));
  const auto changes = host.Steps<replication::ConfigChanged>();
  ASSERT_EQ(changes.size(), 1u);
  EXPECT_EQ(changes[0].lease_until, 0);
}

}  // namespace
}  // namespace wringer::replica
