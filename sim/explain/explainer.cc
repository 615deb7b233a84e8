#include "sim/explain/explainer.h"

#include "sim/harness/system/system.h"

namespace wringer::sim {

const Explainer& ExplainerOf(const Scenario& scenario) {
  static const Explainer kBlackBox;
  const Explainer* const own = SystemOf(scenario).explainer();
  return own != nullptr ? *own : kBlackBox;
}

}  // namespace wringer::sim
