// Watches the paths of all syscalls, for bundles and for images.
#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/linux/syscalls/syscalls.h"

namespace wringer::sim::guest {
namespace {

struct PathArgument {
  enum class Form : std::uint8_t {
    kFirst,
    kSecond,
    kAt,          // the second argument, relative to the first
    kDescriptor,  // the call has no path, only a file as its first argument
  };
  enum class Use : std::uint8_t { kLooksUp, kChanges, kOpens };
  long number;
  Form form;
  Use use = Use::kLooksUp;
};

constexpr auto kPathArguments = [] {
  using enum PathArgument::Form;
  using enum PathArgument::Use;
  return std::to_array<PathArgument>({{SYS_openat, kAt, kOpens},
                                      {SYS_newfstatat, kAt},
                                      {SYS_statx, kAt},
                                      {SYS_open, kFirst, kOpens},
                                      {SYS_stat, kFirst},
                                      {SYS_lstat, kFirst},
                                      {SYS_access, kFirst},
                                      {SYS_faccessat, kAt},
                                      {SYS_faccessat2, kAt},
                                      {SYS_readlink, kFirst},
                                      {SYS_readlinkat, kAt},
                                      {SYS_execve, kFirst},
                                      {SYS_execveat, kAt},
                                      {SYS_chdir, kFirst},
                                      {SYS_statfs, kFirst},
                                      {SYS_getxattr, kFirst},
                                      {SYS_lgetxattr, kFirst},
                                      {SYS_listxattr, kFirst},
                                      {SYS_llistxattr, kFirst},
                                      {SYS_inotify_add_watch, kSecond},
                                      {SYS_mkdir, kFirst},
                                      {SYS_mkdirat, kAt},
                                      {SYS_rmdir, kFirst},
                                      {SYS_unlink, kFirst},
                                      {SYS_unlinkat, kAt},
                                      {SYS_creat, kFirst, kChanges},
                                      {SYS_truncate, kFirst, kChanges},
                                      {SYS_rename, kFirst, kChanges},
                                      {SYS_renameat, kAt, kChanges},
                                      {SYS_renameat2, kAt, kChanges},
                                      {SYS_link, kFirst, kChanges},
                                      {SYS_linkat, kAt, kChanges},
                                      {SYS_chmod, kFirst, kChanges},
                                      {SYS_fchmod, kDescriptor, kChanges},
                                      {SYS_fchmodat, kAt, kChanges},
                                      {kFchmodat2, kAt, kChanges},
                                      {SYS_chown, kFirst, kChanges},
                                      {SYS_lchown, kFirst, kChanges},
                                      {SYS_fchown, kDescriptor, kChanges},
                                      {SYS_fchownat, kAt, kChanges},
                                      {SYS_utime, kFirst, kChanges},
                                      {SYS_utimes, kFirst, kChanges},
                                      {SYS_utimensat, kAt, kChanges},
                                      {SYS_futimesat, kAt, kChanges},
                                      {SYS_setxattr, kFirst, kChanges},
                                      {SYS_lsetxattr, kFirst, kChanges},
                                      {SYS_fsetxattr, kDescriptor, kChanges}});
}();

}  // namespace

void NoteHostPath(const Thread& thread, StringSet HostUsage::* part,
                  const std::string& path) {
  std::string guest_path = thread.kernel.sandbox().GuestPathOf(path);
  if (guest_path.empty()) return;
  (thread.kernel.shared_state().audit.host_usage().*part)
      .insert(std::move(guest_path));
}

void NoteHostFile(const Thread& thread, StringSet HostUsage::* part,
                  const std::string& path, const struct stat& status) {
  HostUsage& use = thread.kernel.shared_state().audit.host_usage();
  std::string guest_path = thread.kernel.sandbox().GuestPathOf(path);
  if (guest_path.empty() || (use.*part).contains(guest_path)) return;
  struct stat on_host;
  if (::stat(use.view.RealPath(guest_path).c_str(), &on_host) == 0 &&
      KeyOf(on_host) == KeyOf(status)) {
    (use.*part).insert(std::move(guest_path));
  }
}

void TrackPath(Thread& thread) {
  using enum PathArgument::Form;
  using enum PathArgument::Use;
  Sandbox& sandbox = thread.kernel.sandbox();
  const bool audited = thread.kernel.shared_state().audited;
  if (!audited && sandbox.container() == nullptr) return;
  const auto call = std::ranges::find(kPathArguments, thread.call.number,
                                      &PathArgument::number);
  if (call == kPathArguments.end()) return;
  const std::size_t at = call->form == kFirst ? 0 : 1;
  const bool pins =
      sandbox.container() != nullptr &&
      (call->use == kChanges ||
       (call->use == kOpens &&
        (thread.arg(at + 1) & (O_WRONLY | O_RDWR | O_TRUNC)) != 0));
  if (!audited && !pins) return;
  std::string path =
      call->form == kDescriptor ? "" : thread.tracee.ReadPath(thread.arg(at));
  // Normalising would be wrong for ".." after a symbolic link.
  if (!path.starts_with('/')) {
    const bool has_directory = call->form == kAt || call->form == kDescriptor;
    const std::string base =
        GuestPath(thread, has_directory ? thread.int_arg(0) : AT_FDCWD, "");
    path =
        path.empty() ? base : absl::StrCat(base == "/" ? "" : base, "/", path);
  }
  if (pins) sandbox.PinInode(path);
  if (audited) NoteHostPath(thread, &HostUsage::looked_up_paths, path);
}

}  // namespace wringer::sim::guest
