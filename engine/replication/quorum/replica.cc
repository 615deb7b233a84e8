// This node as an owner: stores and returns values, delivers hints, and
// rebuilds its data after a lost disk.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/quorum/quorum_replicator.h"

namespace wringer::replication::quorum {

void QuorumReplicator::OnWriteRequest(NodeId from, WriteRequest request,
                                      Ready& ready) {
  AdvanceClockTo(request.value.version);
  const std::uint64_t id = request.id;
  const StoreOpId merge =
      MergeItem({StoreWork::Kind::kPeerWrite, from, id}, std::move(request.key),
                std::move(request.value), ready);
  if (id == 0) return;
  Promise promise;
  promise.merge = merge;
  Send(from, WriteAck{id}, promise, ready);
}

void QuorumReplicator::OnReadRequest(NodeId from, const ReadRequest& request,
                                     Ready& ready) {
  // This node has lost data, so the response "no value" could be wrong (rule 7
  // in quorum_replicator.h).
  if (rebuilding() && !WR_MUTANT(kQuorumBlankOwnerAnswers)) return;
  ReadStore({StoreWork::Kind::kPeerRead, from, request.id}, request.key, ready);
}

void QuorumReplicator::ReadStore(const StoreWork& work, const std::string& key,
                                 Ready& ready) {
  const StoreOpId read{++next_store_op_};
  pending_store_work_[read] = work;
  ready.store_reads.push_back(
      {read, key, now_.monotonic + quorum_options_.request_timeout});
}

void QuorumReplicator::ReplayHints(Ready& ready) {
  // A late acknowledgement still counts for this many intervals.
  constexpr Nanos kIntervals = 16;
  std::erase_if(hint_writes_, [&](const auto& item) {
    return now_.monotonic - item.second.sent_at >=
           kIntervals * quorum_options_.hint_replay;
  });
  for (auto& [id, write] : hint_writes_) {
    write.awaits_ack =
        now_.monotonic - write.sent_at < quorum_options_.hint_replay;
  }
  for (auto& [owner, scan] : hint_scans_) {
    if (AwaitsHintAck(owner) || scan.op != StoreOpId()) continue;
    scan.op = Scan({StoreWork::Kind::kHintScan, owner, 0}, StoreSpace::kHint,
                   std::string(), ready);
    scan.may_miss_hints = false;
  }
}

bool QuorumReplicator::AwaitsHintAck(NodeId owner) const {
  return std::any_of(
      hint_writes_.begin(), hint_writes_.end(), [&](const auto& item) {
        return item.second.awaits_ack && item.second.owner == owner;
      });
}

// Hints after the first page expire only when no new ones are stored. So they
// would pile up for an owner that stays away. Anti-entropy has to update such
// an owner anyway, because its oldest hints expire.
bool QuorumReplicator::AcceptsHints(NodeId owner) const {
  const auto it = hint_scans_.find(owner);
  if (it == hint_scans_.end()) return true;
  const HintScan& scan = it->second;
  return scan.next_page_key.empty() || !scan.silent_since ||
         now_.monotonic - *scan.silent_since < quorum_options_.hint_ttl;
}

void QuorumReplicator::OnHintScan(NodeId owner, const StoreScanDone& done,
                                  Ready& ready) {
  HintScan& scan = hint_scans_.at(owner);
  scan.op = StoreOpId();
  scan.next_page_key.clear();
  scan.needs_first_page = false;
  if (done.items.empty()) {
    if (done.ok && !scan.may_miss_hints) hint_scans_.erase(owner);
    return;
  }
  if (done.more) scan.next_page_key = done.items.back().first + '\0';
  if (!scan.silent_since) scan.silent_since = now_.monotonic;
  // The page may show a new hint whose merge has not been reported yet.
  const bool storing =
      std::any_of(pending_store_work_.begin(), pending_store_work_.end(),
                  [&](const auto& item) {
                    return item.second.kind == StoreWork::Kind::kHint &&
                           item.second.peer == owner;
                  });
  if (storing || !scan.unchanged_since) scan.unchanged_since = now_.monotonic;
  // Unacknowledged hints may still wait in a queue of the owner. Sending the
  // page again would make that queue grow for ever, so send a single hint.
  const bool probes = absl::c_any_of(hint_writes_, [&](const auto& item) {
    return item.second.owner == owner;
  });
  for (const Item& item : done.items) {
    if (DropHintIfExpired(owner, item, *scan.unchanged_since, ready)) continue;
    if (probes && AwaitsHintAck(owner)) continue;
    const std::uint64_t id = ++next_id_;
    hint_writes_[id] = {owner, item, now_.monotonic};
    Send(owner, WriteRequest{id, item.first, item.second}, {}, ready);
  }
}

// The owner has stored the value, so the hint is no longer needed. Overdue
// hints that were sent before it are lost, and are sent again as a whole page.
void QuorumReplicator::OnHintAcknowledged(std::uint64_t id, Ready& ready) {
  WR_MARK(kQuorumHintDelivered);
  const HintWrite write = std::move(hint_writes_.extract(id).mapped());
  HintScan& scan = hint_scans_[write.owner];
  scan.silent_since.reset();
  RemoveHint(write.owner, write.item, ready);
  const auto lost = std::erase_if(hint_writes_, [&](const auto& item) {
    return item.first < id && item.second.owner == write.owner &&
           !item.second.awaits_ack;
  });
  scan.needs_first_page |= lost > 0;
}

// Reads the next page as soon as all hints of this page are gone.
void QuorumReplicator::OnHintRemoved(NodeId owner, StoreOpId removal,
                                     Ready& ready) {
  const auto it = hint_scans_.find(owner);
  if (it == hint_scans_.end()) return;
  HintScan& scan = it->second;
  if (removal != scan.last_removal) return;
  if (scan.next_page_key.empty() && !scan.needs_first_page) return;
  if (AwaitsHintAck(owner) || scan.op != StoreOpId()) return;
  scan.op =
      Scan({StoreWork::Kind::kHintScan, owner, 0}, StoreSpace::kHint,
           scan.needs_first_page ? std::string() : scan.next_page_key, ready);
  scan.may_miss_hints = true;
}

// Drops a hint that is too old; then anti-entropy has to update the owner. If
// this node sees the hint for the first time since it booted, the age counts
// from `since`, on its own clock.
bool QuorumReplicator::DropHintIfExpired(NodeId owner, const Item& item,
                                         Nanos since, Ready& ready) {
  // Restart the age if a later write has replaced the hint by a newer version.
  HintAge& age = hint_ages_[{owner, item.first}];
  if (age.version != item.second.version) age = {item.second.version, since};
  if (now_.monotonic - age.since < quorum_options_.hint_ttl) return false;
  WR_MARK(kQuorumHintExpired);
  RemoveHint(owner, item, ready);
  return true;
}

void QuorumReplicator::RemoveHint(NodeId owner, const Item& item,
                                  Ready& ready) {
  hint_ages_.erase({owner, item.first});
  Merge& removal = ready.merges.emplace_back();
  removal.op = StoreOpId(++next_store_op_);
  removal.space = StoreSpace::kHint;
  removal.owner = owner;
  removal.key = item.first;
  removal.value = item.second;
  removal.remove = true;
  pending_store_work_[removal.op] = {StoreWork::Kind::kHintRemoval, owner, 0};
  hint_scans_[owner].last_removal = removal.op;
}

// ---- Rebuilding -------------------------------------------------------------

bool QuorumReplicator::HasCopiedEnough() const {
  const std::size_t missing =
      options_.members.size() - 1 - rebuild_->finished_peers.size();
  if (rebuild_->needs_all_peers) return missing == 0;
  // If a write is on `copies` owners, this node may be one of them. So the
  // rebuild may skip `copies` - 2 other nodes and still finds the write.
  const auto may_skip = [](std::size_t nodes, std::size_t copies) {
    return nodes == 0 || nodes + 2 <= copies;
  };
  // A write can have fewer than W copies: the client asked for fewer, or W was
  // lower then. Reads must find it if it has N - R + 1 copies. Do not wait for
  // nodes that rebuild too, because they would also wait for this one.
  const auto blank =
      std::size_t(absl::c_count_if(options_.members, [&](NodeId node) {
        return rebuild_->rebuilding_peers.contains(node) &&
               !rebuild_->finished_peers.contains(node);
      }));
  return may_skip(missing, quorum_options_.w) &&
         may_skip(missing - blank, quorum_options_.n - quorum_options_.r + 1);
}

// True if the second reading is due: no node counts a lost copy any more.
bool QuorumReplicator::MayStartSecondPass() const {
  if (!rebuild_->second_pass_at) return false;
  const std::size_t silent =
      options_.members.size() - 1 - rebuild_->informed_peers.size();
  return silent == 0 || (silent + 2 <= quorum_options_.w &&
                         now_.monotonic >= *rebuild_->second_pass_at);
}

void QuorumReplicator::AskForRebuild(Ready& ready) {
  if (MayStartSecondPass()) {
    rebuild_->second_pass_at.reset();
    if (rebuild_->all_data_copied) rebuild_->needs_all_peers = false;
    rebuild_->StartNextRound();
  }
  for (NodeId node : options_.members) {
    if (node == options_.self || rebuild_->finished_peers.contains(node))
      continue;
    Send(node,
         RebuildRequest{rebuild_->attempt_id(),
                        rebuild_->next_key_by_peer[node]},
         {}, ready);
  }
  ArmTimer(kRebuild, quorum_options_.request_timeout, ready);
  MaybeFinishRebuild(ready);
}

void QuorumReplicator::OnRebuildRequest(NodeId from,
                                        const RebuildRequest& request,
                                        Ready& ready) {
  if (request.start_key.empty()) InvalidateAcksFrom(from);  // the first page
  if (rebuilding()) rebuild_->rebuilding_peers.insert(from);
  if (lacks_data() && !has_old_copy()) return;
  // The other node repeats its request after each timeout. If a scan takes
  // longer than that, further scans would only delay the response more and
  // more.
  if (!rebuild_scan_peers_.insert(from).second) return;
  Scan({StoreWork::Kind::kRebuildScan, from, request.rebuild_id},
       StoreSpace::kData, request.start_key, ready);
}

void QuorumReplicator::OnRebuildReply(NodeId from, RebuildReply reply,
                                      Ready& ready) {
  if (!rebuilding() || reply.rebuild_id != rebuild_->attempt_id()) return;
  if (rebuild_->finished_peers.contains(from)) return;
  rebuild_->informed_peers.insert(from);
  rebuild_->needs_all_peers |= reply.from_old_copy;
  std::string& next = rebuild_->next_key_by_peer[from];
  for (Item& item : reply.items) {
    if (item.first < next) return;  // a reply to an earlier request
  }
  if (!reply.items.empty()) next = reply.items.back().first + '\0';
  for (Item& item : reply.items) {
    AdvanceClockTo(item.second.version);
    if (!ring_.Owns(options_.self, item.first)) continue;
    ++rebuild_->pending_merges;
    MergeItem({StoreWork::Kind::kRebuildItem, from, 0}, std::move(item.first),
              std::move(item.second), ready);
  }
  if (reply.more && !reply.items.empty()) {
    Send(from, RebuildRequest{rebuild_->attempt_id(), next}, {}, ready);
  } else {
    rebuild_->finished_peers.insert(from);
  }
  MaybeFinishRebuild(ready);
}

void QuorumReplicator::MaybeFinishRebuild(Ready& ready) {
  if (!rebuilding() || rebuild_->pending_merges > 0) return;
  if (rebuild_->must_repeat) {
    // An item could not be stored, so start again. The timer sends the
    // requests.
    rebuild_->must_repeat = false;
    rebuild_->StartNextRound();
    return;
  }
  const bool hasty =
      WR_PLANTED(kQuorumRebuildsFromOne) && !rebuild_->finished_peers.empty();
  if (hasty) rebuild_->second_pass_at.reset();
  if (!hasty && !HasCopiedEnough()) return;
  rebuild_->all_data_copied = true;
  if (rebuild_->second_pass_at || WR_PLANTED(kQuorumRebuildNeverEnds)) return;
  WR_MARK(kQuorumRebuilt);
  rebuild_.reset();
  status_.lost_data = false;
  ExtendBound(ready);  // also stores in the meta cell that the rebuild is over
}

}  // namespace wringer::replication::quorum
