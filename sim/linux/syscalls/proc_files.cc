// The files in /proc/PID, and opening generated files.
#include "sim/linux/syscalls/proc_files.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/linux/host/memory_map.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint64_t kReportedVirtualBytes = 8 * kReportedResidentBytes;
const auto kMemoryPageBytes = std::uint64_t(::getpagesize());

// A path in the directory of a process or thread.
struct ProcEntry {
  int pid = 0;
  int tid = 0;         // 0 unless the path is in task/TID
  std::string name{};  // "stat", "fd/3"; "" for the directory itself
};

// Removes a number and the slash after it from the front of `path`.
bool ConsumeId(Slice* path, int* id) {
  const std::pair<Slice, Slice> parts =
      absl::StrSplit(*path, absl::MaxSplits('/', 1));
  if (!absl::SimpleAtoi(parts.first, id)) return false;
  *path = parts.second;
  return true;
}

std::optional<ProcEntry> ParseProcPath(const Thread& thread, Slice path) {
  if (!absl::ConsumePrefix(&path, kRealProcDirectory) &&
      !absl::ConsumePrefix(&path, "/proc")) {
    return std::nullopt;
  }
  ProcEntry entry{.pid = thread.process.id};
  if (absl::ConsumePrefix(&path, "/thread-self")) {
    entry.tid = thread.id;
  } else if (!absl::ConsumePrefix(&path, "/self") &&
             !(absl::ConsumePrefix(&path, "/") &&
               ConsumeId(&path, &entry.pid))) {
    return std::nullopt;
  }
  absl::ConsumePrefix(&path, "/");
  if (Slice rest = path;
      absl::ConsumePrefix(&rest, "task/") && ConsumeId(&rest, &entry.tid)) {
    path = rest;
  }
  entry.name = std::string(path);
  return entry;
}

// The node's path of the real file.
std::string RealProcPath(const ProcEntry& entry, Slice name) {
  return absl::StrCat(kRealProcDirectory, "/", entry.pid,
                      entry.tid == 0 ? "" : absl::StrCat("/task/", entry.tid),
                      "/", name);
}

// Generates the files of one process or thread.
class ProcessFiles {
 public:
  ProcessFiles(const Thread& reader, const ProcEntry& entry)
      : reader_(reader), entry_(entry) {
    for (const auto& process : reader.kernel.processes()) {
      if (process->id == entry.pid) process_ = process.get();
    }
  }

  // Returns nothing if there is no such file for guests.
  std::optional<std::string> Generate() const {
    const std::string& name = entry_.name;
    if (name == "stat") return Stat();
    if (name == "status") return Status();
    if (name == "maps" || name == "smaps") return Maps(name == "smaps");
    if (name == "auxv") return AuxiliaryVector();
    if (name == "mounts" || name == "mountinfo") {
      return MountTable(/*detailed=*/name == "mountinfo");
    }
    if (name == "statm") {
      return absl::StrCat(kReportedVirtualBytes / kMemoryPageBytes, " ",
                          kReportedResidentBytes / kMemoryPageBytes,
                          " 0 0 0 0 0\n");
    }
    if (name == "io") {
      return "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\n"
             "write_bytes: 0\ncancelled_write_bytes: 0\n";
    }
    if (name == "smaps_rollup") {
      return absl::StrFormat(
          "00000000-7ffffffff000 ---p 00000000 00:00 0 [rollup]\n"
          "Rss: %1$d kB\nPss: %1$d kB\nPrivate_Dirty: %1$d kB\nSwap: 0 kB\n",
          kReportedResidentBytes >> 10);
    }
    if (name == "cgroup") return "0::/\n";
    if (name == "oom_score" || name == "oom_score_adj") return "0\n";
    if (name == "wchan") return "0";
    if (absl::StartsWith(name, "fdinfo/")) {
      return FilterLines(ReadRealFile(name), {"pos:", "flags:"});
    }
    return std::nullopt;
  }

 private:
  std::string ReadRealFile(Slice name) const {
    return reader_.kernel.sandbox().ReadFile(RealProcPath(entry_, name));
  }

  static std::string FilterLines(const std::string& text,
                                 std::initializer_list<Slice> prefixes) {
    std::string kept;
    for (const Slice line : absl::StrSplit(text, '\n')) {
      for (const Slice prefix : prefixes) {
        if (absl::StartsWith(line, prefix)) absl::StrAppend(&kept, line, "\n");
      }
    }
    return kept;
  }

