// `serve`: runs one server of a user's Simulation as a real process.
#ifndef WR_SIM_CLI_LIBRARY_SERVE_H_
#define WR_SIM_CLI_LIBRARY_SERVE_H_

#include <string>
#include <vector>

#include "sim/systems/library/wringer.h"

namespace wringer::sim {

// `words` follow "serve" on the command line. Returns the exit code: 1 after a
// broken invariant or an exception, 2 after a wrong word. Otherwise it runs
// until it is killed.
int Serve(const Simulation::Parts& parts, std::vector<std::string> words);

}  // namespace wringer::sim

#endif  // WR_SIM_CLI_LIBRARY_SERVE_H_
