// A kind of fault: the wall clock of a node repeats one second, as in a leap
// second.
#include <memory>

#include "absl/strings/str_cat.h"
#include "sim/world/fault/injector.h"

namespace wringer::sim {
namespace {

class LeapSecond : public Injector {
 public:
  explicit LeapSecond(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    for (const NodeId node : context_.fault->nodes) {
      NodeRuntime* runtime = context_.cluster->Runtime(node);
      if (runtime == nullptr) continue;
      runtime->StepWall(-kSecond);
      ++clocks_;
    }
  }
  void End() override {}
  FaultEffect effect() const override {
    FaultEffect effect;
    effect.count = clocks_;
    if (clocks_ > 0) effect.text = absl::StrCat(clocks_, " s repeated");
    return effect;
  }

 private:
  InjectorContext context_;
  std::uint64_t clocks_ = 0;
};

}  // namespace

std::unique_ptr<Injector> NewToyInjector(const InjectorContext& context) {
  return std::make_unique<LeapSecond>(context);
}

}  // namespace wringer::sim
