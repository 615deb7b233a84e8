#include "engine/replication/raft/membership.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"

namespace wringer::replication::raft {
namespace {

std::vector<NodeId> DecodeSortedNodes(Reader& r) {
  std::vector<NodeId> nodes = DecodeNodes(r);
  const auto not_ascending = std::adjacent_find(
      nodes.begin(), nodes.end(), [](NodeId a, NodeId b) { return a >= b; });
  if (not_ascending != nodes.end()) r.Fail();
  return nodes;
}

}  // namespace

std::vector<NodeId> Membership::All() const {
  std::set<NodeId> all(voters.incoming.begin(), voters.incoming.end());
  all.insert(voters.outgoing.begin(), voters.outgoing.end());
  all.insert(learners.begin(), learners.end());
  return {all.begin(), all.end()};
}

void EncodeMembership(const Membership& membership, std::string* out) {
  Writer w(out);
  EncodeNodes(membership.voters.incoming, w);
  EncodeNodes(membership.voters.outgoing, w);
  EncodeNodes(membership.learners, w);
  w.Varint(membership.demoted.size());
  for (const auto& [node, life] : membership.demoted) {
    w.Id(node);
    w.U64(life);
  }
  if (!membership.leaving.empty()) EncodeNodes(membership.leaving, w);
}

absl::Status DecodeMembership(Slice bytes, Membership* membership) {
  Reader r(bytes);
  membership->voters.incoming = DecodeSortedNodes(r);
  membership->voters.outgoing = DecodeSortedNodes(r);
  membership->learners = DecodeSortedNodes(r);
  membership->demoted.clear();
  for (std::size_t n = r.Count(9); n > 0 && r.ok(); --n) {
    const NodeId node = r.ReadId<NodeId>();
    const std::uint64_t life = r.U64();
    auto& demoted = membership->demoted;
    if (!demoted.empty() && node <= demoted.rbegin()->first) r.Fail();
    demoted[node] = life;
  }
  membership->leaving.clear();
  if (r.ok() && !r.done()) {
    membership->leaving = DecodeSortedNodes(r);
    const std::vector<NodeId>& voters = membership->voters.incoming;
    if (membership->leaving.empty() ||
        !std::includes(voters.begin(), voters.end(),
                       membership->leaving.begin(),
                       membership->leaving.end())) {
      r.Fail();
    }
  }
  if (!r.done() || membership->voters.incoming.empty()) {
    return absl::InvalidArgumentError("malformed raft membership");
  }
  return absl::OkStatus();
}

void MembershipLog::UpdateCurrent() {
  current_ = std::prev(changes_.end());
  ++version_;
}

void MembershipLog::Reset(LogIndex at, Membership membership) {
  changes_.clear();
  changes_.emplace(at, std::move(membership));
  UpdateCurrent();
}

void MembershipLog::Append(LogIndex index, Membership membership) {
  WR_CHECK(!changes_.empty());
  WR_CHECK(index > current_index());
  changes_.emplace(index, std::move(membership));
  UpdateCurrent();
}

void MembershipLog::TruncateAfter(LogIndex after) {
  WR_CHECK(changes_.begin()->first <= after);
  const auto first = changes_.upper_bound(after);
  if (first == changes_.end()) return;
  if (WR_MUTANT(kRaftKeepsCutMembers)) {
    return Reset(changes_.begin()->first, current());
  }
  changes_.erase(first, changes_.end());
  UpdateCurrent();
}

void MembershipLog::DropPrefix(LogIndex base) {
  const auto after = changes_.upper_bound(base);
  if (after == changes_.begin()) return;
  changes_.erase(changes_.begin(), std::prev(after));
}

const Membership& MembershipLog::At(LogIndex index) const {
  const auto after = changes_.upper_bound(index);
  WR_CHECK(after != changes_.begin());
  return std::prev(after)->second;
}

}  // namespace wringer::replication::raft
