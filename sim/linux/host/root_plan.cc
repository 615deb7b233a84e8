#include "sim/linux/host/root_plan.h"

#include <elf.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/linux/cpu/cpu.h"
#include "sim/linux/host/descriptor.h"

namespace wringer::sim::guest {
namespace {

constexpr char kHostRoot[] = "/.host";

// Sorted, because the order of steps decides the inode numbers.
StringSet NamesIn(const std::string& directory) {
  std::error_code error;
  StringSet names;
  for (const auto& entry :
       std::filesystem::directory_iterator(directory, error))
    names.insert(entry.path().filename());
  return names;
}

StringSet MountPointsOf(const Container& container) {
  StringSet paths(container.tmpfs.begin(), container.tmpfs.end());
  for (const BindMount& mount : container.mounts) paths.insert(mount.target);
  for (const Volume& volume : container.volumes) paths.insert(volume.target);
  return paths;
}

// The paths that must exist in `mount` itself, each as "/a/b" from its top.
std::vector<std::string> PathsNeededIn(const BindMount& mount,
                                       const Container& container) {
  const StringSet mount_points = MountPointsOf(container);
  StringSet inside = PathsToCreate(container);
  std::erase_if(inside, [&](const std::string& path) {
    return !path.starts_with(mount.target + "/");
  });
  std::vector<std::string> paths;
  for (const std::string& path : inside) {
    const auto hides_it = [&](const std::string& other) {
      return mount_points.contains(other) && path.starts_with(other + "/");
    };
    if (std::ranges::none_of(inside, hides_it))
      paths.push_back(path.substr(mount.target.size()));
  }
  return paths;
}

// The directories of `mount` that lack a name on the way to such a path. "" is
// its top.
StringSet DirectoriesToExtend(const BindMount& mount,
                              const Container& container,
                              const HostView& view) {
  StringSet directories;
  for (const std::string& path : PathsNeededIn(mount, container)) {
    std::string below;
    for (const Slice name : absl::StrSplit(path, '/', absl::SkipEmpty())) {
      const std::string next = absl::StrCat(below, "/", name);
      std::error_code error;
      const auto status = std::filesystem::symlink_status(
          view.RealPath(mount.source + next, false), error);
      if (!std::filesystem::exists(status)) directories.insert(below);
      if (!std::filesystem::is_directory(status)) break;
      below = next;
    }
  }
  return directories;
}

class RootPlanner {
 public:
  using Kind = RootSetupStep::Kind;

  explicit RootPlanner(const HostView& view) : view_(view) {}

  std::string RealPath(const std::string& path, bool follow = true) const {
    return view_.RealPath(path, follow);
  }
  void Add(Kind kind, const std::string& path, std::string from = "") {
    for (std::size_t slash = path.find('/', 1); slash != std::string::npos;
         slash = path.find('/', slash + 1)) {
      if (!directories_.insert(path.substr(0, slash)).second) continue;
      steps_.push_back({Kind::kDirectory, path.substr(0, slash)});
    }
    steps_.push_back({kind, path, std::move(from)});
  }
  void Mount(Kind kind, const std::string& path, std::string from = "") {
    Add(Kind::kDirectory, path);
    steps_.push_back({kind, path, std::move(from)});
    directories_.clear();  // the mount may hide some
  }
  void Attach(int mount, const std::string& path, bool read_only) {
    struct stat status{};
    ::fstat(mount, &status);
    Add(S_ISDIR(status.st_mode) ? Kind::kDirectory : Kind::kMountPoint, path);
    steps_.push_back({Kind::kAttachMount, path, "", mount});
    if (read_only) read_only_.push_back(path);
    directories_.clear();
  }
  // Shows a directory or file of the host, if it exists.
  void Expose(const std::string& source, const std::string& path) {
    std::error_code error;
    const std::string real =
        std::filesystem::canonical(RealPath(source), error);
    if (error) return;
    if (std::filesystem::is_directory(real, error)) {
      return Mount(Kind::kBind, path, kHostRoot + real);
    }
    Add(Kind::kMountPoint, path);
    Add(Kind::kBind, path, kHostRoot + real);
  }
  void Expose(const std::string& path) { Expose(path, path); }
  void ExposeSystemDirectory(const std::string& path) {
    std::error_code error;
    const std::string target =
        std::filesystem::read_symlink(RealPath(path, false), error);
    error ? Expose(path) : Add(Kind::kLink, path, target);
  }
  // Covers `path` with a directory in memory that shows each entry of `source`,
  // so that mount points can be added to it.
  void ExposeEachEntry(const std::string& source, const std::string& path) {
    Mount(Kind::kTmpfs, path, "mode=755");
    read_only_.push_back(path);
    for (const std::string& name : NamesIn(RealPath(source))) {
      const std::string from = absl::StrCat(source, "/", name);
      const std::string to = absl::StrCat(path, "/", name);
      const std::string real = RealPath(from, false);
      if (const std::string target = LinkTarget(real); !target.empty()) {
        Add(Kind::kLink, to, target);
      } else if (std::error_code error;
                 !std::filesystem::is_other(real, error)) {
        Expose(from, to);
      }
    }
  }
  // Call it once all mount points exist.
  void ProtectReadOnlyMounts() {
    for (const std::string& path : std::exchange(read_only_, {}))
      steps_.push_back({Kind::kMakeReadOnly, path});
  }
  std::vector<RootSetupStep> TakeSteps() { return std::move(steps_); }

