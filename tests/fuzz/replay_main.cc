// Runs a fuzz target without libFuzzer: once on every file of the directories
// named, in the order of their paths. A failed WR_CHECK or a report of a
// sanitizer ends the process; the last line then names the file.
//
//   fuzz_replay TARGET FOLDER ...
//
// Exit: 0 every input was run, 2 there was none or no such target.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/fuzz/replay.h"

namespace {

using Path = std::filesystem::path;

std::vector<Path> FilesUnder(const Path& folder) {
  std::vector<Path> files;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.is_regular_file()) files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

void RunOn(const wringer::fuzz::Target& target, const Path& file) {
  std::ifstream in(file, std::ios::binary);
  const std::string bytes((std::istreambuf_iterator<char>(in)), {});
  std::printf("%s: %zu bytes\n", file.c_str(), bytes.size());
  std::fflush(stdout);
  // A copy of exactly this size, so that a sanitizer notices a read past its
  // end.
  const std::vector<std::uint8_t> input(bytes.begin(), bytes.end());
  target.run(input.data(), input.size());
}

}  // namespace

int main(int argc, char** argv) {
  std::size_t inputs = 0;
  for (const wringer::fuzz::Target& target : wringer::fuzz::Targets()) {
    if (argc < 2 || target.name != argv[1]) continue;
    for (int i = 2; i < argc; ++i) {
      for (const Path& file : FilesUnder(argv[i])) {
        RunOn(target, file);
        ++inputs;
      }
    }
  }
  std::printf("%zu inputs replayed\n", inputs);
  return inputs == 0 ? 2 : 0;
}
