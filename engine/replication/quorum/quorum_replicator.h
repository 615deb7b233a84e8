// Leaderless replication: any node coordinates operations, N nodes own a key,
// a write waits for W of them and a read for R (Dynamo, section 4; ABD:
// Attiya, Bar-Noy, Dolev 1995).
//
// Its rules:
//  1. A replica acknowledges a version when it, or a greater one, is durable.
//  2. Versions are totally ordered by (time, node, op). Merging keeps the
//     greater one, so merges may come in any order and may be repeated.
//  3. Last-writer-wins versions come from a hybrid logical clock (Kulkarni et
//     al. 2014). An upper bound of the clock is durable before a version below
//     it is issued, so the clock does not go back after a restart.
//  4. With versions = abd, a write first reads the greatest time from R owners;
//     a read at level `strong` first writes the value that it will return to W
//     owners. With R + W > N each key is linearizable, even with wrong clocks.
//     Compare-and-set is not possible, because it needs consensus per key.
//  5. With repair = blocking a read answers only after its value is on W
//     owners, so later quorum reads never return an older value.
//  6. A hint keeps a version for an owner that did not respond. It counts
//     toward W only with the option `sloppy`, or if the write level is `any`.
//     An owner that has many hints and has taken none for `hint_ttl` gets only
//     the hints that a write needs to reach W. Hints are stored at the write's
//     deadline, or at once if it cannot reach W without owners that have been
//     silent since an earlier deadline (Dynamo, section 4.8.3).
//  7. A node that has lost its disk, or runs on an old copy of its disk (such
//     as a backup), answers no reads as an owner until it has read everything
//     back from enough other nodes (a rebuild). If one of those nodes also has
//     an old copy, the data of all other nodes is needed. A running write may
//     still count a copy that was on the lost disk, and get its other copies
//     only after the rebuild has read these nodes (Michael et al., Recovering
//     Shared Objects Without Stable Storage, DISC 2017). So a node that gets a
//     request of the rebuild stops counting that copy, and the rebuild reads
//     everything again after all nodes have answered. The first pass is not
//     delayed, because another disk may be lost soon. With W > 2, a rebuild may
//     skip nodes that do not respond. Then it waits for the limited time in
//     which their operations count copies. Only this case needs clocks: their
//     rates may differ by at most a quarter. Data that a node had rejected and
//     could read again later counts as an old copy.
//  8. With scope = region, W and R count only owners in the coordinator's
//     region (except at write level `all`), and the other regions get a write
//     afterwards. Regions may write a key at the same time. With versions =
//     keep or merge, a write replaces only the values that its region had seen
//     (dotted.h). So a coordinator that owns the key reads its own store before
//     it writes, and acknowledges only after its own store has the write.
//  9. A write without enough responses may still take effect later, so the
//     coordinator reports kUnknown, never a failure.
#ifndef WR_ENGINE_REPLICATION_QUORUM_QUORUM_REPLICATOR_H_
#define WR_ENGINE_REPLICATION_QUORUM_QUORUM_REPLICATOR_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/replication/options.h"
#include "engine/replication/quorum/merkle.h"
#include "engine/replication/quorum/messages.h"
#include "engine/replication/quorum/ring.h"
#include "engine/replication/replicator.h"
#include "engine/txn/batch.h"

namespace wringer::replication::quorum {

Capabilities QuorumCapabilities(const ReplicationOptions& options);

// State of a node that reads all its data back after its disk was lost.
struct Rebuild {
  // An even number if this disk is an old copy, otherwise an odd one.
  std::uint64_t rebuild_id = 0;
  bool needs_all_peers = false;  // a peer with an old copy answered
  // Next key to ask for, by member.
  std::map<NodeId, std::string> next_key_by_peer;
  std::set<NodeId> finished_peers;
  // Members that have asked this node for data.
  std::set<NodeId> rebuilding_peers;
  std::uint64_t pending_merges = 0;
  // True if an item could not be stored because the disk was full. The rebuild
  // must then be repeated.
  bool must_repeat = false;
  // Members that have answered, and so no longer count this node's lost copies.
  std::set<NodeId> informed_peers;
  // When the other members no longer count them either (rule 7). Empty once the
  // second pass has begun.
  std::optional<Nanos> second_pass_at;
  // True once all data was read. From then on, other nodes may rebuild from
  // this one. Otherwise two nodes could wait for each other forever.
  bool all_data_copied = false;
  std::uint64_t rounds = 0;
  // Identifies the current attempt in requests and answers.
  std::uint64_t attempt_id() const { return rebuild_id + rounds; }
  void StartNextRound() {
    ++rounds;
    next_key_by_peer.clear();
    finished_peers.clear();
  }
};

class QuorumReplicator : public Replicator {
 public:
  explicit QuorumReplicator(const ReplicationOptions& options);

