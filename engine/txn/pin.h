// Stops the writes of several groups for a moment, so that a query can read all
// these groups at one point in time.
//
// A pin is a transaction that locks every key of its groups against writes.
// Once every group has confirmed its lock, their newest states belong to one
// moment. The caller then reads the first page of each group, and releases the
// pin. That takes some milliseconds. Each group keeps its state for the later
// pages.
//
// A pin first sends each group a probe, which changes nothing. So if one group
// is down or overloaded, the pin locks no other group. A leader holds the probe
// back until the operations that waited for locks before it are done
// (engine/replica/locks/lock_queue.h).
//
// The pin cannot lock a group while transactions hold locks there, and under
// load some always do. So the group refuses new writers as soon as the pin
// arrives. The pin retries a few times, until the running transactions end.
//
// If the caller dies, the leaders of the groups end the pin after a second,
// like any transaction. If a group has ended the pin before Release, or does
// not answer Release, a write may have happened between the reads (kBroken).
//
// This class does no I/O: the caller sends the steps.
#ifndef WR_ENGINE_TXN_PIN_H_
#define WR_ENGINE_TXN_PIN_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/txn/step.h"

namespace wringer::txn {

class Pin {
 public:
  enum class State : std::uint8_t {
    kProbing,  // no writes are stopped yet
    kLocking,
    kHeld,       // read now, then call Release
    kRefused,    // a group has locked keys or is down: try again
    kReleasing,  // the groups have not answered yet
    kReleased,   // the reads made during kHeld belong to one moment
    kBroken,     // the reads may belong to different moments
  };

  // `txn` is a transaction number. REQUIRES: `groups` is sorted.
  Pin(OpId txn, std::vector<GroupId> groups);

  State state() const { return state_; }
  // Returns the steps to send now.
  std::vector<std::pair<GroupId, Step>> TakeSteps();
  // `result` is null if the group did not respond, or has refused the step.
  void OnResponse(GroupId group, const StepResult* result);
  // Call when the first pages have arrived, or are no longer needed.
  void Release();

 private:
  Step MakePrepareStep() const;
  Step MakeForgetStep() const;
  void Send(const Step& step);

  const OpId txn_;
  std::vector<GroupId> groups_;  // groups that may hold locks
  State state_ = State::kProbing;
  std::size_t pending_responses_ = 0;  // answers that are missing
  bool all_voted_yes_ = true;
  std::size_t retries_left_;  // retries left for groups that answer kLocked
  std::vector<std::pair<GroupId, Step>> steps_to_send_;
};

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_PIN_H_
