// Files of the source tree that are compiled into the program, so that it works
// far from a checkout. wringer_embed (scripts/cmake) defines these functions.
#ifndef WR_SIM_CLI_START_EMBEDDED_FILES_H_
#define WR_SIM_CLI_START_EMBEDDED_FILES_H_

#include <span>

#include "engine/base/slice.h"

namespace wringer::cli {

struct EmbeddedFile {
  Slice path;  // from the top of the tree
  Slice text;
};

std::span<const EmbeddedFile> EmbeddedScenarios();
std::span<const EmbeddedFile> EmbeddedGdbScript();  // one file

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_START_EMBEDDED_FILES_H_
