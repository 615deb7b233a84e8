#include "engine/replication/shipping.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/planted.h"

namespace wringer::replication {
namespace {

// After this many heartbeats without a response, a follower gets no snapshot
// parts.
constexpr int kPauseSnapshotHeartbeats = 64;
// After this many, its next response shows that an outage has ended.
constexpr int kOutageHeartbeats = 8;
// After a snapshot, a follower may fall behind by twice as many entries as it
// lacked then, and by this many more.
constexpr std::uint64_t kExtraLagEntries = 1'000;

}  // namespace

std::string* Broadcast::AddOrJoinMessage(NodeId to, const Content& content,
                                         Promise promise, Ready& ready) {
  const bool same = sends_size_after_last_ != 0 &&
                    sends_size_after_last_ == ready.sends.size() &&
                    content == last_content_ &&
                    ready.sends.back().promise.meta == promise.meta;
  if (same) {
    ready.sends.back().extra_receivers.push_back(to);
    return nullptr;
  }
  Send& send = ready.sends.emplace_back();
  send.to = to;
  send.promise = promise;
  sends_size_after_last_ = ready.sends.size();
  last_content_ = content;
  return &send.body;
}

void FollowerProgress::SendWithinWindow(NodeId to, const LogView& log,
                                        const ShipLimits& limits, bool probe,
                                        Ready& ready, SendEntriesFn send) {
  WR_CHECK(match < next);
  WR_CHECK(!snapshotting);
  bool sent = false;
  const std::size_t window = probing ? 1 : limits.max_inflight;
  const LogIndex last = std::min(log.last().index, limits.last_index);
  while (next <= last && inflight.size() < window && !fetching) {
    if (!log.IsCachedFrom(next)) {
      fetching = true;
      ready.fetches.push_back({to, next, last, limits.max_message_bytes});
      break;
    }
    const LogIndex upto =
        std::min(last, log.BatchEnd(next, limits.max_message_bytes,
                                    limits.max_message_entries));
    send(upto);
    RecordSent(upto);
    sent = true;
  }
  if (probe && !sent) send(next.prev());
}

void FollowerProgress::RecordSent(LogIndex upto) {
  WR_CHECK(upto >= next);
  inflight.push_back(upto);
  if (probing) {
    probed_upto = upto;
  } else {
    next = upto.next();
  }
}

bool FollowerProgress::OnFetched(const LogView& log,
                                 const std::vector<LogEntry>& entries) {
  fetching = false;
  return !entries.empty() && !snapshotting && entries.front().index == next &&
         next > log.base().index && log.Contains(entries.back().position());
}

void FollowerProgress::OnHeartbeat(NodeId to, LogIndex last,
                                   std::size_t chunk_bytes, Ready& ready) {
  missed_heartbeats = std::min(missed_heartbeats + 1, kPauseSnapshotHeartbeats);
  const bool was_paused = snapshotting && snapshot_paused;
  snapshot_paused =
      snapshotting && missed_heartbeats == kPauseSnapshotHeartbeats;
  if (snapshot_paused) return;
  const bool due = retransmit_timer.ShouldRetransmit(
      match.value() + snapshot_offset,
      /*complete=*/!snapshotting && match >= last);
  if (!due && !was_paused) return;
  if (!snapshotting) {
    // A follower that is probed leaves the chain, so the next heartbeat asks it
    // directly whether it has the entries.
    if (relayed && !std::exchange(probing, true)) probed_upto = {};
    return;
  }
  probing = true;
  probed_upto = {};
  inflight.clear();
  fetching = false;
  if (match.value() > 0) next = match.next();
  // Do not request a part again while it is still being read. Requesting the
  // first part again would even replace the snapshot with a newer one.
  if (reading_part) return;
  if (!was_paused && WR_PLANTED(kSnapshotPartNeverResent)) return;
  part_retransmitted = true;
  reading_part = true;
  ready.snapshot_reads.push_back(
      {to, snapshot_position, snapshot_offset, chunk_bytes, is_witness});
}

void FollowerProgress::OnAccepted(LogIndex accepted, LogIndex durable) {
  // Only the timeout reveals that relayed entries were lost.
  if (relayed && !snapshotting && missed_heartbeats >= kOutageHeartbeats)
    retransmit_timer.EndBackoff();
  missed_heartbeats = 0;
  if (probing && (accepted >= next.prev() || durable > match)) {
    // The logs agree, so continue after the probe. If the probe was lost, the
    // follower rejects the next message.
    probing = false;
    next = std::max(next, probed_upto.next());
  }
  if (durable > match) {
    match = durable;
    next = std::max(next, durable.next());
  }
  const LogIndex arrived = std::max(accepted, match);
  while (!inflight.empty() && inflight.front() <= arrived) inflight.pop_front();
  WR_CHECK(match < next);
}

bool FollowerProgress::OnRejected(LogIndex rejected, LogPosition hint,
                                  const LogView& log) {
  missed_heartbeats = 0;
  const bool late =
      probing ? rejected.next() != next : rejected < match || rejected >= next;
  if (snapshotting || late) return false;
  LogPosition meet = hint;
  if (meet.index >= log.base().index) {
    meet = log.LastAtOrBelow(hint.term, hint.index);
    // If the logs differ even at the base (the last entry that this log has
    // dropped), go back one more entry, so that the follower gets a snapshot.
    if (meet.term > hint.term) meet.index = meet.index.prev();
  }
  // If the follower had acknowledged this entry before, it has lost entries.
  if (rejected <= match && !WR_PLANTED(kRaftMatchNeverFalls)) {
    match = LogIndex{0};
  }
  ProbeAfter(std::max(match, meet.index));
  return true;
}

void FollowerProgress::ProbeAfter(LogIndex index) {
  WR_CHECK(index >= match);
  next = index.next();
  inflight.clear();
  probing = true;
  probed_upto = {};
}

void FollowerProgress::BeginSnapshot(NodeId to, std::size_t chunk_bytes,
                                     Ready& ready) {
  WR_CHECK(!snapshotting);
  snapshotting = true;
  snapshot_position = {};
  snapshot_offset = 0;
  part_retransmitted = false;
  snapshot_paused = missed_heartbeats == kPauseSnapshotHeartbeats;
  reading_part = !snapshot_paused;
  if (snapshot_paused) return;
  ready.snapshot_reads.push_back({to, {}, 0, chunk_bytes, is_witness});
}

bool FollowerProgress::OnSnapshotPart(const SnapshotPart& part) {
  WR_CHECK(snapshotting);
  reading_part = false;
  if (part.snapshot_gone) return false;
  if (part.offset == 0) snapshot_position = part.position;
  return part.position == snapshot_position;
}

void FollowerProgress::ContinueSnapshot(NodeId to, std::uint64_t offset,
                                        std::size_t chunk_bytes, Ready& ready) {
  WR_CHECK(snapshotting);
  missed_heartbeats = 0;
  const bool back = offset < snapshot_offset && part_retransmitted;
  if (offset <= snapshot_offset && !back) return;
  if (!part_retransmitted) retransmit_timer.OnAckWithoutRetry();
  part_retransmitted = false;
  snapshot_offset = offset;
  reading_part = true;
  ready.snapshot_reads.push_back(
      {to, snapshot_position, offset, chunk_bytes, is_witness});
}

void FollowerProgress::EndSnapshot(LogIndex upto, LogIndex last) {
  WR_CHECK(snapshotting);
  snapshotting = false;
  missed_heartbeats = 0;
  inflight.clear();
  next = std::max(match, upto).next();
  max_retained_entries = 2 * (last - upto) + kExtraLagEntries;
}

LogIndex FollowerProgress::LimitPrefixDrop(LogIndex drop, LogIndex last) {
  // A snapshot also begins for a follower that is down.
  const bool has_begun = !snapshotting || snapshot_offset > 0;
  if (missed_heartbeats >=
      (has_begun ? kPauseSnapshotHeartbeats : kOutageHeartbeats))
    return drop;
  if (snapshotting) {
    return snapshot_position.index == LogIndex()
               ? drop
               : std::min(drop, snapshot_position.index);
  }
  const LogIndex has = std::max(match, snapshot_position.index);
  if (has >= drop || last - has > max_retained_entries)
    max_retained_entries = 0;
  return max_retained_entries == 0 ? drop : has;
}

}  // namespace wringer::replication
