// When the config service appoints a new primary, and when it must wait.
#include "engine/config_service/failover_controller.h"

#include <tuple>

#include "engine/config_service/config_service.h"
#include "gtest/gtest.h"
#include "tests/engine/config_service/config_testing.h"

namespace wringer::config_service {
namespace {

using replication::ClusterView;

constexpr Nanos kMs = kMillisecond;

class FailoverTest : public testing::Test {
 protected:
  static ConfigServiceOptions Options() {
    ConfigServiceOptions options;
    options.members = {kA, kB, kC};
    options.first_primary = kA;
    options.failover_after = 300 * kMs;
    options.requires_all_acks = true;
    return options;
  }
  static ConfigRequest Beat(NodeId from, std::uint64_t durable,
                            bool leads = false) {
    ConfigRequest request;
    request.from = from;
    request.known_epoch = Epoch{1};
    request.durable_position = {Term{1}, LogIndex{durable}};
    request.acts_as_primary = leads;
    return request;
  }
  // Sends heartbeats of all members every 50 ms until `until`. Those of the
  // primary end at `last`.
  void Hear(FailoverController& judge, Nanos until, Nanos last) {
    for (Nanos at = 0; at <= until; at += 50 * kMs) {
      if (at <= last) judge.OnRequest(at, Beat(kA, 9, true), view_);
      judge.OnRequest(at, Beat(kB, 5), view_);
      judge.OnRequest(at, Beat(kC, 7), view_);
    }
  }
  // The primary wants to remove C from the in-sync set.
  ConfigRequest WithoutC() const {
    ConfigRequest request = Beat(kA, 9, true);
    ClusterView next = view_;
    next.in_sync = {kA, kB};
    request.proposal = replication::ConfigPropose{view_.epoch, next};
    return request;
  }

