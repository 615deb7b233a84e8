// Finds certificates that are newer than the default start date. TLS libraries
// reject them with errors that seldom mention the clock.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_CERTIFICATE_DATES_H_
#define WR_SIM_SYSTEMS_PROGRAMS_CERTIFICATE_DATES_H_

#include "absl/status/status.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Fails if the scenario has no `start_date`, and a PEM certificate is not yet
// valid on the default one. It reads [[files]], and the small files nearest to
// the top of each host path that the scenario names.
absl::Status CheckCertificateDates(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_CERTIFICATE_DATES_H_
