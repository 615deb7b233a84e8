// The command line of a program that tests the user's own C++ code.
#include "sim/cli/command_line.h"
#include "sim/cli/library/serve.h"
#include "sim/systems/library/simulated.h"
#include "sim/systems/library/wringer.h"

namespace wringer {

int Simulation::Main(int argc, char** argv) const {
  WR_CHECK_MSG(parts_.servers > 0, "call Servers() first");
  if (argc > 1 && Slice(argv[1]) == "serve") {
    return sim::Serve(parts_, {argv + 2, argv + argc});
  }
  const sim::LibrarySystem system(&parts_);
  const sim::SystemRegistration known(&system,
                                      sim::SystemRegistration::kDefault);
  return cli::MainOfOneSystem(argc, argv);
}

}  // namespace wringer