 private:
  const HostView& view_;
  std::vector<RootSetupStep> steps_;
  StringSet directories_;               // for which there is a step
  std::vector<std::string> read_only_;  // mounts that are still writable
};

void PlanDevices(RootPlanner* plan) {
  using Kind = RootSetupStep::Kind;
  for (const std::string name : {"null", "zero", "full", "random", "urandom"}) {
    plan->Add(Kind::kFile, "/dev/" + name);
    plan->Add(Kind::kBind, "/dev/" + name,
              absl::StrCat(kHostRoot, "/dev/", name));
  }
  plan->Add(Kind::kLink, "/dev/fd", "/proc/self/fd");
  plan->Add(Kind::kLink, "/dev/stdin", "/proc/self/fd/0");
  plan->Add(Kind::kLink, "/dev/stdout", "/proc/self/fd/1");
  plan->Add(Kind::kLink, "/dev/stderr", "/proc/self/fd/2");
}

void PlanProc(RootPlanner* plan) {
  using Kind = RootSetupStep::Kind;
  plan->Mount(Kind::kProcfs, kRealProcDirectory);
  // The supervisor adds a link for each further process.
  plan->Mount(Kind::kTmpfs, "/proc", "size=16m");
  for (const std::string name : {"/self", "/thread-self", "/1"}) {
    plan->Add(Kind::kLink, "/proc" + name, kRealProcDirectory + name);
  }
}

// In the order of their paths, so that one can be inside another.
void PlanMounts(const Container& container, const std::vector<int>& volumes,
                const HostView& view, RootPlanner* plan) {
  StringMap<std::function<void()>> mounts;
  for (const BindMount& one : container.mounts) {
    mounts[one.target] = [&, one] {
      plan->Expose(one.source, one.target);
      for (const std::string& below : DirectoriesToExtend(one, container, view))
        plan->ExposeEachEntry(one.source + below, one.target + below);
    };
  }
  for (const std::string& path : container.tmpfs)
    mounts[path] = [=] {
      plan->Mount(RootSetupStep::Kind::kTmpfs, path, "size=4g");
    };
  for (std::size_t i = 0; i < volumes.size(); ++i) {
    mounts[container.volumes[i].target] = [&, i] {
      plan->Attach(volumes[i], container.volumes[i].target,
                   container.volumes[i].read_only);
    };
  }
  for (const auto& [path, add] : mounts) add();
}

// Shows each entry of the host's /etc that `files` does not replace.
void ExposeEtcEntries(const StringMap<std::string>& files, RootPlanner* plan) {
  std::error_code error;
  for (const std::string& name : NamesIn(plan->RealPath("/etc"))) {
    const std::string path = "/etc/" + name;
    if (files.contains(path)) continue;
    const auto status =
        std::filesystem::symlink_status(plan->RealPath(path, false), error);
    if (std::filesystem::is_regular_file(status)) {
      plan->Expose(path);
    } else if (std::filesystem::is_directory(status) ||
               std::filesystem::is_symlink(status)) {
      plan->ExposeSystemDirectory(path);
    }
  }
}

// A file can be mounted only over an existing one. If the host lacks a file
// that guests need, /etc is rebuilt entry by entry, which takes longer.
void PlanEtc(const StringMap<std::string>& files, RootPlanner* plan) {
  using Kind = RootSetupStep::Kind;
  const auto is_on_host = [plan](const std::string& path) {
    std::error_code error;
    return std::filesystem::is_regular_file(
        std::filesystem::symlink_status(plan->RealPath(path, false), error));
  };
  const bool covers = is_on_host("/etc/hosts") && is_on_host("/etc/passwd") &&
                      is_on_host("/etc/group") &&
                      is_on_host("/etc/nsswitch.conf") &&
                      is_on_host("/etc/resolv.conf");
  covers ? plan->Expose("/etc") : ExposeEtcEntries(files, plan);
  for (const auto& [path, text] : files) {
    if (!path.starts_with("/etc/")) continue;
    if (!covers) {
      plan->Add(Kind::kFile, path, text);
    } else if (is_on_host(path)) {
      plan->Add(Kind::kFile, "/.wringer" + path, text);
      plan->Add(Kind::kBind, path, "/.wringer" + path);
    }
  }
}

bool AttachMount(int detached, const char* path) {
  // MOVE_MOUNT_F_EMPTY_PATH and MOVE_MOUNT_T_SYMLINKS, which older headers
  // lack.
  constexpr unsigned kFlags = 0x4 | 0x10;
  return ::syscall(SYS_move_mount, detached, "", AT_FDCWD, path, kFlags) == 0;
}

bool MakeReadOnly(int directory, const char* path, unsigned flags) {
  // struct mount_attr with MOUNT_ATTR_RDONLY, which older headers lack.
  const std::uint64_t attributes[4] = {1, 0, 0, 0};
  return ::syscall(SYS_mount_setattr, directory, path, flags, attributes,
                   sizeof attributes) == 0;
}

// `from` has no links on the host. So if it has one now, an earlier mount has
// followed a link of an image or a bundle, and covers a part of that path.
bool BindReadOnly(const char* from, const char* to) {
  const open_how how{O_PATH | O_CLOEXEC, 0, RESOLVE_NO_SYMLINKS};
  const Descriptor source(
      ::syscall(SYS_openat2, AT_FDCWD, from, &how, sizeof how));
  if (!source.valid()) return false;
  const Descriptor tree(
      ::syscall(SYS_open_tree, source.get(), "",
                kOpenTreeClone | AT_EMPTY_PATH | AT_RECURSIVE));
  return tree.valid() &&
         MakeReadOnly(tree.get(), "", AT_EMPTY_PATH | AT_RECURSIVE) &&
         AttachMount(tree.get(), to);
}

// pivot_root moves the new root away from /tmp, so the host's /tmp is visible
// again afterwards. The host becomes read-only at once, because later steps
// follow the links of images and bundles.
bool EnterEmptyRoot(const char* host_root, const char* label) {
  return ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         ::mount(label, "/tmp", "tmpfs", 0, "mode=755") == 0 &&
         ::chdir("/tmp") == 0 && ::mkdir(host_root + 1, 0755) == 0 &&
         ::syscall(SYS_pivot_root, ".", host_root + 1) == 0 &&
         MakeReadOnly(AT_FDCWD, host_root, AT_RECURSIVE);
}

bool EnterImage(const char* options, const char* label) {
  return ::mount(label, "/merged", "overlay", MS_NOATIME, options) == 0 &&
         ::chdir("/merged") == 0 && ::mkdir(kHostRoot + 1, 0755) == 0 &&
         ::mount(kHostRoot, kHostRoot + 1, nullptr, MS_BIND | MS_REC,
                 nullptr) == 0 &&
         ::syscall(SYS_pivot_root, ".", ".") == 0 &&
         ::umount2(".", MNT_DETACH) == 0 && ::chdir("/") == 0;
}

// Process 1 runs no code of its own, so two headers are enough.
std::string MinimalElfProgram() {
  constexpr std::uint64_t kBase = 0x400000;
  struct Program {
    Elf64_Ehdr file;
    Elf64_Phdr segment;
    std::uint64_t code;
  } program{};
  Elf64_Ehdr& file = program.file;
  std::memcpy(file.e_ident, ELFMAG, SELFMAG);
  file.e_ident[EI_CLASS] = ELFCLASS64;
  file.e_ident[EI_DATA] = ELFDATA2LSB;
  file.e_ident[EI_VERSION] = EV_CURRENT;
  file.e_version = EV_CURRENT;
  file.e_type = ET_EXEC;
  file.e_machine = cpu::kElfMachine;
  file.e_entry = kBase + offsetof(Program, code);
  file.e_phoff = file.e_ehsize = sizeof file;
  file.e_phentsize = sizeof program.segment;
  file.e_phnum = 1;
  program.segment = {PT_LOAD,        PF_R | PF_X,    0,   kBase, kBase,
                     sizeof program, sizeof program, 4096};
  program.code = cpu::kInvalidInstruction;
  return {reinterpret_cast<const char*>(&program), sizeof program};
}

bool CreateFileWithContents(const char* path, const std::string& text,
                            mode_t mode = 0644) {
  const int file = ::open(path, O_WRONLY | O_CREAT | O_EXCL, mode);
  return file >= 0 &&
         ::write(file, text.data(), text.size()) == ssize_t(text.size()) &&
         ::close(file) == 0;
}

// Like `mkdir -p`. As in Docker, a dangling link gets its target created; a
// container may have left one above a mount point. Allocates no memory.
bool CreateDirectories(const char* path, int steps_left = 40) {
  if (::mkdir(path, 0755) == 0) return true;
  const int error = errno;
  if (error == EEXIST && ::access(path, F_OK) == 0) return true;
  const std::size_t name = Slice(path).rfind('/') + 1;
  if ((error != EEXIST && error != ENOENT) || name > PATH_MAX ||
      steps_left == 0) {
    return false;
  }
  char other[2 * PATH_MAX + 1] = {};
  std::memcpy(other, path, name);
  if (error == ENOENT) {
    if (name < 2) return false;
    other[name - 1] = '\0';
    return CreateDirectories(other, steps_left - 1) &&
           (::mkdir(path, 0755) == 0 || errno == EEXIST);
  }
  char* const target = other + name;
  return ::readlink(path, target, PATH_MAX) > 0 &&
         CreateDirectories(*target == '/' ? target : other, steps_left - 1);
}

}  // namespace

std::vector<std::string> VisibleDirectories(
    const std::vector<std::string>& host_directories) {
  std::vector<std::string> folders = host_directories;
  for (const char* path : kSystemDirectories) folders.emplace_back(path);
  return folders;
}

std::vector<RootSetupStep> PlanRoot(
    const std::vector<std::string>& host_directories,
    const StringMap<std::string>& files, const std::string& data_directory,
    const HostView& view) {
  using Kind = RootSetupStep::Kind;
  RootPlanner plan(view);
  plan.Add(Kind::kEnterEmptyRoot, kHostRoot);
  plan.Mount(Kind::kTmpfs, data_directory, "mode=700,size=16g");
  for (const char* path :
       {"/tmp", "/run", "/dev/shm", kExchangeDirectory, "/var/tmp"}) {
    plan.Mount(Kind::kTmpfs, path, "size=4g");
  }
  plan.Add(Kind::kLink, "/var/run", "/run");
  for (const std::string path : kSystemDirectories) {
    path == "/etc" ? PlanEtc(files, &plan) : plan.ExposeSystemDirectory(path);
  }
  PlanDevices(&plan);
  PlanProc(&plan);
  for (const auto& [path, text] : files) {
    if (!path.starts_with("/etc/")) plan.Add(Kind::kFile, path, text);
  }
  // These come last, so that their depth changes no other inode number.
  for (const std::string& path : host_directories) plan.Expose(path);
  plan.Add(Kind::kUnmountHostAndLockRoot, kHostRoot);
  return plan.TakeSteps();
}

std::vector<RootSetupStep> PlanContainerRoot(
    const Container& container, int layer, const std::vector<int>& volumes,
    const StringMap<std::string>& files, const HostView& view) {
  using Kind = RootSetupStep::Kind;
  RootPlanner plan(view);
  plan.Add(Kind::kEnterEmptyRoot, kHostRoot);
  plan.Attach(layer, "/layer", /*read_only=*/false);
  for (const char* path : {"/layer/upper", "/layer/work", "/merged"}) {
    plan.Add(Kind::kDirectory, path);
  }
  std::error_code error;  // the mount reports it
  plan.Mount(
      Kind::kBind, "/lower",
      kHostRoot + std::filesystem::canonical(container.root, error).string());
  // Without xino, inode numbers change when the kernel evicts its caches.
  plan.Add(Kind::kEnterImage, "/",
           "lowerdir=/lower,upperdir=/layer/upper,workdir=/layer/work,"
           "userxattr,xino=on");
  PlanMounts(container, volumes, view, &plan);
  // In a sticky directory, the kernel would refuse `> /dev/null`.
  plan.Mount(Kind::kTmpfs, "/dev", "mode=755");
  // /run and /tmp stay, because images prepare directories there.
  for (const char* path : {"/dev/shm", "/sys", kExchangeDirectory}) {
    plan.Mount(Kind::kTmpfs, path, "size=4g");
  }
  PlanDevices(&plan);
  PlanProc(&plan);
  // As in Docker, a mount at a path such as /etc/hosts replaces that file.
  const StringSet mount_points = MountPointsOf(container);
  for (const auto& [path, text] : files) {
    if (path != "/etc/passwd" && path != "/etc/group" &&
        path != "/etc/nsswitch.conf" && !mount_points.contains(path)) {
      plan.Add(Kind::kReplaceFile, path, text);
    }
  }
  plan.Add(Kind::kExecutableFile, kInitProgram, MinimalElfProgram());
  if (container.working_directory != "/") {
    plan.Add(Kind::kDirectory, container.working_directory);
  }
  plan.ProtectReadOnlyMounts();
  plan.Add(Kind::kUnmountHost, kHostRoot);
  return plan.TakeSteps();
}

StringSet PathsToCreate(const Container& container) {
  StringSet paths = MountPointsOf(container);
  paths.insert(container.working_directory);
  return paths;
}

StringSet HostPathsAroundMountPoints(const Container& container,
                                     const HostView& view) {
  StringSet paths;
  for (const BindMount& mount : container.mounts) {
    for (const std::string& path : PathsNeededIn(mount, container))
      paths.insert(mount.source + path);
    for (const std::string& below :
         DirectoriesToExtend(mount, container, view)) {
      for (const std::string& name :
           NamesIn(view.RealPath(mount.source + below)))
        paths.insert(absl::StrCat(mount.source, below, "/", name));
    }
  }
  return paths;
}

bool ExecuteRootStep(const RootSetupStep& step, const char* label) {
  const char* path = step.path.c_str();
  const char* from = step.source.c_str();
  switch (step.kind) {
    case RootSetupStep::Kind::kEnterEmptyRoot:
      return EnterEmptyRoot(path, label);
    case RootSetupStep::Kind::kDirectory:
      return CreateDirectories(path);
    case RootSetupStep::Kind::kFile:
      return CreateFileWithContents(path, step.source);
    case RootSetupStep::Kind::kLink:
      return ::symlink(from, path) == 0;
    case RootSetupStep::Kind::kTmpfs:
      return ::mount(label, path, "tmpfs", MS_NOATIME, from) == 0;
    case RootSetupStep::Kind::kBind:
      return BindReadOnly(from, path);
    case RootSetupStep::Kind::kProcfs:
      return ::mount(label, path, "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
                     "subset=pid") == 0;
    case RootSetupStep::Kind::kMakeReadOnly:
      return MakeReadOnly(AT_FDCWD, path, 0);
    case RootSetupStep::Kind::kAttachMount:
      return AttachMount(step.mount_descriptor, path);
    case RootSetupStep::Kind::kEnterImage:
      return EnterImage(from, label);
    case RootSetupStep::Kind::kReplaceFile:
      ::unlink(path);
      return CreateFileWithContents(path, step.source);
    case RootSetupStep::Kind::kExecutableFile:
      ::unlink(path);
      return CreateFileWithContents(path, step.source, 0755);
    case RootSetupStep::Kind::kMountPoint:
      return CreateFileWithContents(path, "") || errno == EEXIST;
    case RootSetupStep::Kind::kUnmountHost:
      return ::umount2(path, MNT_DETACH) == 0 && ::rmdir(path) == 0;
    case RootSetupStep::Kind::kUnmountHostAndLockRoot:
      return ::umount2(path, MNT_DETACH) == 0 && ::rmdir(path) == 0 &&
             MakeReadOnly(AT_FDCWD, "/", 0);
  }
  return false;
}

}  // namespace wringer::sim::guest
