// Three forms of an event: as callers describe it (EventSpec), as the queue
// stores it (Event), and as it is recorded and printed (EventRecord).
#ifndef WR_SIM_WORLD_CORE_EVENT_H_
#define WR_SIM_WORLD_CORE_EVENT_H_

#include <cstdint>
#include <limits>
#include <string>
#include <type_traits>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

// A time that is never reached.
inline constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

// The kind of an event, for digest, trace and profile. Append only: the numbers
// are part of the digest format.
enum class EventKind : std::uint8_t {
  kNone = 0,
  kFiber = 1,      // a fiber starts or resumes
  kTimer = 2,      // a node's timer
  kDelivery = 3,   // a message reaches its receiver
  kDisk = 4,       // a disk request completes
  kWorkload = 5,   // a client acts
  kFault = 6,      // the nemesis acts
  kCluster = 7,    // boot, heal, end of a phase
  kWriteBack = 8,  // the page cache flushes
};
// "fiber", "timer", "delivery", ...
Slice EventKindName(EventKind kind);

// Identifies a scheduled event. It contains a generation number, so the id of
// an event that has run is recognised as stale. 0: no event.
using EventId = StrongInt<struct EventIdTag>;

// The callback of an event. It gets `object` and `arg` from the EventSpec.
using EventFn = void (*)(void* object, std::uint64_t arg);

struct EventSpec {
  Nanos at = 0;  // REQUIRES: >= now
  EventKind kind = EventKind::kNone;
  // kNoNode: the event belongs to no node, so it is never delayed or dropped
  // because a node is paused, busy or down (gate.h).
  NodeId node{};
  // The event is dropped if this incarnation of `node` has died. If 0, the
  // event goes to whichever incarnation is alive at that time, as a message
  // does.
  Incarnation incarnation{};
  std::uint64_t op = 0;  // stable id of the request or message, for the digest
  EventFn fn = nullptr;
  void* object = nullptr;
  std::uint64_t arg = 0;
  // Only for timers: the deadline on the node's monotonic clock, from which
  // `at` was computed (node_timers.h). 0: not a timer.
  Nanos deadline = 0;
};

// Identifies an event that has run. FlightRecorder keeps the latest records.
struct EventRecord {
  std::uint64_t number = 0;  // the first event that ran has number 1
  Nanos at = 0;
  EventKind kind = EventKind::kNone;
  NodeId node{};
  Incarnation incarnation{};
  std::uint64_t op = 0;

  bool operator==(const EventRecord&) const = default;
};
// "#48123  1.204500000 s  n2#3  timer 17".
std::string EventText(const EventRecord& event);
// "1.204500000": seconds with nine digits.
std::string TimeText(Nanos at);

// Index of an event in the slab (the EventQueue's array of Events); 0: none.
using EventIndex = std::uint32_t;

enum class EventState : std::uint8_t {
  kFree,
  kQueued,  // in the EventQueue's timing wheel
  kHead,    // in the wheel, and first in its node's wait line (gate.h)
  kHeld,    // in its node's wait line, not in the wheel
  kTaken,   // popped or unlinked; the caller must free or requeue it
};

// An element of the slab. It fills one cache line, and is moved by memcpy when
// the slab grows.
struct Event {
  Nanos at;
  EventFn fn;
  void* object;
  std::uint64_t arg;
  std::uint64_t op;
  EventIndex prev;  // previous event in the wheel slot or the wait line
  std::uint32_t generation;
  NodeId node;
  Incarnation incarnation;
  std::uint16_t slot;  // its slot in the timing wheel (event_queue.h)
  EventKind kind;
  EventState state;
  bool is_timer;  // EventQueue::deadline() is valid
};
static_assert(sizeof(Event) <= 64);
static_assert(std::is_trivially_copyable_v<Event>);

// A first-in-first-out list of events. The EventQueue stores the links.
struct EventList {
  EventIndex first = 0;
  EventIndex last = 0;
  bool empty() const { return first == 0; }
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_EVENT_H_
