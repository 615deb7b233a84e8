// The history of a run as plain data: which client called what and when, and
// what was answered. Also the faults, when nodes were up and in which role,
// and the final state of the replicas.
//
// Checkers and pictures use nothing else, so a saved history can be checked
// again without a new run. There are no pointers: each name is stored once
// (interner.h) and referred to by number.
//
//   History h;
//   KeyId k = h.InternKey("k17");
//   OpIndex op = h.Call({.op_id = 902, .client = 3, .kind = OpKind::kPut,
//                        .key = k, .written_digest = 0x51..}, {seq, now});
//   h.op(op).node = h.InternName("n2");
//   h.Complete(op, Outcome::kOk, {seq, now});
//
// There are two time axes. `seq` is the number of the simulator's event.
// Checkers order calls and returns by `seq`; those with equal `seq` are
// concurrent. `ns` is simulated time. It gives durations, and relates
// operations to faults and roles.
//
// Every write stores its op_id as the tag of the version it makes (also of a
// tombstone). Every read and every refused compare-and-set returns the tag of
// the version it saw. So versions are unique, and most checks are O(n log n)
// (Gibbons & Korach 1997) instead of NP-complete.
#ifndef WR_REPORTS_HISTORY_HISTORY_H_
#define WR_REPORTS_HISTORY_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "reports/history/interner.h"
#include "reports/history/slice.h"

namespace wringer::reports {

using OpIndex = std::uint32_t;  // index of an operation in its History
using KeyId = std::uint32_t;    // number of a key: History::key_name
using NameId = std::uint16_t;   // number of a node name or error text; 0 is ""
using Tag = std::uint64_t;      // op_id of the write that made a version

inline constexpr Tag kInitialTag = 0;  // the key before its first write
inline constexpr OpIndex kNoOp = std::numeric_limits<OpIndex>::max();
// Return time of an operation whose response never came.
inline constexpr std::uint64_t kNeverSeq =
    std::numeric_limits<std::uint64_t>::max();
inline constexpr std::int64_t kNeverNs =
    std::numeric_limits<std::int64_t>::max();

enum class OpKind : std::uint8_t { kGet, kPut, kDelete, kCas };

enum class Outcome : std::uint8_t {
  kUnknown,  // may take effect at any time after its call, or never
  kOk,       // answered; see `observed_*` and `cas_succeeded`
  kFail,     // certainly has no effect; says nothing about the state
};

// Consistency levels (docs/reference/history-format.md), both for the level
// that the client asked for and for the level that the reply reports. kNone:
// not stated.
enum class WriteLevel : std::uint8_t {
  kNone,
  kMem,
  kOs,
  kLocal,
  kCopies,  // "k(n)": on n disks; n is stored in a separate field
  kQuorum,
  kAll,
  kAny,
};
enum class ReadLevel : std::uint8_t {
  kNone,
  kLocal,
  kSession,
  kBounded,
  kLeader,
  kLease,
  kQuorum,
  kStrong,
};

// A moment on both axes.
struct Moment {
  std::uint64_t seq = 0;
  std::int64_t ns = 0;
};

// Where in the log an operation took effect, as the implementation reports it.
// The linearizability check verifies this order. Other checks rely on it.
//
// Operations took effect in the order of (index, sub). `index` is the index in
// the replicated log; for a read, it is the last entry that the read saw.
// `index_in_entry` is the position inside that entry, or kEndOfEntry for reads.
// A shard can move to another group, which has another log. So the upper bits
// of `index` hold the epoch of the key's last move.
struct ReportedLogPosition {
  static constexpr std::uint32_t kEndOfEntry =
      std::numeric_limits<std::uint32_t>::max();
  std::uint64_t index = 0;  // 0: not reported
  std::uint32_t index_in_entry = 0;
  std::uint32_t term = 0;

