// Sends the leader's log to one follower. Tracks which entries were sent, which
// may be sent next, and up to where the two logs agree.
//
// There are three states, as in etcd's raft (package tracker). Probing: one
// message at a time until the follower confirms that it has `prev`, the entry
// before those in the message. Streaming: up to a window of messages. Snapshot:
// the follower is being rebuilt, and no entries are sent.
//
// Entries are sent again only if the follower rejects a message. A heartbeat
// takes the same path as the entries and names the last one sent, so it reveals
// a loss, however slow the link is. Heartbeats overtake relayed entries, so
// they name those only after a timeout (retransmission.h). Snapshot parts are
// sent again after that timeout.
//
// The leader keeps the entries that follow a snapshot until the follower has
// caught up. Otherwise a busy leader would drop them during the transfer, and
// the follower would need one snapshot after another.
#ifndef WR_ENGINE_REPLICATION_SHIPPING_H_
#define WR_ENGINE_REPLICATION_SHIPPING_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/replicator.h"
#include "engine/replication/retransmission.h"

namespace wringer::replication {

struct ShipLimits {
  std::size_t max_inflight = 1;         // unanswered messages with entries
  std::size_t max_message_bytes = 0;    // approximate payload size per message
  std::size_t max_message_entries = 0;  // maximum entries per message
  LogIndex last_index{~std::uint64_t{0}};  // do not send entries after this
};

// Encodes a message once and sends it to all followers that need the same
// entries.
class Broadcast {
 public:
  // Identifies a message with entries (an Append) of one leader: equal Content
  // means equal bytes. The entries are those in (before, upto].
  struct Content {
    LogIndex prev_index;
    LogIndex last_index;
    LogIndex commit;
    std::uint64_t read_round = 0;
    bool operator==(const Content&) const = default;
  };

  // Call before the model handles an input. Open then adds no receivers to the
  // messages that earlier inputs have produced.
  void BeginStep() { sends_size_after_last_ = 0; }
  // Returns the body of a new message for the caller to fill in. Returns null
  // if the last message in `ready` has the same content; then `to` was added
  // to its receivers.
  std::string* AddOrJoinMessage(NodeId to, const Content& content,
                                Promise promise, Ready& ready);

 private:
  // Size of Ready::sends after the message with `last_content_`; 0: none.
  std::size_t sends_size_after_last_ = 0;
  Content last_content_;
};

struct FollowerProgress {
  // Sends entries [next, upto]; an Append without entries if upto < next.
  using SendEntriesFn = absl::FunctionRef<void(LogIndex upto)>;

  // Sends as much as the window allows. Requests older entries that are no
  // longer in memory (Ready::fetches). With `probe`, sends at least one
  // message, without entries if necessary. REQUIRES: not snapshotting, next >
  // log.base().index.
  void SendWithinWindow(NodeId to, const LogView& log, const ShipLimits& limits,
                        bool probe, Ready& ready, SendEntriesFn send);
  // Records that [next, upto] was sent. REQUIRES: upto >= next.
  void RecordSent(LogIndex upto);
  // Call when requested entries were read. False if they must not be sent:
  // there are none, the log has changed since, or the follower now needs other
  // entries or a snapshot.
  bool OnFetched(const LogView& log, const std::vector<LogEntry>& entries);
  // Called at every heartbeat. If no response came for long enough, sends the
  // snapshot part again, or starts to probe a follower that is `relayed`.
  void OnHeartbeat(NodeId to, LogIndex last, std::size_t chunk_bytes,
                   Ready& ready);

  // The follower has accepted entries up to `accepted` and holds them durably
  // up to `durable`. Up to there its log agrees with the leader's.
  void OnAccepted(LogIndex accepted, LogIndex durable);
  // The follower does not hold `rejected`; the logs may agree at `hint`.
  // Returns false and changes nothing if the response is outdated, or a
  // snapshot is being sent.
  bool OnRejected(LogIndex rejected, LogPosition hint, const LogView& log);
  // Forgets what was sent after `index`, and starts to probe there. REQUIRES:
  // index >= match.
  void ProbeAfter(LogIndex index);

