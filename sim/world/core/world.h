// The world: one clock, one event queue, one digest, one thread.
//
// Everything that happens is an event at a simulated time. Events are totally
// ordered by (time, order of scheduling); an event runs to completion before
// the next begins, and the clock does not advance while an event runs. Worlds
// share nothing, so a campaign runs many of them in worker processes.
//
// Every event that runs is hashed into the digest: its time, kind, node,
// incarnation and the id of its request or message (`op`). Pointers, sizes and
// host time must never be hashed. Observers (trace, oracles, reports) schedule
// nothing and change no digest.
//
// An event may belong to a node. It then passes the node's gate when its time
// comes (gate.h): it is dropped if the node is down or if the event belongs to
// an earlier incarnation, and it waits while the node is paused or its CPU is
// busy. A dropped event never enters the digest; one that waits enters it when
// it runs.
#ifndef WR_SIM_WORLD_CORE_WORLD_H_
#define WR_SIM_WORLD_CORE_WORLD_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/run_context.h"
#include "engine/base/types.h"
#include "engine/fiber/fiber.h"
#include "sim/world/core/digest.h"
#include "sim/world/core/event.h"
#include "sim/world/core/event_queue.h"
#include "sim/world/core/flight_recorder.h"
#include "sim/world/core/node_table.h"

namespace wringer::sim {

// Why the loop stopped.
enum class StopReason : std::uint8_t {
  kDeadline,    // simulated time reached the deadline
  kIdle,        // no event can run, and no work is pending (set_work_pending)
  kDeadlock,    // no event can run, yet work is pending: a finding
  kEventLimit,  // more events than allowed: inconclusive
  kStopped,     // RequestStop()
  kPaused,      // the requested number of events has run
};

struct WorldOptions {
  std::uint64_t seed = 0;
  std::uint64_t max_events = ~std::uint64_t{0};
  // The digest is saved as a DigestCheckpoint every 2^checkpoint_shift events.
  int checkpoint_shift = 12;
  // Events kept for the analysis of failures; a power of two. A failed check
  // prints the last 16. A large ring would evict other data from the CPU cache.
  std::size_t flight_recorder_events = 32;
  // The source of fiber stacks. If null, the world has its own reserve.
  fiber::StackSlabCache* stacks = nullptr;
};

class NodeRuntime;

// An observer is called after every event. It must not schedule events, use
// random numbers or change the run. Oracles and WindowRecorder are observers.
class WorldObserver {
 public:
  virtual ~WorldObserver() = default;
  virtual void AfterEvent(const EventRecord& event) = 0;
};

class World : public RunContext {
 public:
  explicit World(const WorldOptions& options);
  // Ends every node first, so that no node leaves an event, a fiber or memory.
  ~World() override;
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  Nanos now() const { return now_; }
  // The time used in scenarios, ledgers and histories. It counts from
  // StartScenarioClock(), which is called when the load begins. Before that
  // call it equals now().
  Nanos scenario_now() const { return now_ - scenario_start_; }
  Nanos scenario_start() const { return scenario_start_; }
  void StartScenarioClock() { scenario_start_ = now_; }
  std::uint64_t seed() const { return options_.seed; }

  // O(1). Aborts on an event in the past, which is a bug of the simulator.
  [[gnu::always_inline]] EventId Schedule(const EventSpec& spec) {
    if (spec.at < now_) [[unlikely]] {
      AbortOnPastEvent(spec.at, spec.kind, spec.node);
    }
    return queue_.IdOf(queue_.AddUnchecked(spec));
  }
  // O(1); frees the event at once. False if the event has run, was cancelled or
  // never existed.
  [[gnu::always_inline]] bool Cancel(EventId id) {
    const EventIndex index = queue_.Find(id);
    if (index == 0) return false;
    if (queue_.at(index).state != EventState::kQueued) [[unlikely]] {
      return CancelWaitingEvent(index);
    }
    queue_.Discard(index);
    return true;
  }
  // Registers what to do when a gate drops an event whose function is `fn`,
  // because its node is down or has restarted. `dropped` gets the event's
  // object and arg, and frees what they own. It must schedule nothing. Not
  // called by Cancel.
  void AddDropHook(EventFn fn, EventFn dropped);

  // Runs events until simulated time `deadline` (inclusive) has been reached;
  // now() is then `deadline` unless the loop stopped for another reason. Runs
  // at most `events` events. Stopping and continuing does not change a run.
  StopReason RunUntil(Nanos deadline, std::uint64_t events = kAllEvents);
  // Moves the time on. REQUIRES: no event is pending.
  void IdleUntil(Nanos time) {
    WR_CHECK(queue_.idle() && time >= now_);
    now_ = time;
  }
  // Runs exactly one event. False if there is none. Neither RunOne nor RunUntil
  // may be called while an event runs.
  bool RunOne();
  static constexpr std::uint64_t kAllEvents = ~std::uint64_t{0};
  void RequestStop();