  bool present() const { return index != 0; }
  // The two parts of `index`.
  static constexpr int kEntryBits = 40;
  std::uint64_t epoch() const { return index >> kEntryBits; }
  std::uint64_t entry() const { return index - (epoch() << kEntryBits); }
};

// One client operation. Keep it small: a run often has a million of them.
struct Operation {
  Tag op_id = 0;  // unique in the run, never 0; the tag that it writes
  // Version seen by an answered get or a refused cas: the op_id of the write
  // that made it (a delete's op_id for a tombstone), or kInitialTag.
  // Meaningless unless ObservesVersion().
  Tag observed_tag = kInitialTag;
  Tag expected_tag = kInitialTag;     // cas only: must match the current tag
  std::uint64_t written_digest = 0;   // put, cas: hash of the new value
  std::uint64_t observed_digest = 0;  // hash of the value seen, if found
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNeverSeq;  // kNeverSeq iff outcome is kUnknown
  std::int64_t call_ns = 0;
  // When the client stopped waiting; kNeverNs if it never did.
  std::int64_t return_ns = kNeverNs;
  ReportedLogPosition log_position;
  std::uint32_t client = 0;
  KeyId key = 0;
  NameId node = 0;   // the node that answered, or was asked last
  NameId error = 0;  // text of the error, 0 if none
  OpKind kind = OpKind::kGet;
  Outcome outcome = Outcome::kUnknown;
  WriteLevel write_requested = WriteLevel::kNone;
  WriteLevel write_delivered = WriteLevel::kNone;
  ReadLevel read_requested = ReadLevel::kNone;
  ReadLevel read_delivered = ReadLevel::kNone;
  std::uint8_t copies_requested = 0;  // n of k(n)
  std::uint8_t copies_delivered = 0;
  std::uint8_t attempts = 1;  // requests sent, all with one request id
  bool found = false;         // the version seen holds a value
  bool cas_succeeded = false;
  // False if `observed_tag` is not known, for example because the system under
  // test returns no tags. A slower search then checks this key, and identifies
  // its versions by digest.
  bool tag_known = true;