  // REQUIRES: not snapshotting.
  void BeginSnapshot(NodeId to, std::size_t chunk_bytes, Ready& ready);
  // Call when the replica has read a snapshot part. False if the snapshot no
  // longer exists, or the part belongs to another snapshot.
  bool OnSnapshotPart(const SnapshotPart& part);
  // The follower holds the snapshot up to `offset`: requests the next part.
  // Does nothing for a repeated response. REQUIRES: snapshotting.
  void ContinueSnapshot(NodeId to, std::uint64_t offset,
                        std::size_t chunk_bytes, Ready& ready);
  // The follower has installed the snapshot, which ends at `upto`. The leader's
  // log ends at `last`. REQUIRES: snapshotting.
  void EndSnapshot(LogIndex upto, LogIndex last);
  // Call before the leader drops its entries up to `drop`. Returns how far it
  // may do so. A follower that is silent, or that falls further behind after
  // its snapshot, keeps no entries.
  LogIndex LimitPrefixDrop(LogIndex drop, LogIndex last);

  // Up to here the follower's log is durable and agrees with the leader's.
  // Decreases only if the follower has lost entries.
  LogIndex match;
  // Next index to send. It does not advance while `probing`.
  // Invariant: match < next.
  LogIndex next{1};
  // True if it is not known where the logs agree, or a response is overdue. The
  // leader then sends one message at a time, so that a silent follower is not
  // flooded. It repeats the same `prev`, so that answers to earlier probes can
  // be recognised.
  bool probing = true;
  LogIndex probed_upto;  // last entry sent with the probe; 0: none
  // The last indexes of the messages with entries that are still unanswered,
  // ascending. Only a response that covers one of these indexes makes room in
  // the window. If every response did, each repeated response would cause one
  // more message, and a slow link would stay overloaded.
  FlatQueue<LogIndex> inflight;
  bool fetching = false;  // older entries are being read for this follower
  bool snapshotting = false;
  bool reading_part = false;      // the replica has not answered a SnapshotRead
  LogPosition snapshot_position;  // 0 until the first part was read
  std::uint64_t snapshot_offset = 0;
  // After a snapshot: the follower keeps the entries that it needs while they
  // are fewer than this. 0: it has caught up.
  std::uint64_t max_retained_entries = 0;
  // True if entries may reach the follower through other nodes, or be held
  // back until they are durable. Heartbeats then overtake them.
  bool relayed = false;
  bool is_witness = false;  // the follower is a witness
  // True if the current part was retransmitted. Usually a response with a lower
  // offset is outdated and ignored. After a retransmission it is accepted,
  // because the follower may have restarted.
  bool part_retransmitted = false;
  int missed_heartbeats = 0;  // heartbeats since the follower's last response
  // True if the snapshot waits until a silent follower answers a heartbeat.
  // Every request for a part keeps the replica's read view open, and with it
  // old data on the disk.
  bool snapshot_paused = false;
  RetransmitTimer retransmit_timer;
};

// Returns up to which index a log that ends at `last` may be dropped after a
// checkpoint. It keeps `keep` entries, and those that `followers` (a map from
// NodeId to FollowerProgress) need after a snapshot, as far as the disk has
// space.
template <typename Followers>
LogIndex DroppablePrefixEnd(const Checkpointed& checkpoint, std::uint64_t keep,
                            LogIndex last, Followers* followers) {
  const std::uint64_t at = checkpoint.upto.index.value();
  const LogIndex usual(at - std::min(at, keep));
  LogIndex index = usual;
  for (auto& [node, follower] : *followers) {
    index = std::min(index, follower.LimitPrefixDrop(usual, last));
  }
  return std::max(index, checkpoint.must_drop_upto);
}

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_SHIPPING_H_
