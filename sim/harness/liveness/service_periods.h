// Divides the time in which clients run into periods, and records for each
// which requests had to succeed.
#ifndef WR_SIM_HARNESS_LIVENESS_SERVICE_PERIODS_H_
#define WR_SIM_HARNESS_LIVENESS_SERVICE_PERIODS_H_

#include <cstdint>
#include <vector>

#include "sim/harness/deployment.h"

namespace wringer::sim {

// A time in which no fault began or ended, and the waivers stayed the same.
struct ServicePeriod {
  reports::Interval time;
  ServiceRequirement requirement;
  bool fault_free = false;
  bool after_fault = false;  // some fault has fired before or at its start
};

class ServicePeriods {
 public:
  // Both arguments must outlive this object.
  ServicePeriods(Testbed* testbed, Deployment* deployment)
      : testbed_(*testbed), deployment_(*deployment) {}

  // Extends the last period to now, or begins a new one. Changes nothing in the
  // run.
  void Poll();
  // Begins a new period, because the runner has restarted nodes.
  void NoteRestart();

  // Never empty after the first Poll.
  const std::vector<ServicePeriod>& all() const { return periods_; }
  const ServicePeriod& current() const { return periods_.back(); }
  Nanos stable_since() const { return stable_since_; }  // see FaultState

 private:
  void Update(bool changed);

  Testbed& testbed_;
  Deployment& deployment_;
  std::vector<ServicePeriod> periods_;
  // FaultDriver::change_count at the last poll.
  std::uint64_t last_fault_change_count_ = 0;
  Nanos next_poll_ = 0;
  Nanos stable_since_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_SERVICE_PERIODS_H_
