// The members of a Raft group: voters, learners and demoted voters.
#ifndef WR_ENGINE_REPLICATION_RAFT_MEMBERSHIP_H_
#define WR_ENGINE_REPLICATION_RAFT_MEMBERSHIP_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/majority.h"

namespace wringer::replication::raft {

struct Membership {
  VoterSets voters;
  std::vector<NodeId> learners;  // ascending; they store data, but do not vote
  // Learners that become voters once they have caught up: voters that lost
  // their disk, and new members (rules 7 and 8 in raft.h). The value is a
  // random id that the node drew when it lost its disk; 0 if it lost nothing.
  std::map<NodeId, std::uint64_t> demoted;
  // Voters that leave the group once demoted members have replaced them (rule 8
  // in raft.h).
  std::vector<NodeId> leaving;

  // All nodes that receive the log: the learners and the voters (during a
  // change, both the old and the new voters).
  std::vector<NodeId> All() const;
  bool operator==(const Membership&) const = default;
};

void EncodeMembership(const Membership& membership, std::string* out);
// kInvalidArgument if the bytes are malformed, a set is not ascending, there is
// no voter, or a node in `leaving` is not a voter.
absl::Status DecodeMembership(Slice bytes, Membership* membership);

// The memberships in a log: one for each entry that changes it. A change is in
// force as soon as it is appended (Ongaro's dissertation, section 4.1). If its
// entry is truncated, the previous membership is in force again.
class MembershipLog {
 public:
  MembershipLog() = default;
  MembershipLog(const MembershipLog&) = delete;
  MembershipLog& operator=(const MembershipLog&) = delete;

  void Reset(LogIndex at, Membership membership);
  // REQUIRES: `index` is greater than that of the last change.
  void Append(LogIndex index, Membership membership);
  void TruncateAfter(LogIndex after);
  // Drops memberships that are not needed for entries after `base`.
  void DropPrefix(LogIndex base);

  const Membership& current() const { return current_->second; }
  LogIndex current_index() const { return current_->first; }
  // Changes whenever current() changes.
  std::uint64_t version() const { return version_; }
  // The membership in force at `index`.
  const Membership& At(LogIndex index) const;
  const std::map<LogIndex, Membership>& changes() const { return changes_; }

 private:
  using Changes = std::map<LogIndex, Membership>;

  void UpdateCurrent();

  Changes changes_;  // never empty after Reset
  Changes::const_iterator current_;
  std::uint64_t version_ = 0;
};

}  // namespace wringer::replication::raft

#endif  // WR_ENGINE_REPLICATION_RAFT_MEMBERSHIP_H_