  const Thread* FindThread() const {
    if (process_ == nullptr) return nullptr;
    for (const auto& thread : process_->threads) {
      if (thread->id == (entry_.tid == 0 ? entry_.pid : entry_.tid)) {
        return thread.get();
      }
    }
    return nullptr;
  }

  // In the real files, every guest is stopped by its tracer.
  const char* State() const {
    const Thread* thread = FindThread();
    if (thread == nullptr && entry_.pid != 1) return "Z (zombie)";
    return thread != nullptr && thread->state == Thread::State::kRunnable
               ? "R (running)"
               : "S (sleeping)";
  }

  std::string Stat() const {
    const std::string real = ReadRealFile("stat");
    const std::size_t name_end = real.rfind(')');
    const std::vector<std::string> given = absl::StrSplit(
        real.substr(name_end + 1), absl::ByAnyChar(" \n"), absl::SkipEmpty());
    std::vector<std::string> fields(given.size(), "0");
    // proc(5) counts the fields from 1, and the state is the third.
    const auto set = [&](std::size_t number, const auto& value) {
      if (number - 3 < fields.size()) fields[number - 3] = absl::StrCat(value);
    };
    // Parent, group, session, the number of threads, and addresses.
    for (const std::size_t number :
         {4u, 5u, 6u, 20u, 26u, 27u, 28u, 45u, 46u, 47u, 48u, 49u, 50u, 51u}) {
      if (number - 3 < given.size()) set(number, given[number - 3]);
    }
    set(3, Slice(State(), 1));
    set(8, -1);   // no terminal
    set(18, 20);  // the priority
    set(23, kReportedVirtualBytes);
    set(24, kReportedResidentBytes / kMemoryPageBytes);
    set(25, ~std::uint64_t{0});  // no limit on that
    set(38, SIGCHLD);
    if (const Thread* thread = FindThread()) {
      set(14, (entry_.tid == 0 ? process_->cpu_time : thread->cpu_time) /
                  kClockTick);
      set(16, process_->children_cpu_time / kClockTick);
      set(18, 20 + thread->nice);
      set(19, thread->nice);
      set(22, process_->started_at / kClockTick);
    }
    return absl::StrCat(real.substr(0, name_end + 1), " ",
                        absl::StrJoin(fields, " "), "\n");
  }

  std::string Status() const {
    const std::string real = ReadRealFile("status");
    const Process& owner = process_ != nullptr ? *process_ : reader_.process;
    return absl::StrCat(
        FilterLines(real, {"Name:", "Umask:"}), "State:\t", State(), "\n",
        FilterLines(real, {"Tgid:", "Pid:", "PPid:"}),
        absl::StrFormat("TracerPid:\t0\nUid:\t%1$d\t%1$d\t%1$d\t%1$d\n"
                        "Gid:\t%4$d\t%4$d\t%4$d\t%4$d\nGroups:\t\n"
                        "VmPeak:\t%2$8d kB\nVmSize:\t%2$8d kB\n"
                        "VmHWM:\t%3$8d kB\nVmRSS:\t%3$8d kB\n"
                        "VmSwap:\t       0 kB\n",
                        owner.user_ids[1], kReportedVirtualBytes >> 10,
                        kReportedResidentBytes >> 10, owner.group_ids[1]),
        FilterLines(real,
                    {"Threads:", "SigPnd:", "ShdPnd:", "SigBlk:", "SigIgn:",
                     "SigCgt:", "CapInh:", "CapPrm:", "CapEff:"}),
        "Cpus_allowed:\t1\nCpus_allowed_list:\t0\nMems_allowed:\t1\n"
        "Mems_allowed_list:\t0\nvoluntary_ctxt_switches:\t0\n"
        "nonvoluntary_ctxt_switches:\t0\n");
  }

  // Without devices and inodes.
  std::string Maps(bool with_sizes) const {
    std::string text;
    for (const Mapping& mapping : ParseMemoryMap(ReadRealFile("maps"))) {
      absl::StrAppendFormat(&text, "%08x-%08x %s %08x 00:00 0 %s\n",
                            mapping.low, mapping.high, mapping.permissions,
                            mapping.offset, mapping.path);
      if (!with_sizes) continue;
      absl::StrAppend(&text, "Size: ", (mapping.high - mapping.low) >> 10,
                      " kB\nRss: 0 kB\nPss: 0 kB\nSwap: 0 kB\n",
                      cpu::kExtraSmapsLines);
    }
    return text;
  }

