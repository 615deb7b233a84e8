// This node as an owner: stores and returns values, delivers hints, and
// rebuilds its data after a lost disk.
#include <algorithm>
#include <utility>

#include "engine/base/marks.h"
#include "engine/replication/quorum/quorum_replicator.h"

namespace wringer::replication::quorum {

void QuorumReplicator::OnWriteRequest(NodeId from, WriteRequest request,
                                      Ready& ready) {
  Observe(request.value.version);
  const std::uint64_t id = request.id;
  const StoreOp merge =
      MergeItem({StoreWork::Kind::kPeerWrite, from, id}, std::move(request.key),
                std::move(request.value), ready);
  if (id == 0) return;
  Promise promise;
  promise.merge = merge;
  Send(from, WriteAck{id}, promise, ready);
}

void QuorumReplicator::OnReadRequest(NodeId from, const ReadRequest& request,
                                     Ready& ready) {
  // This node has lost data, so the answer "no value" could be wrong (rule 7 in
  // quorum_replicator.h).
  if (rebuilding() && !WR_MUTANT(kQuorumBlankOwnerAnswers)) return;
  ReadStore({StoreWork::Kind::kPeerRead, from, request.id}, request.key, ready);
}

void QuorumReplicator::ReadStore(const StoreWork& work, const std::string& key,
                                 Ready& ready) {
  const StoreOp read{++next_store_op_};
  work_[read] = work;
  ready.store_reads.push_back({read, key, now_.monotonic + q_.request_timeout});
}

void QuorumReplicator::ReplayHints(Ready& ready) {
  // Forget hints that were sent a while ago and not acknowledged. The scan
  // below sends them again.
  std::erase_if(hint_writes_, [&](const auto& item) {
    return now_.monotonic - item.second.sent_at >= q_.hint_replay;
  });
  for (auto& [owner, scan] : hint_owners_) {
    const bool busy = std::any_of(
        hint_writes_.begin(), hint_writes_.end(),
        [&, to = owner](const auto& item) { return item.second.owner == to; });
    if (busy || scan.op != StoreOp()) continue;
    scan.op = Scan({StoreWork::Kind::kHintScan, owner, 0}, StoreSpace::kHint,
                   std::string(), ready);
    scan.outdated = false;
  }
}

void QuorumReplicator::OnHintScan(NodeId owner, const StoreScanDone& done,
                                  Ready& ready) {
  const auto scan = hint_owners_.find(owner);
  if (scan != hint_owners_.end() && scan->second.op == done.op) {
    scan->second.op = StoreOp();
    const bool none = done.ok && done.items.empty() && !scan->second.outdated;
    if (none) hint_owners_.erase(scan);
  }
  for (const Item& item : done.items) HandOver(owner, item, ready);
}

// Sends a hint to its owner, or drops it if it is too old; then anti-entropy
// has to update the owner. The age counts from the first attempt since this
// node booted, on its own clock.
void QuorumReplicator::HandOver(NodeId owner, const Item& item, Ready& ready) {
  // Restart the age if a later write has replaced the hint by a newer version.
  HintAge& age = hints_tried_[{owner, item.first}];
  if (age.version != item.second.version) {
    age = {item.second.version, now_.monotonic};
  }
  if (now_.monotonic - age.since >= q_.hint_ttl) {
    WR_MARK(kQuorumHintExpired);
    RemoveHint(owner, item, ready);
    return;
  }
  const std::uint64_t id = ++next_id_;
  hint_writes_[id] = {owner, item, now_.monotonic};
  Send(owner, WriteRequest{id, item.first, item.second}, {}, ready);
}

void QuorumReplicator::RemoveHint(NodeId owner, const Item& item,
                                  Ready& ready) {
  hints_tried_.erase({owner, item.first});
  Merge& removal = ready.merges.emplace_back();
  removal.op = StoreOp(++next_store_op_);
  removal.space = StoreSpace::kHint;
  removal.owner = owner;
  removal.key = item.first;
  removal.value = item.second;
  removal.remove = true;
  work_[removal.op] = {StoreWork::Kind::kQuiet, owner, 0};
}

// ---- Rebuilding -------------------------------------------------------------

std::size_t QuorumReplicator::RebuildNeed() const {
  // Every acknowledged write is on W owners, and this node may be one of them.
  // So at least W - 1 other nodes have the write. The rebuild may skip W - 2
  // nodes and still finds it.
  const std::size_t others = options_.members.size() - 1;
  const std::size_t spare = q_.w >= 2 ? q_.w - 2 : 0;
  return others > spare ? others - spare : 0;
}

void QuorumReplicator::AskForRebuild(Ready& ready) {
  for (NodeId node : options_.members) {
    if (node == options_.self || rebuild_->complete.contains(node)) continue;
    Send(node, RebuildRequest{rebuild_->question(), rebuild_->next[node]}, {},
         ready);
  }
  Arm(kRebuild, q_.request_timeout, ready);
  MaybeRebuilt(ready);
}

void QuorumReplicator::OnRebuildRequest(NodeId from,
                                        const RebuildRequest& request,
                                        Ready& ready) {
  if (rebuilding() && !has_old_copy()) return;  // this node has lost its data
  // The other node repeats its request after each timeout. If a scan takes
  // longer than that, further scans would only delay the answer more and more.
  if (!rebuild_scans_.insert(from).second) return;
  Scan({StoreWork::Kind::kRebuildScan, from, request.rebuild_id},
       StoreSpace::kData, request.from, ready);
}

void QuorumReplicator::OnRebuildReply(NodeId from, RebuildReply reply,
                                      Ready& ready) {
  if (!rebuilding() || reply.rebuild_id != rebuild_->question()) return;
  if (rebuild_->complete.contains(from)) return;
  rebuild_->needs_all |= reply.old_copy;
  std::string& next = rebuild_->next[from];
  for (Item& item : reply.items) {
    if (item.first < next) return;  // a reply to an earlier request
  }
  if (!reply.items.empty()) next = reply.items.back().first + '\0';
  for (Item& item : reply.items) {
    Observe(item.second.version);
    if (!ring_.Owns(options_.self, item.first)) continue;
    ++rebuild_->merging;
    MergeItem({StoreWork::Kind::kRebuildItem, from, 0}, std::move(item.first),
              std::move(item.second), ready);
  }
  if (reply.more && !reply.items.empty()) {
    Send(from, RebuildRequest{rebuild_->question(), next}, {}, ready);
  } else {
    rebuild_->complete.insert(from);
  }
  MaybeRebuilt(ready);
}

void QuorumReplicator::MaybeRebuilt(Ready& ready) {
  if (!rebuilding() || rebuild_->merging > 0) return;
  if (rebuild_->again) {
    // An item could not be stored, so start again. The timer sends the
    // requests.
    rebuild_->again = false;
    ++rebuild_->rounds;
    rebuild_->next.clear();
    rebuild_->complete.clear();
    return;
  }
  const std::size_t need =
      rebuild_->needs_all ? options_.members.size() - 1 : RebuildNeed();
  if (rebuild_->complete.size() < need) return;
  WR_MARK(kQuorumRebuilt);
  rebuild_.reset();
  status_.forgot = false;
  ExtendBound(ready);  // also stores in the meta cell that the rebuild is over
}

}  // namespace wringer::replication::quorum
