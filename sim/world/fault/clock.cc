// The faults clock-step, clock-drift and clock-freeze. Their effect, for the
// ledger, is how far they moved the node's clock against true time.
#include <cstdlib>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/world/core/rounded_time.h"
#include "sim/world/fault/injector.h"

namespace wringer::sim {
namespace {

constexpr std::int64_t kPpbPerPpm = 1000;

// Sets the clocks for the node's faults of `kind`. The latest drift decides the
// rate, and the clocks stop until the last freeze ends.
void ApplyClockFaults(FaultKind kind, const NodeFaults& faults,
                      NodeRuntime* runtime) {
  const FaultSpec* const latest = faults.Latest(kind);
  if (kind == FaultKind::kClockDrift) {
    runtime->SetDrift(latest != nullptr ? latest->rate * kPpbPerPpm
                                        : faults.base_drift_ppb);
  } else if (latest != nullptr) {
    runtime->Freeze();
  } else {
    runtime->Unfreeze();
  }
}

class ClockInjector : public Injector {
 public:
  explicit ClockInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    const FaultSpec& fault = context_.fault->pinned;
    for (const NodeId node : context_.fault->nodes) {
      NodeRuntime* runtime = context_.cluster->Runtime(node);
      if (runtime == nullptr) continue;
      victims_.push_back({runtime, Error(*runtime)});
      context_.cluster->NoteClockFault(node, fault);
      if (fault.kind == FaultKind::kClockStep) {
        runtime->StepWall(fault.by);
        continue;
      }
      NodeFaults& faults = context_.FaultsOn(node);
      if (!faults.Has(FaultKind::kClockDrift)) {
        faults.base_drift_ppb = runtime->drift();
      }
      faults.Add(&fault);
      ApplyClockFaults(fault.kind, faults, runtime);
    }
    if (fault.kind == FaultKind::kClockStep) shift_ = Shift();
  }

  void End() override {
    const FaultKind kind = context_.fault->pinned.kind;
    if (kind == FaultKind::kClockStep) return;
    shift_ = Shift();
    ended_ = true;
    for (const Victim& victim : victims_) {
      NodeFaults& faults = context_.FaultsOn(victim.runtime->id());
      faults.Remove(&context_.fault->pinned);
      ApplyClockFaults(kind, faults, victim.runtime);
    }
  }

  FaultEffect effect() const override {
    const FaultKind kind = context_.fault->pinned.kind;
    Nanos shift = shift_;
    if (kind != FaultKind::kClockStep && !ended_) shift = Shift();
    FaultEffect effect;
    effect.count = static_cast<std::uint64_t>(std::llabs(shift));
    if (shift == 0) return effect;
    effect.text = absl::StrCat("wall clock ", shift > 0 ? "ahead" : "behind",
                               " by ", RoundedTime(std::llabs(shift)));
    return effect;
  }

 private:
  struct Victim {
    NodeRuntime* runtime = nullptr;
    Nanos error_before = 0;
  };

  // The node's wall clock minus true time, plus a constant.
  Nanos Error(const NodeRuntime& runtime) const {
    return runtime.Wall() - context_.cluster->world().now();
  }
  // The greatest shift among the nodes that were hit.
  Nanos Shift() const {
    Nanos greatest = 0;
    for (const Victim& victim : victims_) {
      const Nanos shift = Error(*victim.runtime) - victim.error_before;
      if (std::llabs(shift) > std::llabs(greatest)) greatest = shift;
    }
    return greatest;
  }

  InjectorContext context_;
  std::vector<Victim> victims_;
  Nanos shift_ = 0;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<Injector> NewClockInjector(const InjectorContext& context) {
  return std::make_unique<ClockInjector>(context);
}

}  // namespace wringer::sim
