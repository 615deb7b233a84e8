// The fault "partition" cuts links. The fault "link" degrades links (delay,
// loss, ...) or holds their messages back.
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "sim/world/core/rounded_time.h"
#include "sim/world/fault/injector.h"

namespace wringer::sim {
namespace {

LinkFault ToLinkFault(const FaultSpec& fault, std::uint64_t key) {
  LinkFault result;
  result.random_key = RandomKey(key, PurposeId("fault.link"));
  if (fault.kind == FaultKind::kPartition) return result;
  const LinkParams& link = fault.link;
  result.kind = link.hold ? LinkFault::Kind::kHold : LinkFault::Kind::kDegraded;
  result.degradation = {
      .latency = {link.delay.low, link.delay.high, link.delay.tail},
      .delayed_ppm = link.stragglers.value_or(1'000'000),
      .loss_ppm = link.loss,
      .duplicate_ppm = link.duplicate,
      .reorder_ppm = link.reorder,
      .bytes_per_second = link.bandwidth,
  };
  return result;
}

class LinkInjector : public Injector {
 public:
  explicit LinkInjector(const InjectorContext& context) : context_(context) {}

  void Begin() override {
    id_ = context_.cluster->network().AddFault(
        ToLinkFault(context_.fault->pinned, context_.random_key),
        context_.fault->links);
  }

  void End() override { context_.cluster->network().RemoveFault(id_); }

  FaultEffect effect() const override {
    FaultEffect result;
    if (context_.fault->links.empty()) {
      result.mask_reason = "no link between these nodes";
      return result;
    }
    const LinkFaultEffect& effect = context_.cluster->network().effect(id_);
    Add(&result, effect.stopped, "dropped");
    Add(&result, effect.reset, "lost in flight");
    Add(&result, effect.held, "held");
    Add(&result, effect.lost, "lost");
    Add(&result, effect.duplicated, "duplicated");
    Add(&result, effect.reordered, "reordered");
    Add(&result, effect.corrupted, "corrupted");
    Add(&result, effect.delayed, "delayed");
    if (effect.delayed > 0) {
      const auto count = static_cast<Nanos>(effect.delayed);
      absl::StrAppend(&result.text, " (by ",
                      RoundedTime(effect.delay_total / count), " on average)");
    }
    Add(&result, effect.throttled, "throttled");
    result.lingered_for = effect.lingered_for;
    return result;
  }

 private:
  static void Add(FaultEffect* effect, std::uint64_t count, Slice what) {
    if (count == 0) return;
    effect->count += count;
    absl::StrAppend(&effect->text, effect->text.empty() ? "" : ", ",
                    Pluralize(count, "message"), " ", what);
  }

  InjectorContext context_;
  LinkFaultId id_;
};

}  // namespace

std::unique_ptr<Injector> NewNetworkInjector(const InjectorContext& context) {
  return std::make_unique<LinkInjector>(context);
}

}  // namespace wringer::sim
