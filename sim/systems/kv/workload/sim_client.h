// One simulated client: takes operations from a source, gives them to the
// engine's client library, and writes calls and returns into the history.
//
// Closed loop: wait for the think time, call, wait for the reply, repeat. Open
// loop: calls come at drawn times, even if earlier ones have no reply yet.
// StartScript runs a fixed list with a few calls at a time (preloading, final
// reads). Operations that the scenario lists run at their own times, in a
// closed or open loop. All code runs in event handlers, never on a fiber.
//
// Scans are queries for a number of keys (engine/client/query_runner.h).
//
// A client that uses RESP, the Redis protocol, may call several operations at
// once, because Redis clients send commands without waiting for earlier replies
// (pipelining).
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_SIM_CLIENT_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_SIM_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "engine/client/index_runner.h"
#include "engine/client/query_runner.h"
#include "engine/client/sharded_client.h"
#include "engine/client/update_runner.h"
#include "engine/env/env.h"
#include "sim/scenario/workload_spec.h"
#include "sim/systems/kv/workload/expiry_reader.h"
#include "sim/systems/kv/workload/op_source.h"
#include "sim/systems/kv/workload/recorder.h"
#include "sim/systems/kv/workload/resp_client.h"

namespace wringer::sim {

struct SimClientOptions {
  std::uint32_t number = 1;  // 1 for c1, 2 for c2, ...
  client::ClientOptions client;
  // Only for a cluster with several groups (client::ShardedOptions).
  std::vector<client::GroupNodes> groups;
  std::vector<NodeId> directory;
  shard::Table initial_shards;
  Nanos refresh_interval = 0;
  wire::WriteLevel write_level;
  wire::ReadLevel read_level;
  txn::Isolation isolation = txn::Isolation::kSerializable;
  ClientPath through = ClientPath::kLibrary;
  bool open_loop = false;
  // True: the cluster merges changes of counters and sets. False: the client
  // reads the value, changes it and writes it back.
  bool cluster_merges = false;
  std::optional<std::uint64_t> operations;  // per client; unset: no limit
  Nanos index_at = 0;  // when this client creates an index; 0: never
  // Writes from this time on spare some keys (op_source.h).
  Nanos load_length = LoadCurve::kForever;
  // False if the log may have a format in which commands see expired values.
  bool log_hides_expired = true;
  // If not 0, some puts come with another one whose value has this time to
  // live.
  Nanos put_ttl = 0;
};

class SimClient final : private client::CompletionSink,
                        private client::GroupAccess,
                        private env::TimerTarget {
 public:
  // All pointers must outlive the client.
  SimClient(const SimClientOptions& options, env::Env* env, OpSource* source,
            Recorder* recorder);

  // Registers with the cluster and begins to take operations from the source.
  // `elapsed` is the time since the scenario's clock started.
  void Start(Nanos elapsed);
  // Like Start, but runs `script`, `window` calls at a time. `on_done` (may be
  // empty) is called when the last call has returned, so never for an empty
  // script. REQUIRES: window > 0, and the client does not use RESP.
  void StartScript(std::vector<PlannedOp> script, std::size_t window,
                   std::function<void()> on_done);
  // Asks a query that the history does not record. REQUIRES: started, and no
  // other query with the number `op` is under way.
  void SendRequest(const query::Query& query, OpId op,
                   client::QueryRunner::Done done);
  // Starts no new calls; calls under way return as usual.
  void Stop();
  // Follows OpSource::BeginFairLoad, without a limit on the number of calls.
  void BeginFairLoad();

  // True if no call is under way, and no further one will be made.
  bool finished() const {
    return in_flight_ == 0 && (stopped_ || !timer_armed_);
  }
  // True if every call has returned, no index is being created, and all groups
  // know the outcomes of this client's transactions.
  bool idle() const {
    return in_flight_ == 0 && index_runner_ == nullptr &&
           (resp_client_ == nullptr || resp_client_->idle()) &&
           (updates_ == nullptr ||
            updates_->transactions().open_transactions() == 0);
  }

 private:
  void OnCompleted(client::Completion& completion) override;
  const shard::Table& Table() override { return client_.Table(); }
  std::vector<GroupId> Groups() override { return client_.Groups(); }
  void SubmitTo(GroupId group, client::Operation operation) override {
    client_.SubmitTo(group, std::move(operation));
  }
  void OnTimer(std::uint64_t cookie) override;
  void ScheduleNextCall();
  void CallNext();
  // Whether the next operation is called together with the previous one.
  bool NextIsPipelined() const;
  void CallScripted();
  void Call(PlannedOp op);
  void CallScan(const PlannedOp& op);
  // Writes the value that `read` returned, with the change of `op` applied.
  void WriteModifiedValue(const PlannedOp& op, client::Completion& read);
  void RecordElementPresence(client::Completion& completion);
  void CallTxn(PlannedOp op);
  // Plans a read of a value that the transaction has written with a time to
  // live.
  void ScheduleExpiryRead(const PlannedOp& op,
                          const client::UpdateResult& result);
  ExpiryReader& expiry_reader();
  void CallAudit(const PlannedOp& op);
  void CreateIndex();
  void StartQuery(const query::Query& query, OpId op, std::uint32_t examine,
                  client::QueryRunner::Done done);
  // Called when an operation has returned; starts the next one if needed.
  void AfterReturn();

  const SimClientOptions options_;
  env::Env* const env_;
  OpSource* const source_;
  Recorder* const recorder_;
  client::ShardedClient client_;  // not started if there is a resp_client_
  std::unique_ptr<RespClient> resp_client_;  // for ClientPath::kResp

  std::optional<std::uint64_t> max_calls_ = options_.operations;
  bool stopped_ = false;
  bool timer_armed_ = false;  // `timer_` will make the next call
  Nanos scenario_start_ = 0;  // start of the scenario, on this client's clock
  // Due time of the last scheduled operation, from scenario_start_.
  Nanos last_due_time_ = 0;
  std::uint64_t next_ordinal_ = 0;
  std::uint64_t in_flight_ = 0;
  env::TimerId timer_;

  bool scripted_ = false;
  std::vector<PlannedOp> script_;
  std::size_t script_next_ = 0;
  std::size_t max_in_flight_ = 1;
  std::function<void()> on_done_;
  // Key of each call under way, by op id. Never iterated.
  absl::flat_hash_map<std::uint64_t, std::uint64_t> key_number_by_op_;
  std::map<OpId, std::unique_ptr<client::QueryRunner>> queries_;
  // Without `cluster_merges`: changes of counters and sets that wait for the
  // read of the old value, by the id of that read.
  std::map<OpId, PlannedOp> pending_merges_;
  std::map<OpId, bool> had_element_;  // what that read has shown, by change
  // While an index is created.
  std::unique_ptr<client::IndexRunner> index_runner_;
  // Made for the first transaction.
  std::unique_ptr<client::UpdateRunner> updates_;
  // Made for the first time to live.
  std::unique_ptr<ExpiryReader> expiry_reader_;
  std::optional<HeldLock> lock_;  // used by the next `lock` txn
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_SIM_CLIENT_H_
