// env::FileSystem on the real file system, for tests of engines with much data.
// No call yields.
#ifndef WR_TESTS_ENGINE_STORAGE_POSIX_FILES_H_
#define WR_TESTS_ENGINE_STORAGE_POSIX_FILES_H_

#include <memory>
#include <string>

#include "engine/env/file_system.h"

namespace wringer::fakes {

// `directory` is the root of the file system.
std::unique_ptr<env::FileSystem> NewPosixFiles(std::string directory);

}  // namespace wringer::fakes

#endif  // WR_TESTS_ENGINE_STORAGE_POSIX_FILES_H_
