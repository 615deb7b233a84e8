// The example command lines that --help prints below the options.
#ifndef WR_SIM_CLI_EXAMPLES_H_
#define WR_SIM_CLI_EXAMPLES_H_

#include <string>

#include "engine/base/slice.h"

namespace wringer::cli {

// Returns "Examples:\n  wringer run ...", or "" if `command` has no examples.
std::string ExamplesOf(Slice command);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_EXAMPLES_H_
