// Which node replaces a dead member of a group, and how that is stored.
#include "engine/shard/members.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "engine/shard/balancer.h"

namespace wringer::shard {
namespace {

std::vector<NodeId> Ids(std::vector<std::uint32_t> numbers) {
  std::vector<NodeId> ids;
  for (const std::uint32_t number : numbers) ids.emplace_back(number);
  return ids;
}

// Nodes 1 to 6 in three zones: 1 and 4, 2 and 5, 3 and 6.
std::vector<NodeState> Six(std::vector<std::uint32_t> dead) {
  std::vector<NodeState> nodes;
  for (std::uint32_t i = 1; i <= 6; ++i) {
    nodes.push_back({{NodeId{i}, 1 + (i - 1) % 3}});
  }
  for (const std::uint32_t node : dead) nodes[node - 1].dead = true;
  return nodes;
}

GroupMembers Members(std::uint32_t id, std::vector<std::uint32_t> members,
                     std::vector<std::uint32_t> wanted = {}) {
  return {GroupId{id}, 0, Ids(std::move(members)), Ids(std::move(wanted))};
}

std::vector<NodeId> Wanted(const std::vector<GroupMembers>& groups,
                           const std::vector<NodeState>& nodes) {
  const auto row = NextReplacement(groups, nodes);
  return row ? row->wanted : std::vector<NodeId>();
}

TEST(ReplicaReplacement, LiveMemberIsNotReplaced) {
  EXPECT_FALSE(NextReplacement({Members(2, {1, 2, 3})}, Six({4, 5})));
}

TEST(ReplicaReplacement, PrefersAZoneThatTheGroupLacks) {
  // Only 6 is in the zone of the dead 3. 4 has fewer replicas.
  EXPECT_EQ(Wanted({Members(2, {1, 2, 3}), Members(3, {1, 2, 6})}, Six({3})),
            Ids({1, 2, 6}));
  // The whole zone is dead.
  EXPECT_EQ(Wanted({Members(2, {1, 2, 3})}, Six({3, 6})), Ids({1, 2, 4}));
}

TEST(ReplicaReplacement, PrefersTheNodeWithTheFewestReplicas) {
  std::vector<NodeState> nodes = Six({3});
  for (NodeState& node : nodes) node.location.zone = 0;
  EXPECT_EQ(Wanted({Members(2, {1, 2, 3}), Members(3, {1, 4, 5})}, nodes),
            Ids({1, 2, 6}));
}

TEST(ReplicaReplacement, ANewMemberThatDiesIsReplacedToo) {
  EXPECT_EQ(Wanted({Members(2, {1, 2, 3}, {1, 2, 6})}, Six({3, 6})),
            Ids({1, 2, 4}));
  EXPECT_TRUE(Wanted({Members(2, {1, 2, 3}, {1, 2, 6})}, Six({3})).empty());
}

TEST(ReplicaReplacement, SkipsAGroupThatLostItsMajority) {
  EXPECT_EQ(Wanted({Members(2, {1, 2, 3}), Members(3, {3, 4, 5})}, Six({2, 3})),
            Ids({4, 5, 6}));
}

TEST(ReplicaReplacement, SpreadsReplicasThatShareAZone) {
  EXPECT_EQ(Wanted({Members(2, {1, 2, 4})}, Six({})), Ids({2, 3, 4}));
  EXPECT_FALSE(NextReplacement({Members(2, {1, 2, 4})}, Six({3, 6})));
}

TEST(GroupMembers, EncodingRoundTrips) {
  const std::vector<GroupMembers> rows = {Members(1, {1, 2, 3}),
                                          Members(7, {4, 5}, {4, 6})};
  std::string bytes;
  EncodeMembers(rows, &bytes);
  std::vector<GroupMembers> read;
  ASSERT_TRUE(DecodeMembers(bytes, &read).ok());
  EXPECT_EQ(read, rows);
  EXPECT_EQ(rows[1].AllNodes(), Ids({4, 5, 6}));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeMembers(Slice(bytes).substr(0, size), &read).ok());
  }
}

TEST(GroupReport, EncodingRoundTrips) {
  const std::vector<GroupReport> reports = {
      {GroupId{2}, Term{9}, Ids({1, 2, 3})}};
  std::string bytes;
  EncodeReports(reports, &bytes);
  std::vector<GroupReport> read;
  ASSERT_TRUE(DecodeReports(bytes, &read).ok());
  EXPECT_EQ(read, reports);
  EXPECT_FALSE(DecodeReports(bytes + "x", &read).ok());
}

// Answers to n3, of a group whose leader is n1.
MembersReply LeaderSays(std::vector<std::uint32_t> voters,
                        std::vector<std::uint32_t> others = {}) {
  return {.request_id = 1,
          .term = Term{5},
          .voters = Ids(std::move(voters)),
          .non_voters = Ids(std::move(others))};
}
MembersReply Follower(std::uint64_t term) {
  return {.request_id = 1, .term = Term{term}};
}

TEST(ReplicaRemoval, IsConfirmedOnlyByALeaderWithAMajority) {
  const NodeId self{3};
  EXPECT_FALSE(HasLeft(self, {}));
  EXPECT_FALSE(HasLeft(self, {{NodeId{2}, Follower(5)}}));
  EXPECT_FALSE(HasLeft(self, {{NodeId{1}, LeaderSays({1, 2, 4})}}));
  EXPECT_TRUE(HasLeft(
      self, {{NodeId{1}, LeaderSays({1, 2, 4})}, {NodeId{4}, Follower(5)}}));
  // n4 follows a newer leader, which may have added n3.
  EXPECT_FALSE(HasLeft(
      self, {{NodeId{1}, LeaderSays({1, 2, 4})}, {NodeId{4}, Follower(6)}}));
  // n5 is no voter.
  EXPECT_FALSE(HasLeft(
      self, {{NodeId{1}, LeaderSays({1, 2, 4})}, {NodeId{5}, Follower(5)}}));
}

TEST(ReplicaRemoval, IsNotConfirmedForACurrentVoterOrLearner) {
  const NodeId self{3};
  EXPECT_FALSE(HasLeft(
      self, {{NodeId{1}, LeaderSays({1, 2, 3})}, {NodeId{2}, Follower(5)}}));
  EXPECT_FALSE(HasLeft(
      self, {{NodeId{1}, LeaderSays({1, 2}, {3})}, {NodeId{2}, Follower(5)}}));
}

TEST(MembersReply, EncodingRoundTrips) {
  const MembersReply answer = LeaderSays({1, 2}, {4});
  std::string bytes;
  EncodeMembersReply(answer, &bytes);
  MembersReply read;
  ASSERT_TRUE(DecodeMembersReply(bytes, &read).ok());
  EXPECT_EQ(read, answer);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeMembersReply(Slice(bytes).substr(0, size), &read).ok());
  }
}

}  // namespace
}  // namespace wringer::shard