  void Step(const Input& input, Ready& ready) override;
  const Status& status() const override { return status_; }
  const Capabilities& capabilities() const override { return capabilities_; }
  bool RecordsLostStore(Slice meta) const override;

 private:
  // An operation of a client that this node coordinates.
  struct Operation {
    enum class Phase : std::uint8_t {
      kAwaitClockBound,  // waits for the clock's bound to be durable
      kReadPhase,        // reads from owners
      kWritePhase,       // writes to owners
      kDone,             // answered; late responses are only used for repair
    };
    Ticket ticket;
    Phase phase = Phase::kReadPhase;
    bool is_read = false;
    wire::ReadLevel read_level;
    wire::WriteLevel write_level;
    wire::Command command;
    std::vector<NodeId> owners;
    // The responses in phase kReadPhase.
    std::map<NodeId, std::optional<VersionedValue>> replies;
    // dotted.h: the value before a write.
    std::optional<VersionedValue> previous_value;
    bool reads_local_store = false;  // this node reads its own store too
    std::optional<txn::Op> change;   // change to a counter or a set
    txn::OpResult result;            // result of `change`
    VersionedValue value;            // the value to store, or to return
    bool found = false;
    std::set<NodeId> acked_owners;   // owners that hold `value` durably
    std::set<NodeId> hinted_owners;  // owners for whom a durable hint is kept
    std::set<NodeId> hint_pending;   // owners whose hint is being written
    bool deadline_extended = false;  // to wait for hints
    std::set<NodeId> wiped_owners;   // owners whose copy may be lost (rule 7)
    // Number of responses that this phase waits for.
    std::size_t required_responses = 0;
    Nanos deadline = 0;          // on the node's monotonic clock
    Nanos phase_began_at = 0;    // when the current phase began
    Nanos acks_valid_until = 0;  // no copies count after this time (rule 7)
  };
  // A key with writes in progress at this node. The local store may not have
  // the newest value yet. Only used if keeps_dots(): see rule 8.
  struct KeyInFlight {
    std::optional<VersionedValue> newest;
    std::size_t operations = 0;
  };
  // The purpose of a storage operation that the driver carries out.
  struct StoreWork {
    enum class Kind : std::uint8_t {
      kPeerWrite,  // acknowledge to `peer` under `id`
      kOwnWrite,   // this node is an owner of operation `id`
      kOwnRead,
      kPeerRead,
      kHint,         // a hint of operation `id` for `peer`
      kBackground,   // repair or removal; no operation waits for it
      kHintScan,     // hints for `peer`
      kHintRemoval,  // of a hint for `peer`
      kTreeScan,     // building a tree for exchange `id` with `peer`
      kDiffScan,     // sending differing leaves of exchange `id` to `peer`
      kRebuildScan,  // a page for `peer`, which runs rebuild `id`
      kRebuildItem,  // an item of this node's own rebuild
    };
    Kind kind = Kind::kBackground;
    NodeId peer;
    std::uint64_t id = 0;
  };
  // One anti-entropy exchange, as initiator or as responder. Both nodes compute
  // a checksum ("leaf") for each set of keys, and compare them (merkle.h).
  struct AntiEntropyExchange {
    NodeId peer;
    std::uint64_t id = 0;  // number given by the initiator
    bool initiator = false;
    bool tree_complete = false;  // this node's tree is complete
    // Responder: the leaves offered by the initiator.
    std::vector<std::uint64_t> peer_leaves;
    MerkleTree tree;
    std::set<std::uint32_t> differing_leaves;  // the leaves that differ
    Nanos started_at = 0;
    Nanos active_at = 0;  // when it started, or last read a page to send
    // Flow control: see anti_entropy.cc.
    std::size_t unconfirmed_bytes =
        0;  // bytes sent since the last confirmation
    std::optional<std::uint64_t> awaited_ack_id;  // id of the awaited WriteAck
    std::string resume_key;           // key to continue at after the ack
    bool any_data_confirmed = false;  // the peer has confirmed some data
  };
  // The scan of the hints for one owner. It reads one page at a time.
  struct HintScan {
    StoreOpId op;  // 0: none is running
    // There may be hints that the scan does not show.
    bool may_miss_hints = false;
    // Where the next page begins; empty: there is none.
    std::string next_page_key;
    // The first page is due again, before `next`.
    bool needs_first_page = false;
    StoreOpId last_removal;
    // When the first page was read after the newest hint was stored. All hints
    // are at least that old, also those of later pages.
    std::optional<Nanos> unchanged_since;
    // When the first hint was sent after the owner last acknowledged one.
    std::optional<Nanos> silent_since;
  };
  enum TimerId : std::uint8_t {
    kDeadline = 0,
    kHints = 1,
    kAntiEntropy = 2,
    kRebuild = 3
  };

