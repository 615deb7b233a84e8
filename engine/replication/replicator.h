// The contract of every replication model: a pure state machine, one instance
// per replica.
//
// Step() takes one input, changes private state and appends outputs to a
// Ready. The driver (engine/replica/driver.h) carries out the outputs, in the
// order of the fields of Ready, and returns completions as inputs. A model has
// no access to clocks, disks, messages or fibers, and never iterates over
// unordered containers. In a crash the object is destroyed between two steps.
//
// Promises: state that another node or a client may rely on must be durable
// first. Every message and reply that depends on such state names it in its
// `promise`. The driver holds the message back until the log store (or the
// engine, for merges) reports that this state is durable. A model never sends a
// promise in any other way. An entry is first `accepted` (in memory), then
// `submitted` (given to the disk), then `durable`; only durable entries may be
// promised.
//
// Client requests are identified by tickets. Every Submit gets exactly one
// response (a Reply, a ReplyAfterApply or a Read), unless the node dies first.
#ifndef WR_ENGINE_REPLICATION_REPLICATOR_H_
#define WR_ENGINE_REPLICATION_REPLICATOR_H_

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/base/degraded_mode.h"
#include "engine/base/shared_bytes.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/types.h"
#include "engine/wire/messages.h"

namespace wringer::replication {

// Both clocks of the node at the time of an input.
struct ClockReadings {
  Nanos monotonic = 0;
  Nanos wall = 0;
};

// Identifies a client request at this node until it is answered.
using Ticket = StrongInt<struct TicketTag>;
// Identifies a merge, store read or scan until it is answered.
using StoreOpId = StrongInt<struct StoreOpTag>;

// ---- Versioned values (leaderless models) -----------------------------------

// Totally ordered by (time, node, op). The greater version wins.
struct Version {
  std::uint64_t time = 0;  // from a clock or a counter (quorum_replicator.h)
  NodeId node;
  OpId op;
  auto operator<=>(const Version&) const = default;
};

struct VersionedValue {
  Version version;
  bool tombstone = false;
  std::string value;
  // Set if concurrent writes are kept. Says which writes the value replaces
  // (an encoded "dotted version vector", see dotted.h).
  std::string dots{};
  std::int64_t expires_at_ms = 0;  // expiry time, in ms since 1970; 0: never
  bool operator==(const VersionedValue&) const = default;
};

// Where a Merge (see below) stores its value: in the data, or in the hints for
// another owner.
enum class StoreSpace : std::uint8_t { kData = 0, kHint = 1 };

// ---- Inputs -----------------------------------------------------------------

// The first input after each boot.
struct Start {
  RecoveredLog log;
  Meta meta;
  Incarnation incarnation;
  // Random and different at each boot (env::Env::entropy). A node that has lost
  // its disk uses it as the id of that loss.
  std::uint64_t entropy = 0;
  // The engine has executed entries up to here.
  LogPosition applied;
  // Entries up to here are known to be committed; `log` contains the last of
  // them. Only a hint: it may be 0 or old.
  LogIndex committed;
  // Payload of the last kConfig entry up to `applied`; empty if there was none.
  std::string config{};
  // Leaderless models: the time of the newest version in the store.
  std::uint64_t newest_version_time = 0;
  // See ReplicaOptions::known_durable. 0 if `log` itself shows a loss.
  LogIndex known_durable{};
};

// The first number for requests to other nodes after a boot. Numbers must not
// repeat after a restart: a late response to an old request would look like the
// response to a new one. So they start at a random value. The incarnation is
// not unique enough: it starts again at 1 after a lost disk.
inline std::uint64_t FirstRequestId(const Start& start) {
  const bool first =
      start.incarnation == Incarnation{1} && !start.log.promises_unknown;
  return first ? 0 : start.entropy << 32;
}

// True if a leader should abandon the oldest of the requests that wait for
// other replicas. While a replica is down, such requests may never finish, and
// each retry of a client adds one more. They would fill the node's limit of
// open requests, and the node would refuse all other requests.
template <typename Queue>
bool ShouldAbandonOldest(const Queue& waiting, Nanos now) {
  return waiting.size() > 100 && now - waiting.front().since > 3 * kSecond;
}

struct Submit {
  Ticket ticket;
  wire::ClientRequest request;
  // The encoded wire::Command of `request`, used as the payload of a log
  // entry.
  SharedBytes payload;
};

struct Receive {
  NodeId from;
  Slice body;  // a message of the model; invalid ones are ignored
};

struct Timer {
  std::uint8_t id = 0;  // numbered by the model, below kMaxTimers
};
inline constexpr std::size_t kMaxTimers = 16;

// The log store has made log and meta durable up to here.
struct Durable {
  LogPosition log;
  MetaVersion meta;
};
struct LogFailed {};  // the log store failed: nothing more becomes durable

// Entries requested with Ready::fetches. There may be fewer than requested, or
// none if the log no longer has them or cannot read them.
struct EntriesFetched {
  NodeId peer;  // as in the request
  std::vector<LogEntry> entries;
};

// The node has executed entries up to here.
struct Applied {
  LogPosition upto;
};

// The driver has done a Read that has `needs_confirmation` set. The model
// responds with a ReadConfirmation.
struct ReadDone {
  Ticket ticket;
};

struct PeerChanged {  // advice of the failure detector
  NodeId peer;
  bool alive = false;
};

struct ConfigChanged {  // granted by the config service
  ClusterView view;
  // No other primary is appointed before the node's own monotonic clock shows
  // this; 0: no lease.
  Nanos lease_until = 0;
  // An operator makes this replica the primary. The other fields are not set,
  // and the replica chooses an epoch itself.
  bool is_manual_promotion = false;
};

// Responses to store operations of leaderless models.
struct MergeDone {  // durable under the node's sync policy
  StoreOpId op;
  // The version that the replica holds now: the merged one or a greater one.
  Version winner;
  // False if the disk was full and nothing was stored.
  bool ok = true;
};
struct StoreReadDone {
  StoreOpId op;
  std::optional<VersionedValue> stored_value;
  // False if nothing was read: the deadline had passed, or the disk failed.
  bool ok = true;
};
struct StoreScanDone {
  StoreOpId op;
  std::vector<std::pair<std::string, VersionedValue>> items;
  bool more = false;
  bool ok = true;  // false: the disk failed, and there are no items
};

// A part of a replica snapshot. `bytes` is opaque to the model.
struct SnapshotPart {
  NodeId peer;  // the receiver for which it was read
  LogPosition position;
  std::string config;  // the model's membership at `position`
  std::uint64_t offset = 0;
  std::string bytes;
  bool last = false;
  // The replica no longer holds the snapshot that was asked for. Only `peer` is
  // set then.
  bool snapshot_gone = false;
};
// A part of an arriving snapshot, except the last one, was stored. The replica
// now has the first `upto` bytes.
struct SnapshotStored {
  LogPosition position;
  std::uint64_t stored_bytes = 0;
};
// With `ok`, the snapshot was installed and is now the replica's state. Without
// `ok`, the replica refused a part or the whole snapshot, for example because
// its own state is newer.
struct SnapshotInstalled {
  LogPosition position;
  bool ok = false;
};

// The engine has made a checkpoint, so the log may drop entries up to here.
struct Checkpointed {
  LogPosition upto;
  // The model must drop the entries up to here, even those that it would keep
  // for lagging replicas, because they take too much of the disk.
  LogIndex must_drop_upto{};
};

// An operator requests a membership change or a leadership transfer.
struct ChangeMembers {
  Ticket ticket;  // 0: no client waits for a response
  // All nodes that are to vote, including those that must first catch up after
  // they lost their disk.
  std::vector<NodeId> voters;
  // All nodes that are to be learners. Nodes in neither list leave the group.
  std::vector<NodeId> learners;
  // If true, refuse the change if a new voter has not answered the leader yet.
  // Until then it is not known whether its disk is empty.
  bool require_voter_response = false;
};
struct TransferLeadership {
  NodeId to;  // 0: the most up-to-date node
};

using InputBody =
    std::variant<Start, Submit, Receive, Timer, Durable, LogFailed,
                 EntriesFetched, Applied, ReadDone, PeerChanged, ConfigChanged,
                 MergeDone, StoreReadDone, StoreScanDone, SnapshotPart,
                 SnapshotStored, SnapshotInstalled, Checkpointed, ChangeMembers,
                 TransferLeadership>;

struct Input {
  ClockReadings now;
  InputBody body;
};

// ---- Outputs ----------------------------------------------------------------

// What must be durable before an output may be sent. All fields that are set
// must hold.
struct Promise {
  // The log must be durable up to and including this position (0: no
  // condition). If a truncation removes that entry first, a message is dropped,
  // and a client gets kUnknown.
  LogPosition log;
  MetaVersion meta;  // 0: no condition
  StoreOpId merge;   // 0: no condition
  // Like `log`, but only written to the page cache: it survives a crash of the
  // process, but perhaps not a power loss.
  LogPosition written{};
  bool empty() const {
    return log.index.value() == 0 && meta.value() == 0 && merge.value() == 0 &&
           written.index.value() == 0;
  }
};

struct Send {
  NodeId to;
  std::string body;
  Promise promise;
  // Further receivers of the same message, after `to` and in this order.
  absl::InlinedVector<NodeId, 4> extra_receivers{};
  // True if the message is small, shows that this node is alive, and may
  // overtake earlier ones. It then does not wait behind bulk data.
  bool urgent = false;
};

// Completes the request of `ticket` with the given reply.
struct Reply {
  Ticket ticket;
  wire::ClientReply reply;
  Promise promise;
};

// Answers a ticket with the result of executing the entry at `position`. The
// driver compares term and index. If another entry is executed at that index,
// it answers kNotLeader, because the entry can never take effect.
struct ReplyAfterApply {
  Ticket ticket;
  LogPosition position;
  wire::WriteLevel delivered_level;
  Promise promise;
};

// Reads the key of the ticket's request from the engine after entries up to
// `at_least` were executed, and answers.
struct Read {
  Ticket ticket;
  LogIndex read_index;
  wire::ReadLevel delivered_level;
  // After reading, send ReadDone to the model and wait for its verdict.
  bool needs_confirmation = false;
};

// The model's decision on a read with `needs_confirmation`.
struct ReadConfirmation {
  Ticket ticket;
  bool ok = false;  // false: answer kNotLeader with `leader_hint`
  NodeId leader_hint;
};

struct TimerCommand {
  std::uint8_t id = 0;
  bool armed = false;
  Nanos delay = 0;  // delay, in monotonic time
};

struct Fetch {
  NodeId peer;  // returned with the entries
  LogIndex from;
  LogIndex to;
  std::size_t max_bytes = 0;
};

// Leaderless models: stores `value`, unless the replica holds a greater
// version. Values with `dots` are combined instead (dotted.h).
struct Merge {
  StoreOpId op;
  StoreSpace space = StoreSpace::kData;
  NodeId owner;  // if kHint: the owner for which the hint is kept
  std::string key;
  VersionedValue value;
  // Remove the item instead: an old tombstone, or a hint that was delivered.
  bool remove = false;
};
struct StoreRead {
  StoreOpId op;
  std::string key;
  // The read is dropped after this monotonic time, because its coordinator has
  // timed out by then.
  Nanos deadline = std::numeric_limits<Nanos>::max();
};
struct StoreScan {
  StoreOpId op;
  StoreSpace space = StoreSpace::kData;
  NodeId owner;           // kHint only
  std::string start_key;  // included
  std::size_t limit = 0;
};

struct SnapshotRead {  // requests one SnapshotPart
  NodeId peer;
  // 0: the current state; the response gives its position for later parts.
  LogPosition position;
  std::uint64_t offset = 0;
  std::size_t max_bytes = 0;
  // For a witness: only the position and the membership.
  bool without_data = false;
};
// Stores one part of an arriving snapshot; answered by SnapshotStored. The last
// part is answered by SnapshotInstalled: the snapshot replaces the engine's
// contents and the session table, and the whole log is dropped.
struct SnapshotWrite {
  LogPosition position;
  std::uint64_t offset = 0;
  std::string bytes;
  bool last = false;
  // True if this replica's state has diverged from the sender's history. Then
  // the snapshot replaces that state even if the snapshot has a lower position.
  bool diverged = false;
};

// Asks the config service for a new view. It is granted only if the current
// epoch is still `expected`. The response, if any, is a ConfigChanged.
struct ConfigPropose {
  Epoch expected;
  ClusterView view;
};

// The outputs of one step. The driver carries out the fields from top to
// bottom and then clears the Ready. A model only appends.
struct Ready {
  // 1. To be written to disk, in this order; but if the log is truncated,
  // `meta` is written first.
  // The "base" of the log is the position before its first entry. If
  // `truncate_after` is less than the base, the log becomes empty, with base 0.
  std::optional<LogIndex> truncate_after;
  std::vector<LogEntry> append;
  std::optional<Meta> meta;
  std::vector<Merge> merges;
  // 2. To be sent, each when its promise holds.
  std::vector<Send> sends;
  std::vector<Reply> replies;
  std::vector<ReplyAfterApply> replies_after_apply;
  // 3. Entries up to here may be executed. Never lowered. 0: no change.
  LogIndex commit;
  // 4. Everything else.
  std::vector<Read> reads;
  std::vector<ReadConfirmation> read_confirmations;
  std::vector<TimerCommand> timers;
  std::vector<Fetch> fetches;
  std::vector<StoreRead> store_reads;
  std::vector<StoreScan> store_scans;
  std::vector<SnapshotRead> snapshot_reads;
  std::vector<SnapshotWrite> snapshot_writes;
  // The log may drop entries up to here.
  std::optional<LogPosition> drop_prefix;
  std::optional<ConfigPropose> propose_config;