  // The kernel's copy describes the host.
  std::string AuxiliaryVector() const {
    std::string bytes = ReadRealFile("auxv");
    for (std::size_t at = 0; at + sizeof(Elf64_auxv_t) <= bytes.size();
         at += sizeof(Elf64_auxv_t)) {
      const auto entry = FromBytes<Elf64_auxv_t>(Slice(bytes).substr(at));
      bytes.replace(at + 8, 8, BytesOf(AuxiliaryValueForGuests(entry)));
    }
    return bytes;
  }

  const Thread& reader_;
  const ProcEntry& entry_;
  const Process* process_ = nullptr;  // null for process 1 and for a zombie
};

// True for the entries whose real versions tell nothing about the host.
bool IsPassedThrough(Slice name) {
  for (const Slice known : {"", "exe", "cmdline", "environ", "comm", "limits",
                            "task", "fd", "fdinfo", "cwd", "root"}) {
    if (name == known) return true;
  }
  return absl::StartsWith(name, "fd/") || absl::StartsWith(name, "cwd/") ||
         absl::StartsWith(name, "root/");
}

// Makes the thread's call open an unnamed file with this text.
Outcome OpenGeneratedFile(Thread& thread, const std::string& text, int flags) {
  const std::string path = absl::StrCat(kExchangeDirectory, "/generated");
  const Sandbox& sandbox = thread.kernel.sandbox();
  sandbox.Remove(path);  // a guest may have taken the name
  const Descriptor file = sandbox.Open(path, O_WRONLY | O_CREAT | O_EXCL, 0666);
  if (::write(file.get(), text.data(), text.size()) != ssize_t(text.size()))
    return -ENOMEM;
  std::strcpy(sandbox.shared_page().scratch, path.c_str());
  const std::int64_t result = thread.tracee.RunOtherSyscall(
      SYS_openat,
      {std::uint64_t(AT_FDCWD), kScratchAddress,
       std::uint64_t(flags & (O_ACCMODE | O_CLOEXEC | O_DIRECTORY))});
  sandbox.Remove(path);
  return result;
}

}  // namespace

std::optional<Outcome> OpenProcFile(Thread& thread, const std::string& path,
                                    int flags) {
  Kernel& kernel = thread.kernel;
  const bool writes = (flags & O_ACCMODE) != O_RDONLY;
  const auto deny_write = [&] {
    return thread.Refuse(absl::StrCat("write to ", path), EACCES);
  };
  const std::optional<ProcEntry> entry = ParseProcPath(thread, path);
  if (!entry) {
    if (!absl::StartsWith(path, "/proc/") && !absl::StartsWith(path, "/sys/")) {
      return std::nullopt;
    }
    if (writes) return deny_write();
    const std::optional<std::string> text = GenerateSystemFile(kernel, path);
    return text ? std::optional(OpenGeneratedFile(thread, *text, flags))
                : std::nullopt;
  }
  const auto exists = [&](Slice name) {
    return kernel.sandbox().Stat(RealProcPath(*entry, name)).has_value();
  };
  if (IsPassedThrough(entry->name)) return std::nullopt;
  if (!exists(absl::StartsWith(entry->name, "fdinfo/") ? entry->name : "")) {
    return Outcome(-ENOENT);
  }
  // There is no OOM killer, so a new adjustment is accepted and dropped.
  if (writes && entry->name != "oom_score_adj") return deny_write();
  std::optional<std::string> text = ProcessFiles(thread, *entry).Generate();
  if (absl::StartsWith(entry->name, "net/")) {
    const std::string shared = "/proc/" + entry->name;
    text = GenerateSystemFile(kernel, shared);
    if (!text && kernel.sandbox().Stat(shared)) {
      text = kernel.sandbox().ReadFile(shared);
    }
  }
  if (text) return OpenGeneratedFile(thread, *text, flags);
  return thread.Refuse(absl::StrCat("/proc/PID/", entry->name), ENOENT);
}

}  // namespace wringer::sim::guest
