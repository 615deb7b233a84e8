// Carries out the fault plan: fires faults at their time or when their trigger
// occurs, ends them, and writes the ledger.
//
// A trigger (a mark, a FaultEvent, a change of role) occurs in the middle of a
// node's step. The fault then fires in an event of its own at the same
// simulated time (plus `trigger.after`), when the node is between two steps. A
// target such as "leader" means the node that has this role when the fault
// fires. Each fault fires at most once: when its trigger has occurred
// `trigger.count` times.
#ifndef WR_SIM_WORLD_FAULT_FAULT_DRIVER_H_
#define WR_SIM_WORLD_FAULT_FAULT_DRIVER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/types.h"
#include "engine/env/trace.h"
#include "sim/scenario/fault_spec.h"
#include "sim/world/core/world.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/fault/injector.h"
#include "sim/world/fault/ledger.h"
#include "sim/world/fault/service_clock.h"

namespace wringer::sim {

struct FaultDriverOptions {
  // For the self-test: faults of this kind fire and do nothing, which the
  // ledger must report.
  std::optional<FaultKind> inert_kind;
  env::Trace* trace = nullptr;  // "fault.fire", "fault.end"
};

class FaultDriver {
 public:
  // `cluster` must outlive the driver. Replaces the world's on-mark hook if a
  // fault waits for a mark.
  FaultDriver(FaultTarget* cluster, std::vector<FaultSpec> plan,
              const FaultDriverOptions& options);
  ~FaultDriver();
  FaultDriver(const FaultDriver&) = delete;
  FaultDriver& operator=(const FaultDriver&) = delete;

  // Arms the timed faults. Call it once, when the clock of the scenario starts.
  void Start();
  // Ends all active faults and cancels the pending ones, so that the cluster
  // can recover.
  void HealAll() { HealAllBut({}); }
  // Like HealAll, but faults that hit only processes, clocks and disks of the
  // `lost` nodes stay in force.
  void HealAllBut(const std::set<NodeId>& lost);
  // A fault is permanent if it has no duration, or one of at least `load`. If
  // none is in force, returns false and does nothing. Otherwise acts like
  // HealAll, but the permanent faults stay, and repairs that they have already
  // triggered still happen.
  bool HealAllButPermanent(Nanos load);
  // Ends the faults with these ids if they are active, and cancels them if they
  // have not fired. The other faults keep their plan.
  void Withdraw(const std::vector<std::string>& ids);
  // From now on, no fault begins, and none ends unless it is withdrawn.
  void Freeze();
  // Ends all active faults. Those that become due within `length` wait until
  // then, or for the next occurrence of their trigger.
  void BeginQuietPeriod(Nanos length);
  // Fires a fault that is not in the plan, at once; its trigger is ignored.
  void FireNow(FaultSpec fault);
  // True if a crash or pause that HealAllBut left in force keeps the node from
  // running.
  bool IsKeptDown(NodeId node) const;
  // True if a fault has frozen the node's clock, so that none of its timers
  // fires.
  bool IsClockFrozen(NodeId node) const;

  // Valid until the next fault fires or ends.
  std::vector<const ResolvedFault*> ActiveFaults() const;
  // Grows whenever a fault fires or ends.
  std::uint64_t change_count() const { return change_count_; }

  // ---- triggers, which the deployment reports; cheap if no fault uses them
  // ----
  bool WaitsFor(FaultEvent event) const {
    return !faults_by_event_[std::size_t(event)].empty();
  }
  void OnEvent(FaultEvent event, NodeId node);
  // `node` became the leader, or a follower, of one of its groups.
  void OnRole(Role role, NodeId node);

  // A node has printed a line (kLog), or reached a mark of its own (kUserMark).
  void OnText(FaultTrigger::Kind kind, Slice text, NodeId node);
  // A thread of `node` will make the syscall `call` on `file` at the world's
  // time `at`. Returns true if it must wait until `release` is called, from a
  // later event. That may never happen if the run ends first.
  bool OnCall(Slice call, Slice file, NodeId node, Nanos at,
              std::function<void()> release);
  // Like OnCall, for a send of an external service. It counts as "write",
  // whatever its syscall is, and only for triggers that name this node.
  bool OnExternalSend(Slice socket, NodeId node, Nanos at,
                      std::function<void()> release);
  // Like OnCall, for a thread that will print `text`. Only stalls wait for it.
  bool OnOutput(Slice text, NodeId node, Nanos at,
                std::function<void()> release);
  // Like OnCall, for a thread that enters the function `name`.
  bool OnFunction(Slice name, NodeId node, Nanos at,
                  std::function<void()> release);
  // False if OnFunction will never return true for `name` again.
  bool WaitsForFunction(Slice name) const;
  // False until Start.
  bool started() const { return started_; }

