#include "sim/systems/kv/run/detector_agreement.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

DetectorAgreement::DetectorAgreement(const Scenario& scenario,
                                     const std::vector<const SimNode*>& core) {
  const DetectorOptions& spec = Kv(scenario).replication.detector;
  // The SWIM failure detector (swim_detector.h) probes one node per interval.
  // After it has probed all nodes, it needs more time to spread the result.
  const auto round = static_cast<Nanos>(ReplicasOf(scenario).size() + 1);
  timeout_ =
      std::max(scenario.run.settle, 2 * (round * spec.interval + spec.timeout));
  for (const SimNode* of : core) {
    for (const SimNode* about : core) {
      if (of != about) remaining_suspicions_.push_back({of, about});
    }
  }
}

bool DetectorAgreement::Reached() {
  std::erase_if(remaining_suspicions_, [](const Suspicion& opinion) {
    return !opinion.observer->serving() || !opinion.suspect->serving() ||
           !opinion.observer->first_replica().Suspects(opinion.suspect->id());
  });
  return remaining_suspicions_.empty();
}

std::string DetectorAgreement::DescribeFalseSuspicion() const {
  if (remaining_suspicions_.empty()) return "";
  return absl::StrCat(
      NodeName(remaining_suspicions_[0].observer->id()), " considers ",
      NodeName(remaining_suspicions_[0].suspect->id()), " dead");
}

}  // namespace wringer::sim
