// Reads and changes the directory of shards (engine/shard/directory.h), which
// is data of group 1, through an ordinary client of that group.
//
// The caller gives a change as a function that edits the newest directory. If
// another client has changed the directory in the meantime, the function is
// called again with the newer directory.
//
// This class never yields: it uses only handlers and timers.
#ifndef WR_ENGINE_CLIENT_DIRECTORY_CLIENT_H_
#define WR_ENGINE_CLIENT_DIRECTORY_CLIENT_H_

#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/client/client.h"
#include "engine/shard/directory.h"

namespace wringer::client {

class DirectoryClient final : private CompletionSink {
 public:
  // Called in a later event, never from inside Refresh or Change.
  using Done = absl::AnyInvocable<void(const absl::Status& status)>;
  // Changes the directory, or returns an error. May be called several times for
  // one change. If a response was lost, the directory passed in may already
  // contain the change.
  using Edit = std::function<absl::Status(shard::Directory*)>;
  // Returns a new operation number, unique in the cluster. Called for each
  // write.
  using OpIdGenerator = std::function<OpId()>;

  // `options` are the options for a client of group 1. Without `next_op` the
  // directory is only read, which needs no session. `initial_shards` is the
  // initial shard table of the cluster. `env` must outlive the client.
  DirectoryClient(ClientOptions options, shard::Table initial_shards,
                  OpIdGenerator next_op, env::Env* env);

  void Start();
  void OnMessage(NodeId from, Slice bytes) { client_.OnMessage(from, bytes); }
  void OnDisconnected(NodeId node) { client_.OnDisconnected(node); }

  // Sets the replicas of group 1. Use it if the caller has a newer list than
  // cached_directory().
  void SetNodes(std::vector<NodeId> nodes) {
    client_.SetNodes(std::move(nodes));
  }

  // The directory as it was last read.
  const shard::Directory& cached_directory() const { return cached_directory_; }
  // The table for routing: usually cached_directory().table(). But if group 1
  // was restored from a backup, it may lack a newer table that this client has
  // read. Then that newer table is returned, because the data groups may still
  // follow it.
  const shard::Table& table() const {
    return newer_table_ ? *newer_table_ : cached_directory_.table();
  }
  // Makes table() return cached_directory().table() again. Call it if a group
  // has refused an operation that was routed with table().
  void DropNewerTable() { newer_table_.reset(); }

  // Reads the newest directory. `called` is the monotonic time at which the
  // caller began to wait; `done` gets kUnavailable if the read has not ended
  // within the client's deadline from then on. The read then still goes on.
  // With `called` 0, each request of the read has the whole deadline.
  void Refresh(Nanos called, Done done);
  // Changes are made one after the other. A failed write is repeated until the
  // client's deadline has passed since this call. `done` gets the status that
  // `edit` returned, or another error, usually kUnavailable. After such an
  // error the directory may or may not have been changed.
  // REQUIRES: `next_op` was given to the constructor.
  void Change(Edit edit, Done done);

 private:
  struct PendingChange {
    Edit edit;
    Done done;
    Nanos deadline = 0;
    std::vector<OpId> sent_write_ids;  // batches sent for this change
  };

  void OnCompleted(Completion& completion) override;
  void BeginRead();
  void SendRead();
  void OnRead(const Completion& completion);
  absl::Status ProcessResponse(const Completion& completion, bool* more);
  void OnWritten(const Completion& completion);
  // Begins the first change of the queue.
  void BeginChange();
  void WriteChange();
  void EndChange(const absl::Status& status);

  const OpIdGenerator next_op_;
  const wire::WriteLevel write_level_;
  const Nanos deadline_;
  env::Env* const env_;
  Client client_;
  const shard::Table initial_shards_;
  shard::Directory cached_directory_;
  std::optional<shard::Table> newer_table_;
  std::optional<shard::DirectoryRead> read_;
  // When the deadline of `read_` began; 0: at each request.
  Nanos read_requested_at_ = 0;
  std::vector<Done> current_read_waiters_;  // wait for the current read
  // Wait for the next read.
  std::vector<std::pair<Nanos, Done>> next_read_waiters_;
  std::deque<PendingChange> changes_;
  shard::Directory edited_directory_;  // result of the first queued change
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_DIRECTORY_CLIENT_H_
