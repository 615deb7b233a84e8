// Anti-entropy: two owners compare the leaves of their Merkle trees and
// exchange the items of the leaves that differ (Dynamo, section 4.7). An item
// is a key with its value; a leaf is a hash of a subset of the items. The
// initiator sends its leaves. The peer builds its own tree, answers with the
// differing leaves and sends its items in them. Then the initiator sends its
// items. Both merge what they receive.
//
// Flow control: after kWindowBytes, a node sends one item as a WriteRequest and
// waits for the WriteAck. The receiver merges items in order, so the WriteAck
// also confirms all earlier items. Without this wait, a large difference would
// overflow the queue of the connection in every exchange. If the WriteAck is
// lost, the exchange times out, and a later one sends the items.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/dotted.h"
#include "engine/replication/quorum/quorum_replicator.h"

namespace wringer::replication::quorum {

namespace {
constexpr std::size_t kMaxExchanges = 16;
constexpr std::size_t kWindowBytes = 1 << 20;

// Each item counts kPerItem extra bytes, which limits the number of items in a
// window.
std::size_t BytesOf(const Item& item) {
  constexpr std::size_t kPerItem = 256;
  return kPerItem + item.first.size() + item.second.value.size() +
         item.second.dots.size();
}
}  // namespace

// On a slow disk a scan may take longer than the interval between two
// exchanges. If exchanges timed out that soon, or started faster than they end,
// none would finish and the replicas would stay different. So the timeout grows
// with the measured scan time, and only one exchange started by this node scans
// at a time.
void QuorumReplicator::DropStaleExchanges() {
  const Nanos limit =
      std::max(quorum_options_.anti_entropy * 4, last_scan_duration_ * 8);
  std::erase_if(exchanges_, [&](const AntiEntropyExchange& exchange) {
    const Nanos age = now_.monotonic - exchange.active_at;
    if (age <= limit) return false;
    if (!exchange.tree_complete)
      last_scan_duration_ = std::max(last_scan_duration_, age);
    return true;
  });
}

void QuorumReplicator::StartExchange(Ready& ready) {
  DropStaleExchanges();
  const std::size_t others = options_.members.size() - 1;
  if (others == 0 || exchanges_.size() >= kMaxExchanges) return;
  const bool scans = std::any_of(exchanges_.begin(), exchanges_.end(),
                                 [](const AntiEntropyExchange& e) {
                                   return e.initiator && !e.tree_complete;
                                 });
  if (scans) return;
  const NodeId peer = NextPeer();
  if (IsTransferringTo(peer)) return;
  AntiEntropyExchange& exchange = exchanges_.emplace_back();
  exchange.peer = peer;
  exchange.id = ++next_id_;
  exchange.initiator = true;
  exchange.started_at = exchange.active_at = now_.monotonic;
  Scan({StoreWork::Kind::kTreeScan, peer, exchange.id}, StoreSpace::kData,
       std::string(), ready);
}

// Cycles through all other members, in a new random order for each cycle. If
// there are fewer owners than nodes, only one peer may hold the items that this
// node lacks, and fully random choices could miss that peer for a long time.
NodeId QuorumReplicator::NextPeer() {
  if (remaining_peers_.empty()) {
    for (const NodeId node : options_.members) {
      if (node != options_.self) remaining_peers_.push_back(node);
    }
    for (std::size_t i = remaining_peers_.size(); i > 1; --i) {
      std::swap(remaining_peers_[i - 1], remaining_peers_[stream_.Below(i)]);
    }
  }
  const NodeId peer = remaining_peers_.back();
  remaining_peers_.pop_back();
  return peer;
}

void QuorumReplicator::OnTreeOffer(NodeId from, TreeOffer offer, Ready& ready) {
  if (rebuilding() || offer.leaves.size() != kMerkleLeaves) return;
  if (exchanges_.size() >= kMaxExchanges || IsTransferringTo(from)) return;
  if (FindExchange(from, offer.id) != nullptr) return;  // a repeated message
  AntiEntropyExchange& exchange = exchanges_.emplace_back();
  exchange.peer = from;
  exchange.id = offer.id;
  exchange.peer_leaves = std::move(offer.leaves);
  exchange.started_at = exchange.active_at = now_.monotonic;
  Scan({StoreWork::Kind::kTreeScan, from, offer.id}, StoreSpace::kData,
       std::string(), ready);
}

QuorumReplicator::AntiEntropyExchange* QuorumReplicator::FindExchange(
    NodeId peer, std::uint64_t id) {
  const auto it =
      std::find_if(exchanges_.begin(), exchanges_.end(),
                   [&](const AntiEntropyExchange& exchange) {
                     return exchange.peer == peer && exchange.id == id;
                   });
  return it == exchanges_.end() ? nullptr : &*it;
}

void QuorumReplicator::EndExchange(NodeId peer, std::uint64_t id) {
  std::erase_if(exchanges_, [&](const AntiEntropyExchange& e) {
    return e.peer == peer && e.id == id;
  });
}

void QuorumReplicator::NextPage(const StoreWork& work,
                                const StoreScanDone& done, Ready& ready) {
  WR_CHECK(!done.items.empty());
  Scan(work, StoreSpace::kData, done.items.back().first + '\0', ready);
}

void QuorumReplicator::OnTreeScanPage(const StoreWork& work,
                                      const StoreScanDone& done, Ready& ready) {
  AntiEntropyExchange* exchange = FindExchange(work.peer, work.id);
  if (exchange == nullptr) return;
  for (const Item& item : done.items) {
    if (CollectTombstone(item, ready) || TombstoneIfExpired(item, ready))
      continue;
    const bool shared = ring_.Owns(options_.self, item.first) &&
                        ring_.Owns(exchange->peer, item.first);
    if (shared && WR_PLANTED(kQuorumTreeHashesKeys)) {
      exchange->tree.Add(item.first, VersionedValue());
      continue;
    }
    if (shared) exchange->tree.Add(item.first, item.second);
  }
  if (done.more && !done.items.empty()) {
    NextPage(work, done, ready);
  } else {
    OnTreeBuilt(*exchange, ready);
  }
}

void QuorumReplicator::OnTreeBuilt(AntiEntropyExchange& exchange,
                                   Ready& ready) {
  exchange.tree_complete = true;
  last_scan_duration_ = now_.monotonic - exchange.started_at;
  if (exchange.initiator) {
    Send(exchange.peer, TreeOffer{exchange.id, exchange.tree.leaves()}, {},
         ready);
    return;
  }
  TreeDiff diff{exchange.id, {}};
  for (std::uint32_t leaf = 0; leaf < kMerkleLeaves; ++leaf) {
    if (exchange.tree.leaves()[leaf] != exchange.peer_leaves[leaf]) {
      diff.leaves.push_back(leaf);
      exchange.differing_leaves.insert(leaf);
    }
  }
  Send(exchange.peer, diff, {}, ready);
  if (diff.leaves.empty()) return EndExchange(exchange.peer, exchange.id);
  WR_MARK(kQuorumAntiEntropyRepairs);
  Scan({StoreWork::Kind::kDiffScan, exchange.peer, exchange.id},
       StoreSpace::kData, std::string(), ready);
}

void QuorumReplicator::OnTreeDiff(NodeId from, const TreeDiff& diff,
                                  Ready& ready) {
  AntiEntropyExchange* exchange = FindExchange(from, diff.id);
  if (exchange == nullptr || !exchange->initiator) return;
  exchange->differing_leaves.insert(diff.leaves.begin(), diff.leaves.end());
  if (exchange->differing_leaves.empty()) return EndExchange(from, diff.id);
  Scan({StoreWork::Kind::kDiffScan, from, diff.id}, StoreSpace::kData,
       std::string(), ready);
}

void QuorumReplicator::OnDiffScanPage(const StoreWork& work,
                                      const StoreScanDone& done, Ready& ready) {
  AntiEntropyExchange* exchange = FindExchange(work.peer, work.id);
  if (exchange == nullptr) return;
  Items items;
  for (const Item& item : done.items) {
    // Skip a tombstone that OnTreeScanPage() is removing. Otherwise this node
    // could send its tombstone, remove it, and get the peer's older value. Then
    // the peer has the tombstone and this node has the value. They would swap
    // these again in each exchange, and never agree.
    if (IsCollectableTombstone(item)) continue;
    const bool wanted =
        exchange->differing_leaves.contains(MerkleLeaf(item.first)) &&
        ring_.Owns(options_.self, item.first) &&
        ring_.Owns(exchange->peer, item.first);
    if (!wanted) continue;
    items.items.push_back(item);
    exchange->unconfirmed_bytes += BytesOf(item);
  }
  exchange->active_at = now_.monotonic;
  const bool more = done.more && !done.items.empty();
  if (more && exchange->unconfirmed_bytes >= kWindowBytes) {
    exchange->resume_key = done.items.back().first + '\0';
    return SendItemsAndRequestAck(*exchange, std::move(items), ready);
  }
  if (!items.items.empty()) Send(work.peer, items, {}, ready);
  if (more) {
    NextPage(work, done, ready);
    return;
  }
  EndExchange(work.peer, work.id);
}

void QuorumReplicator::SendItemsAndRequestAck(AntiEntropyExchange& exchange,
                                              Items items, Ready& ready) {
  WR_CHECK(!items.items.empty());
  Item last = std::move(items.items.back());
  items.items.pop_back();
  if (!items.items.empty()) Send(exchange.peer, std::move(items), {}, ready);
  exchange.unconfirmed_bytes = 0;
  exchange.awaited_ack_id = ++next_id_;
  Send(exchange.peer,
       WriteRequest{*exchange.awaited_ack_id, std::move(last.first),
                    std::move(last.second)},
       {}, ready);
}

bool QuorumReplicator::OnItemsStored(NodeId from, std::uint64_t id,
                                     Ready& ready) {
  for (AntiEntropyExchange& exchange : exchanges_) {
    if (exchange.peer != from || exchange.awaited_ack_id != id) continue;
    exchange.awaited_ack_id.reset();
    exchange.any_data_confirmed = true;
    Scan({StoreWork::Kind::kDiffScan, from, exchange.id}, StoreSpace::kData,
         std::move(exchange.resume_key), ready);
    return true;
  }
  return false;
}

// A large transfer may take longer than the time between two exchanges. More
// exchanges with that peer would send the same items again and slow it down.
bool QuorumReplicator::IsTransferringTo(NodeId peer) const {
  return std::any_of(
      exchanges_.begin(), exchanges_.end(), [&](const AntiEntropyExchange& e) {
        return e.peer == peer && e.any_data_confirmed &&
               now_.monotonic - e.active_at < quorum_options_.anti_entropy;
      });
}

void QuorumReplicator::OnItems(Items items, Ready& ready) {
  for (Item& item : items.items) {
    AdvanceClockTo(item.second.version);
    if (!ring_.Owns(options_.self, item.first)) continue;
    MergeItem({}, std::move(item.first), std::move(item.second), ready);
  }
}

bool QuorumReplicator::IsCollectableTombstone(const Item& item) const {
  // As in Cassandra, a tombstone is dropped once it is older than gc_grace by
  // the node's clock. An owner that was down for longer has missed the
  // deletion, and may bring the deleted value back. With gc_grace = 0 or
  // versions = abd, tombstones are kept forever.
  if (!item.second.tombstone || quorum_options_.gc_grace == 0 || abd())
    return false;
  if (!SiblingValues(item.second).empty()) return false;
  const auto written = static_cast<Nanos>(item.second.version.time);
  return now_.wall - written >= quorum_options_.gc_grace ||
         WR_PLANTED(kQuorumCollectsEarly);
}

// Replaces an expired value by a tombstone. Every owner creates the same
// tombstone, but judges expiry by its own clock. The tombstone's version is
// greater than the value's, and less than that of every later write.
bool QuorumReplicator::TombstoneIfExpired(const Item& item, Ready& ready) {
  if (!HasExpired(item.second)) return false;
  VersionedValue deletion{
      .version = item.second.version, .tombstone = true, .value = {}};
  deletion.version.op = wire::ExpiredTag(deletion.version.op);
  MergeItem({}, item.first, std::move(deletion), ready);
  return true;
}

bool QuorumReplicator::CollectTombstone(const Item& item, Ready& ready) {
  if (!IsCollectableTombstone(item)) return false;
  WR_MARK(kQuorumTombstoneCollected);
  Merge& removal = ready.merges.emplace_back();
  removal.op = StoreOpId(++next_store_op_);
  removal.key = item.first;
  removal.value = item.second;
  removal.remove = true;
  pending_store_work_[removal.op] = {};
  return true;
}

}  // namespace wringer::replication::quorum
