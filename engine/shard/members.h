// Which nodes have a replica of a group, and which nodes should have one.
//
// A member that is dead for a long time is replaced by another node:
//
//   1. Every node reports to the manager of the shards (group 1). The manager
//      notices that a node sends no reports, chooses another one
//      (balancer.h: NextReplacement), and writes the members that the group
//      should have into the directory.
//   2. The responses to the reports contain these directory rows. The chosen
//      node creates an empty replica.
//   3. The leader of the group adds that replica as a learner. When the learner
//      has the data, one change makes it a voter and removes the dead member
//      (engine/node/node_reporter.h; rule 8 in raft.h).
//   4. The leader reports the new voters, and the manager writes them into the
//      directory, from which clients learn which nodes to ask.
//
// Nodes and manager repeat their steps until the group has the members that it
// should have, so each of them may die at any time.
//
// A node that was replaced may return. It still has its replica, and its log
// says that it is a member. The rows may show that it has left the group, but
// that is no proof, because a row may be stale. So the node asks the members,
// and deletes its replica only if HasLeft returns true
// (engine/node/removal_checker.h). This file does no I/O.
#ifndef WR_ENGINE_SHARD_MEMBERS_H_
#define WR_ENGINE_SHARD_MEMBERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/coding.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::shard {

// A row of the directory. All lists of nodes are ascending.
struct GroupMembers {
  GroupId group;
  // Grows with every change of the row, so that nodes can find the newest row.
  std::uint64_t version = 0;
  std::vector<NodeId> members{};  // the voters, as their leader reported them
  std::vector<NodeId> wanted{};   // empty: the members stay as they are

  // All nodes that have a replica or will have one.
  std::vector<NodeId> AllNodes() const;
  // The members that the group should have.
  const std::vector<NodeId>& Target() const {
    return wanted.empty() ? members : wanted;
  }
  bool operator==(const GroupMembers&) const = default;
};

// What the leader of a group reports.
struct GroupReport {
  GroupId group;
  Term term;
  std::vector<NodeId> voters;
  bool operator==(const GroupReport&) const = default;
};

// A member's response to a node that asks whether it is still a member.
struct MembersReply {
  std::uint64_t request_id = 0;  // copied from the request
  Term term;
  // Set only by the leader, and only if its membership is committed and no
  // change is in progress. Otherwise empty.
  std::vector<NodeId> voters{};
  std::vector<NodeId> non_voters{};  // get the log but do not vote
  bool operator==(const MembersReply&) const = default;
};

// True if the responses to one request prove that `self` was not a member of
// the group when it asked. The proof needs a leader that says so, and a
// majority of its voters that were still in its term: then no newer leader can
// have added the node again. A missing response proves nothing.
bool HasLeft(NodeId self, const std::map<NodeId, MembersReply>& responses);

// nodes:   count, then per node: id varint
// row:     version varint · members (nodes) · wanted (nodes)
// rows:    count, then per row: group varint · row
// reports: count, then per report: group varint · term varint · voters (nodes)
// reply:   request id varint · term varint · voters (nodes) · others (nodes)
//
// Decoding returns kInvalidArgument for anything else.
void EncodeRow(const GroupMembers& row, Writer& out);
void DecodeRow(Reader& in, GroupMembers* row);
void EncodeMembers(const std::vector<GroupMembers>& rows, std::string* out);
absl::Status DecodeMembers(Slice bytes, std::vector<GroupMembers>* rows);
void EncodeReports(const std::vector<GroupReport>& reports, std::string* out);
absl::Status DecodeReports(Slice bytes, std::vector<GroupReport>* reports);
void EncodeMembersReply(const MembersReply& response, std::string* out);
absl::Status DecodeMembersReply(Slice bytes, MembersReply* response);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_MEMBERS_H_