  // quorum_replicator.cc
  void OnStart(const Start& start, Ready& ready);
  void OnReceive(const Receive& receive, Ready& ready);
  void OnTimer(const Timer& timer, Ready& ready);
  void OnMerged(const MergeDone& merged, Ready& ready);
  void ReadStore(const StoreWork& work, const std::string& key, Ready& ready);
  void OnStoreRead(const StoreReadDone& done, Ready& ready);
  void OnStoreScan(const StoreScanDone& done, Ready& ready);

  // coordinator.cc
  void OnSubmit(const Submit& submit, Ready& ready);
  bool Supported(const Submit& submit) const;
  std::size_t RequiredAcks(const wire::WriteLevel& level) const;
  std::size_t ReadQuorumForWrite(const Operation& op) const;
  void StartReadPhase(std::uint64_t id, std::size_t required, Ready& ready);
  void StartWritePhase(std::uint64_t id, std::size_t required, Ready& ready);
  void OnReadReply(NodeId from, const ReadReply& reply, Ready& ready);
  bool HasReadQuorum(const Operation& op) const;
  void OnReadQuorum(std::uint64_t id, Ready& ready);
  // Builds the value to store if keeps_dots(). Returns false if `op.change`
  // cannot be applied to the current value.
  bool BuildDottedValue(Operation& op);
  // True if `held`, an owner's copy, is missing or lacks an update of `value`.
  bool IsStale(const std::optional<VersionedValue>& held,
               const VersionedValue& value) const;
  void RepairStale(const Operation& op, Ready& ready);
  void OnOwnerStored(std::uint64_t id, NodeId owner, Ready& ready);
  void OnHintStored(std::uint64_t id, NodeId owner, Ready& ready);
  // Running operations no longer count copies on `owner`, which lost its disk.
  void InvalidateAcksFrom(NodeId owner);
  bool CountsHints(const Operation& op) const;
  bool HasWriteQuorum(const Operation& op) const;
  void Respond(std::uint64_t id, Ready& ready);
  void SetDeadline(std::uint64_t id, Operation* op);
  void ExpireOperations(Ready& ready);
  void StoreHints(std::uint64_t id, Operation& op,
                  const std::vector<NodeId>& owners, Ready& ready);
  void StoreHintsForSilentOwners(std::uint64_t id, Operation& op, Ready& ready);

  // clock.cc: the hybrid logical clock.
  // The time for the next version, or 0 if the durable bound must be raised
  // first.
  std::uint64_t NextTimestamp(Ready& ready);
  void AdvanceClockTo(const Version& version);
  void ExtendBound(Ready& ready);
  void WakeClockWaiters(Ready& ready);

  // replica.cc: this node as an owner; hints; rebuild after a lost disk.
  void OnWriteRequest(NodeId from, WriteRequest request, Ready& ready);
  void OnReadRequest(NodeId from, const ReadRequest& request, Ready& ready);
  void ReplayHints(Ready& ready);
  void OnHintScan(NodeId owner, const StoreScanDone& done, Ready& ready);
  bool DropHintIfExpired(NodeId owner, const Item& item, Nanos since,
                         Ready& ready);
  void OnHintRemoved(NodeId owner, StoreOpId removal, Ready& ready);
  bool AwaitsHintAck(NodeId owner) const;
  bool AcceptsHints(NodeId owner) const;
  void OnHintAcknowledged(std::uint64_t id, Ready& ready);
  void RemoveHint(NodeId owner, const Item& item, Ready& ready);
  void AskForRebuild(Ready& ready);
  void OnRebuildRequest(NodeId from, const RebuildRequest& request,
                        Ready& ready);
  void OnRebuildReply(NodeId from, RebuildReply reply, Ready& ready);
  void MaybeFinishRebuild(Ready& ready);
  bool HasCopiedEnough() const;
  bool MayStartSecondPass() const;

  // anti_entropy.cc
  void StartExchange(Ready& ready);
  void DropStaleExchanges();
  NodeId NextPeer();
  void OnTreeOffer(NodeId from, TreeOffer offer, Ready& ready);
  void OnTreeDiff(NodeId from, const TreeDiff& diff, Ready& ready);
  void OnItems(Items items, Ready& ready);
  void OnTreeScanPage(const StoreWork& work, const StoreScanDone& done,
                      Ready& ready);
  void OnDiffScanPage(const StoreWork& work, const StoreScanDone& done,
                      Ready& ready);
  // Sends `items`, and asks the peer to confirm them.
  void SendItemsAndRequestAck(AntiEntropyExchange& exchange, Items items,
                              Ready& ready);
  // Continues the exchange that waits for this WriteAck. False if none does.
  bool OnItemsStored(NodeId from, std::uint64_t id, Ready& ready);
  bool IsTransferringTo(NodeId peer) const;
  // Requests the page after `done`.
  void NextPage(const StoreWork& work, const StoreScanDone& done, Ready& ready);
  void OnTreeBuilt(AntiEntropyExchange& exchange, Ready& ready);
  AntiEntropyExchange* FindExchange(NodeId peer, std::uint64_t id);
  void EndExchange(NodeId peer, std::uint64_t id);
  // True for a tombstone that is older than `gc_grace` and has no concurrent
  // values. Always false with ABD, or if `gc_grace` is 0.
  bool IsCollectableTombstone(const Item& item) const;
  // Removes the item if it may be collected; true if it was removed.
  bool CollectTombstone(const Item& item, Ready& ready);
  // Replaces an expired value by a tombstone. False if it has not expired.
  bool TombstoneIfExpired(const Item& item, Ready& ready);
  bool HasExpired(const VersionedValue& value) const {
    return value.expires_at_ms != 0 &&
           value.expires_at_ms <= now_.wall / kMillisecond;
  }

