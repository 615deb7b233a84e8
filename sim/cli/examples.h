// The example command lines that --help prints below the options.
#ifndef WR_SIM_CLI_EXAMPLES_H_
#define WR_SIM_CLI_EXAMPLES_H_

#include <string>

#include "engine/base/slice.h"

namespace wringer::cli {

// "Examples:\n  wringer run ..."; "" if `command` has none.
std::string ExamplesOf(Slice command);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_EXAMPLES_H_
