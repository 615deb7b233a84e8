#include "sim/campaign/sweep/host.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/slice.h"
#include "engine/posix/subprocess.h"

namespace wringer::sim {

bool IsOnPath(const std::string& program) {
  const char* path = std::getenv("PATH");
  for (const Slice folder : absl::StrSplit(path == nullptr ? "" : path, ':')) {
    const std::string file = absl::StrCat(folder, "/", program);
    if (::access(file.c_str(), X_OK) == 0) return true;
  }
  return false;
}

int Cores() {
  return static_cast<int>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
}

std::string FirstOutputLineOf(const std::vector<std::string>& words) {
  const posix::ProcessResult ended = posix::RunProgram(
      {.argv = words, .working_dir = "", .capture_stdout = true});
  return ended.ok() ? ended.stdout_text.substr(0, ended.stdout_text.find('\n'))
                    : "";
}

}  // namespace wringer::sim
