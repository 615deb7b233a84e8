// A directory that is removed when the object is destroyed.
#ifndef WR_TESTS_ENGINE_POSIX_TEMPORARY_FOLDER_H_
#define WR_TESTS_ENGINE_POSIX_TEMPORARY_FOLDER_H_

#include <cstdlib>
#include <filesystem>
#include <string>

#include "engine/base/check.h"

namespace wringer {

class TemporaryFolder {
 public:
  TemporaryFolder()
      : path_((std::filesystem::temp_directory_path() / "wringer-XXXXXX")
                  .string()) {
    WR_CHECK(::mkdtemp(path_.data()) != nullptr);
  }
  ~TemporaryFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace wringer

#endif  // WR_TESTS_ENGINE_POSIX_TEMPORARY_FOLDER_H_
