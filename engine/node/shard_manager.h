// Carries out the tasks of the directory: moves and merges shards, up to two at
// a time.
//
// Every node that may have a replica of group 1 has a manager, but only the
// manager on the leader of group 1 is active. It acts as a client of all
// groups. It keeps no important state in memory: the directory has the task,
// and the logs of the shard's old and new group have the progress
// (engine/shard/mover.h). So when the leader changes, the manager on the new
// leader continues. The old manager may still be running then; the groups
// refuse its steps because its term is older, or treat them as already done.
#ifndef WR_ENGINE_NODE_SHARD_MANAGER_H_
#define WR_ENGINE_NODE_SHARD_MANAGER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/client/sharded_client.h"
#include "engine/env/env.h"
#include "engine/node/member_replacer.h"
#include "engine/node/options.h"
#include "engine/node/send_only_bus.h"
#include "engine/node/shard_balancer.h"
#include "engine/replica/replica.h"
#include "engine/shard/mover.h"

namespace wringer::node {

class ShardManager final : public env::MessageReceiver,
                           private client::CompletionSink,
                           private env::TimerTarget {
 public:
  // `env` must outlive the manager.
  ShardManager(const ShardManagerOptions& options, env::Env* env);

  // Sets this node's replica of group 1, which must live until the next call.
  // If `directory` is null, the node has none and the manager is idle. The
  // manager itself lives as long as the process, because its sessions and
  // operation ids must not repeat.
  void SetDirectory(const replica::Replica* directory);
  // Takes the replies of the groups.
  void OnMessage(NodeId from, Slice bytes) override;
  // Handles and answers a node's report (node_reporter.h). Returns false if
  // this manager is not active, does not replace members, or `body` is
  // malformed.
  bool OnReport(NodeId from, Slice body);

 private:
  void OnTimer(std::uint64_t cookie) override;
  void OnCompleted(client::Completion& completion) override;
  // Returns the term in which this node leads group 1, or 0 if it does not
  // lead.
  Term LeaderTerm() const;
  // Drops all work of the old term. Starts work for `term` unless it is 0.
  void SwitchToTerm(Term term);
  // Checks whether the leader's term has changed, and looks for new tasks.
  void Poll();
  void Begin();
  void ReadTasks();
  // Starts a mover for each running task that has none on this node.
  void BeginTasks();
  void BeginTask(const shard::Task& task);
  // Null if the mover with this number was dropped.
  shard::Mover* FindMover(std::uint64_t mover);
  // These perform the next step of a mover. REQUIRES: Find(mover) != nullptr.
  void RunMoverStep(std::uint64_t mover);
  void ScheduleMoverStep(std::uint64_t mover);  // after a pause
  void Submit(std::uint64_t mover, const shard::Step& step);
  void OnStepResponse(const client::Completion& completion);
  void PublishMove(std::uint64_t mover);
  void FinishMove(std::uint64_t mover);
  void RestartMove(std::uint64_t mover);
  void Log(Slice event, const shard::Mover& mover) const;

  const ShardManagerOptions options_;
  SendOnlyBus bus_;
  env::Env env_;
  const replica::Replica* directory_replica_ = nullptr;
  env::TimerId poll_timer_{};  // for the next Poll()
  OpId last_op_;
  // Created when the replica becomes leader for the first time.
  std::unique_ptr<client::ShardedClient> client_;
  std::optional<ShardBalancer> balancer_;   // only while this node leads
  std::optional<MemberReplacer> replacer_;  // only while this node leads

  Term term_;  // term as leader of group 1; 0: not the leader
  // Log index of group 1 at which the tasks were read.
  LogIndex tasks_read_at_index_;
  bool reading_tasks_ = false;  // the tasks are being read
  // One mover for each running task, by the mover's number. Replies for dropped
  // movers are ignored.
  std::map<std::uint64_t, shard::Mover> movers_;
  // Number of the newest mover in this process.
  std::uint64_t last_mover_id_ = 0;
  std::uint64_t finished_tasks_ = 0;  // number of finished tasks
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_SHARD_MANAGER_H_