  // Notes which operator commands have reached their goal. Call it regularly;
  // it does not change the run.
  void CheckCommands();

  // Updates the effects in the ledger; call it before reading them. There, the
  // readings that the service clock has reached become ordinary times.
  const Ledger& UpdateLedger();

 private:
  enum class State : std::uint8_t { kArmed, kScheduled, kActive, kOver };
  struct Fault {
    FaultSpec spec;
    std::uint64_t random_key = 0;
    State state = State::kArmed;
    std::uint64_t trigger_count = 0;  // occurrences of its trigger
    EventId event;                    // fires, ends or retries the fault
    NodeId triggered_on;
    std::function<void()> release_thread;  // set while it holds a thread
    ResolvedFault resolved;
    std::unique_ptr<Injector> injector;
  };

  static void OnMark(void* driver, Mark mark, NodeId node);
  static void OnFireEvent(void* driver, std::uint64_t index);
  static void OnEndEvent(void* driver, std::uint64_t index);
  static void OnRetryEvent(void* driver, std::uint64_t index);

  void Add(FaultSpec spec);
  // `reading` is the trigger's `at` or `from`. See ServiceClock::TimeOf.
  std::optional<Nanos> TimeOf(const FaultTrigger& trigger, Nanos reading) const;
  // Schedules the timed faults whose time is known, and holds back the others.
  void ScheduleTimedFaults();
  void UpdateServiceClock(FaultEvent event, NodeId node);
  FaultTrigger WithScenarioTime(FaultTrigger trigger) const;
  void StopTriggers();
  // Whether the node has an active fault for whose kind `of` returns true.
  bool HasActiveFault(NodeId node, bool (*of)(FaultKind)) const;
  static bool HitsOnly(const Fault& fault, const std::set<NodeId>& nodes);
  bool Matches(const FaultTrigger& trigger, NodeId node) const;
  // Returns true if the fault is now scheduled, for `delay` + trigger.after.
  // Unless it `may_fire`, a fault that is due waits for the next occurrence.
  bool OnTriggerOccurred(std::size_t index, NodeId node, Nanos delay = 0,
                         bool may_fire = true);
  // For a call or a function entry. The first of the triggers that it `meets`
  // and that is due gets the thread. Returns false if none is.
  bool HoldThread(absl::FunctionRef<bool(const FaultSpec&)> meets, Slice site,
                  NodeId node, Nanos at, std::function<void()> release);
  // Deactivates a fault that has not fired, or has ended.
  void Retire(Fault* fault);
  void Schedule(std::size_t index, Nanos at, void (*fn)(void*, std::uint64_t));
  void ScheduleFire(std::size_t index, Nanos at);
  // Does nothing unless a part of the command is still refused.
  void ScheduleRetry(std::size_t index);
  void Fire(std::size_t index);
  // Submits an operator command that the run requires. If the cluster refuses
  // it, schedules another attempt and returns false.
  bool TryCommand(std::size_t index);
  void End(std::size_t index);
  void Heal(const FaultSpec& heal, LedgerEntry* entry);
  void TriggerDependents(FaultTrigger::Kind kind, const Fault& cause);
  void TraceFault(Slice word, const LedgerEntry& entry);
  NodeId OldLeader() const;

  FaultTarget* cluster_;
  World* world_;
  FaultDriverOptions options_;
  // Has the same order as ledger_.entries(). Injectors point to its elements.
  std::deque<Fault> faults_;
  std::map<NodeId, NodeFaults> faults_by_node_;
  Ledger ledger_;
  // The indexes of the faults that each event or mark triggers, ascending.
  std::vector<std::size_t>
      faults_by_event_[std::size_t(FaultEvent::kShardGranted) + 1];
  std::vector<std::size_t> faults_by_mark_[kMaxMarks];
  // Those that satisfy WatchesProgram.
  std::vector<std::size_t> program_watchers_;
  std::vector<std::size_t> open_commands_;  // given, but not yet completed
  bool waits_for_mark_ = false;
  bool waits_for_fault_ = false;  // some fault waits for another one
  bool uses_service_clock_ = false;
  bool write_acked_ = false;  // at least once, maybe during the boot
  ServiceClock service_clock_;
  bool started_ = false;
  bool healed_ = false;
  Nanos quiet_until_ = 0;  // in the world's time
  std::uint64_t change_count_ = 0;
  // The last node that a fault targeted while it was the leader.
  NodeId last_targeted_leader_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_FAULT_DRIVER_H_
