// Partitions, holds and worsened links, and how their effects are counted.
#include <bit>

#include "engine/base/crc32c.h"
#include "tests/sim/world/net/net_fixture.h"

namespace wringer::sim {
namespace {

const LinkFault kCut{.kind = LinkFault::Kind::kCut};
const LinkFault kHold{.kind = LinkFault::Kind::kHold};

std::vector<LinkEnds> BothWays(NodeId a, NodeId b) { return {{a, b}, {b, a}}; }

LinkFault Worsen(const LinkDegradation& degradation) {
  return {.kind = LinkFault::Kind::kDegraded,
          .random_key = 9,
          .degradation = degradation};
}

TEST(Partition, BlocksBothDirectionsOfOnlyTheCutLink) {
  Net net(true, Constant(1000));
  const LinkFaultId cut = net.network.AddFault(kCut, BothWays(kN1, kN2));
  net.n1.Send(kN2, "a");
  net.n2.Send(kN1, "b");
  net.n1.Send(kN3, "c");
  net.n3.Send(kN2, "d");
  net.RunFor(kMillisecond);
  EXPECT_TRUE(net.n1.heard.empty());
  EXPECT_EQ(net.n2.Words(), std::vector<std::string>{"d"});
  EXPECT_EQ(net.n3.Words(), std::vector<std::string>{"c"});
  EXPECT_EQ(net.network.effect(cut).stopped, 2u);
}

TEST(Partition, OneWayLetsTheOtherDirectionThrough) {
  Net net(true, Constant(1000));
  net.network.AddFault(kCut, {{kN1, kN2}});
  net.n1.Send(kN2, "a");
  net.n2.Send(kN1, "b");
  net.RunFor(kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  EXPECT_EQ(net.n1.heard.size(), 1u);
}

TEST(Partition, HealingOpensTheLinkAgain) {
  Net net(true, Constant(1000));
  const LinkFaultId cut = net.network.AddFault(kCut, BothWays(kN1, kN2));
  EXPECT_FALSE(net.network.Connected(kN1, kN2));
  net.network.RemoveFault(cut);
  EXPECT_TRUE(net.network.Connected(kN1, kN2));
  net.n1.Send(kN2, "again");
  net.RunFor(kMillisecond);
  EXPECT_EQ(net.n2.heard.size(), 1u);
}

TEST(Partition, OverlappingPartitionsMustBothBeHealed) {
  Net net(true, Constant(1000));
  const LinkFaultId first = net.network.AddFault(kCut, {{kN1, kN2}});
  const LinkFaultId second = net.network.AddFault(kCut, {{kN1, kN2}});
  net.network.RemoveFault(first);
  EXPECT_FALSE(net.network.Connected(kN1, kN2));
  net.network.RemoveFault(second);
  EXPECT_TRUE(net.network.Connected(kN1, kN2));
}

TEST(Partition, ResetsFifoConnectionAndDropsInFlightMessages) {
  Net net(true, Constant(kMillisecond));
  net.n1.Send(kN2, "in flight");
  const LinkFaultId cut = net.network.AddFault(kCut, {{kN1, kN2}});
  net.network.RemoveFault(cut);
  net.RunFor(10 * kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  EXPECT_EQ(net.network.effect(cut).reset, 1u);
}

TEST(Partition, DatagramSurvivesIfHealedBeforeItArrives) {
  Net net(false, Constant(kMillisecond));
  net.n1.Send(kN2, "lucky");
  const LinkFaultId cut = net.network.AddFault(kCut, {{kN1, kN2}});
  net.RunFor(kMillisecond / 2);
  net.network.RemoveFault(cut);
  net.RunFor(10 * kMillisecond);
  EXPECT_EQ(net.n2.heard.size(), 1u);
}

TEST(Partition, DatagramArrivingDuringThePartitionIsLost) {
  Net net(false, Constant(kMillisecond));
  net.n1.Send(kN2, "unlucky");
  const LinkFaultId cut = net.network.AddFault(kCut, {{kN1, kN2}});
  net.RunFor(10 * kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  EXPECT_EQ(net.network.effect(cut).stopped, 1u);
}

TEST(LinkHold, BuffersMessagesAndReleasesThemInOrder) {
  Net net(true, Constant(1000));
  const LinkFaultId hold = net.network.AddFault(kHold, {{kN1, kN2}});
  net.Burst(5, 100);
  net.RunFor(kSecond);
  EXPECT_TRUE(net.n2.heard.empty());
  net.network.RemoveFault(hold);
  net.RunFor(kMillisecond);
  EXPECT_EQ(net.n2.Words(),
            (std::vector<std::string>{"0", "1", "2", "3", "4"}));
  EXPECT_EQ(net.network.effect(hold).held, 5u);
  EXPECT_EQ(net.network.effect(hold).released, 5u);
}

TEST(LinkHold, AlsoBuffersMessagesAlreadyInFlight) {
  Net net(true, Constant(kMillisecond));
  net.n1.Send(kN2, "x");
  net.RunFor(kMillisecond / 4);
  const LinkFaultId hold = net.network.AddFault(kHold, {{kN1, kN2}});
  net.RunFor(kSecond);
  EXPECT_TRUE(net.n2.heard.empty());
  const Nanos released = net.world.now();
  net.network.RemoveFault(hold);
  net.RunFor(kSecond);
  ASSERT_EQ(net.n2.heard.size(), 1u);
  EXPECT_EQ(net.n2.heard[0].at, released + kMillisecond * 3 / 4);
}

TEST(LinkHold, HeldMessagesSurviveRestartsAndPartitions) {
  Net net(true, Constant(1000));
  const LinkFaultId hold = net.network.AddFault(kHold, {{kN1, kN2}});
  net.n1.Send(kN2, "from another life");
  net.RunFor(kMillisecond);
  net.n1.Crash();
  net.n1.Boot();
  net.n2.Crash();
  net.n2.Boot();
  const LinkFaultId cut = net.network.AddFault(kCut, {{kN1, kN2}});
  net.network.RemoveFault(cut);
  net.network.RemoveFault(hold);
  net.RunFor(kMillisecond);
  EXPECT_EQ(net.n2.Words(), std::vector<std::string>{"from another life"});
}

TEST(DegradedLink, AddedLatencyDelaysAndIsCounted) {
  Net net(true, Constant(1000));
  const LinkFaultId slow =
      net.network.AddFault(Worsen({.latency = {5000, 5000, 0}}), {{kN1, kN2}});
  net.n1.Send(kN2, "late");
  net.RunFor(kMillisecond);
  ASSERT_EQ(net.n2.heard.size(), 1u);
  EXPECT_EQ(net.n2.heard[0].at, 6000);
  EXPECT_EQ(net.network.effect(slow).delayed, 1u);
  EXPECT_EQ(net.network.effect(slow).delay_total, 5000);
}

TEST(DegradedLink, DelaysOnlyTheConfiguredFractionOfMessages) {
  Net net(false, Constant(1000));
  const LinkFaultId slow = net.network.AddFault(
      Worsen({.latency = {kSecond, kSecond, 0}, .delayed_ppm = 100'000}),
      {{kN1, kN2}});
  for (int i = 0; i < 1000; ++i) net.n1.Send(kN2, "x");
  net.RunFor(kMillisecond);
  EXPECT_NEAR(double(net.n2.heard.size()), 900, 40);
  EXPECT_EQ(net.network.effect(slow).delayed, 1000 - net.n2.heard.size());
  net.RunFor(kSecond);
  EXPECT_EQ(net.n2.heard.size(), 1000u);
}

TEST(DegradedLink, AddedLossAndDuplicationAreCounted) {
  Net net(true, Constant(1000));
  const LinkFaultId loss =
      net.network.AddFault(Worsen({.loss_ppm = 1'000'000}), {{kN1, kN2}});
  const LinkFaultId twice =
      net.network.AddFault(Worsen({.duplicate_ppm = 1'000'000}), {{kN1, kN3}});
  net.n1.Send(kN2, "gone");
  net.n1.Send(kN3, "twice");
  net.RunFor(kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  EXPECT_EQ(net.n3.heard.size(), 2u);
  EXPECT_EQ(net.network.effect(loss).lost, 1u);
  EXPECT_EQ(net.network.effect(twice).duplicated, 1u);
}

TEST(DegradedLink, ReducedBandwidthDelaysMessages) {
  Net net(true, Constant(0));
  const LinkFaultId narrow = net.network.AddFault(
      Worsen({.bytes_per_second = 1'000'000}), {{kN1, kN2}});
  net.n1.Send(kN2, std::string(100, 'x'));
  net.RunFor(kMillisecond);
  ASSERT_EQ(net.n2.heard.size(), 1u);
  EXPECT_EQ(net.n2.heard[0].at, 100 * kMicrosecond);
  EXPECT_EQ(net.network.effect(narrow).throttled, 1u);
}

TEST(DegradedLink, QueuedMessagesSpeedUpWhenBandwidthRecovers) {
  LinkModel model;
  model.latency = {100, 100, 0};
  model.bytes_per_second = 1'000'000'000;  // 1 ns a byte
  Net net(/*fifo=*/true, model);
  const LinkFaultId slow = net.network.AddFault(
      Worsen({.bytes_per_second = 1'000}), {{kN1, kN2}});  // 1 ms a byte
  net.n1.Send(kN2, std::string(1000, 'a'));  // would take a second
  net.n1.Send(kN2, std::string(1000, 'b'));
  net.world.RunUntil(500 * kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  net.network.RemoveFault(slow);
  net.world.RunUntil(501 * kMillisecond);
  ASSERT_EQ(net.n2.heard.size(), 2u);
  // Half of the first was still to send, and all of the second.
  EXPECT_LE(net.n2.heard[0].at, 500 * kMillisecond + 100 + 501);
  EXPECT_LE(net.n2.heard[1].at, 500 * kMillisecond + 100 + 1501);
  EXPECT_LT(net.n2.heard[0].at, net.n2.heard[1].at);
}

TEST(DegradedLink, QueuedMessagesSlowDownWhenBandwidthDrops) {
  LinkModel model;
  model.latency = {100, 100, 0};
  model.bytes_per_second = 1'000'000;  // 1 us a byte
  Net net(/*fifo=*/true, model);
  net.n1.Send(kN2, std::string(1000, 'a'));  // takes a millisecond
  net.world.RunUntil(500 * kMicrosecond);
  const LinkFaultId slow =
      net.network.AddFault(Worsen({.bytes_per_second = 100'000}), {{kN1, kN2}});
  EXPECT_EQ(net.network.effect(slow).throttled, 1u);
  net.world.RunUntil(5 * kMillisecond);
  EXPECT_TRUE(net.n2.heard.empty());
  net.world.RunUntil(6 * kMillisecond);
  EXPECT_EQ(net.n2.heard.size(), 1u);
}

TEST(DegradedLink, CorruptionFlipsOneBitAndBreaksTheChecksum) {
  Net net(true, Constant(1000));
  const LinkFaultId rot =
      net.network.AddFault(Worsen({.corrupt_ppm = 1'000'000}), {{kN1, kN2}});
  const std::string sent = "a frame with a checksum";
  net.n1.Send(kN2, sent);
  net.RunFor(kMillisecond);
  ASSERT_EQ(net.n2.heard.size(), 1u);
  const std::string& got = net.n2.heard[0].bytes;
  ASSERT_EQ(got.size(), sent.size());
  int flipped = 0;
  for (std::size_t i = 0; i < sent.size(); ++i) {
    flipped += std::popcount(
        static_cast<unsigned>(static_cast<unsigned char>(sent[i]) ^
                              static_cast<unsigned char>(got[i])));
  }
  EXPECT_EQ(flipped, 1);
  EXPECT_NE(Crc32c(sent), Crc32c(got));
  EXPECT_EQ(net.network.effect(rot).corrupted, 1u);
}

TEST(DegradedLink, AddingDelayDoesNotChangeWhichMessagesAreLost) {
  const LinkFault loss = Worsen({.loss_ppm = 300'000});
  const auto heard = [&loss](bool also_delay) {
    Net net(false, Constant(1000));
    if (also_delay) {
      net.network.AddFault(Worsen({.latency = {10, 50, 0}}), {{kN1, kN2}});
    }
    net.network.AddFault(loss, {{kN1, kN2}});
    net.Burst(100, 100);
    net.RunFor(kMillisecond);
    return net.n2.Words();
  };
  EXPECT_EQ(heard(true), heard(false));
}

TEST(LinkFaults, FaultOnAnIdleLinkHasNoEffect) {
  Net net;
  const LinkFaultId cut = net.network.AddFault(kCut, BothWays(kN1, kN2));
  net.n1.Send(kN3, "elsewhere");
  net.RunFor(kMillisecond);
  EXPECT_FALSE(net.network.effect(cut).any());
}

// In each case a backlog of 10 s is lost, so it must not delay later messages.
TEST(DegradedLink, DroppedBacklogDoesNotDelayNewMessages) {
  for (const Slice cause : {"cut", "receiver", "sender"}) {
    Net net(true, Constant(1000));
    net.network.AddFault(Worsen({.bytes_per_second = 1'000}), {{kN1, kN2}});
    net.n1.Send(kN2, std::string(10'000, 'a'));
    net.RunFor(kMillisecond);
    if (cause == "cut") {
      net.network.RemoveFault(net.network.AddFault(kCut, {{kN1, kN2}}));
    } else {
      Party& party = cause == "sender" ? net.n1 : net.n2;
      party.Crash();
      party.Boot();
    }
    net.n1.Send(kN2, "new");
    net.RunFor(10 * kMillisecond);
    EXPECT_EQ(net.n2.Words(), std::vector<std::string>{"new"}) << cause;
    EXPECT_EQ(net.network.in_flight(), 0u) << cause;
  }
}

}  // namespace
}  // namespace wringer::sim
