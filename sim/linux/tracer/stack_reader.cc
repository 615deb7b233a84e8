#include "sim/linux/tracer/stack_reader.h"

#include <dwarf.h>
#include <elfutils/libdwfl.h>
#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxStackFrames = 48;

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

// Programs in C++, Go and Rust contain parts of their standard library.
bool IsStandardLibrary(const std::string& file, const std::string& function) {
  if (absl::StartsWith(file, "/usr/include/") ||
      absl::StrContains(file, "/include/c++/") ||
      absl::StartsWith(file, "/rustc/") || absl::StartsWith(file, "library/")) {
    return true;
  }
  if (!absl::EndsWith(file, ".go") && !absl::EndsWith(file, ".s")) return false;
  for (const char* package :
       {"syscall", "os", "io", "bufio", "fmt", "runtime", "internal"}) {
    if (absl::StartsWith(function, absl::StrCat(package, ".")) ||
        absl::StartsWith(function, absl::StrCat(package, "/"))) {
      return true;
    }
  }
  return false;
}

std::string TextOrEmpty(const char* text) { return text ? text : ""; }

Dwarf_Word DwarfAttributeNumber(Dwarf_Die* entry, unsigned name) {
  Dwarf_Attribute attribute;
  Dwarf_Word number = 0;
  dwarf_formudata(dwarf_attr(entry, name, &attribute), &number);
  return number;
}

// The debug information of one executable file.
class DebugFile {
 public:
  explicit DebugFile(const std::string& path)
      : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)),
        dwarf_(dwarf_begin(file_, DWARF_C_READ)) {}
  ~DebugFile() {
    dwarf_end(dwarf_);
    ::close(file_);
  }
  DebugFile(const DebugFile&) = delete;
  DebugFile& operator=(const DebugFile&) = delete;

  bool exists() const { return dwarf_ != nullptr; }

  // Returns "" if the line is unknown or in a standard library.
  const std::string& LineAt(Dwarf_Addr address) {
    const auto [known, is_new] = lines_.try_emplace(address);
    if (!is_new) return known->second;
    // dwarf_addrdie needs an index that clang and Go do not write.
    Dwarf_Die unit;
    for (Dwarf_CU* at = nullptr;
         dwarf_get_units(dwarf_, at, &at, nullptr, nullptr, &unit, nullptr) ==
         0;) {
      if (dwarf_haspc(&unit, address) != 1) continue;
      known->second = LineIn(&unit, address);
      break;
    }
    return known->second;
  }

 private:
  // Adds the function that contains `address`, and then those inlined there.
  static void FindFunctions(Dwarf_Die* parent, Dwarf_Addr address,
                            std::vector<Dwarf_Die>* found) {
    Dwarf_Die child;
    for (int end = dwarf_child(parent, &child); end == 0;
         end = dwarf_siblingof(&child, &child)) {
      const int tag = dwarf_tag(&child);
      const bool contains = dwarf_haspc(&child, address) == 1;
      if (contains &&
          (tag == DW_TAG_subprogram || tag == DW_TAG_inlined_subroutine)) {
        found->push_back(child);
      }
      if (contains || tag == DW_TAG_namespace || tag == DW_TAG_structure_type) {
        FindFunctions(&child, address, found);
      }
      if (contains) return;
    }
  }

  static std::string LineIn(Dwarf_Die* unit, Dwarf_Addr address) {
    Dwarf_Line* const row = dwarf_getsrc_die(unit, address);
    Dwarf_Files* files = nullptr;
    int line = 0;
    if (dwarf_lineno(row, &line) != 0 ||
        dwarf_getsrcfiles(unit, &files, nullptr) != 0) {
      return "";
    }
    std::string file = TextOrEmpty(dwarf_linesrc(row, nullptr, nullptr));
    std::vector<Dwarf_Die> functions;
    FindFunctions(unit, address, &functions);
    for (; true; functions.pop_back()) {
      const std::string name =
          functions.empty() ? ""
                            : TextOrEmpty(dwarf_diename(&functions.back()));
      if (!IsStandardLibrary(file, name)) {
        return absl::StrCat(file.substr(file.rfind('/') + 1), ":", line,
                            name.empty() ? "" : " in ", name);
      }
      if (functions.size() <= 1) return "";
      Dwarf_Die* const inlined = &functions.back();
      file = TextOrEmpty(
          dwarf_filesrc(files, DwarfAttributeNumber(inlined, DW_AT_call_file),
                        nullptr, nullptr));
      line = int(DwarfAttributeNumber(inlined, DW_AT_call_line));
    }
  }

  const int file_;
  Dwarf* const dwarf_;
  std::map<Dwarf_Addr, std::string> lines_;
};

// Separate debug files are not used, because libdw may ask a server for them.
int FindNoDebugFile(Dwfl_Module*, void**, const char*, Dwarf_Addr, const char*,
                    const char*, GElf_Word, char**) {
  return -1;
}

