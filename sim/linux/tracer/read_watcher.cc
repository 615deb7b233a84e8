#include "sim/linux/tracer/read_watcher.h"

#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/syscall_filter.h"

namespace wringer::sim {
namespace {

using Use = ReadSet::AccessKind;

constexpr int kMaxSymlinks = 40;  // as in Linux
constexpr int kNoArgument = -1;

// What a call may learn about the file that it names.
enum class Access : std::uint8_t {
  kStatus,
  kBytes,
  kOpen,   // the bytes; the next argument has the flags of open()
  kNames,  // of a directory; rmdir learns whether there are any
  kMove,  // later calls read the file, or all in the directory, by another name
  kSocket,  // the status; the path is in a socket address
  kUnknownAccess,
};

struct PathSyscall {
  int number;
  int from;  // the argument with the descriptor at which the path starts
  int path;  // the argument with the path
  Access access;
};

// A call with two paths has two rows.
constexpr PathSyscall kPathSyscalls[] = {
#ifdef SYS_open  // AArch64 has only the calls that end in "at"
    {SYS_open, kNoArgument, 0, Access::kOpen},
    {SYS_creat, kNoArgument, 0, Access::kStatus},
    {SYS_stat, kNoArgument, 0, Access::kStatus},
    {SYS_lstat, kNoArgument, 0, Access::kStatus},
    {SYS_access, kNoArgument, 0, Access::kStatus},
    {SYS_readlink, kNoArgument, 0, Access::kStatus},
    {SYS_mkdir, kNoArgument, 0, Access::kStatus},
    {SYS_mknod, kNoArgument, 0, Access::kStatus},
    {SYS_unlink, kNoArgument, 0, Access::kStatus},
    {SYS_rmdir, kNoArgument, 0, Access::kNames},
    {SYS_chmod, kNoArgument, 0, Access::kStatus},
    {SYS_chown, kNoArgument, 0, Access::kStatus},
    {SYS_lchown, kNoArgument, 0, Access::kStatus},
    {SYS_utime, kNoArgument, 0, Access::kStatus},
    {SYS_utimes, kNoArgument, 0, Access::kStatus},
    {SYS_futimesat, 0, 1, Access::kStatus},
    {SYS_symlink, kNoArgument, 1, Access::kStatus},
    {SYS_link, kNoArgument, 0, Access::kMove},
    {SYS_link, kNoArgument, 1, Access::kStatus},
    {SYS_rename, kNoArgument, 0, Access::kMove},
    {SYS_rename, kNoArgument, 1, Access::kNames},
    {SYS_getdents, 0, kNoArgument, Access::kNames},
#endif
#ifdef SYS_renameat
    {SYS_renameat, 0, 1, Access::kMove},
    {SYS_renameat, 2, 3, Access::kNames},
#endif
    {SYS_renameat2, 0, 1, Access::kMove},
    {SYS_renameat2, 2, 3, Access::kMove},  // it may exchange the two
    {SYS_linkat, 0, 1, Access::kMove},
    {SYS_linkat, 2, 3, Access::kStatus},
    {SYS_symlinkat, 1, 2, Access::kStatus},
    {SYS_openat, 0, 1, Access::kOpen},
    {SYS_openat2, 0, 1, Access::kBytes},
    {SYS_execve, kNoArgument, 0, Access::kBytes},
    {SYS_execveat, 0, 1, Access::kBytes},
    {SYS_newfstatat, 0, 1, Access::kStatus},
    {SYS_statx, 0, 1, Access::kStatus},
    {SYS_statfs, kNoArgument, 0, Access::kStatus},
    {SYS_faccessat, 0, 1, Access::kStatus},
    {SYS_faccessat2, 0, 1, Access::kStatus},
    {SYS_readlinkat, 0, 1, Access::kStatus},
    {SYS_chdir, kNoArgument, 0, Access::kStatus},
    {SYS_mkdirat, 0, 1, Access::kStatus},
    {SYS_mknodat, 0, 1, Access::kStatus},
    {SYS_unlinkat, 0, 1, Access::kNames},
    {SYS_truncate, kNoArgument, 0, Access::kStatus},
    {SYS_fchmodat, 0, 1, Access::kStatus},
    {452, 0, 1, Access::kStatus},  // fchmodat2, which old headers lack
    {SYS_fchownat, 0, 1, Access::kStatus},
    {SYS_utimensat, 0, 1, Access::kStatus},
    {SYS_getxattr, kNoArgument, 0, Access::kStatus},
    {SYS_lgetxattr, kNoArgument, 0, Access::kStatus},
    {SYS_listxattr, kNoArgument, 0, Access::kStatus},
    {SYS_llistxattr, kNoArgument, 0, Access::kStatus},
    {SYS_setxattr, kNoArgument, 0, Access::kStatus},
    {SYS_lsetxattr, kNoArgument, 0, Access::kStatus},
    {SYS_removexattr, kNoArgument, 0, Access::kStatus},
    {SYS_lremovexattr, kNoArgument, 0, Access::kStatus},
    {SYS_inotify_add_watch, kNoArgument, 1, Access::kStatus},
    {SYS_name_to_handle_at, 0, 1, Access::kMove},
    {SYS_getdents64, 0, kNoArgument, Access::kNames},
    {SYS_bind, kNoArgument, 1, Access::kSocket},
    {SYS_connect, kNoArgument, 1, Access::kSocket},
    {SYS_io_uring_setup, kNoArgument, kNoArgument, Access::kUnknownAccess},
    {SYS_chroot, kNoArgument, kNoArgument, Access::kUnknownAccess},
    {SYS_pivot_root, kNoArgument, kNoArgument, Access::kUnknownAccess},
    {SYS_mount, kNoArgument, kNoArgument, Access::kUnknownAccess},
    {SYS_move_mount, kNoArgument, kNoArgument, Access::kUnknownAccess},
    {SYS_setns, kNoArgument, kNoArgument, Access::kUnknownAccess},
};

std::string CanonicalPath(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(path, error).string();
}

bool IsDirectory(const std::string& path) {
  struct stat stat;
  return ::stat(path.c_str(), &stat) == 0 && S_ISDIR(stat.st_mode);
}

// Puts the names of `path` on the stack `left`, so that the first is on top.
void PushPathComponents(const std::string& path,
                        std::vector<std::string>* left) {
  const std::vector<std::string> names =
      absl::StrSplit(path, '/', absl::SkipEmpty());
  left->insert(left->end(), names.rbegin(), names.rend());
}

}  // namespace

ReadWatcher::ReadWatcher(const std::string& directory, int report)
    : directory_(CanonicalPath(directory)), report_descriptor_(report) {}

std::vector<sock_filter> ReadWatcher::SeccompFilter() {
  std::vector<int> calls;
  for (const PathSyscall& call : kPathSyscalls) calls.push_back(call.number);
  return MakeFilterForSyscalls(calls);
}

bool ReadWatcher::Attach(pid_t command) {
  // If /proc could not be mounted, it shows the ids of another namespace.
  const bool has_proc = LinkTarget("/proc/self") == absl::StrCat(::getpid());
  if (has_proc && StartTracing(command)) return true;
  ReportRead(Use::kUnknown, "");
  return false;
}

void ReadWatcher::OnStop(pid_t thread, int status) {
  if (status >> 16 == PTRACE_EVENT_SECCOMP) OnSyscall(thread);
  ResumeThread(thread, status);
}

void ReadWatcher::OnSyscall(pid_t thread) {
  __ptrace_syscall_info info{};
  if (::ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof info, &info) <= 0)
    return;
  if (info.seccomp.ret_data == kOtherArchSyscall)
    return ReportRead(Use::kUnknown, "");
  const auto& a = info.seccomp.args;
  for (const PathSyscall& call : kPathSyscalls) {
    if (call.number != int(info.seccomp.nr)) continue;
    if (call.access == Access::kUnknownAccess)
      return ReportRead(Use::kUnknown, "");
    std::string path = ".";
    if (call.access == Access::kSocket) {
      path = ReadSocketPath(thread, a[1], a[2]);
    } else if (call.path != kNoArgument) {
      path = ReadString(thread, a[call.path]);
    }
    if (path.empty()) continue;  // a file that is open already
    path = Resolve(
        thread, call.from == kNoArgument ? AT_FDCWD : int(a[call.from]), path);
    const bool opens = call.access == Access::kOpen;
    const std::uint64_t flags = opens ? a[call.path + 1] : 0;
    if (!IsInTestedDirectory(path)) {
      const bool only_writes =
          (flags & O_ACCMODE) == O_WRONLY || (flags & O_TRUNC) != 0;
      if (!only_writes) NoteOutsideRead(path);
    } else if (call.access == Access::kMove && IsDirectory(path)) {
      ReportRead(Use::kUnknown, "");
    } else if (call.access == Access::kNames) {
      NoteInsideRead(Use::kListed, path);
    } else if (opens || call.access == Access::kBytes ||
               call.access == Access::kMove) {
      NoteInsideRead(Use::kOpened, path);
    }
  }
}

