// The receiving side of a replica snapshot, for every model with a log. Tracks
// which part comes next, how much the replica has stored, and whether the
// snapshot is being installed.
//
// Only one part is processed at a time. The sender gets its response when the
// replica has stored the part. So a slow disk slows down the sender, and parts
// do not pile up in memory:
//
//   part arrives -> Take: SnapshotWrite -> SnapshotStored -> answer the sender
//   last part    -> Take: SnapshotWrite -> SnapshotInstalled
#ifndef WR_ENGINE_REPLICATION_SNAPSHOT_INTAKE_H_
#define WR_ENGINE_REPLICATION_SNAPSHOT_INTAKE_H_

#include <cstdint>
#include <utility>

#include "engine/base/types.h"
#include "engine/replication/replicator.h"

namespace wringer::replication {

class SnapshotDownload {
 public:
  // Passes the part to the replica if it is the next one. Otherwise returns
  // false; then tell the sender how much is StoredBytes().
  bool AcceptPart(NodeId from, SnapshotWrite part, Ready& ready) {
    // A repeated first part does not restart the transfer. Otherwise a disk
    // that is slower than the sender's retransmissions would never get beyond
    // that part. The sender's term need not be compared: a node's state at one
    // position is the same in all its terms.
    if (part.offset == 0 && (part.position != position_ || from != sender_)) {
      sender_ = from;
      position_ = part.position;
      accepted_bytes_ = 0;
      stored_bytes_ = 0;
    }
    if (part.position != position_ || part.offset != accepted_bytes_)
      return false;
    accepted_bytes_ += part.bytes.size();
    installing_ = part.last;
    ready.snapshot_writes.push_back(std::move(part));
    return true;
  }

  // True if the sender should get a response.
  bool OnStored(const SnapshotStored& stored) {
    if (installing_ || stored.position != position_ ||
        stored.stored_bytes != accepted_bytes_)
      return false;
    stored_bytes_ = stored.stored_bytes;
    return true;
  }

  // The number of bytes of the snapshot at `at` that the replica has stored.
  std::uint64_t StoredBytes(LogPosition at) const {
    return at == position_ ? stored_bytes_ : 0;
  }

  // The last part was passed to the replica, and SnapshotInstalled will
  // follow.
  bool installing() const { return installing_; }
  NodeId sender() const { return sender_; }
  LogPosition position() const {
    return position_;
  }  // 0: no snapshot is arriving

  // Ends the snapshot, installed or not. The next part must be a first one.
  void Reset() { *this = SnapshotDownload(); }

 private:
  NodeId sender_;
  LogPosition position_;
  std::uint64_t accepted_bytes_ = 0;
  std::uint64_t stored_bytes_ = 0;
  bool installing_ = false;
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_SNAPSHOT_INTAKE_H_
