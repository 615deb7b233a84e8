// How the leader of a group gives it the members that it should have.
#include "engine/node/node_reporter.h"

#include <gtest/gtest.h>

#include <vector>

namespace wringer::node {
namespace {

using replication::Status;

std::vector<NodeId> Nodes(std::vector<std::uint32_t> numbers) {
  std::vector<NodeId> ids;
  for (const std::uint32_t number : numbers) ids.emplace_back(number);
  return ids;
}

Status Leader(std::vector<std::uint32_t> voters,
              std::vector<std::uint32_t> learners = {},
              std::vector<std::uint32_t> demoted = {}) {
  Status status;
  status.voters = Nodes(std::move(voters));
  status.learners = Nodes(std::move(learners));
  status.demoted = Nodes(std::move(demoted));
  return status;
}

TEST(NextMembershipChange, NewMemberJoinsAsALearnerBeforeVoting) {
  const auto first =
      NextMembershipChange(Leader({1, 2, 3}), Nodes({1, 2, 4}), true);
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(first->voters, Nodes({1, 2, 3}));
  EXPECT_EQ(first->learners, Nodes({4}));
  const auto second =
      NextMembershipChange(Leader({1, 2, 3}, {4}), Nodes({1, 2, 4}), true);
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(second->voters, Nodes({1, 2, 4}));
  EXPECT_TRUE(second->learners.empty());
  EXPECT_TRUE(second->require_voter_response);
}

TEST(NextMembershipChange, NoChangeIfTheMembershipMatchesTheTarget) {
  EXPECT_FALSE(NextMembershipChange(Leader({1, 2, 4}), Nodes({1, 2, 4}), true));
  // 4 has started with an empty disk. It votes when it has caught up.
  EXPECT_FALSE(
      NextMembershipChange(Leader({1, 2}, {}, {4}), Nodes({1, 2, 4}), true));
}

TEST(NextMembershipChange, WaitsForAPendingJointConfiguration) {
  Status joint = Leader({1, 2, 3});
  joint.voters_next = Nodes({1, 2, 4});
  EXPECT_FALSE(NextMembershipChange(joint, Nodes({1, 2, 5}), true));
}

TEST(NextMembershipChange, RemovesLearnersThatAreNotInTheTarget) {
  const auto change =
      NextMembershipChange(Leader({1, 2, 3}, {4}), Nodes({1, 2, 3}), true);
  ASSERT_TRUE(change.has_value());
  EXPECT_EQ(change->voters, Nodes({1, 2, 3}));
  EXPECT_TRUE(change->learners.empty());
}

TEST(NextMembershipChange, ChangesOneVoterAtATimeWithoutJointConsensus) {
  const auto joins =
      NextMembershipChange(Leader({1, 2, 3}, {4}), Nodes({1, 2, 4}), false);
  ASSERT_TRUE(joins.has_value());
  EXPECT_EQ(joins->voters, Nodes({1, 2, 3, 4}));
  const auto leaves =
      NextMembershipChange(Leader({1, 2, 3, 4}), Nodes({1, 2, 4}), false);
  ASSERT_TRUE(leaves.has_value());
  EXPECT_EQ(leaves->voters, Nodes({1, 2, 4}));
  // 4 has no vote yet, because it has no data.
  EXPECT_FALSE(NextMembershipChange(Leader({1, 2, 3}, {}, {4}),
                                    Nodes({1, 2, 4}), false));
}

}  // namespace
}  // namespace wringer::node
