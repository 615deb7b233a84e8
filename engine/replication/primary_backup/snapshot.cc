// Rebuilds a backup from a snapshot of the primary's state, one part at a
// time.
#include <algorithm>
#include <utility>

#include "engine/base/marks.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

void PrimaryBackup::StartSnapshot(NodeId to, Ready& ready) {
  Progress& progress = progress_.at(to);
  if (progress.snapshotting) return;
  WR_MARK(kPrimaryBackupSnapshot);
  progress.BeginSnapshot(to, model_options_.max_batch, ready);
}

void PrimaryBackup::OnSnapshotPart(const SnapshotPart& part, Ready& ready) {
  const auto it = progress_.find(part.peer);
  if (!leads() || it == progress_.end() || !it->second.snapshotting) return;
  Progress& progress = it->second;
  if (!progress.OnSnapshotPart(part)) {
    // The snapshot no longer exists, so start again with a new one.
    progress.snapshotting = false;
    StartSnapshot(part.peer, ready);
    return;
  }
  Send(part.peer,
       {epoch(), SnapshotChunk{part.position, part.offset, part.last,
                               progress.diverged, part.bytes}},
       MetaPromise(), ready);
}

void PrimaryBackup::OnSnapshotAck(NodeId from, const SnapshotAck& ack,
                                  Ready& ready) {
  const auto it = progress_.find(from);
  if (it == progress_.end()) return;
  Progress& progress = it->second;
  if (!progress.snapshotting || ack.position != progress.snapshot_position)
    return;
  if (!ack.installed) {
    progress.ContinueSnapshot(from, ack.next_offset, model_options_.max_batch,
                              ready);
    return;
  }
  progress.diverged = false;
  // Sending continues after the snapshot, or after the last entry that the
  // backup has acknowledged if that is later.
  const LogIndex last = log_.last().index;
  progress.EndSnapshot(std::min(ack.position.index, last), last);
  ReplicateTo(from, progress, /*probe=*/true, ready);
}

}  // namespace wringer::replication::primary_backup
