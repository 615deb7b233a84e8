// Reads for clients: single keys, many keys, and queries. A read waits until
// enough of the log is executed, and then reads the engine. A few fibers do
// this, so that one slow read from disk does not delay the others.
//
// A read hides the values that have expired by this node's clock. But a write
// that the leader proposed before that time may still renew such a value. So a
// linearizable read that meets an expired value waits until this node's log is
// executed, and reads again. Otherwise the value would seem to come back.
#ifndef WR_ENGINE_REPLICA_STATE_KEY_READER_H_
#define WR_ENGINE_REPLICA_STATE_KEY_READER_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/query_reader.h"
#include "engine/replica/state/stored_value.h"
#include "engine/replication/replicator.h"
#include "engine/shard/load.h"
#include "engine/storage/storage_engine.h"
#include "engine/txn/multi_read.h"

namespace wringer::replica {

struct ReadJob {
  replication::Ticket ticket;
  LogIndex min_applied_index;
  wire::OpKind kind = wire::OpKind::kGet;
  std::string key;  // kGet
  // kRead: the encoded txn::MultiRead; kQuery: the encoded query::Page;
  // kMeasure: the encoded key ranges.
  std::string encoded_request;
  ShardEpoch epoch;  // epoch of the client's shard table
  // Whether to refuse keys that a transaction has locked, because the
  // transaction may have committed already. Reads of level `local` may be
  // stale, so they ignore locks.
  bool refuses_locked_keys = true;
  bool linearizable = false;
  // Set by the reader when it repeats a read: the time of the first attempt, in
  // ms since 1970.
  std::optional<std::int64_t> time{};
  Nanos waiting_since = 0;  // for the log; set by the reader
};

class KeyReader {
 public:
  KeyReader(const ReplicaOptions& options, env::Env* env,
            storage::StorageEngine* engine, const Applier* applier,
            const replication::Replicator* replicator, Host* host,
            const shard::LoadMeter* meter);

  void Start();
  // These two calls do not yield. The response comes through Host::OnRead,
  // never during the call.
  void Submit(ReadJob job);
  void OnApplied(LogIndex applied);
  // If more than `most` reads wait for the log, removes the one that needs the
  // highest index and returns its ticket.
  std::optional<replication::Ticket> DropExcessWaiter(std::size_t most);
  // Removes the reads that have waited for seconds for an index beyond `last`,
  // the end of the log, and returns their tickets.
  std::vector<replication::Ticket> DropOverdue(LogIndex last);
  std::size_t retained_view_count() const {
    return queries_.retained_view_count();
  }
  // Reads the newest version without yielding. False if it is not in memory, is
  // corrupt or has expired. A missing key is returned as a tombstone.
  // `found->value` is valid until the next read or write.
  bool ReadNow(Slice key, StoredValue* found);
  // The total time that the fibers have spent on reads.
  Nanos busy_time() const { return busy_time_; }
  void Stop() {
    stopped_ = true;
    queries_.Stop();
  }

 private:
  std::int64_t Now() const { return env_->clock->Wall() / kMillisecond; }
  void Run();
  void RunLoadMeasurements();
  // Call when the log is executed as far as `job` needs.
  void Begin(ReadJob job);
  // Returns kOutOfRange if the group does not own the keys, and kAborted if a
  // transaction has locked one of them.
  absl::StatusOr<ReadResult> ExecuteRead(const ReadJob& job,
                                         ReadContext* read_context);
  absl::StatusOr<ReadResult> Read(const std::string& key,
                                  ReadContext* read_context);
  // The response's value is the encoded result.
  absl::StatusOr<ReadResult> MeasureLoad(const std::string& wanted);
  absl::StatusOr<ReadResult> ReadAll(const txn::MultiRead& wanted,
                                     bool refuses_locked,
                                     ReadContext* read_context);

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  const Applier* const applier_;
  const replication::Replicator* const replicator_;
  Host* const host_;
  const shard::LoadMeter* const meter_;
  bool stopped_ = false;
  Nanos busy_time_ = 0;
  std::deque<ReadJob> waiting_for_apply_;  // sorted by min_applied_index
  env::Mailbox<ReadJob> ready_;
  std::deque<ReadJob> measure_jobs_;  // a fiber works on the first one
  QueryReader queries_;
  // Buffers for ReadNow.
  std::string data_key_;
  std::string buffer_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_KEY_READER_H_