  ClusterView view_ = FirstView({kA, kB, kC}, kA);
};

TEST_F(FailoverTest, UnresponsivePrimaryIsReplacedByTheMostCurrentReplica) {
  FailoverController judge(Options());
  judge.Begin(0, false);
  Hear(judge, 500 * kMs, 200 * kMs);
  EXPECT_FALSE(judge.OnTick(499 * kMs, view_).has_value());
  const auto command = judge.OnTick(500 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->primary, kC);
  EXPECT_EQ(command->in_sync, (std::vector<NodeId>{kB, kC}));
}

// Messages take 200 ms each way, but a primary counts as silent after 300 ms.
TEST_F(FailoverTest, PrimaryAppointmentsStabilizeOnASlowNetwork) {
  FailoverController judge(Options());
  judge.Begin(0, false);
  int appointed = 0;
  Nanos since = 0;
  for (Nanos now = 0; now <= 10 * kSecond; now += 50 * kMs) {
    const bool begun = now - since >= 400 * kMs;
    for (const NodeId node : {kA, kB, kC}) {
      ConfigRequest beat = Beat(node, 9, begun && node == view_.primary);
      beat.known_epoch = view_.epoch;
      judge.OnRequest(now, beat, view_);
    }
    const auto command = judge.OnTick(now, view_);
    if (!command) continue;
    ASSERT_EQ(Execute(*command, &view_), ConfigResult::kInstalled);
    judge.OnInstalled(now, *command);
    since = now;
    ++appointed;
  }
  EXPECT_LT(appointed, 4);
}

// B was promoted by hand. The next epoch must be higher than the one B took.
TEST_F(FailoverTest, NewEpochExceedsThatOfAManualPromotion) {
  FailoverController judge(Options());
  judge.Begin(0, false);
  const Epoch manual{replication::kEpochsPerRound * 3 / 2 + 2};
  Hear(judge, 450 * kMs, 200 * kMs);
  ConfigRequest beat = Beat(kB, 5);
  beat.stored_epoch = manual;
  judge.OnRequest(500 * kMs, beat, view_);
  const auto command = judge.OnTick(500 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->epoch_floor, manual);
  ASSERT_EQ(Execute(*command, &view_), ConfigResult::kInstalled);
  EXPECT_GT(view_.epoch, manual);
}

// The service has forgotten epoch 2, in which C may have been the only member
// in sync.
TEST_F(FailoverTest, ServiceRestoredFromBackupWaitsForAllReplicas) {
  FailoverController judge(Options());
  judge.Begin(0, false);
  ConfigRequest beat = Beat(kB, 5);
  beat.stored_epoch = Epoch{2};
  judge.OnRequest(400 * kMs, beat, view_);
  EXPECT_FALSE(judge.OnTick(400 * kMs, view_).has_value());
  EXPECT_FALSE(judge.OnRequest(400 * kMs, WithoutC(), view_).has_value());
  for (const ConfigRequest& request : {Beat(kA, 4), beat, Beat(kC, 7)}) {
    judge.OnRequest(900 * kMs, request, view_);
  }
  ASSERT_EQ(Execute(judge.OnTick(900 * kMs, view_).value(), &view_),
            ConfigResult::kInstalled);
  EXPECT_EQ(view_.primary, kNoNode);
  EXPECT_GT(view_.epoch, Epoch{2});

  // B may lead epoch 2 until it stores the seal. A new judge knows that, too.
  FailoverController next(Options());
  next.Begin(900 * kMs, true);
  for (ConfigRequest request : {Beat(kA, 4), Beat(kC, 7), Beat(kB, 9)}) {
    next.OnRequest(1300 * kMs, beat, view_);
    EXPECT_FALSE(next.OnTick(1300 * kMs, view_).has_value());
    request.stored_epoch = view_.epoch;
    next.OnRequest(1300 * kMs, request, view_);
  }
  ASSERT_EQ(Execute(next.OnTick(1300 * kMs, view_).value(), &view_),
            ConfigResult::kInstalled);
  EXPECT_EQ(view_.primary, kB);
  EXPECT_EQ(view_.in_sync, std::vector<NodeId>{kB});
}

TEST_F(FailoverTest, NoOtherPrimaryIsAppointedDuringALease) {
  ConfigServiceOptions options = Options();
  options.lease = 1 * kSecond;
  FailoverController judge(options);
  judge.Begin(0, false);
  Hear(judge, 1300 * kMs, 200 * kMs);
  ConfigRequest ask = Beat(kA, 9, true);
  ask.lease_requested_at = 12345;
  ASSERT_TRUE(judge.GrantLease(200 * kMs, ask, view_));
  EXPECT_FALSE(judge.OnTick(1199 * kMs, view_).has_value());
  EXPECT_TRUE(judge.OnTick(1200 * kMs, view_).has_value());
}

TEST_F(FailoverTest, NewServiceLeaderWaitsForEarlierLeasesToExpire) {
  ConfigServiceOptions options = Options();
  options.lease = 1 * kSecond;
  FailoverController judge(options);
  judge.Begin(0, true);
  Hear(judge, 1100 * kMs, -1);
  EXPECT_FALSE(judge.OnTick(999 * kMs, view_).has_value());
  EXPECT_TRUE(judge.OnTick(1 * kSecond, view_).has_value());
}

TEST_F(FailoverTest, OnlyThePrimaryOfTheCurrentEpochGetsALease) {
  ConfigServiceOptions options = Options();
  options.lease = 1 * kSecond;
  FailoverController judge(options);
  ConfigRequest ask = Beat(kB, 9, true);
  ask.lease_requested_at = 1;
  EXPECT_FALSE(judge.GrantLease(0, ask, view_));
  ask = Beat(kA, 9, false);  // restarted, so it does not lead
  ask.lease_requested_at = 1;
  EXPECT_FALSE(judge.GrantLease(0, ask, view_));
  ask = Beat(kA, 9, true);
  ask.lease_requested_at = 1;
  ask.known_epoch = Epoch{7};
  EXPECT_FALSE(judge.GrantLease(0, ask, view_));
}

// In a chain each member answers reads under a lease of its own.
TEST_F(FailoverTest, ChainMemberIsNotRemovedUntilItsLeaseExpires) {
  ConfigServiceOptions options = Options();
  options.lease = 1 * kSecond;
  options.shared_leases = true;
  FailoverController judge(options);
  judge.Begin(0, false);
  ConfigRequest ask = Beat(kC, 7);
  ask.lease_requested_at = 1;
  ask.lost_data = true;
  EXPECT_FALSE(judge.GrantLease(100 * kMs, ask, view_));
  ask.lost_data = false;
  ASSERT_TRUE(judge.GrantLease(100 * kMs, ask, view_));
  const ConfigRequest without = WithoutC();
  EXPECT_FALSE(judge.OnRequest(200 * kMs, without, view_).has_value());
  // From now on its lease is not renewed, so that the wait ends.
  EXPECT_FALSE(judge.GrantLease(300 * kMs, ask, view_));
  EXPECT_FALSE(judge.OnRequest(1099 * kMs, without, view_).has_value());
  EXPECT_TRUE(judge.OnRequest(1100 * kMs, without, view_).has_value());
}

TEST_F(FailoverTest, LeasesResumeIfTheRemovalOfAMemberIsAbandoned) {
  ConfigServiceOptions options = Options();
  options.lease = 1 * kSecond;
  options.shared_leases = true;
  FailoverController judge(options);
  judge.Begin(0, false);
  ConfigRequest ask = Beat(kC, 7);
  ask.lease_requested_at = 1;
  ASSERT_TRUE(judge.GrantLease(100 * kMs, ask, view_));
  const ConfigRequest without = WithoutC();
  EXPECT_FALSE(judge.OnRequest(200 * kMs, without, view_).has_value());
  // The primary no longer wants to remove it.
  EXPECT_FALSE(judge.GrantLease(2199 * kMs, ask, view_));
  EXPECT_TRUE(judge.GrantLease(2200 * kMs, ask, view_));
}

// All members have lost the unsynced end of their log.
TEST_F(FailoverTest, LossyFailoverIsAllowedOnlyIfWritesAreUnsynced) {
  for (const bool unsynced : {false, true}) {
    ConfigServiceOptions options = Options();
    options.acks_before_sync = unsynced;
    FailoverController judge(options);
    judge.Begin(0, false);
    Hear(judge, 200 * kMs, 200 * kMs);
    for (Nanos at = 250 * kMs; at <= 600 * kMs; at += 50 * kMs) {
      judge.OnRequest(at, Beat(kA, 3), view_);
      judge.OnRequest(at, Beat(kB, 4), view_);
    }
    // C has been silent only for a moment and may have more entries.
    EXPECT_FALSE(judge.OnTick(600 * kMs, view_).has_value());
    judge.OnRequest(600 * kMs, Beat(kC, 2), view_);
    const auto command = judge.OnTick(600 * kMs, view_);
    ASSERT_EQ(command.has_value(), unsynced);
    if (unsynced) {
      EXPECT_EQ(command->primary, kB);
    }
  }
}

// No member has lost data. Two have not stored the seal yet and hold more
// entries.
TEST_F(FailoverTest, LossyFailoverWaitsUntilAllReplicasAreFenced) {
  ConfigServiceOptions options = Options();
  options.requires_all_acks = false;
  options.required_backup_acks = 1;
  options.acks_before_sync = true;
  FailoverController judge(options);
  judge.Begin(0, false);
  view_.primary = kNoNode;
  view_.epoch = Epoch{2};
  const auto all = [&](Nanos at, Epoch of_a_and_c) {
    for (const auto& [node, durable, stored_epoch] :
         {std::tuple(kA, 9, of_a_and_c), std::tuple(kB, 5, Epoch{2}),
          std::tuple(kC, 7, of_a_and_c)}) {
      ConfigRequest request = Beat(node, static_cast<std::uint64_t>(durable));
      request.known_epoch = request.stored_epoch = stored_epoch;
      judge.OnRequest(at, request, view_);
    }
  };
  all(400 * kMs, Epoch{1});
  EXPECT_FALSE(judge.OnTick(400 * kMs, view_).has_value());
  all(450 * kMs, Epoch{2});
  const auto command = judge.OnTick(450 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->primary, kA);
}

TEST_F(FailoverTest, ReplicaThatLostDataIsNeverPromotedAsALastResort) {
  ConfigServiceOptions options = Options();
  options.acks_before_sync = true;
  FailoverController judge(options);
  judge.Begin(0, false);
  Hear(judge, 200 * kMs, 200 * kMs);
  for (Nanos at = 250 * kMs; at <= 600 * kMs; at += 50 * kMs) {
    for (const NodeId node : {kA, kB, kC}) {
      ConfigRequest lost_data = Beat(node, 0);
      lost_data.lost_data = true;
      judge.OnRequest(at, lost_data, view_);
    }
  }
  EXPECT_FALSE(judge.OnTick(600 * kMs, view_).has_value());
}

TEST_F(FailoverTest, ReplicaThatLostDataIsNotPromoted) {
  FailoverController judge(Options());
  judge.Begin(0, false);
  Hear(judge, 500 * kMs, 100 * kMs);
  ConfigRequest lost_data = Beat(kC, 7);
  lost_data.lost_data = true;
  judge.OnRequest(500 * kMs, lost_data, view_);
  const auto command = judge.OnTick(500 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->primary, kB);
  EXPECT_EQ(command->in_sync, (std::vector<NodeId>{kB}));
}

TEST_F(FailoverTest, PhiAccrualDetectionOverridesTheFixedTimeout) {
  ConfigServiceOptions options = Options();
  options.heartbeat = 50 * kMs;
  options.phi = 8;
  FailoverController judge(options);
  judge.Begin(0, false);
  Hear(judge, 1 * kSecond, 1 * kSecond);
  EXPECT_FALSE(judge.OnTick(1100 * kMs, view_).has_value());
  // The mean is 50 ms and the deviation at least 25 ms, so phi exceeds 8 in
  // less than 200 ms.
  judge.OnRequest(1200 * kMs, Beat(kB, 5), view_);
  EXPECT_TRUE(judge.OnTick(1200 * kMs, view_).has_value());
}

// Semi-synchronous: an acknowledged write is on the primary and one backup.
class SemiSyncFailoverTest : public FailoverTest {
 protected:
  SemiSyncFailoverTest() {
    options_ = Options();
    options_.requires_all_acks = false;
    options_.required_backup_acks = 1;
  }
  // A heartbeat of a member that has stored epoch `known` and entries up to
  // `durable`.
  static ConfigRequest Holding(NodeId from, std::uint64_t known,
                               LogPosition durable) {
    ConfigRequest request;
    request.from = from;
    request.known_epoch = Epoch{known};
    request.stored_epoch = Epoch{known};
    request.durable_position = durable;
    return request;
  }
  static LogPosition At(std::uint64_t term, std::uint64_t index) {
    return {Term{term}, LogIndex{index}};
  }
  void Install(FailoverController& judge, Nanos now,
               const ConfigCommand& command) {
    ASSERT_EQ(Execute(command, &view_), ConfigResult::kInstalled);
    judge.OnInstalled(now, command);
  }
  // The first primary becomes silent, and its epoch is sealed as epoch 2.
  void Seal(FailoverController& judge) {
    judge.Begin(0, false);
    Hear(judge, 500 * kMs, 100 * kMs);
    const auto seal = judge.OnTick(500 * kMs, view_);
    ASSERT_TRUE(seal.has_value());
    ASSERT_EQ(seal->kind, ConfigCommand::Kind::kSeal);
    Install(judge, 500 * kMs, *seal);
  }

