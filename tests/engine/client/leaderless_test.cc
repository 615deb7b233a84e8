// How a client of a leaderless cluster chooses its coordinator.
#include <gtest/gtest.h>

#include "engine/client/client.h"
#include "tests/engine/client/client_fixture.h"

namespace wringer::client {
namespace {

using wire::OpKind;
using wire::Outcome;

class LeaderlessClientTest : public ClientTest {
 protected:
  LeaderlessClientTest() {
    options_.uses_sessions = false;
    options_.leaderless = true;
    // Time passes only while an event is pending.
    env::Env* const env = node_.env();
    env->fibers->Spawn("idle", [env] { env->fibers->Sleep(60 * kSecond); });
    Start();
  }
  // Submits an operation and returns the node that gets it first. That node
  // answers.
  NodeId Coordinator() {
    Submit(++op_, OpKind::kGet);
    const Sent get = Take();
    Answer(get);
    return get.to;
  }
  // Submits a put that its home node does not answer. It is not sent again.
  Sent HomeIsSilent() {
    Submit(++op_);
    const Sent put = Take();
    EXPECT_EQ(put.to, NodeId{2});
    Wait(options_.attempt_timeout);
    return put;
  }

  std::uint64_t op_ = 0;
};

TEST_F(LeaderlessClientTest, SwitchesCoordinatorIfTheHomeNodeTimesOut) {
  HomeIsSilent();
  EXPECT_EQ(Coordinator(), NodeId{3});
  EXPECT_EQ(Coordinator(), NodeId{3});
}

TEST_F(LeaderlessClientTest, SwitchesCoordinatorIfTheHomeNodeRejects) {
  Submit(++op_);
  Answer(Take(), Outcome::kUnavailable);
  AnswerProbes(NodeId{3});
  Wait(options_.backoff_max);
  Answer(Take());
  EXPECT_EQ(Coordinator(), NodeId{3});
}

TEST_F(LeaderlessClientTest, NoTimerMakesASilentNodeUsable) {
  HomeIsSilent();
  for (int i = 0; i < 200; ++i) {
    Wait(100 * kMillisecond);
    for (const NodeId node : {NodeId{1}, NodeId{3}}) AnswerProbes(node);
    EXPECT_EQ(Coordinator(), NodeId{3}) << i;
  }
  AnswerProbes(NodeId{2});
  EXPECT_EQ(Coordinator(), NodeId{2});
}

TEST_F(LeaderlessClientTest, NoOperationGoesToANodeThatIgnoresItsProbe) {
  HomeIsSilent();
  AnswerProbes(NodeId{1});
  Wait(options_.attempt_timeout);
  EXPECT_EQ(Coordinator(), NodeId{1});
}

TEST_F(LeaderlessClientTest, ProbesAreRareAndEndWhenAllNodesServe) {
  HomeIsSilent();
  EXPECT_EQ(probes_.size(), 3u);
  for (int i = 0; i < 50; ++i) Coordinator();
  EXPECT_EQ(probes_.size(), 3u);
  for (const NodeId node : options_.nodes) AnswerProbes(node);
  Wait(options_.attempt_timeout / 2);
  Coordinator();
  EXPECT_TRUE(probes_.empty());
}

TEST_F(LeaderlessClientTest, ReturnsToTheHomeNodeOnceItResponds) {
  const Sent put = HomeIsSilent();
  EXPECT_EQ(Coordinator(), NodeId{3});
  Answer(put);
  EXPECT_EQ(Coordinator(), NodeId{2});
}

TEST_F(LeaderlessClientTest, FallsBackToTheHomeNodeIfAllNodesFail) {
  Submit(++op_, OpKind::kGet);
  for (int i = 0; i < 3; ++i) {
    Answer(Take(), Outcome::kUnavailable);
    Wait(options_.backoff_max);
  }
  Take();  // the fourth attempt
  EXPECT_EQ(Coordinator(), NodeId{2});
}

}  // namespace
}  // namespace wringer::client