std::string ReadWatcher::Resolve(pid_t thread, int from,
                                 const std::string& path) {
  std::string at;
  if (path.front() != '/') {
    const std::string start =
        absl::StrCat("/proc/", thread,
                     from == AT_FDCWD ? "/cwd" : absl::StrCat("/fd/", from));
    at = LinkTarget(start);
    if (at.empty()) ReportRead(Use::kUnknown, "");
    if (at == "/") at.clear();
  }
  std::vector<std::string> left;
  PushPathComponents(path, &left);
  for (int links = 0; !left.empty();) {
    std::string name = std::move(left.back());
    left.pop_back();
    if (name == "..") at = at.substr(0, at.rfind('/'));
    if (name == "." || name == "..") continue;
    if (at == "/proc" && (name == "self" || name == "thread-self")) {
      name = absl::StrCat(thread);
    }
    const std::string next = absl::StrCat(at, "/", name);
    if (IsInTestedDirectory(next)) NoteInsideRead(Use::kLookedUp, next);
    const std::string target = LinkTarget(next);
    if (target.empty() || ++links > kMaxSymlinks) {
      at = next;
      continue;
    }
    if (target.front() == '/') at.clear();
    PushPathComponents(target, &left);
  }
  return at;
}

bool ReadWatcher::IsInTestedDirectory(const std::string& path) const {
  return absl::StartsWith(path, directory_) &&
         (path.size() == directory_.size() || path[directory_.size()] == '/');
}

void ReadWatcher::NoteInsideRead(Use use, const std::string& path) {
  ReportRead(use, path == directory_ ? "/" : path.substr(directory_.size()));
}

void ReadWatcher::NoteOutsideRead(const std::string& path) {
  struct stat stat;
  if (absl::StartsWith(path, "/proc/")) return;
  if (::stat(path.c_str(), &stat) == 0 && S_ISREG(stat.st_mode)) {
    ReportRead(Use::kOutside, path);
  }
}

void ReadWatcher::ReportRead(Use use, const std::string& path) {
  const std::string line = static_cast<char>(use) + path;
  if (!reported_reads_.insert(line).second) return;
  (void)!::write(report_descriptor_, line.c_str(), line.size() + 1);
}

}  // namespace wringer::sim
