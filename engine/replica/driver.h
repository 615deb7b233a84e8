// Executes the outputs of the replication model in the required order, and
// passes completions back to the model as inputs.
//
// The outputs of the model are collected in a replication::Ready. Only this
// class defines their order, which follows the fields of Ready:
//   1. Data that must become durable goes to the disk.
//   2. Messages and replies are sent, now or when their promise holds.
//   3. The execution of log entries continues; then all other outputs follow.
// If the model takes a step meanwhile, its outputs go into the next Ready.
//
// No function here yields: parts that may wait have fibers of their own.
#ifndef WR_ENGINE_REPLICA_DRIVER_H_
#define WR_ENGINE_REPLICA_DRIVER_H_

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/log_store/log_store.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/lock_waiters.h"
#include "engine/replica/parts.h"
#include "engine/replica/promises.h"
#include "engine/replica/responder.h"

namespace wringer::replica {

class Driver final : public Host,
                     public log_store::LogStoreListener,
                     private env::TimerTarget {
 public:
  explicit Driver(ReplicaComponents* parts);

  // Gives the model its first input. REQUIRES: all parts are built and loaded.
  void Start(replication::Start start);
  // Gives the model a request that passed the node's limits.
  void Submit(NodeId from, wire::ClientRequest request, Slice payload,
              const Admission::AdmittedRequest& admitted = {});
  // If `request` asks for locks or is the probe of a pin (locks/lock_queue.h),
  // takes it over and returns true. Its client waits for `timeout`.
  bool HandleLockRequest(NodeId from, wire::ClientRequest& request,
                         Nanos timeout);
  // Refuses a request with `outcome`, or with kNoSpace if the node has halted
  // because its disk is full.
  void Refuse(NodeId from, const wire::ClientRequest& request,
              wire::Outcome outcome);

  // Stops all work like Halt, but for a normal shutdown.
  void Close() {
    if (!halted_) StopParts();
  }

  Admission& admission() { return admission_; }
  Responder& responder() { return responder_; }

  bool started() const { return started_; }
  bool halted() const { return halted_; }
  std::size_t open_requests() const { return responder_.open_requests(); }
  ResourceUsage resource_usage() const;
  // Increases with each step of the model and each callback of the log store.
  // While it is unchanged, observers see no change in the model or the log.
  std::uint64_t change_count() const { return change_count_; }

  // Like Step, but saves a move of the input.
  template <typename Body>
  void StepWith(Body body) {
    ProcessInput({.now = Now(), .body = std::move(body)});
  }

  // Host.
  void Step(replication::InputBody body) override { StepWith(std::move(body)); }
  bool IsAwaited(LogPosition position) const override {
    return responder_.IsAwaited(position);
  }
  void OnExecuted(const replication::LogEntry& entry,
                  const session::Result& result) override;
  void OnPurging(LogPosition position,
                 const std::vector<Tombstone>& tombstones) override;
  void OnAppliedUpTo(LogPosition applied) override;
  void OnSnapshotInstalling(LogPosition at) override;
  void OnSnapshotInstalled(LogPosition at, bool ok) override;
  void OnSnapshotCorrupt(const absl::Status& why) override;
  void OnScrubbed() override;
  void OnLogRestarting() override;
  bool DropIfExpired(replication::Ticket ticket) override;
  void OnRead(replication::Ticket ticket,
              absl::StatusOr<ReadResult> response) override;
  void OnMerged(replication::StoreOpId op,
                const replication::Version& winner) override;
  bool WatchesStore() const override {
    return parts_->observer->watches_store();
  }
  void OnStoreChanged(Slice stored_key,
                      const replication::VersionedValue* held) override;
  void OnStoreRead(Slice key, const replication::VersionedValue* held) override;
  void OnMergeFailed(replication::StoreOpId op) override;
  void Halt(const absl::Status& why) override;
  void OnStorageEngineFailed(const absl::Status& why) override;

  // log_store::LogStoreListener.
  void OnDurable(const log_store::DurablePoint& mark) override;
  void OnWritten() override;
  void OnLogError(const absl::Status& status) override;

 private:
  void OnTimer(std::uint64_t cookie) override;
  replication::ClockReadings Now() const;
  // Steps the model and carries out its outputs. Does nothing before the start
  // and after a halt.
  void ProcessInput(const replication::Input& input);

  // These execute the parts of a Ready, in this order.
  void ExecuteOutputs(replication::Ready& ready);
  void Persist(replication::Ready& ready);
  void PersistMeta(replication::Ready& ready);
  void SendOutputs(replication::Ready& ready);
  void ResumeApplying(replication::Ready& ready);
  void HandleSnapshotOutputs(replication::Ready& ready);

  // Sends one output if its promise holds, keeps it for later if not yet, and
  // drops it if the promise can never hold. Instead of a dropped reply, the
  // client gets kUnknown.
  template <typename Output>
  void SendOrHold(Output& output);
  void SendFulfilledOutputs();
  void SendNow(replication::Send& send);
  void SendNow(replication::Reply& reply);
  void ReportWriteAck(const OpenRequest& open, const wire::ClientReply& reply);
  void DropUnfulfillable(Promises::Outputs& broken);
  void AwaitApply(replication::ReplyAfterApply waiter);
  void StartRead(const replication::Read& read);
  void FinishConfirmedRead(const replication::ReadConfirmation& verdict);
  void SetTimer(const replication::TimerCommand& command);
  void Fetch(const replication::Fetch& fetch);
  void DropPrefix(LogPosition upto);
  void ReportRoleChange();
  // Frees resources that an idle replica would otherwise hold until its next
  // write.
  void CleanUp(Nanos now);
  void SendUrgentHeartbeats();
  // Schedules ServeLockQueue in a later event, if any transaction is queued.
  void ScheduleLockQueue(Nanos after = 0);
  void ServeLockQueue();
  // Answers a lock request that reads nothing.
  void ReplyToLockRequest(NodeId from, const wire::ClientRequest& request);
  // Stops all parts, drops the outputs that wait for promises, and fails all
  // open requests.
  void StopParts();
  void ReportHalt(const absl::Status& why, bool diverged = false);
  // Whether the data lost by `failure` can be restored from other replicas.
  bool IsRestorable(const absl::Status& failure) const;
  // Halts, because this replica has executed entries that the group has lost.
  // If other replicas can restore the data, first renames the directories of
  // the log and the storage engine (quarantine.h).
  void OnDiverged();
  // Renames the directory of the storage engine (quarantine.h). With
  // `was_complete`, the data in it has replaced all earlier copies. May yield.
  absl::Status SetStateAside(bool was_complete);
  // Removes the renamed directories of the storage engine once the replica has
  // got its data back.
  void RemoveQuarantineIfRestored();

  ReplicaComponents* const parts_;
  bool started_ = false;
  bool durable_before_start_ = false;
  // The model will cut the log because it is corrupt, or has no state to
  // continue. Other replicas may be unable to replace these entries.
  bool hides_next_truncation_ = false;
  bool started_without_data_ = false;
  bool halted_ = false;
  bool halted_by_full_disk_ = false;  // halted because the disk is full

  // The model writes to one Ready while the other is being executed.
  std::array<replication::Ready, 2> ready_buffers_;
  replication::Ready* collecting_ = &ready_buffers_[0];
  replication::Ready* executing_ = &ready_buffers_[1];
  bool in_output_loop_ = false;
  // The model may have new outputs in `collecting_`.
  bool may_have_outputs_ = false;
  std::uint64_t change_count_ = 0;
  Nanos clean_up_at_ = 0;

  Admission admission_;
  Responder responder_;
  LockWaiters lock_waiters_;
  Promises promises_;
  std::array<env::TimerId, replication::kMaxTimers> timers_{};
  env::TimerId lock_timer_;
  RoleChanged last_role_;
  MetaVersion last_meta_;  // the last version given to the log store
  // Scratch buffers, kept as members to reuse their memory.
  std::vector<replication::Reply> executed_replies_;
  Promises::Outputs released_outputs_;
  Promises::Outputs unfulfillable_outputs_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_DRIVER_H_
