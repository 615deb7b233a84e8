#include "sim/crashcheck/tracer/stack_reader.h"

#include <elf.h>

#include <algorithm>
#include <cinttypes>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/crashcheck/tracer/host_io.h"
#include "sim/crashcheck/tracer/sandbox.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kStackBytes = 16 << 10;
constexpr std::size_t kAddressesMax = 24;
constexpr std::size_t kAddressesOfCall = 4000;  // for one call of addr2line

struct CodeRange {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  std::string file;
};

// Interpreters are skipped: their source lines do not identify a script's line.
bool IsInterpreter(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  for (const char* known : {"python", "libpython", "node", "libnode", "perl",
                            "ruby", "php", "java"}) {
    if (absl::StartsWith(name, known)) return true;
  }
  return absl::StrContains(name, ".cpython-");  // Python's C modules
}

bool IsSystemLibrary(const std::string& path) {
  return IsInterpreter(path) || absl::StartsWith(path, "/lib") ||
         absl::StartsWith(path, "/usr/lib/x86_64-linux-gnu/") ||
         absl::StartsWith(path, "/usr/lib/aarch64-linux-gnu/");
}

// The executable parts of the program and its own libraries, and where each
// file begins in memory.
class CodeMap {
 public:
  explicit CodeMap(pid_t thread) : thread_(thread) {
    const std::string maps = ReadText(absl::StrCat("/proc/", thread, "/maps"));
    for (const Slice line : absl::StrSplit(maps, '\n')) {
      Add(std::string(line).c_str());
    }
  }

  const CodeRange* Find(std::uint64_t address) const {
    for (const CodeRange& range : code_) {
      if (range.low <= address && address < range.high) return &range;
    }
    return nullptr;
  }

  // Converts an address in memory to the address within the executable file.
  std::uint64_t InFile(const CodeRange& range, std::uint64_t address) const {
    const auto start = absl::c_find_if(
        starts_, [&](const CodeRange& s) { return s.file == range.file; });
    Elf64_Half type = 0;
    ReadMemory(thread_, start->low + offsetof(Elf64_Ehdr, e_type), &type,
               sizeof type);
    return type == ET_EXEC ? address : address - start->low;
  }

 private:
  void Add(const char* line) {
    CodeRange range;
    char mode[8];
    int path = 0;
    if (std::sscanf(line, "%" SCNx64 "-%" SCNx64 " %7s %*s %*s %*s %n",
                    &range.low, &range.high, mode, &path) != 3 ||
        path == 0 || line[path] != '/') {
      return;
    }
    range.file = line + path;
    if (IsSystemLibrary(range.file)) return;
    if (starts_.empty() || starts_.back().file != range.file) {
      starts_.push_back(range);
    }
    if (mode[2] == 'x') code_.push_back(std::move(range));
  }

  const pid_t thread_;
  std::vector<CodeRange> code_;
  std::vector<CodeRange> starts_;
};

bool FollowsCall(pid_t thread, std::uint64_t address) {
  unsigned char before[8] = {};
  if (ReadMemory(thread, address - 8, before, 8) != 8) return false;
#if defined(__x86_64__)
  // call rel32; call [rip + rel32]; call reg; call [reg + disp8]
  return before[3] == 0xe8 || (before[2] == 0xff && before[3] == 0x15) ||
         (before[6] == 0xff && (before[7] & 0x38) == 0x10) ||
         (before[5] == 0xff && (before[6] & 0x38) == 0x10);
#else
  std::uint32_t code = 0;  // the calls of ARM64: bl, blr
  std::memcpy(&code, before + 4, 4);
  return (code & 0xfc000000) == 0x94000000 || (code & 0xfffffc1f) == 0xd63f0000;
#endif
}

// Go and Rust programs include their standard library, so addr2line also
// returns lines of this library.
bool IsStandardLibrary(const std::string& line) {
  if (absl::StrContains(line, "/rustc/")) return true;
  if (!absl::StrContains(line, ".go:")) return false;
  // Check the file as well as the function: for an inlined function, addr2line
  // shows the name of its caller.
  for (const char* package :
       {"syscall", "os", "io", "bufio", "runtime", "internal", "io/ioutil"}) {
    if (absl::StartsWith(line, absl::StrCat(package, ".")) ||
        absl::StrContains(line, absl::StrCat("/src/", package, "/"))) {
      return true;
    }
  }
  return false;
}