  std::uint64_t events_run() const { return events_run_; }
  std::uint64_t events_pending() const { return queue_.size(); }
  std::uint64_t digest() const { return digest_.value(); }
  const std::vector<DigestCheckpoint>& digest_checkpoints() const {
    return digest_.checkpoints();
  }
  // The last events, oldest first.
  std::vector<EventRecord> flight_record() const {
    return flight_recorder_.Read(events_run_);
  }

  // Nodes register themselves. Returns null if no node has this id.
  NodeRuntime* node(NodeId id) const { return nodes_.Find(id); }

  fiber::FiberPool& fibers() { return fibers_; }
  // A reserve of stacks to share with other worlds of this thread; may be null.
  fiber::StackSlabCache* stacks() const { return options_.stacks; }
  void AddObserver(WorldObserver* observer);
  void RemoveObserver(WorldObserver* observer);

  // Sets a function that is called when no event can run. It returns true if
  // work is still pending, such as a client's operation. Without this function,
  // every waiting fiber counts as pending work, even in an idle service.
  void set_work_pending(bool (*probe)(void* object), void* object);

  // Replay line printed with a failed check, e.g. "scripts/wringer run x.toml
  // --seed 0x7".
  void set_replay_line(std::string line);
  // Called on a failed WR_CHECK, after it was printed and before the abort.
  void set_on_check_failed(void (*hook)(void* object, const std::string& what),
                           void* object);
  // Called when a mark is reached (for `when = { mark = ... }` faults).
  void set_on_mark(void (*hook)(void* object, Mark mark, NodeId node),
                   void* object);

  // RunContext.
  void OnMark(Mark mark) override;
  [[noreturn]] void OnCheckFailed(const char* file, int line,
                                  const char* condition,
                                  const std::string& message) override;

 private:
  friend class NodeRuntime;
  friend class NodeTimers;
  friend class WorldScope;
  class LoopScope;

  // Runs a popped event, makes it wait at its node's gate, or drops it.
  void Dispatch(EventIndex index);
  void Run(EventIndex index);
  void Drop(EventIndex index);
  void NotifyObservers();
  // Drop or count the events bound to the node's current incarnation, including
  // the events that wait at the node's gate.
  void DropEventsOf(NodeRuntime* node);
  std::size_t CountEventsOf(const NodeRuntime& node) const;
  bool WorkPending() const;
  bool CancelWaitingEvent(EventIndex index);
  [[noreturn, gnu::cold, gnu::noinline]] void AbortOnPastEvent(
      Nanos at, EventKind kind, NodeId node) const;
  std::string FailureContextText() const;

  struct DropHook {
    EventFn fn;
    EventFn on_dropped;
  };

  const WorldOptions options_;
  Nanos scenario_start_ = 0;
  Nanos now_ = 0;
  std::uint64_t events_run_ = 0;
  NodeId current_node_;  // the node whose code runs now; kNoNode: the world
  bool in_loop_ = false;
  bool stop_requested_ = false;
  EventQueue queue_;
  EventDigest digest_;
  FlightRecorder flight_recorder_;
  NodeTable nodes_;
  fiber::FiberPool fibers_;
  std::vector<WorldObserver*> observers_;
  std::vector<DropHook> drop_hooks_;
  std::string replay_line_;
  void (*on_check_failed_)(void*, const std::string&) = nullptr;
  void* on_check_failed_object_ = nullptr;
  void (*on_mark_)(void*, Mark, NodeId) = nullptr;
  void* on_mark_object_ = nullptr;
  bool (*work_pending_)(void*) = nullptr;
  void* work_pending_object_ = nullptr;
};

// While a WorldScope exists, marks, mutants and failed checks are reported to
// `world`, and attributed to `node`. The event loop creates a WorldScope. Code
// that boots or destroys a node outside the loop must create one too.
class WorldScope {
 public:
  explicit WorldScope(World* world, NodeId node = kNoNode)
      : world_(world),
        previous_context_(SetCurrentRun(world)),
        previous_node_(world->current_node_) {
    world->current_node_ = node;
  }
  ~WorldScope() {
    world_->current_node_ = previous_node_;
    SetCurrentRun(previous_context_);
  }
  WorldScope(const WorldScope&) = delete;
  WorldScope& operator=(const WorldScope&) = delete;

 private:
  World* world_;
  RunContext* previous_context_;
  NodeId previous_node_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_WORLD_H_
