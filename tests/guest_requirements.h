// Whether this machine can run the tests that start programs as nodes.
#ifndef WR_TESTS_GUEST_REQUIREMENTS_H_
#define WR_TESTS_GUEST_REQUIREMENTS_H_

#include <unistd.h>

#include <string>

#include "sim/linux/guests.h"

namespace wringer {

// Nodes see the host's /usr, but not a conda environment.
inline absl::Status CheckGuestRequirements() {
  for (const std::string path :
       {"/usr/bin/python3", "/usr/bin/redis-check-rdb"}) {
    if (::access(path.c_str(), X_OK) == 0) continue;
    return absl::NotFoundError(
        "the nodes of this test need " + path +
        "; install Python and Redis with the system's package manager");
  }
  return sim::guest::CheckHostCanRunGuests();
}

}  // namespace wringer

#endif  // WR_TESTS_GUEST_REQUIREMENTS_H_