// "save_state at /home/me/save.c:5 (discriminator 2)" -> "save.c:5 in
// save_state"
std::string Shortened(std::string line) {
  const std::size_t at = line.find(" at ");
  if (at == std::string::npos || absl::StrContains(line, "??") ||
      absl::StrContains(line, ":?") || IsStandardLibrary(line)) {
    return "";
  }
  std::string place = line.substr(at + 4);
  place = place.substr(place.rfind('/') + 1);
  return absl::StrCat(place.substr(0, place.find_first_of(" \n")), " in ",
                      line.substr(0, at));
}

// Maps a file and an address to a source line. The line is empty if it is
// unknown or in a standard library.
using SourceLines =
    std::map<std::pair<std::string, std::uint64_t>, std::string>;

// Looks up many addresses of one file in one call, because addr2line first
// reads all debug information of the program.
void FindLines(const std::string& file,
               const std::vector<std::uint64_t>& addresses,
               SourceLines* lines) {
  std::string command =
      absl::StrCat("addr2line -a -C -f -i -p -e ", QuotedForShell(file));
  for (const std::uint64_t address : addresses) {
    absl::StrAppend(&command, " 0x", absl::Hex(address));
  }
  absl::StrAppend(&command, " 2> /dev/null");
  std::FILE* output = ::popen(command.c_str(), "re");
  if (output == nullptr) return;
  std::string* place = nullptr;
  // "0x4711: save_state at save.c:5", then a line for each function into which
  // this one was inlined.
  char text[1024];
  while (std::fgets(text, sizeof text, output) != nullptr) {
    Slice line = text;
    std::uint64_t address = 0;
    int start = 0;
    if (std::sscanf(text, "0x%" SCNx64 ": %n", &address, &start) == 1) {
      place = &(*lines)[{file, address}];
      line.remove_prefix(std::size_t(start));
    }
    if (place == nullptr || !place->empty()) continue;
    *place = Shortened(std::string(absl::StripPrefix(line, " (inlined by) ")));
  }
  ::pclose(output);
}

}  // namespace

std::vector<CodeAddress> ReadStack(pid_t thread, std::uint64_t stack_pointer,
                                   Recording* recording) {
  std::vector<CodeAddress> found;
  std::vector<std::uint64_t> stack(kStackBytes / 8);
  stack.resize(ReadMemory(thread, stack_pointer, stack.data(), kStackBytes) /
               8);
  const CodeMap code(thread);
  for (const std::uint64_t address : stack) {
    const CodeRange* range = code.Find(address);
    if (range == nullptr || !FollowsCall(thread, address)) continue;
    std::vector<std::string>& files = recording->code_files;
    const auto known = absl::c_find(files, range->file);
    const std::uint32_t file = std::uint32_t(known - files.begin());
    if (known == files.end()) files.push_back(range->file);
    found.push_back({file, code.InFile(*range, address - 1)});
    if (found.size() == kAddressesMax) break;
  }
  return found;
}

void FindSourceLines(Recording* recording) {
  std::vector<std::set<std::uint64_t>> addresses(recording->code_files.size());
  for (const FileOperation& op : recording->operations) {
    for (const CodeAddress& caller : op.place.callers) {
      addresses[caller.file].insert(caller.offset);
    }
  }
  SourceLines lines;
  for (std::size_t file = 0; file < addresses.size(); ++file) {
    std::vector<std::uint64_t> some;
    for (const std::uint64_t address : addresses[file]) {
      some.push_back(address);
      if (some.size() < kAddressesOfCall &&
          address != *addresses[file].rbegin())
        continue;
      FindLines(recording->code_files[file], some, &lines);
      some.clear();
    }
  }
  for (FileOperation& op : recording->operations) {
    for (const CodeAddress& caller : op.place.callers) {
      if (!op.place.line.empty()) break;
      op.place.line =
          lines[{recording->code_files[caller.file], caller.offset}];
    }
    op.place.callers.clear();
  }
}

}  // namespace wringer::sim