  // True if it changed, or may have changed, the state.
  bool Writes() const {
    if (kind == OpKind::kGet || outcome == Outcome::kFail) return false;
    return kind != OpKind::kCas || outcome == Outcome::kUnknown ||
           cas_succeeded;
  }
  // True if it certainly changed the state.
  bool WriteAcknowledged() const { return Writes() && outcome == Outcome::kOk; }
  // True for an answered get or a refused cas. Such an operation saw a version
  // of the key and changed nothing.
  bool ObservesVersion() const {
    return outcome == Outcome::kOk &&
           (kind == OpKind::kGet || (kind == OpKind::kCas && !cas_succeeded));
  }
  // True if it was asked to change the state, and changed nothing: a refused
  // cas, or a deletion that found no value and so is recorded as a get.
  bool WasRefused() const {
    return ObservesVersion() &&
           (kind == OpKind::kCas || write_requested != WriteLevel::kNone);
  }
};
static_assert(sizeof(Operation) == 112);

// The time when the client got the response or gave up, or else the time of the
// call.
inline std::int64_t EndNs(const Operation& op) {
  return op.return_ns == kNeverNs ? op.call_ns : op.return_ns;
}

// A delete that found no value changed nothing, so it is recorded as kGet. It
// still has a write level, and is not a read.
inline bool IsRead(const Operation& op) {
  return op.kind == OpKind::kGet && op.write_requested == WriteLevel::kNone;
}

// The keys of one shard that a scan read: [begin, end). An empty `end` means no
// upper bound.
struct ScannedKeys {
  std::string begin{};
  std::string end{};
  std::uint64_t since = 0;  // shard epoch at which the group got the shard
};

// The response of one group to a scan: its state at one moment.
struct ScanPart {
  NameId node = 0;
  std::uint64_t at = 0;  // index of the last log entry in that state
  std::vector<ScannedKeys> keys{};
};

struct ScanRow {
  KeyId key = 0;
  Tag tag = 0;
  std::uint64_t digest = 0;
};

// What a scan asked for.
struct ScanRequest {
  // The keys that the response must cover, as in ScannedKeys. If more pages
  // follow (Scan::has_cursor), their keys are not included.
  std::string begin{};
  std::string end{};
  std::uint64_t limit = 0;  // maximum number of rows
  bool descending = false;
};

// A read of many keys at once. A value may be a record with a field "color",
// and a scan may ask for one color only. So a key in `parts` without a row had
// either no value, or a value that does not have the requested color.
struct Scan {
  Tag op_id = 0;  // shares one id space with Operation::op_id
  std::uint32_t client = 0;
  Outcome outcome = Outcome::kUnknown;
  ReadLevel read_requested = ReadLevel::kNone;
  ReadLevel read_delivered = ReadLevel::kNone;  // the weakest of all parts
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNeverSeq;
  std::int64_t call_ns = 0;
  std::int64_t return_ns = kNeverNs;
  std::vector<ScanPart> parts{};
  std::vector<ScanRow> rows{};   // in the order of the response
  std::uint64_t other_rows = 0;  // rows of transaction keys; only counted
  std::optional<ScanRequest> request{};  // not set in files of earlier builds
  NameId color = 0;         // only records of this color match; 0: all values
  bool has_cursor = false;  // the response says that there are more rows
  // Set if the scan returned the number of matching keys instead of rows.
  std::optional<std::uint64_t> count{};
};

// A read of one key, or a write, or both.
struct TxnAccess {
  std::uint32_t key = 0;  // KeyId
  bool reads = false;
  bool writes = false;
  // reads: `observed_tag` had expired, so there was no value.
  bool expired = false;
  // reads: tag of the version; 0: never written.
  std::uint64_t observed_tag = 0;
  // Writes of a committed transaction: the tag of the previous version.
  std::uint64_t replaced = 0;
  std::int64_t number = 0;  // reads: the value, if it is a number
};

// Several reads and writes that should take effect as one. The tag of all
// versions that it writes is its `op_id`.
struct Transaction {
  Tag op_id = 0;  // shares one id space with operations and scans
  std::uint32_t client = 0;
  Outcome outcome = Outcome::kUnknown;
  NameId node = 0;             // the node that answered last
  NameId error = 0;            // text of the error, 0 if none
  std::uint32_t groups = 0;    // groups in the last attempt
  std::uint32_t attempts = 1;  // it restarts after each conflict
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNeverSeq;
  std::int64_t call_ns = 0;
  std::int64_t return_ns = kNeverNs;
  // The accesses of the last attempt. Each key occurs at most once.
  std::vector<TxnAccess> accesses{};
  // Set if the transaction read every key of a set whose sum never changes. The
  // numbers that it read must then add up to this value.
  std::optional<std::int64_t> expected_sum{};
  std::int64_t ttl_ns = 0;  // time to live of the values it writes; 0: none

  // False if the transaction tried to write, even if it failed.
  bool ReadsOnly() const {
    for (const TxnAccess& access : accesses) {
      if (access.writes) return false;
    }
    return true;
  }
  bool Writes() const { return !ReadsOnly() && outcome != Outcome::kFail; }
};

// What an Exchange operates on. README.md lists the requests of each type.
enum class DataType : std::uint8_t {
  kEcho,
  kUniqueIds,
  kBroadcast,  // a set whose requests have other names
  kSet,
  kCounter,
  kLog,
  kQueue,
  kLock,
  kRegister,
  kRegisterTxns,
  kListTxns,
  kApplication,  // any operation; only the user's model knows its meaning
};

enum class ExchangeKind : std::uint8_t {
  kWrite,  // also echo, generate, add, send, enqueue and acquire
  kRead,   // also poll
  kCas,
  kTxn,
  kCommitOffsets,
  kListOffsets,
  kDequeue,
  kRelease,
};

enum class Phase : std::uint8_t {
  kLoad,
  kRecovery,  // the same clients, after the faults have ended
  kFinal,     // the clients have stopped, and the system had time to converge
};

using MessageIndex = std::size_t;  // into MessageLog::messages

// A client operation that is recorded with its values, because its data type
// has no version tags: an add to a set, a poll of a log, and so on.
struct Exchange {
  Tag op_id = 0;  // shares one id space with all other calls
  std::uint32_t client = 0;
  DataType type = DataType::kEcho;
  ExchangeKind kind = ExchangeKind::kWrite;
  Phase phase = Phase::kLoad;
  // A read of a missing key is kOk. A compare-and-set that found another value
  // is kFail, with the error "conflict".
  Outcome outcome = Outcome::kUnknown;
  NameId node = 0;   // the node that was asked; 0 if unknown
  NameId error = 0;  // text of the error, 0 if none
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNeverSeq;
  std::int64_t call_ns = 0;
  std::int64_t return_ns = kNeverNs;
  std::string request{};   // a JSON object: {"type":"add","element":7}
  std::string response{};  // a JSON object; empty if none arrived in time
  // Set if the history has messages.
  std::optional<MessageIndex> request_message{};
  std::optional<MessageIndex> response_message{};

