// Finds the first event in which two runs differ.
//
// Two runs of one (build, scenario, seed) must give one digest. A run saves its
// digest at regular intervals (DigestCheckpoint). FirstDifference() returns the
// window of events between the last equal digest and the first differing one.
// Repeat both runs, each with a WindowRecorder; then CompareWindows() finds the
// event.
//
//   EventWindow w = *FirstDifference(TrailOf(a), TrailOf(b));
//   WindowRecorder left(w), right(w);    // rerun with each as an observer,
//   ... RunUntil(...) until left.full()  // stop early when full
//   Divergence d = CompareWindows(left, right);
//   std::puts(DivergenceText(d).c_str());
#ifndef WR_SIM_WORLD_CORE_DIVERGENCE_H_
#define WR_SIM_WORLD_CORE_DIVERGENCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/core/world.h"

namespace wringer::sim {

// The digests of a run, kept for comparison with another run.
struct DigestTrail {
  std::vector<DigestCheckpoint> checkpoints;
  std::uint64_t events_run = 0;
  std::uint64_t digest = 0;
};
DigestTrail TrailOf(const World& world);

// The runs are equal up to event number `after`, and differ at event `last` or
// earlier.
struct EventWindow {
  std::uint64_t after = 0;
  std::uint64_t last = 0;
};

// Returns nullopt if the runs are equal. REQUIRES: both runs used the same
// mark_shift.
std::optional<EventWindow> FirstDifference(const DigestTrail& left,
                                           const DigestTrail& right);

// Keeps the records of a window while a run is repeated.
class WindowRecorder : public WorldObserver {
 public:
  explicit WindowRecorder(EventWindow window) : window_(window) {}
  void AfterEvent(const EventRecord& event) override;
  // True once the window has passed: the run may stop.
  bool full() const { return full_; }
  EventWindow window() const { return window_; }
  const std::vector<EventRecord>& events() const { return events_; }

 private:
  EventWindow window_;
  bool full_ = false;
  std::vector<EventRecord> events_;
};

struct Divergence {
  // Number of the first event that differs. 0: the repeated runs were equal, so
  // the difference was not reproduced.
  std::uint64_t event_number = 0;
  // This event in each run; nullopt if that run had already ended.
  std::optional<EventRecord> left;
  std::optional<EventRecord> right;
  // The last events that both runs have in common, oldest first.
  std::vector<EventRecord> common_events;
};

// REQUIRES: both recorded the same window.
Divergence CompareWindows(const WindowRecorder& left,
                          const WindowRecorder& right);

// Formats the common events, then the differing event of each run.
std::string DivergenceText(const Divergence& divergence);

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_DIVERGENCE_H_