  ConfigServiceOptions options_;
};

TEST_F(SemiSyncFailoverTest, IgnoresLogPositionsReportedBeforeFencing) {
  FailoverController judge(options_);
  Seal(judge);
  EXPECT_EQ(view_.primary, kNoNode);
  // C was ahead. Since then, B has acknowledged a write to the old primary.
  EXPECT_FALSE(judge.OnTick(510 * kMs, view_).has_value());
  judge.OnRequest(520 * kMs, Holding(kB, 2, At(1, 8)), view_);
  EXPECT_FALSE(judge.OnTick(530 * kMs, view_).has_value());
  judge.OnRequest(540 * kMs, Holding(kC, 2, At(1, 7)), view_);
  const auto command = judge.OnTick(550 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->kind, ConfigCommand::Kind::kAppoint);
  EXPECT_EQ(command->primary, kB);
  EXPECT_EQ(command->primary_log_end, At(1, 8));
}

TEST_F(SemiSyncFailoverTest, DoesNotFenceThePrimaryWithoutASafeSuccessor) {
  FailoverController judge(options_);
  judge.Begin(0, false);
  for (Nanos at = 0; at <= 500 * kMs; at += 50 * kMs) {
    judge.OnRequest(at, Beat(kB, 5), view_);
  }
  // C may hold entries that B does not have.
  EXPECT_FALSE(judge.OnTick(500 * kMs, view_).has_value());
}

TEST_F(SemiSyncFailoverTest, ResignedPrimaryIsReappointedWithoutFencing) {
  FailoverController judge(options_);
  judge.Begin(0, false);
  Hear(judge, 500 * kMs, 100 * kMs);
  judge.OnRequest(490 * kMs, Beat(kA, 9), view_);
  const auto command = judge.OnTick(500 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->kind, ConfigCommand::Kind::kAppoint);
  EXPECT_EQ(command->primary, kA);
}

TEST_F(SemiSyncFailoverTest, PrimaryUnawareOfItsEpochIsStillFenced) {
  FailoverController judge(options_);
  judge.Begin(0, false);
  Hear(judge, 500 * kMs, 100 * kMs);
  // A leads by now, but its last message was sent before it knew of the epoch.
  ConfigRequest before = Beat(kA, 9);
  before.known_epoch = Epoch{0};
  judge.OnRequest(490 * kMs, before, view_);
  const auto command = judge.OnTick(500 * kMs, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->kind, ConfigCommand::Kind::kSeal);
}

TEST_F(SemiSyncFailoverTest, SuccessorNeedsTheLogThePrimaryStartedWith) {
  FailoverController judge(options_);
  Seal(judge);
  judge.OnRequest(520 * kMs, Holding(kB, 2, At(1, 8)), view_);
  judge.OnRequest(520 * kMs, Holding(kC, 2, At(1, 7)), view_);
  Install(judge, 530 * kMs, *judge.OnTick(530 * kMs, view_));
  ASSERT_EQ(view_.primary, kB);
  // B dies before C has entry 8, which may have been acknowledged.
  for (Nanos at = 550 * kMs; at <= 1100 * kMs; at += 50 * kMs) {
    judge.OnRequest(at, Holding(kA, 3, At(1, 7)), view_);
    judge.OnRequest(at, Holding(kC, 3, At(1, 7)), view_);
  }
  EXPECT_FALSE(judge.OnTick(1100 * kMs, view_).has_value());
  judge.OnRequest(1110 * kMs, Holding(kC, 3, At(3, 9)), view_);
  const auto seal = judge.OnTick(1110 * kMs, view_);
  ASSERT_TRUE(seal.has_value());
  EXPECT_EQ(seal->kind, ConfigCommand::Kind::kSeal);
}

TEST_F(SemiSyncFailoverTest, NewServiceLeaderCompletesAPendingFailover) {
  FailoverController first(options_);
  Seal(first);
  FailoverController judge(options_);
  judge.Begin(600 * kMs, true);
  EXPECT_FALSE(judge.OnTick(1 * kSecond, view_).has_value());
  judge.OnRequest(1 * kSecond, Holding(kB, 2, At(1, 8)), view_);
  judge.OnRequest(1 * kSecond, Holding(kC, 2, At(1, 7)), view_);
  const auto command = judge.OnTick(1 * kSecond, view_);
  ASSERT_TRUE(command.has_value());
  EXPECT_EQ(command->primary, kB);
}

TEST(ConfigService, AnOperatorCannotAppointAMemberThatIsNotInSync) {
  ConfigServiceOptions options;
  options.members = {kA, kB, kC};
  options.first_primary = kA;
  ConfigService service(options);
  ConfigService::Output out;
  ASSERT_TRUE(service.AppointPrimary(0, kA, {kA, kB}, &out));
  EXPECT_EQ(service.view().in_sync, (std::vector<NodeId>{kA, kB}));
  EXPECT_FALSE(service.AppointPrimary(0, kC, {}, &out));
  EXPECT_EQ(service.view().primary, kA);
  EXPECT_TRUE(service.AppointPrimary(0, kB, {kB}, &out));
  EXPECT_EQ(service.view().primary, kB);
  EXPECT_EQ(service.view().epoch, Epoch{3});
}

TEST(ConfigService, ManualPromotionWaitsForTheLeaseToExpire) {
  ConfigServiceOptions options;
  options.members = {kA, kB};
  options.first_primary = kA;
  options.lease = 1 * kSecond;
  ConfigService service(options);
  ConfigService::Output out;
  ConfigRequest ask;
  ask.from = kA;
  ask.known_epoch = Epoch{1};
  ask.acts_as_primary = true;
  ask.lease_requested_at = 77;
  service.OnRequest(0, Incarnation{3}, ask, &out);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_EQ(out[0].second.lease, (LeaseGrant{Incarnation{3}, 77, kSecond}));
  ASSERT_TRUE(service.AppointPrimary(100 * kMs, kB, {kB}, &out));
  EXPECT_EQ(service.view().primary, kA);
  service.OnRequest(500 * kMs, Incarnation{3}, ask, &out);  // is not renewed
  service.OnTick(999 * kMs, &out);
  EXPECT_EQ(service.view().primary, kA);
  service.OnTick(1 * kSecond, &out);
  EXPECT_EQ(service.view().primary, kB);
}

TEST(ConfigMessages, EveryReplyHasExactlyOneEncoding) {
  ConfigReply reply;
  reply.view = FirstView({kA, kB}, kA);
  reply.leader = NodeId{1002};
  reply.lease = LeaseGrant{Incarnation{4}, -5, 900};
  std::string bytes;
  EncodeConfigReply(reply, &bytes);
  ConfigReply back;
  ASSERT_TRUE(DecodeConfigReply(bytes, &back).ok());
  EXPECT_EQ(back.view, reply.view);
  EXPECT_EQ(back.leader, reply.leader);
  EXPECT_EQ(back.lease, reply.lease);
  bytes.clear();
  EncodeConfigReply({.view = reply.view}, &bytes);
  ASSERT_TRUE(DecodeConfigReply(bytes, &back).ok());
  EXPECT_FALSE(back.lease.has_value());
  EXPECT_FALSE(DecodeConfigReply(bytes + std::string(2, '\0'), &back).ok());
}

}  // namespace
}  // namespace wringer::config_service