  bool ok() const { return outcome == Outcome::kOk; }
  bool ReadsOnly() const {
    return kind == ExchangeKind::kRead || kind == ExchangeKind::kListOffsets;
  }
};

// What the exchanges must satisfy, beyond the rules of their data types.
struct Requirements {
  // Isolation levels of transactions, by Elle's names and separated by commas.
  // Empty: strict-serializable.
  std::string isolation{};
  // Each read of a set, counter or log must include every write that was
  // acknowledged before it. Otherwise replicas only have to converge.
  bool fresh_reads = false;
  bool queue_order = false;  // a queue is first in, first out
  std::optional<std::int64_t> min_availability_ppm{};  // during Phase::kLoad
  std::optional<std::int64_t> max_messages_per_op{};
  // Limits on how long a new element of a set takes to reach every node.
  std::optional<std::int64_t> max_median_latency_ns{};
  std::optional<std::int64_t> max_latency_ns{};

  bool operator==(const Requirements&) const = default;
};

// A message between two parties ("n1", "c2", "lin-kv"), or a line of a log.
struct Message {
  std::int64_t ns = 0;  // when it was sent
  std::string from{};
  std::string to{};  // empty for a log line
  std::string text{};
  std::vector<std::int64_t> arrivals_ns{};  // empty if it was lost
};

// Starts the log line that the simulator adds when a node's program exits.
inline constexpr char kExitLinePrefix[] = "(the program exited with code ";

// The first violation of the wire protocol by a node.
struct ProtocolError {
  MessageIndex message = 0;
  bool silent = false;  // the node did not respond to this start-up message
  std::string line{};   // otherwise it wrote this line
  std::string problem{};
};

// Empty unless the simulator understands the system's wire protocol.
struct MessageLog {
  std::vector<Message> messages{};    // sorted by time
  std::uint64_t between_servers = 0;  // how many of them involve no client
  std::optional<ProtocolError> error{};
};

// One fault, from its observed start to its end.
struct FaultWindow {
  std::string id{};      // "lose", as named in the scenario
  std::string kind{};    // "power-loss"
  std::string target{};  // "n2", "n1|n2 from n3"
  std::string effect{};  // "3 unsynced WAL records gone"; empty: none seen
  std::int64_t start_ns = 0;
  std::int64_t stop_ns = kNeverNs;  // kNeverNs: not ended in this run
  bool effective = false;           // it changed something
};

enum class NodeEventKind : std::uint8_t {
  kUp,  // booted and recovering or serving
  kDown,
  kPaused,
  kResumed,
  kLeader,  // a role lasts until the next role event or kDown
  kFollower,
  kCandidate,
  kLearner,
  kPeer,  // equal replica of a leaderless model
};

struct NodeEvent {
  std::int64_t ns = 0;
  NameId node = 0;
  NodeEventKind kind = NodeEventKind::kUp;
  std::uint64_t term = 0;  // of the role; 0 if the event has none
  std::string note{};      // "its log ends 1 entry before v902"; may be empty
};

// A change of the role that a node has in one of several groups.
struct GroupRole {
  std::int64_t ns = 0;
  NameId node = 0;
  std::uint32_t group = 0;
  NodeEventKind role = NodeEventKind::kFollower;
  std::uint64_t term = 0;
};

// One key in one replica at the end of the run.
struct FinalEntry {
  KeyId key = 0;
  Tag tag = kInitialTag;
  std::uint64_t digest = 0;
  bool found = false;  // false: tombstone
};

// One replica's whole state at the end. Keys not listed are absent.
struct FinalReplica {
  NameId node = 0;
  std::uint64_t applied = 0;  // applied index; 0 if the model has none
  bool reachable = true;      // false: down or unreadable; not compared
  // True if a `strong` read would return the data of this replica.
  bool authoritative = false;
  std::vector<FinalEntry> entries{};  // sorted by key after History::Seal

