// Relaying: the primary sends entries to one backup, which forwards them to the
// next one, as GFS does with file data (Ghemawat, Gobioff, Leung: The Google
// File System, section 3.2). So the primary's network port carries each entry
// once, for any number of backups.
//
// Chain replication sends entries the same way, but differs otherwise (see
// chain.cc). With ship = "relay", each backup acknowledges directly to the
// primary. So the primary knows which backup is late, and the acknowledgement
// need not travel back along the chain. Failover and reads work as they do
// without relaying (ShipTopology::kStar).
//
// If a backup stops, the backups after it in the chain get nothing. After some
// heartbeats without a response the primary asks each of these backups
// directly, and sends it the entries that it lacks.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/majority.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

bool PrimaryBackup::InChain(NodeId node, const Progress& progress) const {
  return Contains(view_.in_sync, node) && !progress.probing &&
         !progress.snapshotting && !progress.fetching &&
         progress.match >= log_.base().index;
}

NodeId PrimaryBackup::ChainHead() const {
  if (model_options_.ship == ShipTopology::kStar) return kNoNode;
  for (const auto& [node, progress] : progress_) {
    if (InChain(node, progress)) return node;
  }
  return kNoNode;
}

bool PrimaryBackup::GetsEntriesFromChain(NodeId to,
                                         const Progress& progress) const {
  const NodeId head = ChainHead();
  return head != kNoNode && head != to && InChain(to, progress) &&
         progress.next >= progress_.at(head).next;
}

void PrimaryBackup::SendDownChain(NodeId head, LogIndex before, LogIndex upto,
                                  Ready& ready) {
  WR_CHECK(leads());
  WR_CHECK(before < upto);
  Relay relay;
  relay.origin = options_.self;
  for (auto& [node, progress] : progress_) {
    const bool joins = node != head && InChain(node, progress) &&
                       progress.next > before && progress.next <= upto;
    if (!joins) continue;
    progress.RecordSent(upto);
    relay.next_hops.push_back(node);
  }
  if (relay.next_hops.empty() && !chained()) {
    SendEntries(head, before, upto, ready);
    return;
  }
  WR_MARK(kPrimaryBackupChain);
  Promise promise = MetaPromise();
  if (chained()) {
    promise.log = {log_.TermAt(upto), upto};
    // If `required_holders` is set, the last backup of the chain commits the
    // entries. Otherwise only the primary commits. Set it only if:
    //  - the entries pass through all in-sync backups;
    //  - the last entry is of this epoch, because entries of earlier epochs are
    //    committed only together with an entry of this epoch;
    //  - no replica is joining, because the last backup would not know that
    //    the new replica must hold the entries too.
    const auto in_sync = std::size_t(
        std::count_if(progress_.begin(), progress_.end(),
                      [this](const auto& one) { return InSync(one.first); }));
    const bool all = relay.next_hops.size() + 1 == in_sync;
    const bool grows = join_pending_ || !proposed_in_sync_.empty();
    if (all && promise.log.term == epoch() && !grows) {
      relay.required_holders = in_sync;
      chain_max_index_ = upto;
    }
  }
  const Append first{
      {log_.TermAt(before), before}, safe_index_, read_round_, {}};
  EncodeAppend(epoch(), first, log_, upto, &relay.encoded_append);
  Send(head, {epoch(), std::move(relay)}, promise, ready);
}

void PrimaryBackup::OnRelay(Term epoch, const Relay& relay, Ready& ready) {
  Message message;
  if (!Decode(relay.encoded_append, &message).ok()) return;
  if (!std::holds_alternative<Append>(message.body)) return;
  if (chained()) {
    current_relay_ = &relay;
    OnMessage(relay.origin, message, ready);
    current_relay_ = nullptr;
    return;
  }
  // Backups of a newer epoch would refuse entries of this one.
  if (epoch >= this->epoch() && !relay.next_hops.empty()) {
    Relay next{relay.origin,
               {relay.next_hops.begin() + 1, relay.next_hops.end()},
               relay.encoded_append};
    Send(relay.next_hops.front(), {epoch, std::move(next)}, {}, ready);
  }
  OnMessage(relay.origin, message, ready);
}

}  // namespace wringer::replication::primary_backup
