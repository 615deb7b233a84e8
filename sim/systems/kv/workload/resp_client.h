// A workload client that uses the Redis protocol (RESP).
//
//   SimClient ── operations ──> RespClient ── bytes ──> gateway::Connection
//             <── completions ─            <── replies ─       │
//                                              client::MultiGroupClient ──> bus
//
// The gateway runs inside the simulated client, just as it runs inside the node
// in a real process. It has no sockets, and none of the parts that serve many
// connections together: gateway::Lanes and gateway::Shortcuts. Operations that
// are submitted in one event are sent together, sometimes as a transaction.
// Their bytes arrive in pieces, and sometimes the connection breaks.
//
// The outcome and the value of an operation are taken from the RESP reply. So a
// wrong reply, or the reply to another command, is recorded in the history.
// RESP does not carry tags, log positions, levels and nodes. These are taken
// from the cluster's response to the gateway.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_RESP_CLIENT_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_RESP_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/client/multi_group_client.h"
#include "engine/env/env.h"
#include "engine/server/gateway/connection.h"
#include "engine/server/gateway/gateway.h"
#include "engine/server/resp/reply.h"
#include "sim/systems/kv/workload/key_positions.h"

namespace wringer::sim {

class RespClient final : private gateway::Cluster,
                         private gateway::ReplySink,
                         private gateway::GatewayHost,
                         private client::CompletionSink,
                         private env::TimerTarget {
 public:
  // `env` and `sink` must outlive the client. `large_value`: the size that a
  // GET may return, if that can exceed the limit of a transaction; otherwise 0.
  RespClient(const client::ShardedOptions& options, OpId first_txn,
             wire::WriteLevel write_level, wire::ReadLevel read_level,
             std::uint64_t large_value, env::Env* env,
             client::CompletionSink* sink);
  ~RespClient() override;

  // Registers as receiver of the bus.
  void Start() { client_.Start(); }
  // Never calls the sink before it returns. REQUIRES: Start() was called, and
  // `operation` is a get, put or delete.
  void Submit(client::Operation operation);
  // From now on, the client no longer breaks its connection at random.
  void KeepConnections() { breaks_connections_ = false; }
  // True if all groups know the outcomes of this client's transactions.
  bool idle() const { return client_.open_transactions() == 0; }

 private:
  struct Command {
    client::Operation operation;
    // The cluster's response. Outcome and value are taken from the RESP reply.
    client::Completion completion;
  };
  // What the next reply answers.
  enum class ReplyKind : std::uint8_t {
    kAcknowledgement,  // HELLO, MULTI, or a command between MULTI and EXEC
    kCommand,          // the oldest command
    kTransaction,      // EXEC: the oldest `AwaitedReply::commands` commands
  };
  struct AwaitedReply {
    ReplyKind kind = ReplyKind::kAcknowledgement;
    std::size_t commands = 0;  // kTransaction
  };
  // An operation that the cluster executes for the gateway.
  struct RunningOp {
    gateway::OperationSink* sink = nullptr;
    std::uint64_t connection = 0;
    std::size_t commands = 0;
  };

  void Connect();
  // Breaks the connection and opens a new one. Every write without a reply gets
  // an unknown outcome.
  void Disconnect();
  void SendUnsentCommands();
  void DeliverFragment();
  void ContinueLater(Nanos pause);
  void OnTimer(std::uint64_t cookie) override;

  // gateway::ReplySink.
  std::string* output() override { return &replies_; }
  void OnReplies(bool last) override;
  void HandleReply(const resp::Reply& reply);
  // Completes the oldest command with `reply`.
  void CompleteOldestCommand(const resp::Reply& reply);
  // True if the oldest command has waited longer than kPatience.
  bool OldestCommandTimedOut() const;

  // gateway::Cluster.
  void Submit(std::uint64_t lane_hint, client::Operation operation,
              gateway::OperationSink* sink) override;
  OpId ReserveOpIds(std::size_t count) override;
  std::size_t TagWithCommandIds(client::Operation* operation) const;
  void OnCompleted(client::Completion& completion) override;
  void RecordExecution(const client::Completion& completion,
                       std::size_t commands);
  // Sets reply->since to the version of the shard table in which the group got
  // `key`. `routed`: the version that was used to choose the group.
  void SetOwnershipEpoch(Slice key, ShardEpoch routed,
                         wire::ClientReply* reply);

  // gateway::GatewayHost. The workload does not send INFO.
  std::vector<Section> Info() override { return {}; }

  env::Env* const env_;
  client::CompletionSink* const sink_;
  const std::uint64_t large_value_bytes_;
  client::MultiGroupClient client_;
  KeyPositions positions_;
  gateway::Gateway gateway_;
  RandomStream random_;
  OpId next_op_id_;
  env::TimerId timer_;
  bool breaks_connections_ = true;

  std::vector<client::Operation> unsent_;  // submitted, not sent yet
  std::string requests_;                   // sent, not arrived yet
  std::string replies_;
  std::deque<AwaitedReply> awaited_replies_;
  // Sent and not answered, oldest first. The cluster has executed the first
  // `executed_count_` of them.
  std::deque<Command> commands_;
  std::size_t executed_count_ = 0;
  std::map<OpId, RunningOp> running_;
  std::uint64_t connection_count_ = 0;  // so far
  // The connection for which the gateway submits operations now. It may be a
  // broken connection whose unfinished command needs a further operation.
  std::uint64_t submitting_connection_ = 0;
  std::optional<gateway::Connection> connection_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_RESP_CLIENT_H_