  // Null if there is no entry for the key. REQUIRES: sealed.
  const FinalEntry* Find(KeyId key) const;
};

// True if clients cannot distinguish the two entries. A tombstone and no entry
// (null) look the same.
bool EqualForClients(const FinalEntry* a, const FinalEntry* b);

// The replicas that must hold a key, if not all replicas of the group must.
struct KeyOwners {
  KeyId key = 0;
  std::vector<NameId> nodes{};
};

// The state after every fault was healed and the clients had stopped.
struct FinalState {
  bool recorded = false;
  // False if replicas were still applying log entries, or were stuck, when this
  // was recorded. If false, an old value in a replica does not prove data loss.
  bool at_rest = true;
  std::int64_t healed_ns = 0;            // when the load and all faults ended
  std::int64_t converged_ns = kNeverNs;  // all replicas were equal from here on
  // The allowed time from healed_ns to converged_ns; 0: no limit.
  std::int64_t limit_ns = 0;
  std::vector<FinalReplica> replicas{};
  // Set for leaderless models and with shards; sorted by key after
  // History::Seal. A key that is not listed belongs to every replica.
  std::vector<KeyOwners> owners{};

  // Null if the key belongs to every replica. REQUIRES: sealed.
  const KeyOwners* OwnersOf(KeyId key) const;
};

// Append-only while the run lasts; call Seal once before checking.
class History {
 public:
  // Starts an operation. `op` holds the fields that are known at the call; the
  // call time comes from `now`. REQUIRES: op.op_id != 0.
  OpIndex Call(Operation op, Moment now);
  // Ends an operation. Set the observed fields and levels through op() first.
  // kUnknown records when the client gave up; the operation stays open.
  void Complete(OpIndex index, Outcome outcome, Moment now);
  // Begin and end a scan, as Call and Complete do for an operation. `scan`
  // holds the fields that are known at the call.
  std::size_t CallScan(Scan scan, Moment now);
  void CompleteScan(std::size_t index, Outcome outcome, Moment now);
  // Like CallScan and CompleteScan, for a transaction.
  std::size_t CallTxn(Transaction transaction, Moment now);
  void CompleteTxn(std::size_t index, Outcome outcome, Moment now);
  // Like CallScan and CompleteScan, for an exchange.
  std::size_t CallExchange(Exchange exchange, Moment now);
  void CompleteExchange(std::size_t index, Outcome outcome, Moment now);
  void Reserve(std::size_t operations) { ops_.reserve(operations); }

  KeyId InternKey(Slice key) { return keys_.Intern(key); }
  // There is room for 65,535 names. All further names get the last id.
  NameId InternName(Slice name);
  // Records the field "color" of the record that a put writes.
  void SetColor(OpIndex put, Slice color);

