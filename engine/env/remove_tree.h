// Recursive removal of a directory.
#ifndef WR_ENGINE_ENV_REMOVE_TREE_H_
#define WR_ENGINE_ENV_REMOVE_TREE_H_

#include <string>

#include "absl/status/status.h"
#include "engine/env/file_system.h"

namespace wringer::env {

// Removes the file or directory `path` with all its contents. Returns OK if it
// does not exist. After an error or a crash, some files may remain. May yield.
absl::Status RemoveTree(FileSystem* files, const std::string& path);

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_REMOVE_TREE_H_