  // Helpers.
  void Send(NodeId to, const Message& message, Promise promise, Ready& ready);
  StoreOpId MergeItem(StoreWork work, std::string key, VersionedValue value,
                      Ready& ready);
  StoreOpId Scan(StoreWork work, StoreSpace space, std::string from,
                 Ready& ready);
  // Call when an owner responds to an operation that no longer exists.
  void OnLateResponse(std::uint64_t id);
  void Refuse(Ticket ticket, wire::Outcome outcome, Ready& ready) const;
  bool abd() const { return options_.quorum.versions == VersionScheme::kAbd; }
  bool keeps_dots() const {
    return quorum_options_.versions == VersionScheme::kKeepSiblings ||
           quorum_options_.versions == VersionScheme::kMergeCrdts;
  }
  // True if a response of this owner counts toward `w` and `r`.
  bool CountsTowardQuorum(NodeId owner) const;
  // How long an operation counts copies. Hints may extend its deadline once.
  Nanos AckValidityPeriod() const {
    return 2 * quorum_options_.request_timeout;
  }
  bool rebuilding() const { return rebuild_.has_value(); }
  bool lacks_data() const { return rebuilding() && !rebuild_->all_data_copied; }
  bool has_old_copy() const {
    return lacks_data() && rebuild_->rebuild_id % 2 == 0;
  }

  const ReplicationOptions options_;
  const QuorumOptions& quorum_options_;
  const Capabilities capabilities_;
  Status status_;
  ClockReadings now_;
  Ring ring_;
  RandomStream stream_;
  bool log_failed_ = false;

  // Clock.
  std::uint64_t last_timestamp_ = 0;
  // Upper bound of the clock. It was written to the meta cell, but may not be
  // durable yet.
  std::uint64_t clock_bound_ = 0;
  std::uint64_t durable_clock_bound_ = 0;  // versions up to here may be issued
  MetaVersion meta_version_;
  // Bounds that are being written.
  std::map<MetaVersion, std::uint64_t> pending_clock_bounds_;
  std::deque<std::uint64_t> clock_waiters_;  // operations in kAwaitClockBound

  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Operation> operations_;
  std::map<std::string, KeyInFlight> keys_in_flight_;
  std::set<std::pair<Nanos, std::uint64_t>> deadlines_;  // of all operations
  // The latest operations that timed out, with the time of their last request.
  std::map<std::uint64_t, Nanos> timed_out_ops_;
  // Owners that missed the deadline of a write and have sent nothing since.
  std::set<NodeId> silent_owners_;
  std::uint64_t next_store_op_ = 0;
  std::map<StoreOpId, StoreWork> pending_store_work_;
  // Hints that were sent to their owner, by the id of the WriteRequest.
  struct HintWrite {
    NodeId owner;
    Item item;
    Nanos sent_at = 0;
    bool awaits_ack = true;  // false: its acknowledgement is overdue
  };
  std::map<std::uint64_t, HintWrite> hint_writes_;
  // When the age of this version of a hint began, by owner and key.
  struct HintAge {
    Version version;
    Nanos since = 0;
  };
  std::map<std::pair<NodeId, std::string>, HintAge> hint_ages_;
  // The owners for whom this node may hold hints.
  std::map<NodeId, HintScan> hint_scans_;
  std::deque<AntiEntropyExchange> exchanges_;
  Nanos last_scan_duration_ = 0;  // duration of the last scan for an exchange
  // Peers left in this anti-entropy cycle, taken from the back.
  std::vector<NodeId> remaining_peers_;
  std::set<NodeId> rebuild_scan_peers_;  // peers whose rebuild scan runs here
  std::optional<Rebuild> rebuild_;
  bool deadline_armed_ = false;
};

}  // namespace wringer::replication::quorum

#endif  // WR_ENGINE_REPLICATION_QUORUM_QUORUM_REPLICATOR_H_