constexpr Dwfl_Callbacks kDwflCallbacks = {dwfl_linux_proc_find_elf,
                                           FindNoDebugFile, nullptr, nullptr};

}  // namespace

// libdw's view of the memory of one thread.
class StackReader::Unwinder {
 public:
  Unwinder(pid_t thread, StringMap<bool>* has_lines)
      : thread_(thread),
        has_lines_(*has_lines),
        dwfl_(dwfl_begin(&kDwflCallbacks)) {
    ReadMappings();
    dwfl_getmodules(dwfl_, &Unwinder::NoteModule, this, 0);
    attached_ =
        has_debug_info_ && dwfl_linux_proc_attach(dwfl_, thread, true) == 0;
  }
  ~Unwinder() { dwfl_end(dwfl_); }
  Unwinder(const Unwinder&) = delete;
  Unwinder& operator=(const Unwinder&) = delete;

  // The path and the address within that file, for each caller.
  std::vector<std::pair<std::string, std::uint64_t>> Callers() {
    std::vector<std::pair<std::string, std::uint64_t>> found;
    if (!attached_) return found;
    Unwind();
    // The program may have loaded a library since the last call.
    if (absl::c_any_of(addresses_, [this](Dwarf_Addr address) {
          return dwfl_addrmodule(dwfl_, address) == nullptr;
        })) {
      ReadMappings();
      Unwind();
    }
    for (const Dwarf_Addr address : addresses_) {
      Dwfl_Module* const module = dwfl_addrmodule(dwfl_, address);
      std::string path =
          TextOrEmpty(dwfl_module_info(module, nullptr, nullptr, nullptr,
                                       nullptr, nullptr, nullptr, nullptr));
      GElf_Addr bias = 0;
      if (!HasLines(path) || !dwfl_module_getelf(module, &bias)) continue;
      found.emplace_back(std::move(path), address - bias);
    }
    return found;
  }

 private:
  void ReadMappings() {
    dwfl_report_begin(dwfl_);
    dwfl_linux_proc_report(dwfl_, thread_);
    dwfl_report_end(dwfl_, nullptr, nullptr);
  }

  bool HasLines(const std::string& path) {
    const auto [known, is_new] = has_lines_.try_emplace(path, false);
    if (is_new && absl::StartsWith(path, "/") && !IsSystemLibrary(path) &&
        !absl::StartsWith(path, "/dev/")) {
      known->second = DebugFile(path).exists();
    }
    return known->second;
  }

  static int NoteModule(Dwfl_Module*, void**, const char* path, Dwarf_Addr,
                        void* self) {
    auto& unwinder = *static_cast<Unwinder*>(self);
    unwinder.has_debug_info_ |= unwinder.HasLines(path);
    return DWARF_CB_OK;
  }

  void Unwind() {
    addresses_.clear();
    dwfl_getthread_frames(dwfl_, thread_, &Unwinder::NoteFrame, &addresses_);
  }

  static int NoteFrame(Dwfl_Frame* frame, void* out) {
    auto& addresses = *static_cast<std::vector<Dwarf_Addr>*>(out);
    Dwarf_Addr address = 0;
    if (!dwfl_frame_pc(frame, &address, nullptr)) return DWARF_CB_ABORT;
    addresses.push_back(address - 1);  // within the call, not after it
    return addresses.size() < kMaxStackFrames ? DWARF_CB_OK : DWARF_CB_ABORT;
  }

  const pid_t thread_;
  StringMap<bool>& has_lines_;
  Dwfl* const dwfl_;
  bool has_debug_info_ = false;  // some file has debug information
  bool attached_ = false;
  std::vector<Dwarf_Addr> addresses_;
};

StackReader::StackReader(Recording* recording) : recording_(*recording) {}
StackReader::~StackReader() = default;

std::vector<CodeAddress> StackReader::ReadCallers(pid_t thread) {
  std::unique_ptr<Unwinder>& unwinder = unwinders_[thread];
  if (!unwinder)
    unwinder = std::make_unique<Unwinder>(thread, &file_has_debug_info_);
  std::vector<CodeAddress> found;
  std::vector<std::string>& files = recording_.code_files;
  for (const auto& [path, address] : unwinder->Callers()) {
    const auto known = absl::c_find(files, path);
    found.push_back({std::uint32_t(known - files.begin()), address});
    if (known == files.end()) files.push_back(path);
  }
  return found;
}

void StackReader::Forget(pid_t thread) { unwinders_.erase(thread); }

void FindSourceLines(Recording* recording) {
  std::map<std::uint32_t, DebugFile> files;
  for (FileOperation& op : recording->operations) {
    for (const CodeAddress& caller : op.caller_location.callers) {
      if (!op.caller_location.source_line.empty()) break;
      DebugFile& file =
          files.try_emplace(caller.file, recording->code_files[caller.file])
              .first->second;
      op.caller_location.source_line = file.LineAt(caller.offset);
    }
    op.caller_location.callers.clear();
  }
}

}  // namespace wringer::sim