  void Clear();
  bool empty() const;
};

inline void ArmTimer(std::uint8_t timer, Nanos after, Ready& ready) {
  // Field by field: a copy would read a wide word right after narrow stores,
  // and the processor stalls on that.
  TimerCommand& command = ready.timers.emplace_back();
  command.id = timer;
  command.armed = true;
  command.delay = after;
}
inline void DisarmTimer(std::uint8_t timer, Ready& ready) {
  ready.timers.push_back({timer, false, 0});
}

// ---- Introspection ----------------------------------------------------------

enum class Role : std::uint8_t {
  kStarting,
  kFollower,  // backup, secondary
  kCandidate,
  kLeader,   // primary, single node
  kLearner,  // stores data, does not vote
  kPeer,     // leaderless
};
const char* RoleName(Role role);

// The state of a replica for oracles and reports. Valid between steps.
struct Status {
  Role role = Role::kStarting;
  Term term;             // or the epoch, for primary-backup
  NodeId leader;         // as far as this replica knows; 0: unknown
  NodeId voted_for;      // in this term; 0: none
  LogPosition last_log;  // the end of the log in memory
  LogIndex commit;
  // The voters. In a joint configuration, `voters` is the old set and
  // `voters_next` is the new one.
  std::vector<NodeId> voters;
  std::vector<NodeId> voters_next;
  // Changes whenever the set of voters changes.
  std::uint64_t voters_version = 0;
  // Raft: other members that receive the log. Learners never vote. Demoted
  // members lost their disk or are new; they vote once they have caught up.
  std::vector<NodeId> learners;
  std::vector<NodeId> demoted;
  // Raft: the newest membership is committed, and is not a joint configuration.
  bool membership_settled = false;
  // Raft: whether this replica is a voter in the newest membership in its log,
  // or in the committed one.
  bool voter = false;
  // Raft: when a leader last sent entries or a snapshot, by the replica's own
  // monotonic clock; -1: never since its start.
  Nanos heard_leader_at = -1;
  // Leader only: until this time, on its own monotonic clock, it may answer
  // lease reads.
  Nanos lease_until = 0;
  // Why the last operator command was refused, as the rest of a sentence that
  // starts with the node's name; empty if it was accepted.
  Slice refusal_reason;
  // Models with a config service: the greatest epoch on disk. The replica
  // accepts nothing older, also after a restart.
  Epoch stored_epoch;
  // The replica may have lost data that it promised, and has not recovered it
  // yet. The config service checks this when it appoints a primary.
  bool lost_data = false;
  // Primary-backup: the replica has given up leadership because its disk does
  // not complete requests. The config service sees it as a node that is down.
  bool disk_hangs = false;
  // Models whose versions use a clock: the time of the newest version that
  // this replica has issued since its boot.
  std::uint64_t last_issued_time = 0;
  // Leaderless: how often work was done or dropped only after its operation had
  // timed out. Unlike timeouts, this shows overload and not an outage.
  std::uint64_t overdue_work_count = 0;
};

// How a replica would act in an election, for oracles. Only models with votes.
struct ElectionView {
  const LogView* log = nullptr;  // null: the model does not vote
  // True if the replica may be a candidate, and has not lost its disk.
  bool may_lead = false;
  // The replica votes for logs that reach at least this far; unset: it does not
  // vote.
  std::optional<LogPosition> min_log_for_vote;
  // The first meta version that holds the current term and vote.
  MetaVersion hard_state_version;
};

// ---- Capabilities -----------------------------------------------------------

struct Capabilities {
  std::vector<wire::OpKind> operations;
  std::vector<wire::WriteLevelKind> write_levels;
  std::vector<wire::ReadLevelKind> read_levels;
  bool has_log = true;  // entries, commit index, ordered applier
  bool has_leader = true;
  bool needs_config_service = false;
  // A replica that has lost its state can get a full copy from other replicas.
  bool restores_state = false;
  wire::WriteLevel default_write_level;
  wire::ReadLevel default_read_level;
  wire::LeaseReader lease_reader = wire::LeaseReader::kLeader;
  // In one round trip, a leader sends a follower at most this many messages,
  // each with about this many bytes of entries. Both 0: no limit.
  std::uint64_t window_messages = 0;
  std::uint64_t message_bytes = 0;
};

class Replicator {
 public:
  virtual ~Replicator() = default;
  // REQUIRES: the first input is Start and there is no other Start.
  virtual void Step(const Input& input, Ready& ready) = 0;
  virtual const Status& status() const = 0;
  virtual const Capabilities& capabilities() const = 0;
  virtual ElectionView election() const { return {}; }
  // False once no further part of a snapshot will be read for `peer`, so that
  // the replica can release its read view.
  virtual bool SendsSnapshotTo(NodeId /*peer*/) const { return true; }
  // Appends the modes in which this replica is now.
  virtual void ListDegradedModes(DegradedModes*) const {}
  // For models without a log: whether this stored hard state, which may be
  // empty, says that the store lacks data. May be called before Start.
  virtual bool RecordsLostStore(Slice /*meta*/) const { return false; }
  // A heartbeat for `to` that may overtake the entries before it; nullopt if
  // `to` needs none. The driver sends it while ordinary heartbeats would wait
  // behind bulk data. REQUIRES: this replica leads.
  virtual std::optional<Send> UrgentHeartbeat(NodeId /*to*/) const {
    return std::nullopt;
  }
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_REPLICATOR_H_