  void AddFault(FaultWindow window) { faults_.push_back(std::move(window)); }
  void AddNodeEvent(NodeEvent event) {
    node_events_.push_back(std::move(event));
  }
  // Reports and IsAuthoritativeRead (classify.h) use these roles. In a cluster
  // with one group, roles are recorded as node events instead.
  void AddGroupRole(GroupRole role) { group_roles_.push_back(role); }
  // Makes `ns` the new time zero: subtracts it from the times of all
  // operations, messages, roles and node events recorded so far.
  void SetTimeOrigin(std::int64_t ns);
  FinalState& final_state() { return final_; }

  // Removes the operations called from `ns` on, the responses that arrived from
  // `ns` on, and the final state. The other operations keep their indexes.
  void TruncateAt(std::int64_t ns);

  // Sorts fault windows, node events and roles by time, and final entries by
  // key, because they may be added out of order. Idempotent.
  void Seal();

  Operation& op(OpIndex index) { return ops_[index]; }
  const Operation& op(OpIndex index) const { return ops_[index]; }
  const std::vector<Operation>& ops() const { return ops_; }
  std::size_t size() const { return ops_.size(); }
  NameId color(OpIndex i) const { return i < colors_.size() ? colors_[i] : 0; }
  Scan& scan(std::size_t index) { return scans_[index]; }
  const std::vector<Scan>& scans() const { return scans_; }
  Transaction& transaction(std::size_t index) { return transactions_[index]; }
  const std::vector<Transaction>& transactions() const { return transactions_; }
  Exchange& exchange(std::size_t index) { return exchanges_[index]; }
  const std::vector<Exchange>& exchanges() const { return exchanges_; }
  Requirements& requirements() { return requirements_; }
  const Requirements& requirements() const { return requirements_; }
  MessageLog& message_log() { return message_log_; }
  const MessageLog& message_log() const { return message_log_; }
  // The number of operations, scans, transactions and exchanges.
  std::size_t call_count() const {
    return size() + scans_.size() + transactions_.size() + exchanges_.size();
  }
  std::size_t key_count() const { return keys_.size(); }
  Slice key_name(KeyId key) const { return keys_.Text(key); }
  Slice name(NameId id) const { return names_.Text(id); }
  const std::vector<FaultWindow>& faults() const { return faults_; }
  std::vector<FaultWindow>& faults() { return faults_; }
  const std::vector<NodeEvent>& node_events() const { return node_events_; }
  // Sorted by time.
  const std::vector<GroupRole>& group_roles() const { return group_roles_; }
  const FinalState& final_state() const { return final_; }

 private:
  std::vector<Operation> ops_;
  std::vector<NameId> colors_;  // by operation; empty if there are no records
  std::vector<Scan> scans_;
  std::vector<Transaction> transactions_;
  std::vector<Exchange> exchanges_;
  Requirements requirements_;
  MessageLog message_log_;
  Interner keys_;
  Interner names_{Slice()};
  std::vector<FaultWindow> faults_;
  std::vector<NodeEvent> node_events_;
  std::vector<GroupRole> group_roles_;
  FinalState final_;
};

// Return the names used in files and reports, such as "get", "ok" or "k(2)".
Slice OpKindName(OpKind kind);
Slice OutcomeName(Outcome outcome);
std::string WriteLevelName(WriteLevel level, std::uint8_t copies);
Slice ReadLevelName(ReadLevel level);
Slice NodeEventName(NodeEventKind kind);
Slice DataTypeName(DataType type);
Slice ExchangeKindName(ExchangeKind kind);
Slice PhaseName(Phase phase);
// Parse these names. For an unknown name they return false and leave `*out`
// unchanged.
bool ParseOpKind(Slice text, OpKind* out);
bool ParseOutcome(Slice text, Outcome* out);
bool ParseWriteLevel(Slice text, WriteLevel* out, std::uint8_t* copies);
bool ParseReadLevel(Slice text, ReadLevel* out);
bool ParseNodeEvent(Slice text, NodeEventKind* out);
bool ParseDataType(Slice text, DataType* out);
bool ParseExchangeKind(Slice text, ExchangeKind* out);
bool ParsePhase(Slice text, Phase* out);

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_HISTORY_H_
