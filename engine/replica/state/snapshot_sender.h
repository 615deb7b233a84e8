// Sends replica snapshots: reads the parts that the replication model asks for.
//
// All parts of a snapshot come from one read view, which is created for the
// first part. So the parts are consistent however long the transfer takes, and
// a part may be read again. The view takes space in the engine, so it is
// released when the transfer ends, or if no part was requested for a while.
#ifndef WR_ENGINE_REPLICA_STATE_SNAPSHOT_SENDER_H_
#define WR_ENGINE_REPLICA_STATE_SNAPSHOT_SENDER_H_

#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/state/snapshot_stream.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class SnapshotSender : private env::TimerTarget {
 public:
  SnapshotSender(env::Env* env, storage::StorageEngine* engine, Host* host);
  void Start();
  // Does not yield. The response is Step(SnapshotPart). A request for a
  // snapshot that is no longer held gets a part with `gone`, and the model
  // starts again.
  void Submit(replication::SnapshotRead request);
  // Releases the views that `model` no longer needs. Does not yield.
  void DropFinished(const replication::Replicator& model);
  void Stop() { stopped_ = true; }

  std::size_t open_streams() const { return streams_.size(); }

 private:
  // One snapshot being sent to one peer.
  struct Stream {
    bool without_data = false;
    LogPosition position;
    std::string config;
    std::unique_ptr<storage::ReadView> view;
    std::unique_ptr<storage::Iterator> records;
    SnapshotWriter writer;
    std::string buffer;        // buffered part of the stream
    std::uint64_t offset = 0;  // position of bytes[0] in the stream
    Nanos last_requested_at = 0;
  };

  void OnTimer(std::uint64_t cookie) override;
  void Run();
  absl::Status Serve(const replication::SnapshotRead& request);
  absl::Status Open(Stream& stream);
  // Moves the stream to `offset` and reads `wanted` bytes from there, or to the
  // end.
  static absl::Status Advance(Stream& stream, std::uint64_t offset,
                              std::size_t wanted);

  env::Env* const env_;
  storage::StorageEngine* const engine_;
  Host* const host_;
  bool stopped_ = false;
  bool serving_ = false;
  env::TimerId timer_;
  env::Mailbox<replication::SnapshotRead> requests_;
  std::map<NodeId, Stream> streams_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_SNAPSHOT_SENDER_H_
